import { ownerIn } from '../../external/arms.ts';
import { CONTROLLERS } from '../../external/controllers/index.ts';
import { type Listed, listControllers, lookAgain, meantAmong } from '../../external/observe.ts';
import { DEPLOYMENT, type KubeObject, objectRef } from '../../kube/objects/objects.ts';
import type { CallResult, Cluster } from '../../ports/cluster.ts';
import { systemClock } from '../../util/clock.ts';

export type FindStable = (namespace: string, name: string) => Promise<CallResult<KubeObject>>;

/**
 * The Deployment or ReplicaSet of stable's pods. Under an engine that is not the Deployment of the name, which keeps a
 * version that was rolled back.
 */
export const stableFinder = (cluster: Cluster, signal: AbortSignal): FindStable => {
  const means = { cluster, engines: CONTROLLERS, clock: systemClock, cancelled: signal };
  const lists = new Map<string, Promise<Listed>>();
  return async (namespace, name) => {
    const listing = lists.get(namespace) ?? listControllers(means, namespace);
    lists.set(namespace, listing);
    const { looks, unread } = await listing;
    const meant = await meantAmong(means, looks, name);
    const trouble = unread.find(({ problem }) => problem.kind !== 'forbidden')?.problem;
    if (meant === null) return trouble ?? cluster.read(objectRef(DEPLOYMENT, namespace, name), signal);
    const look = await lookAgain(means, meant);
    if (look.kind !== 'ok') return look;
    const owner = ownerIn(look.value, 'stable');
    return owner === null
      ? { kind: 'missing', message: `${meant.engine.title} names no stable version` }
      : { kind: 'ok', value: owner };
  };
};
