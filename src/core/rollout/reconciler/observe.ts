import { readPodWarnings } from '../../../base/calls/read-pod-warnings.ts';
import { DEPLOYMENT, NODE, ObjectCache } from '../../../base/kube/objects.ts';
import { getPodWarningsRef } from '../../../base/kube/pod-warnings.ts';
import {
  createListRef,
  createObjectRef,
  isListRef,
  type ObjectRef,
  type ReadRef,
  toCacheKey,
} from '../../../base/kube/refs.ts';
import { findMissingPods, type Observation, type VersionStatus } from '../../../base/model/observation.ts';
import type { Plan } from '../../../base/model/plan.ts';
import {
  findStartFailureReason,
  mayPodBeRunning,
  type PodHealth,
  readPodHealth,
} from '../../../base/model/pod-health.ts';
import type { Effect, Rollout } from '../../../base/model/rollout.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import type { Target } from '../../../base/model/target.ts';
import type { Traffic } from '../../../base/model/traffic.ts';
import { isWithdrawingCanary } from '../../../base/model/until-verdict.ts';
import type { Cluster } from '../../../base/ports/cluster.ts';
import type { TrafficRouter } from '../../../base/ports/traffic-router.ts';
import type { Ms, VersionRole } from '../../../base/util/units.ts';
import { findDriftedCanaryImage, findDriftedStableImage } from '../machine/tag-drift.ts';
import { describeBrokenPathToStable } from './broken-path.ts';
import { findWhoChangedRoute } from './changed-by.ts';
import type { ReconcileContext } from './context.ts';
import { listRouterCreatedRefs } from './router-objects.ts';

type ObserveEffect = Extract<Effect, { kind: 'observe' }>;
type Adapters = Pick<ReconcileContext, 'router' | 'workload' | 'guard'>;

/**
 * Lists the objects that a poll of the cluster reads. The routine (`light`) poll during a step makes no list requests,
 * and reads only the routes and the workloads.
 */
export const listObjectsToPoll = (
  { router, workload }: Adapters,
  plan: Pick<Plan, 'target'>,
  depth: ObserveEffect['pollDepth'],
): readonly ReadRef[] => {
  const refs = [
    ...router.listReads(plan.target),
    ...listRouterCreatedRefs(plan.target),
    ...workload.listReads(plan.target, depth === 'pods'),
  ];
  if (depth !== 'light') return refs;
  const { kind } = workload.getCanaryRef(plan.target);
  return refs.filter((ref) => !isListRef(ref) && (ref.kind === kind || isRouteRef(plan, ref)));
};

const isRouteRef = (plan: Pick<Plan, 'target'>, ref: ReadRef): boolean =>
  [...plan.target.routes, ...listRouterCreatedRefs(plan.target)].some(
    (route) => !isListRef(ref) && route.kind === ref.kind && route.name === ref.name,
  );

/**
 * Builds the result of a poll from the cached Kubernetes objects: the traffic split and the status of both versions. It
 * does no I/O.
 */
export const buildClusterPollResult = (
  adapters: Adapters,
  rollout: Rollout,
  poll: ObserveEffect,
  cache: ObjectCache,
  polledAt: Ms,
): Observation => {
  const { router, workload, guard } = adapters;
  const { target, originalRoutes } = rollout.plan;
  const traffic = router.readTraffic(cache, target, originalRoutes);
  const versions = workload.observe(cache, target);
  const asWanted = hasDesiredTraffic(adapters, rollout, cache, poll.desiredTraffic);
  const readVersionHealth = (version: VersionRole): readonly PodHealth[] =>
    readPodHealth(workload.listPods(cache, target, version));
  const deployment = cache.get(createObjectRef(DEPLOYMENT, target.namespace, target.canaryDeployment));
  const warnings = cache.list(getPodWarningsRef(target.namespace));
  const failure = findStartFailureReason(deployment, workload.listPods(cache, target, 'canary'), warnings);
  const missingPodsSince = findMissingPods(rollout.observation?.progress)?.since;
  const wait = { now: polledAt, timeoutMs: rollout.plan.timings.readyTimeoutMs, warnings, missingPodsSince };
  const brokenPath =
    rollout.stage.name === 'verify-stable' ? describeBrokenPathToStable(adapters, rollout, cache) : null;
  return {
    polledAt,
    ...(brokenPath !== null && { brokenPath }),
    ...(poll.pollDepth === 'pods' && {
      podHealth: { stable: readVersionHealth('stable'), canary: readVersionHealth('canary') },
      canaryPods: workload.listPods(cache, target, 'canary').filter(mayPodBeRunning).length,
    }),
    desiredTraffic: poll.desiredTraffic,
    observedTraffic: traffic.ok ? traffic.value : null,
    trafficProblem: traffic.ok ? null : traffic.problem,
    routeChangedBy: asWanted ? null : findWhoChangedRoute(router, cache, target),
    hasDesiredTraffic: asWanted,
    verification: router.verify(cache, target, poll.desiredTraffic, originalRoutes),
    progress: poll.stage === null ? null : workload.readProgress(cache, target, poll.stage, wait),
    isRouteRestored:
      wereAllRoutesRead(router, cache, target) && router.restore(cache, target, originalRoutes, guard).length === 0,
    stable: versions.stable === null ? null : withoutStalePodData(versions.stable, poll),
    canary: versions.canary === null ? null : buildCanaryStatus(versions.canary, failure, poll),
  };
};

const buildCanaryStatus = (canary: VersionStatus, startFailure: string | null, poll: ObserveEffect): VersionStatus => ({
  ...withoutStalePodData(canary, poll),
  ...(startFailure !== null && { startFailure }),
  // The routine poll during a step does not read EndpointSlices, so the canary's endpoint count is unknown.
  readyEndpoints: poll.pollDepth === 'light' ? null : canary.readyEndpoints,
});

/**
 * Clears the values from which restarts and disruptions are detected, unless this poll read the pods. The values
 * could otherwise come from pods that an earlier poll left in the cache.
 */
const withoutStalePodData = (version: VersionStatus, { pollDepth }: ObserveEffect): VersionStatus => {
  if (pollDepth === 'pods') return version;
  const { disruption: _disruption, isBlockedByCluster: _isBlocked, shortage: _shortage, ...status } = version;
  return { ...status, restartFingerprints: null };
};

/** Returns the cache with the warning Events of pods that are stuck, or null if there are none. */
export const withPodWarnings = async (
  { cluster, clock, workload }: ReconcileContext,
  { target, timings }: Plan,
  cache: ObjectCache,
): Promise<ObjectCache | null> => {
  const pods = [...workload.listPods(cache, target, 'canary'), ...workload.listPods(cache, target, 'stable')];
  const warnings = await readPodWarnings(cluster, pods, { now: clock.now(), timeoutMs: timings.readyTimeoutMs });
  if (warnings.length === 0) return null;
  const lists = new Map([[toCacheKey(getPodWarningsRef(target.namespace)), warnings]]);
  return cache.merge(new ObjectCache({ objects: new Map(), lists }));
};

/** True if the canary seems to have lost its pods. Only the pods can show whether the cluster took them. */
export const needsPodsForBlame = (rollout: Rollout, { canary }: Observation, { pollDepth }: ObserveEffect): boolean =>
  pollDepth !== 'pods' &&
  (hasStageFlag(rollout.stage, 'needsReadyCanary') || hasStageFlag(rollout.stage, 'checksCanaryWhilePreparing')) &&
  (canary?.replicas ?? 0) > 0 &&
  (canary?.ready === 0 || canary?.readyEndpoints === 0);

/** True if every route object was read. A route that cannot be read may still send traffic to the canary. */
const wereAllRoutesRead = ({ listUnreadableRoutes }: TrafficRouter, cache: ObjectCache, target: Target): boolean =>
  findUnreadRoute(cache, target.routes) === null && (listUnreadableRoutes?.(cache, target) ?? []).length === 0;

/**
 * True if the route already has the desired traffic split. During a rollback, a missing canary backend is as good as
 * one with weight 0.
 */
const hasDesiredTraffic = (
  { router, guard }: Adapters,
  rollout: Rollout,
  cache: ObjectCache,
  desiredTraffic: Traffic,
): boolean => {
  const { target, originalRoutes } = rollout.plan;
  if (isWithdrawingCanary(rollout))
    return (
      wereAllRoutesRead(router, cache, target) && router.planRollback(cache, target, guard, originalRoutes).length === 0
    );
  const planned = router.planTraffic(cache, target, desiredTraffic, guard, originalRoutes);
  return planned.ok && planned.value.length === 0;
};

/**
 * Returns the cache with the nodes added, if a pod runs a different digest than the analysed one. The nodes can show
 * that it is the same image on another platform. Returns null if no digest differs, or if the nodes cannot be listed.
 */
export const readNodesIfDigestsDiffer = async (
  cluster: Cluster,
  rollout: Pick<Rollout, 'analysis' | 'promotion'>,
  observation: Observation,
  poll: ObserveEffect,
  cache: ObjectCache,
  signal: AbortSignal,
): Promise<ObjectCache | null> => {
  const isUpdated = poll.stage?.kind === 'update-stable' && observation.progress?.kind === 'done';
  const driftedStableImage = isUpdated ? findDriftedStableImage(observation, rollout.analysis.imageDigests) : null;
  const driftedCanaryImage =
    rollout.promotion.committedAt === null ? findDriftedCanaryImage(rollout, observation) : null;
  if (driftedStableImage === null && driftedCanaryImage === null) return null;
  const nodes = createListRef(NODE, '');
  const response = await cluster.list(nodes, signal);
  if (response.kind !== 'ok') return null;
  return cache.merge(new ObjectCache({ objects: new Map(), lists: new Map([[toCacheKey(nodes), response.value]]) }));
};

/** Returns the first route that is missing from the cache because its API version is not served any more, or null. */
export const findUnreadRoute = (cache: ObjectCache, routes: readonly ObjectRef[]): ObjectRef | null =>
  routes.find((ref) => !cache.objects.has(toCacheKey(ref))) ?? null;
