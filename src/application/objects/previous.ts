// Records on each object what it was before a release, for `command: rollback`. The record may hold a password that the
// release removed, and annotations are widely readable. So it is encrypted with a key that only readers of Secrets have.
import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import { gunzipSync, gzipSync } from 'node:zlib';
import { MARK_PREFIX } from '../../kube/objects/fencing-tokens.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { canonical, type Fields, fieldsOf, jsonFields } from '../../util/shape.ts';
import { annotated, annotationOf, withoutAnnotations } from './apply.ts';

/** Both hold `DIGEST:DATA`. The first is for images, and for credentials that cannot create the key. */
const PLAIN = `${MARK_PREFIX}previous`;
const ENCRYPTED = `${MARK_PREFIX}previous-encrypted`;
/** The API server allows 256 KiB for all annotations of an object. */
const MAX_ANNOTATION_BYTES = 250 * 1024;
const MAX_OBJECT_BYTES = 4 * 1024 * 1024;

const CIPHER = 'aes-256-gcm';
export const KEY_BYTES = 32;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;

export interface RecordKey {
  /** The digest of the release that replaces the content. */
  readonly digest: string;
  readonly key: Uint8Array | null;
}

const encrypt = (content: Buffer, key: Uint8Array): Buffer => {
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv(CIPHER, key, nonce);
  return Buffer.concat([nonce, cipher.update(content), cipher.final(), cipher.getAuthTag()]);
};

const decrypt = (content: Buffer, key: Uint8Array): Buffer => {
  const decipher = createDecipheriv(CIPHER, key, content.subarray(0, NONCE_BYTES));
  decipher.setAuthTag(content.subarray(-TAG_BYTES));
  return Buffer.concat([decipher.update(content.subarray(NONCE_BYTES, -TAG_BYTES)), decipher.final()]);
};

const findAnnotation = (live: KubeObject, digest: string): string | undefined =>
  [ENCRYPTED, PLAIN].find((name) => annotationOf(live, name)?.startsWith(`${digest}:`));

export const isReleasedBy = (live: KubeObject, digest: string): boolean => findAnnotation(live, digest) !== undefined;

/** Returns null if that release left no readable record. Whoever can edit the annotation can edit the object too. */
export const readPrevious = (live: KubeObject, { digest, key }: RecordKey): KubeObject | null => {
  const name = findAnnotation(live, digest);
  if (name === undefined) return null;
  try {
    const stored = Buffer.from(annotationOf(live, name)?.slice(digest.length + 1) ?? '', 'base64');
    const packed = name === ENCRYPTED && key !== null ? decrypt(stored, key) : stored;
    const content = jsonFields(gunzipSync(packed, { maxOutputLength: MAX_OBJECT_BYTES }).toString());
    const { apiVersion, kind, metadata } = live;
    const place = { name: metadata.name, ...(metadata.namespace !== undefined && { namespace: metadata.namespace }) };
    return { ...content, apiVersion, kind, metadata: { ...fieldsOf(content['metadata']), ...place } };
  } catch {
    return null;
  }
};

/** A Secret gets no record. A repeated write keeps the first one. */
export const withPrevious = (
  next: KubeObject,
  live: KubeObject,
  previous: Fields | null,
  { digest, key }: RecordKey,
): KubeObject => {
  if (live.kind === 'Secret' || previous === null || isReleasedBy(live, digest)) return next;
  const packed = gzipSync(canonical(previous));
  const stored = key === null ? packed : encrypt(packed, key);
  const cleared = withoutAnnotations(next, [PLAIN, ENCRYPTED]);
  const recorded = annotated(cleared, { [key === null ? PLAIN : ENCRYPTED]: `${digest}:${stored.toString('base64')}` });
  const fits = Buffer.byteLength(Object.entries(recorded.metadata.annotations ?? {}).join()) < MAX_ANNOTATION_BYTES;
  return fits ? recorded : cleared;
};
