import { describe, expect, test } from 'vitest';
import { bypassPathsCheck } from '../../../../../src/preflight/rules/routes/bypass-paths.ts';
import { formatRouteFindingLine } from '../../../../conformance/router-fixture.ts';
import { buildClusterIpService, buildShopObject } from '../../../core/workloads/deployment/world.ts';
import { runClusterCheck, summarizeFindings } from '../run-cluster-check.ts';

const INGRESS = { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', plural: 'ingresses' };
const HTTP_ROUTE = { apiVersion: 'gateway.networking.k8s.io/v1', kind: 'HTTPRoute', plural: 'httproutes' };
const GRPC_ROUTE = { ...HTTP_ROUTE, kind: 'GRPCRoute', plural: 'grpcroutes' };
const TLS_ROUTE = { ...HTTP_ROUTE, kind: 'TLSRoute', plural: 'tlsroutes' };
const TCP_ROUTE = { ...HTTP_ROUTE, kind: 'TCPRoute', plural: 'tcproutes' };

const buildIngressPath = (name: string) => ({ backend: { service: { name, port: { number: 80 } } } });
const buildIngress = (name: string, spec: object) => buildShopObject(INGRESS, name, { spec });
const buildRoute = (name: string, backendRefs: readonly object[], type = HTTP_ROUTE) =>
  buildShopObject(type, name, { spec: { rules: [{ backendRefs }] } });

const splitRouteRef = { ...HTTP_ROUTE, namespace: 'shop', name: 'checkout' };
/** Runs the check as for `route: httproute/checkout`, with the given objects added to the cluster. */
const runBypassCheck = (...others: readonly ReturnType<typeof buildShopObject>[]) => {
  const objects = [buildRoute('checkout', [{ name: 'checkout', port: 80 }]), ...others];
  return runClusterCheck(bypassPathsCheck, {
    others: objects,
    routes: [splitRouteRef],
    changes: { service: 'checkout' },
  });
};

describe("paths to stable's pods that bypass the traffic split", () => {
  test('finds no bypass in a cluster with one Service and one route', () => {
    expect(runBypassCheck()).toEqual([]);
  });

  test("warns about other Services that select stable's pods, and names them", () => {
    const findings = runBypassCheck(
      buildClusterIpService('checkout-headless', { app: 'checkout' }, { spec: { clusterIP: 'None' } }),
      buildClusterIpService('checkout-internal', { app: 'checkout' }),
      buildClusterIpService('catalog', { app: 'catalog' }),
      buildClusterIpService('nothing', {}),
    );

    expect(summarizeFindings(findings)).toEqual(['warning ambiguous-service']);
    expect(formatRouteFindingLine(findings[0])).toMatch(
      /bypass-service .*Service checkout-headless.*Service checkout-internal.*Service checkout/,
    );
    expect(findings[0]?.bypassingObjects).toEqual(['Service shop/checkout-headless', 'Service shop/checkout-internal']);
  });

  test('warns about VirtualServices that send traffic to stable, by any form of its host', () => {
    const buildVirtualService = (name: string, spec: object) =>
      buildShopObject(
        { apiVersion: 'networking.istio.io/v1', kind: 'VirtualService', plural: 'virtualservices' },
        name,
        {
          spec,
        },
      );
    const buildDestination = (host: string, weight?: number) => ({ destination: { host }, weight });
    const findings = runBypassCheck(
      buildVirtualService('mesh', { http: [{ route: [buildDestination('checkout.shop.svc.cluster.local')] }] }),
      buildVirtualService('tcp', {
        tcp: [{ route: [buildDestination('catalog', 1), buildDestination('checkout', 1)] }],
      }),
      buildVirtualService('idle', {
        http: [{ route: [buildDestination('catalog', 1), buildDestination('checkout')] }, { redirect: {} }],
      }),
      buildVirtualService('elsewhere', { http: [{ route: [buildDestination('checkout.cart')] }], tls: 7 }),
    );

    expect(summarizeFindings(findings)).toEqual(['warning ambiguous-route']);
    expect(findings[0]?.bypassingObjects).toEqual(['VirtualService shop/mesh', 'VirtualService shop/tcp']);
    expect(findings[0]?.advice).toMatch(/router/);
  });

  test('does not report a Service that a rollout created as a bypass', () => {
    const rolloutService = buildShopObject({ apiVersion: 'v1', kind: 'Service', plural: 'services' }, 'checkout-old', {
      metadata: { labels: { 'app.kubernetes.io/managed-by': 'canary-rollout' } },
      spec: { selector: { app: 'checkout' } },
    });

    expect(runBypassCheck(rolloutService)).toEqual([]);
  });

  test('reports Ingresses that reach stable by a path, a default backend or a second Service', () => {
    const findings = runBypassCheck(
      buildClusterIpService('checkout-internal', { app: 'checkout' }),
      buildIngress('by-path', {
        rules: [{ http: { paths: [buildIngressPath('catalog'), buildIngressPath('checkout')] } }],
      }),
      buildIngress('by-default', { defaultBackend: { service: { name: 'checkout-internal' } } }),
      buildIngress('elsewhere', { defaultBackend: { service: { name: 'catalog' } } }),
    );

    expect(findings.map(({ where }) => where)).toEqual(['Service checkout-internal', 'Ingress by-path']);
    expect(findings[1]?.bypassingObjects).toEqual(['Ingress shop/by-path', 'Ingress shop/by-default']);
  });

  test("does not report the split Ingress or the canary's Ingress as a bypass", () => {
    const specToStable = { ingressClassName: 'nginx', rules: [{ http: { paths: [buildIngressPath('checkout')] } }] };
    const canaryIngress = buildShopObject(INGRESS, 'checkout-canary', {
      metadata: { labels: { 'app.kubernetes.io/managed-by': 'canary-rollout' } },
      spec: specToStable,
    });

    const findings = runClusterCheck(bypassPathsCheck, {
      others: [
        buildIngress('checkout', specToStable),
        canaryIngress,
        buildIngress('admin', specToStable),
        buildRoute('grpc', [{ name: 'checkout' }], GRPC_ROUTE),
      ],
      router: 'nginx',
      routes: [{ ...INGRESS, namespace: 'shop', name: 'checkout' }],
      changes: { service: 'checkout' },
    });

    expect(findings.map(({ where }) => where)).toEqual(['GRPCRoute grpc', 'Ingress admin']);
    expect(findings[0]?.advice).toMatch(/released/);
    expect(findings[1]?.snippet?.text).toBe('route: |\n  nginx/checkout\n  nginx/admin');
  });

  test('reports TLSRoutes and TCPRoutes that bypass the split', () => {
    const findings = runBypassCheck(
      buildRoute('tls', [{ name: 'checkout' }], TLS_ROUTE),
      buildRoute('db', [{ name: 'checkout' }], TCP_ROUTE),
    );

    expect(findings[0]?.bypassingObjects).toEqual(['TLSRoute shop/tls', 'TCPRoute shop/db']);
  });

  test('warns about unlisted routes to the Service, and suggests a `route` block with all of them', () => {
    const findings = runBypassCheck(
      buildRoute('admin', [{ name: 'checkout', port: 80 }]),
      buildRoute('calls', [{ name: 'checkout', port: 80 }], GRPC_ROUTE),
      buildRoute('elsewhere', [{ name: 'catalog', port: 80 }]),
      buildRoute('other-namespace', [{ name: 'checkout', namespace: 'other', port: 80 }]),
      buildRoute('off', [{ name: 'checkout', port: 80, weight: 0 }]),
    );

    expect(summarizeFindings(findings)).toEqual(['warning ambiguous-route']);
    expect(formatRouteFindingLine(findings[0])).toMatch(/bypass-route .*HTTPRoute.*GRPCRoute.*`route`/);
    expect(findings[0]?.snippet?.text).toBe('route: |\n  httproute/checkout\n  httproute/admin\n  grpcroute/calls');
  });

  test('explains that a route to a second Service cannot be split with the released one', () => {
    const findings = runBypassCheck(
      buildClusterIpService('checkout-internal', { app: 'checkout' }),
      buildRoute('internal', [{ name: 'checkout-internal', port: 80 }]),
    );

    expect(findings[1]?.advice).toMatch(/released/);
  });

  test('names at most five bypassing Services in the message, but keeps all in the finding', () => {
    const names = ['a', 'b', 'c', 'd', 'e', 'f', 'g'];

    const [finding] = runBypassCheck(...names.map((name) => buildClusterIpService(name, { app: 'checkout' })));

    expect(formatRouteFindingLine(finding)).toMatch(/bypass-service .*2/);
    expect(finding?.bypassingObjects).toHaveLength(7);
  });

  test('reports no bypassing routes with `route: replicas`, which splits behind the Service', () => {
    const others = [
      buildRoute('admin', [{ name: 'checkout', port: 80 }]),
      buildIngress('by-default', { defaultBackend: { service: { name: 'checkout' } } }),
    ];

    expect(runClusterCheck(bypassPathsCheck, { others, spec: { route: { kind: 'replicas' } } })).toEqual([]);
  });

  test('reports no bypass for a kind that it has no RBAC permission to list', () => {
    const others = [buildIngress('by-default', { defaultBackend: { service: { name: 'checkout' } } })];

    expect(runClusterCheck(bypassPathsCheck, { others, unread: ['Ingress'] })).toEqual([]);
  });
});
