import { describe, expect, test } from 'vitest';
import { albRouter } from '../../../../src/adapters/routers/alb/alb.ts';
import { apisixRouter } from '../../../../src/adapters/routers/apisix/apisix.ts';
import { contourRouter } from '../../../../src/adapters/routers/contour.ts';
import { emissaryRouter } from '../../../../src/adapters/routers/emissary.ts';
import { f5Router } from '../../../../src/adapters/routers/f5/f5.ts';
import { gatewayApiRouter } from '../../../../src/adapters/routers/gateway-api/gateway-api.ts';
import { glooRouter } from '../../../../src/adapters/routers/gloo/gloo.ts';
import { istioRouter } from '../../../../src/adapters/routers/istio/istio.ts';
import { kumaRouter } from '../../../../src/adapters/routers/kuma.ts';
import { nginxRouter } from '../../../../src/adapters/routers/nginx/nginx.ts';
import { skipperRouter } from '../../../../src/adapters/routers/skipper/skipper.ts';
import { traefikRouter } from '../../../../src/adapters/routers/traefik/traefik.ts';
import type { TrafficRouter } from '../../../../src/base/ports/traffic-router.ts';
import type { UnknownRecord } from '../../../../src/base/util/shape.ts';
import { buildIngressWithAction, STABLE_ONLY_ACTION } from './alb-ingresses.ts';
import { buildIngressPath, buildIngressWithRules } from './ingresses.ts';
import { buildCheckoutRef } from './preview-helpers.ts';
import { buildObjectForRef } from './weighted-backends.ts';

const stableBackend = { name: 'checkout', port: 80 };
const glooRouteAction = { single: { kube: { ref: { name: 'checkout', namespace: 'shop' }, port: 80 } } };
const routeGroupBackends = { backends: [{ name: 'app', type: 'service', serviceName: 'checkout', servicePort: 80 }] };
const f5Action = { pass: 'app' };

/** Each of these routes sends `shop.example/pay` to the stable Service. */
const ROUTES: readonly (readonly [router: TrafficRouter, apiVersion: string, kind: string, spec: UnknownRecord])[] = [
  [
    gatewayApiRouter,
    'gateway.networking.k8s.io/v1',
    'HTTPRoute',
    { hostnames: ['shop.example'], rules: [{ matches: [{ path: { value: '/pay' } }], backendRefs: [stableBackend] }] },
  ],
  [
    istioRouter,
    'networking.istio.io/v1',
    'VirtualService',
    {
      hosts: ['shop.example'],
      http: [{ match: [{ uri: { prefix: '/pay' } }], route: [{ destination: { host: 'checkout' } }] }],
    },
  ],
  [
    traefikRouter,
    'traefik.io/v1alpha1',
    'IngressRoute',
    { routes: [{ match: 'Host(`shop.example`) && PathPrefix(`/pay`)', services: [stableBackend] }] },
  ],
  [
    contourRouter,
    'projectcontour.io/v1',
    'HTTPProxy',
    {
      virtualhost: { fqdn: 'shop.example' },
      routes: [{ conditions: [{ prefix: '/pay' }], services: [stableBackend] }],
    },
  ],
  [
    f5Router,
    'k8s.nginx.org/v1',
    'VirtualServer',
    {
      host: 'shop.example',
      upstreams: [{ name: 'app', service: 'checkout' }],
      routes: [{ path: '= /pay', action: f5Action }],
    },
  ],
  [
    apisixRouter,
    'apisix.apache.org/v2',
    'ApisixRoute',
    { http: [{ match: { hosts: ['shop.example'], paths: ['/pay*'] }, backends: [{ serviceName: 'checkout' }] }] },
  ],
  [
    emissaryRouter,
    'getambassador.io/v3alpha1',
    'Mapping',
    { hostname: 'shop.example', prefix: '/pay', service: 'checkout' },
  ],
  [
    glooRouter,
    'gateway.solo.io/v1',
    'VirtualService',
    {
      virtualHost: {
        domains: ['shop.example'],
        routes: [{ matchers: [{ prefix: '/pay' }], routeAction: glooRouteAction }],
      },
    },
  ],
  [
    skipperRouter,
    'zalando.org/v1',
    'RouteGroup',
    { ...routeGroupBackends, hosts: ['shop.example'], routes: [{ path: '/pay', backends: [{ backendName: 'app' }] }] },
  ],
];

describe('the preview address for testers', () => {
  test.each(ROUTES.map(([router, ...route]) => [router.name, router, ...route] as const))(
    "returns the route's host and path as the preview address, or null without a host: %s",
    (_name, router, apiVersion, kind, spec) => {
      const object = buildObjectForRef(buildCheckoutRef(apiVersion, kind), spec);

      expect(router.preview?.findPublicAddress(object, 'checkout')).toBe('shop.example/pay');
      expect(
        router.preview?.findPublicAddress(buildObjectForRef(buildCheckoutRef(apiVersion, kind), {}), 'checkout'),
      ).toBeNull();
    },
  );

  test('reads the preview address from an Ingress for ingress-nginx, Skipper and ALB', () => {
    const ingress = buildIngressWithRules([
      { host: 'shop.example', paths: [buildIngressPath('search', '/'), buildIngressPath('checkout', '/pay')] },
    ]);
    const { spec, metadata } = buildIngressWithAction(STABLE_ONLY_ACTION);
    const albIngress = {
      ...buildIngressWithAction(STABLE_ONLY_ACTION),
      spec: JSON.parse(JSON.stringify(spec).replace('{"http"', '{"host":"shop.example","http"')),
      metadata,
    };

    expect(nginxRouter.preview?.findPublicAddress(ingress, 'checkout')).toBe('shop.example/pay');
    expect(skipperRouter.preview?.findPublicAddress(ingress, 'checkout')).toBe('shop.example/pay');
    expect(albRouter.preview?.findPublicAddress(albIngress, 'checkout')).toBe('shop.example/');
  });

  test('returns no preview address for a mesh route or a wildcard host', () => {
    const mapping = buildObjectForRef(buildCheckoutRef('getambassador.io/v3alpha1', 'Mapping'), {
      hostname: '*',
      prefix: '/',
      service: 'a',
    });

    expect(
      kumaRouter.preview?.findPublicAddress(
        buildObjectForRef(buildCheckoutRef('kuma.io/v1alpha1', 'MeshHTTPRoute'), {}),
        'checkout',
      ),
    ).toBeNull();
    expect(emissaryRouter.preview?.findPublicAddress(mapping, 'a')).toBeNull();
  });
});
