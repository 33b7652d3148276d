// Builds the requests that apply a single object, and maintains the annotations that go with them.

import { ANNOTATION_PREFIX } from '../../../base/kube/fencing-tokens.ts';
import { toGoEscapedJson } from '../../../base/kube/json-patch.ts';
import {
  getObjectAnnotation,
  type KubeObject,
  LAST_APPLIED_ANNOTATION,
  readLastAppliedConfig,
  type WriteRequest,
} from '../../../base/kube/objects.ts';
import type { ObjectRef } from '../../../base/kube/refs.ts';
import { asRecord, toCanonicalJson } from '../../../base/util/shape.ts';
import type { Json } from '../../../base/util/units.ts';
import { KUBECTL_APPLY_MANAGER, withoutDroppedFields } from './managed-fields.ts';
import { computeJsonMergePatch, threeWayMerge, withoutServerSetFields } from './merge.ts';

/** This annotation holds the id of the rollout that created the object before its canary. The promotion removes it. */
export const CREATED_BY_ANNOTATION = `${ANNOTATION_PREFIX}created-by`;
export const MIGRATION_ANNOTATION = `${ANNOTATION_PREFIX}migration`;

export const withAddedAnnotations = (
  object: KubeObject,
  annotations: Readonly<Record<string, string>>,
): KubeObject => ({
  ...object,
  metadata: { ...object.metadata, annotations: { ...object.metadata.annotations, ...annotations } },
});

export const withoutAnnotationKeys = (object: KubeObject, keys: readonly string[]): KubeObject => {
  const keptEntries = Object.entries(object.metadata.annotations ?? {}).filter(([key]) => !keys.includes(key));
  return { ...object, metadata: { ...object.metadata, annotations: Object.fromEntries(keptEntries) } };
};

/**
 * Adds the last-applied-configuration annotation byte for byte as kubectl writes it: keys sorted, `annotations` always
 * present, and a final newline.
 */
export const withLastAppliedAnnotation = (desired: KubeObject): KubeObject => {
  const { [LAST_APPLIED_ANNOTATION]: _own, ...annotations } = desired.metadata.annotations ?? {};
  const recordedObject = { ...desired, metadata: { ...desired.metadata, annotations } };
  return withAddedAnnotations(desired, {
    [LAST_APPLIED_ANNOTATION]: `${toGoEscapedJson(JSON.parse(toCanonicalJson(recordedObject)))}\n`,
  });
};

/**
 * Sets or removes the `created-by` annotation. It is also part of the last-applied configuration, so that a later
 * `kubectl apply` of the team's own manifest removes it.
 */
export const withCreatedByAnnotation = (object: KubeObject, rolloutId: string | null): KubeObject => {
  const annotate = (version: KubeObject): KubeObject =>
    rolloutId === null
      ? withoutAnnotationKeys(version, [CREATED_BY_ANNOTATION])
      : withAddedAnnotations(version, { [CREATED_BY_ANNOTATION]: rolloutId });
  const lastApplied = readLastAppliedConfig(object);
  if (lastApplied === null) return annotate(object);
  const text = getObjectAnnotation(withLastAppliedAnnotation(annotate(lastApplied)), LAST_APPLIED_ANNOTATION) ?? '';
  return withAddedAnnotations(annotate(object), { [LAST_APPLIED_ANNOTATION]: text });
};

const PROVISIONAL_SUFFIX = '-provisional';

/**
 * Marks an object in the request that creates it under Helm's field manager. The value differs from the final one,
 * because the API server gives a field to another manager only when that manager changes it.
 */
export const withProvisionalCreatedByAnnotation = (object: KubeObject, rolloutId: string): KubeObject =>
  withAddedAnnotations(object, { [CREATED_BY_ANNOTATION]: `${rolloutId}${PROVISIONAL_SUFFIX}` });

/** Returns the id of the rollout that created an object, unless a promotion or `kubectl apply` has adopted it since. */
export const readCreatingRolloutId = (live: KubeObject): string | undefined =>
  getObjectAnnotation(readLastAppliedConfig(live) ?? live, CREATED_BY_ANNOTATION)?.replace(PROVISIONAL_SUFFIX, '');

/** Returns the object as it would be after `kubectl apply`, before the API server fills in defaults. */
export const simulateKubectlApply = (desired: KubeObject, live: KubeObject): KubeObject => {
  const lastApplied = readLastAppliedConfig(live);
  const base = lastApplied === null ? withoutDroppedFields(live, desired, KUBECTL_APPLY_MANAGER) : live;
  return threeWayMerge(lastApplied ?? {}, withLastAppliedAnnotation(desired), base);
};

export const buildCreateRequest = (ref: ObjectRef, object: KubeObject): WriteRequest => ({
  verb: 'create',
  ref,
  contentType: 'application/json',
  body: withoutServerSetFields(object) as Json,
});

/**
 * Builds a JSON merge patch from the live to the desired object, or returns null if they are equal. With `isGuarded`,
 * the patch includes the resourceVersion, so that a concurrent write causes a conflict.
 */
export const buildMergePatchRequest = (
  ref: ObjectRef,
  live: KubeObject,
  desired: KubeObject,
  isGuarded = true,
): WriteRequest | null => {
  const patch = computeJsonMergePatch(live, desired);
  if (Object.keys(patch).length === 0) return null;
  const precondition = isGuarded ? { resourceVersion: live.metadata.resourceVersion } : {};
  const body = { ...patch, metadata: { ...asRecord(patch['metadata']), ...precondition } } as Json;
  return { verb: 'patch', ref, contentType: 'application/merge-patch+json', body };
};
