import { expect, test } from 'vitest';
import { deserialiseRollout, serialiseRollout } from '../../../../src/adapters/state/saved-rollout.ts';
import { HPA_KIND, SCALED_OBJECT, SERVICE } from '../../../../src/base/kube/objects.ts';
import { createObjectRef } from '../../../../src/base/kube/refs.ts';
import type { CopiedResource, PinnedAutoscaler, Target } from '../../../../src/base/model/target.ts';
import { buildTestPlan, buildTestRollout } from '../../../fakes/rollout.ts';

const HTTP_ROUTE = { apiVersion: 'gateway.networking.k8s.io/v1', kind: 'HTTPRoute', plural: 'httproutes' };
const INGRESS = { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', plural: 'ingresses' };
const BOUNDS = { namespace: 'shop', deployment: 'checkout', routeKinds: [HTTP_ROUTE, INGRESS] };

const findUnreadableReason = (changes: Partial<Target>): string | null => {
  const rollout = buildTestRollout({
    plan: buildTestPlan({ target: { ...buildTestPlan().target, ...changes } as Target }),
  });
  const saved = deserialiseRollout(serialiseRollout(rollout, { id: 'run-1', runUrl: null }), BOUNDS);
  return saved.kind === 'unreadable' ? saved.why : null;
};

const HPA = createObjectRef(HPA_KIND, 'shop', 'checkout');
const MIN_REPLICAS_FIELD = { path: '/spec/minReplicas', originalValue: null, pinnedValue: 3 };
const MAX_REPLICAS_FIELD = { path: '/spec/maxReplicas', originalValue: 9, pinnedValue: 3 };
const KEDA_PAUSED_FIELD = {
  path: '/metadata/annotations/autoscaling.keda.sh~1paused',
  originalValue: 'false',
  pinnedValue: 'true',
};
const COPIED_HPA: CopiedResource = { ref: { ...HPA, name: 'checkout-canary' }, manifest: { spec: {} } };

test('accepts a saved route in another namespace only if its kind supports cross-namespace backends', () => {
  expect(findUnreadableReason({ routes: [createObjectRef(HTTP_ROUTE, 'edge', 'y')] })).toBeNull();
  expect(findUnreadableReason({ routes: [createObjectRef(INGRESS, 'shop', 'y')] })).toBeNull();
  expect(findUnreadableReason({ routes: [createObjectRef(INGRESS, 'edge', 'y')] })).toContain('Ingress edge/y');
});

test('accepts a saved state with a pinned autoscaler and a copied resource', () => {
  const keda = { ref: createObjectRef(SCALED_OBJECT, 'shop', 'checkout'), pinnedFields: [KEDA_PAUSED_FIELD] };

  expect(
    findUnreadableReason({
      autoscaler: { ref: HPA, pinnedFields: [MIN_REPLICAS_FIELD, MAX_REPLICAS_FIELD] },
      copiedResources: [COPIED_HPA],
    }),
  ).toBeNull();
  expect(findUnreadableReason({ autoscaler: keda })).toBeNull();
});

test.each<readonly [string, PinnedAutoscaler]>([
  ['kube-system/checkout-canary', { ref: { ...HPA, namespace: 'kube-system' }, pinnedFields: [MIN_REPLICAS_FIELD] }],
  [
    'another resource',
    { ref: { ...HPA, apiVersion: 'v1', plural: 'serviceaccounts' }, pinnedFields: [MIN_REPLICAS_FIELD] },
  ],
  ['a field of another kind', { ref: HPA, pinnedFields: [KEDA_PAUSED_FIELD] }],
  [
    'an unrelated annotation',
    { ref: HPA, pinnedFields: [{ ...KEDA_PAUSED_FIELD, path: '/metadata/annotations/owner' }] },
  ],
  ['an invalid field value', { ref: HPA, pinnedFields: [{ ...MIN_REPLICAS_FIELD, pinnedValue: { any: 'thing' } }] }],
])('rejects a saved state whose pinned autoscaler refers to %s', (_what, autoscaler) => {
  expect(findUnreadableReason({ autoscaler })).toMatch(/autoscaler|another namespace/);
});

test('rejects a saved state with a copied resource in another namespace', () => {
  expect(
    findUnreadableReason({
      copiedResources: [{ ...COPIED_HPA, ref: { ...COPIED_HPA.ref, namespace: 'kube-system' } }],
    }),
  ).toContain('another namespace');
});

test('accepts a saved router-created object only in a kind and namespace that routers write', () => {
  const made = createObjectRef(HTTP_ROUTE, 'shop', 'checkout-canary');
  const secret = createObjectRef({ apiVersion: 'v1', kind: 'Secret', plural: 'secrets' }, 'shop', 'token');

  expect(findUnreadableReason({ routerObjects: [made] })).toBeNull();
  expect(findUnreadableReason({ routerObjects: [{ ...made, namespace: 'kube-system' }] })).toContain(
    'another namespace',
  );
  expect(findUnreadableReason({ routerObjects: [secret] })).toContain('Secret shop/token');
});

test('accepts a saved copy of a Service, but not of a Secret', () => {
  const ref = createObjectRef(SERVICE, 'shop', 'checkout-metrics-canary');

  expect(findUnreadableReason({ copiedResources: [{ ...COPIED_HPA, ref }] })).toBeNull();
  expect(
    findUnreadableReason({ copiedResources: [{ ...COPIED_HPA, ref: { ...ref, plural: 'secrets' } }] }),
  ).not.toBeNull();
});
