import { describe, expect, test } from 'vitest';
import { HPA_KIND, type KubeObject, SCALED_OBJECT } from '../../../../../src/base/kube/objects.ts';
import type { RuleContext } from '../../../../../src/base/ports/rule.ts';
import { autoscalingCheck } from '../../../../../src/preflight/rules/workload/autoscaling.ts';
import { verticalAutoscalerCheck } from '../../../../../src/preflight/rules/workload/vertical-autoscaler.ts';
import { buildTestSpec } from '../../../../fakes/spec.ts';
import {
  buildCacheFromObjects,
  buildClusterIpService,
  buildHealthyDeployment,
  buildRuleMatcher,
  buildShopObject,
  resolveTargetOrThrow,
  stringWithWordsInOrder,
  type WorkloadRequestOverrides,
} from '../../../core/workloads/deployment/world.ts';
import { runClusterCheck } from '../run-cluster-check.ts';

const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'checkout' };

const buildHpa = (metrics: readonly object[] = []) =>
  buildShopObject(HPA_KIND, 'scaler', {
    spec: { scaleTargetRef, minReplicas: 1, maxReplicas: 10, metrics },
  });

const checkAutoscaler = (scaler: KubeObject, changes: WorkloadRequestOverrides = {}) => {
  const labels = { app: 'checkout', ...(changes.splitUnit === 'pods' ? { component: 'server' } : {}) };
  const target = resolveTargetOrThrow(
    [buildHealthyDeployment({ labels }), buildClusterIpService('checkout', { app: 'checkout' }), scaler],
    changes,
  );
  const context: RuleContext = { spec: buildTestSpec(), target, plan: null, writtenFields: {}, routeKinds: [] };
  return autoscalingCheck.findProblems(context, buildCacheFromObjects([], []));
};

describe('an autoscaler on stable', () => {
  test('accepts an HPA with resource metrics that can still scale stable up', () => {
    expect(checkAutoscaler(buildHpa([{ type: 'Resource' }]))).toEqual([]);
  });

  test.each([
    [
      'an HPA with `route: replicas`',
      buildHpa(),
      { splitUnit: 'pods' } as const,
      'HorizontalPodAutoscaler shop/scaler',
    ],
    [
      'a ScaledObject',
      buildShopObject(SCALED_OBJECT, 'k', { spec: { scaleTargetRef: { name: 'checkout' } } }),
      {},
      'ScaledObject shop/k',
    ],
  ])('warns about an autoscaler that is frozen during the rollout: %s', (_, scaler, changes, name) => {
    expect(checkAutoscaler(scaler, changes)).toMatchObject([
      {
        severity: 'warning',
        code: 'autoscaler',
        ...buildRuleMatcher('autoscaler-frozen', name, 'Deployment shop/checkout'),
      },
    ]);
  });

  test('warns about an HPA with External or Object metrics, which cover both versions', () => {
    expect(checkAutoscaler(buildHpa([{ type: 'External' }, { type: 'Resource' }, { type: 'Object' }]))).toMatchObject([
      { severity: 'warning', rule: 'hpa-shared-metrics', message: stringWithWordsInOrder('External', 'Object') },
    ]);
  });
});

describe('a VerticalPodAutoscaler', () => {
  const buildVpa = (spec: object): KubeObject => ({
    apiVersion: 'autoscaling.k8s.io/v1',
    kind: 'VerticalPodAutoscaler',
    metadata: { name: 'v', namespace: 'shop' },
    spec: { targetRef: scaleTargetRef, ...spec },
  });
  const checkVpa = (spec: object) => runClusterCheck(verticalAutoscalerCheck, { others: [buildVpa(spec)] });

  test.each([
    ['Auto', {}],
    ['Recreate', { updatePolicy: { updateMode: 'Recreate' } }],
    ['InPlaceOrRecreate', { updatePolicy: { updateMode: 'InPlaceOrRecreate' } }],
  ])('warns about a VerticalPodAutoscaler in mode %s, because it restarts pods', (mode, spec) => {
    expect(checkVpa(spec)).toMatchObject([
      {
        rule: 'vpa-on-stable',
        severity: 'warning',
        where: 'VerticalPodAutoscaler shop/v',
        message: expect.stringMatching(`${mode}.*restart`),
      },
    ]);
  });

  test('warns about a VerticalPodAutoscaler in mode Initial, without mentioning restarts', () => {
    const [finding] = checkVpa({ updatePolicy: { updateMode: 'Initial' } });

    expect(finding).toMatchObject(buildRuleMatcher('vpa-on-stable', 'Initial'));
    expect(finding?.message).not.toContain('restart');
  });

  test.each([
    ['only recommends', { updatePolicy: { updateMode: 'Off' } }],
    ['is on another Deployment', { targetRef: { ...scaleTargetRef, name: 'cart' } }],
  ])('does not warn about a VerticalPodAutoscaler that %s', (_, spec) => {
    expect(checkVpa(spec)).toEqual([]);
  });
});
