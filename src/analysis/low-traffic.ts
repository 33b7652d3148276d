// Most services have too little traffic for `min-requests` in their first steps.
import type { MetricState, Rollout } from '../rollout/model/rollout.ts';
import { ALL_TRAFFIC } from '../util/units.ts';
import { calibrationOf } from './verdict.ts';

/** A step that expects only just enough requests misses them half of the time. */
const MARGIN = 1.25;

/** Requests per ms to both arms, as counted in this step or else before the rollout; null: not known yet. */
const rateOf = ({ plan, traffic }: Rollout, { name, share, shareMs }: MetricState): number | null => {
  if (shareMs === undefined || shareMs.stable === 0) {
    const { history } = calibrationOf(plan.judgement, name);
    return history === null ? null : history.requestsPerSecond / 1000;
  }
  const [stable, canary] = [share.stable / shareMs.stable, share.canary / Math.max(1, shareMs.canary)];
  const rest = 1 - traffic.wanted.canary / ALL_TRAFFIC;
  // A canary that hangs counts nothing.
  return Math.max(stable + canary, rest > 0 ? stable / rest : 0);
};

/** Whether the requests that the current step can expect are too few to wait for. */
export const isQuietStep = (rollout: Rollout, metric: MetricState): boolean => {
  const { judgement, steps } = rollout.plan;
  const step = steps[Math.min(rollout.step, rollout.steps.length - 1)];
  const rate = judgement.carriesOver === true && metric.subject === 'canary' ? rateOf(rollout, metric) : null;
  if (rate === null || step === undefined || step.weight === 0) return false;
  return (rate * step.weight * step.intervalMs) / ALL_TRAFFIC < MARGIN * judgement.minRequests;
};

/** A series appears with its first request. Whether the canary may well have had none yet. */
export const mayHaveNoRequest = (rollout: Rollout, metric: MetricState): boolean => {
  if (metric.total.canary.requests > 0 || !isQuietStep(rollout, metric)) return false;
  const weighted = rollout.steps.reduce((sum, { weight, heldMs }) => sum + (weight * heldMs) / ALL_TRAFFIC, 0);
  return (rateOf(rollout, metric) ?? 0) * weighted < rollout.plan.judgement.minRequests;
};
