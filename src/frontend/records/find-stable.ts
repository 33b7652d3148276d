import { systemClock } from '../../adapters/clock.ts';
import { CONTROLLERS } from '../../external/controllers/index.ts';
import { controllerFor, type Listed, listControllers, ownerIn, poll } from '../../external/observe.ts';
import { DEPLOYMENT, type KubeObject, objectRef } from '../../kube/objects/objects.ts';
import type { CallResult, Cluster } from '../../ports/cluster.ts';

export type FindStable = (namespace: string, name: string) => Promise<CallResult<KubeObject>>;

/**
 * The Deployment or ReplicaSet of stable's pods. Under a controller that is not the Deployment of the name, which keeps a
 * version that was rolled back.
 */
export const stableFinder = (cluster: Cluster, signal: AbortSignal): FindStable => {
  const deps = { cluster, controllers: CONTROLLERS, clock: systemClock, cancelled: signal };
  const lists = new Map<string, Promise<Listed>>();
  return async (namespace, name) => {
    const listing = lists.get(namespace) ?? listControllers(deps, namespace);
    lists.set(namespace, listing);
    const { snapshots, unread } = await listing;
    const matching = await controllerFor(deps, snapshots, name);
    const trouble = unread.find(({ problem }) => problem.kind !== 'forbidden')?.problem;
    if (matching === null) return trouble ?? cluster.read(objectRef(DEPLOYMENT, namespace, name), signal);
    const snapshot = await poll(deps, matching);
    if (snapshot.kind !== 'ok') return snapshot;
    const owner = ownerIn(snapshot.value, 'stable');
    return owner === null
      ? { kind: 'missing', message: `${matching.controller.title} names no stable version` }
      : { kind: 'ok', value: owner };
  };
};
