import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { isReleaseHistory, LAST_RELEASE_KEY } from '../../sandbox/last-release.ts';
import { getValueAtPath, type KubeObject } from './json.ts';
import { getCollectionPath } from './kinds.ts';
import { type ApiPath, apiPaths, type E2eKubeClient } from './kube.ts';
import type { E2eShop, SuiteContext } from './shop.ts';

const ROLLOUT_KEY_PREFIX = 'canary-rollout.github.io/';

type PathsByKind = Readonly<Record<string, (namespace: string) => ApiPath>>;

/** The kinds that any release may create or change. */
export const SNAPSHOT_KINDS: PathsByKind = {
  Deployment: apiPaths.deployments,
  ReplicaSet: apiPaths.replicaSets,
  Service: apiPaths.services,
  ConfigMap: apiPaths.configMaps,
  Lease: apiPaths.leases,
  Job: apiPaths.jobs,
  Pod: apiPaths.pods,
  HTTPRoute: apiPaths.httpRoutes,
  GRPCRoute: apiPaths.grpcRoutes,
  EndpointSlice: apiPaths.endpointSlices,
};

/** The objects in a namespace at one time, keyed by `Kind/name`. */
export type NamespaceSnapshot = ReadonlyMap<string, KubeObject>;

export const takeNamespaceSnapshot = async (
  kube: E2eKubeClient,
  { namespace }: E2eShop,
  kinds: PathsByKind = SNAPSHOT_KINDS,
): Promise<NamespaceSnapshot> => {
  const lists = await Promise.all(
    Object.entries(kinds).map(async ([kind, path]) => {
      const objects = await kube.list(path(namespace));
      return objects.map((object) => [`${kind}/${object.metadata.name}`, object] as const);
    }),
  );
  return new Map(lists.flat());
};

/**
 * Follows owner references, because Pods, EndpointSlices and ReplicaSets of existing objects come and go. Their names
 * may be truncated, so they do not identify the owner.
 */
const isOwnedByExistingObject = (object: KubeObject, before: NamespaceSnapshot, after: NamespaceSnapshot): boolean => {
  const [owner] = object.metadata.ownerReferences ?? [];
  if (owner === undefined) return false;
  if (before.has(`${owner.kind}/${owner.name}`)) return true;
  const parent = after.get(`${owner.kind}/${owner.name}`);
  return parent !== undefined && isOwnedByExistingObject(parent, before, after);
};

/**
 * A Deployment prunes its old ReplicaSets (`revisionHistoryLimit`, 10 by default), so those do not count as missing.
 */
const isOwnedByLiveDeployment = (
  { metadata: { ownerReferences = [] } }: KubeObject,
  after: NamespaceSnapshot,
): boolean => ownerReferences.some(({ kind, name }) => kind === 'Deployment' && after.has(`${kind}/${name}`));

const listRolloutMetadataKeys = (object: KubeObject): readonly string[] =>
  Object.keys({ ...object.metadata.labels, ...object.metadata.annotations }).filter(
    (key) => key.startsWith(ROLLOUT_KEY_PREFIX) && key !== LAST_RELEASE_KEY && !isReleaseHistory(object),
  );

/** Describes new objects, missing objects, and leftover rollout labels and annotations. Empty if there are none. */
export const listSnapshotDifferences = (before: NamespaceSnapshot, after: NamespaceSnapshot): readonly string[] => {
  const added = [...after]
    .filter(
      ([name, object]) =>
        !before.has(name) && !isReleaseHistory(object) && !isOwnedByExistingObject(object, before, after),
    )
    .map(([name]) => `new ${name}`);
  const gone = [...before]
    .filter(
      ([name, object]) =>
        !after.has(name) && !/^(Pod|EndpointSlice)\//.test(name) && !isOwnedByLiveDeployment(object, after),
    )
    .map(([name]) => name);
  const leftoverKeys = [...after].flatMap(([name, object]) =>
    listRolloutMetadataKeys(object).map((key) => `${key} on ${name}`),
  );
  return [...added, ...gone.map((name) => `missing ${name}`), ...leftoverKeys];
};

/** Asserts that the rollout left nothing behind. Only garbage-collected objects get time (20 s) to disappear. */
export const expectNoLeftoverObjects = async (
  { kube, claims }: SuiteContext,
  shop: E2eShop,
  before: NamespaceSnapshot,
  description: string,
  kinds: PathsByKind = SNAPSHOT_KINDS,
): Promise<void> => {
  const initialDifferences = listSnapshotDifferences(before, await takeNamespaceSnapshot(kube, shop, kinds));
  const garbageCollected = initialDifferences.flatMap(
    (text) => /^new ((?:ReplicaSet|Pod|EndpointSlice)\/.+)/.exec(text)?.[1] ?? [],
  );
  // The labels and annotations of garbage-collected objects disappear with them.
  const immediateLeftovers = initialDifferences.filter(
    (text) => !garbageCollected.some((name) => text.endsWith(` ${name}`)),
  );
  let finalDifferences = listSnapshotDifferences(before, await takeNamespaceSnapshot(kube, shop, kinds));
  for (let tries = 0; tries < 40 && finalDifferences.length > 0; tries += 1) {
    await sleep(500);
    finalDifferences = listSnapshotDifferences(before, await takeNamespaceSnapshot(kube, shop, kinds));
  }
  const leftovers = [...new Set([...immediateLeftovers, ...finalDifferences])];
  claims.claim(
    `${description}: no leftover objects, labels or annotations`,
    leftovers.length === 0,
    leftovers.length === 0 ? 'nothing' : leftovers,
  );
};

/** Asserts that an object's spec, labels and annotations are the same as in the snapshot. */
export const expectObjectUnchanged = async (
  { kube, claims }: SuiteContext,
  shop: E2eShop,
  before: NamespaceSnapshot,
  name: string,
): Promise<void> => {
  const [kind = '', objectName = ''] = name.split('/');
  const original = before.get(name);
  const current = await kube.get(`${getCollectionPath(kind, shop.namespace)}/${objectName}`);
  const fields = ['spec', 'labels', 'annotations'] as const;
  const getField = (object: KubeObject | undefined, field: (typeof fields)[number]): unknown =>
    field === 'spec' ? object?.spec : (getValueAtPath(object, 'metadata', field) ?? {});
  const changed = fields.filter((field) => !isDeepStrictEqual(getField(original, field), getField(current, field)));
  claims.claim(
    `${name} is unchanged`,
    changed.length === 0,
    changed.length === 0
      ? 'deep-equal spec, labels and annotations'
      : changed.map((field) => ({ field, was: getField(original, field), is: getField(current, field) })),
  );
};
