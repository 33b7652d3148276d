import { getArrayAtPath, getNumberAtPath, getStringAtPath, type KubeObject } from '../../../harness/json.ts';
import {
  buildRouterObject,
  buildRouterShopObjects,
  getShopHost,
  type ObservedSplit,
  type RouterCase,
  STABLE_NAME,
  selectSplitsOfApp,
  toObservedSplit,
} from '../case.ts';

const F5_API_VERSION = 'k8s.nginx.org/v1';

/** F5's splits name upstreams, which name Services. A route with a single action has no weight. */
const createF5SplitReader =
  (routesField: string) =>
  (objects: readonly KubeObject[]): readonly ObservedSplit[] =>
    selectSplitsOfApp(
      objects.flatMap((object) => {
        const services = new Map(
          getArrayAtPath(object, 'spec', 'upstreams').map((upstream) => [
            getStringAtPath(upstream, 'name'),
            getStringAtPath(upstream, 'service'),
          ]),
        );
        return getArrayAtPath(object, 'spec', routesField).map((route, index) => {
          const parts = getArrayAtPath(route, 'splits');
          const entries =
            parts.length === 0
              ? [{ name: services.get(getStringAtPath(route, 'action', 'pass')) ?? '', weight: 100 }]
              : parts.map((part) => ({
                  name: services.get(getStringAtPath(part, 'action', 'pass')) ?? '',
                  weight: getNumberAtPath(part, 'weight'),
                }));
          return toObservedSplit(`spec.${routesField}[${index}]`, entries);
        });
      }),
    );

const UPSTREAMS = [
  { name: 'search', service: 'search', port: 80 },
  { name: 'old', service: 'legacy', port: 80, 'max-fails': 0 },
  { name: 'pay', service: STABLE_NAME, port: 80, 'connect-timeout': '2s', keepalive: 16 },
];

/**
 * Builds a route that splits between other apps. F5's weights must add up to 100, which leaves no room for a third
 * backend, so stable's routes have a single action.
 */
const buildOtherAppsRoute = (path: string) => ({
  path,
  matches: [{ conditions: [{ header: 'x-shop', value: 'one' }], action: { pass: 'search' } }],
  splits: [
    { weight: 20, action: { pass: 'old' } },
    { weight: 80, action: { pass: 'search' } },
  ],
});

const buildVirtualServer = (namespace: string): KubeObject =>
  buildRouterObject(
    F5_API_VERSION,
    'VirtualServer',
    { name: 'checkout', namespace },
    {
      spec: {
        host: getShopHost(namespace),
        upstreams: UPSTREAMS,
        routes: [
          { path: '/search', action: { pass: 'search' } },
          buildOtherAppsRoute('/api'),
          { path: '/', action: { pass: 'pay' } },
        ],
      },
    },
  );

const buildVirtualServerWithRoute = (namespace: string): readonly KubeObject[] => [
  buildRouterObject(
    F5_API_VERSION,
    'VirtualServer',
    { name: 'shop', namespace },
    {
      spec: { host: getShopHost(namespace), routes: [{ path: '/shop', route: 'checkout' }] },
    },
  ),
  buildRouterObject(
    F5_API_VERSION,
    'VirtualServerRoute',
    { name: 'checkout', namespace },
    {
      spec: {
        host: getShopHost(namespace),
        upstreams: UPSTREAMS,
        subroutes: [buildOtherAppsRoute('/shop/api'), { path: '/shop/pay', action: { pass: 'pay' } }],
      },
    },
  ),
];

const buildValidStatus = ({ kind, metadata }: KubeObject) => ({
  state: 'Valid',
  reason: 'AddedOrUpdated',
  message: `Configuration for ${metadata.namespace}/${metadata.name} (${kind}) was added or updated`,
});

export const f5RouterCases: readonly RouterCase[] = [
  {
    name: 'virtualserver',
    short: 'planned',
    route: 'virtualserver/checkout',
    objects: (namespace) => [...buildRouterShopObjects(namespace), buildVirtualServer(namespace)],
    watched: ['VirtualServer'],
    splits: createF5SplitReader('routes'),
    mockStatus: buildValidStatus,
  },
  {
    name: 'virtualserverroute',
    short: 'planned',
    route: 'virtualserverroute/checkout',
    objects: (namespace) => [...buildRouterShopObjects(namespace), ...buildVirtualServerWithRoute(namespace)],
    watched: ['VirtualServerRoute'],
    splits: createF5SplitReader('subroutes'),
    mockStatus: buildValidStatus,
  },
];
