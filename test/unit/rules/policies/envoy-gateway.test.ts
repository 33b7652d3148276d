import { describe, expect, test } from 'vitest';
import { createListRef, type KubeObject, toCacheKey } from '../../../../src/kube/objects/objects.ts';
import { gatewayPoliciesCheck } from '../../../../src/rules/policies/services.ts';
import { aSpec } from '../../../fakes/spec.ts';
import { GROUP, httpRoute, routeOf, targetOf } from '../../routers/routes.ts';

const ref = httpRoute();
const target = targetOf([ref]);
const POLICIES = createListRef(
  { apiVersion: 'gateway.envoyproxy.io/v1alpha1', kind: 'BackendTrafficPolicy', plural: 'backendtrafficpolicies' },
  'shop',
);

const HASHED = { type: 'ConsistentHash', consistentHash: { type: 'SourceIP' } };
const policy = (kind: string, name: string, loadBalancer: object = HASHED): KubeObject => ({
  apiVersion: POLICIES.apiVersion,
  kind: POLICIES.kind,
  metadata: { name: `for-${kind.toLowerCase()}`, namespace: 'shop' },
  spec: { targetRefs: [{ group: GROUP, kind, name }], loadBalancer },
});
/** For one listener of a Gateway, or one rule of a route. */
const policyFor = (kind: string, name: string, sectionName: string, loadBalancer: object = HASHED): KubeObject => ({
  ...policy(kind, name),
  spec: { targetRefs: [{ group: GROUP, kind, name, sectionName }], loadBalancer },
});
const backend = (name: string, more: object = {}) => ({ name, port: 80, ...more });
const FILTER = { type: 'RequestHeaderModifier', requestHeaderModifier: { remove: ['x-none'] } };

/** `parent`: of the Gateway. */
const found = (
  policies: readonly KubeObject[],
  backendRefs: readonly object[] = [backend('checkout')],
  parent: object = {},
) => {
  const rules = [
    { name: 'pay', backendRefs },
    { name: 'search', backendRefs: [backend('search')] },
  ];
  const route = routeOf(ref, rules, { parentRefs: [{ name: 'public', namespace: 'shop', ...parent }] });
  const seen = { objects: new Map([[toCacheKey(ref), route]]), lists: new Map([[toCacheKey(POLICIES), policies]]) };
  return gatewayPoliciesCheck.find({ spec: aSpec(), target, plan: null, fields: {}, paths: [] }, seen);
};

describe('weights that Envoy Gateway does not read beside ConsistentHash', () => {
  test('are refused for a policy on the route, with what makes them count', () => {
    expect(found([policy('HTTPRoute', 'checkout')])).toEqual([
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

  test('are refused for a policy on its Gateway, unless the route has its own', () => {
    const ofGateway = policy('Gateway', 'public');

    expect(found([ofGateway]).map(({ allow }) => allow)).toEqual(['BackendTrafficPolicy/for-gateway']);
    expect(found([ofGateway, policy('HTTPRoute', 'checkout', { type: 'RoundRobin' })])).toEqual([]);
  });

  test('are refused for a policy on the rule, or on the listener that the route is for', () => {
    const allowed = (policies: readonly KubeObject[], parent?: object) =>
      found(policies, undefined, parent).map(({ allow }) => allow);

    expect(allowed([policyFor('HTTPRoute', 'checkout', 'pay')])).toEqual(['BackendTrafficPolicy/for-httproute']);
    for (const parent of [{}, { sectionName: 'https' }])
      expect(allowed([policyFor('Gateway', 'public', 'https')], parent)).toEqual(['BackendTrafficPolicy/for-gateway']);
  });

  test.each<[string, readonly KubeObject[], (readonly object[])?, object?]>([
    ['a policy on another rule of the route', [policyFor('HTTPRoute', 'checkout', 'search')]],
    [
      'a policy on another listener of the Gateway',
      [policyFor('Gateway', 'public', 'internal')],
      [backend('checkout')],
      { sectionName: 'https' },
    ],
    [
      'another type on the rule',
      [policy('HTTPRoute', 'checkout'), policyFor('HTTPRoute', 'checkout', 'pay', { type: 'RoundRobin' })],
    ],
    [
      'another type on the listener',
      [policy('Gateway', 'public'), policyFor('Gateway', 'public', 'https', { type: 'RoundRobin' })],
      [backend('checkout')],
      { sectionName: 'https' },
    ],
    ['another type', [policy('HTTPRoute', 'checkout', { type: 'LeastRequest' })]],
    ['another route', [policy('HTTPRoute', 'search')]],
    [
      'a Gateway of that name in another namespace',
      [policy('Gateway', 'public')],
      [backend('checkout')],
      { namespace: 'infra' },
    ],
    ['a backend with a filter', [policy('HTTPRoute', 'checkout')], [backend('checkout', { filters: [FILTER] })]],
    [
      'zones with weights, which make a cluster of each backend',
      [policy('HTTPRoute', 'checkout', { ...HASHED, zoneAware: { weightedZones: [{ zone: 'a', weight: 1 }] } })],
    ],
  ])('count with %s', (_name, policies, backends, parent) => {
    expect(found(policies, backends, parent)).toEqual([]);
  });
});
