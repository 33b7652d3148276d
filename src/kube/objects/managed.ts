import type { CopiedResource, Target } from '../../rollout/model/plan.ts';
import type { Json } from '../../util/units.ts';
import { type Guard, markField, markOn } from './fencing-tokens.ts';
import { type KubeObject, type ObjectCache, type ObjectRef, objectIn, type Request } from './objects.ts';
import type { Labels } from './selecting.ts';

export const MANAGED_BY = 'app.kubernetes.io/managed-by';
export const MANAGER = 'canary-rollout';

/** What a router makes: everything but kind, name and namespace; `spec`, and labels and annotations of its own. */
export interface Made {
  readonly labels?: Labels;
  readonly annotations?: Labels;
  readonly fields: Readonly<Record<string, Json>>;
}

/** Creates an object that goes with the rollout: with both marks, the label of what we manage, run URL and commit. */
export const makeRequest = (ref: ObjectRef, made: Made, target: Target, guard: Guard): Request => {
  const marks = { [guard.holder.key]: guard.holder.value, [guard.wayBack.key]: guard.wayBack.value };
  const isOnLabels = markField(ref.kind) === 'labels';
  return {
    verb: 'create',
    ref,
    contentType: 'application/json',
    body: {
      ...made.fields,
      apiVersion: ref.apiVersion,
      kind: ref.kind,
      metadata: {
        name: ref.name,
        namespace: ref.namespace,
        labels: { ...made.labels, [MANAGED_BY]: MANAGER, ...(isOnLabels ? marks : {}) },
        annotations: { ...made.annotations, ...target.annotations, ...(isOnLabels ? {} : marks) },
      },
    },
  };
};

/** Held by this run: only such an object is ever deleted. */
export const isHeld = (object: KubeObject, guard: Guard): boolean =>
  object.metadata.labels?.[MANAGED_BY] === MANAGER && markOn(object, guard.holder) === guard.holder.value;

/** Made by this rollout, whichever run did it: after the point of no return only the holder's mark is left. */
export const isMade = (object: KubeObject, guard: Guard): boolean =>
  object.metadata.labels?.[MANAGED_BY] === MANAGER &&
  (markOn(object, guard.wayBack) === guard.wayBack.value || markOn(object, guard.holder) !== null);

/** The preconditions are from the read that showed our mark: whatever happened since makes the delete a conflict. */
export const deleteRequest = (
  ref: ObjectRef,
  { metadata: { uid = '', resourceVersion = '' } }: KubeObject,
  propagationPolicy: 'Foreground' | 'Background' | 'Orphan',
): Request => ({
  verb: 'delete',
  ref,
  contentType: 'application/json',
  body: { apiVersion: 'v1', kind: 'DeleteOptions', preconditions: { uid, resourceVersion }, propagationPolicy },
});

/** Deletes an object that a router made; null when it is gone, going, or not held by this run. */
export const unmakeRequest = (cache: ObjectCache, ref: ObjectRef, guard: Guard): Request | null => {
  const object = objectIn(cache, ref);
  const isLeft = object === null || object.metadata.deletionTimestamp !== undefined || !isHeld(object, guard);
  return isLeft ? null : deleteRequest(ref, object, 'Background');
};

/** The copies of Services, or the others. */
export const copiedResourcesOf = ({ companions }: Target, services: boolean): readonly CopiedResource[] =>
  companions.filter(({ ref }) => (ref.kind === 'Service') === services);
