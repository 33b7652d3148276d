// Recognises steps with too little traffic for `min-requests`. Most services have them at their first weights.

import type { MetricState } from '../../../base/model/metric.ts';
import type { Plan, PlannedAnalysis } from '../../../base/model/plan.ts';
import { findQueryGate } from '../../../base/model/planned-metric.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { hasStickySessions } from '../../../base/model/sticky.ts';
import { sumBy } from '../../../base/util/sums.ts';
import { ALL_TRAFFIC } from '../../../base/util/units.ts';
import { getMetricCalibration } from './calibration.ts';

/**
 * A step only waits for `min-requests` if it expects this multiple of them. A step that expects exactly `min-requests`
 * would fall short half of the time.
 */
const MIN_REQUESTS_MARGIN = 1.25;

/**
 * Estimates the requests per millisecond to both versions, from this step or else from stable's history. Returns null
 * if the rate is not known yet.
 */
const estimateTotalRequestRate = ({ plan, traffic }: Rollout, { name, share, shareMs }: MetricState): number | null => {
  if (shareMs.stable === 0) {
    const { history } = getMetricCalibration(plan.analysis, name);
    return history === null ? null : history.requestsPerSecond / 1000;
  }
  const [stable, canary] = [share.stable / shareMs.stable, share.canary / Math.max(1, shareMs.canary)];
  const stableShare = 1 - traffic.desired.canary / ALL_TRAFFIC;
  // A hanging canary counts no requests, so the total is also extrapolated from stable's rate.
  return Math.max(stable + canary, stableShare > 0 ? stable / stableShare : 0);
};

const MIN_STEP_REQUESTS_FOR_QUERY = 20;

/** `min-requests` does not make a query wait longer, because a query may be about one rare route. */
export const getRequestMinimum = (
  { analysis, metrics }: Plan,
  name: string,
): Pick<PlannedAnalysis, 'minRequests' | 'carriesRequestsOver'> =>
  findQueryGate(metrics.find((spec) => spec.name === name)) === null
    ? analysis
    : { minRequests: Math.min(analysis.minRequests, MIN_STEP_REQUESTS_FOR_QUERY), carriesRequestsOver: true };

/** With sticky sessions, only new clients reach the canary. A service with few clients may have none in a step. */
const isCanaryTrafficUnpredictable = ({ plan }: Rollout, { name, versionUnderTest }: MetricState): boolean =>
  hasStickySessions(plan.target) &&
  getRequestMinimum(plan, name).carriesRequestsOver === true &&
  versionUnderTest === 'canary';

/** True if the current step can expect too few canary requests to make waiting for `min-requests` worthwhile. */
export const isLowTrafficStep = (rollout: Rollout, metric: MetricState): boolean => {
  const { steps } = rollout.plan;
  const { minRequests, carriesRequestsOver } = getRequestMinimum(rollout.plan, metric.name);
  const step = steps[Math.min(rollout.step, rollout.record.steps.length - 1)];
  const rate =
    carriesRequestsOver === true && metric.versionUnderTest === 'canary'
      ? estimateTotalRequestRate(rollout, metric)
      : null;
  if (step === undefined || step.weight === 0) return false;
  if (isCanaryTrafficUnpredictable(rollout, metric)) return true;
  if (rate === null) return false;
  return (rate * step.weight * step.intervalMs) / ALL_TRAFFIC < MIN_REQUESTS_MARGIN * minRequests;
};

/** True if the canary may plausibly have had no request yet. Its series only appears with the first request. */
export const mayCanaryHaveNoRequests = (rollout: Rollout, metric: MetricState): boolean => {
  if (metric.total.canary.requests > 0) return false;
  // With `route: selector`, a separate check limits how long the canary may go without requests.
  if (rollout.plan.target.selectors !== undefined || isCanaryTrafficUnpredictable(rollout, metric)) return true;
  if (!isLowTrafficStep(rollout, metric)) return false;
  const weightedMs = sumBy(rollout.record.steps, ({ weight, heldMs }) => (weight * heldMs) / ALL_TRAFFIC);
  return (estimateTotalRequestRate(rollout, metric) ?? 0) * weightedMs < rollout.plan.analysis.minRequests;
};
