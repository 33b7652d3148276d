import { at, type KubeObject, listAt, numberAt, textAt } from '../../../harness/json.ts';
import { hostOf, objectOf, ours, type RouterCase, type Split, STABLE, shop, splitOf } from '../case.ts';

const WEIGHTS = 'zalando.org/backend-weights';

interface Entry {
  readonly name: string;
  readonly weight: number;
}

/** An absent weight is 0; where all are 0, Skipper splits evenly. */
const evened = (entries: readonly Entry[]): readonly Entry[] =>
  entries.every(({ weight }) => weight === 0) ? entries.map(({ name }) => ({ name, weight: 1 })) : entries;

const decoded = (text: string): unknown => {
  try {
    return JSON.parse(text);
  } catch {
    return {};
  }
};

/** Paths with the same host and path are one place; the annotation weighs their Services. */
const ingressSplits = (objects: readonly KubeObject[]): readonly Split[] =>
  ours(
    objects.flatMap((ingress) => {
      const weights = decoded(ingress.metadata.annotations?.[WEIGHTS] ?? '{}');
      const places = new Map<string, Entry[]>();
      for (const rule of listAt(ingress, 'spec', 'rules')) {
        for (const path of listAt(rule, 'http', 'paths')) {
          const place = `${textAt(rule, 'host')}${textAt(path, 'path')}`;
          const name = textAt(path, 'backend', 'service', 'name');
          places.set(place, [...(places.get(place) ?? []), { name, weight: Number(at(weights, name) ?? 0) }]);
        }
      }
      return [...places].map(([place, entries]) => splitOf(place, evened(entries)));
    }),
  );

const groupSplits = (objects: readonly KubeObject[]): readonly Split[] =>
  ours(
    objects.flatMap((group) => {
      const services = new Map(
        listAt(group, 'spec', 'backends').map((one) => [textAt(one, 'name'), textAt(one, 'serviceName')]),
      );
      const splitIn = (place: string, entries: readonly unknown[]): Split =>
        splitOf(
          place,
          evened(
            entries.map((entry) => ({
              name: services.get(textAt(entry, 'backendName')) ?? '',
              weight: numberAt(entry, 'weight') || 0,
            })),
          ),
        );
      const routes = listAt(group, 'spec', 'routes').map((route, index) =>
        splitIn(`spec.routes[${index}].backends`, listAt(route, 'backends')),
      );
      return [splitIn('spec.defaultBackends', listAt(group, 'spec', 'defaultBackends')), ...routes];
    }),
  );

const path = (value: string, name: string) => ({
  path: value,
  pathType: 'Prefix',
  backend: { service: { name, port: { number: 80 } } },
});

const ingress = (namespace: string): KubeObject =>
  objectOf(
    'networking.k8s.io/v1',
    'Ingress',
    {
      name: 'checkout',
      namespace,
      annotations: {
        'kubernetes.io/ingress.class': 'skipper',
        'zalando.org/skipper-filter': 'setRequestHeader("X-Team", "shop")',
        [WEIGHTS]: JSON.stringify({ legacy: 20, [STABLE]: 80 }),
      },
    },
    {
      spec: {
        rules: [
          {
            host: hostOf(namespace),
            http: { paths: [path('/search', 'search'), path('/', 'legacy'), path('/', STABLE)] },
          },
        ],
      },
    },
  );

const routeGroup = (namespace: string): KubeObject =>
  objectOf(
    'zalando.org/v1',
    'RouteGroup',
    { name: 'checkout', namespace },
    {
      spec: {
        hosts: [hostOf(namespace)],
        backends: [
          { name: 'pay', type: 'service', serviceName: STABLE, servicePort: 80, algorithm: 'roundRobin' },
          { name: 'search', type: 'service', serviceName: 'search', servicePort: 80 },
          { name: 'old', type: 'service', serviceName: 'legacy', servicePort: 80 },
        ],
        defaultBackends: [{ backendName: 'pay', weight: 1 }],
        routes: [
          { path: '/search', methods: ['GET'], backends: [{ backendName: 'search' }] },
          {
            pathSubtree: '/api',
            filters: ['setRequestHeader("X-Team", "shop")'],
            backends: [
              { backendName: 'old', weight: 20 },
              { backendName: 'pay', weight: 80 },
            ],
          },
          { pathSubtree: '/' },
        ],
      },
    },
  );

export const cases: readonly RouterCase[] = [
  {
    name: 'skipper',
    short: 'planned',
    route: 'skipper/checkout',
    objects: (namespace) => [...shop(namespace), ingress(namespace)],
    watched: ['Ingress'],
    splits: ingressSplits,
  },
  {
    name: 'routegroup',
    short: 'planned',
    route: 'routegroup/checkout',
    objects: (namespace) => [...shop(namespace), routeGroup(namespace)],
    watched: ['RouteGroup'],
    splits: groupSplits,
  },
];
