// An object that was applied server-side has no last-applied annotation. Its `managedFields` tell instead which fields
// came from the files: https://kubernetes.io/docs/reference/using-api/server-side-apply/#field-management
import { isOwnFieldsEntry } from '../../../base/kube/field-owners.ts';
import type { KubeObject, ManagedFieldsEntry } from '../../../base/kube/objects.ts';
import {
  asArray,
  asRecord,
  getOwnValue,
  isRecord,
  parseJson,
  parseJsonObject,
  type UnknownRecord,
} from '../../../base/util/shape.ts';
import type { Json } from '../../../base/util/units.ts';

/** The default field manager of `kubectl apply --server-side`. */
export const KUBECTL_APPLY_MANAGER = 'kubectl';

/** The `fieldsV1` trees of one value: that of the manager who applied the files, and those of its other owners. */
interface Ownership {
  readonly appliedFields: UnknownRecord;
  readonly otherManagerFields: readonly UnknownRecord[];
}

/** A list item is named by its key fields, as in `k:{"name":"app"}`, or by its value, as in `v:"a"`. */
const isNamedByPathElement = (item: unknown, element: string): boolean => {
  if (element.startsWith('v:')) return parseJson(element.slice(2)) === item;
  if (!element.startsWith('k:')) return false;
  // A port's key includes its protocol, which manifests usually leave to the default.
  const fields: UnknownRecord = { protocol: 'TCP', ...asRecord(item) };
  return Object.entries(parseJsonObject(element.slice(2))).every(([key, value]) => fields[key] === value);
};

/** Returns a field or list item without its dropped parts, or undefined if all of it is dropped. */
const pruneChild = (live: unknown, desired: unknown, parent: Ownership, element: string): unknown => {
  const appliedFields = parent.appliedFields[element];
  if (!isRecord(appliedFields)) return live;
  const otherManagerFields = parent.otherManagerFields.map((fields) => fields[element]).filter(isRecord);
  if (otherManagerFields.length === 0 && desired === undefined) return undefined;
  // An atomic map, such as a `nodeSelector`, is owned as a whole and has no entries for its keys.
  const isAtomicMap = Object.keys(appliedFields).length === 0 && Object.keys(asRecord(desired)).length > 0;
  if (otherManagerFields.length === 0 && isAtomicMap) return desired;
  return pruneValue(live, desired, { appliedFields, otherManagerFields });
};

const pruneValue = (live: unknown, desired: unknown, ownership: Ownership): unknown => {
  if (isRecord(live)) {
    const entries = Object.entries(live).map(([key, value]) => [
      key,
      pruneChild(value, getOwnValue(asRecord(desired), key), ownership, `f:${key}`),
    ]);
    return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
  }
  if (!Array.isArray(live)) return live;
  const pruneItem = (item: unknown): unknown => {
    const element = Object.keys(ownership.appliedFields).find((candidate) => isNamedByPathElement(item, candidate));
    if (element === undefined) return item;
    const desiredItem = asArray(desired).find((candidate) => isNamedByPathElement(candidate, element));
    const isItemShared = ownership.otherManagerFields.some((fields) => '.' in asRecord(fields[element]));
    // Kubernetes removes a dropped item even if another manager has set one of its fields.
    if (desiredItem === undefined && isRecord(item) && !isItemShared) return undefined;
    return pruneChild(item, desiredItem, ownership, element);
  };
  return live.map(pruneItem).filter((item) => item !== undefined);
};

export const listApplyManagers = ({ metadata }: KubeObject): readonly string[] =>
  (metadata.managedFields ?? [])
    .filter(({ operation }) => operation === 'Apply')
    .flatMap(({ manager }) => manager ?? []);

/** Removes the fields that only this manager has applied, and that the manifest no longer has. */
export const withoutDroppedFields = (live: KubeObject, desired: KubeObject, manager: string): KubeObject => {
  const entries = live.metadata.managedFields ?? [];
  const appliedEntry = entries.find((entry) => entry.manager === manager && entry.operation === 'Apply');
  if (appliedEntry === undefined) return live;
  const { 'f:status': _status, ...appliedFields } = asRecord(appliedEntry.fieldsV1);
  const otherManagerFields = entries
    .filter((entry) => entry !== appliedEntry)
    .map(({ fieldsV1 }) => asRecord(fieldsV1));
  return pruneValue(live, desired, { appliedFields, otherManagerFields }) as KubeObject;
};

/** Removes the parts of a pod template or of config that only these managers have set, and that the manifest lacks. */
export const withoutDroppedPodSettings = (live: KubeObject, desired: KubeObject, managers: RegExp): KubeObject => {
  const { own = [], others = [] } = Object.groupBy(live.metadata.managedFields ?? [], ({ manager = '' }) =>
    managers.test(manager) ? 'own' : 'others',
  );
  const otherManagerFields = others.map(({ fieldsV1 }) => asRecord(fieldsV1));
  let pruned: unknown = live;
  for (const entry of own) {
    const fields = asRecord(entry.fieldsV1);
    const appliedFields = {
      'f:data': fields['f:data'],
      'f:binaryData': fields['f:binaryData'],
      'f:spec': { 'f:template': asRecord(fields['f:spec'])['f:template'] },
    };
    pruned = pruneValue(pruned, { spec: {}, ...desired }, { appliedFields, otherManagerFields });
  }
  return pruned as KubeObject;
};

/**
 * Returns entries that name `kubectl apply --server-side` as the owner of all the action's fields, so that it removes
 * those that the files later drop. kubectl does the same with its own client-side fields (`UpgradeManagedFields` in
 * client-go's util/csaupgrade/upgrade.go).
 */
export const listOwnFieldsAsKubectl = ({ metadata }: KubeObject): readonly ManagedFieldsEntry[] =>
  (metadata.managedFields ?? []).filter(isOwnFieldsEntry).map((entry) => {
    // `replicas` is left without an owner, because an apply that omits it would otherwise scale the workload to 1.
    const { 'f:spec': spec, ...fields } = asRecord(entry.fieldsV1);
    const { 'f:replicas': _replicas, ...otherSpec } = asRecord(spec);
    const fieldsV1 = Object.keys(otherSpec).length === 0 ? fields : { ...fields, 'f:spec': otherSpec };
    return { ...entry, manager: KUBECTL_APPLY_MANAGER, operation: 'Apply', fieldsV1: fieldsV1 as Json };
  });
