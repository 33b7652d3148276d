import { at, type KubeObject, listAt, numberAt, textAt } from '../../../harness/json.ts';
import { hostOf, objectOf, ours, type RouterCase, type Split, STABLE, shop, splitOf } from '../case.ts';

const WEIGHTS_ANNOTATION = 'zalando.org/backend-weights';

interface WeightedBackend {
  readonly name: string;
  readonly weight: number;
}

/** A missing weight is 0. If all weights are 0, Skipper splits traffic evenly. */
const withEvenWeightsIfAllZero = (entries: readonly WeightedBackend[]): readonly WeightedBackend[] =>
  entries.every(({ weight }) => weight === 0) ? entries.map(({ name }) => ({ name, weight: 1 })) : entries;

const parseJsonOrEmpty = (text: string): unknown => {
  try {
    return JSON.parse(text);
  } catch {
    return {};
  }
};

/** Ingress paths with the same host and path form one split. The annotation holds the weights of their Services. */
const readSkipperIngressSplits = (objects: readonly KubeObject[]): readonly Split[] =>
  ours(
    objects.flatMap((ingress) => {
      const weights = parseJsonOrEmpty(ingress.metadata.annotations?.[WEIGHTS_ANNOTATION] ?? '{}');
      const places = new Map<string, WeightedBackend[]>();
      for (const rule of listAt(ingress, 'spec', 'rules')) {
        for (const path of listAt(rule, 'http', 'paths')) {
          const place = `${textAt(rule, 'host')}${textAt(path, 'path')}`;
          const name = textAt(path, 'backend', 'service', 'name');
          places.set(place, [...(places.get(place) ?? []), { name, weight: Number(at(weights, name) ?? 0) }]);
        }
      }
      return [...places].map(([place, entries]) => splitOf(place, withEvenWeightsIfAllZero(entries)));
    }),
  );

const readRouteGroupSplits = (objects: readonly KubeObject[]): readonly Split[] =>
  ours(
    objects.flatMap((group) => {
      const services = new Map(
        listAt(group, 'spec', 'backends').map((backend) => [textAt(backend, 'name'), textAt(backend, 'serviceName')]),
      );
      const toGroupSplit = (place: string, entries: readonly unknown[]): Split =>
        splitOf(
          place,
          withEvenWeightsIfAllZero(
            entries.map((entry) => ({
              name: services.get(textAt(entry, 'backendName')) ?? '',
              weight: numberAt(entry, 'weight') || 0,
            })),
          ),
        );
      const routes = listAt(group, 'spec', 'routes').map((route, index) =>
        toGroupSplit(`spec.routes[${index}].backends`, listAt(route, 'backends')),
      );
      return [toGroupSplit('spec.defaultBackends', listAt(group, 'spec', 'defaultBackends')), ...routes];
    }),
  );

const buildIngressPath = (value: string, name: string) => ({
  path: value,
  pathType: 'Prefix',
  backend: { service: { name, port: { number: 80 } } },
});

const buildSkipperIngress = (namespace: string): KubeObject =>
  objectOf(
    'networking.k8s.io/v1',
    'Ingress',
    {
      name: 'checkout',
      namespace,
      annotations: {
        'kubernetes.io/ingress.class': 'skipper',
        'zalando.org/skipper-filter': 'setRequestHeader("X-Team", "shop")',
        [WEIGHTS_ANNOTATION]: JSON.stringify({ legacy: 20, [STABLE]: 80 }),
      },
    },
    {
      spec: {
        rules: [
          {
            host: hostOf(namespace),
            http: {
              paths: [
                buildIngressPath('/search', 'search'),
                buildIngressPath('/', 'legacy'),
                buildIngressPath('/', STABLE),
              ],
            },
          },
        ],
      },
    },
  );

const buildRouteGroup = (namespace: string): KubeObject =>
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
    objects: (namespace) => [...shop(namespace), buildSkipperIngress(namespace)],
    watched: ['Ingress'],
    splits: readSkipperIngressSplits,
  },
  {
    name: 'routegroup',
    short: 'planned',
    route: 'routegroup/checkout',
    objects: (namespace) => [...shop(namespace), buildRouteGroup(namespace)],
    watched: ['RouteGroup'],
    splits: readRouteGroupSplits,
  },
];
