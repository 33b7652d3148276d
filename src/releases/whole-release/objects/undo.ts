// Takes back a change to an object, field by field, so that later edits survive.

import { appendKeyToPath } from '../../../base/kube/changed-paths.ts';
import { type KubeObject, LAST_APPLIED_ANNOTATION } from '../../../base/kube/objects.ts';
import {
  asArray,
  asRecord,
  getOwnValue,
  isRecord,
  toCanonicalJson,
  type UnknownRecord,
} from '../../../base/util/shape.ts';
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

/** A field that somebody changed again after the change that is taken back. */
export interface LaterEdit {
  readonly path: string;
  readonly isKept: boolean;
}

interface UndoPosition extends MergePosition {
  /** The path for messages, which also names list items. */
  readonly fieldPath: string;
  /** Unset if `live` is no later version, so that the earlier value always wins. */
  readonly onLaterEdit: ((edit: LaterEdit) => void) | undefined;
}

const undoFields = ({ before, after, live }: Versions, position: UndoPosition): UnknownRecord => {
  const fields = new Map<string, unknown>();
  for (const key of new Set([live, before].flatMap((version) => Object.keys(asRecord(version))))) {
    const pick = (version: unknown): unknown => getOwnValue(asRecord(version), key);
    const value = undoValue(
      { before: pick(before), after: pick(after), live: pick(live) },
      { ...position, path: [...position.path, key], fieldPath: appendKeyToPath(position.fieldPath, key) },
    );
    if (value !== undefined) fields.set(key, value);
  }
  return Object.fromEntries(fields);
};

/** The items get their earlier order back. An item that was added after the change keeps its position. */
const undoListItems = (versions: Versions, key: string | null, position: UndoPosition): readonly unknown[] => {
  const before = indexListByMergeKey(versions.before, key);
  const after = indexListByMergeKey(versions.after, key);
  const live = indexListByMergeKey(versions.live, key);
  const ids = [...before.keys()];
  for (const [index, id] of [...live.keys()].entries()) if (!before.has(id)) ids.splice(index, 0, id);
  return ids
    .map((id, index) => {
      const fieldPath = `${position.fieldPath}[${key === 'name' ? id.replaceAll('"', '') : index}]`;
      return undoValue(
        { before: before.get(id), after: after.get(id), live: live.get(id) },
        { ...position, fieldPath },
      );
    })
    .filter((item) => item !== undefined);
};

/** These fields tell the rules of a route apart. Null stands for the whole item. */
const IDENTITY_KEYS = ['name', 'host', 'path', 'matches', 'match', null];

/** Finds what identifies the items of a list without a merge key. It is undefined if the edits cannot be told apart. */
const findIdentityKey = ({ before, after, live }: Versions, { path }: UndoPosition): string | null | undefined => {
  // An argument means nothing without its neighbours.
  if (['args', 'command'].includes(path.at(-1) ?? '')) return undefined;
  const lists = [before, after, live].map(asArray);
  const listIds = (items: readonly unknown[], key: string | null): readonly string[] =>
    items.map((item) => toCanonicalJson(key === null ? item : asRecord(item)[key]));
  const presentKeys = IDENTITY_KEYS.filter((key) => key === null || lists.flat().some((item) => key in asRecord(item)));
  const key = presentKeys.find((candidate) =>
    lists.every((items) => new Set(listIds(items, candidate)).size === items.length),
  );
  if (key === undefined) return undefined;
  const [oldIds = [], newIds = [], liveIds = []] = lists.map((items) => listIds(items, key));
  const wasNewItemReplaced =
    newIds.some((id) => !oldIds.includes(id) && !liveIds.includes(id)) &&
    liveIds.some((id) => !oldIds.includes(id) && !newIds.includes(id));
  return wasNewItemReplaced ? undefined : key;
};

/**
 * A later value stays if it can stand alone, as a rotated key can. An image is the version itself, and a field that
 * the change added may not fit the fields that come back.
 */
const resolveLaterEdit = ({ before, live }: Versions, { path, fieldPath, onLaterEdit }: UndoPosition): unknown => {
  const key = path.at(-1);
  if (onLaterEdit === undefined || key === LAST_APPLIED_ANNOTATION) return before;
  const canStandAlone = FREE_FORM_MAPS.includes(path.at(-2) ?? '') ? live !== undefined : before !== undefined;
  const isKept = canStandAlone && key !== 'image' && [before, live].every((value) => typeof value !== 'object');
  onLaterEdit({ path: fieldPath.slice(1), isKept });
  return isKept ? live : before;
};

const undoValue = (versions: Versions, position: UndoPosition): unknown => {
  const { before, after, live } = versions;
  if (isEqual(before, after) || isEqual(before, live)) return live;
  if (isEqual(live, after)) return before;

  const all = [before, after, live];
  if (all.every(isRecord)) return undoFields(versions, position);
  const existing = all.filter((version) => version !== undefined);
  if (FREE_FORM_MAPS.includes(position.path.at(-1) ?? '') && existing.every(isRecord)) {
    const fields = undoFields(versions, position);
    return Object.keys(fields).length === 0 ? undefined : fields;
  }
  if (!existing.every(Array.isArray)) return resolveLaterEdit(versions, position);

  const key = findPatchMergeKey(position) ?? (position.onLaterEdit && findIdentityKey(versions, position));
  if (key === undefined) return resolveLaterEdit(versions, position);
  const items = undoListItems(versions, key, position);
  return items.length === 0 ? undefined : items;
};

/** Takes the change from `before` to `after` back in `live`, and keeps what others have changed since, if possible. */
export const undoObjectChange = (
  before: KubeObject,
  after: KubeObject,
  live: KubeObject,
  onLaterEdit: (edit: LaterEdit) => void = () => undefined,
): KubeObject =>
  undoValue({ before, after, live }, { ...getRootMergePosition(live), fieldPath: '', onLaterEdit }) as KubeObject;

/** Gives a manifest the value of `wanted` in each field in which `wanted` and `actual` differ. */
export const correctManifestFields = (wanted: KubeObject, actual: KubeObject, manifest: KubeObject): KubeObject => {
  const position = { ...getRootMergePosition(manifest), fieldPath: '', onLaterEdit: undefined };
  return undoValue({ before: wanted, after: actual, live: manifest }, position) as KubeObject;
};
