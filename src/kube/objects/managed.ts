import type { CopiedResource, Target } from '../../model/plan.ts';
import type { Json } from '../../util/units.ts';
import { type FencingGuard, getFencingTokenField, readFencingToken } from './fencing-tokens.ts';
import { getCachedObject, type KubeObject, type ObjectCache, type ObjectRef, type WriteRequest } from './objects.ts';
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
 * Builds the request that creates a temporary object of the rollout. The object gets both fencing tokens, the
 * `managed-by` label, and annotations with the run URL and commit.
 */
export const buildManagedCreateRequest = (
  ref: ObjectRef,
  content: ManagedObjectContent,
  target: Target,
  guard: FencingGuard,
): WriteRequest => {
  const fencingTokens = { [guard.holder.key]: guard.holder.value, [guard.wayBack.key]: guard.wayBack.value };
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

/** True if the object has the `managed-by` label and this run's fencing token. Only such objects may be deleted. */
export const isOwnedByThisRun = (object: KubeObject, guard: FencingGuard): boolean =>
  object.metadata.labels?.[MANAGED_BY_LABEL] === MANAGED_BY_VALUE &&
  readFencingToken(object, guard.holder) === guard.holder.value;

/**
 * True if any run of this rollout created the object. Either fencing token is accepted, because the token for rollbacks
 * is removed once automatic rollback is no longer available, and only the lock holder's token remains.
 */
export const isCreatedByRollout = (object: KubeObject, guard: FencingGuard): boolean =>
  object.metadata.labels?.[MANAGED_BY_LABEL] === MANAGED_BY_VALUE &&
  (readFencingToken(object, guard.wayBack) === guard.wayBack.value || readFencingToken(object, guard.holder) !== null);

/**
 * Builds a delete request with the object's UID and resourceVersion as preconditions. The delete therefore fails with a
 * conflict if the object has changed since it was read and its fencing token was checked.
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
export const buildManagedDeleteRequest = (
  cache: ObjectCache,
  ref: ObjectRef,
  guard: FencingGuard,
): WriteRequest | null => {
  const object = getCachedObject(cache, ref);
  const shouldSkip =
    object === null || object.metadata.deletionTimestamp !== undefined || !isOwnedByThisRun(object, guard);
  return shouldSkip ? null : buildDeleteRequest(ref, object, 'Background');
};

/** Lists the canary's copied Services if `selectsServices` is true, and otherwise all its other copied resources. */
export const listCopiedResources = ({ companions }: Target, selectsServices: boolean): readonly CopiedResource[] =>
  companions.filter(({ ref }) => (ref.kind === 'Service') === selectsServices);
