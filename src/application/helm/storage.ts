// Reads a revision from Helm's storage without Helm, and marks an interrupted one as failed, for which Helm has no command.
// The format is that of pkg/storage/driver/{secrets,cfgmaps,util}.go, and the same in Helm 3 and 4.
import { gunzipSync, gzipSync } from 'node:zlib';
import {
  CONFIG_MAP,
  type KubeObject,
  type ObjectRef,
  objectRef,
  type Request,
  SECRET,
} from '../../kube/objects/objects.ts';
import type { CallResult, Cluster } from '../../ports/cluster.ts';
import { fieldsOf, jsonFields, listOf, textOf } from '../../util/shape.ts';
import type { Json, Ms } from '../../util/units.ts';
import { parseRevision, type Revision } from './history.ts';

export interface StoredRevision extends Revision {
  readonly ref: ObjectRef;
  readonly object: KubeObject;
  /** The release as Helm wrote it, in JSON. */
  readonly json: string;
  /** The manifest, and that of each hook. */
  readonly manifests: readonly string[];
  /** By the clock of the machine that ran Helm. Is NaN if unknown. */
  readonly startedAt: Ms;
}

const MAX_RELEASE_BYTES = 256 * 1024 * 1024;

export const storageName = (release: string, revision: number): string => `sh.helm.release.v1.${release}.v${revision}`;

const decode = (object: KubeObject): string => {
  const stored = textOf(fieldsOf(object['data'])['release']) ?? '';
  const encoded = object.kind === SECRET.kind ? Buffer.from(stored, 'base64').toString() : stored;
  try {
    return gunzipSync(Buffer.from(encoded, 'base64'), { maxOutputLength: MAX_RELEASE_BYTES }).toString();
  } catch {
    return '';
  }
};

const parseStored = (ref: ObjectRef, object: KubeObject, revision: number): StoredRevision => {
  const json = decode(object);
  const { info, manifest, hooks } = jsonFields(json);
  return {
    ...parseRevision({ ...fieldsOf(info), revision }),
    ref,
    object,
    json,
    manifests: [manifest, ...listOf(hooks).map((hook) => fieldsOf(hook)['manifest'])].map((text) => textOf(text) ?? ''),
    startedAt: Date.parse(textOf(fieldsOf(info)['last_deployed']) ?? ''),
  };
};

/** Helm keeps a revision in a Secret, or with `HELM_DRIVER=configmap` in a ConfigMap. Its SQL driver is not read. */
export const readStoredRevision = async (
  cluster: Cluster,
  place: { readonly namespace: string; readonly release: string; readonly revision: number },
  signal: AbortSignal,
): Promise<CallResult<StoredRevision>> => {
  const read = async (kind: typeof SECRET): Promise<CallResult<StoredRevision>> => {
    const ref = objectRef(kind, place.namespace, storageName(place.release, place.revision));
    const answer = await cluster.read(ref, signal);
    return answer.kind === 'ok' ? { kind: 'ok', value: parseStored(ref, answer.value, place.revision) } : answer;
  };
  const secret = await read(SECRET);
  if (secret.kind !== 'missing' && secret.kind !== 'forbidden') return secret;
  const configMap = await read(CONFIG_MAP);
  return configMap.kind === 'ok' ? configMap : secret;
};

/** Only the text of two fields changes, so the values keep numbers that JavaScript would round. `info` comes first. */
export const buildMarkFailedRequest = ({ ref, object, json }: StoredRevision, release: string): Request => {
  const description = JSON.stringify(`Upgrade "${release}" failed: the process that ran Helm was killed`);
  const failed = json
    .replace(/"status":"pending-[a-z]+"/, '"status":"failed"')
    .replace(/"description":"(?:[^"\\]|\\.)*"/, `"description":${description}`);
  const encoded = gzipSync(failed).toString('base64');
  const body = {
    ...object,
    metadata: { ...object.metadata, labels: { ...object.metadata.labels, status: 'failed' } },
    data: { release: ref.kind === SECRET.kind ? Buffer.from(encoded).toString('base64') : encoded },
  };
  // Helm's own permissions include `update`, and need not include `patch`. The resourceVersion guards the write.
  return { verb: 'update', ref, manager: 'Helm', contentType: 'application/json', body: body as unknown as Json };
};
