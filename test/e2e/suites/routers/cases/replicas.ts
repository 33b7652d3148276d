import { getArrayAtPath, getStringAtPath, type KubeObject } from '../../../harness/json.ts';
import { buildAppDeployment, buildAppHttpRoute, buildHttpService } from '../../../harness/objects.ts';
import { createGatewayHttpSender } from '../../../harness/traffic.ts';
import { type ObservedSplit, type RouterCase, STABLE_NAME } from '../case.ts';

/** With 19 stable pods, one canary pod is exactly 5%. */
const STABLE_REPLICAS = 19;

/**
 * Counts the Service's ready endpoints by version, as kube-proxy would see them. The pod names show when one pod
 * replaces another.
 */
const readEndpointSplits = (slices: readonly KubeObject[]): readonly ObservedSplit[] => {
  const names = slices
    .filter(({ metadata }) => metadata.labels?.['kubernetes.io/service-name'] === STABLE_NAME)
    .flatMap((slice) => getArrayAtPath(slice, 'endpoints'))
    .filter((endpoint) => getStringAtPath(endpoint, 'conditions', 'ready') === 'true')
    .map((endpoint) => getStringAtPath(endpoint, 'targetRef', 'name'))
    .toSorted();
  const canary = names.filter((name) => name.startsWith(`${STABLE_NAME}-canary-`)).length;
  return [{ place: names.join(' '), stable: names.length - canary, canary, others: 0 }];
};

export const replicasRouterCases: readonly RouterCase[] = [
  {
    name: 'replicas',
    route: 'replicas',
    objects: (namespace) => [
      buildAppDeployment({
        namespace,
        name: STABLE_NAME,
        version: '1.0',
        replicas: STABLE_REPLICAS,
        labels: { app: STABLE_NAME, track: 'stable' },
      }),
      buildHttpService(namespace, STABLE_NAME),
      buildAppHttpRoute(namespace, 'checkout', [{ backendRefs: [{ name: STABLE_NAME, port: 80 }] }]),
    ],
    watched: ['EndpointSlice'],
    splits: readEndpointSplits,
    unit: 'pods',
    inputs: { weights: '5, 20, 50' },
    plane: {
      needs: 'traefik',
      sender: (host) => createGatewayHttpSender(host),
      // The canary has 1, 5 and then 19 pods, next to 19 stable pods.
      expressed: () => [1 / 20, 5 / 24, 1 / 2],
    },
  },
];
