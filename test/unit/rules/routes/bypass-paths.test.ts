import { describe, expect, test } from 'vitest';
import { bypassPathsCheck } from '../../../../src/rules/routes/bypass-paths.ts';
import { lineOf } from '../../../conformance/router-fixture.ts';
import { object, service } from '../../workloads/deployment/world.ts';
import { findAround, marksOf } from '../around.ts';

const INGRESS = { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', plural: 'ingresses' };
const ROUTE = { apiVersion: 'gateway.networking.k8s.io/v1', kind: 'HTTPRoute', plural: 'httproutes' };
const GRPC = { ...ROUTE, kind: 'GRPCRoute', plural: 'grpcroutes' };
const TLS = { ...ROUTE, kind: 'TLSRoute', plural: 'tlsroutes' };
const TCP = { ...ROUTE, kind: 'TCPRoute', plural: 'tcproutes' };

const to = (name: string) => ({ backend: { service: { name, port: { number: 80 } } } });
const ingress = (name: string, spec: object) => object(INGRESS, name, { spec });
const route = (name: string, backendRefs: readonly object[], type = ROUTE) =>
  object(type, name, { spec: { rules: [{ backendRefs }] } });

const named = { ...ROUTE, namespace: 'shop', name: 'checkout' };
/** `route: httproute/checkout`. */
const around = (...others: readonly ReturnType<typeof object>[]) => {
  const all = [route('checkout', [{ name: 'checkout', port: 80 }]), ...others];
  return findAround(bypassPathsCheck, { others: all, routes: [named], changes: { service: 'checkout' } });
};

describe("other ways to stable's pods", () => {
  test('none are found in a shop with one Service and one route', () => {
    expect(around()).toEqual([]);
  });

  test("are other Services that select stable's pods, named with what it means for their callers", () => {
    const found = around(
      service('checkout-headless', { app: 'checkout' }, { spec: { clusterIP: 'None' } }),
      service('checkout-internal', { app: 'checkout' }),
      service('catalog', { app: 'catalog' }),
      service('nothing', {}),
    );

    expect(marksOf(found)).toEqual(['warning ambiguous-service']);
    expect(lineOf(found[0])).toMatch(
      /bypass-service .*Service checkout-headless.*Service checkout-internal.*Service checkout/,
    );
    expect(found[0]?.beside).toEqual(['Service shop/checkout-headless', 'Service shop/checkout-internal']);
  });

  test('are VirtualServices, by any form of the host, and where they have weight', () => {
    const virtualService = (name: string, spec: object) =>
      object({ apiVersion: 'networking.istio.io/v1', kind: 'VirtualService', plural: 'virtualservices' }, name, {
        spec,
      });
    const entry = (host: string, weight?: number) => ({ destination: { host }, weight });
    const found = around(
      virtualService('mesh', { http: [{ route: [entry('checkout.shop.svc.cluster.local')] }] }),
      virtualService('tcp', { tcp: [{ route: [entry('catalog', 1), entry('checkout', 1)] }] }),
      virtualService('idle', { http: [{ route: [entry('catalog', 1), entry('checkout')] }, { redirect: {} }] }),
      virtualService('elsewhere', { http: [{ route: [entry('checkout.cart')] }], tls: 7 }),
    );

    expect(marksOf(found)).toEqual(['warning ambiguous-route']);
    expect(found[0]?.beside).toEqual(['VirtualService shop/mesh', 'VirtualService shop/tcp']);
    expect(found[0]?.advice).toMatch(/router/);
  });

  test('are not the Services that a rollout made', () => {
    const made = object({ apiVersion: 'v1', kind: 'Service', plural: 'services' }, 'checkout-old', {
      metadata: { labels: { 'app.kubernetes.io/managed-by': 'canary-rollout' } },
      spec: { selector: { app: 'checkout' } },
    });

    expect(around(made)).toEqual([]);
  });

  test('are Ingresses, by a path or by default, also to a second Service', () => {
    const found = around(
      service('checkout-internal', { app: 'checkout' }),
      ingress('by-path', { rules: [{ http: { paths: [to('catalog'), to('checkout')] } }] }),
      ingress('by-default', { defaultBackend: { service: { name: 'checkout-internal' } } }),
      ingress('elsewhere', { defaultBackend: { service: { name: 'catalog' } } }),
    );

    expect(found.map(({ where }) => where)).toEqual(['Service checkout-internal', 'Ingress by-path']);
    expect(found[1]?.beside).toEqual(['Ingress shop/by-path', 'Ingress shop/by-default']);
  });

  test('are not the Ingress that is split, nor what a rollout made beside it', () => {
    const leading = { ingressClassName: 'nginx', rules: [{ http: { paths: [to('checkout')] } }] };
    const made = object(INGRESS, 'checkout-canary', {
      metadata: { labels: { 'app.kubernetes.io/managed-by': 'canary-rollout' } },
      spec: leading,
    });

    const found = findAround(bypassPathsCheck, {
      others: [
        ingress('checkout', leading),
        made,
        ingress('admin', leading),
        route('grpc', [{ name: 'checkout' }], GRPC),
      ],
      router: 'nginx',
      routes: [{ ...INGRESS, namespace: 'shop', name: 'checkout' }],
      changes: { service: 'checkout' },
    });

    expect(found.map(({ where }) => where)).toEqual(['GRPCRoute grpc', 'Ingress admin']);
    expect(found[0]?.advice).toMatch(/released/);
    expect(found[1]?.advice).toBe('List all routes to split all traffic:\nroute: |\n  nginx/checkout\n  nginx/admin');
  });

  test('are routes that split connections too', () => {
    const found = around(route('tls', [{ name: 'checkout' }], TLS), route('db', [{ name: 'checkout' }], TCP));

    expect(found[0]?.beside).toEqual(['TLSRoute shop/tls', 'TCPRoute shop/db']);
  });

  test('are routes of every kind that are not named, with the block to paste', () => {
    const found = around(
      route('admin', [{ name: 'checkout', port: 80 }]),
      route('calls', [{ name: 'checkout', port: 80 }], GRPC),
      route('elsewhere', [{ name: 'catalog', port: 80 }]),
      route('other-namespace', [{ name: 'checkout', namespace: 'other', port: 80 }]),
      route('off', [{ name: 'checkout', port: 80, weight: 0 }]),
    );

    expect(marksOf(found)).toEqual(['warning ambiguous-route']);
    expect(lineOf(found[0])).toMatch(/bypass-route .*HTTPRoute.*GRPCRoute.*`route`/);
    expect(found[0]?.advice).toBe(
      'List all routes to split all traffic:\nroute: |\n  httproute/checkout\n  httproute/admin\n  grpcroute/calls',
    );
  });

  test('cannot be split with the named Service when they lead to a second one', () => {
    const found = around(
      service('checkout-internal', { app: 'checkout' }),
      route('internal', [{ name: 'checkout-internal', port: 80 }]),
    );

    expect(found[1]?.advice).toMatch(/released/);
  });

  test('are cut to five names, and all are remembered', () => {
    const names = ['a', 'b', 'c', 'd', 'e', 'f', 'g'];

    const [found] = around(...names.map((name) => service(name, { app: 'checkout' })));

    expect(lineOf(found)).toMatch(/bypass-service .*2/);
    expect(found?.beside).toHaveLength(7);
  });

  test('with `route: replicas` whatever leads to the Service is split', () => {
    const others = [
      route('admin', [{ name: 'checkout', port: 80 }]),
      ingress('by-default', { defaultBackend: { service: { name: 'checkout' } } }),
    ];

    expect(findAround(bypassPathsCheck, { others, spec: { route: { kind: 'replicas' } } })).toEqual([]);
  });

  test('are no findings where they may not be read', () => {
    const others = [ingress('by-default', { defaultBackend: { service: { name: 'checkout' } } })];

    expect(findAround(bypassPathsCheck, { others, unread: ['Ingress'] })).toEqual([]);
  });
});
