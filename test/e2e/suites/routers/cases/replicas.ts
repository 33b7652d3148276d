import { type KubeObject, listAt, textAt } from '../../../harness/json.ts';
import { deployment, httpRoute, service } from '../../../harness/objects.ts';
import { httpSender } from '../../../harness/traffic.ts';
import { type RouterCase, type Split, STABLE } from '../case.ts';

/** With 19 stable pods, one canary pod is exactly 5%. */
const STABLE_REPLICAS = 19;

/**
 * Counts the Service's ready endpoints by version, as kube-proxy would see them. The pod names show when one pod
 * replaces another.
 */
const readEndpointSplits = (slices: readonly KubeObject[]): readonly Split[] => {
  const names = slices
    .filter(({ metadata }) => metadata.labels?.['kubernetes.io/service-name'] === STABLE)
    .flatMap((slice) => listAt(slice, 'endpoints'))
    .filter((endpoint) => textAt(endpoint, 'conditions', 'ready') === 'true')
    .map((endpoint) => textAt(endpoint, 'targetRef', 'name'))
    .toSorted();
  const canary = names.filter((name) => name.startsWith(`${STABLE}-canary-`)).length;
  return [{ place: names.join(' '), stable: names.length - canary, canary, others: 0 }];
};

export const cases: readonly RouterCase[] = [
  {
    name: 'replicas',
    route: 'replicas',
    objects: (namespace) => [
      deployment({
        namespace,
        name: STABLE,
        version: '1.0',
        replicas: STABLE_REPLICAS,
        labels: { app: STABLE, track: 'stable' },
      }),
      service(namespace, STABLE),
      httpRoute(namespace, 'checkout', [{ backendRefs: [{ name: STABLE, port: 80 }] }]),
    ],
    watched: ['EndpointSlice'],
    splits: readEndpointSplits,
    unit: 'pods',
    inputs: { weights: '5, 20, 50' },
    plane: {
      needs: 'traefik',
      sender: (host) => httpSender(host),
      // The canary has 1, 5 and then 19 pods, next to 19 stable pods.
      expressed: () => [1 / 20, 5 / 24, 1 / 2],
    },
  },
];
