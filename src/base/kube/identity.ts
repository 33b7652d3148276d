// Identifies objects without their API version, because a release may use another one than a list request does.
import { getApiGroup, type KubeObject } from './objects.ts';
import type { ObjectRef } from './refs.ts';

type ObjectKind = Pick<KubeObject, 'apiVersion' | 'kind'>;

export const isSameKind = (a: ObjectKind, b: ObjectKind): boolean =>
  a.kind === b.kind && getApiGroup(a) === getApiGroup(b);

export const toRefKey = (ref: Omit<ObjectRef, 'plural'>): string =>
  [getApiGroup(ref), ref.kind, ref.namespace, ref.name].join('/');

export const toObjectKey = ({ apiVersion, kind, metadata: { namespace = '', name } }: KubeObject): string =>
  toRefKey({ apiVersion, kind, namespace, name });

/** New versions of objects by their key. Null stands for a deleted object. */
export type ObjectReplacements = ReadonlyMap<string, KubeObject | null>;

export const withObjectsReplaced = (objects: readonly KubeObject[], replacements: ObjectReplacements): KubeObject[] => {
  const byKey = new Map([...objects.map((object) => [toObjectKey(object), object] as const), ...replacements]);
  return [...byKey.values()].filter((object) => object !== null);
};
