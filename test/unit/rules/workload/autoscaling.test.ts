import { describe, expect, test } from 'vitest';
import { HORIZONTAL_POD_AUTOSCALER, type KubeObject, SCALED_OBJECT } from '../../../../src/kube/objects/objects.ts';
import type { RuleContext } from '../../../../src/ports/rule.ts';
import { autoscalingCheck } from '../../../../src/rules/workload/autoscaling.ts';
import { verticalAutoscalerCheck } from '../../../../src/rules/workload/vertical-autoscaler.ts';
import { aSpec } from '../../../fakes/spec.ts';
import {
  type Changes,
  deployment,
  naming,
  object,
  ofRule,
  see,
  service,
  targetIn,
} from '../../workloads/deployment/world.ts';
import { findAround } from '../around.ts';

const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'checkout' };

const hpa = (metrics: readonly object[] = []) =>
  object(HORIZONTAL_POD_AUTOSCALER, 'scaler', {
    spec: { scaleTargetRef, minReplicas: 1, maxReplicas: 10, metrics },
  });

const findWith = (scaler: KubeObject, changes: Changes = {}) => {
  const labels = { app: 'checkout', ...(changes.unit === 'pods' ? { component: 'server' } : {}) };
  const target = targetIn([deployment({ labels }), service('checkout', { app: 'checkout' }), scaler], changes);
  const situation: RuleContext = { spec: aSpec(), target, plan: null, fields: {}, paths: [] };
  return autoscalingCheck.find(situation, see([], []));
};

describe('an autoscaler on stable', () => {
  test('that can still scale stable up needs no words', () => {
    expect(findWith(hpa([{ type: 'Resource' }]))).toEqual([]);
  });

  test.each([
    ['an HPA where pods are the weight', hpa(), { unit: 'pods' } as const, 'HorizontalPodAutoscaler shop/scaler'],
    [
      'a ScaledObject',
      object(SCALED_OBJECT, 'k', { spec: { scaleTargetRef: { name: 'checkout' } } }),
      {},
      'ScaledObject shop/k',
    ],
  ])('that stands still is told: %s', (_, scaler, changes, name) => {
    expect(findWith(scaler, changes)).toMatchObject([
      { severity: 'warning', code: 'autoscaler', ...ofRule('autoscaler-frozen', name, 'Deployment shop/checkout') },
    ]);
  });

  test('that scales by a signal of both versions is told', () => {
    expect(findWith(hpa([{ type: 'External' }, { type: 'Resource' }, { type: 'Object' }]))).toMatchObject([
      { severity: 'warning', rule: 'hpa-shared-metrics', message: naming('External', 'Object') },
    ]);
  });
});

describe('a VerticalPodAutoscaler', () => {
  const vpa = (spec: object): KubeObject => ({
    apiVersion: 'autoscaling.k8s.io/v1',
    kind: 'VerticalPodAutoscaler',
    metadata: { name: 'v', namespace: 'shop' },
    spec: { targetRef: scaleTargetRef, ...spec },
  });
  const found = (spec: object) => findAround(verticalAutoscalerCheck, { others: [vpa(spec)] });

  test.each([
    ['Auto', {}],
    ['Recreate', { updatePolicy: { updateMode: 'Recreate' } }],
    ['InPlaceOrRecreate', { updatePolicy: { updateMode: 'InPlaceOrRecreate' } }],
  ])('in mode %s is told, because it restarts pods', (mode, spec) => {
    expect(found(spec)).toMatchObject([
      {
        rule: 'vpa-on-stable',
        severity: 'warning',
        where: 'VerticalPodAutoscaler shop/v',
        message: expect.stringMatching(`${mode}.*restart`),
      },
    ]);
  });

  test('in mode Initial is told to make the versions uneven', () => {
    const [finding] = found({ updatePolicy: { updateMode: 'Initial' } });

    expect(finding).toMatchObject(ofRule('vpa-on-stable', 'Initial'));
    expect(finding?.message).not.toContain('restart');
  });

  test.each([
    ['only recommends', { updatePolicy: { updateMode: 'Off' } }],
    ['is on another Deployment', { targetRef: { ...scaleTargetRef, name: 'cart' } }],
  ])('that %s is not', (_, spec) => {
    expect(found(spec)).toEqual([]);
  });
});
