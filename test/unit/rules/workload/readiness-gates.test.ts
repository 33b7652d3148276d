import { describe, expect, test } from 'vitest';
import { createListRef, type KubeObject, POD, REPLICA_SET, toCacheKey } from '../../../../src/kube/objects/objects.ts';
import { mergeCaches } from '../../../../src/rollout/reconciler/observe.ts';
import { checkTargetGroupReadinessGates } from '../../../../src/rules/workload/strategy.ts';
import { parseDeployment } from '../../../../src/workloads/deployment/read/shape.ts';
import { deployment, pod, replicaSet, seeFor, service, targetIn } from '../../workloads/deployment/world.ts';
import { marksOf } from '../around.ts';

const gated = (conditionType: string): KubeObject => {
  const stable = deployment();
  const spec = stable['spec'] as { template: { spec: object } };
  const template = { ...spec.template, spec: { ...spec.template.spec, readinessGates: [{ conditionType }] } };
  return { ...stable, spec: { ...spec, template } };
};

/** `kept`: whether stable's pod has the gate too. */
const found = (gate: string, kept = true) => {
  const stable = gated(gate);
  const owner = replicaSet(stable, '1a2b');
  const running = { ...pod(owner, 'x1y2z'), spec: { readinessGates: kept ? [{ conditionType: gate }] : [] } };
  const objects = [stable, service('checkout', { app: 'checkout' }), owner, running];
  const target = { ...targetIn(objects), router: 'alb', routes: [] };
  const lists = new Map([
    [toCacheKey(createListRef(REPLICA_SET, target.namespace)), [owner]],
    [toCacheKey(createListRef(POD, target.namespace)), [running]],
  ]);
  const cache = mergeCaches(seeFor(target, objects), { objects: new Map(), lists });
  return marksOf(checkTargetGroupReadinessGates(cache, target, parseDeployment(stable)));
};

const OLD = 'target-health.alb.ingress.k8s.aws/shop_checkout_80';

describe('a readiness gate in the template', () => {
  test.each([OLD, 'target-health.elbv2.k8s.aws/checkout'])('is refused where it waits for %s', (gate) => {
    expect(found(gate)).toEqual(['error unsafe-strategy readinessGates']);
  });

  test('is no obstacle where the controller takes it out of each pod', () => {
    expect(found(OLD, false)).toEqual([]);
  });

  test('is no obstacle where it is of something else', () => {
    expect(found('example.com/warmed-up')).toEqual([]);
  });
});
