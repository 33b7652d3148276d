// Extracts the Kubernetes objects from a manifest document as kubectl does. See `decodeToList` in
// https://github.com/kubernetes/apimachinery/blob/v0.34.3/pkg/apis/meta/v1/unstructured/helpers.go
import { asArray, asRecord, asString, isRecord } from '../../util/shape.ts';

export type DocumentPath = readonly (string | number)[];

export interface ListedObject {
  /** The object's content. It is not validated, so it may not be a Kubernetes object. */
  readonly content: unknown;
  readonly path: DocumentPath;
}

/**
 * The API server omits `kind` and `apiVersion` from the items of a typed list such as a ConfigMapList, so they are
 * filled in.
 */
const withKindFromList = (item: unknown, listKind: string, apiVersion: unknown): unknown => {
  if (!isRecord(item) || asString(item['kind']) || asString(item['apiVersion'])) return item;
  return { ...item, apiVersion, kind: listKind.replace(/List$/, '') || undefined };
};

/**
 * Flattens a Kubernetes List into its objects. Any kind with `items` counts as a list. kubectl rejects nested lists,
 * but their meaning is unambiguous, so they are flattened too.
 */
const flattenKubernetesLists = (content: unknown, path: DocumentPath): readonly ListedObject[] => {
  const { apiVersion, kind, items } = asRecord(content);
  const listKind = asString(kind);
  if (!listKind || !(items === null || Array.isArray(items))) return [{ content, path }];
  // Inside a list, kubectl treats an object as another list only if its `items` is an array.
  if (items === null && path.length > 0) return [{ content, path }];
  return asArray(items).flatMap((item, index) =>
    flattenKubernetesLists(withKindFromList(item, listKind, apiVersion), [...path, 'items', index]),
  );
};

/** Lists the Kubernetes objects in a manifest document. An empty document has none. */
export const listDocumentObjects = (document: unknown): readonly ListedObject[] =>
  document === null ? [] : flattenKubernetesLists(document, []);
