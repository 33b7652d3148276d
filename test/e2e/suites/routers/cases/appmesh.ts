import { type KubeObject, listAt, numberAt, textAt } from '../../../harness/json.ts';
import { CANARY, objectOf, ours, type RouterCase, type Split, STABLE, shop, splitOf } from '../case.ts';

const APP_MESH_API_VERSION = 'appmesh.k8s.aws/v1beta2';

const readAppMeshSplits = (objects: readonly KubeObject[]): readonly Split[] =>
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

const buildVirtualNode = (namespace: string, name: string): KubeObject =>
  objectOf(
    APP_MESH_API_VERSION,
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

const buildWeightedRoute = (name: string, prefix: string, targets: Readonly<Record<string, number>>) => ({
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

const buildVirtualRouter = (namespace: string): KubeObject =>
  objectOf(
    APP_MESH_API_VERSION,
    'VirtualRouter',
    { name: 'checkout', namespace },
    {
      spec: {
        awsName: `checkout_${namespace}`,
        listeners: [{ portMapping: { port: 80, protocol: 'http' } }],
        routes: [
          buildWeightedRoute('search', '/search', { search: 1 }),
          buildWeightedRoute('shared', '/api', { legacy: 1, [STABLE]: 4 }),
          buildWeightedRoute('own', '/', { [STABLE]: 100 }),
        ],
      },
    },
  );

export const cases: readonly RouterCase[] = [
  {
    name: 'appmesh',
    route: 'virtualrouter/checkout',
    objects: (namespace) => [
      ...shop(namespace),
      buildVirtualNode(namespace, STABLE),
      buildVirtualNode(namespace, CANARY),
      buildVirtualRouter(namespace),
    ],
    watched: ['VirtualRouter'],
    splits: readAppMeshSplits,
    plays: (object) => ({
      observedGeneration: numberAt(object, 'metadata', 'generation'),
      conditions: [{ type: 'VirtualRouterActive', status: 'True', lastTransitionTime: '2026-01-01T00:00:00Z' }],
    }),
  },
];
