import { expect, test } from 'vitest';
import {
  createObjectRef,
  HORIZONTAL_POD_AUTOSCALER,
  SCALED_OBJECT,
  SERVICE,
} from '../../../../src/kube/objects/objects.ts';
import type { CopiedResource, PinnedAutoscaler, Target } from '../../../../src/model/plan.ts';
import { deserialiseRollout, serialiseRollout } from '../../../../src/rollout/state/saved-rollout.ts';
import { aPlan, aRollout } from '../../../fakes/rollout.ts';

const HTTP_ROUTE = { apiVersion: 'gateway.networking.k8s.io/v1', kind: 'HTTPRoute', plural: 'httproutes' };
const INGRESS = { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', plural: 'ingresses' };
const BOUNDS = { namespace: 'shop', deployment: 'checkout', routeKinds: [HTTP_ROUTE, INGRESS] };

const whyNot = (changes: Partial<Target>): string | null => {
  const rollout = aRollout({ plan: aPlan({ target: { ...aPlan().target, ...changes } as Target }) });
  const saved = deserialiseRollout(serialiseRollout(rollout, { id: 'run-1', runUrl: null }), BOUNDS);
  return saved.kind === 'unreadable' ? saved.why : null;
};

const HPA = createObjectRef(HORIZONTAL_POD_AUTOSCALER, 'shop', 'checkout');
const MINIMUM = { path: '/spec/minReplicas', was: null, held: 3 };
const MAXIMUM = { path: '/spec/maxReplicas', was: 9, held: 3 };
const PAUSED = { path: '/metadata/annotations/autoscaling.keda.sh~1paused', was: 'false', held: 'true' };
const COPY: CopiedResource = { ref: { ...HPA, name: 'checkout-canary' }, body: { spec: {} } };

test('a route in another namespace is read back only if its kind can name a Service across namespaces', () => {
  expect(whyNot({ routes: [createObjectRef(HTTP_ROUTE, 'edge', 'y')] })).toBeNull();
  expect(whyNot({ routes: [createObjectRef(INGRESS, 'shop', 'y')] })).toBeNull();
  expect(whyNot({ routes: [createObjectRef(INGRESS, 'edge', 'y')] })).toContain('Ingress edge/y');
});

test('a held autoscaler and a copy are read back', () => {
  const keda = { ref: createObjectRef(SCALED_OBJECT, 'shop', 'checkout'), fields: [PAUSED] };

  expect(whyNot({ autoscaler: { ref: HPA, fields: [MINIMUM, MAXIMUM] }, companions: [COPY] })).toBeNull();
  expect(whyNot({ autoscaler: keda })).toBeNull();
});

test.each<readonly [string, PinnedAutoscaler]>([
  ['kube-system/checkout-canary', { ref: { ...HPA, namespace: 'kube-system' }, fields: [MINIMUM] }],
  ['another resource', { ref: { ...HPA, apiVersion: 'v1', plural: 'serviceaccounts' }, fields: [MINIMUM] }],
  ['a field of another kind', { ref: HPA, fields: [PAUSED] }],
  ['any annotation', { ref: HPA, fields: [{ ...PAUSED, path: '/metadata/annotations/owner' }] }],
  ['a value that no such field has', { ref: HPA, fields: [{ ...MINIMUM, held: { any: 'thing' } }] }],
])('an autoscaler of %s makes the state unreadable', (_what, autoscaler) => {
  expect(whyNot({ autoscaler })).toMatch(/autoscaler|another namespace/);
});

test('a copy in another namespace makes the state unreadable', () => {
  expect(whyNot({ companions: [{ ...COPY, ref: { ...COPY.ref, namespace: 'kube-system' } }] })).toContain(
    'another namespace',
  );
});

test('what a router made is read back, where it is of a kind and a place that routers write', () => {
  const made = createObjectRef(HTTP_ROUTE, 'shop', 'checkout-canary');
  const secret = createObjectRef({ apiVersion: 'v1', kind: 'Secret', plural: 'secrets' }, 'shop', 'token');

  expect(whyNot({ made: [made] })).toBeNull();
  expect(whyNot({ made: [{ ...made, namespace: 'kube-system' }] })).toContain('another namespace');
  expect(whyNot({ made: [secret] })).toContain('Secret shop/token');
});

test('the copy of a Service is read back, and that of no other resource of its group', () => {
  const ref = createObjectRef(SERVICE, 'shop', 'checkout-metrics-canary');

  expect(whyNot({ companions: [{ ...COPY, ref }] })).toBeNull();
  expect(whyNot({ companions: [{ ...COPY, ref: { ...ref, plural: 'secrets' } }] })).not.toBeNull();
});
