import { getNewVersionReplicas } from '../../../../base/model/plan.ts';
import type { Reason } from '../../../../base/model/reason.ts';
import type { Rollout } from '../../../../base/model/rollout.ts';
import { countServingPods, isStableUpdatedInPlace } from '../../../../base/model/serving.ts';
import { hasStageFlag } from '../../../../base/model/stages.ts';
import { ALL_TRAFFIC, type BasisPoints } from '../../../../base/util/units.ts';
import { getReplicasForFullLoad } from '../sizing.ts';

/**
 * True if the job must end here because of `until: promotion`, and leave updating stable to the user. The canary then
 * has all traffic, or with `route: replicas` the share of its last step.
 */
export const shouldPauseAtPromotion = ({ plan, control, stage }: Rollout): boolean =>
  plan.policy.until?.kind === 'promotion' && !control.isUntilReached && hasStageFlag(stage, 'isPointOfNoReturn');

/**
 * True if updating stable is left to the user: a job ended at `until: promotion`, and no `promote` command has since
 * told the action to update stable. If another tool manages stable, `promote` cannot do that.
 */
export const isStableDeployedByUser = ({ plan, control }: Rollout): boolean =>
  plan.policy.until?.kind === 'promotion' &&
  control.isUntilReached &&
  (!control.skipsSteps || plan.stableOwner !== undefined);

/** Returns the number of canary pods that are needed to serve all traffic. */
export const getFullCanarySize = ({ plan, observation }: Rollout): number =>
  Math.max(getReplicasForFullLoad(plan), getNewVersionReplicas(plan), observation?.stable?.ready ?? 0);

const countReadyCanaryPods = ({ observation }: Rollout): number => countServingPods(observation?.canary);
const countReadyStablePods = ({ observation }: Rollout): number => observation?.stable?.ready ?? 0;

/**
 * True if the canary has no serving pods while stable has ready ones. Traffic then belongs on stable, whatever the
 * analysis shows.
 */
export const isCanaryDownAndStableUp = (rollout: Rollout): boolean =>
  rollout.observation !== null && countReadyCanaryPods(rollout) === 0 && countReadyStablePods(rollout) > 0;

/** True if stable gets traffic but has no ready pods. */
export const isStableDownWithTraffic = (rollout: Rollout): boolean =>
  rollout.observation !== null && countReadyStablePods(rollout) === 0 && rollout.traffic.desired.canary < ALL_TRAFFIC;

/** Returns the highest weight that the canary's ready pods can serve, rounded down to the router's granularity. */
const computeMaxWeightCanaryCanServe = (rollout: Rollout): BasisPoints => {
  const { weightGranularity } = rollout.plan.capabilities;
  const share = (countReadyCanaryPods(rollout) / getFullCanarySize(rollout)) * ALL_TRAFFIC;
  return Math.min(ALL_TRAFFIC, Math.floor(share / weightGranularity) * weightGranularity);
};

/**
 * Returns the canary's weight after a failed promotion. It is 100% if the canary has enough pods for all traffic, or if
 * stable has no ready pods. Otherwise a canary that has traffic keeps its weight, unless the updated stable caused the
 * failure. In the remaining cases, the canary gets the weight that its ready pods can serve.
 */
export const computeCanaryWeightAfterFailedPromotion = (rollout: Rollout): BasisPoints => {
  // The `keep-capacity` stage has just seen the scaled-up canary's pods ready, so after it the canary can serve all
  // traffic.
  const hasPods = !isStableUpdatedInPlace(rollout.plan) || rollout.stage.name === 'keep-capacity';
  if (hasPods || countReadyStablePods(rollout) === 0) return ALL_TRAFFIC;
  const { canary } = rollout.traffic.desired;
  return canary > 0 && !isUpdatedStableAtFault(rollout, rollout.reason)
    ? canary
    : computeMaxWeightCanaryCanServe(rollout);
};

/**
 * True if the failure lies with the updated stable itself: it has no ready pods, runs a different image or failed a
 * metric.
 */
export const isUpdatedStableAtFault = (rollout: Rollout, reason: Reason | null): boolean =>
  countReadyStablePods(rollout) === 0 || reason?.code === 'image-moved' || (reason !== null && reason.metric !== null);

/**
 * True if the canary must scale up after stable's update failed with `promote-at: last-step`. The canary then has, or
 * should get, more traffic than its pods can serve.
 */
export const needsMoreCanaryPods = (rollout: Rollout): boolean => {
  if (!isStableUpdatedInPlace(rollout.plan)) return false;
  if (rollout.traffic.desired.canary < ALL_TRAFFIC) return isUpdatedStableAtFault(rollout, rollout.reason);
  return (rollout.observation?.canary?.replicas ?? 0) < getFullCanarySize(rollout);
};
