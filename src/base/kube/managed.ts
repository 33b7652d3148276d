import type { CopiedResource, Target } from '../model/target.ts';
import type { Json } from '../util/units.ts';
import { type FencingGuard, getFencingTokenField, readFencingToken } from './fencing-tokens.ts';
import type { KubeObject, ObjectCache, WriteRequest } from './objects.ts';
import type { ObjectRef } from './refs.ts';
import type { Labels } from './selecting.ts';

export const MANAGED_BY_LABEL = 'app.kubernetes.io/managed-by';
export const MANAGED_BY_VALUE = 'canary-rollout';

/**
 * The content of an object that a router creates: its labels, annotations and top-level fields such as `spec`. Kind,
 * name and namespace are set separately.
 */
export interface ManagedObjectContent {
  readonly labels?: Labels;
  readonly annotations?: Labels;
  readonly fields: Readonly<Record<string, Json>>;
}

/**
 * Builds the request that creates a temporary object for the rollout. The object gets the `managed-by` label, markers
 * that identify the rollout and its current run, and annotations with the run URL and commit.
 */
export const buildManagedCreate = (
  ref: ObjectRef,
  content: ManagedObjectContent,
  target: Target,
  guard: FencingGuard,
): WriteRequest => {
  const fencingTokens = {
    [guard.holder.key]: guard.holder.value,
    [guard.rollbackToken.key]: guard.rollbackToken.value,
  };
  const areTokensLabels = getFencingTokenField(ref.kind) === 'labels';
  return {
    verb: 'create',
    ref,
    contentType: 'application/json',
    body: {
      ...content.fields,
      apiVersion: ref.apiVersion,
      kind: ref.kind,
      metadata: {
        name: ref.name,
        namespace: ref.namespace,
        labels: { ...content.labels, [MANAGED_BY_LABEL]: MANAGED_BY_VALUE, ...(areTokensLabels ? fencingTokens : {}) },
        annotations: { ...content.annotations, ...target.annotations, ...(areTokensLabels ? {} : fencingTokens) },
      },
    },
  };
};

/**
 * True if the object has the `managed-by` label, and is marked as belonging to this run as the holder of the rollout's
 * lock.
 */
export const isOwnedByThisRun = (object: KubeObject, guard: FencingGuard): boolean =>
  object.metadata.labels?.[MANAGED_BY_LABEL] === MANAGED_BY_VALUE &&
  readFencingToken(object, guard.holder) === guard.holder.value;

/**
 * True if the object has the `managed-by` label, and is marked with this rollout's id or by any lock holder for this
 * Deployment. Either marker is enough, because the rollout's id is removed once automatic rollback is no longer
 * available.
 */
export const isCreatedByRollout = (object: KubeObject, guard: FencingGuard): boolean =>
  object.metadata.labels?.[MANAGED_BY_LABEL] === MANAGED_BY_VALUE &&
  (readFencingToken(object, guard.rollbackToken) === guard.rollbackToken.value ||
    readFencingToken(object, guard.holder) !== null);

/**
 * Builds a delete request with the object's UID and resourceVersion as preconditions. The delete therefore fails with a
 * conflict if the object has changed since it was read and its ownership was checked.
 */
export const buildDeleteRequest = (
  ref: ObjectRef,
  { metadata: { uid = '', resourceVersion = '' } }: KubeObject,
  propagationPolicy: 'Foreground' | 'Background' | 'Orphan',
): WriteRequest => ({
  verb: 'delete',
  ref,
  contentType: 'application/json',
  body: { apiVersion: 'v1', kind: 'DeleteOptions', preconditions: { uid, resourceVersion }, propagationPolicy },
});

/**
 * Builds the request that deletes an object created by a router. Returns null if the object is gone, terminating, or
 * not owned by this run.
 */
export const buildManagedDelete = (cache: ObjectCache, ref: ObjectRef, guard: FencingGuard): WriteRequest | null => {
  const object = cache.get(ref);
  const shouldSkip =
    object === null || object.metadata.deletionTimestamp !== undefined || !isOwnedByThisRun(object, guard);
  return shouldSkip ? null : buildDeleteRequest(ref, object, 'Background');
};

/**
 * Lists the Services that are copied for the canary if `selectsServices` is true. Otherwise lists the other copied
 * objects, such as NetworkPolicies.
 */
export const listCopiedResources = ({ copiedResources }: Target, selectsServices: boolean): readonly CopiedResource[] =>
  copiedResources.filter(({ ref }) => (ref.kind === 'Service') === selectsServices);
