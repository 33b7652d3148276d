import { describe, expect, test } from 'vitest';
import {
  type KubeObject,
  type ListRef,
  type ObjectCache,
  SERVICE,
  toCacheKey,
} from '../../../../src/kube/objects/objects.ts';
import type { Target } from '../../../../src/model/plan.ts';
import { gatewayPoliciesCheck } from '../../../../src/rules/policies/services.ts';
import { aSpec } from '../../../fakes/spec.ts';
import { kube, routeOf, routeTable, single, upstream } from '../../routers/gloo-routes.ts';
import { targetOf } from '../../routers/routes.ts';

const target = targetOf([routeTable], { router: 'gloo' });
const serviceWith = (annotations: Readonly<Record<string, string>>, port: object): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'checkout', namespace: 'shop', annotations },
  spec: { ports: [port] },
});
const plain = serviceWith({}, { name: 'http', port: 80 });

const readsOf = (destination: Parameters<typeof single>[0], to: Target = target): readonly ListRef[] => {
  const seen = seenOf(destination, plain, []);
  return gatewayPoliciesCheck
    .reads({ spec: aSpec(), target: to, plan: null, fields: {}, paths: [] }, seen)
    .filter(({ kind }) => kind === 'Upstream');
};
const seenOf = (
  destination: Parameters<typeof single>[0],
  service: KubeObject,
  lists: ObjectCache['lists'] | [],
): ObjectCache => ({
  objects: new Map([
    [toCacheKey(routeTable), routeOf([single(destination)])],
    [toCacheKey({ ...SERVICE, namespace: 'shop', name: 'checkout' }), service],
  ]),
  lists: new Map(lists),
});
const found = (spec: object, service = plain) => {
  const object = { apiVersion: 'gloo.solo.io/v1', kind: 'Upstream', metadata: { name: 'shop-checkout-80' }, spec };
  const lists = new Map(readsOf(upstream('checkout')).map((ref) => [toCacheKey(ref), [object]]));
  const situation = { spec: aSpec(), target, plan: null, fields: {}, paths: [] };
  return gatewayPoliciesCheck.find(situation, seenOf(upstream('checkout'), service, lists));
};

const kubeSpec = { kube: { serviceName: 'checkout', serviceNamespace: 'shop', servicePort: 80 } };

describe('an Upstream that Gloo discovered of the Service', () => {
  test('is refused where somebody wrote how its pods are spoken to: that of the canary would lack it', () => {
    expect(found({ ...kubeSpec, sslConfig: {}, healthChecks: [{}], preconnectPolicy: null })).toEqual([
      expect.objectContaining({
        severity: 'error',
        code: 'policy-mismatch',
        allow: 'Upstream/shop-checkout-80',
        rule: 'gloo-upstream-settings',
        message: expect.stringMatching(/Upstream gloo-system\/shop-checkout-80.*sslConfig.*healthChecks/),
        advice: expect.stringContaining('`gloo.solo.io/upstream_config` annotation of Service checkout'),
      }),
    ]);
  });

  test('is warned of where somebody wrote anything else, and as it was made it is in nobody’s way', () => {
    for (const spec of [{ circuitBreakers: { maxRequests: 9 } }, { useHttp2: true }])
      expect(found({ ...kubeSpec, ...spec })).toMatchObject([{ severity: 'warning' }]);
    expect(found(kubeSpec)).toEqual([]);
  });

  test.each([
    ['the annotation for all fields', { sslConfig: {} }, { 'gloo.solo.io/upstream_config': '{"sslConfig":{}}' }, {}],
    ['the annotations for TLS', { sslConfig: {} }, { 'gloo.solo.io/sslService.secret': 'a' }, {}],
    ['the annotation for HTTP/2', { useHttp2: true }, { 'gloo.solo.io/h2_service': 'true' }, {}],
    ['the name of the port', { useHttp2: true }, {}, { name: 'grpc-api' }],
    ['the protocol of the port', { useHttp2: true }, {}, { appProtocol: 'kubernetes.io/h2c' }],
  ])('may have what the canary gets too, by %s', (_name, spec, annotations, port) => {
    expect(found({ ...kubeSpec, ...spec }, serviceWith(annotations as Record<string, string>, port))).toEqual([]);
    expect(found({ ...kubeSpec, ...spec })).toHaveLength(1);
  });

  test('is read only where a route of Gloo names it, by its name alone', () => {
    expect(readsOf(upstream('checkout'))).toMatchObject([
      { namespace: 'gloo-system', fieldSelector: 'metadata.name=shop-checkout-80' },
    ]);
    expect(readsOf(kube('checkout'))).toEqual([]);
    expect(readsOf(upstream('search'))).toEqual([]);
    expect(readsOf(upstream('checkout'), { ...target, router: 'istio' })).toEqual([]);
  });
});
