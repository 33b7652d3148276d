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

/** The JSON Pointer prefix for content that was parsed from an annotation, as in `/decoded/forwardConfig`. */
export const DECODED = '/decoded';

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
    return isFields(value) && isWithinNestingDepth(value, MAX_JSON_DEPTH)
      ? (value as { readonly [name: string]: Json })
      : null;
  } catch {
    return null;
  }
};

/**
 * Parses the JSON object in an annotation. Returns null if the annotation is missing or does not hold a JSON object.
 */
export const decodedFrom = (object: KubeObject, key: string): { readonly [name: string]: Json } | null =>
  parseJsonObject(object.metadata.annotations?.[key] ?? null);

/**
 * Parses the JSON array in an annotation. A missing annotation gives an empty array, and any other content gives null.
 */
export const listFrom = ({ metadata }: KubeObject, key: string): readonly Json[] | null => {
  const text = metadata.annotations?.[key];
  const list = text === undefined ? [] : parseJsonObject(`{"list":${text}}`)?.['list'];
  return Array.isArray(list) ? list : null;
};

/**
 * Builds the operations that restore a backend's original weight. If it had no weight field, the field is removed
 * again.
 */
export const weightBack = (backend: Backend, { written }: Recorded): readonly Operation[] => {
  if (written !== null) return [addAt(backend.weightAt, written)];
  return backend.written === null ? [] : [removeAt(backend.weightAt)];
};

/**
 * Restores an annotation's exact original text, or removes the annotation if `before` is null. Returns null if applying
 * `changes` to the JSON at `root` does not give the original content, which means that there were other edits.
 */
export const textBack = (
  object: KubeObject,
  { key, root, before }: { readonly key: string; readonly root: string; readonly before: string | null },
  changes: readonly Operation[],
): readonly Operation[] | null => {
  const currentText = object.metadata.annotations?.[key];
  if (currentText === undefined) return null;
  const contentOperations = changes.map((operation) => ({ ...operation, path: operation.path.slice(root.length) }));
  if (
    canonical(applied(parseJsonObject(currentText) ?? {}, contentOperations)) !==
    canonical(parseJsonObject(before) ?? {})
  )
    return null;
  const pointer = annotationPath(key);
  return [testOf(pointer, currentText), before === null ? removeAt(pointer) : addAt(pointer, before)];
};

/**
 * Folds the operations on `/decoded` into one change of the annotation's text. Annotations do not bump the generation,
 * so the patch tests the old text instead. That test is skipped for a rollback patch that is sent much later.
 */
export const encodeAnnotation = (
  object: KubeObject,
  key: string,
  operations: readonly Operation[],
  shouldTestOldText: boolean,
): readonly Operation[] => {
  const targetsDecodedContent = ({ path }: Operation): boolean => path.startsWith(`${DECODED}/`);
  const otherOperations = operations.filter((operation) => !targetsDecodedContent(operation));
  const contentOperations = operations
    .filter((operation) => targetsDecodedContent(operation) && operation.op !== 'test')
    .map((operation) => ({ ...operation, path: operation.path.slice(DECODED.length) }));
  if (contentOperations.length === 0) return otherOperations;
  const text = object.metadata.annotations?.[key];
  const pointer = annotationPath(key);
  const oldTextTests = shouldTestOldText ? [text === undefined ? testAbsent(pointer) : testOf(pointer, text)] : [];
  // There is nothing to remove from an absent annotation.
  if (text === undefined && contentOperations.every(({ op }) => op === 'remove'))
    return [...oldTextTests, ...otherOperations];
  const newText = JSON.stringify(applied(decodedFrom(object, key) ?? {}, contentOperations));
  return [...oldTextTests, ...otherOperations, addAt(pointer, newText)];
};
