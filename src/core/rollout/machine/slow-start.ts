// The promotion replaces all of stable's pods, and cold pods may be unable to serve all traffic. The canary's warm pods
// have just served it. A pod's capacity falls as its latency rises, however few milliseconds that is, so stable's weight
// follows the ratio of the two latencies.

import type { Plan } from '../../../base/model/plan.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { ALL_TRAFFIC, type BasisPoints, type Ms } from '../../../base/util/units.ts';
import { measureSlowdownOfUpdatedStable, RELEVANT_SLOWDOWN } from '../../analysis/control.ts';
import { hasSuspiciousStableErrors } from './stable-errors.ts';
import { listMetricsThatCanFailRollout } from './step-gate.ts';

/** The updated stable starts with this weight, which rises by as much at a time while its pods are slow. */
export const RETURN_STEP_WEIGHT: BasisPoints = 2_000;
const MAX_SLOW_START_STEP_MS: Ms = 60_000;

/** Returns how long stable's slow pods keep one weight at most. They may be on slow nodes, and never get faster. */
export const getSlowStartStepMs = ({ steps }: Plan): Ms =>
  Math.min(MAX_SLOW_START_STEP_MS, Math.max(0, ...steps.map(({ intervalMs }) => intervalMs)));

/** Returns the latency of stable's new pods as a multiple of the canary's, or 1 unless it is clearly higher. */
export const measureStableSlowdown = (rollout: Rollout): number => {
  if (rollout.promotion.isUndoing) return 1;
  // A provider that reports late would make every further weight take minutes.
  const slowdowns = listMetricsThatCanFailRollout(rollout)
    .filter(([{ kind, provider }]) => kind === 'latency' && provider === undefined)
    .map(([, metric]) => measureSlowdownOfUpdatedStable(metric));
  return Math.max(1, ...slowdowns);
};

const canStableServe = (rollout: Rollout, weight: BasisPoints): boolean =>
  measureStableSlowdown(rollout) * weight < RELEVANT_SLOWDOWN.factor * ALL_TRAFFIC;

const getNextStableWeight = ({ traffic }: Rollout): BasisPoints =>
  Math.min(ALL_TRAFFIC, ALL_TRAFFIC - traffic.desired.canary + RETURN_STEP_WEIGHT);

/** Returns the canary's next weight. It is 0 if stable's pods are about as fast as the canary's. */
export const computeNextCanaryWeight = (rollout: Rollout): BasisPoints =>
  canStableServe(rollout, ALL_TRAFFIC) ? 0 : ALL_TRAFFIC - getNextStableWeight(rollout);

/** Describes why stable must not get more traffic yet, or returns null once it may. */
export const describeSlowStartWait = (rollout: Rollout, now: Ms): string | null => {
  const { plan, stage, promotion } = rollout;
  if (promotion.isUndoing || now - (stage.verifiedAt ?? now) >= getSlowStartStepMs(plan)) return null;
  if (hasSuspiciousStableErrors(rollout)) return "more evidence about stable's errors";
  return canStableServe(rollout, getNextStableWeight(rollout)) ? null : "stable's new pods to warm up";
};

/** Returns a warning if stable has been far slower than the canary despite its slow start, or null. */
export const describeSlowStable = (rollout: Rollout): string | null => {
  const slowdown = measureStableSlowdown(rollout);
  if (slowdown < RELEVANT_SLOWDOWN.gross) return null;
  return `The updated stable had ${slowdown.toFixed(1)}x the canary's latency in the later half of its requests. Its pods may be cold, or their nodes or config may differ from the canary's. Check that they get faster`;
};
