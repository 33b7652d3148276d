import { expect, test } from 'vitest';
import { type KubeObject, type ObjectCache, toCacheKey } from '../../../../src/kube/objects/objects.ts';
import { meshPoliciesCheck } from '../../../../src/rules/policies/mesh.ts';
import { SERVICE_PROFILE } from '../../../../src/rules/policies/unapplied-routes.ts';
import { aSpec } from '../../../fakes/spec.ts';
import { httpRoute, routeOf, targetOf } from '../../routers/routes.ts';

const ref = httpRoute();
const target = targetOf([ref]);
const situation = { spec: aSpec(), target, plan: null, fields: {}, paths: [] };
const parent = { group: 'core', kind: 'Service', name: 'checkout', port: 80 };
const routed = (controllerName: string, parentRefs: readonly unknown[] = [parent]): KubeObject => ({
  ...routeOf(ref, [], { parentRefs }),
  status: { parents: [{ parentRef: parent, controllerName, conditions: [] }] },
});
const profile = (name: string): KubeObject => ({
  apiVersion: 'linkerd.io/v1alpha2',
  kind: 'ServiceProfile',
  metadata: { name, namespace: 'shop' },
});

const seenOf = (route: KubeObject | null, profiles: readonly KubeObject[] | null): ObjectCache => {
  const objects = new Map([[toCacheKey(ref), route]]);
  const list = meshPoliciesCheck
    .reads(situation, { objects, lists: new Map() })
    .find(({ kind }) => kind === 'ServiceProfile');
  return { objects, lists: new Map(list === undefined || profiles === null ? [] : [[toCacheKey(list), profiles]]) };
};
const found = (route: KubeObject | null, ...names: readonly string[]) =>
  meshPoliciesCheck.find(situation, seenOf(route, names.map(profile)));
const reads = (route: KubeObject | null) =>
  meshPoliciesCheck.reads(situation, seenOf(route, null)).map(({ kind }) => kind);

test('a ServiceProfile of the Service that Linkerd splits by is refused, and can be allowed by name', () => {
  const route = routed('linkerd.io/policy-controller');

  const findings = found(route, 'checkout.shop.svc.cluster.local', 'checkout-canary.shop.svc.cluster.local', 'odd');

  expect(findings).toEqual([
    expect.objectContaining({
      severity: 'error',
      code: 'policy-mismatch',
      where: 'ServiceProfile shop/checkout.shop.svc.cluster.local',
      rule: 'linkerd-service-profile',
      allow: 'ServiceProfile/checkout.shop.svc.cluster.local',
    }),
  ]);
});

test('it is known by any domain of the cluster, and a Service of another namespace has another', () => {
  const route = routed('linkerd.io/policy-controller', [{ ...parent, namespace: 'edge' }]);

  expect(found(route, 'checkout.shop.svc.cluster.local')).toEqual([]);
  expect(found(route, 'checkout.edge.svc.example')).toHaveLength(1);
});

test('ServiceProfiles are read only where Linkerd splits by a Service', () => {
  expect(reads(routed('linkerd.io/policy-controller'))).toContain(SERVICE_PROFILE.kind);
  expect(reads(routed('traefik.io/gateway-controller'))).not.toContain(SERVICE_PROFILE.kind);
  expect(reads(routed('linkerd.io/policy-controller', [{ name: 'gateway' }]))).not.toContain(SERVICE_PROFILE.kind);
  expect(reads(null)).not.toContain(SERVICE_PROFILE.kind);
});

test('without the right to read them nothing is found, and the right is optional', () => {
  const route = routed('linkerd.io/policy-controller');

  expect(meshPoliciesCheck.find(situation, seenOf(route, null))).toEqual([]);
  expect(meshPoliciesCheck.permissions).toContainEqual(
    expect.objectContaining({ resource: 'serviceprofiles', verbs: [], optional: ['list'] }),
  );
});
