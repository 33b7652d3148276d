import { type Fields, fieldsOf } from '../../util/shape.ts';
import type { Json } from '../../util/units.ts';
import type { KubeObject, ObjectRef, Request } from './objects.ts';

/** One operation of RFC 6902; `path` is a JSON Pointer. `add` on a member that exists replaces it. */
export type Operation =
  | { readonly op: 'test' | 'add'; readonly path: string; readonly value: Json }
  | { readonly op: 'remove'; readonly path: string };

export const testOf = (path: string, value: Json): Operation => ({ op: 'test', path, value });
/**
 * Holds where nothing is at `path`, and its parent is there. RFC 6902 has no such test: the library of the API server takes a
 * missing member for null. https://github.com/evanphx/json-patch/blob/v4.13.0/patch.go (func (p Patch) test)
 */
export const testAbsent = (path: string): Operation => testOf(path, null);
export const addAt = (path: string, value: Json): Operation => ({ op: 'add', path, value });
export const removeAt = (path: string): Operation => ({ op: 'remove', path });

/** The API server refuses the whole patch with a 422 without details when a `test` fails. */
export const jsonPatch = (ref: ObjectRef, operations: readonly Operation[]): Request => ({
  verb: 'patch',
  ref,
  contentType: 'application/json-patch+json',
  body: operations,
});

/** A part of a JSON Pointer; `/` and `~` escaped by RFC 6901. */
export const pointerPart = (key: string): string => key.replaceAll('~', '~0').replaceAll('/', '~1');

export const annotationPath = (key: string): string => `/metadata/annotations/${pointerPart(key)}`;

export const pointerParts = (path: string): readonly string[] =>
  path
    .split('/')
    .slice(1)
    .map((part) => part.replaceAll('~1', '/').replaceAll('~0', '~'));

/** What is at a JSON Pointer that leads through no list; undefined: nothing. */
export const valueAt = (object: KubeObject | Fields, pointer: string): unknown =>
  pointerParts(pointer).reduce<unknown>((value, part) => {
    const fields = fieldsOf(value);
    return Object.hasOwn(fields, part) ? fields[part] : undefined;
  }, object);

const applyAt = (value: Json, [part = '', ...rest]: readonly string[], operation: Operation): Json => {
  const isLast = rest.length === 0;
  if (Array.isArray(value)) {
    const index = part === '-' ? value.length : Number(part);
    const put = operation.op === 'remove' ? [] : [operation.op === 'add' ? operation.value : null];
    if (!isLast) return value.map((one, at) => (at === index ? applyAt(one, rest, operation) : one));
    return [...value.slice(0, index), ...put, ...value.slice(operation.op === 'remove' ? index + 1 : index)];
  }
  const map = new Map(Object.entries(typeof value === 'object' && value !== null ? value : {}));
  if (!isLast) map.set(part, applyAt(map.get(part) ?? {}, rest, operation));
  else if (operation.op === 'add') map.set(part, operation.value);
  else map.delete(part);
  return Object.fromEntries(map);
};

/** What additions and removals make of a value, for text that holds JSON; tests change nothing. Paths must be there. */
export const applied = (value: Json, operations: readonly Operation[]): Json =>
  operations.reduce<Json>(
    (now, operation) => (operation.op === 'test' ? now : applyAt(now, pointerParts(operation.path), operation)),
    value,
  );

/**
 * The `test` of a JSON Patch compares texts as they are spelt (evanphx/json-patch 4.13.0, lazyNode.equal), and the API server
 * escapes these characters: a test of `a && b` would never hold.
 */
export const asGoWrites = (body: Json): string =>
  JSON.stringify(body).replace(/[<>&\u2028\u2029]/g, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`);
