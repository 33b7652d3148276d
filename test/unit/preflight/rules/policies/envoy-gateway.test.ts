import { describe, expect, test } from 'vitest';
import { type KubeObject, ObjectCache } from '../../../../../src/base/kube/objects.ts';
import { createListRef, toCacheKey } from '../../../../../src/base/kube/refs.ts';
import { gatewayPoliciesCheck } from '../../../../../src/preflight/rules/policies/services.ts';
import { buildTestSpec } from '../../../../fakes/spec.ts';
import {
  buildGatewayRoute,
  buildHttpRouteRef,
  buildRouterTarget,
  GATEWAY_GROUP,
} from '../../../adapters/routers/routes.ts';

const ref = buildHttpRouteRef();
const target = buildRouterTarget([ref]);
const POLICY_LIST_REF = createListRef(
  { apiVersion: 'gateway.envoyproxy.io/v1alpha1', kind: 'BackendTrafficPolicy', plural: 'backendtrafficpolicies' },
  'shop',
);

const CONSISTENT_HASH = { type: 'ConsistentHash', consistentHash: { type: 'SourceIP' } };
const buildTrafficPolicy = (kind: string, name: string, loadBalancer: object = CONSISTENT_HASH): KubeObject => ({
  apiVersion: POLICY_LIST_REF.apiVersion,
  kind: POLICY_LIST_REF.kind,
  metadata: { name: `for-${kind.toLowerCase()}`, namespace: 'shop' },
  spec: { targetRefs: [{ group: GATEWAY_GROUP, kind, name }], loadBalancer },
});
/** Builds a BackendTrafficPolicy for one listener of a Gateway or one rule of a route. */
const buildSectionPolicy = (
  kind: string,
  name: string,
  sectionName: string,
  loadBalancer: object = CONSISTENT_HASH,
): KubeObject => ({
  ...buildTrafficPolicy(kind, name),
  spec: { targetRefs: [{ group: GATEWAY_GROUP, kind, name, sectionName }], loadBalancer },
});
const buildBackendRef = (name: string, more: object = {}) => ({ name, port: 80, ...more });
const FILTER = { type: 'RequestHeaderModifier', requestHeaderModifier: { remove: ['x-none'] } };

/** Runs the check with these policies. `parent` overrides fields of the route's parentRef to its Gateway. */
const runCheck = (
  policies: readonly KubeObject[],
  backendRefs: readonly object[] = [buildBackendRef('checkout')],
  parent: object = {},
) => {
  const rules = [
    { name: 'pay', backendRefs },
    { name: 'search', backendRefs: [buildBackendRef('search')] },
  ];
  const route = buildGatewayRoute(ref, rules, { parentRefs: [{ name: 'public', namespace: 'shop', ...parent }] });
  const cache = new ObjectCache({
    objects: new Map([[toCacheKey(ref), route]]),
    lists: new Map([[toCacheKey(POLICY_LIST_REF), policies]]),
  });
  return gatewayPoliciesCheck.findProblems(
    { spec: buildTestSpec(), target, plan: null, writtenFields: {}, routeKinds: [] },
    cache,
  );
};

describe('ConsistentHash in Envoy Gateway, which ignores backend weights', () => {
  test('rejects a ConsistentHash policy on the route, and suggests a backend filter as a workaround', () => {
    expect(runCheck([buildTrafficPolicy('HTTPRoute', 'checkout')])).toEqual([
      {
        rule: 'envoy-gateway-consistent-hash',
        severity: 'error',
        code: 'policy-mismatch',
        where: 'BackendTrafficPolicy shop/for-httproute',
        message: expect.stringMatching(/ConsistentHash.*HTTPRoute checkout.*25%/),
        advice: expect.stringContaining('RequestHeaderModifier'),
        allow: 'BackendTrafficPolicy/for-httproute',
      },
    ]);
  });

  test('rejects a ConsistentHash policy on the Gateway, unless a route policy overrides it', () => {
    const gatewayPolicy = buildTrafficPolicy('Gateway', 'public');

    expect(runCheck([gatewayPolicy]).map(({ allow }) => allow)).toEqual(['BackendTrafficPolicy/for-gateway']);
    expect(runCheck([gatewayPolicy, buildTrafficPolicy('HTTPRoute', 'checkout', { type: 'RoundRobin' })])).toEqual([]);
  });

  test("rejects a ConsistentHash policy on stable's rule or on the route's listener", () => {
    const listAllowValues = (policies: readonly KubeObject[], parent?: object) =>
      runCheck(policies, undefined, parent).map(({ allow }) => allow);

    expect(listAllowValues([buildSectionPolicy('HTTPRoute', 'checkout', 'pay')])).toEqual([
      'BackendTrafficPolicy/for-httproute',
    ]);
    for (const parent of [{}, { sectionName: 'https' }])
      expect(listAllowValues([buildSectionPolicy('Gateway', 'public', 'https')], parent)).toEqual([
        'BackendTrafficPolicy/for-gateway',
      ]);
  });

  test.each<[string, readonly KubeObject[], (readonly object[])?, object?]>([
    ['a policy on another rule of the route', [buildSectionPolicy('HTTPRoute', 'checkout', 'search')]],
    [
      'a policy on another listener of the Gateway',
      [buildSectionPolicy('Gateway', 'public', 'internal')],
      [buildBackendRef('checkout')],
      { sectionName: 'https' },
    ],
    [
      'another load balancer type on the rule',
      [
        buildTrafficPolicy('HTTPRoute', 'checkout'),
        buildSectionPolicy('HTTPRoute', 'checkout', 'pay', { type: 'RoundRobin' }),
      ],
    ],
    [
      'another load balancer type on the listener',
      [
        buildTrafficPolicy('Gateway', 'public'),
        buildSectionPolicy('Gateway', 'public', 'https', { type: 'RoundRobin' }),
      ],
      [buildBackendRef('checkout')],
      { sectionName: 'https' },
    ],
    ['another load balancer type', [buildTrafficPolicy('HTTPRoute', 'checkout', { type: 'LeastRequest' })]],
    ['another route', [buildTrafficPolicy('HTTPRoute', 'search')]],
    [
      'a Gateway of that name in another namespace',
      [buildTrafficPolicy('Gateway', 'public')],
      [buildBackendRef('checkout')],
      { namespace: 'infra' },
    ],
    [
      'a backend with a filter',
      [buildTrafficPolicy('HTTPRoute', 'checkout')],
      [buildBackendRef('checkout', { filters: [FILTER] })],
    ],
    [
      'weighted zones, which give each backend its own Envoy cluster',
      [
        buildTrafficPolicy('HTTPRoute', 'checkout', {
          ...CONSISTENT_HASH,
          zoneAware: { weightedZones: [{ zone: 'a', weight: 1 }] },
        }),
      ],
    ],
  ])('reports no ConsistentHash conflict with %s', (_name, policies, backends, parent) => {
    expect(runCheck(policies, backends, parent)).toEqual([]);
  });
});
