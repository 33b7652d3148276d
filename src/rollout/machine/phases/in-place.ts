import { ALL_TRAFFIC, type BasisPoints } from '../../../util/units.ts';
import type { Plan } from '../../model/plan.ts';
import type { Reason } from '../../model/reason.ts';
import type { ArmStatus, Rollout } from '../../model/rollout.ts';
import { servingPods } from '../../model/serving.ts';
import { loadReplicas } from '../sizing.ts';

/** True for `promote-at: last-step` with a router. Stable is then updated while both versions have traffic. */
export const isInPlace = ({ abilities, promoteAt }: Plan): boolean => abilities.allTraffic && promoteAt === 'last-step';

/**
 * True if the job must end here because of `until: promotion`. The canary then has all traffic (with `route: replicas`,
 * its last share), and the user updates stable.
 */
export const leavesAtPromotion = ({ plan, untilReached, stage }: Rollout): boolean =>
  plan.conduct.until?.kind === 'promotion' && !untilReached && stage.name === 'commit';

/** True if the job ended at `until: promotion`, and no `promote` command has made the action update stable since. */
export const isDeployedByUser = ({ plan, untilReached, skipsSteps }: Rollout): boolean =>
  plan.conduct.until?.kind === 'promotion' && untilReached && !skipsSteps;

/**
 * True if stable still has the pod template from the start of the rollout. A restart does not count as a new version.
 */
export const isOldVersion = ({ stableTemplate }: Plan, stable: ArmStatus | null | undefined): boolean =>
  stable != null && [stable.template, stable.version].includes(stableTemplate);

/** Returns the number of canary pods that are needed to serve all traffic. */
export const fullReplicas = ({ plan, observation }: Rollout): number =>
  Math.max(loadReplicas(plan), observation?.stable?.ready ?? 0);

const countReadyCanaryPods = ({ observation }: Rollout): number => servingPods(observation?.canary);
const countReadyStablePods = ({ observation }: Rollout): number => observation?.stable?.ready ?? 0;

/**
 * True if the canary has no serving pods while stable has ready ones. Traffic then belongs on stable, whatever the
 * analysis shows.
 */
export const canaryGone = (rollout: Rollout): boolean =>
  rollout.observation !== null && countReadyCanaryPods(rollout) === 0 && countReadyStablePods(rollout) > 0;

/** True if stable gets traffic but has no ready pods. */
export const stableGone = (rollout: Rollout): boolean =>
  rollout.observation !== null && countReadyStablePods(rollout) === 0 && rollout.traffic.wanted.canary < ALL_TRAFFIC;

/** Returns the highest weight that the canary's ready pods can serve, rounded down to the router's granularity. */
const computeCanaryCapacityWeight = (rollout: Rollout): BasisPoints => {
  const { granularity } = rollout.plan.abilities;
  const share = (countReadyCanaryPods(rollout) / fullReplicas(rollout)) * ALL_TRAFFIC;
  return Math.min(ALL_TRAFFIC, Math.floor(share / granularity) * granularity);
};

/**
 * Returns the canary's weight after a failed promotion. It is 100% if the canary has enough pods or stable has none.
 * Otherwise it is the weight that the canary's pods can serve, except that an existing weight stays if the updated
 * stable is not at fault.
 */
export const keptWeight = (rollout: Rollout): BasisPoints => {
  // After the `keep-capacity` stage, the canary's pods have just been seen ready.
  const hasPods = !isInPlace(rollout.plan) || rollout.stage.name === 'keep-capacity';
  if (hasPods || countReadyStablePods(rollout) === 0) return ALL_TRAFFIC;
  const { canary } = rollout.traffic.wanted;
  return canary > 0 && !speaksAgainstStable(rollout, rollout.reason) ? canary : computeCanaryCapacityWeight(rollout);
};

/**
 * True if the failure lies with the updated stable itself: it has no ready pods, runs a different image or failed a
 * metric.
 */
export const speaksAgainstStable = (rollout: Rollout, reason: Reason | null): boolean =>
  countReadyStablePods(rollout) === 0 || reason?.code === 'image-moved' || (reason !== null && reason.metric !== null);

/**
 * True if the canary must scale up after a failed in-place update, because it has or should get more traffic than its
 * pods can serve.
 */
export const needsCapacity = (rollout: Rollout): boolean =>
  isInPlace(rollout.plan) &&
  (rollout.traffic.wanted.canary < ALL_TRAFFIC
    ? speaksAgainstStable(rollout, rollout.reason)
    : (rollout.observation?.canary?.replicas ?? 0) < fullReplicas(rollout));
