// Changes the objects at a path in stored JSON.
import { isRecord, type UnknownRecord } from '../../util/shape.ts';

/**
 * A change of each object at a path, such as `plan.steps`. A list stands for its items, and `*` for every key of a
 * record. A path that does not lead to an object is skipped.
 */
export type JsonEdit = readonly [path: string, change: (object: UnknownRecord) => UnknownRecord];

const editObject = (object: UnknownRecord, [key, ...rest]: readonly string[], change: JsonEdit[1]): UnknownRecord => {
  if (key === undefined) return change(object);
  const editItem = (item: unknown): unknown => (isRecord(item) ? editObject(item, rest, change) : item);
  const editMember = (member: unknown): unknown => (Array.isArray(member) ? member.map(editItem) : editItem(member));
  return Object.fromEntries(
    Object.entries(object).map(([name, member]) => [name, key === '*' || key === name ? editMember(member) : member]),
  );
};

/** Returns a copy with the edits applied in their order. The empty path is the stored object itself. */
export const editJson = (stored: UnknownRecord, edits: readonly JsonEdit[]): UnknownRecord =>
  edits.reduce((object, [path, change]) => editObject(object, path === '' ? [] : path.split('.'), change), stored);

export const addDefaults =
  (defaults: UnknownRecord): JsonEdit[1] =>
  (object) => ({ ...defaults, ...object });
