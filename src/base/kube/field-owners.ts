// Gives the fields that the action wrote back to their earlier field managers. A write takes a field from its owners
// for good, even if the old value is restored. The team's next server-side apply would then fail on that field:
// https://kubernetes.io/docs/reference/using-api/server-side-apply/#conflicts
import { asRecord, toCanonicalJson, type UnknownRecord } from '../util/shape.ts';
import type { Json } from '../util/units.ts';
import { OWN_FIELD_MANAGER, WATCHDOG_FIELD_MANAGER } from './field-managers.ts';
import { JsonPatch } from './json-patch.ts';
import type { KubeObject, ManagedFieldsEntry, WriteRequest } from './objects.ts';
import { type ObjectRef, toCacheKey } from './refs.ts';

/** The `managedFields` of objects from before the action wrote them, keyed by `toCacheKey`. */
export type FieldOwners = Readonly<Record<string, readonly ManagedFieldsEntry[]>>;

/** The record is part of the saved state. An object that does not fit is treated as if its owners were unknown. */
const MAX_RECORD_LENGTH = 48 * 1024;

export const isOwnFieldsEntry = ({ manager }: ManagedFieldsEntry): boolean =>
  manager === OWN_FIELD_MANAGER || manager === WATCHDOG_FIELD_MANAGER;

/** True for a manager that applies the team's files, or later may do so on the server. */
export const isDeployToolEntry = ({ manager = '', operation, subresource }: ManagedFieldsEntry): boolean =>
  !subresource && (operation === 'Apply' || /^(helm|kubectl(-client-side-apply|-create)?)$/.test(manager));

export const recordFieldOwners = (
  objects: readonly { readonly ref: ObjectRef; readonly live: KubeObject | null }[],
): FieldOwners => {
  const owners: Record<string, readonly ManagedFieldsEntry[]> = {};
  let remainingLength = MAX_RECORD_LENGTH;
  for (const { ref, live } of objects) {
    const entries = (live?.metadata.managedFields ?? []).filter(
      (entry) => !isOwnFieldsEntry(entry) && entry.subresource !== 'status',
    );
    const { length } = JSON.stringify(entries);
    if (entries.length === 0 || length > remainingLength) continue;
    owners[toCacheKey(ref)] = entries;
    remainingLength -= length;
  }
  return owners;
};

/** In `fieldsV1`, an owned field is `{}`, or has the key `.` if some of its children are owned too. */
const listOwnedPaths = (fields: unknown, parent: readonly string[] = []): readonly string[] =>
  Object.entries(asRecord(fields)).flatMap(([element, children]) => {
    if (element === '.') return [JSON.stringify(parent)];
    const path = [...parent, element];
    return Object.keys(asRecord(children)).length === 0 ? [JSON.stringify(path)] : listOwnedPaths(children, path);
  });

const buildFieldSet = (paths: readonly (readonly string[])[]): UnknownRecord => {
  if (paths.every((path) => path.length === 0)) return {};
  const pathsByElement = Map.groupBy(paths, ([element = '.']) => element);
  return Object.fromEntries(
    [...pathsByElement].map(([element, group]) => [element, buildFieldSet(group.map((path) => path.slice(1)))]),
  );
};

const withOwnedPaths = (entry: ManagedFieldsEntry, paths: readonly string[]): ManagedFieldsEntry => ({
  ...entry,
  // The API server silently ignores the whole list if an entry lacks its type.
  fieldsType: 'FieldsV1',
  fieldsV1: buildFieldSet(paths.map((path) => JSON.parse(path) as string[])) as Json,
});

/** An applier has one entry for all API versions (`BuildManagerIdentifier` in k8s.io/apimachinery). */
const isSameManager = (a: ManagedFieldsEntry, b: ManagedFieldsEntry): boolean =>
  a.manager === b.manager &&
  a.operation === b.operation &&
  a.subresource === b.subresource &&
  (a.operation === 'Apply' || a.apiVersion === b.apiVersion);

/**
 * Returns an object's `managedFields` with each of the action's fields given to those of `owners` that list it. A field
 * that another client has written since stays with that client.
 *
 * The action's other fields are left without an owner, which causes no conflict. They are never given to a guessed
 * owner, because its next apply could remove them. If no deploy tool manages the object, the action keeps them.
 */
export const giveFieldsToOwners = (
  { metadata: { managedFields = [] } }: KubeObject,
  owners: readonly ManagedFieldsEntry[],
): readonly ManagedFieldsEntry[] => {
  const ownEntries = managedFields.filter(isOwnFieldsEntry);
  const ownPaths = new Set(ownEntries.flatMap(({ fieldsV1 }) => listOwnedPaths(fieldsV1)));
  let entries = managedFields.filter((entry) => !isOwnFieldsEntry(entry));
  const givenPaths = new Set<string>();
  for (const owner of owners) {
    const paths = listOwnedPaths(owner.fieldsV1).filter((path) => ownPaths.has(path));
    if (paths.length === 0) continue;
    const current = entries.find((entry) => isSameManager(entry, owner));
    const next = withOwnedPaths(current ?? owner, [...listOwnedPaths(current?.fieldsV1), ...paths]);
    entries = current === undefined ? [...entries, next] : entries.with(entries.indexOf(current), next);
    for (const path of paths) givenPaths.add(path);
  }
  if (entries.some(isDeployToolEntry)) return entries;
  if (givenPaths.size === 0) return managedFields;
  for (const entry of ownEntries) {
    const keptPaths = listOwnedPaths(entry.fieldsV1).filter((path) => !givenPaths.has(path));
    if (keptPaths.length > 0) entries.push(withOwnedPaths(entry, keptPaths));
  }
  return entries;
};

/** Returns null if the object already has these entries. */
export const buildManagedFieldsPatch = (
  ref: ObjectRef,
  { metadata: { managedFields = [], resourceVersion = '' } }: KubeObject,
  entries: readonly ManagedFieldsEntry[],
): WriteRequest | null => {
  if (toCanonicalJson(entries) === toCanonicalJson(managedFields)) return null;
  return JsonPatch.request(ref, [
    JsonPatch.test('/metadata/resourceVersion', resourceVersion),
    JsonPatch.add('/metadata/managedFields', entries as Json),
  ]);
};
