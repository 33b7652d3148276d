import { describe, expect, test } from 'vitest';
import { HPA_KIND, type KubeObject, SCALED_OBJECT } from '../../../../../../src/base/kube/objects.ts';
import { formatObjectRef } from '../../../../../../src/base/kube/refs.ts';
import type { UnroutedTarget } from '../../../../../../src/base/model/target.ts';
import {
  buildClusterIpService,
  buildHealthyDeployment,
  buildRuleMatcher,
  buildShopObject,
  resolveWorkloadFromObjects,
  stringWithWordsInOrder,
  type WorkloadRequestOverrides,
  workloadGuard,
} from '../world.ts';

const HEALTHY_OBJECTS = [buildHealthyDeployment(), buildClusterIpService('checkout', { app: 'checkout' })];
const SEPARABLE_OBJECTS = [
  buildHealthyDeployment({ labels: { app: 'checkout', component: 'server' } }),
  buildClusterIpService('checkout', { app: 'checkout' }),
];

const buildHpa = (spec: Record<string, unknown> = {}, metadata: Record<string, unknown> = {}, name = 'scaler') =>
  buildShopObject(HPA_KIND, name, {
    metadata,
    spec: {
      scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'checkout' },
      minReplicas: 2,
      maxReplicas: 10,
      ...spec,
    },
    status: { currentReplicas: 3, desiredReplicas: 3 },
  });

const buildScaledObject = (annotations: Record<string, string> = {}, name = 'k') =>
  buildShopObject(SCALED_OBJECT, name, { metadata: { annotations }, spec: { scaleTargetRef: { name: 'checkout' } } });

const buildScaleTargetSpec = (name: string, rest = {}) => ({
  scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name, ...rest },
});

const resolveWithAutoscalers = (others: readonly KubeObject[], changes: WorkloadRequestOverrides = {}) =>
  resolveWorkloadFromObjects(
    [...(changes.splitUnit === 'pods' ? SEPARABLE_OBJECTS : HEALTHY_OBJECTS), ...others],
    changes,
  );

const listFindings = (others: readonly KubeObject[], changes: WorkloadRequestOverrides = {}) =>
  resolveWithAutoscalers(others, changes).findings;

const expectTargetWithoutFindings = (
  others: readonly KubeObject[],
  changes: WorkloadRequestOverrides = {},
): UnroutedTarget => {
  const { target, findings } = resolveWithAutoscalers(others, changes);
  expect(findings).toEqual([]);
  if (target === null) throw new Error('no target');
  return target;
};

const getPinnedFields = (others: readonly KubeObject[], changes: WorkloadRequestOverrides = {}) =>
  expectTargetWithoutFindings(others, changes).autoscaler?.pinnedFields;

describe('a HorizontalPodAutoscaler on stable', () => {
  test("pins the HPA's minReplicas at stable's replica count, and records the old value", () => {
    const { autoscaler } = expectTargetWithoutFindings([buildHpa()]);

    expect(autoscaler && formatObjectRef(autoscaler.ref)).toBe('HorizontalPodAutoscaler shop/scaler');
    expect(autoscaler?.pinnedFields).toEqual([{ path: '/spec/minReplicas', originalValue: 2, pinnedValue: 3 }]);
  });

  test.each([
    ['a minimum of 0', { minReplicas: 0 }, 0],
    ['no minimum', { minReplicas: undefined }, null],
  ])('pins an HPA with %s', (_, spec, originalValue) => {
    expect(getPinnedFields([buildHpa(spec)])).toEqual([{ path: '/spec/minReplicas', originalValue, pinnedValue: 3 }]);
  });

  test.each([
    ['is equal', 3],
    ['is higher', 5],
  ])("does not pin an HPA whose minReplicas, compared with stable's replicas, %s", (_, minReplicas) => {
    expect(expectTargetWithoutFindings([buildHpa({ minReplicas })]).autoscaler).toBeNull();
  });

  test('pins the HPA at the ready pod count if that exceeds the desired replicas', () => {
    const withExtraPod = buildHealthyDeployment({ status: { readyReplicas: 4 } });
    const { target } = resolveWorkloadFromObjects([
      withExtraPod,
      buildClusterIpService('checkout', { app: 'checkout' }),
      buildHpa(),
    ]);

    expect(target?.autoscaler?.pinnedFields).toMatchObject([{ pinnedValue: 4 }]);
  });

  test.each(['apps/v1', 'apps/v1beta2', 'extensions/v1beta1', undefined])(
    "finds stable's HPA by kind and name if its scaleTargetRef has apiVersion %s",
    (apiVersion) => {
      expect(getPinnedFields([buildHpa(buildScaleTargetSpec('checkout', { apiVersion }))])).toHaveLength(1);
    },
  );

  test.each([
    ['another Deployment', buildScaleTargetSpec('cart')],
    ['a StatefulSet', buildScaleTargetSpec('checkout', { kind: 'StatefulSet' })],
    ['a Deployment kind from another API group', buildScaleTargetSpec('checkout', { apiVersion: 'example.com/v1' })],
  ])('ignores an HPA that scales %s', (_, spec) => {
    expect(expectTargetWithoutFindings([buildHpa(spec)])).toMatchObject({ autoscaler: null, copiedResources: [] });
  });

  test("rejects an HPA whose maxReplicas is below stable's replica count", () => {
    expect(listFindings([buildHpa({ maxReplicas: 2 })])).toMatchObject([
      { where: 'HorizontalPodAutoscaler shop/scaler', ...buildRuleMatcher('hpa-scaling-down', 3, 2) },
    ]);
  });

  test('rejects an HPA that another controller owns, and offers an `allow`', () => {
    const ownerReferences = [{ apiVersion: 'example.com/v1', kind: 'Scaler', name: 's', uid: 's', controller: true }];

    expect(listFindings([buildHpa({}, { ownerReferences })])).toMatchObject([
      { allow: 'HorizontalPodAutoscaler/scaler', ...buildRuleMatcher('hpa-owned', 'Scaler s') },
    ]);
  });

  test('rejects several autoscalers on stable, and names them all', () => {
    const findings = listFindings([buildHpa(), buildHpa({}, {}, 'second'), buildScaledObject()]);

    expect(findings).toMatchObject([{ rule: 'autoscaler-multiple', severity: 'error', code: 'autoscaler' }]);
    expect(findings[0]?.message).toContain(
      'HorizontalPodAutoscaler shop/scaler, HorizontalPodAutoscaler shop/second, ScaledObject shop/k',
    );
  });
});

describe('an HPA with a replica split', () => {
  test('pins both HPA bounds for a replica split, and gives the canary no HPA', () => {
    const { autoscaler, copiedResources } = expectTargetWithoutFindings([buildHpa()], { splitUnit: 'pods' });

    expect(autoscaler?.pinnedFields).toEqual([
      { path: '/spec/minReplicas', originalValue: 2, pinnedValue: 3 },
      { path: '/spec/maxReplicas', originalValue: 10, pinnedValue: 3 },
    ]);
    expect(copiedResources).toEqual([]);
  });

  test("offers no `allow` for a controller-owned HPA that would count the canary's pods too", () => {
    const owner = { apiVersion: 'example.com/v1', kind: 'Scaler', name: 's', uid: 's', controller: true };
    const owned = buildHpa({}, { ownerReferences: [owner] });

    expect(listFindings([owned], { splitUnit: 'pods' })).toMatchObject([{ allow: 'HorizontalPodAutoscaler/scaler' }]);
    const [finding] = resolveWorkloadFromObjects([...HEALTHY_OBJECTS, owned], { splitUnit: 'pods' }).findings;
    expect(finding).toMatchObject({ severity: 'error', code: 'autoscaler' });
    expect(finding).not.toHaveProperty('allow');
  });

  test('rejects a replica split if the HPA is about to scale stable up', () => {
    expect(listFindings([buildHpa({ minReplicas: 5 })], { splitUnit: 'pods' })).toMatchObject([
      { rule: 'hpa-scaling-up', message: stringWithWordsInOrder(3, 5) },
    ]);
  });
});

test("copies no HPA for the user's own canary Deployment, which the rollout scales", () => {
  const userCanary = buildHealthyDeployment({ name: 'checkout-b', labels: { app: 'checkout-b' } });
  const { target } = resolveWorkloadFromObjects([...HEALTHY_OBJECTS, userCanary, buildHpa()], {
    canaryDeployment: 'checkout-b',
  });

  expect(target).toMatchObject({
    autoscaler: { pinnedFields: [{ originalValue: 2, pinnedValue: 3 }] },
    copiedResources: [],
  });
});

describe("the canary's copy of the HPA", () => {
  const behavior = { scaleDown: { stabilizationWindowSeconds: 60 } };
  const metrics = [
    { type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 60 } } },
  ];
  const metadata = {
    labels: { team: 'shop', 'app.kubernetes.io/instance': 'shop', 'helm.sh/chart': 'shop-1' },
    annotations: {
      'kubectl.kubernetes.io/last-applied-configuration': '{}',
      'autoscaling.alpha.kubernetes.io/conditions': '[]',
      note: 'ours',
    },
    ownerReferences: [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'o', uid: 'o' }],
  };

  test("gives the canary an HPA with stable's metrics and behaviour, and a minimum of 1", () => {
    const { copiedResources } = expectTargetWithoutFindings([buildHpa({ metrics, behavior })]);

    expect(copiedResources.map(({ ref }) => formatObjectRef(ref))).toEqual([
      'HorizontalPodAutoscaler shop/checkout-canary',
    ]);
    expect(copiedResources[0]?.manifest).toMatchObject({
      spec: {
        scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'checkout-canary' },
        minReplicas: 1,
        maxReplicas: 10,
        metrics,
        behavior,
      },
    });
  });

  test("drops ownership metadata from the canary's HPA", () => {
    expect(expectTargetWithoutFindings([buildHpa({}, metadata)]).copiedResources[0]?.manifest).toEqual({
      apiVersion: 'autoscaling/v2',
      kind: 'HorizontalPodAutoscaler',
      metadata: {
        name: 'checkout-canary',
        namespace: 'shop',
        labels: { team: 'shop', 'app.kubernetes.io/managed-by': 'canary-rollout' },
        annotations: { note: 'ours', 'example.com/run': 'https://example.invalid/1' },
      },
      spec: {
        scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'checkout-canary' },
        minReplicas: 1,
        maxReplicas: 10,
      },
    });
  });

  test("rejects a release if an HPA already has the canary HPA's name", () => {
    const other = buildHpa(buildScaleTargetSpec('cart'), {}, 'checkout-canary');

    expect(listFindings([buildHpa(), other])).toMatchObject([
      { code: 'object-exists', where: 'HorizontalPodAutoscaler shop/checkout-canary' },
    ]);
  });

  test('rejects a release if another HPA targets the canary Deployment', () => {
    expect(listFindings([buildHpa(buildScaleTargetSpec('checkout-canary'), {}, 'theirs')])).toMatchObject([
      { code: 'autoscaler', where: 'HorizontalPodAutoscaler shop/theirs' },
    ]);
  });

  test('accepts a canary HPA that this rollout created', () => {
    const ownCopy = buildHpa(
      buildScaleTargetSpec('checkout-canary'),
      {
        labels: { 'app.kubernetes.io/managed-by': 'canary-rollout' },
        annotations: { [workloadGuard.rollbackToken.key]: workloadGuard.rollbackToken.value },
      },
      'checkout-canary',
    );

    expect(listFindings([buildHpa(), ownCopy])).toEqual([]);
  });
});

describe('a ScaledObject on stable', () => {
  const PATH = '/metadata/annotations/autoscaling.keda.sh~1paused';

  test("pauses a ScaledObject with KEDA's annotation, and copies nothing", () => {
    const { autoscaler, copiedResources } = expectTargetWithoutFindings([buildScaledObject()]);

    expect(autoscaler && formatObjectRef(autoscaler.ref)).toBe('ScaledObject shop/k');
    expect(autoscaler?.pinnedFields).toEqual([{ path: PATH, originalValue: null, pinnedValue: 'true' }]);
    expect(copiedResources).toEqual([]);
  });

  test('pauses the ScaledObject instead of pinning the HPA that KEDA creates for it', () => {
    const ownerReferences = [
      { apiVersion: 'keda.sh/v1alpha1', kind: 'ScaledObject', name: 'k', uid: 'k', controller: true },
    ];

    expect(getPinnedFields([buildScaledObject(), buildHpa({}, { ownerReferences }, 'keda-hpa-k')])).toEqual([
      { path: PATH, originalValue: null, pinnedValue: 'true' },
    ]);
  });

  test.each(['true', 'True', '1'])('leaves a ScaledObject alone that is already paused (%s)', (paused) => {
    expect(
      expectTargetWithoutFindings([buildScaledObject({ 'autoscaling.keda.sh/paused': paused })]).autoscaler,
    ).toBeNull();
  });

  test('records `paused: "false"` on a ScaledObject, so that it can be restored', () => {
    expect(getPinnedFields([buildScaledObject({ 'autoscaling.keda.sh/paused': 'false' })])).toEqual([
      { path: PATH, originalValue: 'false', pinnedValue: 'true' },
    ]);
  });

  test("leaves a ScaledObject alone that is paused at stable's replica count", () => {
    expect(
      expectTargetWithoutFindings([buildScaledObject({ 'autoscaling.keda.sh/paused-replicas': '3' })]).autoscaler,
    ).toBeNull();
  });

  test.each(['5', '1', 'many'])('rejects a ScaledObject that is paused at another replica count (%s)', (replicas) => {
    expect(listFindings([buildScaledObject({ 'autoscaling.keda.sh/paused-replicas': replicas })])).toMatchObject([
      { rule: 'keda-paused-replicas', message: stringWithWordsInOrder(`"${replicas}"`) },
    ]);
  });
});
