import { describe, expect, test } from 'vitest';
import { readObjects } from '../../../../src/base/calls/read-objects.ts';
import { HPA_KIND, type KubeObject, SCALED_OBJECT } from '../../../../src/base/kube/objects.ts';
import { formatObjectRef } from '../../../../src/base/kube/refs.ts';
import type { AccessReviewRequest } from '../../../../src/base/ports/cluster.ts';
import { deploymentWorkload } from '../../../../src/core/workloads/index.ts';
import { buildPlannedWrites, dryRunPlannedWrites } from '../../../../src/preflight/dry-run.ts';
import { checkAutoscalerRbac } from '../../../../src/preflight/permissions/rbac.ts';
import { createFakeCluster } from '../../../fakes/cluster.ts';
import {
  buildSplitRoute,
  buildSplitRoutePlan,
  createUnabortedSignal,
  mockSplitRouter,
  reconcilerFencingGuard,
  SPLIT_ROUTE_REF,
} from '../../core/rollout/reconciler/adapters.ts';
import {
  buildClusterIpService,
  buildHealthyDeployment,
  buildShopObject,
  resolveTargetOrThrow,
} from '../../core/workloads/deployment/world.ts';
import { stringContainingInOrder } from '../input.ts';

const OBJECTS = [buildHealthyDeployment(), buildClusterIpService('checkout', { app: 'checkout' })];
const HPA = buildShopObject(HPA_KIND, 'scaler', {
  spec: {
    scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'checkout' },
    minReplicas: 2,
    maxReplicas: 10,
  },
});
const KEDA_SCALED_OBJECT = buildShopObject(SCALED_OBJECT, 'k', { spec: { scaleTargetRef: { name: 'checkout' } } });

describe('checkAutoscalerRbac', () => {
  const runRbacCheck = (others: readonly KubeObject[], allowed: (review: AccessReviewRequest) => boolean) =>
    checkAutoscalerRbac(
      createFakeCluster({ objects: [], allowed }),
      resolveTargetOrThrow([...OBJECTS, ...others]),
      createUnabortedSignal(),
    );

  test('needs no autoscaler permissions if nothing scales stable', async () => {
    expect(await runRbacCheck([], () => false)).toEqual([]);
  });

  test('reports nothing if all HPA permissions are granted', async () => {
    expect(await runRbacCheck([HPA], () => true)).toEqual([]);
  });

  test('reports missing HPA permissions, and suggests a Role with only those verbs', async () => {
    const [finding, ...others] = await runRbacCheck([HPA], ({ verb }) => verb !== 'patch' && verb !== 'delete');

    expect(others).toEqual([]);
    expect(finding).toMatchObject({
      rule: 'rbac-autoscaler',
      severity: 'error',
      code: 'autoscaler',
      message: stringContainingInOrder('shop', 'horizontalpodautoscalers: patch, delete'),
    });
    expect(finding?.snippet?.text).toContain('resources: ["horizontalpodautoscalers"], verbs: [patch, delete] }');
    expect(finding?.snippet?.text).toContain('kind: RoleBinding');
  });

  test('needs only get and patch on a KEDA ScaledObject', async () => {
    const reviews: AccessReviewRequest[] = [];

    await runRbacCheck([KEDA_SCALED_OBJECT], (review) => {
      reviews.push(review);
      return true;
    });

    expect(reviews.map(({ verb, group, resource }) => `${verb} ${resource}.${group}`)).toEqual([
      'get scaledobjects.keda.sh',
      'patch scaledobjects.keda.sh',
    ]);
  });
});

describe('dry run with an autoscaler', () => {
  const planWrites = async (scaler: KubeObject) => {
    const objects = [...OBJECTS, scaler];
    const target = { ...resolveTargetOrThrow(objects), routes: [SPLIT_ROUTE_REF] };
    const cluster = createFakeCluster({ objects: [...objects, buildSplitRoute(0, {})] });
    const read = await readObjects(
      cluster,
      [...deploymentWorkload.listReads(target, true), SPLIT_ROUTE_REF],
      createUnabortedSignal(),
    );
    if (read.kind === 'failed') throw new Error(read.what);
    const plan = buildSplitRoutePlan({ target });
    const input = {
      cluster,
      router: mockSplitRouter,
      workload: deploymentWorkload,
      watchdog: null,
      guard: reconcilerFencingGuard,
      cache: read.cache,
      plan,
    };
    return {
      input,
      writes: buildPlannedWrites(input).requests.map(({ verb, ref }) => `${verb} ${formatObjectRef(ref)}`),
    };
  };

  test.each([
    [
      'an HPA',
      HPA,
      ['patch HorizontalPodAutoscaler shop/scaler', 'create HorizontalPodAutoscaler shop/checkout-canary'],
    ],
    ['a ScaledObject', KEDA_SCALED_OBJECT, ['patch ScaledObject shop/k']],
  ])(
    'dry-runs the fencing tokens, the hold and any canary copy of %s without findings',
    async (_, scaler, expected) => {
      const { input, writes } = await planWrites(scaler);

      expect(writes).toEqual(expect.arrayContaining(expected));
      expect(writes.filter((write) => write === expected[0])).toHaveLength(2);
      expect(await dryRunPlannedWrites(input, createUnabortedSignal())).toEqual([]);
    },
  );
});
