import type { KubeObject } from '../../../base/kube/objects.ts';
import { asRecord, toCanonicalJson } from '../../../base/util/shape.ts';

/**
 * Moves a Secret's `stringData` into `data` in base64, as the API server stores it. Other objects are returned
 * unchanged.
 */
export const withStringDataEncoded = (object: KubeObject): KubeObject => {
  const { stringData, ...secret } = object;
  if (object.kind !== 'Secret' || stringData === undefined) return object;
  const encodedEntries = Object.entries(asRecord(stringData)).map(([key, value]) => [
    key,
    Buffer.from(String(value ?? '')).toString('base64'),
  ]);
  return { ...secret, data: { ...asRecord(secret['data']), ...Object.fromEntries(encodedEntries) } };
};

/** Serialises the content of a ConfigMap or Secret. One that does not exist has the same as an empty one. */
export const serializeConfigData = (config: KubeObject | null): string =>
  toCanonicalJson([config?.['data'] ?? {}, config?.['binaryData'] ?? {}]);
