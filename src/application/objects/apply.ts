// Builds the requests that apply a single object, and maintains the annotations that go with them.
import { MARK_PREFIX } from '../../kube/objects/fencing-tokens.ts';
import { asGoWrites } from '../../kube/objects/json-patch.ts';
import type { KubeObject, ObjectRef, Request } from '../../kube/objects/objects.ts';
import { canonical, fieldsOf, isFields, parseJson } from '../../util/shape.ts';
import type { Json } from '../../util/units.ts';
import { mergePatch, threeWayMerge, writable } from './merge.ts';

export const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';
/** This annotation holds the id of the rollout that created the object before its canary. The promotion removes it. */
export const CREATED_BY = `${MARK_PREFIX}created-by`;

export const annotationOf = (object: KubeObject | null, key: string): string | undefined =>
  object?.metadata.annotations?.[key];

export const annotated = (object: KubeObject, annotations: Readonly<Record<string, string>>): KubeObject => ({
  ...object,
  metadata: { ...object.metadata, annotations: { ...object.metadata.annotations, ...annotations } },
});

export const withoutAnnotations = (object: KubeObject, keys: readonly string[]): KubeObject => {
  const keptEntries = Object.entries(object.metadata.annotations ?? {}).filter(([key]) => !keys.includes(key));
  return { ...object, metadata: { ...object.metadata, annotations: Object.fromEntries(keptEntries) } };
};

export const lastAppliedOf = (live: KubeObject | null): KubeObject | null => {
  const content = parseJson(annotationOf(live, LAST_APPLIED) ?? '');
  return isFields(content) && isFields(content['metadata']) ? (content as KubeObject) : null;
};

/**
 * Adds the last-applied-configuration annotation byte for byte as kubectl writes it: keys sorted, `annotations` always
 * present, and a final newline.
 */
export const withLastApplied = (desired: KubeObject): KubeObject => {
  const { [LAST_APPLIED]: _own, ...annotations } = desired.metadata.annotations ?? {};
  const recordedObject = { ...desired, metadata: { ...desired.metadata, annotations } };
  return annotated(desired, { [LAST_APPLIED]: `${asGoWrites(JSON.parse(canonical(recordedObject)))}\n` });
};

/** Returns the object as it would be after `kubectl apply`, before the API server fills in defaults. */
export const applied = (desired: KubeObject, live: KubeObject): KubeObject =>
  threeWayMerge(lastAppliedOf(live) ?? {}, withLastApplied(desired), live);

export const createRequest = (ref: ObjectRef, object: KubeObject): Request => ({
  verb: 'create',
  ref,
  contentType: 'application/json',
  body: writable(object) as Json,
});

/**
 * Builds a JSON merge patch from the live to the desired object, or returns null if they are equal. With `isGuarded`,
 * the patch includes the resourceVersion, so that a concurrent write causes a conflict.
 */
export const patchRequest = (
  ref: ObjectRef,
  live: KubeObject,
  desired: KubeObject,
  isGuarded = true,
): Request | null => {
  const patch = mergePatch(live, desired);
  if (Object.keys(patch).length === 0) return null;
  const precondition = isGuarded ? { resourceVersion: live.metadata.resourceVersion } : {};
  const body = { ...patch, metadata: { ...fieldsOf(patch['metadata']), ...precondition } } as Json;
  return { verb: 'patch', ref, contentType: 'application/merge-patch+json', body };
};
