import { type KubeObject, listAt, numberAt, textAt } from '../../../harness/json.ts';
import { httpSender, tcpSender } from '../../../harness/traffic.ts';
import { PORT } from '../../../stack/settings.ts';
import { hostOf, objectOf, ours, type RouterCase, type Split, STABLE, shop, splitOf } from '../case.ts';

const TRAEFIK_API_VERSION = 'traefik.io/v1alpha1';

/** In Traefik, a missing weight is 1. */
const toWeightedBackends = (services: readonly unknown[]) =>
  services.map((entry) => ({
    name: textAt(entry, 'name'),
    weight: Number.isNaN(numberAt(entry, 'weight')) ? 1 : numberAt(entry, 'weight'),
  }));

const readTraefikServiceSplits = (objects: readonly KubeObject[]): readonly Split[] =>
  ours(
    objects.map((object) =>
      splitOf(
        `${object.metadata.name} spec.weighted.services`,
        toWeightedBackends(listAt(object, 'spec', 'weighted', 'services')),
      ),
    ),
  );

const readIngressRouteSplits = (objects: readonly KubeObject[]): readonly Split[] =>
  ours(
    objects.flatMap((object) =>
      listAt(object, 'spec', 'routes').map((route, index) =>
        splitOf(`spec.routes[${index}]`, toWeightedBackends(listAt(route, 'services'))),
      ),
    ),
  );

const buildHostRule = (namespace: string, path: string, services: readonly unknown[]) => ({
  kind: 'Rule',
  match: `Host(\`${hostOf(namespace)}\`)${path === '/' ? '' : ` && PathPrefix(\`${path}\`)`}`,
  services,
});

/** Builds a weighted TraefikService for stable, another for a different app, and the IngressRoute to both. */
const buildTraefikServiceObjects = (namespace: string): readonly KubeObject[] => [
  objectOf(
    TRAEFIK_API_VERSION,
    'TraefikService',
    { name: 'checkout', namespace },
    {
      spec: { weighted: { services: [{ name: STABLE, port: 80, passHostHeader: true }] } },
    },
  ),
  objectOf(
    TRAEFIK_API_VERSION,
    'TraefikService',
    { name: 'others', namespace },
    {
      spec: { weighted: { services: [{ name: 'search', port: 80, weight: 3 }] } },
    },
  ),
  objectOf(
    TRAEFIK_API_VERSION,
    'IngressRoute',
    { name: 'checkout', namespace },
    {
      spec: {
        entryPoints: ['web'],
        routes: [
          buildHostRule(namespace, '/search', [{ kind: 'TraefikService', name: 'others' }]),
          buildHostRule(namespace, '/', [{ kind: 'TraefikService', name: 'checkout' }]),
        ],
      },
    },
  ),
];

/**
 * Builds an IngressRoute with four rules: one for another app, a shared one, one through a TraefikService, and a
 * catch-all for stable.
 */
const buildIngressRouteObjects = (namespace: string): readonly KubeObject[] => [
  objectOf(
    TRAEFIK_API_VERSION,
    'TraefikService',
    { name: 'others', namespace },
    { spec: { weighted: { services: [{ name: 'search', port: 80 }] } } },
  ),
  objectOf(
    TRAEFIK_API_VERSION,
    'IngressRoute',
    { name: 'checkout', namespace },
    {
      spec: {
        entryPoints: ['web'],
        routes: [
          buildHostRule(namespace, '/search', [{ name: 'search', port: 80 }]),
          buildHostRule(namespace, '/shared', [
            { name: 'legacy', port: 80, weight: 20 },
            { name: STABLE, port: 80, weight: 80 },
          ]),
          buildHostRule(namespace, '/others', [{ kind: 'TraefikService', name: 'others' }]),
          buildHostRule(namespace, '/', [{ name: STABLE, port: 80, passHostHeader: true }]),
        ],
      },
    },
  ),
];

/** Without TLS, a client sends no server name, so the TCP routes match on its source address. */
const buildClientIpMatch = (network: string): string => `HostSNI(\`*\`) && ClientIP(\`${network}\`)`;

/** Builds an IngressRouteTCP with a route for another app, a shared route, and a catch-all for stable. */
const buildIngressRouteTcp = (namespace: string): KubeObject =>
  objectOf(
    TRAEFIK_API_VERSION,
    'IngressRouteTCP',
    { name: 'checkout', namespace },
    {
      spec: {
        entryPoints: ['tcp'],
        routes: [
          { match: buildClientIpMatch('192.0.2.0/24'), services: [{ name: 'search', port: 80 }] },
          {
            match: buildClientIpMatch('198.51.100.0/24'),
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
    objects: (namespace) => [...shop(namespace), ...buildIngressRouteObjects(namespace)],
    watched: ['IngressRoute'],
    splits: readIngressRouteSplits,
    // The case uses Traefik's own counters, because Traefik renames stable's series as soon as the canary is added to
    // the rule.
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
    objects: (namespace) => [...shop(namespace), ...buildTraefikServiceObjects(namespace)],
    watched: ['TraefikService'],
    splits: readTraefikServiceSplits,
    plane: { needs: 'traefik', sender: (host, headers) => httpSender(host, '/', headers) },
  },
  {
    name: 'ingressroutetcp',
    short: 'planned',
    route: 'ingressroutetcp/checkout',
    objects: (namespace) => [...shop(namespace), buildIngressRouteTcp(namespace)],
    watched: ['IngressRouteTCP'],
    splits: readIngressRouteSplits,
    plane: { needs: 'traefik', sender: () => tcpSender(PORT.gatewayTcp) },
  },
];
