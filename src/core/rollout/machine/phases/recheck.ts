import type { Recheck } from '../../../../base/model/recheck.ts';
import type { Rollout } from '../../../../base/model/rollout.ts';
import type { Ms } from '../../../../base/util/units.ts';
import { findRecheckOutcome, getRecheckTimeoutMs } from '../../../analysis/recheck.ts';
import { buildDesiredTraffic, defineStage } from './stage-definition.ts';
import { describeWeightWait } from './waits.ts';

/** Returns the running recheck with its outcome, or null while it must go on. */
export const findFinishedRecheck = (rollout: Rollout, now: Ms): Recheck | null => {
  const recheck = rollout.analysis.rechecks?.at(-1);
  const { verifiedAt } = rollout.stage;
  if (recheck === undefined || verifiedAt === null) return null;
  const result = findRecheckOutcome(rollout, recheck, verifiedAt, now);
  return result === null ? null : { ...recheck, ...result };
};

/** Sets the canary's weight to 0, and waits until the metrics show whether a symptom stops. */
export const recheckStage = defineStage('recheck', 'weight-not-confirmed', {
  desiredTraffic: (rollout) => buildDesiredTraffic(rollout, 0),
  intent: ({ traffic }) => ({ kind: 'traffic', desired: traffic.desired }),
  waitingFor: (rollout, now) => {
    if (rollout.stage.verifiedAt === null) return describeWeightWait(rollout, now) ?? 'the router';
    return findFinishedRecheck(rollout, now) === null ? 'the metrics without the canary' : null;
  },
  // With `route: replicas`, the weight is 0 once the canary's pods have terminated.
  deadlineMs: (plan) =>
    (plan.capabilities.splitUnit === 'pods' ? plan.timings.readyTimeoutMs : plan.timings.verifyTimeoutMs) +
    getRecheckTimeoutMs(plan),
});
