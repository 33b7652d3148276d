// Decides from snapshots alone what the cluster must look like after a step. It shares no code with src/.
import { type ClusterSnapshot, LAST_APPLIED_PATH, type ObjectFields } from './snapshot.ts';

/** The snapshots around the release that a rollback undoes. */
export interface UndoneRelease {
  readonly before: ClusterSnapshot;
  readonly after: ClusterSnapshot;
  /** The part that a rollback restores. After a team's own kubectl, only stable's earlier pod template is known. */
  readonly scope: 'everything' | 'pod-template';
  /** The objects that the release added to Helm's revision. They count as new, even if they were in the cluster before. */
  readonly addedToChart?: readonly string[];
}

export interface Expectation {
  readonly objects: ClusterSnapshot;
  /** The new objects that stay, which the run must name. */
  readonly kept: readonly string[];
}

const DATA_KINDS = /^(?:PersistentVolumeClaim|StatefulSet|Secret|Topic)\//;
const WORKLOAD_KINDS = /^(?:Deployment|StatefulSet|CronJob)\//;
/** The API server assigns these fields. They never change, unless the object is created again. */
const IDENTITY_PATHS = ['metadata.uid', 'spec.clusterIP', 'spec.clusterIPs'];
const SIZE_PATHS: Readonly<Record<string, string>> = {
  PersistentVolumeClaim: 'spec.resources.requests.storage',
  StatefulSet: 'spec.replicas',
};
const NO_FIELDS: ObjectFields = new Map();

const getSizePath = (name: string): string | undefined => SIZE_PATHS[name.split('/')[0] ?? ''];

/** The StatefulSet controller creates these claims, so they are in no release. */
const isClaimOfStatefulSet = (name: string): boolean => name.startsWith('PersistentVolumeClaim/data-');

const listDifferingPaths = (a: ObjectFields, b: ObjectFields): readonly string[] =>
  [...new Set([...a.keys(), ...b.keys()])].filter((path) => a.get(path) !== b.get(path));

/** Lists the objects that a workload's pods read or mount. */
const listPodDependencies = (fields: ObjectFields): readonly string[] => {
  const names: string[] = [];
  for (const [path, json] of fields) {
    if (path.endsWith('.claimName')) names.push(`PersistentVolumeClaim/${JSON.parse(json)}`);
    if (path.endsWith('.serviceAccountName')) names.push(`ServiceAccount/${JSON.parse(json)}`);
    if (path === 'spec.serviceName') names.push(`Service/${JSON.parse(json)}`);
    if (!path.endsWith('.envFrom')) continue;
    for (const { configMapRef, secretRef } of JSON.parse(json) as Record<string, { name: string } | undefined>[])
      names.push(configMapRef ? `ConfigMap/${configMapRef.name}` : `Secret/${secretRef?.name}`);
  }
  return names;
};

const holdsData = (name: string, fields: ObjectFields): boolean =>
  DATA_KINDS.test(name) || listPodDependencies(fields).some((other) => other.startsWith('PersistentVolumeClaim/'));

/** Adds the new objects that stay: those that `isData` selects, and those that the pods of any remaining workload need. */
const addKeptObjects = (
  remaining: ClusterSnapshot,
  created: ClusterSnapshot,
  isData: (name: string, fields: ObjectFields) => boolean,
): Expectation => {
  const data = [...created].filter(([name, fields]) => isData(name, fields));
  const needed = [...remaining, ...data]
    .filter(([name]) => WORKLOAD_KINDS.test(name))
    .flatMap(([, fields]) => listPodDependencies(fields));
  const kept = [...created].filter(([name, fields]) => isData(name, fields) || needed.includes(name));
  return {
    objects: new Map([...remaining, ...kept]),
    kept: kept.map(([name]) => name).filter((name) => !isClaimOfStatefulSet(name)),
  };
};

/** A key of a ConfigMap or Secret keeps its later value. So does any other setting that existed all along, but no image. */
const isKeptEdit = (path: string, before?: string, after?: string, present?: string): boolean => {
  if (present === undefined || present === after || path === LAST_APPLIED_PATH || path.endsWith('.image')) return false;
  return path.startsWith('data.') || (before !== undefined && after !== undefined);
};

const revertChangedFields = (name: string, release: UndoneRelease, present: ObjectFields): ObjectFields => {
  const before = release.before.get(name) ?? NO_FIELDS;
  const fields = new Map(present);
  for (const path of listDifferingPaths(before, release.after.get(name) ?? NO_FIELDS)) {
    if (IDENTITY_PATHS.includes(path) || path === getSizePath(name)) continue;
    if (release.scope === 'pod-template' && !path.startsWith('spec.template.')) continue;
    const value = before.get(path);
    if (isKeptEdit(path, value, release.after.get(name)?.get(path), present.get(path))) continue;
    if (value === undefined) fields.delete(path);
    else fields.set(path, value);
  }
  // An object that keeps its larger size may keep the last-applied annotation that has this size.
  const sizePath = getSizePath(name);
  if (sizePath !== undefined && before.get(sizePath) !== present.get(sizePath)) fields.delete(LAST_APPLIED_PATH);
  return fields;
};

/** `present` is the snapshot from just before the rollback. */
export const expectAfterRollback = (release: UndoneRelease, present: ClusterSnapshot): Expectation => {
  const { before, after, scope, addedToChart = [] } = release;
  const isInScope = (name: string): boolean => scope === 'everything' || name === 'Deployment/web';
  const remaining = new Map<string, ObjectFields>();
  const created = new Map<string, ObjectFields>();
  for (const [name, fields] of present) {
    if (!isInScope(name) || !after.has(name)) remaining.set(name, fields);
    else if (before.has(name) && !addedToChart.includes(name))
      remaining.set(name, revertChangedFields(name, release, fields));
    else created.set(name, fields);
  }
  for (const [name, fields] of before)
    if (isInScope(name) && !after.has(name) && !present.has(name))
      remaining.set(name, new Map([...fields].filter(([path]) => !IDENTITY_PATHS.includes(path))));
  const wasWrittenSince = (name: string, fields: ObjectFields): boolean =>
    name.startsWith('ConfigMap/') && listDifferingPaths(fields, after.get(name) ?? NO_FIELDS).length > 0;
  return addKeptObjects(remaining, created, (name, fields) => holdsData(name, fields) || wasWrittenSince(name, fields));
};

/** `later` has the snapshots from during and after a release that was not promoted. */
export const expectAfterRejection = (before: ClusterSnapshot, later: readonly ClusterSnapshot[]): Expectation => {
  const created = new Map(later.flatMap((snapshot) => [...snapshot]).filter(([name]) => !before.has(name)));
  return addKeptObjects(before, created, holdsData);
};

const formatFieldDifference = (name: string, path: string, actual = 'absent', expected = 'absent'): string => {
  // A last-applied annotation is long, so both values are shown from just before their first difference.
  const firstDifference = [...actual].findIndex((character, index) => character !== expected[index]);
  const start = path === LAST_APPLIED_PATH ? Math.max(0, firstDifference - 40) : 0;
  const shorten = (json: string): string => json.slice(start, start + 200);
  return `${name} ${path} is ${shorten(actual)}, and should be ${shorten(expected)}`;
};

/** An identity field that is not expected may have any value. So may the last-applied annotation of sized data. */
export const listClusterDifferences = (actual: ClusterSnapshot, expected: ClusterSnapshot): readonly string[] => {
  const differences = [...actual.keys()].filter((name) => !expected.has(name)).map((name) => `${name} should be gone`);
  for (const [name, expectedFields] of expected) {
    const fields = actual.get(name);
    if (fields === undefined) {
      differences.push(`${name} is missing`);
      continue;
    }
    const openPaths = getSizePath(name) === undefined ? IDENTITY_PATHS : [...IDENTITY_PATHS, LAST_APPLIED_PATH];
    for (const path of listDifferingPaths(fields, expectedFields))
      if (expectedFields.has(path) || !openPaths.includes(path))
        differences.push(formatFieldDifference(name, path, fields.get(path), expectedFields.get(path)));
  }
  return differences;
};

/** No step may delete or replace a claim, or an object that a remaining StatefulSet needs. */
export const listLostData = (before: ClusterSnapshot, after: ClusterSnapshot): readonly string[] => {
  const needed = [...after]
    .filter(([name]) => name.startsWith('StatefulSet/'))
    .flatMap(([, fields]) => listPodDependencies(fields));
  return [...before]
    .filter(([name]) => name.startsWith('PersistentVolumeClaim/') || needed.includes(name))
    .filter(([name, fields]) => fields.get('metadata.uid') !== after.get(name)?.get('metadata.uid'))
    .map(([name]) => `${name} was deleted, though it is data or a StatefulSet needs it`);
};
