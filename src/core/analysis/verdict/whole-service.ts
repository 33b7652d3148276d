// Detects a new version that overloads a shared dependency. Both versions then degrade equally, so comparing them shows
// nothing. They are compared with stable's baseline from before the rollout instead. An unrelated incident looks the
// same, except that it does not follow the weight.

import type { Concern } from '../../../base/model/concern.ts';
import type { RequestCounts } from '../../../base/model/evidence.ts';
import { isCountingMatchStep } from '../../../base/model/matched-users.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import type { PlannedCounter } from '../../../base/model/planned-metric.ts';
import type { Symptom } from '../../../base/model/recheck.ts';
import { toReportedCounts } from '../../../base/model/reported-counts.ts';
import type { Rollout, StepRecord } from '../../../base/model/rollout.ts';
import { isPresetCheckEnabled } from '../../../base/model/signals.ts';
import { isWithdrawingCanary } from '../../../base/model/until-verdict.ts';
import { formatDuration, formatNumber, formatRate, formatRatio, formatWeight } from '../../../base/util/format.ts';
import type { VersionRole } from '../../../base/util/units.ts';
import { getMetricCalibration } from '../counting/calibration.ts';
import { sumScrapedCounts } from '../counting/counting.ts';
import { getNewestScrapeTime } from '../counting/failed-scrapes.ts';
import { getMsPerHistogramUnit } from '../counting/histograms.ts';
import { toStreamCountName } from '../counting/service-counts.ts';
import { canRecheck, isSymptomExplained } from '../experiments/doubt.ts';
import { buildFailure, buildVerdict } from '../questions/answer.ts';
import { getCurrentDispersion } from '../service/dispersion-learning.ts';
import { compareWithRecurringIncidents } from '../service/recurring-incidents.ts';
import {
  addRequestCounts,
  computeFailureRatio,
  computeKlDivergence,
  sumRequestCounts,
} from '../statistics/evidence.ts';
import { CLEAR_CHANGE, isClearlyHigher, toFailureRate } from '../statistics/poisson.ts';
import { getLastRecheckEnd, MAX_DEGRADED_HOLD_MS } from '../windows/rechecks.ts';
import type { Check } from './check.ts';

/**
 * The share of failed or slow requests counts as degraded above `times` multiplied by stable's usual share. It must
 * also exceed that usual share by `failed` for failed requests, or by `slow` for slow requests.
 */
const DEGRADATION_LIMITS = { times: 3, failed: 0.01, slow: 0.1 } as const;
/**
 * The overload check ignores latency bounds below this, because such a short delay does not harm users. The user's own
 * `bound` is exempt.
 */
const MIN_HARMFUL_LATENCY_MS = 100;
/** The log-likelihood ratio at which a degradation counts as significant. */
const MIN_LOG_ODDS = Math.log(20);
const MIN_DEGRADED_FAILURES = 5;

/**
 * Returns stable's usual share of failed or slow requests, or null if it is unknown. Without history, stable's share in
 * the first step is used.
 */
const findBaselineFailureRatio = (
  { record: { steps } }: Rollout,
  spec: PlannedCounter,
  index: number,
): number | null => {
  const firstStepMetric =
    steps.length > 1 && index === 0 ? steps[0]?.metrics.find(({ name }) => name === spec.name) : undefined;
  return spec.signals?.baselineFailureRatios[index] ?? firstStepMetric?.stable ?? null;
};

const computeDegradationThreshold = (spec: PlannedCounter, bound: number | null, baseline: number): number | null => {
  if (spec.kind === 'counted')
    return Math.max(DEGRADATION_LIMITS.times * baseline, baseline + DEGRADATION_LIMITS.failed, spec.floor ?? 0);
  const isRelevantBound =
    spec.bound === null
      ? (bound ?? 0) * (getMsPerHistogramUnit(spec) ?? 0) >= MIN_HARMFUL_LATENCY_MS
      : bound === spec.bound;
  return isRelevantBound ? Math.max(DEGRADATION_LIMITS.times * baseline, baseline + DEGRADATION_LIMITS.slow) : null;
};

const isClearlyAbove = (counts: RequestCounts, limit: number, dispersion: number): boolean => {
  const ratio = computeFailureRatio(counts);
  return ratio > limit && (counts.requests * computeKlDivergence(ratio, limit)) / dispersion >= MIN_LOG_ODDS;
};

const toOverloadSymptom = (index: number): Symptom => ({
  signal: 'overload',
  countKind: toStreamCountName(index),
  route: null,
});

/** Records since when both versions have been degraded, for a preset's metric. */
export const trackSharedDegradation = (rollout: Rollout, spec: PlannedCounter, metric: MetricState): MetricState => {
  const { recentScrapes, degraded } = metric;
  const isApplicable =
    metric.versionUnderTest === 'canary' && !isWithdrawingCanary(rollout) && !isCountingMatchStep(rollout);
  if (!isApplicable || recentScrapes === undefined || !isPresetCheckEnabled(spec.signals, 'overload')) return metric;
  const at = getNewestScrapeTime(metric);
  if (at === 0) return metric;
  const windowMs = Math.max(30_000, 1.25 * rollout.plan.timings.counterIntervalMs);
  const { dispersion } = getMetricCalibration(rollout.plan.analysis, spec.name);
  const listRecent = (version: VersionRole) =>
    recentScrapes.readings[version].filter(
      ({ pod, from, to }) => to > at - windowMs && from >= getLastRecheckEnd(rollout) && pod !== metric.sickPod?.name,
    );
  const degradedStreams = metric.streams.flatMap(({ latencyBound }, index) => {
    const baseline = findBaselineFailureRatio(rollout, spec, index);
    const threshold = baseline === null ? null : computeDegradationThreshold(spec, latencyBound, baseline);
    if (baseline === null || threshold === null || isSymptomExplained(rollout, metric, toOverloadSymptom(index)))
      return [];
    const [canary, stable] = [
      sumScrapedCounts(listRecent('canary'), index),
      sumScrapedCounts(listRecent('stable'), index),
    ];
    const combined = addRequestCounts(canary, stable);
    const ratio = computeFailureRatio(combined);
    if (ratio <= threshold) return [];
    // If only one version is degraded, the normal comparison handles it. A canary that fixes a failing stable must not
    // be held.
    const halfwayToThreshold = (baseline + threshold) / 2;
    const areBothDegraded =
      Math.min(...[canary, stable].map(computeFailureRatio)) >= Math.max(halfwayToThreshold, ratio / 4);
    // At a high weight stable has few requests. One stray failure there must not turn a bad canary into an incident.
    const isSignificant =
      combined.failures >= MIN_DEGRADED_FAILURES &&
      isClearlyAbove(combined, threshold, dispersion) &&
      isClearlyAbove(stable, halfwayToThreshold, dispersion);
    const isStillDegraded =
      degraded?.index === index && (computeFailureRatio(canary) > baseline || canary.requests < 1 / ratio);
    return isStillDegraded || (areBothDegraded && isSignificant) ? [{ index, ratio }] : [];
  });
  const worst = degradedStreams.find(({ index }) => index === degraded?.index) ?? degradedStreams[0];
  return { ...metric, degraded: worst && { ...worst, since: degraded?.since ?? at, at } };
};

/** Returns the verdict on a service whose versions are both degraded, or null if they are not. */
export const askWholeService: Check = (rollout, spec, metric) => {
  const { degraded, streams } = metric;
  if (degraded === undefined) return null;
  const { index, ratio, since, at } = degraded;
  const bound = streams[index]?.latencyBound ?? null;
  const symptomText =
    bound === null || spec.kind === 'counted' ? 'fail' : `take longer than ${formatNumber(bound, spec.unit ?? '')}`;
  const healthyLevel = findBaselineFailureRatio(rollout, spec, index) ?? 0;
  const state = `${formatRatio(ratio)} of requests ${symptomText} on both versions, up from ${formatRatio(healthyLevel)} before the rollout`;
  const incident = compareWithRecurringIncidents(rollout.plan, metric, toOverloadSymptom(index), healthyLevel);
  if (incident === 'has-ended') return null;
  if (incident === 'may-end') {
    const explanation = `${state}. Stable's history has several such incidents. The weight is held until this one ends`;
    return { kind: 'held', evidenceScore: null, explanation };
  }
  if (canRecheck(rollout) && !spec.dryRun) {
    const recheckCause = { ...toOverloadSymptom(index), degradedLevel: ratio, healthyLevel };
    return { ...buildFailure('overload', state), recheckCause };
  }
  const wait = `The weight is held until they recover, for up to ${formatDuration(MAX_DEGRADED_HOLD_MS)}`;
  if (at - since < MAX_DEGRADED_HOLD_MS) return buildVerdict('held', `${state}. ${wait}`);
  const cause = 'The new version may overload a shared dependency, or an unrelated incident prevents the analysis';
  return buildFailure('overload', `${state}, and did not recover in ${formatDuration(at - since)}. ${cause}`);
};

/** Reports a stable whose error rate was clearly higher in each of the last two steps than in the steps before them. */
export const findStableDegradation = (rollout: Rollout, metric: MetricState, isFinal: boolean): Concern | null => {
  const countStable = ({ metrics }: StepRecord): RequestCounts => {
    const { requests, failures } = metrics.find(({ name }) => name === metric.name) ?? {};
    return { requests: requests?.stable ?? 0, failures: failures?.stable ?? 0 };
  };
  const steps = rollout.record.steps.filter((step) => step.weight > 0 && countStable(step).requests > 0);
  const split = Math.max(1, steps.length - 2);
  const [earlier, later] = [steps.slice(0, split), steps.slice(split)];
  // One step may have had an incident, and the next one will tell. A pod that fell sick has a warning of its own.
  const hasPodFallenSick =
    metric.sickPod?.name !== getMetricCalibration(rollout.plan.analysis, metric.name).sickPod?.name;
  if ((later.length < 2 && !isFinal) || hasPodFallenSick) return null;
  const [before, after] = [sumRequestCounts(earlier.map(countStable)), sumRequestCounts(later.map(countStable))];
  const staysHigh = later.every((step) => computeFailureRatio(countStable(step)) > computeFailureRatio(after) / 2);
  const canary = toReportedCounts(metric.step.canary);
  // An incident raises the canary's rate as much.
  const isOnlyStable = computeFailureRatio(canary) < computeFailureRatio(after) / CLEAR_CHANGE.factor;
  const dispersion = getCurrentDispersion(rollout, metric);
  if (!staysHigh || !isOnlyStable || !isClearlyHigher(toFailureRate(after), toFailureRate(before), dispersion))
    return null;
  const rates = `${formatRate(before.failures, before.requests)} to ${formatRate(after.failures, after.requests)}`;
  return {
    kind: 'stable-degrades',
    text: `Stable's error rate rose with the canary's weight, from ${rates} at ${formatWeight(later[0]?.weight ?? 0)} and above. The new version may write data that the old one cannot read. Check that before you roll back`,
  };
};
