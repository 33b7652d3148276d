// Finds the objects of a document as kubectl does.
// `decodeToList` in https://github.com/kubernetes/apimachinery/blob/v0.34.3/pkg/apis/meta/v1/unstructured/helpers.go
import { fieldsOf, isFields, listOf, textOf } from '../../util/shape.ts';

export type Path = readonly (string | number)[];

export interface ListedObject {
  /** Not validated: it may be no Kubernetes object. */
  readonly content: unknown;
  /** Where it stands in its document. */
  readonly path: Path;
}

/** The API server prints the items of a typed list, such as a ConfigMapList, without their type. */
const withItemType = (item: unknown, listKind: string, apiVersion: unknown): unknown => {
  if (!isFields(item) || textOf(item['kind']) || textOf(item['apiVersion'])) return item;
  return { ...item, apiVersion, kind: listKind.replace(/List$/, '') || undefined };
};

/** Any kind with `items` is a list. kubectl refuses a list within a list, which has only one possible meaning. */
const unwrapLists = (content: unknown, path: Path): readonly ListedObject[] => {
  const { apiVersion, kind, items } = fieldsOf(content);
  const listKind = textOf(kind);
  if (!listKind || !(items === null || Array.isArray(items))) return [{ content, path }];
  // Within a list, only an array makes kubectl take an object for another list.
  if (items === null && path.length > 0) return [{ content, path }];
  return listOf(items).flatMap((item, index) =>
    unwrapLists(withItemType(item, listKind, apiVersion), [...path, 'items', index]),
  );
};

/** An empty document has no objects. */
export const listObjects = (document: unknown): readonly ListedObject[] =>
  document === null ? [] : unwrapLists(document, []);
