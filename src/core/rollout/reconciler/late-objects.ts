// Adopts the objects whose create request, sent by an earlier run, arrived only after this run had taken over the
// rollout.

import { buildFencingTokenPath, type FencingGuard, readFencingToken } from '../../../base/kube/fencing-tokens.ts';
import { JsonPatch } from '../../../base/kube/json-patch.ts';
import { MANAGED_BY_LABEL, MANAGED_BY_VALUE } from '../../../base/kube/managed.ts';
import { DEPLOYMENT, type ObjectCache, type WriteRequest } from '../../../base/kube/objects.ts';
import { listPreviewObjectRefs } from '../../../base/kube/preview-objects.ts';
import { createObjectRef, type ObjectRef } from '../../../base/kube/refs.ts';
import type { Rollout, WriteIntent } from '../../../base/model/rollout.ts';
import type { Target } from '../../../base/model/target.ts';
import type { ReconcileContext } from './context.ts';
import { buildTakeOwnershipPatch, listCanaryServiceRefs } from './fencing.ts';
import { listRouterCreatedRefs } from './router-objects.ts';

/**
 * True if the object belongs to this rollout but is marked as owned by an earlier run. A create request cannot test
 * ownership, so it may succeed after the next run has taken over all objects. No run would then manage the new object.
 */
const wasCreatedByPreviousLockHolder = (
  cache: ObjectCache,
  ref: ObjectRef,
  { holder, rollbackToken }: FencingGuard,
): boolean => {
  const object = cache.get(ref);
  if (object === null || object.metadata.deletionTimestamp !== undefined) return false;
  const token = readFencingToken(object, holder);
  return (
    object.metadata.labels?.[MANAGED_BY_LABEL] === MANAGED_BY_VALUE &&
    readFencingToken(object, rollbackToken) === rollbackToken.value &&
    token !== null &&
    token !== holder.value
  );
};

const listRolloutCreatedRefs = (target: Target): readonly ObjectRef[] => [
  ...listRouterCreatedRefs(target),
  ...listCanaryServiceRefs(target),
  createObjectRef(DEPLOYMENT, target.namespace, target.canaryDeployment),
  ...listPreviewObjectRefs(target),
  ...target.copiedResources.map(({ ref }) => ref),
];

/**
 * Builds the patch that marks an object, which an earlier run created, as this run's. Once the promotion has begun, the
 * patch also removes the mark that allows a rollback, because rollback is never re-enabled.
 */
const buildObjectAdoptionPatch = (
  cache: ObjectCache,
  ref: ObjectRef,
  guard: FencingGuard,
  isCommitted: boolean,
): WriteRequest | null => {
  const claim = buildTakeOwnershipPatch(cache, ref, [guard.holder]);
  if (claim === null || !isCommitted || !Array.isArray(claim.body)) return claim;
  return { ...claim, body: [...claim.body, JsonPatch.remove(buildFencingTokenPath(ref.kind, guard.rollbackToken))] };
};

const ADOPTING_INTENTS: readonly WriteIntent['kind'][] = ['traffic', 'restore-route', 'workload', 'unclaim'];

/**
 * Builds the patches that take ownership of objects which an earlier run created after this run had taken over the
 * rollout.
 */
export const buildPatchesAdoptingEarlierRunObjects = (
  { guard }: Pick<ReconcileContext, 'guard'>,
  { plan: { target }, promotion }: Rollout,
  intent: WriteIntent,
  cache: ObjectCache,
): readonly WriteRequest[] => {
  if (!ADOPTING_INTENTS.includes(intent.kind)) return [];
  // In the final `unclaim` stage, only objects that the router created can still be deleted, so no other object of an
  // earlier run is adopted.
  const refs = intent.kind === 'unclaim' ? listRouterCreatedRefs(target) : listRolloutCreatedRefs(target);
  return refs
    .filter((ref) => wasCreatedByPreviousLockHolder(cache, ref, guard))
    .map((ref) => buildObjectAdoptionPatch(cache, ref, guard, promotion.committedAt !== null))
    .filter((request) => request !== null);
};

/**
 * Takes ownership of the objects that an earlier run created after this run took over, so that they are updated and
 * deleted like the rest. The Lease is renewed first, which proves that their owner is an earlier run and not a later
 * one. Returns true if the objects must be read again.
 */
export const adoptLateCreatedObjects = async (
  { cluster, store }: Pick<ReconcileContext, 'cluster' | 'store'>,
  requests: readonly WriteRequest[],
  { signal, isWanted }: { readonly signal: AbortSignal; readonly isWanted: () => boolean },
): Promise<boolean> => {
  const renewal = await store.renew(signal);
  if (renewal.kind !== 'saved' || !isWanted()) return false;
  const responses = await Promise.all(requests.map((request) => cluster.send(request, { dryRun: false, signal })));
  return responses.some(({ kind }) => kind === 'ok' || kind === 'conflict');
};
