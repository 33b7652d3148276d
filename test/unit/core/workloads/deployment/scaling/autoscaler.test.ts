import jsonpatch from 'fast-json-patch';
import { describe, expect, test } from 'vitest';
import {
  HPA_KIND,
  type KubeObject,
  SCALED_OBJECT,
  type WriteRequest,
} from '../../../../../../src/base/kube/objects.ts';
import type { Target } from '../../../../../../src/base/model/target.ts';
import { deploymentWorkload } from '../../../../../../src/core/workloads/index.ts';
import {
  buildCacheForTarget,
  buildClusterIpService,
  buildHealthyDeployment,
  buildShopObject,
  createPlannedCanaryObject,
  resolveTargetOrThrow,
  stringWithWordsInOrder,
  workloadGuard,
} from '../world.ts';

const STABLE = buildHealthyDeployment();
const SERVICE = buildClusterIpService('checkout', { app: 'checkout' });
const FENCING_TOKENS = {
  [workloadGuard.holder.key]: workloadGuard.holder.value,
  [workloadGuard.rollbackToken.key]: workloadGuard.rollbackToken.value,
};
const KEDA_PAUSED_ANNOTATION = 'autoscaling.keda.sh/paused';

const buildHpa = (spec: Record<string, unknown> = {}, annotations: Record<string, string> = FENCING_TOKENS) =>
  buildShopObject(HPA_KIND, 'scaler', {
    metadata: { annotations },
    spec: {
      scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'checkout' },
      minReplicas: 2,
      maxReplicas: 10,
      ...spec,
    },
  });

const buildScaledObject = (annotations?: Record<string, string>) =>
  buildShopObject(SCALED_OBJECT, 'k', {
    metadata: annotations === undefined ? {} : { annotations },
    spec: { scaleTargetRef: { name: 'checkout' } },
  });

const TARGET = resolveTargetOrThrow([STABLE, SERVICE, buildHpa()]);
const KEDA_TARGET = resolveTargetOrThrow([STABLE, SERVICE, buildScaledObject()]);

type Stage = 'hold-autoscaler' | 'release-autoscaler';

const planAutoscalerStage = (target: Target, stage: Stage, objects: readonly KubeObject[]) =>
  deploymentWorkload.planStage(
    buildCacheForTarget(target, [STABLE, SERVICE, ...objects]),
    target,
    { kind: stage },
    workloadGuard,
  );

const planRequestsOrThrow = (target: Target, stage: Stage, objects: readonly KubeObject[]): readonly WriteRequest[] => {
  const result = planAutoscalerStage(target, stage, objects);
  if (!result.ok) throw new Error(result.problem);
  return result.value;
};

/** Applies the patches as the API server would. Throws if a `test` operation fails. */
const applyPatches = <Value>(value: Value, patches: readonly WriteRequest[]): Value =>
  patches.reduce((document, { body }) => {
    const operations = body as unknown as jsonpatch.Operation[];
    return jsonpatch.applyPatch(structuredClone(document), operations, true).newDocument;
  }, value);

describe("pinning stable's autoscaler", () => {
  test("raises the HPA's minReplicas, guarded by its uid, fencing token and old value", () => {
    const [request, ...others] = planRequestsOrThrow(TARGET, 'hold-autoscaler', [buildHpa()]);

    expect(others).toEqual([]);
    expect(request?.body).toEqual([
      { op: 'test', path: '/metadata/uid', value: 'uid-HorizontalPodAutoscaler-scaler' },
      {
        op: 'test',
        path: expect.stringContaining('/metadata/annotations/canary-rollout.github.io~1holder-'),
        value: 'token-1',
      },
      { op: 'test', path: '/spec/minReplicas', value: 2 },
      { op: 'add', path: '/spec/minReplicas', value: 3 },
    ]);
  });

  test.each([
    ['already pinned', 3],
    ['higher, because another writer raised it', 7],
  ])('does not patch an HPA whose minReplicas is %s', (_, minReplicas) => {
    expect(planRequestsOrThrow(TARGET, 'hold-autoscaler', [buildHpa({ minReplicas })])).toEqual([]);
  });

  test("fails if someone lowered the HPA's minReplicas since the plan", () => {
    expect(planAutoscalerStage(TARGET, 'hold-autoscaler', [buildHpa({ minReplicas: 1 })])).toMatchObject({
      ok: false,
      problem: stringWithWordsInOrder('minReplicas', 'HorizontalPodAutoscaler shop/scaler', 2, 1),
    });
  });

  test('plans no patch for an autoscaler that was deleted', () => {
    expect(planRequestsOrThrow(TARGET, 'hold-autoscaler', [])).toEqual([]);
  });

  test('pins and restores both HPA bounds for a replica split', () => {
    const separableObjects = [buildHealthyDeployment({ labels: { app: 'checkout', component: 'server' } }), SERVICE];
    const target = resolveTargetOrThrow([...separableObjects, buildHpa()], { splitUnit: 'pods' });

    const after = applyPatches(buildHpa(), planRequestsOrThrow(target, 'hold-autoscaler', [buildHpa()]));

    expect(after['spec']).toMatchObject({ minReplicas: 3, maxReplicas: 3 });
    expect(applyPatches(after, planRequestsOrThrow(target, 'release-autoscaler', [after]))).toEqual(buildHpa());
  });

  test('pauses a ScaledObject without annotations, guarded by its resourceVersion', () => {
    const [request] = planRequestsOrThrow(KEDA_TARGET, 'hold-autoscaler', [buildScaledObject()]);

    expect(request?.body).toContainEqual({ op: 'test', path: '/metadata/resourceVersion', value: '7' });
    expect(request?.body).toContainEqual({ op: 'add', path: '/metadata/annotations', value: {} });
    expect(request?.body).toContainEqual({
      op: 'add',
      path: '/metadata/annotations/autoscaling.keda.sh~1paused',
      value: 'true',
    });
  });

  test("keeps a ScaledObject's other annotations when it is paused and resumed", () => {
    const before = buildScaledObject({ ...FENCING_TOKENS, other: 'kept' });

    const after = applyPatches(before, planRequestsOrThrow(KEDA_TARGET, 'hold-autoscaler', [before]));

    expect(after.metadata.annotations).toEqual({ ...FENCING_TOKENS, other: 'kept', [KEDA_PAUSED_ANNOTATION]: 'true' });
    expect(applyPatches(after, planRequestsOrThrow(KEDA_TARGET, 'release-autoscaler', [after]))).toEqual(before);
  });
});

describe("restoring stable's autoscaler", () => {
  const getReleaseNotes = (objects: readonly KubeObject[]) =>
    deploymentWorkload.describeKeptChanges?.(buildCacheForTarget(TARGET, [STABLE, SERVICE, ...objects]), TARGET, {
      kind: 'release-autoscaler',
    });

  test("restores the HPA's minReplicas, guarded by the pinned value", () => {
    const before = buildHpa({ minReplicas: 3 });
    const patches = planRequestsOrThrow(TARGET, 'release-autoscaler', [before]);

    expect(patches[0]?.body).toContainEqual({ op: 'test', path: '/spec/minReplicas', value: 3 });
    expect(applyPatches(before, patches)).toEqual(buildHpa());
    expect(getReleaseNotes([before])).toEqual([]);
  });

  test('keeps a minReplicas that someone changed during the rollout, and notes that', () => {
    const changed = buildHpa({ minReplicas: 6 });

    expect(planRequestsOrThrow(TARGET, 'release-autoscaler', [changed])).toEqual([]);
    expect(getReleaseNotes([changed])).toEqual([
      'minReplicas of HorizontalPodAutoscaler shop/scaler was changed to 6 while the rollout had it pinned at 3. The new value was kept; the original was 2',
    ]);
  });

  test('plans and notes nothing if the HPA is already restored or deleted', () => {
    expect(planRequestsOrThrow(TARGET, 'release-autoscaler', [buildHpa()])).toEqual([]);
    expect(planRequestsOrThrow(TARGET, 'release-autoscaler', [])).toEqual([]);
    expect(getReleaseNotes([buildHpa()])).toEqual([]);
    expect(getReleaseNotes([])).toEqual([]);
  });

  test("refuses to restore an HPA that lacks this run's fencing token", () => {
    expect(
      planAutoscalerStage(TARGET, 'release-autoscaler', [buildHpa({ minReplicas: 3 }, { other: 'x' })]),
    ).toMatchObject({
      ok: false,
      problem: expect.stringContaining('is not locked by this run'),
    });
  });

  test('removes minReplicas if the HPA originally had none', () => {
    const target = resolveTargetOrThrow([STABLE, SERVICE, buildHpa({ minReplicas: undefined })]);
    const before = buildHpa({ minReplicas: 3 });

    expect(
      applyPatches(before, planRequestsOrThrow(target, 'release-autoscaler', [before]))['spec'],
    ).not.toHaveProperty('minReplicas');
  });
});

describe('progress of the autoscaler stages', () => {
  const getProgressKind = (stage: Stage, minReplicas: number) =>
    deploymentWorkload.readProgress(buildCacheForTarget(TARGET, [STABLE, SERVICE, buildHpa({ minReplicas })]), TARGET, {
      kind: stage,
    }).kind;

  test('reports whether the HPA is pinned, and whether it is restored', () => {
    expect([
      getProgressKind('hold-autoscaler', 2),
      getProgressKind('hold-autoscaler', 3),
      getProgressKind('hold-autoscaler', 4),
    ]).toEqual(['pending', 'done', 'done']);
    expect([getProgressKind('release-autoscaler', 3), getProgressKind('release-autoscaler', 2)]).toEqual([
      'pending',
      'done',
    ]);
  });
});

describe("the canary's own autoscaler", () => {
  const buildCanaryHpa = (spec: Record<string, unknown>, annotations: Record<string, string> = FENCING_TOKENS) =>
    buildShopObject(HPA_KIND, 'checkout-canary', {
      metadata: { annotations },
      spec: { minReplicas: 1, maxReplicas: 10, ...spec },
    });
  const buildCanary = (replicas: number) =>
    createPlannedCanaryObject(buildCacheForTarget(TARGET, [STABLE, SERVICE]), TARGET, 'canary', replicas);
  const listScalingWrites = (replicas: number, objects: readonly KubeObject[]) => {
    const cache = buildCacheForTarget(TARGET, [STABLE, SERVICE, buildHpa(), ...objects]);
    const result = deploymentWorkload.planStage(cache, TARGET, { kind: 'canary', replicas }, workloadGuard);
    if (!result.ok) throw new Error(result.problem);
    return result.value.map(({ verb, ref }) => `${verb} ${ref.kind}`);
  };

  test("raises the canary HPA's minReplicas before the canary is created or scaled up", () => {
    expect(listScalingWrites(2, [buildCanaryHpa({})])).toEqual(['patch HorizontalPodAutoscaler', 'create Deployment']);
    expect(listScalingWrites(3, [buildCanaryHpa({ minReplicas: 2 }), buildCanary(2)])).toEqual([
      'patch HorizontalPodAutoscaler',
      'patch Deployment',
    ]);
  });

  test("raises the canary HPA's minReplicas even if the canary already has enough pods", () => {
    expect(listScalingWrites(3, [buildCanaryHpa({ minReplicas: 2 }), buildCanary(5)])).toEqual([
      'patch HorizontalPodAutoscaler',
    ]);
  });

  test('leaves the canary HPA alone if it is high enough, missing, or not held by this run', () => {
    expect(listScalingWrites(2, [buildCanaryHpa({ minReplicas: 2 }), buildCanary(2)])).toEqual([]);
    expect(listScalingWrites(2, [buildCanary(2)])).toEqual([]);
    expect(listScalingWrites(2, [buildCanaryHpa({}, {}), buildCanary(2)])).toEqual([]);
  });

  test("raises the canary HPA's maxReplicas if the canary needs more pods", () => {
    const cache = buildCacheForTarget(TARGET, [
      STABLE,
      SERVICE,
      buildHpa(),
      buildCanaryHpa({ maxReplicas: 2 }),
      buildCanary(1),
    ]);
    const result = deploymentWorkload.planStage(cache, TARGET, { kind: 'canary', replicas: 4 }, workloadGuard);

    const after = applyPatches(buildCanaryHpa({ maxReplicas: 2 }), result.ok ? result.value.slice(0, 1) : []);

    expect(after['spec']).toMatchObject({ minReplicas: 4, maxReplicas: 4 });
  });
});
