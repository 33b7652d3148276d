import { describe, expect, test } from 'vitest';
import { getApiGroup, type KubeObject } from '../../../../src/kube/objects/objects.ts';
import { selectServedPathKinds } from '../../../../src/preflight/path-kinds.ts';
import { routers } from '../../../../src/routers/index.ts';
import { skipperRouter } from '../../../../src/routers/skipper/skipper.ts';
import { bypassPathsCheck } from '../../../../src/rules/routes/bypass-paths.ts';
import { object } from '../../workloads/deployment/world.ts';
import { findAround } from '../around.ts';

/** Leads to a Service with a weight; null: without one, as the only destination. */
type SpecOf = (name: string, weight: number | null) => object;

const weighed = (entry: object, weight: number | null): object => (weight === null ? entry : { ...entry, weight });
const backendRefs: SpecOf = (name, weight) => ({ rules: [{ backendRefs: [weighed({ name, port: 80 }, weight)] }] });
const entry: SpecOf = (name, weight) => weighed({ name, port: 80 }, weight);
const services: SpecOf = (name, weight) => ({
  routes: [{ services: [entry(name, weight), ...(weight === null ? [] : [entry('other', 1)])] }],
});
const weightedServices: SpecOf = (name, weight) => ({ weighted: { services: [entry(name, weight)] } });
const meshRules: SpecOf = (name, weight) => ({
  to: [
    {
      targetRef: { kind: 'MeshService', name: 'entry', namespace: 'shop' },
      rules: [
        { default: { backendRefs: [weighed({ kind: 'MeshService', name, namespace: 'shop', port: 80 }, weight)] } },
      ],
    },
  ],
});
const upstream = (name: string) => [{ name: 'up', service: name, port: 80 }];
/** Weights of F5 add up to 100. */
const splits =
  (list: string): SpecOf =>
  (name, weight) => ({
    upstreams: upstream(name),
    [list]: [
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
const kube = (name: string) => ({ kube: { ref: { name, namespace: 'shop' }, port: 80 } });
const glooRoutes: SpecOf = (name, weight) => ({
  routes: [
    {
      routeAction:
        weight === null ? { single: kube(name) } : { multi: { destinations: [{ destination: kube(name), weight }] } },
    },
  ],
});
const destinations: SpecOf = (name, weight) => ({
  http: [{ route: [weighed({ destination: { host: `${name}.shop.svc` } }, weight), ...other(weight)] }],
});
const other = (weight: number | null) => (weight === null ? [] : [{ destination: { host: 'other' }, weight: 1 }]);

const TABLE: Readonly<Record<string, SpecOf>> = {
  'HTTPRoute.gateway.networking.k8s.io': backendRefs,
  'GRPCRoute.gateway.networking.k8s.io': backendRefs,
  'TLSRoute.gateway.networking.k8s.io': backendRefs,
  'TCPRoute.gateway.networking.k8s.io': backendRefs,
  'UDPRoute.gateway.networking.k8s.io': backendRefs,
  'HTTPRoute.policy.linkerd.io': backendRefs,
  'VirtualService.networking.istio.io': destinations,
  'TraefikService.traefik.io': weightedServices,
  'TraefikService.traefik.containo.us': weightedServices,
  'IngressRoute.traefik.io': services,
  'IngressRoute.traefik.containo.us': services,
  'IngressRouteTCP.traefik.io': services,
  'IngressRouteTCP.traefik.containo.us': services,
  'IngressRouteUDP.traefik.io': services,
  'IngressRouteUDP.traefik.containo.us': services,
  'Route.route.openshift.io': (name, weight) => ({ to: weighed({ kind: 'Service', name }, weight) }),
  'VirtualServer.k8s.nginx.org': splits('routes'),
  'VirtualServerRoute.k8s.nginx.org': splits('subroutes'),
  'TransportServer.k8s.nginx.org': (name, weight) => ({
    upstreams: upstream(name),
    action: { pass: weight === 0 ? 'other' : 'up' },
  }),
  'HTTPProxy.projectcontour.io': (name, weight) => ({
    routes: [{ services: [entry(name, weight), ...(weight === null ? [] : [entry('other', 1)])] }],
  }),
  'RouteGroup.zalando.org': (name, weight) => ({
    backends: [
      { name: 'up', type: 'service', serviceName: name, servicePort: 80 },
      { name: 'other', type: 'shunt' },
    ],
    routes: [
      {
        backends: [
          weighed({ backendName: 'up' }, weight),
          ...(weight === null ? [] : [{ backendName: 'other', weight: 1 }]),
        ],
      },
    ],
  }),
  'MeshHTTPRoute.kuma.io': meshRules,
  'MeshTCPRoute.kuma.io': meshRules,
  'ApisixRoute.apisix.apache.org': (name, weight) => ({
    http: [{ name: 'all', backends: [weighed({ serviceName: name, servicePort: 80 }, weight)] }],
  }),
  'Mapping.getambassador.io': (name, weight) => weighed({ prefix: '/', service: `http://${name}.shop:80` }, weight),
  'TCPMapping.getambassador.io': (name, weight) => weighed({ port: 8080, service: `${name}:80` }, weight),
  'RouteTable.gateway.solo.io': glooRoutes,
  'VirtualService.gateway.solo.io': (name, weight) => ({ virtualHost: glooRoutes(name, weight) }),
  'TrafficSplit.split.smi-spec.io': (name, weight) => ({
    service: 'entry',
    backends: [weighed({ service: name }, weight), ...(weight === null ? [] : [{ service: 'other', weight: 1 }])],
  }),
  'ServiceSplitter.consul.hashicorp.com': (name, weight) => ({ splits: [{ service: name, weight: weight ?? 100 }] }),
  'ServiceRouter.consul.hashicorp.com': (name, weight) => ({
    routes: weight === 0 ? [] : [{ destination: { service: name, serviceSubset: 'v1' } }],
  }),
  'VirtualRouter.appmesh.k8s.aws': (name, weight) => ({
    routes: [
      {
        name: 'all',
        httpRoute: { action: { weightedTargets: [weighed({ virtualNodeRef: { name } }, weight ?? 1)] } },
      },
    ],
  }),
};

const paths = selectServedPathKinds(
  routers.filter(({ workload }) => workload === undefined),
  null,
);
const textOf = (type: { readonly apiVersion: string; readonly kind: string }): string =>
  `${type.kind}.${getApiGroup(type)}`;
const others = paths.filter(({ type }) => type.kind !== 'Ingress');

/** The named route is of a kind that the object under test may be of too. */
const ROUTE = { apiVersion: 'gateway.networking.k8s.io/v1', kind: 'HTTPRoute', plural: 'httproutes' };
const NAMED = { ...ROUTE, namespace: 'shop', name: 'checkout' };
const around = (...objects: readonly KubeObject[]) =>
  findAround(bypassPathsCheck, { others: objects, routes: [NAMED], changes: { service: 'checkout' } });

test('the table has every kind of route that a router knows', () => {
  expect([...new Set(others.map(({ type }) => textOf(type)))].sort()).toEqual(Object.keys(TABLE).sort());
});

describe.each(others.map((path) => [textOf(path.type), path] as const))('a second %s', (key, path) => {
  const specOf = TABLE[key] ?? backendRefs;
  const made = (spec: unknown) => object(path.type, 'admin', { spec });
  const said = (spec: unknown) => around(made(spec)).map(({ where }) => where);

  test('that leads to the Service is told, with a weight and without', () => {
    expect(said(specOf('checkout', null))).toEqual([`${path.type.kind} admin`]);
    expect(said(specOf('checkout', 1))).toEqual([`${path.type.kind} admin`]);
  });

  test('that gives it weight 0 is not', () => {
    expect(said(specOf('checkout', 0))).toEqual([]);
  });

  test('that leads to another Service is not', () => {
    expect(said(specOf('catalog', null))).toEqual([]);
    expect(said(specOf('checkout-v2', 1))).toEqual([]);
  });

  test('is told with the block where its router splits it with the named route', () => {
    const [named, second] = [object(path.type, 'checkout'), made(specOf('checkout', null))];
    const [found] = findAround(bypassPathsCheck, {
      others: [named, second],
      router: path.router,
      routes: [{ ...path.type, namespace: 'shop', name: 'checkout' }],
      changes: { service: 'checkout' },
    });

    const block = `route: |\n  ${path.word}/checkout\n  ${path.word}/admin`;
    expect(found?.advice).toBe(
      path.word === null
        ? 'Routes can only be split together if they point to the released Service and use the same router.'
        : `List all routes to split all traffic:\n${block}`,
    );
  });

  test.each([
    ['nothing', undefined],
    ['null', null],
    ['a text', 'x'],
    ['a list', [['x']]],
    ['members of other types', { routes: 7, rules: 'x', http: [null], to: 'x', weighted: [], virtualHost: 3 }],
    ['entries of other types', { routes: [null, 3], rules: [[]], services: [{ name: {} }], backends: [null], to: [4] }],
    ['prototype keys', JSON.parse('{"__proto__": {"rules": []}, "constructor": {"name": "x"}}')],
  ])('of a strange shape throws nothing: %s', (_, spec) => {
    expect(said(spec)).toEqual([]);
  });
});

describe('what cannot be split leads to stable all the same', () => {
  const type = (kind: string, apiVersion: string) => ({ apiVersion, kind, plural: `${kind.toLowerCase()}s` });
  const TRAEFIK = 'traefik.io/v1alpha1';
  const one = (kind: string, apiVersion: string, spec: object) =>
    around(object(type(kind, apiVersion), 'admin', { spec })).length;

  test('a TraefikService of each form, but not where it leads to a TraefikService of the same name, or mirrors to it', () => {
    const of = (spec: object) => one('TraefikService', TRAEFIK, spec);
    const named = { name: 'checkout', port: 80 };
    const chained = { name: 'checkout', kind: 'TraefikService' };

    expect(of({ mirroring: { ...named, mirrors: [] } })).toBe(1);
    expect(of({ failover: { service: { name: 'a' }, fallback: named } })).toBe(1);
    expect(of({ highestRandomWeight: { services: [named] } })).toBe(1);
    expect(of({ weighted: { services: [{ ...named, weight: 1.5 }] } })).toBe(1);
    expect(of({ mirroring: { ...chained, mirrors: [named] } })).toBe(0);
    expect(of({ failover: { service: chained, fallback: chained } })).toBe(0);
    expect(one('IngressRoute', TRAEFIK, { routes: [{ services: [chained] }] })).toBe(0);
  });

  test('a stream of an ApisixRoute, and a rule of a MeshHTTPRoute without backends', () => {
    const stream = { protocol: 'TCP', backend: { serviceName: 'checkout', servicePort: 80 } };
    const to = { targetRef: { kind: 'MeshService', name: 'checkout', namespace: 'shop' }, rules: [{ default: {} }] };

    expect(one('ApisixRoute', 'apisix.apache.org/v2', { stream: [stream] })).toBe(1);
    expect(one('MeshHTTPRoute', 'kuma.io/v1alpha1', { to: [to] })).toBe(1);
  });

  test('a route whose entries cannot be read, if it names the Service', () => {
    const rules = (name: string) => ({ rules: [{ backendRefs: [{ name, weight: 'most' }] }] });

    expect(one('HTTPRoute', ROUTE.apiVersion, rules('checkout'))).toBe(1);
    expect(one('HTTPRoute', ROUTE.apiVersion, rules('catalog'))).toBe(0);
  });

  test('a second route of the same router is named in the block, beside one that cannot be', () => {
    const [found] = around(
      object(ROUTE, 'admin', { spec: backendRefs('checkout', null) }),
      object(type('IngressRoute', TRAEFIK), 'old', { spec: services('checkout', null) }),
    );

    expect(found?.message).toContain('HTTPRoute admin, IngressRoute old also send traffic to');
    expect(found?.advice).toBe(
      'Only some of them can be split together with the route:\nroute: |\n  httproute/checkout\n  httproute/admin',
    );
  });

  test('what a controller made of a named route is that route', () => {
    const owner = { apiVersion: ROUTE.apiVersion, kind: 'HTTPRoute', uid: 'u' };
    const made = (name: string) =>
      object(type('HTTPProxy', 'projectcontour.io/v1'), 'made', {
        metadata: { ownerReferences: [{ ...owner, name }] },
        spec: { routes: [{ services: [{ name: 'checkout', port: 80 }] }] },
      });

    expect(around(made('checkout'))).toEqual([]);
    expect(around(made('other'))).toHaveLength(1);
  });
});

describe('an Ingress', () => {
  const INGRESS = { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', plural: 'ingresses' };
  const backend = (name: string, port: object = { number: 80 }) => ({ backend: { service: { name, port } } });
  const found = (annotations: Readonly<Record<string, string>>, spec: object) =>
    around(object(INGRESS, 'admin', { metadata: { annotations }, spec })).length;
  const path = (...backends: readonly object[]) => ({ rules: [{ http: { paths: backends } }] });
  const nginx = { 'nginx.ingress.kubernetes.io/canary': 'true' };
  const weight = 'nginx.ingress.kubernetes.io/canary-weight';

  test('of any controller leads to what its fields name', () => {
    expect(found({}, path(backend('checkout')))).toBe(1);
    expect(found({}, { ingressClassName: 'nginx', defaultBackend: backend('checkout').backend })).toBe(1);
    expect(found({}, { ingressClassName: 'skipper', defaultBackend: backend('checkout').backend })).toBe(1);
  });

  test('leads by its default for the router that it is of', () => {
    const spec = (name: string) => ({ ingressClassName: 'skipper', defaultBackend: backend(name).backend });
    const told = (name: string) =>
      skipperRouter.routesToService(object(INGRESS, 'admin', { spec: spec(name) }), {
        namespace: 'shop',
        name: 'checkout',
      });

    expect([told('checkout'), told('catalog')]).toEqual([true, false]);
  });

  test('of two controllers leads where one of them says so', () => {
    const idle = { ...nginx, [weight]: '0' };

    expect(found({ ...idle, 'zalando.org/backend-weights': '{"checkout": 1}' }, path(backend('checkout')))).toBe(1);
  });

  test('of a canary without weight leads nobody anywhere', () => {
    const spec = { ingressClassName: 'nginx', ...path(backend('checkout')) };

    expect(found({ ...nginx, [weight]: '0' }, spec)).toBe(0);
    expect(found({ ...nginx, [weight]: '5' }, spec)).toBe(1);
    expect(found({ ...nginx, 'nginx.ingress.kubernetes.io/canary-by-header': 'x' }, spec)).toBe(1);
  });

  test('leads by the weights of its annotation, where it has some', () => {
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
    const use = { ingressClassName: 'alb', ...path(backend('split', { name: 'use-annotation' })) };

    expect(found({ 'zalando.org/backend-weights': '{"checkout": 0, "catalog": 1}' }, both)).toBe(0);
    expect(found({ 'zalando.org/backend-weights': '{"checkout": 1, "catalog": 1}' }, both)).toBe(1);
    expect(found(action(0), use)).toBe(0);
    expect(found(action(1), use)).toBe(1);
  });
});
