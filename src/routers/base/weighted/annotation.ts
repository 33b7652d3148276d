import {
  addAt,
  annotationPath,
  applied,
  type Operation,
  removeAt,
  testAbsent,
  testOf,
} from '../../../kube/objects/json-patch.ts';
import type { KubeObject } from '../../../kube/objects/objects.ts';
import { canonical, isFields } from '../../../util/shape.ts';
import type { Json } from '../../../util/units.ts';
import type { Backend, Recorded } from './dialect.ts';

/** The pointer prefix for content decoded from an annotation: `/decoded/forwardConfig`. */
export const DECODED = '/decoded';

/** No such text is deeper, and what follows a value down has an end. */
const MOST_DEEP = 50;

const isWithin = (value: unknown, depth: number): boolean =>
  typeof value !== 'object' ||
  value === null ||
  (depth > 0 && Object.values(value).every((one) => isWithin(one, depth - 1)));

const decoded = (text: string | null): { readonly [name: string]: Json } | null => {
  try {
    const value: unknown = JSON.parse(text ?? 'null');
    return isFields(value) && isWithin(value, MOST_DEEP) ? (value as { readonly [name: string]: Json }) : null;
  } catch {
    return null;
  }
};

/** The object that an annotation holds as JSON. null: there is none, or it is none. */
export const decodedFrom = (object: KubeObject, key: string): { readonly [name: string]: Json } | null =>
  decoded(object.metadata.annotations?.[key] ?? null);

/** The list that an annotation holds as JSON; an absent one is empty. null: it is none. */
export const listFrom = ({ metadata }: KubeObject, key: string): readonly Json[] | null => {
  const text = metadata.annotations?.[key];
  const list = text === undefined ? [] : decoded(`{"list":${text}}`)?.['list'];
  return Array.isArray(list) ? list : null;
};

/** Makes a weight what it was before the first write, absent again where it was absent. */
export const weightBack = (backend: Backend, { written }: Recorded): readonly Operation[] => {
  if (written !== null) return [addAt(backend.weightAt, written)];
  return backend.written === null ? [] : [removeAt(backend.weightAt)];
};

/**
 * For `close`: restores the original text (or removes it, for null) if undoing `changes` on the content at `root` gives
 * that text. null: there were other edits.
 */
export const textBack = (
  object: KubeObject,
  { key, root, before }: { readonly key: string; readonly root: string; readonly before: string | null },
  changes: readonly Operation[],
): readonly Operation[] | null => {
  const now = object.metadata.annotations?.[key];
  if (now === undefined) return null;
  const inside = changes.map((operation) => ({ ...operation, path: operation.path.slice(root.length) }));
  if (canonical(applied(decoded(now) ?? {}, inside)) !== canonical(decoded(before) ?? {})) return null;
  const at = annotationPath(key);
  return [testOf(at, now), before === null ? removeAt(at) : addAt(at, before)];
};

/**
 * Folds operations on `/decoded` into one change of the annotation text. Annotations do not bump the generation, so the
 * old text is tested instead. `exact: false` skips the test, for a rollback patch that is sent much later.
 */
export const encodeAnnotation = (
  object: KubeObject,
  key: string,
  operations: readonly Operation[],
  exact: boolean,
): readonly Operation[] => {
  const isInside = ({ path }: Operation): boolean => path.startsWith(`${DECODED}/`);
  const others = operations.filter((operation) => !isInside(operation));
  const inside = operations
    .filter((operation) => isInside(operation) && operation.op !== 'test')
    .map((operation) => ({ ...operation, path: operation.path.slice(DECODED.length) }));
  if (inside.length === 0) return others;
  const text = object.metadata.annotations?.[key];
  const at = annotationPath(key);
  const before = exact ? [text === undefined ? testAbsent(at) : testOf(at, text)] : [];
  // There is nothing to remove from an absent annotation.
  if (text === undefined && inside.every(({ op }) => op === 'remove')) return [...before, ...others];
  const after = JSON.stringify(applied(decodedFrom(object, key) ?? {}, inside));
  return [...before, ...others, addAt(at, after)];
};
