import { type KubeObject, listAt, numberAt, textAt } from '../../../harness/json.ts';
import { httpSender, tcpSender } from '../../../harness/traffic.ts';
import { PORT } from '../../../stack/settings.ts';
import { hostOf, objectOf, ours, type RouterCase, type Split, STABLE, shop, splitOf } from '../case.ts';

const VERSION = 'traefik.io/v1alpha1';

/** An absent weight is 1. */
const entriesOf = (services: readonly unknown[]) =>
  services.map((entry) => ({
    name: textAt(entry, 'name'),
    weight: Number.isNaN(numberAt(entry, 'weight')) ? 1 : numberAt(entry, 'weight'),
  }));

const weighted = (objects: readonly KubeObject[]): readonly Split[] =>
  ours(
    objects.map((object) =>
      splitOf(
        `${object.metadata.name} spec.weighted.services`,
        entriesOf(listAt(object, 'spec', 'weighted', 'services')),
      ),
    ),
  );

const routes = (objects: readonly KubeObject[]): readonly Split[] =>
  ours(
    objects.flatMap((object) =>
      listAt(object, 'spec', 'routes').map((route, index) =>
        splitOf(`spec.routes[${index}]`, entriesOf(listAt(route, 'services'))),
      ),
    ),
  );

const rule = (namespace: string, path: string, services: readonly unknown[]) => ({
  kind: 'Rule',
  match: `Host(\`${hostOf(namespace)}\`)${path === '/' ? '' : ` && PathPrefix(\`${path}\`)`}`,
  services,
});

/** A weighted service with a cookie of its own, one of others, and the route that leads to both. */
const http = (namespace: string): readonly KubeObject[] => [
  objectOf(
    VERSION,
    'TraefikService',
    { name: 'checkout', namespace },
    {
      spec: { weighted: { services: [{ name: STABLE, port: 80, passHostHeader: true }] } },
    },
  ),
  objectOf(
    VERSION,
    'TraefikService',
    { name: 'others', namespace },
    {
      spec: { weighted: { services: [{ name: 'search', port: 80, weight: 3 }] } },
    },
  ),
  objectOf(
    VERSION,
    'IngressRoute',
    { name: 'checkout', namespace },
    {
      spec: {
        entryPoints: ['web'],
        routes: [
          rule(namespace, '/search', [{ kind: 'TraefikService', name: 'others' }]),
          rule(namespace, '/', [{ kind: 'TraefikService', name: 'checkout' }]),
        ],
      },
    },
  ),
];

/** Straight to the Services: one of others, one that is shared, one through a TraefikService, and our own for everybody else. */
const ingressRoute = (namespace: string): readonly KubeObject[] => [
  objectOf(
    VERSION,
    'TraefikService',
    { name: 'others', namespace },
    { spec: { weighted: { services: [{ name: 'search', port: 80 }] } } },
  ),
  objectOf(
    VERSION,
    'IngressRoute',
    { name: 'checkout', namespace },
    {
      spec: {
        entryPoints: ['web'],
        routes: [
          rule(namespace, '/search', [{ name: 'search', port: 80 }]),
          rule(namespace, '/shared', [
            { name: 'legacy', port: 80, weight: 20 },
            { name: STABLE, port: 80, weight: 80 },
          ]),
          rule(namespace, '/others', [{ kind: 'TraefikService', name: 'others' }]),
          rule(namespace, '/', [{ name: STABLE, port: 80, passHostHeader: true }]),
        ],
      },
    },
  ),
];

/** Without TLS a client tells no name: its routes are told apart by where it comes from. */
const from = (network: string): string => `HostSNI(\`*\`) && ClientIP(\`${network}\`)`;

/** One route of others, one that is shared, and one of our own for everybody else. */
const tcpRoute = (namespace: string): KubeObject =>
  objectOf(
    VERSION,
    'IngressRouteTCP',
    { name: 'checkout', namespace },
    {
      spec: {
        entryPoints: ['tcp'],
        routes: [
          { match: from('192.0.2.0/24'), services: [{ name: 'search', port: 80 }] },
          {
            match: from('198.51.100.0/24'),
            priority: 1000,
            services: [
              { name: 'legacy', port: 80, weight: 20 },
              { name: STABLE, port: 80, weight: 80 },
            ],
          },
          { match: 'HostSNI(`*`)', services: [{ name: STABLE, port: 80 }] },
        ],
      },
    },
  );

export const cases: readonly RouterCase[] = [
  {
    name: 'ingressroute',
    short: 'planned',
    route: 'ingressroute/checkout',
    objects: (namespace) => [...shop(namespace), ...ingressRoute(namespace)],
    watched: ['IngressRoute'],
    splits: routes,
    // By Traefik's own counters: it calls stable by another name as soon as the canary is beside it.
    plane: {
      needs: 'traefik',
      sender: (host, headers) => httpSender(host, '/', headers),
      metrics: '- preset: traefik',
    },
  },
  {
    name: 'traefikservice',
    short: 'planned',
    route: 'traefikservice/checkout',
    objects: (namespace) => [...shop(namespace), ...http(namespace)],
    watched: ['TraefikService'],
    splits: weighted,
    plane: { needs: 'traefik', sender: (host, headers) => httpSender(host, '/', headers) },
  },
  {
    name: 'ingressroutetcp',
    short: 'planned',
    route: 'ingressroutetcp/checkout',
    objects: (namespace) => [...shop(namespace), tcpRoute(namespace)],
    watched: ['IngressRouteTCP'],
    splits: routes,
    plane: { needs: 'traefik', sender: () => tcpSender(PORT.gatewayTcp) },
  },
];
