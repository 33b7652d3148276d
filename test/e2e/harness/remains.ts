import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { LAST_RELEASE } from '../../sandbox/last-release.ts';
import { at, type KubeObject } from './json.ts';
import { collectionOf } from './kinds.ts';
import { type Kube, type Path, paths } from './kube.ts';
import type { Context, Shop } from './shop.ts';

const ROLLOUT_KEY_PREFIX = 'canary-rollout.github.io/';

type PathsByKind = Readonly<Record<string, (namespace: string) => Path>>;

/** The kinds that any release may create or change. */
export const KINDS: PathsByKind = {
  Deployment: paths.deployments,
  ReplicaSet: paths.replicaSets,
  Service: paths.services,
  ConfigMap: paths.configMaps,
  Lease: paths.leases,
  Job: paths.jobs,
  Pod: paths.pods,
  HTTPRoute: paths.httpRoutes,
  GRPCRoute: paths.grpcRoutes,
  EndpointSlice: paths.endpointSlices,
};

/** The objects in a namespace at one time, keyed by `Kind/name`. */
export type Snapshot = ReadonlyMap<string, KubeObject>;

export const snapshot = async (kube: Kube, { namespace }: Shop, kinds: PathsByKind = KINDS): Promise<Snapshot> => {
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
const isOwnedByExistingObject = (object: KubeObject, before: Snapshot, after: Snapshot): boolean => {
  const [owner] = object.metadata.ownerReferences ?? [];
  if (owner === undefined) return false;
  if (before.has(`${owner.kind}/${owner.name}`)) return true;
  const parent = after.get(`${owner.kind}/${owner.name}`);
  return parent !== undefined && isOwnedByExistingObject(parent, before, after);
};

/**
 * A Deployment prunes its old ReplicaSets (`revisionHistoryLimit`, 10 by default), so those do not count as missing.
 */
const isOwnedByLiveDeployment = ({ metadata: { ownerReferences = [] } }: KubeObject, after: Snapshot): boolean =>
  ownerReferences.some(({ kind, name }) => kind === 'Deployment' && after.has(`${kind}/${name}`));

const listRolloutMetadataKeys = (object: KubeObject): readonly string[] =>
  Object.keys({ ...object.metadata.labels, ...object.metadata.annotations }).filter(
    (key) => key.startsWith(ROLLOUT_KEY_PREFIX) && key !== LAST_RELEASE,
  );

/** Describes new objects, missing objects, and leftover rollout labels and annotations. Empty if there are none. */
export const differences = (before: Snapshot, after: Snapshot): readonly string[] => {
  const added = [...after]
    .filter(([name, object]) => !before.has(name) && !isOwnedByExistingObject(object, before, after))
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
  return [...added, ...gone.map((name) => `lost ${name}`), ...leftoverKeys];
};

/** Asserts that the rollout left nothing behind. Only garbage-collected objects get time (20 s) to disappear. */
export const claimNothingLeft = async (
  { kube, claims }: Context,
  shop: Shop,
  before: Snapshot,
  description: string,
  kinds: PathsByKind = KINDS,
): Promise<void> => {
  const initialDifferences = differences(before, await snapshot(kube, shop, kinds));
  const garbageCollected = initialDifferences.flatMap(
    (text) => /^new ((?:ReplicaSet|Pod|EndpointSlice)\/.+)/.exec(text)?.[1] ?? [],
  );
  // The labels and annotations of garbage-collected objects disappear with them.
  const immediateLeftovers = initialDifferences.filter(
    (text) => !garbageCollected.some((name) => text.endsWith(` ${name}`)),
  );
  let finalDifferences = differences(before, await snapshot(kube, shop, kinds));
  for (let tries = 0; tries < 40 && finalDifferences.length > 0; tries += 1) {
    await sleep(500);
    finalDifferences = differences(before, await snapshot(kube, shop, kinds));
  }
  const leftovers = [...new Set([...immediateLeftovers, ...finalDifferences])];
  claims.claim(
    `${description}: nothing is left behind`,
    leftovers.length === 0,
    leftovers.length === 0 ? 'nothing' : leftovers,
  );
};

/** Asserts that an object's spec, labels and annotations are the same as in the snapshot. */
export const claimUntouched = async (
  { kube, claims }: Context,
  shop: Shop,
  before: Snapshot,
  name: string,
): Promise<void> => {
  const [kind = '', objectName = ''] = name.split('/');
  const original = before.get(name);
  const current = await kube.get(`${collectionOf(kind, shop.namespace)}/${objectName}`);
  const fields = ['spec', 'labels', 'annotations'] as const;
  const getField = (object: KubeObject | undefined, field: (typeof fields)[number]): unknown =>
    field === 'spec' ? object?.spec : (at(object, 'metadata', field) ?? {});
  const changed = fields.filter((field) => !isDeepStrictEqual(getField(original, field), getField(current, field)));
  claims.claim(
    `${name} is what it was`,
    changed.length === 0,
    changed.length === 0
      ? 'deep-equal spec, labels and annotations'
      : changed.map((field) => ({ field, was: getField(original, field), is: getField(current, field) })),
  );
};
