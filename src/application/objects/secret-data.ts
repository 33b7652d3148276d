import type { KubeObject } from '../../kube/objects/objects.ts';
import { fieldsOf } from '../../util/shape.ts';

/**
 * Moves a Secret's `stringData` into `data` in base64, as the API server stores it. Other objects are returned
 * unchanged.
 */
export const withEncodedData = (object: KubeObject): KubeObject => {
  const { stringData, ...secret } = object;
  if (object.kind !== 'Secret' || stringData === undefined) return object;
  const encodedEntries = Object.entries(fieldsOf(stringData)).map(([key, value]) => [
    key,
    Buffer.from(String(value ?? '')).toString('base64'),
  ]);
  return { ...secret, data: { ...fieldsOf(secret['data']), ...Object.fromEntries(encodedEntries) } };
};
