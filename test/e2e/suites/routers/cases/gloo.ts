import { at, type KubeObject, listAt, numberAt, textAt } from '../../../harness/json.ts';
import { hostOf, objectOf, ours, type RouterCase, type Split, STABLE, shop, splitOf } from '../case.ts';

const VERSION = 'gateway.solo.io/v1';

/** A single destination gets everything. */
const splitsIn =
  (...path: readonly string[]) =>
  (objects: readonly KubeObject[]): readonly Split[] =>
    ours(
      objects.flatMap((object) =>
        listAt(object, 'spec', ...path).map((route, index) => {
          const single = at(route, 'routeAction', 'single');
          const many = listAt(route, 'routeAction', 'multi', 'destinations');
          const entries =
            single === undefined
              ? many.map((one) => ({
                  name: textAt(one, 'destination', 'kube', 'ref', 'name'),
                  weight: numberAt(one, 'weight') || 0,
                }))
              : [{ name: textAt(single, 'kube', 'ref', 'name'), weight: 100 }];
          return splitOf(`${path.join('.')}[${index}]`, entries);
        }),
      ),
    );

const destination = (namespace: string, name: string) => ({ kube: { ref: { name, namespace }, port: 80 } });

const routes = (namespace: string) => [
  { matchers: [{ prefix: '/search' }], routeAction: { single: destination(namespace, 'search') } },
  { matchers: [{ prefix: '/alone' }], routeAction: { single: destination(namespace, STABLE) } },
  { matchers: [{ exact: '/old' }], redirectAction: { hostRedirect: 'new.example', responseCode: 'FOUND' } },
  {
    matchers: [{ prefix: '/api', headers: [{ name: 'x-shop', value: 'one' }] }],
    routeAction: {
      multi: {
        destinations: [
          { destination: destination(namespace, 'legacy'), weight: 20 },
          { destination: destination(namespace, STABLE), weight: 80 },
        ],
      },
    },
    options: { timeout: '10s', prefixRewrite: '/' },
  },
  {
    matchers: [{ prefix: '/' }],
    routeAction: { multi: { destinations: [{ destination: destination(namespace, STABLE), weight: 100 }] } },
  },
];

const plays = () => ({ statuses: { 'gloo-system': { state: 'Accepted', reportedBy: 'gateway' } } });

export const cases: readonly RouterCase[] = [
  {
    name: 'routetable',
    route: 'routetable/checkout',
    objects: (namespace) => [
      ...shop(namespace),
      objectOf(VERSION, 'RouteTable', { name: 'checkout', namespace }, { spec: { routes: routes(namespace) } }),
    ],
    watched: ['RouteTable'],
    splits: splitsIn('routes'),
    plays,
  },
  {
    name: 'gloo-virtualservice',
    route: 'gloovirtualservice/checkout',
    objects: (namespace) => [
      ...shop(namespace),
      objectOf(
        VERSION,
        'VirtualService',
        { name: 'checkout', namespace },
        {
          spec: { virtualHost: { domains: [hostOf(namespace)], routes: routes(namespace) } },
        },
      ),
    ],
    watched: ['VirtualService.gateway.solo.io'],
    splits: splitsIn('virtualHost', 'routes'),
    plays,
  },
];
