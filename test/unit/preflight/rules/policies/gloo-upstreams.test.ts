import { describe, expect, test } from 'vitest';
import { type KubeObject, ObjectCache, SERVICE } from '../../../../../src/base/kube/objects.ts';
import { type ListRef, toCacheKey } from '../../../../../src/base/kube/refs.ts';
import type { Target } from '../../../../../src/base/model/target.ts';
import { gatewayPoliciesCheck } from '../../../../../src/preflight/rules/policies/services.ts';
import { buildTestSpec } from '../../../../fakes/spec.ts';
import {
  buildGlooObject,
  buildKubeDestination,
  buildSingleDestinationRoute,
  buildUpstreamDestination,
  glooRouteTableRef,
} from '../../../adapters/routers/gloo-routes.ts';
import { buildRouterTarget } from '../../../adapters/routers/routes.ts';

const target = buildRouterTarget([glooRouteTableRef], { router: 'gloo' });
const buildService = (annotations: Readonly<Record<string, string>>, port: object): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'checkout', namespace: 'shop', annotations },
  spec: { ports: [port] },
});
const plainService = buildService({}, { name: 'http', port: 80 });

const listUpstreamReads = (
  destination: Parameters<typeof buildSingleDestinationRoute>[0],
  rolloutTarget: Target = target,
): readonly ListRef[] => {
  const cache = buildCache(destination, plainService, []);
  return gatewayPoliciesCheck
    .listReads({ spec: buildTestSpec(), target: rolloutTarget, plan: null, writtenFields: {}, routeKinds: [] }, cache)
    .filter(({ kind }) => kind === 'Upstream');
};
const buildCache = (
  destination: Parameters<typeof buildSingleDestinationRoute>[0],
  service: KubeObject,
  lists: ObjectCache['lists'] | [],
): ObjectCache =>
  new ObjectCache({
    objects: new Map([
      [toCacheKey(glooRouteTableRef), buildGlooObject([buildSingleDestinationRoute(destination)])],
      [toCacheKey({ ...SERVICE, namespace: 'shop', name: 'checkout' }), service],
    ]),
    lists: new Map(lists),
  });
const checkUpstream = (spec: object, service = plainService) => {
  const object = { apiVersion: 'gloo.solo.io/v1', kind: 'Upstream', metadata: { name: 'shop-checkout-80' }, spec };
  const lists = new Map(
    listUpstreamReads(buildUpstreamDestination('checkout')).map((ref) => [toCacheKey(ref), [object]]),
  );
  const context = { spec: buildTestSpec(), target, plan: null, writtenFields: {}, routeKinds: [] };
  return gatewayPoliciesCheck.findProblems(context, buildCache(buildUpstreamDestination('checkout'), service, lists));
};

const kubeSpec = { kube: { serviceName: 'checkout', serviceNamespace: 'shop', servicePort: 80 } };

describe("the Upstream that Gloo discovered for stable's Service", () => {
  test("rejects TLS or health check settings on stable's Upstream, which the canary's would lack", () => {
    expect(checkUpstream({ ...kubeSpec, sslConfig: {}, healthChecks: [{}], preconnectPolicy: null })).toEqual([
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

  test("warns about other settings on stable's Upstream, and accepts an unmodified one", () => {
    for (const spec of [{ circuitBreakers: { maxRequests: 9 } }, { useHttp2: true }])
      expect(checkUpstream({ ...kubeSpec, ...spec })).toMatchObject([{ severity: 'warning' }]);
    expect(checkUpstream(kubeSpec)).toEqual([]);
  });

  test.each([
    ['the annotation for all fields', { sslConfig: {} }, { 'gloo.solo.io/upstream_config': '{"sslConfig":{}}' }, {}],
    ['the annotations for TLS', { sslConfig: {} }, { 'gloo.solo.io/sslService.secret': 'a' }, {}],
    ['the annotation for HTTP/2', { useHttp2: true }, { 'gloo.solo.io/h2_service': 'true' }, {}],
    ['the name of the port', { useHttp2: true }, {}, { name: 'grpc-api' }],
    ['the protocol of the port', { useHttp2: true }, {}, { appProtocol: 'kubernetes.io/h2c' }],
  ])('accepts an Upstream setting that the canary also gets from %s', (_name, spec, annotations, port) => {
    expect(checkUpstream({ ...kubeSpec, ...spec }, buildService(annotations as Record<string, string>, port))).toEqual(
      [],
    );
    expect(checkUpstream({ ...kubeSpec, ...spec })).toHaveLength(1);
  });

  test('reads the Upstream by name, and only if a Gloo route refers to it', () => {
    expect(listUpstreamReads(buildUpstreamDestination('checkout'))).toMatchObject([
      { namespace: 'gloo-system', fieldSelector: 'metadata.name=shop-checkout-80' },
    ]);
    expect(listUpstreamReads(buildKubeDestination('checkout'))).toEqual([]);
    expect(listUpstreamReads(buildUpstreamDestination('search'))).toEqual([]);
    expect(listUpstreamReads(buildUpstreamDestination('checkout'), { ...target, router: 'istio' })).toEqual([]);
  });
});
