// Asks whether the canary answered its share. This file chooses the counts, and questions/share/ judges them.

import { areCountsComplete, type MetricState, type MetricVerdict } from '../../../base/model/metric.ts';
import { canAnswer, isDetectingHangs, isFromPreset, type PlannedCounter } from '../../../base/model/planned-metric.ts';
import { selectsSomeRoutes } from '../../../base/model/query-value.ts';
import type { ScrapeReading } from '../../../base/model/readings.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { hasStickySessions } from '../../../base/model/sticky.ts';
import { wereClientsSplitForStep } from '../../../base/model/sticky-round.ts';
import { isWorker } from '../../../base/model/worker.ts';
import { sumBy } from '../../../base/util/sums.ts';
import { ALL_TRAFFIC } from '../../../base/util/units.ts';
import { getLastScrapeTime, MAX_SCRAPE_INTERVALS_APART } from '../counting/alignment.ts';
import { findRateInHistory } from '../counting/calibration.ts';
import type { WeightedStepTraffic } from '../counting/expected-requests.ts';
import { attachStepWeights, countExpectedRequests, listWatchedWindows } from '../counting/expected-requests.ts';
import { getNewestScrapeTime } from '../counting/failed-scrapes.ts';
import { groupByPod } from '../counting/intervals.ts';
import { countAllRequests } from '../counting/service-counts.ts';
import { canRecheckMetric } from '../experiments/doubt.ts';
import { canRunControl } from '../experiments/plan-control.ts';
import { pickWorstAnswer, type StepProgress } from '../questions/answer.ts';
import { scoreHangsByTotals, toServiceTotal } from '../questions/share/hang-or-bypass.ts';
import { answerShareOfJobs, answerStoppedPods, type PodWork, type RecentPodWork } from '../questions/share/jobs.ts';
import type { ServiceRate, ShareWindow, Split } from '../questions/share/share-counts.ts';
import { MIN_EXPECTED_REQUESTS } from '../questions/share/share-counts.ts';
import { answerShortfall, type ShortfallCounts } from '../questions/share/shortfall.ts';
import type { IdleLimits } from '../questions/share/silence.ts';
import {
  answerIdleSessions,
  answerOnlyProbes,
  answerSilentPeriod,
  doubtIdleConnections,
  findSilentPeriod,
  type SilentPeriod,
} from '../questions/share/silence.ts';
import { findExplainingRecheck } from '../windows/rechecks.ts';
import { type Check, getStepProgress } from './check.ts';
import { askShareAtFullLoad } from './full-load.ts';
import { askWhetherFallingCountersShowUsers, isOutcounted } from './other-sources.ts';

/** The question needs counts of all requests, so a source that another one has outcounted cannot answer it. */
export const askShare: Check = (rollout, spec, metric) => {
  if (!canAnswer(spec, 'share') || isOutcounted(rollout, spec, metric)) return null;
  if (!areCountsComplete(metric)) return askWhetherFallingCountersShowUsers(rollout, spec, metric);
  const progress = getStepProgress(rollout);
  const source = { rollout, spec, metric, progress, split: getSplit(rollout, spec) };
  return pickWorstAnswer(
    askShortfall(source),
    askSilence(source),
    askOnlyProbes(source),
    askJobs(source),
    askShareAtFullLoad(rollout, spec, metric),
  );
};

/** One metric's counts, with the rollout that they belong to. */
interface ShareSource {
  readonly rollout: Rollout;
  readonly spec: PlannedCounter;
  readonly metric: MetricState;
  readonly progress: StepProgress;
  readonly split: Split;
}

const getSplit = ({ plan }: Rollout, { work }: PlannedCounter): Split => {
  if (work === 'jobs' || isWorker(plan)) return 'queue';
  if (hasStickySessions(plan.target)) return 'sessions';
  return plan.capabilities.splitUnit === 'pods' ? 'connections' : 'requests';
};

const findCurrentWindow = ({ plan, record }: Rollout, { traffic }: MetricState): WeightedStepTraffic | undefined =>
  attachStepWeights(traffic, plan).find(({ step }) => step === record.steps.length - 1);

/** Returns the share of the requests that take the route, if a control of this rollout has measured it. */
const findControlRoutedShare = ({ analysis: { rechecks = [] } }: Rollout): number | undefined =>
  rechecks.findLast(({ control }) => control?.routedShare !== undefined)?.control?.routedShare;

/** Returns both versions' responses since the weight was verified. Stable's are scaled to the canary's time. */
const countWholeScrapes = ({ share: responses, shareMs }: MetricState, weight: number): ShareWindow | null => {
  if (shareMs.canary === 0 || shareMs.stable === 0 || weight <= 0 || weight >= 1) return null;
  const stable = (responses.stable * shareMs.canary) / shareMs.stable;
  return { weight, ms: shareMs.canary, canary: responses.canary, stable, canaryPodMs: 0 };
};

/**
 * Returns how many of the canary's users may have been subtracted as probes. Direct scrapes see a new pod before its
 * first probes, so up to two of its users are subtracted for each probe, and for Prometheus's scrape. With little
 * traffic, that alone would look like a shortfall.
 */
const countUsersMistakenForProbes = ({ plan, step }: Rollout, { signals }: PlannedCounter): number => {
  if (signals === undefined || (signals.directScrape === undefined && signals.scrapeCounting !== 'maybe')) return 0;
  const probesAndScrape = signals.probes.length + 1;
  return 2 * probesAndScrape * (plan.steps[step]?.canaryReplicas ?? 1);
};

/** Returns the service's rate in a recheck in which its total stayed low, or else in its history. */
const findRateWithoutCanary = (rollout: Rollout, name: string): ServiceRate | null => {
  const history = findRateInHistory(rollout.plan.analysis, name);
  const baseline = findExplainingRecheck(rollout, name, 'unanswered')?.baseline;
  if (baseline == null) return history;
  return { requests: countAllRequests(baseline.counts), durationMs: baseline.ms, dispersion: history?.dispersion ?? 1 };
};

/** Lists the steps' responses, without those before a recheck that measured a new, lower rate of requests. */
const listComparableWindows = (rollout: Rollout, metric: MetricState, routedShare: number | undefined) => {
  const windows = listWatchedWindows(rollout, metric.traffic, routedShare);
  const recheck = findExplainingRecheck(rollout, metric.name, 'unanswered');
  if (recheck === undefined) return windows;
  return windows.filter(({ step }) => (rollout.record.steps[step]?.startedAt ?? 0) >= recheck.startedAt);
};

/** Asks whether the canary has fewer responses than its weight should yield, because some of its requests hang. */
const askShortfall = ({ rollout, spec, metric, progress, split }: ShareSource): MetricVerdict | null => {
  // A good version may count the requests of some routes under others.
  if (split === 'queue' || !isDetectingHangs(spec) || selectsSomeRoutes(spec)) return null;
  // Only this rollout's control can show that requests bypass the route. The last release's clients may have gone.
  const routedShare = findControlRoutedShare(rollout);
  const weight = (rollout.traffic.desired.canary / ALL_TRAFFIC) * (routedShare ?? 1);
  const counts: ShortfallCounts = {
    split,
    windows: listComparableWindows(rollout, metric, routedShare),
    withoutCanary: findRateWithoutCanary(rollout, metric.name),
    weight,
    msAtWeight: findCurrentWindow(rollout, metric)?.ms ?? 0,
    // Whole scrapes can clear a canary whose router was late. Only a split by request follows its weight so closely.
    wholeScrapes: split === 'requests' ? countWholeScrapes(metric, weight) : null,
    scrapeMs: rollout.plan.timings.counterIntervalMs,
    mistakenForProbes: countUsersMistakenForProbes(rollout, spec),
    // A control is run to measure the routed share, so none is needed once that is known.
    canRunControl: routedShare === undefined && canRunControl(rollout, spec, 'missing-responses'),
  };
  const answer = answerShortfall(counts, progress);
  // After the steps, the windows no longer grow, so a hold could not settle anything.
  return answer?.kind === 'held' && rollout.phase !== 'progressing' ? null : answer;
};

/**
 * True if this source may not fail the canary for being idle. A good canary may never get work, because clients keep
 * their connections or bypass the route. `hasAnswered` is true if the canary had work before it became idle.
 */
const isSilentPeriodAccepted = (
  { rollout, spec }: ShareSource,
  { hasAnswered }: Pick<SilentPeriod, 'hasAnswered'>,
): boolean => {
  const isSplitByPods = rollout.plan.capabilities.splitUnit === 'pods';
  // Without a router, a connection may also come to the canary and leave it again.
  if (spec.origin === 'added') return !hasAnswered || isSplitByPods;
  const hasTeamOptedOut = !isFromPreset(spec) && spec.onNoData === 'ignore';
  return !hasAnswered && isSplitByPods && hasTeamOptedOut;
};

/**
 * An idle canary fails after this share of the step's interval, or after `no-data-timeout` if that is shorter. The wait
 * gives a router time to apply a confirmed weight, and clients time to open new connections.
 */
const MIN_IDLE_SHARE_OF_INTERVAL = 0.75;

/** Returns after how long an idle canary is suspect, which is two scrapes, and after how long it fails. */
const getIdleLimits = ({ rollout: { plan }, spec, metric, split }: ShareSource): IdleLimits => {
  const { noDataTimeoutMs, counterIntervalMs } = plan.timings;
  const scrapeMs = spec.provider?.bucketMs ?? counterIntervalMs;
  const suspectMs = 2 * scrapeMs;
  // One job may take long, and stable does the others meanwhile.
  if (split === 'queue') return { suspectMs, maxMs: Math.max(suspectMs, noDataTimeoutMs) };
  const lastCountedStep = plan.steps[metric.traffic?.countsByStep.at(-1)?.step ?? 0];
  const maxMs = Math.min(MIN_IDLE_SHARE_OF_INTERVAL * (lastCountedStep?.intervalMs ?? 0), noDataTimeoutMs);
  // In a short step, only a count of incoming requests may fail the canary in less than two scrapes.
  return { suspectMs, maxMs: spec.work === 'requests' ? maxMs : Math.max(suspectMs, maxMs) };
};

/**
 * With sticky sessions, an idle canary rises to at least this weight before it is held. With `sticky` and the default
 * weights, even three clients all stay on stable until then in only 4% of releases.
 */
const MIN_STICKY_HOLD_WEIGHT = ALL_TRAFFIC / 2;

/** True in the last step, and at a high weight for which the clients were divided anew between the versions. */
const shouldHaveStickyClients = ({ plan, record: { steps } }: Rollout): boolean => {
  const hasLastStepBegun = steps.length >= plan.steps.length;
  if (hasLastStepBegun) return true;
  // A route's own cookie is never replaced, so there is no new split of the clients to wait for.
  const awaitsSplit = plan.target.sticky !== undefined && !wereClientsSplitForStep(steps);
  return (steps.at(-1)?.weight ?? 0) >= MIN_STICKY_HOLD_WEIGHT && !awaitsSplit;
};

/** An added source cannot tell a canary that hangs from one that gets no connections, so it asks for a recheck. */
const askWhetherIdleCanaryHangs = (source: ShareSource, idle: SilentPeriod): MetricVerdict | null => {
  const { rollout, spec, metric, split } = source;
  if (spec.origin !== 'added' || split !== 'connections' || idle.ms < getIdleLimits(source).maxMs) return null;
  const hasRecheckRuledOutHang = findExplainingRecheck(rollout, metric.name, 'unanswered') !== undefined;
  if (hasRecheckRuledOutHang || !canRecheckMetric(rollout, spec, 'unanswered')) return null;
  return doubtIdleConnections(idle, attachStepWeights(metric.traffic, rollout.plan));
};

/** Returns the time in which the canary has done no work, or null if chance or subtracted probes may explain it. */
const findIdlePeriod = ({ rollout, spec, metric: { traffic } }: ShareSource): SilentPeriod | null => {
  if (traffic === undefined) return null;
  // Startup probes end before a pod gets traffic.
  const probesPerMs = sumBy(spec.signals?.probes ?? [], (probe) => (probe.isStartup ? 0 : 1 / probe.intervalMs));
  return findSilentPeriod(attachStepWeights(traffic, rollout.plan), traffic.silence, probesPerMs);
};

/** Lets an idle canary rise to a weight that should bring it sticky clients. There it is held, and then fails. */
const askWhetherStickyClientsArrive = (source: ShareSource, idle: SilentPeriod): MetricVerdict | null => {
  const { rollout, metric } = source;
  if (idle.ms < getIdleLimits(source).maxMs || !shouldHaveStickyClients(rollout)) return null;
  const msAtWeight = findCurrentWindow(rollout, metric)?.ms ?? 0;
  return answerIdleSessions(idle, msAtWeight, rollout.plan.timings.noDataTimeoutMs);
};

/** Holds, and then fails, a canary that does no work. A source that must accept this can at most ask for a recheck. */
const askSilence = (source: ShareSource): MetricVerdict | null => {
  const { progress, split } = source;
  const idle = findIdlePeriod(source);
  if (idle === null) return null;
  if (isSilentPeriodAccepted(source, idle)) return askWhetherIdleCanaryHangs(source, idle);
  if (split === 'sessions') return askWhetherStickyClientsArrive(source, idle);
  return answerSilentPeriod(split, idle, getIdleLimits(source), progress);
};

/** Asks whether all that the canary counts is health probes. That shows only if its users must rise with the weight. */
const askOnlyProbes = ({ rollout, spec, metric, progress, split }: ShareSource): MetricVerdict | null => {
  const { plan } = rollout;
  // Generated load and testers also send requests that do not follow the weight.
  const hasOnlyUsers = plan.load === undefined && plan.target.preview === undefined;
  const followsWeight = split === 'requests' && plan.target.routeAffinity === undefined && hasOnlyUsers;
  if (!followsWeight || spec.onNoData === 'ignore') return null;
  const windows = attachStepWeights(metric.traffic, plan);
  const hasTwoScrapesAtWeight = (windows.at(-1)?.ms ?? 0) >= 2 * plan.timings.counterIntervalMs;
  if (!hasTwoScrapesAtWeight) return null;
  // In the last step, a small count fails by itself. A good version may do much less of any other work than requests,
  // so for such work no step counts as the last.
  return answerOnlyProbes(windows, { ...progress, isLastStep: progress.isLastStep && spec.work === 'requests' });
};

/** A pod that is idle for less than both of these may be in the middle of one long job. */
const STOPPED_POD = { scrapes: 3, ms: 40_000 } as const;

/** Lists each pod's jobs in its newest scrapes. A canary pod counts only if it is still scraped, and has done a job. */
const listRecentPodWork = ({ plan }: Rollout, metric: MetricState): RecentPodWork => {
  const { recentScrapes, podAges } = metric;
  const { canary = [], stable = [] } = recentScrapes?.readings ?? {};
  const toPodWork = (scrapes: readonly ScrapeReading[]): PodWork => {
    const scrapesInPeriod = scrapes.filter(({ to }) => to > getLastScrapeTime(scrapes) - STOPPED_POD.ms).length;
    const newest = scrapes.slice(-Math.max(STOPPED_POD.scrapes, scrapesInPeriod));
    return { jobs: sumBy(newest, ({ requests }) => requests), ms: sumBy(newest, ({ from, to }) => to - from) };
  };
  const liveSince = getNewestScrapeTime(metric) - MAX_SCRAPE_INTERVALS_APART * plan.timings.counterIntervalMs;
  // A pod gets an age with its first job.
  const hasWorked = (scrapes: readonly ScrapeReading[]): boolean =>
    Object.hasOwn(podAges?.progressByPod ?? {}, scrapes[0]?.pod ?? '');
  const workers = groupByPod(canary)
    .filter((scrapes) => scrapes.length >= STOPPED_POD.scrapes && getLastScrapeTime(scrapes) >= liveSince)
    .filter(hasWorked);
  return { canary: workers.map(toPodWork), stable: groupByPod(stable).map(toPodWork) };
};

/** Asks whether a worker does its share of the jobs in this step, and whether any of its pods has stopped. */
const askJobs = (source: ShareSource): MetricVerdict | null => {
  const { rollout, spec, metric, progress } = source;
  const window = findCurrentWindow(rollout, metric);
  if (spec.work !== 'jobs' || window === undefined) return null;
  const hasWorked = countExpectedRequests(metric.traffic, rollout.plan).answered >= MIN_EXPECTED_REQUESTS;
  if (isSilentPeriodAccepted(source, { hasAnswered: hasWorked })) return null;
  // The test for stopped pods needs each pod's recent scrapes, and is not run on a provider's time buckets.
  const hasScrapes = spec.provider === undefined;
  return pickWorstAnswer(
    answerShareOfJobs(window, progress),
    hasScrapes ? answerStoppedPods(listRecentPodWork(rollout, metric), progress) : null,
  );
};

/** True if the requests that the canary lacks are likelier missing from the service's total than served by stable. */
export const seemsTotalLower = (rollout: Rollout, { name, traffic }: MetricState): boolean => {
  const windows = attachStepWeights(traffic, rollout.plan, findControlRoutedShare(rollout));
  const totals = windows.map((window) => toServiceTotal(window));
  const logOddsOfHangs = scoreHangsByTotals(totals, findRateInHistory(rollout.plan.analysis, name));
  return logOddsOfHangs > 0;
};
