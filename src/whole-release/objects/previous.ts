// Saves each object's previous version in an annotation, for `command: rollback`. The annotation is encrypted where
// possible, with a key that is stored in a Secret. Annotations are widely readable, and the previous version may
// contain a password that the release removed.
import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import { gunzipSync, gzipSync } from 'node:zlib';
import { ANNOTATION_PREFIX } from '../../kube/objects/fencing-tokens.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { asRecord, parseJsonObject, toCanonicalJson, type UnknownRecord } from '../../util/shape.ts';
import { getObjectAnnotation, withAddedAnnotations, withoutAnnotationKeys } from './apply.ts';

/**
 * The two annotations that hold an object's previous version, both in the form `DIGEST:DATA`. The unencrypted one is
 * used if only images are saved, or if the action may not create the Secret with the encryption key.
 */
const PLAIN_PREVIOUS_ANNOTATION = `${ANNOTATION_PREFIX}previous`;
const ENCRYPTED_PREVIOUS_ANNOTATION = `${ANNOTATION_PREFIX}previous-encrypted`;
/** The API server allows 256 KiB for all annotations of an object. */
const MAX_ANNOTATION_BYTES = 250 * 1024;
const MAX_OBJECT_BYTES = 4 * 1024 * 1024;

const CIPHER = 'aes-256-gcm';
export const ROLLBACK_KEY_BYTES = 32;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;

export interface RecordKey {
  /** The digest of the release that replaces the object's previous content. */
  readonly digest: string;
  readonly key: Uint8Array | null;
}

const encryptPreviousVersion = (content: Buffer, key: Uint8Array): Buffer => {
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv(CIPHER, key, nonce);
  return Buffer.concat([nonce, cipher.update(content), cipher.final(), cipher.getAuthTag()]);
};

const decryptPreviousVersion = (content: Buffer, key: Uint8Array): Buffer => {
  const decipher = createDecipheriv(CIPHER, key, content.subarray(0, NONCE_BYTES));
  decipher.setAuthTag(content.subarray(-TAG_BYTES));
  return Buffer.concat([decipher.update(content.subarray(NONCE_BYTES, -TAG_BYTES)), decipher.final()]);
};

const findPreviousVersionAnnotation = (live: KubeObject, digest: string): string | undefined =>
  [ENCRYPTED_PREVIOUS_ANNOTATION, PLAIN_PREVIOUS_ANNOTATION].find((name) =>
    getObjectAnnotation(live, name)?.startsWith(`${digest}:`),
  );

export const wasChangedByRelease = (live: KubeObject, digest: string): boolean =>
  findPreviousVersionAnnotation(live, digest) !== undefined;

/**
 * Reads the version that an object had before a release, from the object's annotation. Returns null if that release
 * saved no readable version. The annotation is trusted, because anyone who can edit it can also edit the object.
 */
export const readPreviousObjectFromAnnotation = (live: KubeObject, { digest, key }: RecordKey): KubeObject | null => {
  const name = findPreviousVersionAnnotation(live, digest);
  if (name === undefined) return null;
  try {
    const storedBytes = Buffer.from(getObjectAnnotation(live, name)?.slice(digest.length + 1) ?? '', 'base64');
    const gzipped =
      name === ENCRYPTED_PREVIOUS_ANNOTATION && key !== null ? decryptPreviousVersion(storedBytes, key) : storedBytes;
    const content = parseJsonObject(gunzipSync(gzipped, { maxOutputLength: MAX_OBJECT_BYTES }).toString());
    const { apiVersion, kind, metadata } = live;
    const nameAndNamespace = {
      name: metadata.name,
      ...(metadata.namespace !== undefined && { namespace: metadata.namespace }),
    };
    return { ...content, apiVersion, kind, metadata: { ...asRecord(content['metadata']), ...nameAndNamespace } };
  } catch {
    return null;
  }
};

/**
 * Saves an object's previous version in an annotation, for `command: rollback`. Nothing is saved for a Secret, or if
 * the annotations would exceed their size limit. If the same release writes an object again, the first saved version is
 * kept.
 */
export const withPreviousVersionAnnotation = (
  next: KubeObject,
  live: KubeObject,
  previous: UnknownRecord | null,
  { digest, key }: RecordKey,
): KubeObject => {
  if (live.kind === 'Secret' || previous === null || wasChangedByRelease(live, digest)) return next;
  const gzipped = gzipSync(toCanonicalJson(previous));
  const storedBytes = key === null ? gzipped : encryptPreviousVersion(gzipped, key);
  const withoutRecord = withoutAnnotationKeys(next, [PLAIN_PREVIOUS_ANNOTATION, ENCRYPTED_PREVIOUS_ANNOTATION]);
  const withRecord = withAddedAnnotations(withoutRecord, {
    [key === null ? PLAIN_PREVIOUS_ANNOTATION : ENCRYPTED_PREVIOUS_ANNOTATION]:
      `${digest}:${storedBytes.toString('base64')}`,
  });
  const fitsAnnotationLimit =
    Buffer.byteLength(Object.entries(withRecord.metadata.annotations ?? {}).join()) < MAX_ANNOTATION_BYTES;
  return fitsAnnotationLimit ? withRecord : withoutRecord;
};

/** True for the saved version of a stable that had no last-applied configuration. Only its ReplicaSet has the old version. */
export const wasSavedWithoutTemplate = ({ kind, spec }: KubeObject): boolean =>
  kind === 'Deployment' && asRecord(spec)['template'] === null;
