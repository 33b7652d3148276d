import { type KubeObject, listAt, numberAt, textAt } from '../../../harness/json.ts';
import { CANARY, objectOf, ours, type RouterCase, type Split, STABLE, shop, splitOf } from '../case.ts';

const VERSION = 'appmesh.k8s.aws/v1beta2';

const splits = (objects: readonly KubeObject[]): readonly Split[] =>
  ours(
    objects.flatMap((object) =>
      listAt(object, 'spec', 'routes').map((route) => {
        const targets = listAt(route, 'httpRoute', 'action', 'weightedTargets');
        const entries = targets.map((target) => ({
          name: textAt(target, 'virtualNodeRef', 'name'),
          weight: numberAt(target, 'weight'),
        }));
        return splitOf(`route ${textAt(route, 'name')}`, entries);
      }),
    ),
  );

const node = (namespace: string, name: string): KubeObject =>
  objectOf(
    VERSION,
    'VirtualNode',
    { name, namespace },
    {
      spec: {
        podSelector: { matchLabels: { app: name } },
        listeners: [{ portMapping: { port: 8080, protocol: 'http' } }],
        serviceDiscovery: { dns: { hostname: `${name}.${namespace}.svc.cluster.local` } },
      },
    },
  );

const route = (name: string, prefix: string, targets: Readonly<Record<string, number>>) => ({
  name,
  httpRoute: {
    match: { prefix },
    action: {
      weightedTargets: Object.entries(targets).map(([target, weight]) => ({
        virtualNodeRef: { name: target },
        weight,
      })),
    },
    timeout: { perRequest: { unit: 's', value: 10 } },
  },
});

const router = (namespace: string): KubeObject =>
  objectOf(
    VERSION,
    'VirtualRouter',
    { name: 'checkout', namespace },
    {
      spec: {
        awsName: `checkout_${namespace}`,
        listeners: [{ portMapping: { port: 80, protocol: 'http' } }],
        routes: [
          route('search', '/search', { search: 1 }),
          route('shared', '/api', { legacy: 1, [STABLE]: 4 }),
          route('own', '/', { [STABLE]: 100 }),
        ],
      },
    },
  );

export const cases: readonly RouterCase[] = [
  {
    name: 'appmesh',
    route: 'virtualrouter/checkout',
    objects: (namespace) => [...shop(namespace), node(namespace, STABLE), node(namespace, CANARY), router(namespace)],
    watched: ['VirtualRouter'],
    splits,
    plays: (object) => ({
      observedGeneration: numberAt(object, 'metadata', 'generation'),
      conditions: [{ type: 'VirtualRouterActive', status: 'True', lastTransitionTime: '2026-01-01T00:00:00Z' }],
    }),
  },
];
