import type { Json, JsonObject } from './objects.ts';
import { cloneJson, isEqualAsJson, isObject } from './objects.ts';
import { buildBadRequestError, buildPatchRejectedError } from './status.ts';

interface PatchOperation {
  readonly op: string;
  readonly path: string;
  readonly from?: string;
  readonly value?: Json;
}

const parseJsonPointer = (path: string): string[] => {
  if (path === '') return [];
  if (!path.startsWith('/')) throw buildPatchRejectedError();
  return path
    .slice(1)
    .split('/')
    .map((part) => part.replaceAll('~1', '/').replaceAll('~0', '~'));
};

const parseArrayIndex = (key: string, limit: number): number => {
  if (!/^(0|[1-9]\d*)$/.test(key) || Number(key) > limit) throw buildPatchRejectedError();
  return Number(key);
};

const getChildNode = (node: Json, key: string): Json | undefined => {
  if (Array.isArray(node)) return node[parseArrayIndex(key, node.length - 1)];
  return isObject(node) ? node[key] : undefined;
};

/**
 * Returns the object or array that holds the path's last segment. A missing parent is an error, and is never created.
 */
const getParentNode = (root: Json, parts: readonly string[]): Json => {
  let node: Json | undefined = root;
  for (const part of parts.slice(0, -1)) node = node === undefined ? undefined : getChildNode(node, part);
  if (node === undefined || node === null || typeof node !== 'object') throw buildPatchRejectedError();
  return node;
};

const setAtPointer = (root: Json, path: string, value: Json, mode: 'add' | 'replace'): Json => {
  const parts = parseJsonPointer(path);
  const key = parts.at(-1);
  if (key === undefined) return value;
  const parent = getParentNode(root, parts);
  if (Array.isArray(parent)) {
    if (mode === 'add') parent.splice(key === '-' ? parent.length : parseArrayIndex(key, parent.length), 0, value);
    else parent[parseArrayIndex(key, parent.length - 1)] = value;
  } else if (isObject(parent)) {
    // Like the real API server's library, `replace` also sets a missing member. Only a `test` operation detects that it
    // is missing.
    parent[key] = value;
  }
  return root;
};

const removeAtPointer = (root: Json, path: string): Json => {
  const parts = parseJsonPointer(path);
  const key = parts.at(-1);
  if (key === undefined) throw buildPatchRejectedError();
  const parent = getParentNode(root, parts);
  const value = getChildNode(parent, key);
  if (value === undefined) throw buildPatchRejectedError();
  if (Array.isArray(parent)) parent.splice(Number(key), 1);
  else if (isObject(parent)) delete parent[key];
  return value;
};

const readAtPointer = (root: Json, path: string): Json | undefined => {
  const parts = parseJsonPointer(path);
  const key = parts.at(-1);
  return key === undefined ? root : getChildNode(getParentNode(root, parts), key);
};

const applyPatchOperation = (root: Json, operation: PatchOperation): Json => {
  const { op, path, from, value } = operation;
  if (typeof path !== 'string') throw buildPatchRejectedError();
  switch (op) {
    case 'add':
    case 'replace':
      return setAtPointer(root, path, cloneJson(value ?? null), op);
    case 'remove':
      removeAtPointer(root, path);
      return root;
    case 'move':
      return setAtPointer(root, path, removeAtPointer(root, from ?? ''), 'add');
    case 'copy': {
      const copied = readAtPointer(root, from ?? '');
      if (copied === undefined) throw buildPatchRejectedError();
      return setAtPointer(root, path, cloneJson(copied), 'add');
    }
    case 'test':
      // A missing member equals null, but a missing parent fails the test.
      if (!isEqualAsJson(readAtPointer(root, path) ?? null, value ?? null)) throw buildPatchRejectedError();
      return root;
    default:
      throw buildPatchRejectedError();
  }
};

/**
 * Applies a JSON Patch (RFC 6902). Any operation that cannot be applied, including a failed `test`, gives the same 422.
 */
export const applySandboxJsonPatch = (document: Json, operations: Json): Json => {
  if (!Array.isArray(operations))
    throw buildBadRequestError(
      'error decoding patch: json: cannot unmarshal object into Go value of type []handlers.jsonPatchOp',
    );
  return (operations as unknown as PatchOperation[]).reduce(applyPatchOperation, cloneJson(document));
};

/** Applies a JSON Merge Patch (RFC 7386). */
export const applySandboxMergePatch = (document: Json, patch: Json): Json => {
  if (!isObject(patch)) return patch;
  const merged: JsonObject = isObject(document) ? { ...document } : {};
  for (const [key, value] of Object.entries(patch)) {
    if (value === null) delete merged[key];
    else merged[key] = applySandboxMergePatch(merged[key] ?? null, value);
  }
  return merged;
};
