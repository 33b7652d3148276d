// Reads a revision directly from Helm's storage, and makes the two edits for which Helm has no
// command. The format is the same in Helm 3 and 4 (pkg/storage/driver/{secrets,cfgmaps,util}.go).
import { gunzipSync, gzipSync } from 'node:zlib';
import { CONFIG_MAP, type KubeObject, SECRET, type WriteRequest } from '../../../base/kube/objects.ts';
import { createObjectRef, type ObjectRef } from '../../../base/kube/refs.ts';
import type { CallResult, Cluster } from '../../../base/ports/cluster.ts';
import { asArray, asRecord, asString, parseJson, parseJsonObject } from '../../../base/util/shape.ts';
import type { Json, Ms } from '../../../base/util/units.ts';
import { type HelmRevision, parseHelmRevision } from './history.ts';

export interface StoredRevision extends HelmRevision {
  readonly ref: ObjectRef;
  readonly object: KubeObject;
  /** The release's JSON exactly as Helm wrote it. */
  readonly releaseJson: string;
  /** The release's manifest, followed by the manifest of each hook. */
  readonly manifests: readonly string[];
  /** The start time of the revision, by the clock of the machine that ran Helm. NaN if unknown. */
  readonly startedAt: Ms;
}

const MAX_RELEASE_BYTES = 256 * 1024 * 1024;

export const buildHelmStorageName = (release: string, revision: number): string =>
  `sh.helm.release.v1.${release}.v${revision}`;

const decodeStoredRelease = (object: KubeObject): string => {
  const storedData = asString(asRecord(object['data'])['release']) ?? '';
  const base64Gzip = object.kind === SECRET.kind ? Buffer.from(storedData, 'base64').toString() : storedData;
  try {
    return gunzipSync(Buffer.from(base64Gzip, 'base64'), { maxOutputLength: MAX_RELEASE_BYTES }).toString();
  } catch {
    return '';
  }
};

const parseStoredRevision = (ref: ObjectRef, object: KubeObject, revision: number): StoredRevision => {
  const releaseJson = decodeStoredRelease(object);
  const { info, manifest, hooks } = parseJsonObject(releaseJson);
  return {
    ...parseHelmRevision({ ...asRecord(info), revision }),
    ref,
    object,
    releaseJson,
    manifests: [manifest, ...asArray(hooks).map((hook) => asRecord(hook)['manifest'])].map(
      (text) => asString(text) ?? '',
    ),
    startedAt: Date.parse(asString(asRecord(info)['last_deployed']) ?? ''),
  };
};

/**
 * Helm stores a revision in a Secret, or in a ConfigMap with `HELM_DRIVER=configmap`. Helm's SQL driver is not
 * supported.
 */
export const readStoredHelmRevision = async (
  cluster: Cluster,
  revisionRef: { readonly namespace: string; readonly releaseName: string; readonly revision: number },
  signal: AbortSignal,
): Promise<CallResult<StoredRevision>> => {
  const readRevisionFromKind = async (kind: typeof SECRET): Promise<CallResult<StoredRevision>> => {
    const ref = createObjectRef(
      kind,
      revisionRef.namespace,
      buildHelmStorageName(revisionRef.releaseName, revisionRef.revision),
    );
    const result = await cluster.read(ref, signal);
    if (result.kind !== 'ok') return result;
    return { kind: 'ok', value: parseStoredRevision(ref, result.value, revisionRef.revision) };
  };
  const secret = await readRevisionFromKind(SECRET);
  if (secret.kind !== 'missing' && secret.kind !== 'forbidden') return secret;
  const configMap = await readRevisionFromKind(CONFIG_MAP);
  return configMap.kind === 'ok' ? configMap : secret;
};

const buildUpdateRevisionRequest = ({ ref, object }: StoredRevision, json: string, status?: string): WriteRequest => {
  const base64Gzip = gzipSync(json).toString('base64');
  const body = {
    ...object,
    metadata: { ...object.metadata, labels: { ...object.metadata.labels, ...(status && { status }) } },
    data: { release: ref.kind === SECRET.kind ? Buffer.from(base64Gzip).toString('base64') : base64Gzip },
  };
  // `update` is used because Helm's own RBAC permissions include it, but may not include `patch`. The resourceVersion
  // prevents overwriting a concurrent change.
  return { verb: 'update', ref, manager: 'Helm', contentType: 'application/json', body: body as unknown as Json };
};

/**
 * Builds the request that marks a stored Helm revision as failed. The revision's JSON is edited as text, because
 * parsing it would round large numbers in the values. Replacing the first `status` and `description` is safe, because
 * they belong to `info`, which comes first in the JSON.
 */
export const markRevisionFailed = (revision: StoredRevision, release: string): WriteRequest => {
  const operation = revision.isRollback ? 'Rollback' : 'Upgrade';
  const description = JSON.stringify(`${operation} "${release}" failed: the process that ran Helm was killed`);
  const failedJson = revision.releaseJson
    .replace(/"status":"pending-[a-z]+"/, '"status":"failed"')
    .replace(/"description":"(?:[^"\\]|\\.)*"/, `"description":${description}`);
  return buildUpdateRevisionRequest(revision, failedJson, 'failed');
};

/**
 * Builds the request that gives a stored revision another manifest. Its hooks have the same key, and stay as they are.
 */
export const buildReplaceManifestRequest = (revision: StoredRevision, manifest: string): WriteRequest => {
  const json = revision.releaseJson.replace(/(?<="manifest":)"[^"\\]*(?:\\.[^"\\]*)*"/g, (text) =>
    parseJson(text) === revision.manifests[0] ? JSON.stringify(manifest) : text,
  );
  return buildUpdateRevisionRequest(revision, json);
};
