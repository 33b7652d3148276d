import { asRecord, type UnknownRecord } from '../util/shape.ts';
import type { Json } from '../util/units.ts';
import type { KubeObject, WriteRequest } from './objects.ts';
import type { ObjectRef } from './refs.ts';

/**
 * A JSON Patch operation (RFC 6902), in which `path` is a JSON Pointer. `add` replaces an object member that already
 * exists.
 */
export type PatchOperation =
  | { readonly op: 'test' | 'add'; readonly path: string; readonly value: Json }
  | { readonly op: 'remove'; readonly path: string };

export const JsonPatch = {
  add: (path: string, value: Json): PatchOperation => ({ op: 'add', path, value }),
  remove: (path: string): PatchOperation => ({ op: 'remove', path }),
  test: (path: string, value: Json): PatchOperation => ({ op: 'test', path, value }),
  /**
   * Builds a `test` that passes if `path` is missing and its parent exists. RFC 6902 has no such test, but the API
   * server's library treats a missing member as null: https://github.com/evanphx/json-patch/blob/v4.13.0/patch.go (func
   * (p Patch) test)
   */
  testAbsent: (path: string): PatchOperation => ({ op: 'test', path, value: null }),
  /** If a `test` operation fails, the API server rejects the whole patch with a 422 that has no details. */
  request: (ref: ObjectRef, operations: readonly PatchOperation[]): WriteRequest => ({
    verb: 'patch',
    ref,
    contentType: 'application/json-patch+json',
    body: operations,
  }),
};

/** Escapes `/` and `~` in one segment of a JSON Pointer, as RFC 6901 requires. */
export const escapePointerSegment = (key: string): string => key.replaceAll('~', '~0').replaceAll('/', '~1');

export const buildAnnotationPointer = (key: string): string => `/metadata/annotations/${escapePointerSegment(key)}`;

export const splitJsonPointer = (path: string): readonly string[] =>
  path
    .split('/')
    .slice(1)
    .map((part) => part.replaceAll('~1', '/').replaceAll('~0', '~'));

/** Returns the value at a JSON Pointer, or undefined if there is none. The pointer must not go through an array. */
export const getValueAtPointer = (object: KubeObject | UnknownRecord, pointer: string): unknown => {
  let value: unknown = object;
  for (const part of splitJsonPointer(pointer)) {
    const fields = asRecord(value);
    if (!Object.hasOwn(fields, part)) return undefined;
    value = fields[part];
  }
  return value;
};

const applyOperationAtPath = (
  value: Json,
  [part = '', ...rest]: readonly string[],
  operation: PatchOperation,
): Json => {
  const isLast = rest.length === 0;
  if (Array.isArray(value)) {
    const index = part === '-' ? value.length : Number(part);
    if (!isLast)
      return value.map((item, itemIndex) => (itemIndex === index ? applyOperationAtPath(item, rest, operation) : item));
    if (operation.op === 'remove') return [...value.slice(0, index), ...value.slice(index + 1)];
    return [...value.slice(0, index), operation.value, ...value.slice(index)];
  }
  const map = new Map(Object.entries(typeof value === 'object' && value !== null ? value : {}));
  if (!isLast) map.set(part, applyOperationAtPath(map.get(part) ?? {}, rest, operation));
  else if (operation.op === 'add') map.set(part, operation.value);
  else map.delete(part);
  return Object.fromEntries(map);
};

/**
 * Applies `add` and `remove` operations locally, for JSON that is stored inside a string field. `test` operations are
 * ignored. The paths must exist.
 */
export const applyJsonPatch = (value: Json, operations: readonly PatchOperation[]): Json => {
  let document = value;
  for (const operation of operations) {
    if (operation.op !== 'test') document = applyOperationAtPath(document, splitJsonPointer(operation.path), operation);
  }
  return document;
};

/**
 * Serialises JSON with the same escapes as Go. A JSON Patch `test` compares strings in their encoded form
 * (evanphx/json-patch 4.13.0, lazyNode.equal), and the API server escapes these characters. Without the escapes, a test
 * for `a && b` would always fail.
 */
export const toGoEscapedJson = (body: Json): string =>
  JSON.stringify(body).replace(
    /[<>&\u2028\u2029]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
