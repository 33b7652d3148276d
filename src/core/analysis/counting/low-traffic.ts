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
  // `share` holds each version's requests at the current weight, and `shareMs` how long they were counted for.
  const wasStableCountedInStep = shareMs.stable !== 0;
  if (!wasStableCountedInStep) {
    const { history } = getMetricCalibration(plan.analysis, name);
    return history === null ? null : history.requestsPerSecond / 1000;
  }
  const stableRate = share.stable / shareMs.stable;
  // A canary that has not been counted yet has 0 requests in 0ms, and gets the rate 0.
  const canaryRate = share.canary / Math.max(1, shareMs.canary);
  const stableShare = 1 - traffic.desired.canary / ALL_TRAFFIC;
  // A hanging canary counts no requests, so the total is also extrapolated from stable's rate, if stable has a share.
  const extrapolatedRate = stableShare > 0 ? stableRate / stableShare : 0;
  return Math.max(stableRate + canaryRate, extrapolatedRate);
};

const MIN_STEP_REQUESTS_FOR_QUERY = 20;

/**
 * Returns how many requests a metric needs in each step, and whether a quiet step may end with fewer and leave the rest
 * to later steps. A `query` may be about one rare route, so it always may, and its minimum is capped.
 */
export const getRequestMinimum = (
  { analysis, metrics }: Plan,
  name: string,
): Pick<PlannedAnalysis, 'minRequests' | 'carriesRequestsOver'> => {
  const isQuery = findQueryGate(metrics.find((spec) => spec.name === name)) !== null;
  if (!isQuery) return analysis;
  return { minRequests: Math.min(analysis.minRequests, MIN_STEP_REQUESTS_FOR_QUERY), carriesRequestsOver: true };
};

/**
 * True if the current step can expect too few canary requests to make waiting for `min-requests` worthwhile. False if
 * that cannot be estimated: while the rate is unknown, and at weight 0, where requests do not follow from the weight.
 */
export const isLowTrafficStep = (rollout: Rollout, metric: MetricState): boolean => {
  const { plan, record } = rollout;
  // `rollout.step` advances before the next weight is set. Until then, the counts are still the previous step's.
  const lastStartedIndex = record.steps.length - 1;
  const step = plan.steps[Math.min(rollout.step, lastStartedIndex)];
  if (step === undefined || step.weight === 0 || !canCarryRequestsOver(plan, metric)) return false;
  if (isCanaryTrafficUnpredictable(plan, metric)) return true;
  const requestsPerMs = estimateTotalRequestRate(rollout, metric);
  if (requestsPerMs === null) return false;
  const expectedRequests = (requestsPerMs * step.weight * step.intervalMs) / ALL_TRAFFIC;
  return expectedRequests < MIN_REQUESTS_MARGIN * getRequestMinimum(plan, metric.name).minRequests;
};

/** True if the canary is under test, and a step may end short of its requests and leave them to later steps. */
const canCarryRequestsOver = (plan: Plan, { name, versionUnderTest }: MetricState): boolean =>
  versionUnderTest === 'canary' && getRequestMinimum(plan, name).carriesRequestsOver === true;

/** True with sticky sessions, if steps may end short. Only new clients reach the canary, and a step may have none. */
const isCanaryTrafficUnpredictable = (plan: Plan, metric: MetricState): boolean =>
  hasStickySessions(plan.target) && canCarryRequestsOver(plan, metric);

/**
 * True if the canary may plausibly have had no request yet. Its series only appears with the first request. In a quiet
 * step, that holds until all steps together should have sent it the plan's whole `min-requests`, even for a `query`.
 */
export const mayCanaryHaveNoRequests = (rollout: Rollout, metric: MetricState): boolean => {
  const { plan, record } = rollout;
  if (metric.total.canary.requests > 0) return false;
  // With `route: selector`, a separate check limits how long the canary may go without requests.
  if (plan.target.selectors !== undefined || isCanaryTrafficUnpredictable(plan, metric)) return true;
  const requestsPerMs = estimateTotalRequestRate(rollout, metric);
  if (requestsPerMs === null || !isLowTrafficStep(rollout, metric)) return false;
  // A minute at 10% brings the canary as many requests as 6s of all traffic.
  const msAtFullTraffic = sumBy(record.steps, ({ weight, heldMs }) => (weight * heldMs) / ALL_TRAFFIC);
  const expectedRequests = requestsPerMs * msAtFullTraffic;
  return expectedRequests < plan.analysis.minRequests;
};
