import {
  DEPLOYMENT,
  isListRef,
  type KubeObject,
  listRef,
  NODE,
  type ObjectCache,
  type ObjectRef,
  objectIn,
  objectRef,
  type ReadRef,
  refKey,
  refText,
} from '../../kube/objects/objects.ts';
import type { CallProblem, CallResult, Cluster } from '../../ports/cluster.ts';
import type { TrafficRouter } from '../../ports/traffic-router.ts';
import type { Arm, Ms } from '../../util/units.ts';
import { movedCanary, movedImage } from '../machine/tag-drift.ts';
import type { Plan, Target } from '../model/plan.ts';
import { healthOf, mayRun, type PodHealth, startFailure } from '../model/pod-health.ts';
import type { ArmStatus, Effect, Observation, Rollout } from '../model/rollout.ts';
import type { Traffic } from '../model/traffic.ts';
import { changedBy } from './changed-by.ts';
import type { ReconcileContext } from './context.ts';
import { madeRefs } from './router-objects.ts';

type ObserveEffect = Extract<Effect, { kind: 'observe' }>;
type Adapters = Pick<ReconcileContext, 'router' | 'workload' | 'guard'>;

/** What a poll reads. A light poll, while a weight is held, reads only single objects: the routes and the workloads. */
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
  const deployment = objectIn(seen, objectRef(DEPLOYMENT, target.namespace, target.canaryDeployment));
  const failure = startFailure(deployment, workload.pods(seen, target, 'canary'));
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
    // A light poll does not read EndpointSlices.
    canary:
      arms.canary === null
        ? null
        : {
            ...asRead(arms.canary, poll),
            ...(failure !== null && { failure }),
            endpoints: poll.depth === 'light' ? null : arms.canary.endpoints,
          },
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

/** A watch that is refused, or ends at once, is not opened again before. */
const AGAIN_MS: Ms = 60_000;

/**
 * Fires as soon as fewer canary pods are ready than before: polls at a held weight are seconds apart, and
 * until then their share of users, or with some routers everybody, gets errors. Only a hint to look: without the right to
 * watch, or when a connection dies unnoticed, the next look sees the same. Ends when the signal fires; never throws.
 */
export const watchCanary = async (
  { cluster, workload, clock }: Pick<ReconcileContext, 'cluster' | 'workload' | 'clock'>,
  target: Target,
  signal: AbortSignal,
  podsLost: () => void,
): Promise<void> => {
  const ref = workload.canary(target);
  const name = { ...listRef(ref, ref.namespace), fieldSelector: `metadata.name=${ref.name}` };
  const readyIn = (object: KubeObject | null): number => {
    const seen: ObjectCache = { objects: new Map([[refKey(ref), object]]), lists: new Map() };
    return workload.observe(seen, target).canary?.ready ?? 0;
  };
  let ready = 0;
  while (!signal.aborted) {
    const openedAt = clock.now();
    try {
      for await (const { type, object } of cluster.watch(name, signal)) {
        const now = readyIn(type === 'DELETED' ? null : object);
        if (now < ready) podsLost();
        ready = now;
      }
    } catch {
      // One that breaks has ended.
    }
    await clock.sleepUntil(openedAt + AGAIN_MS, signal).catch(() => {});
  }
};

/**
 * With the nodes, where a pod runs another image than the one that was analysed: it may be the same one on another
 * platform. null: there is nothing to explain, or the nodes may not be read.
 */
export const cacheWithNodes = async (
  cluster: Cluster,
  rollout: Pick<Rollout, 'analysed' | 'committedAt'>,
  observation: Observation,
  poll: ObserveEffect,
  seen: ObjectCache,
  signal: AbortSignal,
): Promise<ObjectCache | null> => {
  const isUpdated = poll.stage?.kind === 'update-stable' && observation.progress?.kind === 'done';
  const ofStable = isUpdated ? movedImage(observation, rollout.analysed) : null;
  const ofCanary = rollout.committedAt === null ? movedCanary(rollout, observation) : null;
  if (ofStable === null && ofCanary === null) return null;
  const nodes = listRef(NODE, '');
  const answer = await cluster.list(nodes, signal);
  return answer.kind === 'ok'
    ? mergeCaches(seen, { objects: new Map(), lists: new Map([[refKey(nodes), answer.value]]) })
    : null;
};

export const EMPTY_CACHE: ObjectCache = { objects: new Map(), lists: new Map() };

type ReadResult =
  | { readonly kind: 'read'; readonly seen: ObjectCache }
  | { readonly kind: 'failed'; readonly problem: CallProblem; readonly what: string };

/**
 * Reads everything at once. An object that does not exist is `null`, a kind that is not served an empty list; anything
 * else that goes wrong fails the whole, because a partial snapshot must not be evaluated. One of `routes` that is served in other
 * versions only is not gone, and may lead to the canary: it is left out, as what was not read.
 */
export const readAll = async (
  cluster: Cluster,
  refs: readonly ReadRef[],
  signal: AbortSignal,
  routes: readonly ObjectRef[] = [],
): Promise<ReadResult> => {
  const unique = [...new Map(refs.map((ref) => [refKey(ref), ref])).values()];
  const answers = await Promise.all(unique.map((ref) => readOne(cluster, ref, signal)));
  const objects = new Map<string, KubeObject | null>();
  const lists = new Map<string, readonly KubeObject[]>();
  for (const { ref, answer } of answers) {
    if (answer.kind !== 'ok' && answer.kind !== 'missing')
      return { kind: 'failed', problem: answer, what: describeRef(ref) };
    if (isListRef(ref)) lists.set(refKey(ref), answer.kind === 'ok' ? (answer.value as readonly KubeObject[]) : []);
    else objects.set(refKey(ref), answer.kind === 'ok' ? (answer.value as KubeObject) : null);
  }
  const gone = routes.filter((ref) => objects.get(refKey(ref)) === null);
  const answer = gone.length === 0 ? null : await cluster.discover(gone, signal);
  if (answer !== null && answer.kind !== 'ok') return { kind: 'failed', problem: answer, what: 'the route APIs' };
  for (const [index, ref] of gone.entries()) {
    const versions = answer?.value[index] ?? [];
    if (versions.length > 0 && !versions.includes(ref.apiVersion)) objects.delete(refKey(ref));
  }
  return { kind: 'read', seen: { objects, lists } };
};

/** The first of the routes that was not read: its version is served no more. */
export const lostRoute = (cache: ObjectCache, routes: readonly ObjectRef[]): ObjectRef | null =>
  routes.find((ref) => !cache.objects.has(refKey(ref))) ?? null;

const describeRef = (ref: ReadRef): string => (isListRef(ref) ? `${ref.plural} in ${ref.namespace}` : refText(ref));

type Answer = CallResult<KubeObject | readonly KubeObject[]>;

const readOne = async (
  cluster: Cluster,
  ref: ReadRef,
  signal: AbortSignal,
): Promise<{ ref: ReadRef; answer: Answer }> => ({
  ref,
  answer: isListRef(ref) ? await cluster.list(ref, signal) : await cluster.read(ref, signal),
});

/** What was read last, with the newer over the older. */
export const mergeCaches = (older: ObjectCache, newer: ObjectCache): ObjectCache => ({
  objects: new Map([...older.objects, ...newer.objects]),
  lists: new Map([...older.lists, ...newer.lists]),
});
