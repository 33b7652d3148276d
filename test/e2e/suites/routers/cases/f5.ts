import { type KubeObject, listAt, numberAt, textAt } from '../../../harness/json.ts';
import { hostOf, objectOf, ours, type RouterCase, type Split, STABLE, shop, splitOf } from '../case.ts';

const VERSION = 'k8s.nginx.org/v1';

/** Splits name upstreams, and those Services; a route with one action has no weight. */
const splitsIn =
  (routes: string) =>
  (objects: readonly KubeObject[]): readonly Split[] =>
    ours(
      objects.flatMap((object) => {
        const services = new Map(
          listAt(object, 'spec', 'upstreams').map((one) => [textAt(one, 'name'), textAt(one, 'service')]),
        );
        return listAt(object, 'spec', routes).map((route, index) => {
          const parts = listAt(route, 'splits');
          const entries =
            parts.length === 0
              ? [{ name: services.get(textAt(route, 'action', 'pass')) ?? '', weight: 100 }]
              : parts.map((part) => ({
                  name: services.get(textAt(part, 'action', 'pass')) ?? '',
                  weight: numberAt(part, 'weight'),
                }));
          return splitOf(`spec.${routes}[${index}]`, entries);
        });
      }),
    );

const upstreams = [
  { name: 'search', service: 'search', port: 80 },
  { name: 'old', service: 'legacy', port: 80, 'max-fails': 0 },
  { name: 'pay', service: STABLE, port: 80, 'connect-timeout': '2s', keepalive: 16 },
];

/** Nobody's business: weights that add up to 100 leave no part for a third, so stable's own rules have one action. */
const others = (path: string) => ({
  path,
  matches: [{ conditions: [{ header: 'x-shop', value: 'one' }], action: { pass: 'search' } }],
  splits: [
    { weight: 20, action: { pass: 'old' } },
    { weight: 80, action: { pass: 'search' } },
  ],
});

const server = (namespace: string): KubeObject =>
  objectOf(
    VERSION,
    'VirtualServer',
    { name: 'checkout', namespace },
    {
      spec: {
        host: hostOf(namespace),
        upstreams,
        routes: [
          { path: '/search', action: { pass: 'search' } },
          others('/api'),
          { path: '/', action: { pass: 'pay' } },
        ],
      },
    },
  );

const serverRoute = (namespace: string): readonly KubeObject[] => [
  objectOf(
    VERSION,
    'VirtualServer',
    { name: 'shop', namespace },
    {
      spec: { host: hostOf(namespace), routes: [{ path: '/shop', route: 'checkout' }] },
    },
  ),
  objectOf(
    VERSION,
    'VirtualServerRoute',
    { name: 'checkout', namespace },
    {
      spec: {
        host: hostOf(namespace),
        upstreams,
        subroutes: [others('/shop/api'), { path: '/shop/pay', action: { pass: 'pay' } }],
      },
    },
  ),
];

const plays = ({ kind, metadata }: KubeObject) => ({
  state: 'Valid',
  reason: 'AddedOrUpdated',
  message: `Configuration for ${metadata.namespace}/${metadata.name} (${kind}) was added or updated`,
});

export const cases: readonly RouterCase[] = [
  {
    name: 'virtualserver',
    short: 'planned',
    route: 'virtualserver/checkout',
    objects: (namespace) => [...shop(namespace), server(namespace)],
    watched: ['VirtualServer'],
    splits: splitsIn('routes'),
    plays,
  },
  {
    name: 'virtualserverroute',
    short: 'planned',
    route: 'virtualserverroute/checkout',
    objects: (namespace) => [...shop(namespace), ...serverRoute(namespace)],
    watched: ['VirtualServerRoute'],
    splits: splitsIn('subroutes'),
    plays,
  },
];
