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

/** Where `rules` of a dialect places what it has decoded from the text of an annotation: `/decoded/forwardConfig`. */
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
 * For `close`: the text of before, absent for null, where the annotation is that but for what `changes` undo, which are
 * operations on what was decoded at `root`. null: somebody changed more.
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
 * Operations on `/decoded` as one change of the annotation's text; others stay as they are. Annotations do not count as a
 * generation, so the old text is tested in its place, or that there is none; not where `exact` is false, for a way back that
 * is sent much later.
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
  // Of nothing there is nothing to take away.
  if (text === undefined && inside.every(({ op }) => op === 'remove')) return [...before, ...others];
  const after = JSON.stringify(applied(decodedFrom(object, key) ?? {}, inside));
  return [...before, ...others, addAt(at, after)];
};
