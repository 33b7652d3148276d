import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Shop } from '../acceptance/harness/shop.ts';
import type { KubeObject } from '../sandbox/cluster/objects.ts';

/** The objects that a released version of the action left in a cluster, without those that controllers recreate. */
export interface ReleasedSnapshot {
  readonly release: string;
  /** The time of the snapshot, in epoch ms. */
  readonly takenAt: number;
  readonly objects: readonly KubeObject[];
}

const KINDS: readonly (readonly [apiVersion: string, kind: string])[] = [
  ['v1', 'Service'],
  ['apps/v1', 'Deployment'],
  ['gateway.networking.k8s.io/v1', 'HTTPRoute'],
  ['networking.k8s.io/v1', 'Ingress'],
  ['v1', 'ConfigMap'],
  ['v1', 'Secret'],
  ['coordination.k8s.io/v1', 'Lease'],
  ['flagger.app/v1beta1', 'Canary'],
];

/** `command: rollback` reads the previous pod template from a ReplicaSet without pods. */
const isRetiredReplicaSet = (replicaSet: KubeObject): boolean =>
  (replicaSet.spec as { replicas: number }).replicas === 0;

export const takeReleasedSnapshot = ({ cluster }: Shop, release: string): ReleasedSnapshot => ({
  release,
  takenAt: Date.now(),
  objects: KINDS.flatMap(([apiVersion, kind]) => cluster.list(apiVersion, kind, 'shop'))
    .concat(cluster.list('apps/v1', 'ReplicaSet', 'shop').filter(isRetiredReplicaSet))
    .filter(({ metadata }) => metadata.name !== 'kube-root-ca.crt')
    .map(({ status: _status, ...object }) => {
      const { managedFields: _fields, ...metadata } = object.metadata;
      return { ...object, metadata };
    }),
});

export const readReleasedSnapshot = (release: string, name: string): ReleasedSnapshot =>
  JSON.parse(readFileSync(join(import.meta.dirname, release, `${name}.json`), 'utf8')) as ReleasedSnapshot;

/** Lists the snapshots of all releases, each with a name such as `1.2.0/paused-at-20`. Other files are left out. */
export const listReleasedSnapshots = (): readonly (ReleasedSnapshot & { readonly name: string })[] =>
  globSync('*/*.json', { cwd: import.meta.dirname })
    .map((file) => {
      const [release = '', name = ''] = file.replace(/\.json$/, '').split(/[\\/]/);
      return { ...readReleasedSnapshot(release, name), name: `${release}/${name}` };
    })
    .filter((content) => 'takenAt' in content);

const EPOCH_MS_PATTERN = /(?<![\w.])1[7-9]\d{11}(?![\w.])/g;

export const shiftTimesToPresent = (text: string, takenAt: number): string =>
  text.replaceAll(EPOCH_MS_PATTERN, (at) => String(Number(at) + Date.now() - takenAt));

/**
 * Restores a snapshot into a new cluster, as if the released version had just left it there. Timestamps are shifted to
 * the present, and uid references are updated.
 */
export const restoreReleasedSnapshot = async (shop: Shop, { objects, takenAt }: ReleasedSnapshot): Promise<void> => {
  const uids = new Map<string, string>();
  const rewriteTimesAndUids = (object: KubeObject): KubeObject => {
    const text = shiftTimesToPresent(JSON.stringify(object), takenAt);
    return JSON.parse(
      [...uids].reduce((rest, [oldUid, newUid]) => rest.replaceAll(oldUid, newUid), text),
    ) as KubeObject;
  };
  for (const object of objects) {
    shop.cluster.apply([rewriteTimesAndUids(object)]);
    const created = shop.cluster.get(object.apiVersion, object.kind, 'shop', object.metadata.name);
    uids.set(object.metadata.uid ?? '', created?.metadata.uid ?? '');
  }
};
