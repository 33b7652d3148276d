import jsonpatch from 'fast-json-patch';
import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../../../../src/base/kube/fencing-tokens.ts';
import type { KubeObject } from '../../../../../src/base/kube/objects.ts';
import type { WorkloadStage } from '../../../../../src/base/model/rollout.ts';
import { deploymentWorkload } from '../../../../../src/core/workloads/index.ts';
import {
  buildCacheForTarget,
  buildClusterIpService,
  buildHealthyDeployment,
  createPlannedCanaryObject,
  resolveTargetOrThrow,
  stringWithWordsInOrder,
  workloadGuard,
} from './world.ts';

const HOLDER_PATH = `/metadata/labels/${workloadGuard.holder.key.replace('/', '~1')}`;
const FENCED_METADATA = {
  labels: {
    [workloadGuard.holder.key]: workloadGuard.holder.value,
    [workloadGuard.rollbackToken.key]: workloadGuard.rollbackToken.value,
  },
};
const STABLE = buildHealthyDeployment({
  metadata: FENCED_METADATA,
  podSpec: {
    initContainers: [{ name: 'migrate', image: 'app:1' }],
    containers: [
      { name: 'proxy', image: 'proxy:1' },
      { name: 'app', image: 'app:1' },
    ],
  },
});
const SERVICE = buildClusterIpService('checkout', { app: 'checkout' });
const IMAGES = [
  { container: 'app', image: 'app:2' },
  { container: 'migrate', image: 'app:2' },
];
const STABLE_OBJECTS = [STABLE, SERVICE];
const TARGET = resolveTargetOrThrow(STABLE_OBJECTS, { images: IMAGES });
const CANARY = createPlannedCanaryObject(buildCacheForTarget(TARGET, STABLE_OBJECTS), TARGET, 'canary', 2);
const CANARY_SERVICE = createPlannedCanaryObject(buildCacheForTarget(TARGET, STABLE_OBJECTS), TARGET, 'canary-service');

const planStage = (objects: readonly KubeObject[], stage: WorkloadStage, fencingGuard = workloadGuard) =>
  deploymentWorkload.planStage(buildCacheForTarget(TARGET, objects), TARGET, stage, fencingGuard);

const withMetadata = (object: KubeObject, changes: Record<string, unknown>): KubeObject => ({
  ...object,
  metadata: { ...object.metadata, ...changes },
});

/** Applies the single planned JSON Patch, as the API server would. Throws if a `test` operation fails. */
const applyPlannedPatch = (object: KubeObject, planned: ReturnType<typeof planStage>): KubeObject => {
  if (!planned.ok || planned.value.length !== 1 || planned.value[0]?.verb !== 'patch')
    throw new Error('expected a patch');
  const operations = JSON.parse(JSON.stringify(planned.value[0].body)) as jsonpatch.Operation[];
  return jsonpatch.applyPatch(structuredClone(object), operations, true).newDocument;
};

describe('creating the canary', () => {
  test("creates the canary Service once, and plans nothing if the canary's objects exist", () => {
    const after = [...STABLE_OBJECTS, CANARY, CANARY_SERVICE];

    expect(planStage(STABLE_OBJECTS, { kind: 'canary-service' })).toMatchObject({
      ok: true,
      value: [{ verb: 'create' }],
    });
    expect(planStage(after, { kind: 'canary-service' })).toEqual({ ok: true, value: [] });
    expect(planStage(after, { kind: 'canary', replicas: 2 })).toEqual({ ok: true, value: [] });
  });

  test('scales the canary up, but never down', () => {
    const grown = applyPlannedPatch(CANARY, planStage([...STABLE_OBJECTS, CANARY], { kind: 'canary', replicas: 5 }));

    expect(grown).toEqual({ ...CANARY, spec: { ...(CANARY['spec'] as object), replicas: 5 } });
    expect(planStage([...STABLE_OBJECTS, grown], { kind: 'canary', replicas: 2 })).toEqual({ ok: true, value: [] });
  });

  test("tests the canary's uid, fencing token and replicas before it scales", () => {
    expect(planStage([...STABLE_OBJECTS, CANARY], { kind: 'canary', replicas: 3 })).toMatchObject({
      value: [
        {
          body: [
            { op: 'test', path: '/metadata/uid', value: CANARY.metadata.uid },
            { op: 'test', path: HOLDER_PATH, value: 'token-1' },
            { op: 'test', path: '/spec/replicas', value: 2 },
            { path: '/spec/replicas', value: 3 },
          ],
        },
      ],
    });
  });

  test("refuses to use canary objects that lack this run's fencing token", () => {
    const foreign = [
      ...STABLE_OBJECTS,
      withMetadata(CANARY, { labels: { app: 'checkout' } }),
      withMetadata(CANARY_SERVICE, { annotations: {} }),
    ];

    for (const stage of [{ kind: 'canary', replicas: 9 }, { kind: 'canary-service' }] as const) {
      const planned = planStage(foreign, stage);
      expect(planned.ok ? planned.value : planned.problem).toMatch(/checkout-canary is not locked by this run/);
    }
  });

  test('refuses to use a canary Deployment or Service that is being deleted', () => {
    const terminating = { deletionTimestamp: '2026-01-01T00:00:00Z' };

    expect(planStage([...STABLE_OBJECTS, withMetadata(CANARY, terminating)], { kind: 'canary', replicas: 9 }).ok).toBe(
      false,
    );
    expect(
      planStage([...STABLE_OBJECTS, withMetadata(CANARY_SERVICE, terminating)], { kind: 'canary-service' }).ok,
    ).toBe(false);
  });

  test('names stable or its Service if it is missing when the canary is created', () => {
    expect(planStage([SERVICE], { kind: 'canary', replicas: 1 })).toEqual({
      ok: false,
      problem: stringWithWordsInOrder('Deployment shop/checkout'),
    });
    expect(planStage([STABLE], { kind: 'canary-service' })).toEqual({
      ok: false,
      problem: stringWithWordsInOrder('Service shop/checkout'),
    });
  });

  test('refuses a canary Service that points to stable while the canary has no ready pod', () => {
    const pointingToStable = { ...CANARY_SERVICE, spec: SERVICE['spec'] };

    expect(planStage([...STABLE_OBJECTS, CANARY, pointingToStable], { kind: 'canary', replicas: 2 }).ok).toBe(false);
  });

  test('creates and deletes no canary Service for a replica split', () => {
    const shared = { ...TARGET, canaryService: null };

    for (const kind of ['canary-service', 'remove-service'] as const) {
      expect(
        deploymentWorkload.planStage(buildCacheForTarget(shared, STABLE_OBJECTS), shared, { kind }, workloadGuard),
      ).toEqual({
        ok: true,
        value: [],
      });
    }
  });
});

describe('updating stable', () => {
  test("patches only stable's images, guarded by uid, fencing token, container names and old images", () => {
    const planned = planStage(STABLE_OBJECTS, { kind: 'update-stable' });

    expect(planned).toMatchObject({ ok: true, value: [{ verb: 'patch', contentType: 'application/json-patch+json' }] });
    expect(planned.ok ? planned.value[0]?.body : null).toEqual([
      { op: 'test', path: '/metadata/uid', value: STABLE.metadata.uid },
      { op: 'test', path: HOLDER_PATH, value: 'token-1' },
      { op: 'test', path: '/spec/template/spec/containers/1/name', value: 'app' },
      { op: 'test', path: '/spec/template/spec/containers/1/image', value: 'app:1' },
      { op: 'add', path: '/spec/template/spec/containers/1/image', value: 'app:2' },
      { op: 'test', path: '/spec/template/spec/initContainers/0/name', value: 'migrate' },
      { op: 'test', path: '/spec/template/spec/initContainers/0/image', value: 'app:1' },
      { op: 'add', path: '/spec/template/spec/initContainers/0/image', value: 'app:2' },
    ]);
  });

  test('plans nothing once stable has the new images', () => {
    const updated = applyPlannedPatch(STABLE, planStage(STABLE_OBJECTS, { kind: 'update-stable' }));

    expect(planStage([updated, SERVICE], { kind: 'update-stable' })).toEqual({ ok: true, value: [] });
  });

  test('plans nothing if stable has the new image with an `index.docker.io/` prefix', () => {
    const updated = applyPlannedPatch(STABLE, planStage(STABLE_OBJECTS, { kind: 'update-stable' }));
    const normalised = JSON.parse(
      JSON.stringify(updated).replaceAll('"app:2"', '"index.docker.io/app:2"'),
    ) as KubeObject;

    expect(planStage([normalised, SERVICE], { kind: 'update-stable' })).toEqual({ ok: true, value: [] });
  });

  test('fails to patch stable if its fencing token or containers changed since it was read', () => {
    const planned = planStage(STABLE_OBJECTS, { kind: 'update-stable' });
    const changedContainers = buildHealthyDeployment({ metadata: FENCED_METADATA });
    const takenOver = withMetadata(STABLE, { labels: { [workloadGuard.holder.key]: 'token-2' } });

    expect(() => applyPlannedPatch(changedContainers, planned)).toThrow();
    expect(() => applyPlannedPatch(takenOver, planned)).toThrow();
  });

  test.each([
    ['is gone', []],
    ['is being deleted', [withMetadata(STABLE, { deletionTimestamp: '2026-01-01T00:00:00Z' })]],
  ])('blocks the promotion if stable %s', (_, objects) => {
    expect(deploymentWorkload.cannotUpdate?.(buildCacheForTarget(TARGET, objects), TARGET, workloadGuard)).toEqual(
      stringWithWordsInOrder('Deployment shop/checkout'),
    );
  });

  test('names a released container that stable no longer has', () => {
    expect(planStage([buildHealthyDeployment({ metadata: FENCED_METADATA })], { kind: 'update-stable' })).toEqual({
      ok: false,
      problem: stringWithWordsInOrder('Deployment shop/checkout', 'migrate'),
    });
  });
});

describe('removing the canary', () => {
  const allObjects = [...STABLE_OBJECTS, CANARY, CANARY_SERVICE];

  test("deletes the canary's objects with uid and resourceVersion preconditions", () => {
    expect(planStage(allObjects, { kind: 'remove-canary' })).toMatchObject({
      ok: true,
      value: [
        {
          verb: 'delete',
          ref: { kind: 'Deployment', name: 'checkout-canary' },
          body: {
            preconditions: { uid: CANARY.metadata.uid, resourceVersion: '9' },
            propagationPolicy: 'Background',
          },
        },
      ],
    });
    expect(planStage(allObjects, { kind: 'remove-service' })).toMatchObject({
      ok: true,
      value: [{ verb: 'delete', ref: { kind: 'Service' }, body: { preconditions: { resourceVersion: '9' } } }],
    });
  });

  test('refuses to delete a canary that another run holds, or that lacks the managed-by label', () => {
    const otherRunGuard = createFencingGuard('shop', 'checkout', 'token-2', 'r1');
    const unlabelled = withMetadata(CANARY, { labels: { [workloadGuard.holder.key]: workloadGuard.holder.value } });

    expect(planStage(allObjects, { kind: 'remove-canary' }, otherRunGuard).ok).toBe(false);
    expect(planStage(allObjects, { kind: 'remove-service' }, otherRunGuard).ok).toBe(false);
    expect(planStage([...STABLE_OBJECTS, unlabelled], { kind: 'remove-canary' }).ok).toBe(false);
  });

  test('deletes the canary without the rollback token, after the point of no return', () => {
    const { [workloadGuard.rollbackToken.key]: _, ...labels } = CANARY.metadata.labels ?? {};

    expect(planStage([...STABLE_OBJECTS, withMetadata(CANARY, { labels })], { kind: 'remove-canary' })).toMatchObject({
      ok: true,
      value: [{ verb: 'delete' }],
    });
  });

  test('plans no deletion if the canary is gone or already being deleted', () => {
    const terminating = withMetadata(CANARY, { deletionTimestamp: '2026-01-01T00:00:00Z' });

    expect(planStage(STABLE_OBJECTS, { kind: 'remove-canary' })).toEqual({ ok: true, value: [] });
    expect(planStage([...STABLE_OBJECTS, terminating], { kind: 'remove-canary' })).toEqual({ ok: true, value: [] });
  });
});

test("adds fencing tokens only to stable, because the canary's objects are created with them", () => {
  expect(deploymentWorkload.listFencedObjects(TARGET)).toMatchObject([{ kind: 'Deployment', name: 'checkout' }]);
});
