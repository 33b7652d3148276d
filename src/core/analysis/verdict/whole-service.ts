// Compares both versions with stable's history, and decides what a degraded service means for the canary. An unrelated
// incident looks the same as harm from the release, except that it does not follow the weight, and that it ends.

import type { RequestCounts } from '../../../base/model/evidence.ts';
import { isCountingMatchStep } from '../../../base/model/matched-users.ts';
import type { Degradation, MetricState, MetricVerdict } from '../../../base/model/metric.ts';
import type { PlannedCounter, PlannedErrors, PlannedLatency } from '../../../base/model/planned-metric.ts';
import { findFailureLimit } from '../../../base/model/query-gate.ts';
import type { ScrapeReading } from '../../../base/model/readings.ts';
import { MAX_OVERLOAD_RETURN_MS, type Symptom } from '../../../base/model/recheck.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { isPresetCheckEnabled } from '../../../base/model/signals.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { isWithdrawingCanary } from '../../../base/model/until-verdict.ts';
import { describeJobsBeforeCanary } from '../../../base/model/whole-release.ts';
import { formatDuration, formatNumber, formatRate, formatRatio } from '../../../base/util/format.ts';
import type { Ms, VersionRole } from '../../../base/util/units.ts';
import { getMetricCalibration } from '../counting/calibration.ts';
import { sumScrapedCounts } from '../counting/counting.ts';
import { getNewestScrapeTime } from '../counting/failed-scrapes.ts';
import { getMsPerHistogramUnit } from '../counting/histograms.ts';
import { groupByPod } from '../counting/intervals.ts';
import { toStreamCountName } from '../counting/service-counts.ts';
import { canRecheckMetric, isSymptomExplained } from '../experiments/doubt.ts';
import { buildFailure, buildVerdict } from '../questions/answer.ts';
import { formatFailureRates } from '../questions/verdict-text.ts';
import { findDegradation, type ServiceWindows } from '../questions/whole-service.ts';
import { compareWithRecurringIncidents } from '../service/recurring-incidents.ts';
import { getLastRecheckEnd, MAX_DEGRADED_HOLD_MS } from '../windows/rechecks.ts';
import type { Check } from './check.ts';

/**
 * The share of failed or slow requests counts as degraded above `times` multiplied by stable's usual share. It must
 * also exceed that usual share by `failed` for failed requests, or by `slow` for slow requests.
 */
const DEGRADATION_LIMITS = { times: 3, failed: 0.01, slow: 0.1 } as const;
/** Latency bounds below this are ignored, because such a delay does not harm users. The user's `bound` is exempt. */
const MIN_HARMFUL_LATENCY_MS = 100;
const MIN_WINDOW_MS: Ms = 30_000;
/** One scrape straddles the recheck's end, two show stable's failures, and one shows the canary without them. */
const SCRAPES_TO_SEE_RETURN = 4;
/** Failures that followed a migration and outlasted a recheck will hardly end by themselves. */
const MAX_HOLD_AFTER_MIGRATION_MS: Ms = 60_000;

/**
 * Returns stable's share of failed or slow requests before the release, in the stream with this index, or null. Without
 * history, the first step stands in once it has ended. Its record has only the first stream.
 */
export const findUsualRatio = ({ record: { steps } }: Rollout, spec: PlannedCounter, index: number): number | null => {
  const fromHistory = spec.signals?.baselineFailureRatios[index];
  if (fromHistory !== undefined) return fromHistory;
  if (steps.length < 2 || index > 0) return null;
  const { requests, failures: failedOrSlow } = steps[0]?.metrics.find(({ name }) => name === spec.name) ?? {};
  return requests && failedOrSlow && requests.stable > 0 ? failedOrSlow.stable / requests.stable : null;
};

/** Returns the error rate above which a version is degraded. It is at least the team's threshold or `floor`. */
const computeErrorLimit = (spec: PlannedErrors, usualRatio: number): number => {
  const isRatioQuery = spec.judge !== 'comparison' && spec.gate.formula.statistic === 'failure-ratio';
  const acceptedRatio = isRatioQuery ? findFailureLimit(spec.gate.formula, spec.gate) : spec.floor;
  return Math.max(DEGRADATION_LIMITS.times * usualRatio, usualRatio + DEGRADATION_LIMITS.failed, acceptedRatio ?? 0);
};

/** Returns the share of slow requests above which a version is degraded, or null if this bound does not matter. */
const computeSlownessLimit = (spec: PlannedLatency, bound: number | null, usualRatio: number): number | null => {
  // A latency query's threshold says how slow is too slow.
  if (spec.judge !== 'comparison') return null;
  const msPerUnit = getMsPerHistogramUnit(spec);
  const isKnownToHarm = bound !== null && msPerUnit !== null && bound * msPerUnit >= MIN_HARMFUL_LATENCY_MS;
  const isRelevant = spec.bound === null ? isKnownToHarm : bound === spec.bound;
  return isRelevant ? Math.max(DEGRADATION_LIMITS.times * usualRatio, usualRatio + DEGRADATION_LIMITS.slow) : null;
};

/**
 * Returns stable's counts in the last period, in the one before, and in both without the worst of several pods. Stable
 * is only broken if it fails in all of these cuts, because one burst or one sick pod is missing from at least one.
 */
const cutStableScrapes = (scrapes: readonly ScrapeReading[], index: number, at: Ms, periodMs: Ms): RequestCounts[] => {
  const newest = scrapes.filter(({ to }) => to > at - periodMs);
  const earlier = scrapes.filter(({ to }) => to <= at - periodMs && to > at - 2 * periodMs);
  const countFailedOrSlow = (own: readonly ScrapeReading[]): number => sumScrapedCounts(own, index).failures;
  const pods = groupByPod([...earlier, ...newest]).toSorted((a, b) => countFailedOrSlow(b) - countFailedOrSlow(a));
  const cuts = [newest, earlier];
  if (pods.length > 1) cuts.push(pods.slice(1).flat());
  return cuts.map((cut) => sumScrapedCounts(cut, index));
};

/** Lists a version's recent scrapes, without those of a sick pod and those from before the last recheck ended. */
const listUsableScrapes = (rollout: Rollout, metric: MetricState, version: VersionRole): readonly ScrapeReading[] =>
  (metric.recentScrapes?.readings[version] ?? []).filter(
    ({ pod, from }) => from >= getLastRecheckEnd(rollout) && pod !== metric.sickPod?.name,
  );

/** Returns both versions' newest counts in one stream, and the limit that stable's history sets. Null without one. */
export const buildServiceWindows = (
  rollout: Rollout,
  spec: PlannedCounter,
  metric: MetricState,
  index: number,
): ServiceWindows | null => {
  const usualRatio = findUsualRatio(rollout, spec, index);
  if (usualRatio === null) return null;
  const bound = metric.streams[index]?.latencyBound ?? null;
  const limit =
    spec.kind === 'counted' ? computeErrorLimit(spec, usualRatio) : computeSlownessLimit(spec, bound, usualRatio);
  if (limit === null) return null;

  const [stable, canary] = [listUsableScrapes(rollout, metric, 'stable'), listUsableScrapes(rollout, metric, 'canary')];
  const newestAt = getNewestScrapeTime(metric);
  const { counterIntervalMs } = rollout.plan.timings;
  // The newest window is longer than a scrape interval, so that it has a scrape of every pod.
  const windowMs = Math.max(MIN_WINDOW_MS, 1.25 * counterIntervalMs);
  const isInWindow = ({ to }: ScrapeReading): boolean => to > newestAt - windowMs;
  // Stable's two cuts by time together cover at least the shortest window, and each has a scrape.
  const cutMs = Math.max(MIN_WINDOW_MS / 2, counterIntervalMs);
  // A degradation is noticed once stable has failed in both cuts, so it began a cut earlier. A new one is noticed now.
  const onset = (metric.degraded?.since ?? newestAt) - cutMs;
  // The canary's scrapes from before the onset would look healthy in any incident.
  const isSinceOnset = ({ from, to }: ScrapeReading): boolean => from >= onset && to > onset;
  return {
    usualRatio,
    limit,
    dispersion: getMetricCalibration(rollout.plan.analysis, spec.name).dispersion,
    stable: sumScrapedCounts(stable.filter(isInWindow), index),
    canary: sumScrapedCounts(canary.filter(isInWindow), index),
    stableCuts: cutStableScrapes(stable, index, newestAt, cutMs),
    canarySinceOnset: sumScrapedCounts(canary.filter(isSinceOnset), index),
  };
};

const toOverloadSymptom = (index: number): Symptom => ({
  signal: 'overload',
  countKind: toStreamCountName(index),
  route: null,
});

/** Returns the degradation of the stream with this index, carried on from the last poll, or null if it has none. */
const findStreamDegradation = (
  rollout: Rollout,
  spec: PlannedCounter,
  metric: MetricState,
  index: number,
): Degradation | null => {
  const windows = buildServiceWindows(rollout, spec, metric, index);
  const previous = metric.degraded?.index === index ? metric.degraded : null;
  const answer = windows && findDegradation(windows, previous);
  if (answer === null) return null;
  // Slowness counts only if the canary may have caused it for both versions. Traffic alone can make a service slow.
  if (spec.kind === 'latency') {
    if (answer.canary !== 'degraded' || isSymptomExplained(rollout, metric, toOverloadSymptom(index))) return null;
  }
  const at = getNewestScrapeTime(metric);
  // The hold is timed from when the canary failed, however long stable had been broken by then. That clock is the
  // whole metric's, so it also runs on from another stream's degradation.
  const hasCanaryJustFailed = answer.canary === 'degraded' && metric.degraded?.canary !== 'degraded';
  const since = hasCanaryJustFailed ? at : (metric.degraded?.since ?? at);
  const wasRechecked = previous?.wasRechecked === true || hasJustContinuedInRecheck(rollout, spec, at);
  return { ...answer, index, since, at, ...(wasRechecked && { wasRechecked }) };
};

/** All sources count the same requests, so a recheck of one source's failures answers for the others too. */
const hasJustContinuedInRecheck = ({ plan, analysis }: Rollout, spec: PlannedCounter, at: Ms): boolean => {
  const recheck = analysis.rechecks?.findLast(({ doubt }) => doubt.signal === 'overload');
  if (spec.kind !== 'counted' || recheck?.outcome !== 'continued') return false;
  const rechecked = plan.metrics.find(({ name }) => name === recheck.rollbackReason.metric);
  return rechecked?.kind === 'counted' && at - (recheck.restoredAt ?? at) < MAX_OVERLOAD_RETURN_MS;
};

/** Records whether stable is far worse than before the release, and whether the canary is too. */
export const trackDegradation = (rollout: Rollout, spec: PlannedCounter, metric: MetricState): MetricState => {
  const isCanaryServing =
    metric.versionUnderTest === 'canary' &&
    !isWithdrawingCanary(rollout) &&
    !isCountingMatchStep(rollout) &&
    !hasStageFlag(rollout.stage, 'isRecheck');
  if (!isCanaryServing || !isPresetCheckEnabled(spec.signals, 'overload') || getNewestScrapeTime(metric) === 0)
    return metric;
  const found = metric.streams.flatMap((_, index) => findStreamDegradation(rollout, spec, metric, index) ?? []);
  // Only one stream is recorded. The same one is kept while it is degraded, so that it keeps its history.
  return { ...metric, degraded: found.find(({ index }) => index === metric.degraded?.index) ?? found[0] };
};

/** Returns the usual ratio of a degraded stream. It has one, because the degradation was found against it. */
const getHealthyLevel = (rollout: Rollout, spec: PlannedCounter, index: number): number =>
  findUsualRatio(rollout, spec, index) ?? 0;

/** Compares a degradation with the short incidents that stable's history has again and again. */
const compareWithIncidents = (rollout: Rollout, spec: PlannedCounter, metric: MetricState, { index }: Degradation) =>
  compareWithRecurringIncidents(rollout.plan, metric, toOverloadSymptom(index), getHealthyLevel(rollout, spec, index));

/** True if the old version fails and the canary does not, and neither a sick pod nor a usual incident explains it. */
export const isOnlyStableBroken = (rollout: Rollout, spec: PlannedCounter, metric: MetricState): boolean => {
  const { degraded, sickPod } = metric;
  if (degraded?.canary !== 'healthy') return false;
  // Failures that have outlasted a recheck count as lasting, and are not explained away afterwards.
  if (degraded.wasRechecked) return true;
  // A router's counts have no pods, so they include the sick pod that the app's counts leave out.
  const includesSickPod =
    sickPod === undefined && rollout.analysis.metrics.some((other) => other.sickPod?.symptom === 'errors');
  return !includesSickPod && compareWithIncidents(rollout, spec, metric, degraded) === 'lasts-longer';
};

/** Asks for one recheck. If stable's failures continue without the canary, only the new version ends them. */
const judgeBrokenStable = (
  rollout: Rollout,
  spec: PlannedCounter,
  { index, ratio, wasRechecked }: Degradation,
): MetricVerdict | null => {
  if (wasRechecked || !canRecheckMetric(rollout, spec)) return null;
  const healthyLevel = getHealthyLevel(rollout, spec, index);
  const state = `stable fails ${formatRatio(ratio)} of its requests, up from ${formatRatio(healthyLevel)} before the rollout, and the canary does not`;
  const recheckCause = { ...toOverloadSymptom(index), degradedLevel: ratio, healthyLevel };
  return { ...buildFailure('breaks-stable', state), recheckCause };
};

/**
 * Returns a text such as "requests fail on both versions: canary 20% (4/20), stable 18% (36/200), up from 0.1% before
 * the rollout".
 */
const describeDegradedVersions = (spec: PlannedCounter, bound: number | null, windows: ServiceWindows): string => {
  const symptom =
    bound === null || spec.kind === 'counted' ? 'fail' : `take longer than ${formatNumber(bound, spec.unit ?? '')}`;
  // A degradation stands through a recheck or a control, after which the windows begin empty.
  if (windows.canary.requests + windows.stable.requests === 0)
    return `no scrape shows yet whether requests still ${symptom} on both versions`;
  const rise = `up from ${formatRatio(windows.usualRatio)} before the rollout`;
  const { canary, stable } = windows;
  if (stable.requests === 0)
    return `requests still ${symptom}: canary ${formatRate(canary.failures, canary.requests)}, ${rise}`;
  return `requests ${symptom} on both versions: ${formatFailureRates(windows)}, ${rise}`;
};

/** Holds the weight while an incident may end, and then fails the canary. `state` describes the degradation. */
const holdUntilRecovery = (rollout: Rollout, degraded: Degradation, state: string): MetricVerdict => {
  const { since, at, wasRechecked } = degraded;
  const hasMigrated = describeJobsBeforeCanary(rollout.plan.target.wholeRelease) !== null;
  const maxHoldMs = wasRechecked && hasMigrated ? MAX_HOLD_AFTER_MIGRATION_MS : MAX_DEGRADED_HOLD_MS;
  const heldMs = at - Math.max(since, getLastRecheckEnd(rollout));
  if (heldMs < maxHoldMs)
    return buildVerdict(
      'held',
      `${state}. The weight is held until they recover, for up to ${formatDuration(maxHoldMs)}`,
    );
  const outcome = wasRechecked
    ? 'The problem continued at weight 0, and has not ended'
    : `They did not recover in ${formatDuration(heldMs)}`;
  return buildFailure('overload', `${state}. ${outcome}`);
};

/**
 * Returns the verdict while both versions are worse than stable's history, with which a canary never passes. A usual
 * incident is waited out. Any other degradation gets one recheck if possible, and then limited time to end.
 */
const judgeDegradedVersions = (
  rollout: Rollout,
  spec: PlannedCounter,
  metric: MetricState,
  degraded: Degradation,
): MetricVerdict | null => {
  const { index, ratio, wasRechecked } = degraded;
  const incident = compareWithIncidents(rollout, spec, metric, degraded);
  const windows = buildServiceWindows(rollout, spec, metric, index);
  if (incident === 'has-ended' || windows === null) return null;

  const state = describeDegradedVersions(spec, metric.streams[index]?.latencyBound ?? null, windows);
  if (incident === 'may-end')
    return buildVerdict(
      'held',
      `${state}. Stable's history has several such incidents. The weight is held until this one ends`,
    );
  if (!wasRechecked && canRecheckMetric(rollout, spec)) {
    const recheckCause = { ...toOverloadSymptom(index), degradedLevel: ratio, healthyLevel: windows.usualRatio };
    return { ...buildFailure('overload', state), recheckCause };
  }

  return holdUntilRecovery(rollout, degraded, state);
};

/** Keeps the step open after stable has recovered in a recheck, until scrapes can show that its failures are back. */
const awaitReturnOfFailures = (rollout: Rollout, metric: MetricState): MetricVerdict | null => {
  const recheck = rollout.analysis.rechecks?.at(-1);
  if (recheck?.outcome !== 'recovered' || recheck.rollbackReason.cause !== 'breaks-stable') return null;
  if (recheck.rollbackReason.metric !== metric.name || recheck.restoredAt === null) return null;
  const scrapedMs = getNewestScrapeTime(metric) - recheck.restoredAt;
  const neededMs = Math.min(MAX_OVERLOAD_RETURN_MS, SCRAPES_TO_SEE_RETURN * rollout.plan.timings.counterIntervalMs);
  return scrapedMs < neededMs ? buildVerdict('pending', "waiting to see whether stable's failures return") : null;
};

/** Returns the verdict on the canary of a degraded service, or null if it adds nothing to the comparison. */
export const askWholeService: Check = (rollout, spec, metric) => {
  const { degraded } = metric;
  if (degraded === undefined) return awaitReturnOfFailures(rollout, metric);
  // A metric that has not been polled since a recheck does not know its outcome yet.
  const lastRecheck = rollout.analysis.rechecks?.at(-1);
  if (lastRecheck !== undefined && degraded.at <= lastRecheck.startedAt) return null;
  if (degraded.canary === 'degraded') return judgeDegradedVersions(rollout, spec, metric, degraded);
  return isOnlyStableBroken(rollout, spec, metric)
    ? judgeBrokenStable(rollout, spec, degraded)
    : awaitReturnOfFailures(rollout, metric);
};
