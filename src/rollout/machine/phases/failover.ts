// Failover past the point of no return: if one version has traffic but no pods, and the other has pods, all traffic
// moves to the other.

import { ALL_TRAFFIC } from '../../../util/units.ts';
import type { ArmStatus, Rollout, StageName } from '../../model/rollout.ts';
import { findStableRequirement, servingPods } from '../../model/serving.ts';
import { isInPlace } from './in-place.ts';
import { canaryBecomesStable, type StageRule, stage, trafficWith, unverified } from './rule.ts';

export type Failover = 'without-canary' | 'without-stable';

type VersionStatuses = Readonly<Record<'stable' | 'canary', ArmStatus | null>>;

/**
 * Returns the failover that is needed if one version has traffic but no pods, while the other has pods. Returns null if
 * all users are served, or if no failover is possible.
 */
export const failoverFor = (rollout: Rollout, versions: VersionStatuses): Failover | null => {
  if (rollout.committedAt === null || !rollout.plan.abilities.allTraffic || canaryBecomesStable(rollout)) return null;
  const [weight, stablePods, canaryPods] = [
    rollout.traffic.wanted.canary,
    servingPods(versions.stable),
    servingPods(versions.canary),
  ];
  if (weight > 0 && canaryPods === 0 && stablePods > 0) return 'without-canary';
  return weight < ALL_TRAFFIC && stablePods === 0 && canaryPods > 0 ? 'without-stable' : null;
};

/** The stages that wait for stable, which can take minutes. The other stages check their own traffic. */
const STAGES_AWAITING_STABLE: readonly StageName[] = ['read-stable', 'await-stable', 'stable-ready', 'revert-stable'];

export const failoverNow = (rollout: Rollout): Failover | null => {
  const { observation, stage, plan } = rollout;
  const failover =
    observation !== null && STAGES_AWAITING_STABLE.includes(stage.name) ? failoverFor(rollout, observation) : null;
  // If an in-place update leaves stable without pods, that is handled as a failure instead: the canary is scaled up,
  // and the rollout halts.
  return failover === 'without-stable' && stage.name === 'stable-ready' && isInPlace(plan) ? null : failover;
};

export const isFailover = (name: StageName): name is Failover => name === 'without-canary' || name === 'without-stable';

export const failoverWarning = ({ plan }: Rollout, failover: Failover, versions: VersionStatuses | null): string => {
  const [lostVersion, otherVersion] =
    failover === 'without-canary' ? (['canary', 'stable'] as const) : (['stable', 'canary'] as const);
  const problem = versions?.[lostVersion]?.problem ?? null;
  const state = `The ${lostVersion} Deployment had no ready pods${problem === null ? '' : ` (${problem})`}`;
  if (lostVersion === 'stable' && findStableRequirement(plan) !== null)
    return `${state}. The canary's weight was set to 100%, which takes effect once a stable pod is ready`;
  return `${state}. All traffic was moved to the ${otherVersion} Deployment`;
};

const defineFailoverStage = (name: Failover, weight: number): StageRule =>
  stage(name, 'promote-failed', {
    wants: (rollout) => trafficWith(rollout, weight),
    intent: ({ traffic }) => ({ kind: 'traffic', want: traffic.wanted }),
    waitingFor: unverified,
    deadlineMs: ({ timings }) => timings.verifyMs,
    onFailure: 'halt',
  });

/** The failover stages. They are not part of the normal sequence, and are entered only by name. */
export const failovers: readonly StageRule[] = [
  defineFailoverStage('without-canary', 0),
  defineFailoverStage('without-stable', ALL_TRAFFIC),
];
