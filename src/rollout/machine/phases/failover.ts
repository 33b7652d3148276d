// Past the point of no return, users never stay on a side without pods while the other side has some.

import { ALL_TRAFFIC } from '../../../util/units.ts';
import type { ArmStatus, Rollout, StageName } from '../../model/rollout.ts';
import { findStableRequirement, servingPods } from '../../model/serving.ts';
import { isInPlace } from './in-place.ts';
import { canaryBecomesStable, type StageRule, stage, trafficWith, unverified } from './rule.ts';

export type Failover = 'without-canary' | 'without-stable';

type Arms = Readonly<Record<'stable' | 'canary', ArmStatus | null>>;

/** Which side has traffic and no pods while the other has some; null when users are served, or nothing can be done. */
export const failoverFor = (rollout: Rollout, arms: Arms): Failover | null => {
  if (rollout.committedAt === null || !rollout.plan.abilities.allTraffic || canaryBecomesStable(rollout)) return null;
  const [weight, stable, canary] = [rollout.traffic.wanted.canary, servingPods(arms.stable), servingPods(arms.canary)];
  if (weight > 0 && canary === 0 && stable > 0) return 'without-canary';
  return weight < ALL_TRAFFIC && stable === 0 && canary > 0 ? 'without-stable' : null;
};

/** The stages that wait for stable, which can take minutes. The others check their own traffic. */
const WAITING: readonly StageName[] = ['read-stable', 'await-stable', 'stable-ready', 'revert-stable'];

export const failoverNow = (rollout: Rollout): Failover | null => {
  const { observation, stage, plan } = rollout;
  const due = observation !== null && WAITING.includes(stage.name) ? failoverFor(rollout, observation) : null;
  // An update in place that leaves stable without pods is a failure: it halts, and the canary is scaled up first.
  return due === 'without-stable' && stage.name === 'stable-ready' && isInPlace(plan) ? null : due;
};

export const isFailover = (name: StageName): name is Failover => name === 'without-canary' || name === 'without-stable';

export const failoverWarning = ({ plan }: Rollout, failover: Failover, arms: Arms | null): string => {
  const [lost, other] =
    failover === 'without-canary' ? (['canary', 'stable'] as const) : (['stable', 'canary'] as const);
  const problem = arms?.[lost]?.problem ?? null;
  const state = `The ${lost} Deployment had no ready pods${problem === null ? '' : ` (${problem})`}`;
  if (lost === 'stable' && findStableRequirement(plan) !== null)
    return `${state}. The canary's weight was set to 100%, which takes effect once a stable pod is ready`;
  return `${state}. All traffic was moved to the ${other} Deployment`;
};

const to = (name: Failover, weight: number): StageRule =>
  stage(name, 'promote-failed', {
    wants: (rollout) => trafficWith(rollout, weight),
    intent: ({ traffic }) => ({ kind: 'traffic', want: traffic.wanted }),
    waitingFor: unverified,
    deadlineMs: ({ timings }) => timings.verifyMs,
    onFailure: 'halt',
  });

/** Entered by name. */
export const failovers: readonly StageRule[] = [to('without-canary', 0), to('without-stable', ALL_TRAFFIC)];
