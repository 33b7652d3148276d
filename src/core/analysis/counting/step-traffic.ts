// Counts the requests that each version served in each step, over exactly the same time range.

import { listPeriodsWithoutCanary } from '../../../base/model/disruption.ts';
import { isCountingMatchStep } from '../../../base/model/matched-users.ts';
import type { MetricState, StepTraffic, TrafficCounts } from '../../../base/model/metric.ts';
import { isCountingResponses, type PlannedCounter } from '../../../base/model/planned-metric.ts';
import type { ScrapeReading } from '../../../base/model/readings.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { hasStickySessions } from '../../../base/model/sticky.ts';
import { getStepWeightVerifiedAt } from '../../../base/model/trickle.ts';
import { isWorker } from '../../../base/model/worker.ts';
import { sumBy } from '../../../base/util/sums.ts';
import { ALL_TRAFFIC, type Ms, type VersionRole } from '../../../base/util/units.ts';
import { getLastScrapeTime } from './alignment.ts';
import { estimateCanaryRequests, type WeightedStepTraffic } from './expected-requests.ts';
import { countUnscrapedCanaryPods, getNewestScrapeTime } from './failed-scrapes.ts';
import { listSeenPods } from './increments.ts';
import { computeOverlapMs, groupByPod } from './intervals.ts';

type Silence = TrafficCounts['silence'];

const MAX_STORED_STEPS = 20;
const NO_SILENCE: Silence = { ms: 0, expectedRequests: 0, answered: 0 };
/** An idle canary may serve this share of its expected requests, which may be probes that were not subtracted. */
const MAX_STRAY_REQUEST_SHARE = 0.03;

/** Returns when a control or a disruption last replaced the canary's pods, or 0 if neither has. */
const findCanaryReplacementTime = ({ rechecks, disruptions }: Rollout['analysis']): Ms => {
  const controlEnd = rechecks?.findLast(({ control }) => control)?.control?.replacedAt ?? 0;
  return Math.max(controlEnd, disruptions?.at(-1)?.startedAt ?? 0);
};

/**
 * Lists when each of a version's pods was first scraped, except for the canary's replaced pods. It is empty for a
 * router's series, which name no pods.
 */
export const listFirstPodScrapeTimes = (
  { plan, analysis }: Rollout,
  { cursors }: MetricState,
  version: VersionRole,
): readonly Ms[] => {
  const deployment = version === 'canary' ? plan.target.canaryDeployment : plan.target.deployment;
  const pods = listSeenPods(cursors, version).filter(({ name }) => name.startsWith(`${deployment}-`));
  const since = version === 'canary' ? findCanaryReplacementTime(analysis) : 0;
  return pods.map(({ firstSeenAt }) => firstSeenAt).filter((at) => at >= since);
};

/**
 * Returns the share of a version's ready pods for which the metric has counts. Returns 1 if no pod is known to be
 * ready, or if the series do not name those pods, because the share is then unknown.
 */
export const computeScrapedPodShare = (rollout: Rollout, metric: MetricState, version: VersionRole): number => {
  const scrapedPods = listFirstPodScrapeTimes(rollout, metric, version).length;
  const readyPods = rollout.observation?.[version]?.ready ?? 0;
  return scrapedPods === 0 || readyPods === 0 ? 1 : Math.min(1, scrapedPods / readyPods);
};

interface WeightPeriod {
  /** The index of the step that the period's requests count towards, or null if they count towards none. */
  readonly step: number | null;
  readonly from: Ms;
  readonly to: Ms;
  /** The canary's weight, from 0 to 1. */
  readonly weight: number;
}

/** Returns when a step's own weight was verified. Until then, it returns the step's start, or Infinity in a trickle. */
const getStepWeightStart = (step: Rollout['record']['steps'][number]): Ms =>
  getStepWeightVerifiedAt(step) ?? (step.trickle ? Infinity : step.startedAt);

/**
 * Divides all time into periods with one weight each: before the first weight, the trickle, each step, and after. A
 * period that did not happen or has not begun is empty. There are none before the first step has started.
 */
const listWeightPeriods = ({ record: { steps }, phase, traffic }: Rollout): WeightPeriod[] => {
  const [first] = steps;
  if (first === undefined) return [];
  const firstWeightAt = first.verifiedAt ?? first.startedAt;
  const trickleWeight = (first.trickle?.weight ?? 0) / ALL_TRAFFIC;
  // While the rollout is progressing, the latest step's weight stays in effect even if that step has ended.
  const end = phase === 'progressing' ? Infinity : (steps.at(-1)?.endedAt ?? Infinity);
  const periods: WeightPeriod[] = [
    { step: null, from: 0, to: firstWeightAt, weight: 0 },
    { step: null, from: firstWeightAt, to: getStepWeightStart(first), weight: trickleWeight },
  ];
  let previousWeight = 0;
  for (const [index, step] of steps.entries()) {
    const next = steps[index + 1];
    const range = { from: getStepWeightStart(step), to: next === undefined ? end : getStepWeightStart(next) };
    const weight = step.weight / ALL_TRAFFIC;
    if (step.verifiedAt !== null) periods.push({ ...range, step: index, weight });
    // Until a weight is confirmed, the router may still be sending the previous one.
    else periods.push({ ...range, step: null, weight: previousWeight });
    previousWeight = weight;
  }
  // After the steps, any weight below 100% is taken for 0.
  periods.push({ step: null, from: end, to: Infinity, weight: traffic.desired.canary === ALL_TRAFFIC ? 1 : 0 });
  return periods;
};

/** Cuts each time without a canary, such as a recheck, out of the periods, and adds it as a period at weight 0. */
const withPausedPeriods = (stepPeriods: readonly WeightPeriod[], { analysis }: Rollout): readonly WeightPeriod[] => {
  let periods = stepPeriods;
  for (const { startedAt, restoredAt } of listPeriodsWithoutCanary(analysis)) {
    const pause = { step: null, from: startedAt, to: restoredAt ?? Infinity, weight: 0 };
    const partsAroundPause = periods.flatMap((period) => [
      { ...period, to: Math.min(period.to, pause.from) },
      { ...period, from: Math.max(period.from, pause.to) },
    ]);
    periods = [...partsAroundPause, pause].filter(({ from, to }) => to > from);
  }
  return periods;
};

/**
 * True if a new weight in this scrape interval moved only new clients, so that each version's traffic hardly changed.
 * The first weight of a `sticky` rollout moves all clients at once, because none has its cookie yet. Replacing
 * stable's cookie later does too, but splitting that scrape by time still keeps the service's total right.
 */
const didClientsKeepTheirVersion = ({ plan: { target }, record }: Rollout, { from }: ScrapeReading): boolean => {
  // Without `sticky`, only the route's own session affinity can keep clients on a version.
  if (target.sticky === undefined) return hasStickySessions(target);
  // No requests are counted until the first weight is verified, so the default of 0 decides nothing.
  const firstWeightAt = record.steps.find(({ weight }) => weight > 0)?.verifiedAt ?? 0;
  return from >= firstWeightAt;
};

/**
 * Estimates a version's requests in `slice`, a part of one of the `periods`. A scrape that spans two weights is split
 * in proportion to the traffic that each would send. With 5s at 10% and 5s at 30%, 40 canary requests split into 10 and
 * 30. If clients kept their version, the scrape is split by time alone.
 */
const estimateRequestsInTimeRange = (
  rollout: Rollout,
  readings: readonly ScrapeReading[],
  version: VersionRole,
  slice: WeightPeriod,
  periods: readonly WeightPeriod[],
): number => {
  const computeWeightedMs = (reading: ScrapeReading, period: WeightPeriod): number => {
    const share = version === 'canary' ? period.weight : 1 - period.weight;
    const isShareSteady = share > 0 && didClientsKeepTheirVersion(rollout, reading);
    return computeOverlapMs(reading, period) * (isShareSteady ? 1 : share);
  };
  return sumBy(readings, (reading) => {
    const inSlice = computeWeightedMs(reading, slice);
    if (inSlice === 0) return 0;
    const inWholeScrape = sumBy(periods, (period) => computeWeightedMs(reading, period));
    return (reading.requests * inSlice) / inWholeScrape;
  });
};

/** A target's scrapes have failed if the other targets are this many intervals ahead. */
const FAILED_SCRAPE_INTERVALS = 2;

/** Returns the time up to which all live scrape targets have been counted. */
const getTimeAllTargetsWereScraped = (readings: readonly ScrapeReading[], scrapeMs: Ms): Ms => {
  const lastScrapeTimes = groupByPod(readings).map(getLastScrapeTime);
  const oldest = Math.max(...lastScrapeTimes) - FAILED_SCRAPE_INTERVALS * scrapeMs;
  return Math.min(...lastScrapeTimes.filter((at) => at >= oldest));
};

/**
 * An idle canary pod gets at most this many stray requests a minute. Where most requests bypass the route, real users
 * can be below the stray share. With sticky sessions, one quiet client may be all that the canary has.
 */
const MAX_STRAY_REQUESTS_PER_MINUTE = { pod: 120, sticky: 2 } as const;
/** Splitting a scrape leaves fractions of requests. One of this size is no user, however few were expected. */
const MAX_STRAY_FRACTION = 0.5;

/** True if the canary's requests in its silence are few enough to be strays, both for its weight and for the time. */
const isCanaryStillIdle = ({ plan, observation }: Rollout, silence: Silence): boolean => {
  const { pod, sticky } = MAX_STRAY_REQUESTS_PER_MINUTE;
  // A canary without a ready pod gets the allowance of one pod.
  const podCount = Math.max(1, observation?.canary?.ready ?? 0);
  const perMinute = hasStickySessions(plan.target) ? sticky : pod * podCount;
  const maxByShare = Math.max(MAX_STRAY_FRACTION, MAX_STRAY_REQUEST_SHARE * silence.expectedRequests);
  // One stray may come at any moment, however short the silence is.
  const maxByTime = 1 + (perMinute * silence.ms) / 60_000;
  return silence.answered <= Math.min(maxByShare, maxByTime);
};

/** Sums the time in `slice` for which each canary pod was counted. A pod with several scrape targets counts once. */
const sumCanaryPodMs = ({ plan }: Rollout, readings: readonly ScrapeReading[], slice: WeightPeriod): Ms => {
  const pods = groupByPod(readings.filter(({ pod }) => pod?.startsWith(`${plan.target.canaryDeployment}-`)));
  const sumScrapedMs = (scrapes: readonly ScrapeReading[]): Ms =>
    sumBy(scrapes, (each) => computeOverlapMs(each, slice));
  return sumBy(pods, (scrapes) => Math.min(slice.to - slice.from, sumScrapedMs(scrapes)));
};

const addToStepTotals = (steps: TrafficCounts['countsByStep'], added: StepTraffic): TrafficCounts['countsByStep'] => {
  const existing = steps.find(({ step }) => step === added.step);
  const next = {
    step: added.step,
    ms: (existing?.ms ?? 0) + added.ms,
    canary: (existing?.canary ?? 0) + added.canary,
    stable: (existing?.stable ?? 0) + added.stable,
    canaryPodMs: (existing?.canaryPodMs ?? 0) + added.canaryPodMs,
  };
  return [...steps.filter((entry) => entry !== existing), next].slice(-MAX_STORED_STEPS);
};

/** Extends the time in which the canary has served no users, or ends it if the canary has answered enough. */
const extendSilence = (rollout: Rollout, before: Silence, added: WeightedStepTraffic): Silence => {
  const { ms, canary, stable } = added;
  // A queue is often empty between two batches, and a worker's silence says nothing then.
  const isQueueEmpty = isWorker(rollout.plan) && stable === 0;
  const silence = {
    ms: before.ms + (isQueueEmpty ? 0 : ms),
    expectedRequests: before.expectedRequests + estimateCanaryRequests(added),
    answered: before.answered + canary,
  };
  return isCanaryStillIdle(rollout, silence) ? silence : NO_SILENCE;
};

/** True if the metric is one that records responses by weight, and its counts can be assigned to a weight now. */
const canCountStepTraffic = (rollout: Rollout, spec: PlannedCounter, metric: MetricState): boolean => {
  if (!isCountingResponses(spec)) return false;
  // The steps are over once stable is under test. A `match` step selects its users by header or cookie, not by weight.
  if (metric.versionUnderTest !== 'canary' || isCountingMatchStep(rollout)) return false;
  // The weights of Flagger and Argo Rollouts are only known from their status, which is some seconds late.
  if (rollout.plan.controller !== undefined) return false;
  // Full load is compared with the last step, so a scrape that spans both must not lower that step's counts.
  if (rollout.traffic.desired.canary === ALL_TRAFFIC) return false;
  // Counting waits until every ready canary pod has been scraped. A new pod gets requests some seconds before its first
  // scrape, so the canary would otherwise appear to serve too few.
  return computeScrapedPodShare(rollout, metric, 'canary') >= 1;
};

/**
 * Lists the time from which each canary pod's counts are complete, or nothing if they always are. Unless probes are
 * told apart, a pod's requests before its first scrape are left out, and that small loss would look like hangs. The
 * counts also lack the time that `ignore-first` leaves out.
 */
const listCompleteCountStarts = (rollout: Rollout, spec: PlannedCounter, metric: MetricState): readonly Ms[] => {
  const { ignoreFirstMs } = rollout.plan.analysis;
  const lacksFirstRequests = spec.work === 'requests' && spec.signals === undefined;
  if (!lacksFirstRequests && ignoreFirstMs === 0) return [];
  return listFirstPodScrapeTimes(rollout, metric, 'canary').map((at) => at + ignoreFirstMs);
};

/**
 * Returns the time up to which all of the canary's serving pods are known. A pod that was starting at the last poll of
 * the cluster may have taken requests from the others since. A router's series count those requests too.
 */
const getTimeAllPodsWereKnown = (rollout: Rollout, metric: MetricState): Ms => {
  const { observation } = rollout;
  if (observation?.canary == null || observation.canary.ready >= observation.canary.replicas) return Infinity;
  return listFirstPodScrapeTimes(rollout, metric, 'canary').length > 0 ? observation.polledAt : Infinity;
};

/** Returns the time range that both versions' scrapes cover and that was not counted yet, or null to wait for more. */
const findUncountedRange = (rollout: Rollout, metric: MetricState, scrapeMs: Ms): { from: Ms; to: Ms } | null => {
  const { canary = [], stable = [] } = metric.recentScrapes?.readings ?? {};
  if (canary[0] === undefined || stable[0] === undefined) return null;
  const from = Math.max(metric.traffic?.countedUntil ?? 0, canary[0].from, stable[0].from);
  const to = Math.min(
    getTimeAllTargetsWereScraped(canary, scrapeMs),
    getTimeAllTargetsWereScraped(stable, scrapeMs),
    getTimeAllPodsWereKnown(rollout, metric),
  );
  if (to <= from) return null;
  // The first range waits for a whole scrape interval, before which some of stable's pods have no counts yet.
  const isFirstRange = metric.traffic === undefined;
  return isFirstRange && getNewestScrapeTime(metric) < from + scrapeMs ? null : { from, to };
};

/** Returns the part of the uncounted range in which the canary's counts are complete. The rest is never counted. */
const findRangeToCount = (rollout: Rollout, spec: PlannedCounter, metric: MetricState): { from: Ms; to: Ms } | null => {
  // For a vendor that reports in time buckets, each bucket is a scrape.
  const scrapeMs = spec.provider?.bucketMs ?? rollout.plan.timings.counterIntervalMs;
  const range = findUncountedRange(rollout, metric, scrapeMs);
  if (range === null) return null;
  const areScrapesFailing = countUnscrapedCanaryPods(rollout, metric, FAILED_SCRAPE_INTERVALS * scrapeMs) > 0;
  if (areScrapesFailing) return { from: range.to, to: range.to };
  return { from: Math.max(range.from, ...listCompleteCountStarts(rollout, spec, metric)), to: range.to };
};

/**
 * Adds a metric's new requests to each step's totals and to the canary's silence, up to the time until which all
 * targets have been scraped. Weights of 0% and 100% are left out, because the versions cannot be compared at them.
 */
export const countStepTraffic = (rollout: Rollout, spec: PlannedCounter, metric: MetricState): MetricState => {
  if (!canCountStepTraffic(rollout, spec, metric)) return metric;
  const range = findRangeToCount(rollout, spec, metric);
  if (range === null) return metric;
  const { canary = [], stable = [] } = metric.recentScrapes?.readings ?? {};
  const periods = withPausedPeriods(listWeightPeriods(rollout), rollout);
  let traffic: TrafficCounts = metric.traffic ?? { countedUntil: 0, countsByStep: [], silence: NO_SILENCE };
  for (const period of periods) {
    const slice = { ...period, from: Math.max(range.from, period.from), to: Math.min(range.to, period.to) };
    const isTrafficSplit = slice.weight > 0 && slice.weight < 1;
    if (slice.step === null || slice.to <= slice.from || !isTrafficSplit) continue;
    const added = {
      step: slice.step,
      ms: slice.to - slice.from,
      canary: estimateRequestsInTimeRange(rollout, canary, 'canary', slice, periods),
      stable: estimateRequestsInTimeRange(rollout, stable, 'stable', slice, periods),
      canaryPodMs: sumCanaryPodMs(rollout, canary, slice),
    };
    const silence = extendSilence(rollout, traffic.silence, { ...added, weight: slice.weight });
    traffic = { ...traffic, countsByStep: addToStepTotals(traffic.countsByStep, added), silence };
  }
  return { ...metric, traffic: { ...traffic, countedUntil: range.to } };
};
