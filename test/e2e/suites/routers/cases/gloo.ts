import {
  getArrayAtPath,
  getNumberAtPath,
  getStringAtPath,
  getValueAtPath,
  type KubeObject,
} from '../../../harness/json.ts';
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

const GLOO_API_VERSION = 'gateway.solo.io/v1';

/** A Gloo route with a `single` destination sends it all traffic. */
const createGlooSplitReader =
  (...path: readonly string[]) =>
  (objects: readonly KubeObject[]): readonly ObservedSplit[] =>
    selectSplitsOfApp(
      objects.flatMap((object) =>
        getArrayAtPath(object, 'spec', ...path).map((route, index) => {
          const single = getValueAtPath(route, 'routeAction', 'single');
          const destinations = getArrayAtPath(route, 'routeAction', 'multi', 'destinations');
          const entries =
            single === undefined
              ? destinations.map((weightedDestination) => ({
                  name: getStringAtPath(weightedDestination, 'destination', 'kube', 'ref', 'name'),
                  weight: getNumberAtPath(weightedDestination, 'weight') || 0,
                }))
              : [{ name: getStringAtPath(single, 'kube', 'ref', 'name'), weight: 100 }];
          return toObservedSplit(`${path.join('.')}[${index}]`, entries);
        }),
      ),
    );

const buildKubeDestination = (namespace: string, name: string) => ({ kube: { ref: { name, namespace }, port: 80 } });

const buildGlooRoutes = (namespace: string) => [
  { matchers: [{ prefix: '/search' }], routeAction: { single: buildKubeDestination(namespace, 'search') } },
  { matchers: [{ prefix: '/alone' }], routeAction: { single: buildKubeDestination(namespace, STABLE_NAME) } },
  { matchers: [{ exact: '/old' }], redirectAction: { hostRedirect: 'new.example', responseCode: 'FOUND' } },
  {
    matchers: [{ prefix: '/api', headers: [{ name: 'x-shop', value: 'one' }] }],
    routeAction: {
      multi: {
        destinations: [
          { destination: buildKubeDestination(namespace, 'legacy'), weight: 20 },
          { destination: buildKubeDestination(namespace, STABLE_NAME), weight: 80 },
        ],
      },
    },
    options: { timeout: '10s', prefixRewrite: '/' },
  },
  {
    matchers: [{ prefix: '/' }],
    routeAction: {
      multi: { destinations: [{ destination: buildKubeDestination(namespace, STABLE_NAME), weight: 100 }] },
    },
  },
];

const buildAcceptedStatus = () => ({ statuses: { 'gloo-system': { state: 'Accepted', reportedBy: 'gateway' } } });

export const glooRouterCases: readonly RouterCase[] = [
  {
    name: 'routetable',
    route: 'routetable/checkout',
    objects: (namespace) => [
      ...buildRouterShopObjects(namespace),
      buildRouterObject(
        GLOO_API_VERSION,
        'RouteTable',
        { name: 'checkout', namespace },
        { spec: { routes: buildGlooRoutes(namespace) } },
      ),
    ],
    watched: ['RouteTable'],
    splits: createGlooSplitReader('routes'),
    mockStatus: buildAcceptedStatus,
  },
  {
    name: 'gloo-virtualservice',
    route: 'gloovirtualservice/checkout',
    objects: (namespace) => [
      ...buildRouterShopObjects(namespace),
      buildRouterObject(
        GLOO_API_VERSION,
        'VirtualService',
        { name: 'checkout', namespace },
        {
          spec: { virtualHost: { domains: [getShopHost(namespace)], routes: buildGlooRoutes(namespace) } },
        },
      ),
    ],
    watched: ['VirtualService.gateway.solo.io'],
    splits: createGlooSplitReader('virtualHost', 'routes'),
    mockStatus: buildAcceptedStatus,
  },
];
