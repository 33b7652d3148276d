// Takes back a change to an object, field by field, so that later edits of other fields survive.
import type { KubeObject } from '../../../base/kube/objects.ts';
import { asRecord, getOwnValue, isRecord, toCanonicalJson, type UnknownRecord } from '../../../base/util/shape.ts';
import { findPatchMergeKey, getRootMergePosition, indexListByMergeKey, type MergePosition } from './merge.ts';

/** One value before the change, after it, and today. It is undefined where it does not exist. */
interface Versions {
  readonly before: unknown;
  readonly after: unknown;
  readonly live: unknown;
}

/** The keys of these maps do not depend on each other, so a missing map is the same as an empty one. */
const FREE_FORM_MAPS = ['labels', 'annotations', 'data', 'binaryData'];

const isEqual = (a: unknown, b: unknown): boolean => toCanonicalJson(a) === toCanonicalJson(b);

const undoFields = ({ before, after, live }: Versions, position: MergePosition): UnknownRecord => {
  const fields = new Map<string, unknown>();
  for (const key of new Set([live, before].flatMap((version) => Object.keys(asRecord(version))))) {
    const pick = (version: unknown): unknown => getOwnValue(asRecord(version), key);
    const value = undoValue(
      { before: pick(before), after: pick(after), live: pick(live) },
      { ...position, path: [...position.path, key] },
    );
    if (value !== undefined) fields.set(key, value);
  }
  return Object.fromEntries(fields);
};

/** The items get their earlier order back. An item that was added after the change keeps its position. */
const undoListItems = (versions: Versions, key: string, position: MergePosition): readonly unknown[] => {
  const before = indexListByMergeKey(versions.before, key);
  const after = indexListByMergeKey(versions.after, key);
  const live = indexListByMergeKey(versions.live, key);
  const ids = [...before.keys()];
  for (const [index, id] of [...live.keys()].entries()) if (!before.has(id)) ids.splice(index, 0, id);
  return ids
    .map((id) => undoValue({ before: before.get(id), after: after.get(id), live: live.get(id) }, position))
    .filter((item) => item !== undefined);
};

const undoValue = (versions: Versions, position: MergePosition): unknown => {
  const { before, after, live } = versions;
  if (isEqual(before, after)) return live;
  if (isEqual(live, after)) return before;
  const all = [before, after, live];
  if (all.every(isRecord)) return undoFields(versions, position);
  const existing = all.filter((version) => version !== undefined);
  if (FREE_FORM_MAPS.includes(position.path.at(-1) ?? '') && existing.every(isRecord)) {
    const fields = undoFields(versions, position);
    return Object.keys(fields).length === 0 ? undefined : fields;
  }
  const key = findPatchMergeKey(position);
  if (key === undefined || !existing.every(Array.isArray)) return before;
  const items = undoListItems(versions, key, position);
  return items.length === 0 ? undefined : items;
};

/** Returns `live` with the value of `before` in each field in which `before` and `after` differ. */
export const undoObjectChange = (before: KubeObject, after: KubeObject, live: KubeObject): KubeObject =>
  undoValue({ before, after, live }, getRootMergePosition(live)) as KubeObject;
