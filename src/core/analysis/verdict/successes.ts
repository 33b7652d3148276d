import type { MetricState, MetricVerdict } from '../../../base/model/metric.ts';
import type { PlannedCounter } from '../../../base/model/planned-metric.ts';
import { isCountingResponses } from '../../../base/model/planned-metric.ts';
import { formatProbeCondition, toReportedCountsByVersion } from '../../../base/model/reported-counts.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { isPresetCheckEnabled } from '../../../base/model/signals.ts';
import { usesStableBaseline } from '../counting/baseline.ts';
import { countUnsuccessfulResponses } from '../counting/service-counts.ts';
import { buildFailure, buildVerdict } from '../questions/answer.ts';
import { selectCountedResponses } from '../questions/counted-requests.ts';
import { toShareOfRequests } from '../questions/success/client-errors.ts';
import { findWorstRoute, formatRouteErrorRates } from '../questions/success/route-errors.ts';
import { formatFailureRates } from '../questions/verdict-text.ts';
import { getCurrentDispersion } from '../service/dispersion-learning.ts';
import { ZERO_COUNTS } from '../statistics/evidence.ts';
import type { Check } from './check.ts';

/**
 * A canary with up to this many successful requests can still count as having none, because health probes that were not
 * subtracted look like successes.
 */
const MAX_STRAY_PROBES = 3;

/** Prevents a pass if hardly any canary request succeeded, even with too few requests for a statistical test. */
export const checkCanaryHasSuccesses: Check = (rollout, spec, { counts, total }) => {
  const hasStatuses = isCountingResponses(spec) && isPresetCheckEnabled(spec.signals, 'client-errors');
  if (spec.kind !== 'counted' || (!hasStatuses && spec.judge !== 'comparison')) return null;
  const { canary, stable } = hasStatuses
    ? selectCountedResponses(counts, (each) => toShareOfRequests(each, countUnsuccessfulResponses(each, null)))
    : toReportedCountsByVersion(total);
  const successes = canary.requests - canary.failures;
  const hasHardlyAnySuccess = successes <= MAX_STRAY_PROBES && canary.failures > 5 * successes;
  if (!hasHardlyAnySuccess || 2 * stable.failures >= stable.requests) return null;
  const explanation = `hardly any request to the canary succeeded${formatProbeCondition({ total })}. ${hasStatuses ? '3xx, 4xx and 5xx' : 'Failures'}: ${formatFailureRates({ canary, stable })}`;
  // With `route: selector`, the test for client errors can never decide, because it needs traffic on both versions at
  // once. All users are on the canary, so the metric fails now instead of waiting for that test.
  const cannotWait =
    hasStatuses && usesStableBaseline(rollout, spec) && canary.requests >= rollout.plan.analysis.minRequests;
  return cannotWait ? buildFailure('client-errors', explanation) : buildVerdict('pending', explanation);
};

/**
 * Adds the route with the most evidence of a regression to a failed error rate. The route must have at most half of the
 * canary's requests, and at least three times its overall error rate.
 */
export const withWorstRoute = (
  rollout: Rollout,
  spec: PlannedCounter,
  metric: MetricState,
  verdict: MetricVerdict,
): MetricVerdict => {
  if (verdict.kind !== 'failed' || verdict.cause || !isPresetCheckEnabled(spec.signals, 'per-route')) return verdict;
  const worst = findWorstRoute(metric.responsesByStep ?? [], getCurrentDispersion(rollout, metric));
  const all = metric.streams[0]?.evidence.subject ?? ZERO_COUNTS;
  if (worst === null || worst.canary.failures <= 1 || 2 * worst.canary.requests > all.requests) return verdict;
  if (worst.canary.failures * all.requests < 3 * all.failures * worst.canary.requests) return verdict;
  const explanation = `${verdict.explanation}. Error rate ${formatRouteErrorRates(metric.counts, worst.route)}`;
  return { ...verdict, explanation, namesRoute: true };
};
