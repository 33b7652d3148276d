import { getArrayAtPath, getNumberAtPath, getStringAtPath, type KubeObject } from '../../../harness/json.ts';
import {
  buildRouterObject,
  buildRouterShopObjects,
  CANARY_NAME,
  type ObservedSplit,
  type RouterCase,
  STABLE_NAME,
  selectSplitsOfApp,
  toObservedSplit,
} from '../case.ts';

const APP_MESH_API_VERSION = 'appmesh.k8s.aws/v1beta2';

const readAppMeshSplits = (objects: readonly KubeObject[]): readonly ObservedSplit[] =>
  selectSplitsOfApp(
    objects.flatMap((object) =>
      getArrayAtPath(object, 'spec', 'routes').map((route) => {
        const targets = getArrayAtPath(route, 'httpRoute', 'action', 'weightedTargets');
        const entries = targets.map((target) => ({
          name: getStringAtPath(target, 'virtualNodeRef', 'name'),
          weight: getNumberAtPath(target, 'weight'),
        }));
        return toObservedSplit(`route ${getStringAtPath(route, 'name')}`, entries);
      }),
    ),
  );

const buildVirtualNode = (namespace: string, name: string): KubeObject =>
  buildRouterObject(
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
  buildRouterObject(
    APP_MESH_API_VERSION,
    'VirtualRouter',
    { name: 'checkout', namespace },
    {
      spec: {
        awsName: `checkout_${namespace}`,
        listeners: [{ portMapping: { port: 80, protocol: 'http' } }],
        routes: [
          buildWeightedRoute('search', '/search', { search: 1 }),
          buildWeightedRoute('shared', '/api', { legacy: 1, [STABLE_NAME]: 4 }),
          buildWeightedRoute('own', '/', { [STABLE_NAME]: 100 }),
        ],
      },
    },
  );

export const appMeshRouterCases: readonly RouterCase[] = [
  {
    name: 'appmesh',
    route: 'virtualrouter/checkout',
    objects: (namespace) => [
      ...buildRouterShopObjects(namespace),
      buildVirtualNode(namespace, STABLE_NAME),
      buildVirtualNode(namespace, CANARY_NAME),
      buildVirtualRouter(namespace),
    ],
    watched: ['VirtualRouter'],
    splits: readAppMeshSplits,
    mockStatus: (object) => ({
      observedGeneration: getNumberAtPath(object, 'metadata', 'generation'),
      conditions: [{ type: 'VirtualRouterActive', status: 'True', lastTransitionTime: '2026-01-01T00:00:00Z' }],
    }),
  },
];
