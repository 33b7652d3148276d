import { at, type KubeObject, listAt, numberAt, textAt } from '../../../harness/json.ts';
import { hostOf, objectOf, ours, type RouterCase, type Split, STABLE, shop, splitOf } from '../case.ts';

const GLOO_API_VERSION = 'gateway.solo.io/v1';

/** A Gloo route with a `single` destination sends it all traffic. */
const createGlooSplitReader =
  (...path: readonly string[]) =>
  (objects: readonly KubeObject[]): readonly Split[] =>
    ours(
      objects.flatMap((object) =>
        listAt(object, 'spec', ...path).map((route, index) => {
          const single = at(route, 'routeAction', 'single');
          const destinations = listAt(route, 'routeAction', 'multi', 'destinations');
          const entries =
            single === undefined
              ? destinations.map((weightedDestination) => ({
                  name: textAt(weightedDestination, 'destination', 'kube', 'ref', 'name'),
                  weight: numberAt(weightedDestination, 'weight') || 0,
                }))
              : [{ name: textAt(single, 'kube', 'ref', 'name'), weight: 100 }];
          return splitOf(`${path.join('.')}[${index}]`, entries);
        }),
      ),
    );

const buildKubeDestination = (namespace: string, name: string) => ({ kube: { ref: { name, namespace }, port: 80 } });

const buildGlooRoutes = (namespace: string) => [
  { matchers: [{ prefix: '/search' }], routeAction: { single: buildKubeDestination(namespace, 'search') } },
  { matchers: [{ prefix: '/alone' }], routeAction: { single: buildKubeDestination(namespace, STABLE) } },
  { matchers: [{ exact: '/old' }], redirectAction: { hostRedirect: 'new.example', responseCode: 'FOUND' } },
  {
    matchers: [{ prefix: '/api', headers: [{ name: 'x-shop', value: 'one' }] }],
    routeAction: {
      multi: {
        destinations: [
          { destination: buildKubeDestination(namespace, 'legacy'), weight: 20 },
          { destination: buildKubeDestination(namespace, STABLE), weight: 80 },
        ],
      },
    },
    options: { timeout: '10s', prefixRewrite: '/' },
  },
  {
    matchers: [{ prefix: '/' }],
    routeAction: { multi: { destinations: [{ destination: buildKubeDestination(namespace, STABLE), weight: 100 }] } },
  },
];

const buildAcceptedStatus = () => ({ statuses: { 'gloo-system': { state: 'Accepted', reportedBy: 'gateway' } } });

export const cases: readonly RouterCase[] = [
  {
    name: 'routetable',
    route: 'routetable/checkout',
    objects: (namespace) => [
      ...shop(namespace),
      objectOf(
        GLOO_API_VERSION,
        'RouteTable',
        { name: 'checkout', namespace },
        { spec: { routes: buildGlooRoutes(namespace) } },
      ),
    ],
    watched: ['RouteTable'],
    splits: createGlooSplitReader('routes'),
    plays: buildAcceptedStatus,
  },
  {
    name: 'gloo-virtualservice',
    route: 'gloovirtualservice/checkout',
    objects: (namespace) => [
      ...shop(namespace),
      objectOf(
        GLOO_API_VERSION,
        'VirtualService',
        { name: 'checkout', namespace },
        {
          spec: { virtualHost: { domains: [hostOf(namespace)], routes: buildGlooRoutes(namespace) } },
        },
      ),
    ],
    watched: ['VirtualService.gateway.solo.io'],
    splits: createGlooSplitReader('virtualHost', 'routes'),
    plays: buildAcceptedStatus,
  },
];
