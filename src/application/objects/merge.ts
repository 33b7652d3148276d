// The three-way merge of client-side `kubectl apply`:
// https://kubernetes.io/docs/tasks/manage-kubernetes-objects/declarative-config/#merge-patch-calculation
// The real-node cases compare its results with `kubectl diff`.
import { groupOf, type KubeObject } from '../../kube/objects/objects.ts';
import { canonical, type Fields, fieldsOf, isFields, listOf } from '../../util/shape.ts';

/** `patchMergeKey` of the built-in lists that are merged, by field name. All other lists are replaced. */
const MERGE_KEYS: ReadonlyMap<string, string> = new Map([
  ...['containers', 'initContainers', 'env', 'volumes', 'imagePullSecrets'].map((list) => [list, 'name'] as const),
  ...['resourceClaims', 'schedulingGates', 'secrets', 'webhooks'].map((list) => [list, 'name'] as const),
  ['volumeMounts', 'mountPath'],
  ['volumeDevices', 'devicePath'],
  ['hostAliases', 'ip'],
  ['topologySpreadConstraints', 'topologyKey'],
  ['ownerReferences', 'uid'],
]);

/** Custom resources get a JSON merge patch, which replaces every list. */
const isBuiltIn = (object: KubeObject): boolean =>
  /^(?:|apps|batch|autoscaling|policy|(?:networking|rbac\.authorization|admissionregistration)\.k8s\.io)$/.test(
    groupOf(object),
  );

interface Position {
  /** The object's kind if its lists are merged by key, else null. */
  readonly kind: string | null;
  readonly path: readonly string[];
}

const mergeKeyOf = ({ kind, path }: Position): string | undefined => {
  if (kind === null) return undefined;
  if (path.at(-1) !== 'ports') return MERGE_KEYS.get(path.at(-1) ?? '');
  return kind === 'Service' ? 'port' : /ontainers$/.test(path.at(-2) ?? '') ? 'containerPort' : undefined;
};

/** A key may repeat: one port for TCP and for UDP. */
const byKey = (list: unknown, key: string | null): ReadonlyMap<string, unknown> => {
  const items = new Map<string, unknown>();
  for (const item of listOf(list)) {
    let id = canonical(key === null ? item : fieldsOf(item)[key]);
    while (items.has(id)) id += '+';
    items.set(id, item);
  }
  return items;
};

/** Items that somebody else added keep their position. */
const mergeList = (last: unknown, desired: unknown, live: unknown, key: string | null, at: Position): unknown => {
  const [before, wanted, found] = [byKey(last, key), byKey(desired, key), byKey(live, key)];
  const merged = [...wanted].map(([id, item]) => mergeValue(before.get(id), item, found.get(id), at));
  for (const [index, [id, item]] of [...found].entries())
    if (!wanted.has(id) && !before.has(id)) merged.splice(index, 0, item);
  return merged;
};

/** `patchStrategy: retainKeys`: these choose between alternatives, so only the keys in the file stay. */
const retainsKeys = ({ kind, path }: Position): boolean =>
  kind !== null && (path.at(-1) === 'volumes' || (kind === 'Deployment' && path.join('.') === 'spec.strategy'));

const mergeFields = (last: Fields, desired: Fields, live: Fields, at: Position): Fields => {
  const isKept = (key: string): boolean =>
    Object.hasOwn(desired, key) ? desired[key] !== null : !Object.hasOwn(last, key) && !retainsKeys(at);
  const keys = [...new Set([...Object.keys(live), ...Object.keys(desired)])].filter(isKept);
  const merged = (key: string): unknown =>
    Object.hasOwn(desired, key)
      ? mergeValue(last[key], desired[key], live[key], { ...at, path: [...at.path, key] })
      : live[key];
  return Object.fromEntries(keys.map((key) => [key, merged(key)]));
};

const mergeValue = (last: unknown, desired: unknown, live: unknown, at: Position): unknown => {
  if (isFields(desired)) {
    // An empty `strategy: {}` sends no patch at all.
    if (Object.keys(desired).length === 0 && retainsKeys(at)) return live ?? desired;
    return mergeFields(fieldsOf(last), desired, fieldsOf(live), at);
  }
  if (!Array.isArray(desired)) return desired;
  if (at.kind !== null && at.path.join('.') === 'metadata.finalizers') return mergeList(last, desired, live, null, at);
  const key = mergeKeyOf(at);
  return key === undefined ? desired : mergeList(last, desired, live, key, at);
};

const SET_BY_SERVER = ['creationTimestamp', 'generation', 'managedFields', 'resourceVersion', 'selfLink', 'uid'];

/** Without the fields that only the API server writes. */
export const writable = ({ status: _status, metadata, ...rest }: Fields): Fields => ({
  ...rest,
  metadata: Object.fromEntries(Object.entries(fieldsOf(metadata)).filter(([key]) => !SET_BY_SERVER.includes(key))),
});

/** `live` with the fields of `desired`, and without those that only `last` has. */
export const threeWayMerge = (last: Fields, desired: KubeObject, live: KubeObject): KubeObject =>
  mergeFields(writable(last), writable(desired), live, {
    kind: isBuiltIn(desired) ? desired.kind : null,
    path: [],
  }) as KubeObject;

const MERGE_KEY_NAMES: ReadonlySet<string> = new Set([...MERGE_KEYS.values(), 'port', 'containerPort']);

/** The keys of a value without their values. As `last`, this removes the same fields in a merge as the value itself. */
export const withoutValues = (value: unknown, isListItem = false): unknown => {
  if (Array.isArray(value)) return value.map((item) => withoutValues(item, true));
  if (!isFields(value)) return 0;
  const entries = Object.entries(value);
  return Object.fromEntries(
    entries.map(([key, child]) => [key, isListItem && MERGE_KEY_NAMES.has(key) ? child : withoutValues(child)]),
  );
};

/** The JSON merge patch (RFC 7386) from one object to another; empty if they are equal. */
export const mergePatch = (from: Fields, to: Fields): Fields =>
  Object.fromEntries(
    [...new Set([...Object.keys(from), ...Object.keys(to)])].flatMap((key) => {
      const [before, after] = [from[key], to[key]];
      if (canonical(before) === canonical(after)) return [];
      return [[key, isFields(before) && isFields(after) ? mergePatch(before, after) : (after ?? null)]];
    }),
  );
