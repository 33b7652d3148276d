import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Shop } from '../acceptance/shop.ts';
import type { KubeObject } from '../sandbox/cluster/objects.ts';

/** What a cluster held when a released version of the action had left it: everything but what controllers make. */
export interface Snapshot {
  readonly release: string;
  /** Epoch ms. */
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
];

/** `command: rollback` reads the previous pod template from a ReplicaSet without pods. */
const isRetiredReplicaSet = (replicaSet: KubeObject): boolean =>
  (replicaSet.spec as { replicas: number }).replicas === 0;

export const takeSnapshot = ({ cluster }: Shop, release: string): Snapshot => ({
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

export const readSnapshot = (release: string, name: string): Snapshot =>
  JSON.parse(readFileSync(join(import.meta.dirname, release, `${name}.json`), 'utf8')) as Snapshot;

const INSTANT = /(?<![\w.])1[7-9]\d{11}(?![\w.])/g;

/**
 * Puts the objects into a new cluster as if the released version had left them there a moment ago: what they say of each
 * other's uids, and when things happened, moves along.
 */
export const restoreSnapshot = async (shop: Shop, { objects, takenAt }: Snapshot): Promise<void> => {
  const uids = new Map<string, string>();
  const moved = (object: KubeObject): KubeObject => {
    const later = Date.now() - takenAt;
    const text = JSON.stringify(object).replaceAll(INSTANT, (at) => String(Number(at) + later));
    return JSON.parse([...uids].reduce((rest, [old, now]) => rest.replaceAll(old, now), text)) as KubeObject;
  };
  for (const object of objects) {
    shop.cluster.apply([moved(object)]);
    const made = shop.cluster.get(object.apiVersion, object.kind, 'shop', object.metadata.name);
    uids.set(object.metadata.uid ?? '', made?.metadata.uid ?? '');
  }
};
