import type { ObjectCache, ReadRef } from '../../kube/objects/objects.ts';
import { isListRef } from '../../kube/objects/objects.ts';
import type { TrafficRouter } from '../../ports/traffic-router.ts';
import type { Arm, Ms } from '../../util/units.ts';
import type { Plan, Target } from '../model/plan.ts';
import { healthOf, mayRun, type PodHealth } from '../model/pod-health.ts';
import type { ArmStatus, Effect, Observation, Rollout } from '../model/rollout.ts';
import type { Traffic } from '../model/traffic.ts';
import { changedBy } from './changed-by.ts';
import type { ReconcileContext } from './context.ts';
import { lostRoute } from './read.ts';
import { madeRefs } from './router-objects.ts';

type ObserveEffect = Extract<Effect, { kind: 'observe' }>;
type Adapters = Pick<ReconcileContext, 'router' | 'workload' | 'guard'>;

/** What a look has to read. A light one, while a weight is held, reads single objects only: what routes, and what runs the pods. */
export const refsOf = (
  { router, workload }: Adapters,
  plan: Pick<Plan, 'target'>,
  depth: ObserveEffect['depth'],
): readonly ReadRef[] => {
  const all = [
    ...router.reads(plan.target),
    ...madeRefs(plan.target),
    ...workload.reads(plan.target, depth === 'pods'),
  ];
  if (depth !== 'light') return all;
  const { kind } = workload.canary(plan.target);
  return all.filter((ref) => !isListRef(ref) && (ref.kind === kind || isRoute(plan, ref)));
};

const isRoute = (plan: Pick<Plan, 'target'>, ref: ReadRef): boolean =>
  [...plan.target.routes, ...madeRefs(plan.target)].some(
    (route) => !isListRef(ref) && route.kind === ref.kind && route.name === ref.name,
  );

/** What the adapters make of the objects seen. Pure. */
export const observe = (
  adapters: Adapters,
  rollout: Rollout,
  poll: ObserveEffect,
  seen: ObjectCache,
  at: Ms,
): Observation => {
  const { router, workload, guard } = adapters;
  const { target, original } = rollout.plan;
  const traffic = router.current(seen, target, original);
  const arms = workload.observe(seen, target);
  const asWanted = isAsWanted(adapters, rollout, seen, poll.want);
  const health = (arm: Arm): readonly PodHealth[] => healthOf(workload.pods(seen, target, arm));
  return {
    at,
    ...(poll.depth === 'pods' && { health: { stable: health('stable'), canary: health('canary') } }),
    ...(poll.depth === 'pods' && { canaryPods: workload.pods(seen, target, 'canary').filter(mayRun).length }),
    asked: poll.want,
    traffic: traffic.ok ? traffic.value : null,
    trafficProblem: traffic.ok ? null : traffic.problem,
    changedBy: asWanted ? null : changedBy(router, seen, target),
    asWanted,
    verification: router.verify(seen, target, poll.want, original),
    progress: poll.stage === null ? null : workload.progress(seen, target, poll.stage),
    restored: isReadable(router, seen, target) && router.restore(seen, target, original, guard).length === 0,
    stable: arms.stable === null ? null : asRead(arms.stable, poll),
    // A light look does not read EndpointSlices, so it says nothing about them.
    canary:
      arms.canary === null
        ? null
        : { ...asRead(arms.canary, poll), endpoints: poll.depth === 'light' ? null : arms.canary.endpoints },
  };
};

/** Pods that an earlier look read are as they were then. */
const asRead = (arm: ArmStatus, { depth }: ObserveEffect): ArmStatus =>
  depth === 'pods' ? arm : { ...arm, lives: null };

/** What cannot be read may lead to the canary still. */
const isReadable = ({ unread }: TrafficRouter, seen: ObjectCache, target: Target): boolean =>
  lostRoute(seen, target.routes) === null && (unread?.(seen, target) ?? []).length === 0;

/** Going back, a missing entry is as good as one with weight 0. */
const isAsWanted = ({ router, guard }: Adapters, rollout: Rollout, seen: ObjectCache, want: Traffic): boolean => {
  const { target, original } = rollout.plan;
  if (rollout.phase === 'rolling-back')
    return isReadable(router, seen, target) && router.wayBack(seen, target, guard, original).length === 0;
  const planned = router.plan(seen, target, want, guard, original);
  return planned.ok && planned.value.length === 0;
};
