import { readObjects } from '../../../base/calls/read-objects.ts';
import { buildManagedDelete } from '../../../base/kube/managed.ts';
import { DEPLOYMENT, type ObjectCache, type WriteRequest } from '../../../base/kube/objects.ts';
import { listPreviewObjectRefs } from '../../../base/kube/preview-objects.ts';
import {
  createObjectRef,
  formatObjectRef,
  isListRef,
  type ObjectRef,
  type ReadRef,
  toCacheKey,
} from '../../../base/kube/refs.ts';
import type { ReasonCode } from '../../../base/model/reason.ts';
import type { Rollout, WriteIntent } from '../../../base/model/rollout.ts';
import type { WriteOutcome } from '../../../base/model/rollout-events.ts';
import type { Target } from '../../../base/model/target.ts';
import type { Traffic } from '../../../base/model/traffic.ts';
import type { CallProblem } from '../../../base/ports/cluster.ts';
import { ok, problem, type Result } from '../../../base/util/units.ts';
import { isRollbackWrite } from '../machine/effects.ts';
import { findWhyStableUpdateWouldFail } from './commit-check.ts';
import type { ReconcileContext } from './context.ts';
import {
  buildDisableRollbackPatch,
  buildFallbackSelectorPatch,
  buildReleaseOwnershipPatch,
  buildTakeOwnershipPatch,
  isRollbackDisabled,
  listCanaryServiceRefs,
} from './fencing.ts';
import { findForeignRouteChange, type WrittenSplits } from './foreign-change.ts';
import { withLastReleaseAnnotation } from './last-release.ts';
import { adoptLateCreatedObjects, buildPatchesAdoptingEarlierRunObjects } from './late-objects.ts';
import { findUnreadRoute, listObjectsToPoll } from './observe.ts';
import {
  findObjectBlockingCanaryRouteName,
  listOwnedRouterObjects,
  listRouterCreatedRefs,
  mayTakeOwnershipOfRoute,
  withoutRollbackToken,
} from './router-objects.ts';
import { buildWatchdogStartRequests, listWatchdogRefs } from './watchdog.ts';

// Executes one write effect: reads the cluster, plans the requests, and sends them.

/** After a conflict, a write reads and plans again. It is reported as rejected after this many attempts. */
const MAX_WRITE_ATTEMPTS = 5;

/**
 * Lists the objects that a run marks as its own, with an annotation or label. The canary Service comes first, because
 * the last-resort rollback patches it, and that rollback must be disabled before any other. Objects that the router
 * creates are included only if they belong to this rollout.
 */
const listObjectsNeedingOwnershipMarks = (
  { router, workload, guard }: ReconcileContext,
  { plan }: Rollout,
  cache: ObjectCache,
): readonly ObjectRef[] => {
  const { namespace, canaryDeployment, routes, copiedResources } = plan.target;
  const service = listCanaryServiceRefs(plan.target);
  const previewRefs = listPreviewObjectRefs(plan.target);
  const createdRefs = [
    createObjectRef(DEPLOYMENT, namespace, canaryDeployment),
    ...previewRefs,
    ...copiedResources.map(({ ref }) => ref),
  ];
  const routerObjects = listOwnedRouterObjects(cache, plan.target, guard);
  const claimableRoutes = routes.filter((ref) => mayTakeOwnershipOfRoute(cache, ref, plan.target, { router, guard }));
  const refs = [
    ...service,
    ...claimableRoutes,
    ...routerObjects,
    ...workload.listFencedObjects(plan.target),
    ...createdRefs,
  ];
  return [...new Map(refs.map((ref) => [toCacheKey(ref), ref])).values()];
};

/**
 * True for an object that the router creates. The rollout deletes these objects at its end, instead of only removing
 * its annotations.
 */
const isRouterCreatedRef = (target: Target, ref: ObjectRef): boolean =>
  listRouterCreatedRefs(target).some((routerRef) => toCacheKey(routerRef) === toCacheKey(ref));

const dropNullRequests = (requests: readonly (WriteRequest | null)[]): readonly WriteRequest[] =>
  requests.filter((request) => request !== null);

/**
 * Builds the requests that carry out a write intent, from the cached objects and without I/O. The list is empty if
 * nothing needs to change.
 */
export const buildRequestsForIntent = (
  context: ReconcileContext,
  rollout: Rollout,
  intent: WriteIntent,
  cache: ObjectCache,
): Result<readonly WriteRequest[], string> => {
  const { router, workload, guard } = context;
  const { target, originalRoutes } = rollout.plan;
  const planForFencedObjects = (
    buildRequest: (ref: ObjectRef) => WriteRequest | null,
  ): Result<readonly WriteRequest[], string> =>
    ok(dropNullRequests(listObjectsNeedingOwnershipMarks(context, rollout, cache).map(buildRequest)));
  switch (intent.kind) {
    case 'claim':
      return planForFencedObjects((ref) => buildTakeOwnershipPatch(cache, ref, [guard.holder, guard.rollbackToken]));
    case 'hold':
      return planForFencedObjects((ref) => buildTakeOwnershipPatch(cache, ref, [guard.holder]));
    case 'commit':
      return planForFencedObjects((ref) => buildDisableRollbackPatch(cache, ref, guard));
    case 'unclaim':
      return planForFencedObjects((ref) => {
        const request = isRouterCreatedRef(target, ref)
          ? buildManagedDelete(cache, ref, guard)
          : buildReleaseOwnershipPatch(cache, ref, guard);
        return request && withLastReleaseAnnotation(context, rollout, cache, request);
      });
    case 'traffic':
      return buildTrafficRequests(context, rollout, intent.desired, cache);
    case 'rollback':
      return ok(router.planRollback(cache, target, guard, originalRoutes));
    case 'last-resort':
      return ok(dropNullRequests([buildFallbackSelectorPatch(cache, target, guard)]));
    case 'restore-route':
      return ok(router.restore(cache, target, originalRoutes, guard));
    case 'whole-release':
      return ok([]);
    case 'watchdog':
      return ok(buildWatchdogStartRequests(context, rollout.plan, cache));
    case 'workload':
      return workload.planStage(cache, target, intent.stage, guard);
  }
};

const buildTrafficRequests = (
  { router, guard }: ReconcileContext,
  { plan: { target, originalRoutes }, promotion }: Rollout,
  desiredTraffic: Traffic,
  cache: ObjectCache,
): Result<readonly WriteRequest[], string> => {
  const planned = router.planTraffic(cache, target, desiredTraffic, guard, originalRoutes);
  if (!planned.ok || promotion.committedAt === null) return planned;
  return ok(planned.value.map((request) => withoutRollbackToken(request, guard)));
};

const buildRejectedWriteOutcome = (code: ReasonCode, reason: string, final: boolean): WriteOutcome => ({
  kind: 'refused',
  code,
  reason,
  final,
});

/** Returns the requests for a write, or the outcome that explains why none can be sent. */
const planWriteRequests = (
  context: ReconcileContext,
  rollout: Rollout,
  intent: WriteIntent,
  {
    cache,
    writtenSplits,
    isWanted,
  }: { readonly cache: ObjectCache; readonly writtenSplits: WrittenSplits; readonly isWanted: () => boolean },
): Result<readonly WriteRequest[], WriteOutcome> => {
  const foreignObject =
    intent.kind === 'traffic' ? findObjectBlockingCanaryRouteName(cache, rollout.plan.target, context.guard) : null;
  if (foreignObject !== null) {
    const why = `${formatObjectRef(foreignObject)} already exists and does not belong to this rollout, but the canary route needs that name`;
    return problem(buildRejectedWriteOutcome('object-exists', why, true));
  }
  const plannedWrites = buildRequestsForIntent(context, rollout, intent, cache);
  const changeMessage = findForeignRouteChange(context, rollout, intent, { cache, writtenSplits, plannedWrites });
  if (changeMessage !== null)
    return problem(isWanted() ? buildRejectedWriteOutcome('route-changed', changeMessage, true) : CANCELLED_OUTCOME);
  if (plannedWrites.ok) return plannedWrites;
  return problem(buildRejectedWriteOutcome('refused-by-cluster', plannedWrites.problem, !isRollbackWrite(intent)));
};

/**
 * Returns warnings about changes that other clients made to the rollout's objects, and that the rollout leaves in
 * place. Each is reported only once.
 */
const listWarningsForKeptExternalChanges = (
  { router, workload }: ReconcileContext,
  { plan, record: { warnings } }: Rollout,
  intent: WriteIntent,
  cache: ObjectCache,
): readonly string[] => {
  if (intent.kind === 'workload')
    return (workload.describeKeptChanges?.(cache, plan.target, intent.stage) ?? []).filter(
      (message) => !warnings.includes(message),
    );
  if (intent.kind !== 'traffic') return [];
  return router
    .check(cache, plan.target, plan.originalRoutes)
    .filter(({ severity, code }) => severity === 'warning' && code === 'route-changed')
    .map(({ message }) => message)
    .filter((message) => !warnings.includes(message));
};

/**
 * Carries out one write. A write that advances the rollout is planned from a fresh read. A rollback is planned from the
 * cached objects, so that nothing delays it, and reads the cluster only after a conflict or if it would have nothing to
 * send. `updateCache` receives the updated cache.
 */
export const executeWriteIntent = async (
  context: ReconcileContext,
  rollout: Rollout,
  intent: WriteIntent,
  cache: ObjectCache,
  options: {
    readonly signal: AbortSignal;
    readonly updateCache: (cache: ObjectCache) => void;
    /** Called right before each request that advances the rollout, so that a cancellation or a lost lock stops it. */
    readonly shouldContinue?: () => boolean;
    /**
     * The traffic splits that this run has written. If unset, changes to the route by other clients are not detected.
     */
    readonly writtenSplits?: WrittenSplits;
  },
): Promise<WriteOutcome> => {
  const { signal } = options;
  const { routes } = rollout.plan.target;
  const isRollback = isRollbackWrite(intent);
  const isWanted = (): boolean => isRollback || (options.shouldContinue?.() ?? true);
  let latestCache = cache;
  for (let attempt = 0; attempt < MAX_WRITE_ATTEMPTS; attempt += 1) {
    const canUseCache = isRollback && attempt === 0 && areRoutesCached(context, rollout, latestCache);
    if (!canUseCache) {
      const refs = listObjectsToReadBeforeWrite(context, rollout, intent);
      const readResult = await readObjects(context.cluster, refs, signal, routes);
      if (readResult.kind === 'failed') return toFailedWriteOutcome(readResult.problem, readResult.what, intent);
      const unreadRoute = intent.kind === 'last-resort' ? null : findUnreadRoute(readResult.cache, routes);
      if (unreadRoute !== null)
        return buildRejectedWriteOutcome('refused-by-cluster', describeUnservedRoute(unreadRoute), false);
      latestCache = latestCache.merge(readResult.cache);
      options.updateCache(latestCache);
    }

    const adoptionRequests = buildPatchesAdoptingEarlierRunObjects(context, rollout, intent, latestCache);
    if (adoptionRequests.length > 0) {
      const mustReadAgain = await adoptLateCreatedObjects(context, adoptionRequests, { signal, isWanted });
      if (mustReadAgain) continue;
    }
    if (intent.kind === 'commit') {
      const updateBlocker = await findWhyStableUpdateWouldFail(context, rollout, latestCache, signal);
      if (updateBlocker !== null)
        return buildRejectedWriteOutcome('stable-changed', `Stable cannot be updated: ${updateBlocker}`, true);
    }

    const planned = planWriteRequests(context, rollout, intent, {
      cache: latestCache,
      writtenSplits: options.writtenSplits ?? null,
      isWanted,
    });
    if (!planned.ok) return planned.problem;
    // If the cached objects show nothing to roll back, the cluster is read again, because a write may have landed since
    // they were cached.
    if (isRollback && attempt === 0 && planned.value.length === 0) continue;
    if (isRollback && attempt > 0) {
      const rollbackBlocker = findRollbackBlocker(context, rollout, planned.value, latestCache);
      if (rollbackBlocker !== null) return rollbackBlocker;
    }

    const sendResult = await sendWriteRequests(context, planned.value, { inParallel: isRollback, signal, isWanted });
    if (sendResult.kind === 'cancelled') return CANCELLED_OUTCOME;
    if (sendResult.kind === 'sent')
      return { kind: 'done', notes: listWarningsForKeptExternalChanges(context, rollout, intent, latestCache) };
    if (sendResult.problem.kind !== 'conflict')
      return toFailedWriteOutcome(sendResult.problem, sendResult.subject, intent);
  }
  return buildRejectedWriteOutcome(
    'refused-by-cluster',
    `Another client keeps changing the object (${MAX_WRITE_ATTEMPTS} conflicts)`,
    false,
  );
};

const describeUnservedRoute = (route: ObjectRef): string =>
  `${formatObjectRef(route)} is no longer readable, because the cluster has stopped serving ${route.plural} in ${route.apiVersion}`;

/**
 * True if the write needs the objects that were copied for the canary, such as NetworkPolicies. Other writes skip
 * reading them, so that an unreadable copy cannot block a traffic shift.
 */
const touchesCopiedResources = (intent: WriteIntent): boolean => {
  if (intent.kind === 'workload') return intent.stage.kind === 'copies' || intent.stage.kind === 'remove-copies';
  return ['claim', 'hold', 'commit', 'unclaim'].includes(intent.kind);
};

const listObjectsToReadBeforeWrite = (
  context: ReconcileContext,
  { plan }: Rollout,
  intent: WriteIntent,
): readonly ReadRef[] => {
  const refs = [...listObjectsToPoll(context, plan, 'full')];
  if (touchesCopiedResources(intent)) refs.push(...plan.target.copiedResources.map(({ ref }) => ref));
  if (intent.kind === 'watchdog') refs.push(...listWatchdogRefs(context, plan));
  return refs;
};

/** True if the routes have been read at least once. A rollback planned without them would write nothing. */
const areRoutesCached = ({ router }: ReconcileContext, { plan }: Rollout, cache: ObjectCache): boolean =>
  router.listReads(plan.target).every((ref) => isListRef(ref) || cache.objects.has(toCacheKey(ref)));

const findRollbackBlocker = (
  context: ReconcileContext,
  { plan: { target } }: Rollout,
  requests: readonly WriteRequest[],
  cache: ObjectCache,
): WriteOutcome | null => {
  const [unread] = requests.length > 0 ? [] : (context.router.listUnreadableRoutes?.(cache, target) ?? []);
  if (unread !== undefined)
    return buildRejectedWriteOutcome(
      'refused-by-cluster',
      `${formatObjectRef(unread)} is no longer readable and still points to the canary`,
      false,
    );
  const disabledRequest = requests.find(({ ref }) =>
    isRollbackDisabled(cache.objects.get(toCacheKey(ref)) ?? null, context.guard),
  );
  if (disabledRequest === undefined) return null;
  return {
    kind: 'refused',
    code: 'lock-lost',
    reason: `The rollback annotation on ${formatObjectRef(disabledRequest.ref)} was removed`,
    final: true,
  };
};

type SendResult =
  | { readonly kind: 'sent' }
  /** A cancellation, a lost lock or a change of stage stopped the write, so its remaining requests were not sent. */
  | { readonly kind: 'cancelled' }
  /** A request failed. `subject` names the request or its object, for the error message. */
  | { readonly kind: 'failed'; readonly problem: CallProblem; readonly subject: string };

const CANCELLED_OUTCOME: WriteOutcome = {
  kind: 'failed',
  code: 'cancelled',
  reason: 'The change was cancelled before it was sent',
};

/**
 * Sends a write's requests. Requests that advance the rollout go in order and stop at the first problem. Rollback
 * requests go in parallel, because every route that returns traffic helps.
 */
const sendWriteRequests = async (
  context: ReconcileContext,
  requests: readonly WriteRequest[],
  {
    inParallel,
    signal,
    isWanted,
  }: { readonly inParallel: boolean; readonly signal: AbortSignal; readonly isWanted: () => boolean },
): Promise<SendResult> => {
  if (inParallel) {
    const results = await Promise.all(requests.map((request) => sendWriteRequest(context, request, signal)));
    return results.find(({ kind }) => kind === 'failed') ?? { kind: 'sent' };
  }
  for (const request of requests) {
    if (!isWanted()) return { kind: 'cancelled' };
    const result = await sendWriteRequest(context, request, signal);
    if (result.kind === 'failed') return result;
  }
  return { kind: 'sent' };
};

const sendWriteRequest = async (
  { cluster }: ReconcileContext,
  request: WriteRequest,
  signal: AbortSignal,
): Promise<SendResult> => {
  const response = await cluster.send(request, { dryRun: false, signal });
  if (response.kind === 'ok') return { kind: 'sent' };
  const objectName = formatObjectRef(request.ref);
  if (response.kind !== 'missing')
    return { kind: 'failed', problem: response, subject: `${request.verb} ${objectName}` };
  // Deleting a missing object counts as success. Patching one counts as a conflict, so that the write is planned again.
  if (request.verb === 'delete') return { kind: 'sent' };
  return { kind: 'failed', problem: { kind: 'conflict', message: response.message }, subject: objectName };
};

const toFailedWriteOutcome = (problem: CallProblem, subject: string, intent: WriteIntent): WriteOutcome => {
  const reason = `${subject}: ${problem.message}`;
  switch (problem.kind) {
    case 'forbidden':
      return { kind: 'refused', code: 'forbidden', reason, final: !isRollbackWrite(intent) };
    case 'invalid':
      return { kind: 'refused', code: 'refused-by-cluster', reason, final: !isRollbackWrite(intent) };
    case 'conflict':
    case 'missing':
      return { kind: 'refused', code: 'refused-by-cluster', reason, final: false };
    case 'unauthorised':
    case 'throttled':
    case 'unreachable':
      return { kind: 'failed', code: 'cluster-unreachable', reason };
  }
};
