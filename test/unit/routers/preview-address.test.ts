import { describe, expect, test } from 'vitest';
import type { TrafficRouter } from '../../../src/ports/traffic-router.ts';
import { albRouter } from '../../../src/routers/alb/alb.ts';
import { apisixRouter } from '../../../src/routers/apisix.ts';
import { contourRouter } from '../../../src/routers/contour.ts';
import { emissaryRouter } from '../../../src/routers/emissary.ts';
import { f5Router } from '../../../src/routers/f5/f5.ts';
import { gatewayApiRouter } from '../../../src/routers/gateway-api/gateway-api.ts';
import { glooRouter } from '../../../src/routers/gloo.ts';
import { istioRouter } from '../../../src/routers/istio/istio.ts';
import { kumaRouter } from '../../../src/routers/kuma.ts';
import { nginxRouter } from '../../../src/routers/nginx/nginx.ts';
import { skipperRouter } from '../../../src/routers/skipper/skipper.ts';
import { traefikRouter } from '../../../src/routers/traefik/traefik.ts';
import type { UnknownRecord } from '../../../src/util/shape.ts';
import { ALONE, withAction } from './alb-ingresses.ts';
import { ingressOf, pathTo } from './ingresses.ts';
import { objectFor } from './lists.ts';
import { refOf } from './preview-opening.ts';

const entry = { name: 'checkout', port: 80 };
const kube = { single: { kube: { ref: { name: 'checkout', namespace: 'shop' }, port: 80 } } };
const group = { backends: [{ name: 'app', type: 'service', serviceName: 'checkout', servicePort: 80 }] };
const action = { pass: 'app' };

/** Each leads `shop.example/pay` to the Service. */
const ROUTES: readonly (readonly [router: TrafficRouter, apiVersion: string, kind: string, spec: UnknownRecord])[] = [
  [
    gatewayApiRouter,
    'gateway.networking.k8s.io/v1',
    'HTTPRoute',
    { hostnames: ['shop.example'], rules: [{ matches: [{ path: { value: '/pay' } }], backendRefs: [entry] }] },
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
    { routes: [{ match: 'Host(`shop.example`) && PathPrefix(`/pay`)', services: [entry] }] },
  ],
  [
    contourRouter,
    'projectcontour.io/v1',
    'HTTPProxy',
    { virtualhost: { fqdn: 'shop.example' }, routes: [{ conditions: [{ prefix: '/pay' }], services: [entry] }] },
  ],
  [
    f5Router,
    'k8s.nginx.org/v1',
    'VirtualServer',
    { host: 'shop.example', upstreams: [{ name: 'app', service: 'checkout' }], routes: [{ path: '= /pay', action }] },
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
    { virtualHost: { domains: ['shop.example'], routes: [{ matchers: [{ prefix: '/pay' }], routeAction: kube }] } },
  ],
  [
    skipperRouter,
    'zalando.org/v1',
    'RouteGroup',
    { ...group, hosts: ['shop.example'], routes: [{ path: '/pay', backends: [{ backendName: 'app' }] }] },
  ],
];

describe('the address at which testers meet the preview', () => {
  test.each(ROUTES.map(([router, ...route]) => [router.name, router, ...route] as const))(
    'is that of the route: %s',
    (_name, router, apiVersion, kind, spec) => {
      const object = objectFor(refOf(apiVersion, kind), spec);

      expect(router.preview?.address(object, 'checkout')).toBe('shop.example/pay');
      expect(router.preview?.address(objectFor(refOf(apiVersion, kind), {}), 'checkout')).toBeNull();
    },
  );

  test('is that of an Ingress, whoever serves it', () => {
    const ingress = ingressOf([{ host: 'shop.example', paths: [pathTo('search', '/'), pathTo('checkout', '/pay')] }]);
    const { spec, metadata } = withAction(ALONE);
    const byAction = {
      ...withAction(ALONE),
      spec: JSON.parse(JSON.stringify(spec).replace('{"http"', '{"host":"shop.example","http"')),
      metadata,
    };

    expect(nginxRouter.preview?.address(ingress, 'checkout')).toBe('shop.example/pay');
    expect(skipperRouter.preview?.address(ingress, 'checkout')).toBe('shop.example/pay');
    expect(albRouter.preview?.address(byAction, 'checkout')).toBe('shop.example/');
  });

  test('is not known for calls inside a mesh, nor for a host that stands for many', () => {
    const mapping = objectFor(refOf('getambassador.io/v3alpha1', 'Mapping'), {
      hostname: '*',
      prefix: '/',
      service: 'a',
    });

    expect(
      kumaRouter.preview?.address(objectFor(refOf('kuma.io/v1alpha1', 'MeshHTTPRoute'), {}), 'checkout'),
    ).toBeNull();
    expect(emissaryRouter.preview?.address(mapping, 'a')).toBeNull();
  });
});
