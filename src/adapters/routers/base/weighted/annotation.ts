import {
  applyJsonPatch,
  buildAnnotationPointer,
  JsonPatch,
  type PatchOperation,
} from '../../../../base/kube/json-patch.ts';
import type { KubeObject } from '../../../../base/kube/objects.ts';
import { isRecord, toCanonicalJson } from '../../../../base/util/shape.ts';
import type { Json } from '../../../../base/util/units.ts';
import type { Backend, OriginalWeight } from './adapter.ts';

/** The JSON Pointer prefix for content that was parsed from an annotation, as in `/decoded/forwardConfig`. */
export const DECODED_POINTER_PREFIX = '/decoded';

/**
 * The nesting limit for JSON in annotations. Real annotations are shallower, and the limit bounds the recursion of code
 * that walks them.
 */
const MAX_JSON_DEPTH = 50;

const isWithinNestingDepth = (value: unknown, depth: number): boolean =>
  typeof value !== 'object' ||
  value === null ||
  (depth > 0 && Object.values(value).every((child) => isWithinNestingDepth(child, depth - 1)));

const parseJsonObject = (text: string | null): { readonly [name: string]: Json } | null => {
  try {
    const value: unknown = JSON.parse(text ?? 'null');
    return isRecord(value) && isWithinNestingDepth(value, MAX_JSON_DEPTH)
      ? (value as { readonly [name: string]: Json })
      : null;
  } catch {
    return null;
  }
};

/**
 * Parses the JSON object in an annotation. Returns null if the annotation is missing or does not hold a JSON object.
 */
export const parseAnnotationObject = (object: KubeObject, key: string): { readonly [name: string]: Json } | null =>
  parseJsonObject(object.metadata.annotations?.[key] ?? null);

/**
 * Parses the JSON array in an annotation. A missing annotation gives an empty array, and any other content gives null.
 */
export const parseAnnotationList = ({ metadata }: KubeObject, key: string): readonly Json[] | null => {
  const text = metadata.annotations?.[key];
  if (text === undefined) return [];
  const { list } = parseJsonObject(`{"list":${text}}`) ?? {};
  return Array.isArray(list) ? list : null;
};

/**
 * Builds the operations that restore a backend's original weight. If it had no weight field, the field is removed
 * again.
 */
export const buildOriginalWeightOperations = (
  backend: Backend,
  { written }: OriginalWeight,
): readonly PatchOperation[] => {
  if (written !== null) return [JsonPatch.add(backend.weightPointer, written)];
  return backend.explicitWeight === null ? [] : [JsonPatch.remove(backend.weightPointer)];
};

/**
 * Restores an annotation's exact original text, or removes the annotation if `before` is null. Returns null if the
 * annotation is missing or has other edits, which means that applying `changes` does not give the original JSON.
 */
export const buildRestoreAnnotationOperations = (
  object: KubeObject,
  { key, root, before }: { readonly key: string; readonly root: string; readonly before: string | null },
  changes: readonly PatchOperation[],
): readonly PatchOperation[] | null => {
  const currentText = object.metadata.annotations?.[key];
  if (currentText === undefined) return null;
  const contentOperations = changes.map((operation) => ({ ...operation, path: operation.path.slice(root.length) }));
  if (
    toCanonicalJson(applyJsonPatch(parseJsonObject(currentText) ?? {}, contentOperations)) !==
    toCanonicalJson(parseJsonObject(before) ?? {})
  )
    return null;
  const pointer = buildAnnotationPointer(key);
  return [
    JsonPatch.test(pointer, currentText),
    before === null ? JsonPatch.remove(pointer) : JsonPatch.add(pointer, before),
  ];
};

/**
 * Converts JSON Patch operations on an annotation's parsed JSON (paths under `/decoded`) into one write of the
 * annotation's text. Annotation changes do not bump the generation, so the patch detects concurrent edits by testing
 * the old text. That test is left out of a rollback patch that is sent much later.
 */
export const encodeAnnotationOperations = (
  object: KubeObject,
  key: string,
  operations: readonly PatchOperation[],
  shouldTestOldText: boolean,
): readonly PatchOperation[] => {
  const targetsDecodedContent = ({ path }: PatchOperation): boolean => path.startsWith(`${DECODED_POINTER_PREFIX}/`);
  const otherOperations = operations.filter((operation) => !targetsDecodedContent(operation));
  const contentOperations = operations
    .filter((operation) => targetsDecodedContent(operation) && operation.op !== 'test')
    .map((operation) => ({ ...operation, path: operation.path.slice(DECODED_POINTER_PREFIX.length) }));
  if (contentOperations.length === 0) return otherOperations;
  const text = object.metadata.annotations?.[key];
  const pointer = buildAnnotationPointer(key);
  const oldTextTests: PatchOperation[] = [];
  if (shouldTestOldText)
    oldTextTests.push(text === undefined ? JsonPatch.testAbsent(pointer) : JsonPatch.test(pointer, text));
  // There is nothing to remove from an absent annotation.
  if (text === undefined && contentOperations.every(({ op }) => op === 'remove'))
    return [...oldTextTests, ...otherOperations];
  const newText = JSON.stringify(applyJsonPatch(parseAnnotationObject(object, key) ?? {}, contentOperations));
  return [...oldTextTests, ...otherOperations, JsonPatch.add(pointer, newText)];
};
