// The requests that apply one object, and the annotations that they keep.
import { gunzipSync, gzipSync } from 'node:zlib';
import { MARK_PREFIX } from '../../kube/objects/fencing-tokens.ts';
import { asGoWrites } from '../../kube/objects/json-patch.ts';
import type { KubeObject, ObjectRef, Request } from '../../kube/objects/objects.ts';
import { canonical, type Fields, fieldsOf, isFields, jsonFields, parseJson } from '../../util/shape.ts';
import type { Json } from '../../util/units.ts';
import { mergePatch, threeWayMerge, writable } from './merge.ts';

export const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';
/** On what a rollout creates before the canary. Only objects with its id are deleted by its rollback. */
export const CREATED_BY = `${MARK_PREFIX}created-by`;
/** `DIGEST:DATA`: what the object was before the release with this digest, for `command: rollback`. */
const PREVIOUS = `${MARK_PREFIX}previous`;
/** The API server allows 256 KiB for all annotations of an object. */
const ANNOTATION_BYTES = 250 * 1024;

export const annotationOf = (object: KubeObject | null, key: string): string | undefined =>
  object?.metadata.annotations?.[key];

export const annotated = (object: KubeObject, annotations: Readonly<Record<string, string>>): KubeObject => ({
  ...object,
  metadata: { ...object.metadata, annotations: { ...object.metadata.annotations, ...annotations } },
});

export const lastAppliedOf = (live: KubeObject | null): KubeObject | null => {
  const content = parseJson(annotationOf(live, LAST_APPLIED) ?? '');
  return isFields(content) && isFields(content['metadata']) ? (content as KubeObject) : null;
};

/** Byte for byte as kubectl writes it: sorted keys, `annotations` always present, and a final newline. */
export const withLastApplied = (desired: KubeObject): KubeObject => {
  const { [LAST_APPLIED]: _own, ...annotations } = desired.metadata.annotations ?? {};
  const recorded = { ...desired, metadata: { ...desired.metadata, annotations } };
  return annotated(desired, { [LAST_APPLIED]: `${asGoWrites(JSON.parse(canonical(recorded)))}\n` });
};

export const isReleasedBy = (live: KubeObject, digest: string): boolean =>
  annotationOf(live, PREVIOUS)?.startsWith(`${digest}:`) === true;

/** null: the release with this digest did not record it. Whoever can edit the annotation can edit the object too. */
export const previousOf = (live: KubeObject, digest: string): KubeObject | null => {
  if (!isReleasedBy(live, digest)) return null;
  try {
    const packed = Buffer.from(annotationOf(live, PREVIOUS)?.slice(digest.length + 1) ?? '', 'base64');
    const content = jsonFields(gunzipSync(packed, { maxOutputLength: 4 << 20 }).toString());
    const { apiVersion, kind, metadata } = live;
    const place = { name: metadata.name, ...(metadata.namespace !== undefined && { namespace: metadata.namespace }) };
    return { ...content, apiVersion, kind, metadata: { ...fieldsOf(content['metadata']), ...place } };
  } catch {
    return null;
  }
};

/** Never of a Secret, whose annotations `kubectl describe` prints. A repeated write keeps the first record. */
export const withPrevious = (
  next: KubeObject,
  live: KubeObject,
  previous: Fields | null,
  digest: string,
): KubeObject => {
  if (live.kind === 'Secret' || previous === null || isReleasedBy(live, digest)) return next;
  const recorded = annotated(next, { [PREVIOUS]: `${digest}:${gzipSync(canonical(previous)).toString('base64')}` });
  const fits = Buffer.byteLength(Object.entries(recorded.metadata.annotations ?? {}).join()) < ANNOTATION_BYTES;
  return fits ? recorded : annotated(next, { [PREVIOUS]: '' });
};

/** The object after `kubectl apply`, before the API server fills in defaults. */
export const applied = (desired: KubeObject, live: KubeObject): KubeObject =>
  threeWayMerge(lastAppliedOf(live) ?? {}, withLastApplied(desired), live);

export const createRequest = (ref: ObjectRef, object: KubeObject): Request => ({
  verb: 'create',
  ref,
  contentType: 'application/json',
  body: writable(object) as Json,
});

/** null: nothing differs. `isGuarded`: a write by somebody else since the read is a conflict. */
export const patchRequest = (ref: ObjectRef, live: KubeObject, next: KubeObject, isGuarded = true): Request | null => {
  const patch = mergePatch(live, next);
  if (Object.keys(patch).length === 0) return null;
  const guard = isGuarded ? { resourceVersion: live.metadata.resourceVersion } : {};
  const body = { ...patch, metadata: { ...fieldsOf(patch['metadata']), ...guard } } as Json;
  return { verb: 'patch', ref, contentType: 'application/merge-patch+json', body };
};

export const deleteRequest = (ref: ObjectRef, live: KubeObject): Request => ({
  verb: 'delete',
  ref,
  contentType: 'application/json',
  body: { preconditions: { uid: live.metadata.uid ?? '' }, propagationPolicy: 'Background' },
});
