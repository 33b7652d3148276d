// Reads what version 1.0.0 and commit bbafa646 saved for a rollback. They wrote each object's last-applied manifest
// into an annotation on the object, as `DIGEST:DATA`. Version 1.0.0 encrypted it with a key in a Secret.
import { createDecipheriv } from 'node:crypto';
import { gunzipSync } from 'node:zlib';
import { createApiTimeout } from '../../calls/retry.ts';
import { ANNOTATION_PREFIX, truncateNameWithHash } from '../../kube/fencing-tokens.ts';
import {
  getObjectAnnotation,
  type KubeObject,
  readLastAppliedConfig,
  SECRET,
  withSpecFields,
} from '../../kube/objects.ts';
import { createObjectRef, type ObjectRef } from '../../kube/refs.ts';
import { withoutRestartMarkers } from '../../kube/restarts.ts';
import { getWorkloadPodTemplate } from '../../kube/workloads.ts';
import type { ReleaseRecord } from '../../model/whole-release.ts';
import type { CallResult, Cluster } from '../../ports/cluster.ts';
import { asRecord, asString, parseJsonObject, type UnknownRecord } from '../../util/shape.ts';

const PLAIN_ANNOTATION = `${ANNOTATION_PREFIX}previous`;
const ENCRYPTED_ANNOTATION = `${ANNOTATION_PREFIX}previous-encrypted`;
const MAX_OBJECT_BYTES = 4 * 1024 * 1024;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;

const decrypt = (content: Buffer, keySecret: KubeObject): Buffer => {
  const key = Buffer.from(asString(asRecord(keySecret['data'])['key']) ?? '', 'base64');
  const decipher = createDecipheriv('aes-256-gcm', key, content.subarray(0, NONCE_BYTES));
  decipher.setAuthTag(content.subarray(-TAG_BYTES));
  return Buffer.concat([decipher.update(content.subarray(NONCE_BYTES, -TAG_BYTES)), decipher.final()]);
};

const decodeAnnotation = (data: string, keySecret: KubeObject | null): UnknownRecord | null => {
  try {
    const bytes = Buffer.from(data, 'base64');
    const gzipped = keySecret === null ? bytes : decrypt(bytes, keySecret);
    return parseJsonObject(gunzipSync(gzipped, { maxOutputLength: MAX_OBJECT_BYTES }).toString());
  } catch {
    return null;
  }
};

/** Corrects what those versions saved for an object that had no last-applied manifest. */
const toPreviousManifest = (content: UnknownRecord, live: KubeObject): KubeObject => {
  const { apiVersion, kind, metadata } = live;
  const { name, namespace } = metadata;
  const manifest = {
    ...content,
    apiVersion,
    kind,
    metadata: { ...asRecord(content['metadata']), name, ...(namespace && { namespace }) },
  };
  // Stable was saved without its pod template, which must count as applied, or no release could remove its fields.
  if (asRecord(content['spec'])['template'] === null)
    return withSpecFields(manifest, { template: withoutRestartMarkers(getWorkloadPodTemplate(live)) });
  if (kind !== 'ConfigMap') return manifest;
  // A ConfigMap was saved with the keys that the app keeps in it.
  const appliedData = asRecord(readLastAppliedConfig(live)?.['data']);
  const isFromFiles = (key: string): boolean => key in appliedData || !(key in asRecord(live['data']));
  const entries = Object.entries(asRecord(content['data'])).filter(([key]) => isFromFiles(key));
  return 'data' in content ? { ...manifest, data: Object.fromEntries(entries) } : manifest;
};

type StoredRelease = Pick<ReleaseRecord, 'digest' | 'group' | 'changes'>;

/**
 * Lists the Deployments after which the key's Secret may be named. That is one of the release's own, which need not be
 * stable. AES-GCM rejects a wrong key, so each can be tried.
 */
const listKeyOwners = (stable: ObjectRef, { group = [], changes }: StoredRelease): ReadonlySet<string> => {
  const changed = changes.filter(({ ref }) => ref.kind === stable.kind).map(({ ref }) => ref.name);
  return new Set([stable.name, ...group, ...changed]);
};

/** Reads the manifest that an object had before this release. The value is null if none was saved, or can be read. */
export const readPreviousManifest = async (
  cluster: Cluster,
  stable: ObjectRef,
  release: StoredRelease,
  live: KubeObject,
): Promise<CallResult<KubeObject | null>> => {
  const readData = (annotation: string): string | null => {
    const text = getObjectAnnotation(live, annotation);
    return text?.startsWith(`${release.digest}:`) ? text.slice(release.digest.length + 1) : null;
  };
  const encrypted = readData(ENCRYPTED_ANNOTATION);
  if (encrypted === null) {
    const content = decodeAnnotation(readData(PLAIN_ANNOTATION) ?? '', null);
    return { kind: 'ok', value: content && toPreviousManifest(content, live) };
  }
  for (const owner of listKeyOwners(stable, release)) {
    const ref = createObjectRef(SECRET, stable.namespace, truncateNameWithHash(`${owner}-rollback-key`, 253));
    const keySecret = await cluster.read(ref, createApiTimeout());
    if (keySecret.kind === 'missing' || keySecret.kind === 'forbidden') continue;
    if (keySecret.kind !== 'ok') return keySecret;
    const content = decodeAnnotation(encrypted, keySecret.value);
    if (content !== null) return { kind: 'ok', value: toPreviousManifest(content, live) };
  }
  return { kind: 'ok', value: null };
};

/** False for a release with these annotations, which left out Secrets. Its rollback uses a Secret as it is now. */
export const wereSecretsRecorded = ({ rollbackRecords }: ReleaseRecord): boolean => rollbackRecords !== undefined;
