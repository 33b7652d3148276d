// Implements the three-way merge of client-side `kubectl apply`. End-to-end tests on a real node compare its results
// with `kubectl diff`.
// https://kubernetes.io/docs/tasks/manage-kubernetes-objects/declarative-config/#merge-patch-calculation
import { getApiGroup, type KubeObject } from '../../../base/kube/objects.ts';
import { asArray, asRecord, isRecord, toCanonicalJson, type UnknownRecord } from '../../../base/util/shape.ts';

/** The `patchMergeKey` of each built-in list that is merged, keyed by field name. All other lists are replaced. */
const MERGE_KEYS: ReadonlyMap<string, string> = new Map([
  ...['containers', 'initContainers', 'env', 'volumes', 'imagePullSecrets'].map((list) => [list, 'name'] as const),
  ...['resourceClaims', 'schedulingGates', 'secrets', 'webhooks'].map((list) => [list, 'name'] as const),
  ['volumeMounts', 'mountPath'],
  ['volumeDevices', 'devicePath'],
  ['hostAliases', 'ip'],
  ['topologySpreadConstraints', 'topologyKey'],
  ['ownerReferences', 'uid'],
]);

/** Only built-in kinds merge lists by key. Custom resources get a JSON merge patch, which replaces every list. */
const isBuiltInKind = (object: KubeObject): boolean =>
  /^(?:|apps|batch|autoscaling|policy|(?:networking|rbac\.authorization|admissionregistration)\.k8s\.io)$/.test(
    getApiGroup(object),
  );

export interface MergePosition {
  /** The object's kind if its lists are merged by key, and otherwise null. */
  readonly kind: string | null;
  readonly path: readonly string[];
}

export const getRootMergePosition = (object: KubeObject): MergePosition => ({
  kind: isBuiltInKind(object) ? object.kind : null,
  path: [],
});

export const findPatchMergeKey = ({ kind, path }: MergePosition): string | undefined => {
  if (kind === null) return undefined;
  if (path.at(-1) !== 'ports') return MERGE_KEYS.get(path.at(-1) ?? '');
  if (kind === 'Service') return 'port';
  return /ontainers$/.test(path.at(-2) ?? '') ? 'containerPort' : undefined;
};

/**
 * Indexes a list's items by their merge key. A key can repeat, for example if one port is listed for both TCP and UDP,
 * so a repeated key gets a suffix and no item is lost.
 */
export const indexListByMergeKey = (list: unknown, key: string | null): ReadonlyMap<string, unknown> => {
  const items = new Map<string, unknown>();
  for (const item of asArray(list)) {
    let id = toCanonicalJson(key === null ? item : asRecord(item)[key]);
    while (items.has(id)) id += '+';
    items.set(id, item);
  }
  return items;
};

/** List items that another client added to the live object keep their position. */
const mergeListByKey = (
  lastApplied: unknown,
  desired: unknown,
  live: unknown,
  key: string | null,
  position: MergePosition,
): unknown => {
  const lastAppliedItems = indexListByMergeKey(lastApplied, key);
  const desiredItems = indexListByMergeKey(desired, key);
  const liveItems = indexListByMergeKey(live, key);
  const mergedItems = [...desiredItems].map(([id, item]) =>
    threeWayMergeValue(lastAppliedItems.get(id), item, liveItems.get(id), position),
  );
  for (const [index, [id, item]] of [...liveItems].entries())
    if (!desiredItems.has(id) && !lastAppliedItems.has(id)) mergedItems.splice(index, 0, item);
  return mergedItems;
};

/**
 * Fields with `patchStrategy: retainKeys` hold mutually exclusive alternatives, so only the keys in the manifest are
 * kept.
 */
const hasRetainKeysStrategy = ({ kind, path }: MergePosition): boolean =>
  kind !== null && (path.at(-1) === 'volumes' || (kind === 'Deployment' && path.join('.') === 'spec.strategy'));

const threeWayMergeFields = (
  lastApplied: UnknownRecord,
  desired: UnknownRecord,
  live: UnknownRecord,
  position: MergePosition,
): UnknownRecord => {
  const shouldKeepKey = (key: string): boolean =>
    Object.hasOwn(desired, key)
      ? desired[key] !== null
      : !Object.hasOwn(lastApplied, key) && !hasRetainKeysStrategy(position);
  const keys = [...new Set([...Object.keys(live), ...Object.keys(desired)])].filter(shouldKeepKey);
  const mergeFieldValue = (key: string): unknown =>
    Object.hasOwn(desired, key)
      ? threeWayMergeValue(lastApplied[key], desired[key], live[key], { ...position, path: [...position.path, key] })
      : live[key];
  return Object.fromEntries(keys.map((key) => [key, mergeFieldValue(key)]));
};

const threeWayMergeValue = (
  lastApplied: unknown,
  desired: unknown,
  live: unknown,
  position: MergePosition,
): unknown => {
  if (isRecord(desired)) {
    // For an empty `strategy: {}`, kubectl sends no patch, so the live value stays.
    if (Object.keys(desired).length === 0 && hasRetainKeysStrategy(position)) return live ?? desired;
    return threeWayMergeFields(asRecord(lastApplied), desired, asRecord(live), position);
  }
  if (!Array.isArray(desired)) return desired;
  if (position.kind !== null && position.path.join('.') === 'metadata.finalizers')
    return mergeListByKey(lastApplied, desired, live, null, position);
  const key = findPatchMergeKey(position);
  return key === undefined ? desired : mergeListByKey(lastApplied, desired, live, key, position);
};

const SERVER_METADATA = ['creationTimestamp', 'generation', 'managedFields', 'resourceVersion', 'selfLink', 'uid'];

/** Removes `status` and the metadata fields that only the API server writes. */
export const withoutServerSetFields = ({ status: _status, metadata, ...rest }: UnknownRecord): UnknownRecord => ({
  ...rest,
  metadata: Object.fromEntries(Object.entries(asRecord(metadata)).filter(([key]) => !SERVER_METADATA.includes(key))),
});

/**
 * Returns `live` with the fields of `desired` applied, and without the fields that are in `lastApplied` but not in
 * `desired`.
 */
export const threeWayMerge = (lastApplied: UnknownRecord, desired: KubeObject, live: KubeObject): KubeObject =>
  threeWayMergeFields(
    withoutServerSetFields(lastApplied),
    withoutServerSetFields(desired),
    live,
    getRootMergePosition(desired),
  ) as KubeObject;

/**
 * Helm adds its own labels and annotations to each object, so an empty `annotations:` in a template does not remove
 * the whole map, as it does with kubectl (`setMetadataVisitor` in Helm's pkg/action/validate.go).
 */
export const simulateHelmUpgrade = (installed: UnknownRecord, desired: KubeObject, live: KubeObject): KubeObject => {
  const metadata = { ...desired.metadata };
  for (const key of ['labels', 'annotations'] as const) if (live.metadata[key] !== undefined) metadata[key] ??= {};
  return threeWayMerge(installed, { ...desired, metadata }, live);
};

const MERGE_KEY_NAMES: ReadonlySet<string> = new Set([...MERGE_KEYS.values(), 'port', 'containerPort']);

/**
 * Reduces an object to its field names: every value becomes 0, except the merge keys of list items, such as `name`. As
 * `lastApplied` in a three-way merge, the result removes the same fields as the full object would.
 */
export const reduceObjectToFieldNames = (value: unknown, isListItem = false): unknown => {
  if (Array.isArray(value)) return value.map((item) => reduceObjectToFieldNames(item, true));
  if (!isRecord(value)) return 0;
  const entries = Object.entries(value);
  return Object.fromEntries(
    entries.map(([key, child]) => [
      key,
      isListItem && MERGE_KEY_NAMES.has(key) ? child : reduceObjectToFieldNames(child),
    ]),
  );
};

/** Computes the JSON merge patch (RFC 7386) from one object to another. The patch is empty if they are equal. */
export const computeJsonMergePatch = (from: UnknownRecord, to: UnknownRecord): UnknownRecord => {
  const changes = new Map<string, unknown>();
  for (const key of new Set([...Object.keys(from), ...Object.keys(to)])) {
    const before = from[key];
    const after = to[key];
    if (toCanonicalJson(before) === toCanonicalJson(after)) continue;
    if (isRecord(before) && isRecord(after)) changes.set(key, computeJsonMergePatch(before, after));
    else changes.set(key, after ?? null);
  }
  return Object.fromEntries(changes);
};
