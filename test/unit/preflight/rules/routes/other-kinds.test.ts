import { describe, expect, test } from 'vitest';
import { routers } from '../../../../../src/adapters/routers/index.ts';
import { skipperRouter } from '../../../../../src/adapters/routers/skipper/skipper.ts';
import { getApiGroup, type KubeObject } from '../../../../../src/base/kube/objects.ts';
import { selectServedRouteKinds } from '../../../../../src/preflight/routes/path-kinds.ts';
import { bypassPathsCheck } from '../../../../../src/preflight/rules/routes/bypass-paths.ts';
import { buildShopObject } from '../../../core/workloads/deployment/world.ts';
import { runClusterCheck } from '../run-cluster-check.ts';

/**
 * Builds a route spec that sends traffic to the named Service. A null weight makes it the only backend, without a
 * weight.
 */
type RouteSpecBuilder = (name: string, weight: number | null) => object;

const withWeight = (entry: object, weight: number | null): object => (weight === null ? entry : { ...entry, weight });
const buildGatewaySpec: RouteSpecBuilder = (name, weight) => ({
  rules: [{ backendRefs: [withWeight({ name, port: 80 }, weight)] }],
});
const buildServiceEntry: RouteSpecBuilder = (name, weight) => withWeight({ name, port: 80 }, weight);
const buildIngressRouteSpec: RouteSpecBuilder = (name, weight) => ({
  routes: [
    { services: [buildServiceEntry(name, weight), ...(weight === null ? [] : [buildServiceEntry('other', 1)])] },
  ],
});
const buildTraefikServiceSpec: RouteSpecBuilder = (name, weight) => ({
  weighted: { services: [buildServiceEntry(name, weight)] },
});
const buildKumaSpec: RouteSpecBuilder = (name, weight) => ({
  to: [
    {
      targetRef: { kind: 'MeshService', name: 'entry', namespace: 'shop' },
      rules: [
        { default: { backendRefs: [withWeight({ kind: 'MeshService', name, namespace: 'shop', port: 80 }, weight)] } },
      ],
    },
  ],
});
const buildF5Upstreams = (name: string) => [{ name: 'up', service: name, port: 80 }];
/** The weights of F5's splits must add up to 100. */
const createF5SpecBuilder =
  (routesField: string): RouteSpecBuilder =>
  (name, weight) => ({
    upstreams: buildF5Upstreams(name),
    [routesField]: [
      weight === null
        ? { path: '/', action: { pass: 'up' } }
        : {
            path: '/',
            splits: [
              { weight, action: { pass: 'up' } },
              { weight: 100 - weight, action: { pass: 'other' } },
            ],
          },
    ],
  });
const buildKubeDestination = (name: string) => ({ kube: { ref: { name, namespace: 'shop' }, port: 80 } });
const buildGlooSpec: RouteSpecBuilder = (name, weight) => ({
  routes: [
    {
      routeAction:
        weight === null
          ? { single: buildKubeDestination(name) }
          : { multi: { destinations: [{ destination: buildKubeDestination(name), weight }] } },
    },
  ],
});
const buildIstioSpec: RouteSpecBuilder = (name, weight) => ({
  http: [
    { route: [withWeight({ destination: { host: `${name}.shop.svc` } }, weight), ...buildOtherDestinations(weight)] },
  ],
});
const buildOtherDestinations = (weight: number | null) =>
  weight === null ? [] : [{ destination: { host: 'other' }, weight: 1 }];

const SPEC_BUILDERS: Readonly<Record<string, RouteSpecBuilder>> = {
  'HTTPRoute.gateway.networking.k8s.io': buildGatewaySpec,
  'GRPCRoute.gateway.networking.k8s.io': buildGatewaySpec,
  'TLSRoute.gateway.networking.k8s.io': buildGatewaySpec,
  'TCPRoute.gateway.networking.k8s.io': buildGatewaySpec,
  'UDPRoute.gateway.networking.k8s.io': buildGatewaySpec,
  'HTTPRoute.policy.linkerd.io': buildGatewaySpec,
  'VirtualService.networking.istio.io': buildIstioSpec,
  'TraefikService.traefik.io': buildTraefikServiceSpec,
  'TraefikService.traefik.containo.us': buildTraefikServiceSpec,
  'IngressRoute.traefik.io': buildIngressRouteSpec,
  'IngressRoute.traefik.containo.us': buildIngressRouteSpec,
  'IngressRouteTCP.traefik.io': buildIngressRouteSpec,
  'IngressRouteTCP.traefik.containo.us': buildIngressRouteSpec,
  'IngressRouteUDP.traefik.io': buildIngressRouteSpec,
  'IngressRouteUDP.traefik.containo.us': buildIngressRouteSpec,
  'Route.route.openshift.io': (name, weight) => ({ to: withWeight({ kind: 'Service', name }, weight) }),
  'VirtualServer.k8s.nginx.org': createF5SpecBuilder('routes'),
  'VirtualServerRoute.k8s.nginx.org': createF5SpecBuilder('subroutes'),
  'TransportServer.k8s.nginx.org': (name, weight) => ({
    upstreams: buildF5Upstreams(name),
    action: { pass: weight === 0 ? 'other' : 'up' },
  }),
  'HTTPProxy.projectcontour.io': (name, weight) => ({
    routes: [
      { services: [buildServiceEntry(name, weight), ...(weight === null ? [] : [buildServiceEntry('other', 1)])] },
    ],
  }),
  'RouteGroup.zalando.org': (name, weight) => ({
    backends: [
      { name: 'up', type: 'service', serviceName: name, servicePort: 80 },
      { name: 'other', type: 'shunt' },
    ],
    routes: [
      {
        backends: [
          withWeight({ backendName: 'up' }, weight),
          ...(weight === null ? [] : [{ backendName: 'other', weight: 1 }]),
        ],
      },
    ],
  }),
  'MeshHTTPRoute.kuma.io': buildKumaSpec,
  'MeshTCPRoute.kuma.io': buildKumaSpec,
  'ApisixRoute.apisix.apache.org': (name, weight) => ({
    http: [{ name: 'all', backends: [withWeight({ serviceName: name, servicePort: 80 }, weight)] }],
  }),
  'Mapping.getambassador.io': (name, weight) => withWeight({ prefix: '/', service: `http://${name}.shop:80` }, weight),
  'TCPMapping.getambassador.io': (name, weight) => withWeight({ port: 8080, service: `${name}:80` }, weight),
  'RouteTable.gateway.solo.io': buildGlooSpec,
  'VirtualService.gateway.solo.io': (name, weight) => ({ virtualHost: buildGlooSpec(name, weight) }),
  'TrafficSplit.split.smi-spec.io': (name, weight) => ({
    service: 'entry',
    backends: [withWeight({ service: name }, weight), ...(weight === null ? [] : [{ service: 'other', weight: 1 }])],
  }),
  'ServiceSplitter.consul.hashicorp.com': (name, weight) => ({ splits: [{ service: name, weight: weight ?? 100 }] }),
  'ServiceRouter.consul.hashicorp.com': (name, weight) => ({
    routes: weight === 0 ? [] : [{ destination: { service: name, serviceSubset: 'v1' } }],
  }),
  'VirtualRouter.appmesh.k8s.aws': (name, weight) => ({
    routes: [
      {
        name: 'all',
        httpRoute: { action: { weightedTargets: [withWeight({ virtualNodeRef: { name } }, weight ?? 1)] } },
      },
    ],
  }),
};

const routeKinds = selectServedRouteKinds(
  routers.filter(({ workloadAdapter }) => workloadAdapter === undefined),
  null,
);
const formatGroupKind = (type: { readonly apiVersion: string; readonly kind: string }): string =>
  `${type.kind}.${getApiGroup(type)}`;
const nonIngressKinds = routeKinds.filter(({ type }) => type.kind !== 'Ingress');

/** The route in the `route` input is an HTTPRoute, so the second route under test can be of the same kind. */
const HTTP_ROUTE = { apiVersion: 'gateway.networking.k8s.io/v1', kind: 'HTTPRoute', plural: 'httproutes' };
const SPLIT_ROUTE_REF = { ...HTTP_ROUTE, namespace: 'shop', name: 'checkout' };
const runBypassCheck = (...objects: readonly KubeObject[]) =>
  runClusterCheck(bypassPathsCheck, { others: objects, routes: [SPLIT_ROUTE_REF], changes: { service: 'checkout' } });

test('has a spec builder for every route kind that a router knows, except Ingress', () => {
  expect([...new Set(nonIngressKinds.map(({ type }) => formatGroupKind(type)))].sort()).toEqual(
    Object.keys(SPEC_BUILDERS).sort(),
  );
});

describe.each(nonIngressKinds.map((path) => [formatGroupKind(path.type), path] as const))(
  'a second %s that may bypass the split',
  (key, path) => {
    const buildSpec = SPEC_BUILDERS[key] ?? buildGatewaySpec;
    const buildSecondRoute = (spec: unknown) => buildShopObject(path.type, 'admin', { spec });
    const listReportedRoutes = (spec: unknown) => runBypassCheck(buildSecondRoute(spec)).map(({ where }) => where);

    test('reports a second route to the Service, with or without a weight', () => {
      expect(listReportedRoutes(buildSpec('checkout', null))).toEqual([`${path.type.kind} admin`]);
      expect(listReportedRoutes(buildSpec('checkout', 1))).toEqual([`${path.type.kind} admin`]);
    });

    test('does not report a second route that gives the Service weight 0', () => {
      expect(listReportedRoutes(buildSpec('checkout', 0))).toEqual([]);
    });

    test('does not report a second route to another Service', () => {
      expect(listReportedRoutes(buildSpec('catalog', null))).toEqual([]);
      expect(listReportedRoutes(buildSpec('checkout-v2', 1))).toEqual([]);
    });

    test('suggests a `route` block with both routes if their router can split them together', () => {
      const [named, second] = [buildShopObject(path.type, 'checkout'), buildSecondRoute(buildSpec('checkout', null))];
      const [finding] = runClusterCheck(bypassPathsCheck, {
        others: [named, second],
        router: path.routerName,
        routes: [{ ...path.type, namespace: 'shop', name: 'checkout' }],
        changes: { service: 'checkout' },
      });

      const block = `route: |\n  ${path.routePrefix}/checkout\n  ${path.routePrefix}/admin`;
      expect(finding?.snippet?.text).toBe(path.routePrefix === null ? undefined : block);
    });

    test.each([
      ['an undefined spec', undefined],
      ['null', null],
      ['a string', 'x'],
      ['a list', [['x']]],
      ['members of other types', { routes: 7, rules: 'x', http: [null], to: 'x', weighted: [], virtualHost: 3 }],
      [
        'entries of other types',
        { routes: [null, 3], rules: [[]], services: [{ name: {} }], backends: [null], to: [4] },
      ],
      ['prototype keys', JSON.parse('{"__proto__": {"rules": []}, "constructor": {"name": "x"}}')],
    ])('ignores a malformed second route without throwing: %s', (_, spec) => {
      expect(listReportedRoutes(spec)).toEqual([]);
    });
  },
);

describe('bypassing routes that cannot be split', () => {
  const buildKind = (kind: string, apiVersion: string) => ({ apiVersion, kind, plural: `${kind.toLowerCase()}s` });
  const TRAEFIK = 'traefik.io/v1alpha1';
  const countFindings = (kind: string, apiVersion: string, spec: object) =>
    runBypassCheck(buildShopObject(buildKind(kind, apiVersion), 'admin', { spec })).length;

  test('reports any TraefikService that routes to stable, but not a mirror or a same-named TraefikService', () => {
    const countForTraefikService = (spec: object) => countFindings('TraefikService', TRAEFIK, spec);
    const named = { name: 'checkout', port: 80 };
    const chained = { name: 'checkout', kind: 'TraefikService' };

    expect(countForTraefikService({ mirroring: { ...named, mirrors: [] } })).toBe(1);
    expect(countForTraefikService({ failover: { service: { name: 'a' }, fallback: named } })).toBe(1);
    expect(countForTraefikService({ highestRandomWeight: { services: [named] } })).toBe(1);
    expect(countForTraefikService({ weighted: { services: [{ ...named, weight: 1.5 }] } })).toBe(1);
    expect(countForTraefikService({ mirroring: { ...chained, mirrors: [named] } })).toBe(0);
    expect(countForTraefikService({ failover: { service: chained, fallback: chained } })).toBe(0);
    expect(countFindings('IngressRoute', TRAEFIK, { routes: [{ services: [chained] }] })).toBe(0);
  });

  test('reports an ApisixRoute stream, and a MeshHTTPRoute rule without backends', () => {
    const stream = { protocol: 'TCP', backend: { serviceName: 'checkout', servicePort: 80 } };
    const to = { targetRef: { kind: 'MeshService', name: 'checkout', namespace: 'shop' }, rules: [{ default: {} }] };

    expect(countFindings('ApisixRoute', 'apisix.apache.org/v2', { stream: [stream] })).toBe(1);
    expect(countFindings('MeshHTTPRoute', 'kuma.io/v1alpha1', { to: [to] })).toBe(1);
  });

  test('reports a route with unreadable backends only if it names the Service', () => {
    const rules = (name: string) => ({ rules: [{ backendRefs: [{ name, weight: 'most' }] }] });

    expect(countFindings('HTTPRoute', HTTP_ROUTE.apiVersion, rules('checkout'))).toBe(1);
    expect(countFindings('HTTPRoute', HTTP_ROUTE.apiVersion, rules('catalog'))).toBe(0);
  });

  test('suggests a `route` block with only the bypassing routes that the same router can split', () => {
    const [finding] = runBypassCheck(
      buildShopObject(HTTP_ROUTE, 'admin', { spec: buildGatewaySpec('checkout', null) }),
      buildShopObject(buildKind('IngressRoute', TRAEFIK), 'old', { spec: buildIngressRouteSpec('checkout', null) }),
    );

    expect(finding?.message).toContain('HTTPRoute admin, IngressRoute old also send traffic to');
    expect(finding?.snippet?.text).toBe('route: |\n  httproute/checkout\n  httproute/admin');
  });

  test('does not report an object that a controller generated from the split route', () => {
    const owner = { apiVersion: HTTP_ROUTE.apiVersion, kind: 'HTTPRoute', uid: 'u' };
    const buildGeneratedProxy = (name: string) =>
      buildShopObject(buildKind('HTTPProxy', 'projectcontour.io/v1'), 'made', {
        metadata: { ownerReferences: [{ ...owner, name }] },
        spec: { routes: [{ services: [{ name: 'checkout', port: 80 }] }] },
      });

    expect(runBypassCheck(buildGeneratedProxy('checkout'))).toEqual([]);
    expect(runBypassCheck(buildGeneratedProxy('other'))).toHaveLength(1);
  });
});

describe('an Ingress that may bypass the split', () => {
  const INGRESS = { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', plural: 'ingresses' };
  const backend = (name: string, port: object = { number: 80 }) => ({ backend: { service: { name, port } } });
  const countIngressFindings = (annotations: Readonly<Record<string, string>>, spec: object) =>
    runBypassCheck(buildShopObject(INGRESS, 'admin', { metadata: { annotations }, spec })).length;
  const path = (...backends: readonly object[]) => ({ rules: [{ http: { paths: backends } }] });
  const nginx = { 'nginx.ingress.kubernetes.io/canary': 'true' };
  const weight = 'nginx.ingress.kubernetes.io/canary-weight';

  test('reports an Ingress of any controller whose path or default backend names the Service', () => {
    expect(countIngressFindings({}, path(backend('checkout')))).toBe(1);
    expect(countIngressFindings({}, { ingressClassName: 'nginx', defaultBackend: backend('checkout').backend })).toBe(
      1,
    );
    expect(countIngressFindings({}, { ingressClassName: 'skipper', defaultBackend: backend('checkout').backend })).toBe(
      1,
    );
  });

  test("the Skipper router counts an Ingress's default backend as a route to the Service", () => {
    const spec = (name: string) => ({ ingressClassName: 'skipper', defaultBackend: backend(name).backend });
    const routesToStable = (name: string) =>
      skipperRouter.routesToService(buildShopObject(INGRESS, 'admin', { spec: spec(name) }), {
        namespace: 'shop',
        name: 'checkout',
      });

    expect([routesToStable('checkout'), routesToStable('catalog')]).toEqual([true, false]);
  });

  test('reports an Ingress annotated for two controllers if either would route to the Service', () => {
    const idle = { ...nginx, [weight]: '0' };

    expect(
      countIngressFindings({ ...idle, 'zalando.org/backend-weights': '{"checkout": 1}' }, path(backend('checkout'))),
    ).toBe(1);
  });

  test('ignores an nginx canary Ingress with weight 0, but not one with a weight or a header', () => {
    const spec = { ingressClassName: 'nginx', ...path(backend('checkout')) };

    expect(countIngressFindings({ ...nginx, [weight]: '0' }, spec)).toBe(0);
    expect(countIngressFindings({ ...nginx, [weight]: '5' }, spec)).toBe(1);
    expect(countIngressFindings({ ...nginx, 'nginx.ingress.kubernetes.io/canary-by-header': 'x' }, spec)).toBe(1);
  });

  test('reports a Skipper or ALB Ingress only if its annotation gives the Service a weight above 0', () => {
    const both = path(backend('checkout'), backend('catalog'));
    const action = (share: number) => ({
      'alb.ingress.kubernetes.io/actions.split': JSON.stringify({
        type: 'forward',
        forwardConfig: {
          targetGroups: [
            { serviceName: 'checkout', servicePort: 80, weight: share },
            { serviceName: 'catalog', servicePort: 80, weight: 1 },
          ],
        },
      }),
    });
    const albSpec = { ingressClassName: 'alb', ...path(backend('split', { name: 'use-annotation' })) };

    expect(countIngressFindings({ 'zalando.org/backend-weights': '{"checkout": 0, "catalog": 1}' }, both)).toBe(0);
    expect(countIngressFindings({ 'zalando.org/backend-weights': '{"checkout": 1, "catalog": 1}' }, both)).toBe(1);
    expect(countIngressFindings(action(0), albSpec)).toBe(0);
    expect(countIngressFindings(action(1), albSpec)).toBe(1);
  });
});
