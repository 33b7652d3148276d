import { getArrayAtPath, getNumberAtPath, getStringAtPath, type KubeObject } from '../../../harness/json.ts';
import { createGatewayHttpSender, createGatewayTcpSender } from '../../../harness/traffic.ts';
import { PORT } from '../../../stack/settings.ts';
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

const TRAEFIK_API_VERSION = 'traefik.io/v1alpha1';

/** In Traefik, a missing weight is 1. */
const toWeightedBackends = (services: readonly unknown[]) =>
  services.map((entry) => ({
    name: getStringAtPath(entry, 'name'),
    weight: Number.isNaN(getNumberAtPath(entry, 'weight')) ? 1 : getNumberAtPath(entry, 'weight'),
  }));

const readTraefikServiceSplits = (objects: readonly KubeObject[]): readonly ObservedSplit[] =>
  selectSplitsOfApp(
    objects.map((object) =>
      toObservedSplit(
        `${object.metadata.name} spec.weighted.services`,
        toWeightedBackends(getArrayAtPath(object, 'spec', 'weighted', 'services')),
      ),
    ),
  );

const readIngressRouteSplits = (objects: readonly KubeObject[]): readonly ObservedSplit[] =>
  selectSplitsOfApp(
    objects.flatMap((object) =>
      getArrayAtPath(object, 'spec', 'routes').map((route, index) =>
        toObservedSplit(`spec.routes[${index}]`, toWeightedBackends(getArrayAtPath(route, 'services'))),
      ),
    ),
  );

const buildHostRule = (namespace: string, path: string, services: readonly unknown[]) => ({
  kind: 'Rule',
  match: `Host(\`${getShopHost(namespace)}\`)${path === '/' ? '' : ` && PathPrefix(\`${path}\`)`}`,
  services,
});

/** Builds a weighted TraefikService for stable, another for a different app, and the IngressRoute to both. */
const buildTraefikServiceObjects = (namespace: string): readonly KubeObject[] => [
  buildRouterObject(
    TRAEFIK_API_VERSION,
    'TraefikService',
    { name: 'checkout', namespace },
    {
      spec: { weighted: { services: [{ name: STABLE_NAME, port: 80, passHostHeader: true }] } },
    },
  ),
  buildRouterObject(
    TRAEFIK_API_VERSION,
    'TraefikService',
    { name: 'others', namespace },
    {
      spec: { weighted: { services: [{ name: 'search', port: 80, weight: 3 }] } },
    },
  ),
  buildRouterObject(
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
  buildRouterObject(
    TRAEFIK_API_VERSION,
    'TraefikService',
    { name: 'others', namespace },
    { spec: { weighted: { services: [{ name: 'search', port: 80 }] } } },
  ),
  buildRouterObject(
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
            { name: STABLE_NAME, port: 80, weight: 80 },
          ]),
          buildHostRule(namespace, '/others', [{ kind: 'TraefikService', name: 'others' }]),
          buildHostRule(namespace, '/', [{ name: STABLE_NAME, port: 80, passHostHeader: true }]),
        ],
      },
    },
  ),
];

/** Without TLS, a client sends no server name, so the TCP routes match on its source address. */
const buildClientIpMatch = (network: string): string => `HostSNI(\`*\`) && ClientIP(\`${network}\`)`;

/** Builds an IngressRouteTCP with a route for another app, a shared route, and a catch-all for stable. */
const buildIngressRouteTcp = (namespace: string): KubeObject =>
  buildRouterObject(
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
              { name: STABLE_NAME, port: 80, weight: 80 },
            ],
          },
          { match: 'HostSNI(`*`)', services: [{ name: STABLE_NAME, port: 80 }] },
        ],
      },
    },
  );

export const traefikRouterCases: readonly RouterCase[] = [
  {
    name: 'ingressroute',
    short: 'planned',
    route: 'ingressroute/checkout',
    objects: (namespace) => [...buildRouterShopObjects(namespace), ...buildIngressRouteObjects(namespace)],
    watched: ['IngressRoute'],
    splits: readIngressRouteSplits,
    // The case uses Traefik's own counters, because Traefik renames stable's series as soon as the canary is added to
    // the rule.
    plane: {
      needs: 'traefik',
      sender: (host, headers) => createGatewayHttpSender(host, '/', headers),
      metrics: '- preset: traefik',
    },
  },
  {
    name: 'traefikservice',
    short: 'planned',
    route: 'traefikservice/checkout',
    objects: (namespace) => [...buildRouterShopObjects(namespace), ...buildTraefikServiceObjects(namespace)],
    watched: ['TraefikService'],
    splits: readTraefikServiceSplits,
    plane: { needs: 'traefik', sender: (host, headers) => createGatewayHttpSender(host, '/', headers) },
  },
  {
    name: 'ingressroutetcp',
    short: 'planned',
    route: 'ingressroutetcp/checkout',
    objects: (namespace) => [...buildRouterShopObjects(namespace), buildIngressRouteTcp(namespace)],
    watched: ['IngressRouteTCP'],
    splits: readIngressRouteSplits,
    plane: { needs: 'traefik', sender: () => createGatewayTcpSender(PORT.gatewayTcp) },
  },
];
