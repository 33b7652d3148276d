// Plans the patches that keep stable's autoscaler from shrinking stable during a rollout, and that restore the
// autoscaler afterwards. Also raises the minimum of the canary's autoscaler.

import { asBuiltInKind } from '../../../base/kube/built-in.ts';
import { type FencingGuard, readFencingToken } from '../../../base/kube/fencing-tokens.ts';
import { getValueAtPointer, JsonPatch, type PatchOperation, splitJsonPointer } from '../../../base/kube/json-patch.ts';
import { HPA_KIND, type KubeObject, type ObjectCache, type WriteRequest } from '../../../base/kube/objects.ts';
import { formatObjectRef, type ReadRef } from '../../../base/kube/refs.ts';
import type { StageProgress } from '../../../base/model/observation.ts';
import type { PinnedAutoscaler, Target } from '../../../base/model/target.ts';
import { MAX_REPLICAS_PATH, MIN_REPLICAS_PATH } from '../../../base/model/target.ts';
import { asRecord, toCanonicalJson, toJson } from '../../../base/util/shape.ts';
import { type Json, ok, problem } from '../../../base/util/units.ts';
import { buildJsonPatchWithLockTest, createPending, type PlannedRequests, PROGRESS_DONE } from '../base/requests.ts';

type PinnedField = PinnedAutoscaler['pinnedFields'][number];
type PinnedFieldState = PinnedField & { readonly current: Json };

export const listAutoscalerReads = ({ autoscaler }: Target): readonly ReadRef[] =>
  autoscaler === null ? [] : [autoscaler.ref];

const areJsonValuesEqual = (a: Json, b: Json): boolean => toCanonicalJson(a) === toCanonicalJson(b);

/**
 * True if an autoscaler field has the value at which the rollout holds it. A higher `minReplicas` also counts, because
 * it still keeps stable at its initial size or above.
 */
const isAutoscalerFieldOverridden = ({ path, current, pinnedValue }: PinnedFieldState): boolean =>
  areJsonValuesEqual(current, pinnedValue) ||
  (path === MIN_REPLICAS_PATH &&
    typeof current === 'number' &&
    typeof pinnedValue === 'number' &&
    current >= pinnedValue);

/**
 * True if the autoscaler field has a value that this rollout set: either its current override, or a lower one that it
 * has since raised for more load.
 */
const isValueSetByRollout = ({ current, pinnedValue, earlierValues = [] }: PinnedFieldState): boolean =>
  [pinnedValue, ...earlierValues].some((value) => areJsonValuesEqual(current, value));

/** True if the field has neither its original value, nor one that the rollout or its release has set. */
const isChangedByOthers = (field: PinnedFieldState, { autoscaler, wholeRelease }: Target): boolean => {
  const releasedSizes = asRecord(wholeRelease?.scaleUps?.find(({ ref }) => ref.kind === autoscaler?.ref.kind)?.to);
  return (
    !isValueSetByRollout(field) &&
    !areJsonValuesEqual(field.current, field.originalValue) &&
    field.current !== releasedSizes[getFieldNameFromPointer(field.path)]
  );
};

const readOverriddenFields = (object: KubeObject, { pinnedFields }: PinnedAutoscaler): readonly PinnedFieldState[] =>
  pinnedFields.map((field) => ({ ...field, current: toJson(getValueAtPointer(object, field.path)) }));

/** Returns the last segment of a JSON Pointer, such as `minReplicas`. */
const getFieldNameFromPointer = (path: string): string => splitJsonPointer(path).at(-1) ?? path;
const formatFieldValue = (value: Json): string => (value === null ? 'nothing' : JSON.stringify(value));

/** JSON Patch cannot test that a field is absent, so the object's `resourceVersion` is tested instead. */
const buildJsonPatchTestForUnchangedField = (
  object: KubeObject,
  { path, current }: PinnedFieldState,
): PatchOperation =>
  current === null
    ? JsonPatch.test('/metadata/resourceVersion', object.metadata.resourceVersion ?? '')
    : JsonPatch.test(path, current);

/**
 * A JSON Patch can add an annotation only if the `annotations` map exists. The map may be missing until the rollout has
 * written its lock annotations, for example in a dry run.
 */
const addAnnotationsMapIfMissing = (
  object: KubeObject,
  fields: readonly PinnedFieldState[],
): readonly PatchOperation[] =>
  object.metadata.annotations === undefined && fields.some(({ path }) => path.startsWith('/metadata/annotations/'))
    ? [JsonPatch.add('/metadata/annotations', {})]
    : [];

/**
 * Plans the patch that overrides the autoscaler's fields, such as `minReplicas`, for the duration of the rollout. The
 * patch first tests their original values. A deleted autoscaler is skipped, because it scales nothing.
 */
export const planOverridePatch = (cache: ObjectCache, { autoscaler }: Target, guard: FencingGuard): PlannedRequests => {
  if (autoscaler === null) return ok([]);
  const object = cache.get(autoscaler.ref);
  if (object === null || object.metadata.deletionTimestamp !== undefined) return ok([]);
  const unpinnedFields = readOverriddenFields(object, autoscaler).filter(
    (field) => !isAutoscalerFieldOverridden(field),
  );
  const changedField = unpinnedFields.find(({ current, originalValue }) => !areJsonValuesEqual(current, originalValue));
  if (changedField !== undefined) {
    const { path, current, originalValue: was } = changedField;
    return problem(
      `${getFieldNameFromPointer(path)} of ${formatObjectRef(autoscaler.ref)} changed from ${formatFieldValue(was)} to ${formatFieldValue(current)} after the rollout was planned. Run again.`,
    );
  }
  if (unpinnedFields.length === 0) return ok([]);
  const operations = unpinnedFields.flatMap((field) => [
    buildJsonPatchTestForUnchangedField(object, field),
    JsonPatch.add(field.path, field.pinnedValue),
  ]);
  return ok([
    buildJsonPatchWithLockTest(object, autoscaler.ref, guard, [
      ...addAnnotationsMapIfMissing(object, unpinnedFields),
      ...operations,
    ]),
  ]);
};

/**
 * Plans the patch that raises `minReplicas` of stable's autoscaler. If the rollout has not changed that autoscaler
 * before, the same patch adds the annotation that marks it as locked by this run.
 */
export const planMinimumRaise = (cache: ObjectCache, target: Target, guard: FencingGuard): PlannedRequests => {
  const { autoscaler } = target;
  const object = autoscaler === null ? null : cache.get(autoscaler.ref);
  if (autoscaler === null || object === null || object.metadata.deletionTimestamp !== undefined) return ok([]);
  const [field] = readOverriddenFields(object, autoscaler).filter(
    (candidate) => !isAutoscalerFieldOverridden(candidate),
  );
  if (field === undefined) return ok([]);
  if (isChangedByOthers(field, target))
    return problem(`it was changed to ${formatFieldValue(field.current)} outside this rollout`);
  const raiseOperations = [
    buildJsonPatchTestForUnchangedField(object, field),
    JsonPatch.add(field.path, field.pinnedValue),
  ];
  if (readFencingToken(object, guard.holder) !== null)
    return ok([buildJsonPatchWithLockTest(object, autoscaler.ref, guard, raiseOperations)]);
  const annotations = { ...object.metadata.annotations, [guard.holder.key]: guard.holder.value };
  const unchangedTest = JsonPatch.test('/metadata/resourceVersion', object.metadata.resourceVersion ?? '');
  return ok([
    JsonPatch.request(autoscaler.ref, [
      unchangedTest,
      ...raiseOperations,
      JsonPatch.add('/metadata/annotations', annotations),
    ]),
  ]);
};

/**
 * Restores the autoscaler fields that still have the values that this rollout set. Fields that someone else changed are
 * kept.
 */
export const planAutoscalerRestore = (
  cache: ObjectCache,
  { autoscaler }: Target,
  guard: FencingGuard,
): PlannedRequests => {
  if (autoscaler === null) return ok([]);
  const { ref } = autoscaler;
  const object = cache.get(ref);
  if (object === null || object.metadata.deletionTimestamp !== undefined) return ok([]);
  const fieldsToRestore = readOverriddenFields(object, autoscaler).filter(isValueSetByRollout);
  if (fieldsToRestore.length === 0) return ok([]);
  if (readFencingToken(object, guard.holder) !== guard.holder.value)
    return problem(`${formatObjectRef(ref)} is not locked by this run, so it was not changed`);
  const operations = fieldsToRestore.flatMap((field) => [
    JsonPatch.test(field.path, field.current),
    field.originalValue === null ? JsonPatch.remove(field.path) : JsonPatch.add(field.path, field.originalValue),
  ]);
  return ok([buildJsonPatchWithLockTest(object, ref, guard, operations)]);
};

/** Describes the autoscaler fields that were not restored because someone else changed them. */
export const describeExternalAutoscalerChanges = (cache: ObjectCache, target: Target): readonly string[] => {
  const { autoscaler } = target;
  const object = autoscaler === null ? null : cache.get(autoscaler.ref);
  if (autoscaler === null || object === null) return [];
  return readOverriddenFields(object, autoscaler)
    .filter((field) => isChangedByOthers(field, target))
    .map(
      ({ path, current, originalValue, pinnedValue }) =>
        `${getFieldNameFromPointer(path)} of ${formatObjectRef(autoscaler.ref)} was changed to ${formatFieldValue(current)} while the rollout had it pinned at ${formatFieldValue(pinnedValue)}. The new value was kept; the original was ${formatFieldValue(originalValue)}`,
    );
};

export const getAutoscalerOverrideProgress = (
  cache: ObjectCache,
  { autoscaler }: Target,
  stage: 'hold-autoscaler' | 'release-autoscaler',
): StageProgress => {
  const object = autoscaler === null ? null : cache.get(autoscaler.ref);
  if (autoscaler === null || object === null) return PROGRESS_DONE;
  const fields = readOverriddenFields(object, autoscaler);
  const isDone =
    stage === 'hold-autoscaler' ? fields.every(isAutoscalerFieldOverridden) : !fields.some(isValueSetByRollout);
  const desiredState = stage === 'hold-autoscaler' ? 'held' : 'released';
  return isDone ? PROGRESS_DONE : createPending(`${formatObjectRef(autoscaler.ref)} to be ${desiredState}`);
};

/**
 * Raises `minReplicas` of the canary's own HorizontalPodAutoscaler, which would otherwise scale the canary back down.
 * Returns no requests if the canary has no autoscaler, or if its minimum is high enough.
 */
export const planCanaryMinReplicasRaise = (
  cache: ObjectCache,
  { copiedResources }: Target,
  replicas: number,
  guard: FencingGuard,
): readonly WriteRequest[] => {
  const ref = copiedResources.find(({ ref: { kind } }) => kind === HPA_KIND.kind)?.ref;
  const object = ref === undefined ? null : cache.get(ref);
  if (ref === undefined || object === null || object.metadata.deletionTimestamp !== undefined) return [];
  const { spec } = asBuiltInKind('HorizontalPodAutoscaler', object);
  const minimum = spec?.minReplicas ?? null;
  if ((minimum ?? 1) >= replicas || readFencingToken(object, guard.holder) !== guard.holder.value) return [];
  const maximum = spec?.maxReplicas ?? replicas;
  const operations = [
    buildJsonPatchTestForUnchangedField(object, {
      path: MIN_REPLICAS_PATH,
      originalValue: null,
      pinnedValue: null,
      current: minimum,
    }),
    JsonPatch.add(MIN_REPLICAS_PATH, replicas),
  ];
  if (maximum < replicas) operations.push(JsonPatch.add(MAX_REPLICAS_PATH, replicas));
  return [buildJsonPatchWithLockTest(object, ref, guard, operations)];
};
