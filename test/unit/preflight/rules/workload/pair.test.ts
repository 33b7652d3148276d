import { describe, expect, test } from 'vitest';
import { type KubeObject, ObjectCache, SERVICE } from '../../../../../src/base/kube/objects.ts';
import { createObjectRef, toCacheKey } from '../../../../../src/base/kube/refs.ts';
import type { Plan } from '../../../../../src/base/model/plan.ts';
import { existingCanaryCheck } from '../../../../../src/preflight/rules/workload/pair.ts';
import { buildTestSpec } from '../../../../fakes/spec.ts';
import { buildThreeStepPlan } from '../../../core/rollout/plan.ts';
import {
  buildCacheForTarget,
  buildClusterIpService,
  buildHealthyDeployment,
  buildShopObject,
  resolveTargetOrThrow,
  stringWithWordsInOrder,
} from '../../../core/workloads/deployment/world.ts';

const HTTP_ROUTE = { apiVersion: 'gateway.networking.k8s.io/v1', kind: 'HTTPRoute', plural: 'httproutes' };
const buildTrackLabels = (track: string) => ({ app: 'checkout', track });
const STABLE = buildHealthyDeployment({ labels: buildTrackLabels('primary') });
const buildCanaryDeployment = (replicas: number): KubeObject =>
  buildHealthyDeployment({ name: 'checkout-b', labels: buildTrackLabels('canary'), replicas });

const runExistingCanaryCheck = (
  splitUnit: 'pods' | 'requests',
  replicas: number,
  backends: readonly object[] = [],
  plan: Partial<Plan> = {},
) => {
  const canaryService = buildClusterIpService('checkout-b', buildTrackLabels('canary'));
  const objects = [
    STABLE,
    buildCanaryDeployment(replicas),
    buildClusterIpService('checkout', splitUnit === 'pods' ? { app: 'checkout' } : buildTrackLabels('primary')),
    canaryService,
  ];
  const resolvedTarget = resolveTargetOrThrow(objects, { canaryDeployment: 'checkout-b', splitUnit });
  const target =
    splitUnit === 'pods'
      ? resolvedTarget
      : { ...resolvedTarget, routes: [createObjectRef(HTTP_ROUTE, 'shop', 'checkout')] };
  const route = buildShopObject(HTTP_ROUTE, 'checkout', { spec: { rules: [{ backendRefs: backends }] } });
  const cache = buildCacheForTarget(target, objects);
  const fullCache = new ObjectCache({
    objects: new Map([...cache.objects, [toCacheKey(createObjectRef(HTTP_ROUTE, 'shop', 'checkout')), route]]),
    lists: new Map([
      ...cache.lists,
      ...existingCanaryCheck
        .listReads({ spec: buildTestSpec(), target, plan: null, writtenFields: {}, routeKinds: [] }, cache)
        .map((ref) => [toCacheKey(ref), objects.filter(({ kind }) => kind === SERVICE.kind)] as const),
    ]),
  });
  return existingCanaryCheck.findProblems(
    {
      spec: buildTestSpec(),
      target,
      plan: buildThreeStepPlan({ target, stableReplicas: 3, ...plan }),
      writtenFields: {},
      routeKinds: [],
    },
    fullCache,
  );
};

const buildPlanSteps = (canaryReplicas: number): Partial<Plan> => ({
  steps: [{ configuredWeight: 2_500, weight: 2_500, intervalMs: 1_000, canaryReplicas, needsApproval: false }],
});

describe('running pods of a user-owned canary Deployment behind the shared Service', () => {
  test('only warns about running canary pods if the first step needs at least as many', () => {
    expect(runExistingCanaryCheck('pods', 1, [], buildPlanSteps(1))).toMatchObject([
      { severity: 'warning', rule: 'pair-capacity', message: stringWithWordsInOrder(1, 3) },
    ]);
  });

  test('rejects more running canary pods than the first step needs, and offers `allow`', () => {
    expect(runExistingCanaryCheck('pods', 3, [], buildPlanSteps(1))).toMatchObject([
      {
        severity: 'error',
        rule: 'pair-capacity',
        message: stringWithWordsInOrder(3, 3, 1),
        advice: stringWithWordsInOrder(1),
        allow: 'Deployment/checkout-b',
      },
    ]);
  });

  test("accepts a user's canary Deployment that has no pods or gets no requests from the route", () => {
    expect(runExistingCanaryCheck('pods', 0, [], buildPlanSteps(1))).toEqual([]);
    expect(runExistingCanaryCheck('requests', 3, [{ name: 'checkout' }], buildPlanSteps(1))).toEqual([]);
  });
});

describe("a route backend for the user's own canary Service", () => {
  test("accepts a backend for the user's canary Service with weight 0", () => {
    expect(runExistingCanaryCheck('requests', 1, [{ name: 'checkout' }, { name: 'checkout-b', weight: 0 }])).toEqual(
      [],
    );
  });

  test.each([[{ name: 'checkout-b', weight: 5 }], [{ name: 'checkout-b' }]])(
    "rejects a route that already sends requests to the user's canary Service: %j",
    (backend) => {
      expect(runExistingCanaryCheck('requests', 1, [{ name: 'checkout', weight: 95 }, backend])).toMatchObject([
        {
          severity: 'error',
          code: 'route-unsupported',
          where: 'HTTPRoute shop/checkout',
          rule: 'pair-already-routed',
          advice: stringWithWordsInOrder('checkout-b', 0),
        },
      ]);
    },
  );
});

test('skips the existing-canary check if the rollout creates the canary Deployment', () => {
  const target = resolveTargetOrThrow([STABLE, buildClusterIpService('checkout', buildTrackLabels('primary'))]);
  const context = {
    spec: buildTestSpec(),
    target,
    plan: buildThreeStepPlan({ target }),
    writtenFields: {},
    routeKinds: [],
  };

  expect(existingCanaryCheck.listReads(context, buildCacheForTarget(target, []))).toEqual([]);
  expect(existingCanaryCheck.findProblems(context, buildCacheForTarget(target, [STABLE]))).toEqual([]);
});
