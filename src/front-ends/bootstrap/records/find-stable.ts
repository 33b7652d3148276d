import { systemClock } from '../../../adapters/system/clock.ts';
import { DEPLOYMENT, type KubeObject } from '../../../base/kube/objects.ts';
import { createObjectRef } from '../../../base/kube/refs.ts';
import type { CallResult, Cluster } from '../../../base/ports/cluster.ts';
import { EXTERNAL_CONTROLLERS } from '../../../releases/controllers/adapters/index.ts';
import {
  type ControllerListing,
  findControllerObjectByName,
  findVersionPodOwner,
  listControllerObjects,
  pollController,
} from '../../../releases/controllers/observe.ts';

export type StableWorkloadFinder = (namespace: string, name: string) => Promise<CallResult<KubeObject>>;

/**
 * Returns a function that finds the Deployment or ReplicaSet that owns stable's pods. Under Flagger or Argo Rollouts
 * this is not the named Deployment, which may still specify a version that was rolled back.
 */
export const createStableWorkloadFinder = (cluster: Cluster, signal: AbortSignal): StableWorkloadFinder => {
  const deps = { cluster, controllers: EXTERNAL_CONTROLLERS, clock: systemClock, cancelSignal: signal };
  const listingsByNamespace = new Map<string, Promise<ControllerListing>>();
  return async (namespace, name) => {
    const listing = listingsByNamespace.get(namespace) ?? listControllerObjects(deps, namespace);
    listingsByNamespace.set(namespace, listing);
    const { snapshots, unlistedKinds } = await listing;
    const controllerMatch = await findControllerObjectByName(deps, snapshots, name);
    if (controllerMatch === null) {
      const listFailure = unlistedKinds.find(({ problem }) => problem.kind !== 'forbidden');
      if (listFailure !== undefined) return listFailure.problem;
      return cluster.read(createObjectRef(DEPLOYMENT, namespace, name), signal);
    }
    const snapshot = await pollController(deps, controllerMatch);
    if (snapshot.kind !== 'ok') return snapshot;
    const owner = findVersionPodOwner(snapshot.value, 'stable');
    return owner === null
      ? { kind: 'missing', message: `${controllerMatch.controller.title} names no stable version` }
      : { kind: 'ok', value: owner };
  };
};
