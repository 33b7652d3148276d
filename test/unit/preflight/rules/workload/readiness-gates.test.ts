import { describe, expect, test } from 'vitest';
import { parseDeployment } from '../../../../../src/base/kube/deployment.ts';
import { type KubeObject, ObjectCache, POD, REPLICA_SET } from '../../../../../src/base/kube/objects.ts';
import { createListRef, toCacheKey } from '../../../../../src/base/kube/refs.ts';
import { checkTargetGroupReadinessGates } from '../../../../../src/preflight/rules/workload/strategy.ts';
import {
  buildCacheForTarget,
  buildClusterIpService,
  buildHealthyDeployment,
  buildOwnedPod,
  buildOwnedReplicaSet,
  resolveTargetOrThrow,
} from '../../../core/workloads/deployment/world.ts';
import { runCheckPart, summarizeFindings } from '../run-cluster-check.ts';

const buildGatedDeployment = (conditionType: string): KubeObject => {
  const stable = buildHealthyDeployment();
  const spec = stable['spec'] as { template: { spec: object } };
  const template = { ...spec.template, spec: { ...spec.template.spec, readinessGates: [{ conditionType }] } };
  return { ...stable, spec: { ...spec, template } };
};

/** `isGateOnPod` is true if stable's running pod has the readiness gate too, and not only its template. */
const checkReadinessGate = (gate: string, isGateOnPod = true) => {
  const stable = buildGatedDeployment(gate);
  const owner = buildOwnedReplicaSet(stable, '1a2b');
  const running = {
    ...buildOwnedPod(owner, 'x1y2z'),
    spec: { readinessGates: isGateOnPod ? [{ conditionType: gate }] : [] },
  };
  const objects = [stable, buildClusterIpService('checkout', { app: 'checkout' }), owner, running];
  const target = { ...resolveTargetOrThrow(objects), router: 'alb', routes: [] };
  const lists = new Map([
    [toCacheKey(createListRef(REPLICA_SET, target.namespace)), [owner]],
    [toCacheKey(createListRef(POD, target.namespace)), [running]],
  ]);
  const cache = buildCacheForTarget(target, objects).merge(new ObjectCache({ objects: new Map(), lists }));
  return summarizeFindings(
    runCheckPart(
      (context, report) => checkTargetGroupReadinessGates(context, report, parseDeployment(stable)),
      cache,
      target,
    ),
  );
};

const LEGACY_ALB_GATE = 'target-health.alb.ingress.k8s.aws/shop_checkout_80';

describe("a readiness gate in stable's pod template", () => {
  test.each([LEGACY_ALB_GATE, 'target-health.elbv2.k8s.aws/checkout'])(
    'rejects a pod template with the ALB readiness gate %s',
    (gate) => {
      expect(checkReadinessGate(gate)).toEqual(['error unsafe-strategy readinessGates']);
    },
  );

  test('accepts an ALB readiness gate that the controller removes from each pod', () => {
    expect(checkReadinessGate(LEGACY_ALB_GATE, false)).toEqual([]);
  });

  test('accepts a readiness gate that is unrelated to ALB target groups', () => {
    expect(checkReadinessGate('example.com/warmed-up')).toEqual([]);
  });
});
