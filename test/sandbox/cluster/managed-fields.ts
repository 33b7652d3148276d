// Tracks `managedFields` as the API server does for a create, update or patch (k8s.io/apimachinery,
// pkg/util/managedfields/internal/fieldmanager.go, and structured-merge-diff, merge/update.go).
import type { Json, JsonObject, KubeObject } from './objects.ts';
import { isEqualAsJson, isObject } from './objects.ts';

type FieldPath = readonly string[];

interface FieldChanges {
  readonly written: FieldPath[];
  readonly removed: FieldPath[];
}

/** The keys of the lists in built-in kinds whose items have their own owners. Other lists are atomic. */
const LIST_KEYS: Readonly<Record<string, readonly string[]>> = {
  containers: ['name'],
  initContainers: ['name'],
  env: ['name'],
  volumes: ['name'],
  imagePullSecrets: ['name'],
  volumeMounts: ['mountPath'],
  ports: ['containerPort', 'port', 'protocol'],
};
const ATOMIC_MAPS = ['selector', 'podSelector', 'nodeSelector', 'roleRef', 'configMapKeyRef', 'secretKeyRef'];
/** No user applies these kinds, and they change often. To save time, they are tracked only two levels deep. */
const COARSE_KINDS = ['Pod', 'ReplicaSet', 'EndpointSlice', 'Event', 'Lease'];

const isBuiltInKind = ({ apiVersion }: KubeObject): boolean =>
  !apiVersion.includes('.') || /^(networking|rbac\.authorization)\.k8s\.io\//.test(apiVersion);

/** Returns a value's children by their path elements, or null if the value is owned as a whole. */
const readChildren = (object: KubeObject, path: FieldPath, value: Json | undefined): Map<string, Json> | null => {
  const isCoarse = path[0] === 'f:status' || COARSE_KINDS.includes(object.kind);
  if (typeof value !== 'object' || value === null || (isCoarse && path.length >= 2)) return null;
  const name = isBuiltInKind(object) ? (path.at(-1)?.slice(2) ?? '') : '';
  if (isObject(value))
    return ATOMIC_MAPS.includes(name) ? null : new Map(Object.entries(value).map(([key, item]) => [`f:${key}`, item]));
  const keys = LIST_KEYS[name];
  if (keys === undefined) return null;
  const toElement = (item: Json): string =>
    `k:${JSON.stringify(name === 'ports' && isObject(item) ? { protocol: 'TCP', ...item } : item, [...keys])}`;
  return new Map(value.map((item) => [toElement(item), item]));
};

const pickTrackedFields = (object: KubeObject | null): JsonObject => {
  const { apiVersion: _apiVersion, kind: _kind, metadata, ...content } = object ?? {};
  const maps = Object.entries({ labels: metadata?.labels, annotations: metadata?.annotations });
  return {
    ...content,
    metadata: Object.fromEntries(maps.filter(([, map]) => Object.keys(map ?? {}).length > 0)),
  } as JsonObject;
};

const compareFields = (before: KubeObject | null, after: KubeObject): FieldChanges => {
  const changes: FieldChanges = { written: [], removed: [] };
  const visit = (path: FieldPath, old: Json | undefined, next: Json | undefined): void => {
    if (isEqualAsJson(old, next)) return;
    const oldChildren = readChildren(after, path, old);
    const nextChildren = readChildren(after, path, next);
    if (next === undefined) changes.removed.push(path);
    else if (oldChildren === null || nextChildren === null) changes.written.push(path);
    for (const element of new Set([...(oldChildren?.keys() ?? []), ...(nextChildren?.keys() ?? [])]))
      visit([...path, element], oldChildren?.get(element), nextChildren?.get(element));
  };
  visit([], pickTrackedFields(before), pickTrackedFields(after));
  return changes;
};

const isEmpty = (fields: JsonObject): boolean => Object.keys(fields).length === 0;

/** In a field set, `{}` is an owned field. An owned field that has owned children has the key `.`. */
const withField = (fields: JsonObject, [element = '', ...rest]: FieldPath): JsonObject => {
  const child = fields[element];
  if (!isObject(child)) return { ...fields, [element]: rest.length === 0 ? {} : withField({}, rest) };
  if (rest.length === 0) return isEmpty(child) ? fields : { ...fields, [element]: { '.': {}, ...child } };
  return { ...fields, [element]: withField(isEmpty(child) ? { '.': {} } : child, rest) };
};

const withoutField = (fields: JsonObject, [element = '', ...rest]: FieldPath): JsonObject => {
  const child = fields[element];
  if (!isObject(child) || (isEmpty(child) && rest.length > 0)) return fields;
  const remaining = withoutField(child, rest.length === 0 ? ['.'] : rest);
  const { [element]: _child, ...others } = fields;
  if (isEmpty(remaining)) return others;
  return { ...fields, [element]: isEqualAsJson(remaining, { '.': {} }) ? {} : remaining };
};

const getFields = (entry: Json | undefined): JsonObject =>
  isObject(entry) && isObject(entry['fieldsV1']) ? entry['fieldsV1'] : {};

const isValidEntry = (entry: Json): boolean =>
  isObject(entry) &&
  (entry['operation'] === 'Apply' || entry['operation'] === 'Update') &&
  Boolean(entry['apiVersion']) &&
  entry['fieldsType'] === 'FieldsV1';

/** A request may replace the list, or reset it with `[]` or `[{}]`. An invalid list is silently ignored. */
const selectStartingEntries = (before: KubeObject, requested: readonly Json[] | undefined): readonly Json[] => {
  if (isEqualAsJson(requested, [{}])) return [];
  return requested?.every(isValidEntry) ? requested : (before.metadata.managedFields ?? []);
};

export interface FieldWrite {
  readonly manager: string;
  readonly apiVersion: string;
  readonly time: string;
  readonly subresource?: string;
}

const toEntry = (write: FieldWrite, fieldsV1: JsonObject): JsonObject => ({
  ...write,
  operation: 'Update',
  fieldsType: 'FieldsV1',
  fieldsV1,
});

/** A fixture may bring its own field managers. They keep their fields, and the creator gets the others. */
export const buildCreatedManagedFields = (object: KubeObject, write: FieldWrite): Json[] => {
  const given = object.metadata.managedFields ?? [];
  const isFree = (path: FieldPath): boolean =>
    given.every((entry) => isEqualAsJson(withoutField(getFields(entry), path), getFields(entry)));
  const fields = compareFields(null, object).written.filter(isFree).reduce(withField, {});
  return isEmpty(fields) ? given : [...given, toEntry(write, fields)];
};

/** A write takes every field that it changes from all other managers, and a manager without fields disappears. */
export const buildUpdatedManagedFields = (
  before: KubeObject,
  after: KubeObject,
  requested: readonly Json[] | undefined,
  write: FieldWrite,
): Json[] => {
  const starting = selectStartingEntries(before, write.subresource === undefined ? requested : undefined);
  // Only a server-side apply starts tracking an object that has no managers.
  if (starting.length === 0) return [];
  const { written, removed } = compareFields(before, after);
  const changed = [...written, ...removed];
  const entries = starting
    .filter(isObject)
    .map((entry): JsonObject => ({ ...entry, fieldsV1: changed.reduce(withoutField, getFields(entry)) }))
    .filter((entry) => !isEmpty(getFields(entry)));
  if (written.length === 0) return entries;
  const own = entries.find(
    ({ manager, operation, apiVersion, subresource }) =>
      manager === write.manager &&
      operation === 'Update' &&
      apiVersion === write.apiVersion &&
      subresource === write.subresource,
  );
  return [...entries.filter((entry) => entry !== own), toEntry(write, written.reduce(withField, getFields(own)))];
};

/**
 * Returns a manifest with the entry that its server-side apply would create. An applier owns its values and list items,
 * but neither the maps and lists around them nor the defaults.
 */
export const asAppliedBy = (manager: string, manifest: KubeObject): KubeObject => {
  const { written } = compareFields(null, manifest);
  const isParent = (path: FieldPath): boolean =>
    written.some((other) => other.length > path.length && path.every((element, index) => other[index] === element));
  const fieldsV1 = written.filter((path) => path.at(-1)?.startsWith('k:') || !isParent(path)).reduce(withField, {});
  const entry = { manager, operation: 'Apply', apiVersion: manifest.apiVersion, fieldsType: 'FieldsV1', fieldsV1 };
  return { ...manifest, metadata: { ...manifest.metadata, managedFields: [entry] } };
};
