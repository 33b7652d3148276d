import { type KubeObject, listAt, textAt } from '../../../harness/json.ts';
import { deployment, httpRoute, service } from '../../../harness/objects.ts';
import { httpSender } from '../../../harness/traffic.ts';
import { type RouterCase, type Split, STABLE } from '../case.ts';

/** So many that 5 % is one pod. */
const PODS = 19;

/** Ready endpoints of the Service by arm, as kube-proxy would see them; with their names, to tell when one took another's place. */
const splits = (slices: readonly KubeObject[]): readonly Split[] => {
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
        replicas: PODS,
        labels: { app: STABLE, track: 'stable' },
      }),
      service(namespace, STABLE),
      httpRoute(namespace, 'checkout', [{ backendRefs: [{ name: STABLE, port: 80 }] }]),
    ],
    watched: ['EndpointSlice'],
    splits,
    unit: 'pods',
    inputs: { weights: '5, 20, 50' },
    plane: {
      needs: 'traefik',
      sender: (host) => httpSender(host),
      // One, five and nineteen pods beside nineteen.
      expressed: () => [1 / 20, 5 / 24, 1 / 2],
    },
  },
];
