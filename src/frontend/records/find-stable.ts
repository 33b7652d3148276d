import { systemClock } from '../../adapters/clock.ts';
import { CONTROLLERS } from '../../external/controllers/index.ts';
import { controllerFor, type Listed, listControllers, ownerIn, poll } from '../../external/observe.ts';
import { DEPLOYMENT, type KubeObject, objectRef } from '../../kube/objects/objects.ts';
import type { CallResult, Cluster } from '../../ports/cluster.ts';

export type FindStable = (namespace: string, name: string) => Promise<CallResult<KubeObject>>;

/**
 * Returns a function that finds the Deployment or ReplicaSet that owns stable's pods. Under Flagger or Argo Rollouts
 * this is not the named Deployment, which may still specify a version that was rolled back.
 */
export const stableFinder = (cluster: Cluster, signal: AbortSignal): FindStable => {
  const deps = { cluster, controllers: CONTROLLERS, clock: systemClock, cancelled: signal };
  const listingsByNamespace = new Map<string, Promise<Listed>>();
  return async (namespace, name) => {
    const listing = listingsByNamespace.get(namespace) ?? listControllers(deps, namespace);
    listingsByNamespace.set(namespace, listing);
    const { snapshots, unread } = await listing;
    const controllerMatch = await controllerFor(deps, snapshots, name);
    const listError = unread.find(({ problem }) => problem.kind !== 'forbidden')?.problem;
    if (controllerMatch === null) return listError ?? cluster.read(objectRef(DEPLOYMENT, namespace, name), signal);
    const snapshot = await poll(deps, controllerMatch);
    if (snapshot.kind !== 'ok') return snapshot;
    const owner = ownerIn(snapshot.value, 'stable');
    return owner === null
      ? { kind: 'missing', message: `${controllerMatch.controller.title} names no stable version` }
      : { kind: 'ok', value: owner };
  };
};
