import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../src/kube/objects/objects.ts';
import { meshPoliciesCheck } from '../../../../src/rules/policies/mesh.ts';
import { lineOf } from '../../../conformance/router-fixture.ts';
import { object } from '../../workloads/deployment/world.ts';
import { findAround } from '../around.ts';

const policy = (kind: string, plural: string, spec: unknown): KubeObject =>
  object({ apiVersion: 'kuma.io/v1alpha1', kind, plural }, 'one', { spec });
const found = (others: readonly KubeObject[], router = 'kuma') =>
  findAround(meshPoliciesCheck, { others, router }).map(lineOf);

const timeouts = (...refs: readonly object[]) =>
  policy('MeshTimeout', 'meshtimeouts', {
    to: refs.map((ref) => ({ targetRef: { kind: 'MeshService', ...ref }, default: { connectionTimeout: '1s' } })),
  });
const permission = (targetRef: object) =>
  policy('MeshTrafficPermission', 'meshtrafficpermissions', { targetRef, from: [] });

describe('settings of Kuma for one destination', () => {
  test.each([
    ['its name', { name: 'checkout' }],
    ['its tag', { name: 'checkout_shop_svc_80' }],
    ['the label of its MeshService', { labels: { 'kuma.io/display-name': 'checkout' } }],
  ])('are told where they name stable by %s and not the canary', (_name, ref) => {
    expect(found([timeouts(ref)])).toEqual([
      expect.stringMatching(/warning kuma-policy-mismatch .*MeshTimeout shop\/one.*MeshService checkout/),
    ]);
  });

  test.each([
    ['both versions', [{ name: 'checkout' }, { name: 'checkout-canary' }]],
    ['the Service of another namespace', [{ name: 'checkout', namespace: 'edge' }]],
    ['another Service', [{ name: 'checkout-v2' }]],
    ['the whole mesh', [{ kind: 'Mesh' }]],
  ])('are nobody’s business for %s', (_name, refs) => {
    expect(found([timeouts(...refs)])).toEqual([]);
  });
});

describe('settings of Kuma for the proxies of pods', () => {
  test.each([
    ['labels that stable’s pods alone have', { kind: 'Dataplane', labels: { app: 'checkout' } }, 1],
    ['such labels beside Kuma’s own', { kind: 'Dataplane', labels: { app: 'checkout', 'kuma.io/mesh': 'a' } }, 1],
    ['such tags', { kind: 'MeshSubset', tags: { app: 'checkout' } }, 1],
    ['the name of the Service', { kind: 'MeshService', name: 'checkout_shop_svc_80' }, 1],
    ['labels of other pods', { kind: 'Dataplane', labels: { app: 'cart' } }, 0],
    ['Kuma’s own labels', { kind: 'Dataplane', labels: { 'k8s.kuma.io/namespace': 'shop' } }, 0],
    ['nothing', { kind: 'Mesh' }, 0],
  ])('are told where they select by %s: %j, %i', (_name, targetRef, count) => {
    expect(found([permission(targetRef)])).toHaveLength(count);
  });
});

test('no other router asks for them', () => {
  const situation = (router: string) =>
    findAround(meshPoliciesCheck, { others: [timeouts({ name: 'checkout' })], router });

  expect(situation('istio')).toEqual([]);
});
