// Failover during a promotion: if one version has traffic but no ready pods, all traffic moves to the other version,
// provided that it has ready pods.

import type { VersionStatus } from '../../../../base/model/observation.ts';
import type { Rollout } from '../../../../base/model/rollout.ts';
import { countServingPods, findStableRequirement, isStableUpdatedInPlace } from '../../../../base/model/serving.ts';
import { hasStageFlag } from '../../../../base/model/stages.ts';
import { ALL_TRAFFIC } from '../../../../base/util/units.ts';
import { buildDesiredTraffic, defineStage, type StageDefinition, willCanaryBecomeStable } from './stage-definition.ts';
import { describeWeightWait } from './waits.ts';

export type Failover = 'without-canary' | 'without-stable';

type VersionStatuses = Readonly<Record<'stable' | 'canary', VersionStatus | null>>;

/**
 * Returns the failover that is needed if one version has traffic but no pods, while the other has pods. Returns null if
 * all users are served, or if no failover is possible.
 */
export const findNeededFailover = (rollout: Rollout, versions: VersionStatuses): Failover | null => {
  if (
    rollout.promotion.committedAt === null ||
    !rollout.plan.capabilities.supportsAllTraffic ||
    willCanaryBecomeStable(rollout)
  )
    return null;
  const weight = rollout.traffic.desired.canary;
  const stablePods = countServingPods(versions.stable);
  const canaryPods = countServingPods(versions.canary);
  if (weight > 0 && canaryPods === 0 && stablePods > 0) return 'without-canary';
  return weight < ALL_TRAFFIC && stablePods === 0 && canaryPods > 0 ? 'without-stable' : null;
};

export const findFailoverDuringStableWait = (rollout: Rollout): Failover | null => {
  const { observation, stage, plan } = rollout;
  if (observation === null || !hasStageFlag(stage, 'mayFailOver')) return null;
  const failover = findNeededFailover(rollout, observation);
  // With `promote-at: last-step`, stable may lose all its pods during its rolling update. That is handled as a failed
  // promotion: the canary is scaled up, and the rollout halts.
  if (failover === 'without-stable' && hasStageFlag(stage, 'awaitsUpdatedStable') && isStableUpdatedInPlace(plan))
    return null;
  return failover;
};

export const formatFailoverWarning = (
  { plan }: Rollout,
  failover: Failover,
  versions: VersionStatuses | null,
): string => {
  const [lostVersion, otherVersion] =
    failover === 'without-canary' ? (['canary', 'stable'] as const) : (['stable', 'canary'] as const);
  const problem = versions?.[lostVersion]?.problem ?? null;
  const state = `The ${lostVersion} Deployment had no ready pods${problem === null ? '' : ` (${problem})`}`;
  if (lostVersion === 'stable' && findStableRequirement(plan) !== null)
    return `${state}. The canary's weight was set to 100%, which takes effect once a stable pod is ready`;
  return `${state}. All traffic was moved to the ${otherVersion} Deployment`;
};

const defineFailoverStage = (name: Failover, weight: number): StageDefinition =>
  defineStage(name, 'promote-failed', {
    desiredTraffic: (rollout) => buildDesiredTraffic(rollout, weight),
    intent: ({ traffic }) => ({ kind: 'traffic', desired: traffic.desired }),
    waitingFor: describeWeightWait,
    deadlineMs: ({ timings }) => timings.verifyTimeoutMs,
    onFailure: 'halt',
  });

/**
 * The stages that move all traffic to the only version that still has pods. The normal sequence of stages skips them.
 */
export const failoverStages: readonly StageDefinition[] = [
  defineFailoverStage('without-canary', 0),
  defineFailoverStage('without-stable', ALL_TRAFFIC),
];
