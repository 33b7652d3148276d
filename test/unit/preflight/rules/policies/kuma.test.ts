import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../../src/base/kube/objects.ts';
import { meshPoliciesCheck } from '../../../../../src/preflight/rules/policies/mesh.ts';
import { formatRouteFindingLine } from '../../../../conformance/router-fixture.ts';
import { buildShopObject } from '../../../core/workloads/deployment/world.ts';
import { runClusterCheck } from '../run-cluster-check.ts';

const buildKumaPolicy = (kind: string, plural: string, spec: unknown): KubeObject =>
  buildShopObject({ apiVersion: 'kuma.io/v1alpha1', kind, plural }, 'one', { spec });
const listFindings = (others: readonly KubeObject[], router = 'kuma') =>
  runClusterCheck(meshPoliciesCheck, { others, router }).map(formatRouteFindingLine);

const buildMeshTimeout = (...refs: readonly object[]) =>
  buildKumaPolicy('MeshTimeout', 'meshtimeouts', {
    to: refs.map((ref) => ({ targetRef: { kind: 'MeshService', ...ref }, default: { connectionTimeout: '1s' } })),
  });
const buildTrafficPermission = (targetRef: object) =>
  buildKumaPolicy('MeshTrafficPermission', 'meshtrafficpermissions', { targetRef, from: [] });

describe('Kuma policies for one destination', () => {
  test.each([
    ['its name', { name: 'checkout' }],
    ['its tag', { name: 'checkout_shop_svc_80' }],
    ['the label of its MeshService', { labels: { 'kuma.io/display-name': 'checkout' } }],
  ])('warns about a MeshTimeout that targets only stable by %s', (_name, ref) => {
    expect(listFindings([buildMeshTimeout(ref)])).toEqual([
      expect.stringMatching(/warning kuma-policy-mismatch .*MeshTimeout shop\/one.*MeshService checkout/),
    ]);
  });

  test.each([
    ['both versions', [{ name: 'checkout' }, { name: 'checkout-canary' }]],
    ['the Service of another namespace', [{ name: 'checkout', namespace: 'edge' }]],
    ['another Service', [{ name: 'checkout-v2' }]],
    ['the whole mesh', [{ kind: 'Mesh' }]],
  ])('accepts a MeshTimeout for %s', (_name, refs) => {
    expect(listFindings([buildMeshTimeout(...refs)])).toEqual([]);
  });
});

describe('Kuma policies that select data plane proxies', () => {
  test.each([
    ['labels that only stable’s pods have', { kind: 'Dataplane', labels: { app: 'checkout' } }, 1],
    ['stable’s labels and Kuma’s own', { kind: 'Dataplane', labels: { app: 'checkout', 'kuma.io/mesh': 'a' } }, 1],
    ['stable’s tags', { kind: 'MeshSubset', tags: { app: 'checkout' } }, 1],
    ['the name of the Service', { kind: 'MeshService', name: 'checkout_shop_svc_80' }, 1],
    ['labels of other pods', { kind: 'Dataplane', labels: { app: 'cart' } }, 0],
    ['Kuma’s own labels', { kind: 'Dataplane', labels: { 'k8s.kuma.io/namespace': 'shop' } }, 0],
    ['the whole mesh', { kind: 'Mesh' }, 0],
  ])(
    "warns only if a policy selects stable's pods but not the canary's: by %s, %j, %i warnings",
    (_name, targetRef, count) => {
      expect(listFindings([buildTrafficPermission(targetRef)])).toHaveLength(count);
    },
  );
});

test('ignores Kuma policies if the router is not Kuma', () => {
  const checkWithRouter = (router: string) =>
    runClusterCheck(meshPoliciesCheck, { others: [buildMeshTimeout({ name: 'checkout' })], router });

  expect(checkWithRouter('istio')).toEqual([]);
});
