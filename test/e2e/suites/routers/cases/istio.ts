import { type KubeObject, listAt, numberAt, textAt } from '../../../harness/json.ts';
import { deployment, service } from '../../../harness/objects.ts';
import { createHttpSender } from '../../../stack/senders.ts';
import { PORT } from '../../../stack/settings.ts';
import { hostOf, objectOf, ours, type Plane, type RouterCase, type Split, STABLE, shop, splitOf } from '../case.ts';

/** Routes of HTTP; the only destination of a route gets everything, with a weight or without. */
const splits = (objects: readonly KubeObject[]): readonly Split[] =>
  ours(
    objects.flatMap((object) =>
      listAt(object, 'spec', 'http').map((rule, index) => {
        const routes = listAt(rule, 'route');
        const entries = routes.map((route) => ({
          name: textAt(route, 'destination', 'host').split('.')[0] ?? '',
          weight: routes.length === 1 ? 1 : Number(numberAt(route, 'weight')) || 0,
        }));
        return splitOf(`spec.http[${index}]`, entries);
      }),
    ),
  );

const port = { number: 80 };
const noRetries = { attempts: 0 }; // Envoy would hide a loss.

const virtualService = (namespace: string, subset: object): KubeObject =>
  objectOf(
    'networking.istio.io/v1',
    'VirtualService',
    { name: 'checkout', namespace },
    {
      spec: {
        hosts: [hostOf(namespace)],
        gateways: ['istio-system/canary-gateway'],
        http: [
          {
            name: 'search',
            match: [{ uri: { prefix: '/search' } }],
            route: [{ destination: { host: 'search', port } }],
          },
          {
            name: 'shared',
            match: [{ uri: { prefix: '/api' }, headers: { 'x-shop': { exact: 'one' } } }],
            timeout: '10s',
            retries: noRetries,
            route: [
              { destination: { host: 'legacy', port }, weight: 20 },
              { destination: { host: STABLE, port, ...subset }, weight: 80 },
            ],
          },
          {
            name: 'own',
            retries: noRetries,
            route: [
              { destination: { host: STABLE, port, ...subset }, headers: { request: { set: { 'x-team': 'shop' } } } },
            ],
          },
        ],
      },
    },
  );

const plane: Plane = {
  needs: 'istio',
  sender: (host, headers = {}) =>
    createHttpSender({ url: `http://127.0.0.1:${PORT.istioGateway}`, host, headers, method: 'POST' }),
};

const LABELS = { app: STABLE, track: 'stable' };

const destinationRule = (namespace: string): KubeObject =>
  objectOf(
    'networking.istio.io/v1',
    'DestinationRule',
    { name: STABLE, namespace },
    {
      spec: {
        host: STABLE,
        trafficPolicy: { loadBalancer: { simple: 'ROUND_ROBIN' } },
        subsets: [
          { name: 'v1', labels: { app: STABLE } },
          { name: 'own', labels: LABELS },
          { name: 'next', labels: { track: 'next' } },
        ],
      },
    },
  );

export const cases: readonly RouterCase[] = [
  {
    name: 'virtualservice-host',
    route: 'virtualservice/checkout',
    objects: (namespace) => [...shop(namespace), virtualService(namespace, {})],
    watched: ['VirtualService'],
    splits,
    plane,
  },
  {
    name: 'virtualservice-subset',
    short: 'released',
    route: 'virtualservice/checkout',
    objects: (namespace) => [
      deployment({ namespace, name: STABLE, version: '1.0', labels: LABELS }),
      service(namespace, STABLE),
      service(namespace, 'search'),
      service(namespace, 'legacy'),
      destinationRule(namespace),
      virtualService(namespace, { subset: 'v1' }),
    ],
    watched: ['VirtualService'],
    splits,
    inputs: { copy: 'DestinationRule' },
    plane,
  },
  {
    name: 'virtualservice-shared',
    route: 'virtualservice/checkout',
    objects: (namespace) => [
      deployment({ namespace, name: STABLE, version: '1.0', labels: LABELS }),
      // It fails everything: a request that strays there is lost.
      deployment({ namespace, name: 'next', version: '9.0-bad100', labels: { ...LABELS, track: 'next' } }),
      service(namespace, STABLE),
      service(namespace, 'search'),
      service(namespace, 'legacy'),
      destinationRule(namespace),
      virtualService(namespace, { subset: 'own' }),
    ],
    watched: ['VirtualService'],
    splits,
    inputs: { copy: 'DestinationRule' },
    plane,
  },
];
