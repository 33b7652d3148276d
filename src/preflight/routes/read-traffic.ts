// Reads the objects that base/traffic/ follows.
import { createApiTimeout } from '../../base/calls/retry.ts';
import { isSameKind, toObjectKey, toRefKey } from '../../base/kube/identity.ts';
import { DEPLOYMENT, type KubeObject, POD, SERVICE } from '../../base/kube/objects.ts';
import { createListRef, createObjectRef, type ObjectRef } from '../../base/kube/refs.ts';
import { isRollingWorkloadKind } from '../../base/kube/workloads.ts';
import type { Spec } from '../../base/model/spec.ts';
import type { CallResult, Cluster } from '../../base/ports/cluster.ts';
import type { TrafficPathKind } from '../../base/ports/rule.ts';
import type { TrafficRouter } from '../../base/ports/traffic-router.ts';
import { listRouteTypes } from '../../base/traffic/backends.ts';
import type { TrafficObjects } from '../../base/traffic/paths.ts';
import { mapConcurrently } from '../../base/util/concurrency.ts';
import { discoverServedRouteKinds } from './path-kinds.ts';

/** Lists the routes in the `route` input. A Role may allow reading them, but not listing their kind. */
const listNamedRouteRefs = (
  route: Spec['route'],
  namespace: string,
  routeKinds: readonly TrafficPathKind[],
): readonly ObjectRef[] =>
  (route?.kind === 'objects' ? route.routes : []).flatMap((named) =>
    routeKinds
      .filter(({ routePrefix }) => routePrefix === named.kind)
      .map(({ type }) => createObjectRef(type, named.namespace ?? namespace, named.name)),
  );

/**
 * Reads the objects on the traffic paths of a namespace, and those of `refs` that no list has. The value is null without
 * the permission to list Services, Deployments and pods.
 */
export const readTrafficObjects = async (
  { cluster, routers }: { readonly cluster: Cluster; readonly routers: readonly TrafficRouter[] },
  namespace: string,
  { route = null, refs = [] }: { readonly route?: Spec['route']; readonly refs?: readonly ObjectRef[] },
): Promise<CallResult<TrafficObjects | null>> => {
  const deploymentRouters = routers.filter(({ workloadAdapter }) => workloadAdapter === undefined);
  const routeKinds = await discoverServedRouteKinds(cluster, deploymentRouters, createApiTimeout());
  const routeTypes = listRouteTypes(routeKinds);
  const lists = await mapConcurrently([SERVICE, DEPLOYMENT, POD, ...routeTypes], async (type) => ({
    type,
    result: await cluster.list(createListRef(type, namespace), createApiTimeout()),
  }));

  const objects: KubeObject[] = [];
  for (const { type, result } of lists) {
    if (result.kind === 'ok') objects.push(...result.value);
    else if (result.kind !== 'forbidden' && result.kind !== 'missing') return result;
    else if (!routeTypes.includes(type)) return { kind: 'ok', value: null };
  }

  for (const ref of [...listNamedRouteRefs(route, namespace, routeKinds), ...refs]) {
    const isLocal = ref.namespace === namespace;
    const isOnPath = routeTypes.some((type) => isSameKind(type, ref)) || (isLocal && isRollingWorkloadKind(ref));
    const isListed = isLocal && lists.some(({ type, result }) => result.kind === 'ok' && isSameKind(type, ref));
    if (!isOnPath || isListed || objects.some((object) => toObjectKey(object) === toRefKey(ref))) continue;
    const result = await cluster.read(ref, createApiTimeout());
    if (result.kind === 'ok') objects.push(result.value);
    else if (result.kind !== 'forbidden' && result.kind !== 'missing') return result;
  }
  return { kind: 'ok', value: { namespace, routeKinds, objects } };
};
