import { describe, expect, test } from 'vitest';
import { type KubeObject, ObjectCache } from '../../../../../src/base/kube/objects.ts';
import type { WorkloadStage } from '../../../../../src/base/model/rollout.ts';
import { deploymentWorkload } from '../../../../../src/core/workloads/index.ts';
import {
  buildCacheForTarget,
  buildClusterIpService,
  buildHealthyDeployment,
  buildOwnedPod,
  buildOwnedReplicaSet,
  buildServiceEndpointSlice,
  createPlannedCanaryObject,
  resolveTargetOrThrow,
  stringWithWordsInOrder,
} from './world.ts';

const STABLE = buildHealthyDeployment();
const SERVICE = buildClusterIpService('checkout', { app: 'checkout' });
const TARGET = resolveTargetOrThrow([STABLE, SERVICE]);
const DEADLINE_EXCEEDED = {
  type: 'Progressing',
  status: 'False',
  reason: 'ProgressDeadlineExceeded',
  message: 'ReplicaSet "x" has timed out progressing.',
};
const buildReplicaCounts = (count: number) => ({
  replicas: count,
  updatedReplicas: count,
  readyReplicas: count,
  availableReplicas: count,
});
const buildCanaryWithStatus = (status: Record<string, unknown>, replicas = 3): KubeObject => {
  const canaryDeployment = createPlannedCanaryObject(
    buildCacheForTarget(TARGET, [STABLE, SERVICE]),
    TARGET,
    'canary',
    replicas,
  );
  return {
    ...canaryDeployment,
    metadata: { ...canaryDeployment.metadata, generation: 2 },
    status: { observedGeneration: 2, ...status },
  };
};
const buildReadyEndpoints = (serviceName: string, count: number) =>
  buildServiceEndpointSlice(
    serviceName,
    [...Array(count).keys()].map((index) => ({ pod: `p${index}` })),
  );

const CANARY_SERVICE = buildClusterIpService('checkout-canary', { app: 'checkout-canary' });

/** Returns a stage's progress. For the stages that wait for pods, both Services are added to the objects. */
const getStageProgress = (objects: readonly KubeObject[], stage: WorkloadStage) => {
  const services = stage.kind === 'canary' || stage.kind === 'update-stable' ? [SERVICE, CANARY_SERVICE] : [];
  return deploymentWorkload.readProgress(buildCacheForTarget(TARGET, [...objects, ...services]), TARGET, stage);
};

const DONE = { kind: 'done' };
const buildPendingMatcher = (...words: readonly (string | number)[]) => ({
  kind: 'pending',
  waitingFor: stringWithWordsInOrder(...words),
});

describe('progress of the canary stage', () => {
  const stage = { kind: 'canary', replicas: 3 } as const;

  test('finishes the canary stage when its pods are ready and in the EndpointSlices', () => {
    expect(
      getStageProgress(
        [buildCanaryWithStatus(buildReplicaCounts(3)), buildReadyEndpoints('checkout-canary', 3)],
        stage,
      ),
    ).toEqual(DONE);
  });

  test("reports the ready count and the worst pod's reason while the canary is pending", () => {
    const object = buildCanaryWithStatus({ ...buildReplicaCounts(3), readyReplicas: 1 });
    const set = buildOwnedReplicaSet(object, 'abc');
    const broken = buildOwnedPod(set, 'aaaaa', {
      status: {
        conditions: [],
        containerStatuses: [
          { name: 'app', state: { waiting: { reason: 'ImagePullBackOff', message: 'no such tag' } } },
        ],
      },
    });

    expect(getStageProgress([object, set, broken], stage)).toEqual(
      buildPendingMatcher(1, 3, 'checkout-canary-abc-aaaaa', 'app', 'ImagePullBackOff: no such tag'),
    );
  });

  test.each([
    ['its creation', [], ['Deployment shop/checkout-canary', 'created']],
    [
      'scaling',
      [buildCanaryWithStatus(buildReplicaCounts(3), 2), buildReadyEndpoints('checkout-canary', 3)],
      ['Deployment shop/checkout-canary', 3],
    ],
    [
      'minReadySeconds',
      [buildCanaryWithStatus({ ...buildReplicaCounts(3), availableReplicas: 2 })],
      [2, 3, 'minReadySeconds'],
    ],
    [
      'EndpointSlices',
      [buildCanaryWithStatus(buildReplicaCounts(3)), buildReadyEndpoints('checkout-canary', 2)],
      [2, 3, 'Service checkout-canary'],
    ],
    [
      'the Deployment controller',
      [
        buildCanaryWithStatus({ ...buildReplicaCounts(3), observedGeneration: 1 }),
        buildReadyEndpoints('checkout-canary', 3),
      ],
      ['controller'],
    ],
  ] as const)('keeps the canary stage pending while it waits for %s', (_, objects, words) => {
    expect(getStageProgress(objects, stage)).toEqual(buildPendingMatcher(...words));
  });

  test('fails the canary stage when its progress deadline is exceeded', () => {
    expect(
      getStageProgress(
        [buildCanaryWithStatus({ ...buildReplicaCounts(3), readyReplicas: 1, conditions: [DEADLINE_EXCEEDED] })],
        stage,
      ),
    ).toEqual({
      kind: 'failed',
      code: 'canary-not-ready',
      reason: stringWithWordsInOrder(1, 3, 'progressDeadlineSeconds', DEADLINE_EXCEEDED.message),
    });
  });

  test('ignores a ProgressDeadlineExceeded condition from an older generation', () => {
    const object = buildCanaryWithStatus({
      ...buildReplicaCounts(0),
      observedGeneration: 1,
      conditions: [DEADLINE_EXCEEDED],
    });

    expect(getStageProgress([object], stage)).toMatchObject({ kind: 'pending' });
  });
});

describe('updating stable', () => {
  const stage = { kind: 'update-stable' } as const;
  const buildUpdatedStable = (status: Record<string, unknown> = {}, spec: Record<string, unknown> = {}) =>
    buildHealthyDeployment({ status, spec, podSpec: { containers: [{ name: 'app', image: 'app:2' }] } });
  const readyEndpoints = buildReadyEndpoints('checkout', 3);

  test('finishes updating stable when all pods are updated, ready and in the EndpointSlices', () => {
    expect(getStageProgress([buildUpdatedStable(), readyEndpoints], stage)).toEqual(DONE);
  });

  test("accepts stable's update if a deploy step spelt the image with `docker.io/library/`", () => {
    const image = 'docker.io/library/app:2';

    expect(
      getStageProgress(
        [buildHealthyDeployment({ podSpec: { containers: [{ name: 'app', image }] } }), readyEndpoints],
        stage,
      ),
    ).toEqual(DONE);
  });

  test.each([
    ['the image', [STABLE, readyEndpoints], ['image', 'Deployment shop/checkout']],
    ['the Deployment controller', [buildUpdatedStable({ observedGeneration: 3 }), readyEndpoints], ['controller']],
    ['updated pods', [buildUpdatedStable({ updatedReplicas: 1, replicas: 4 }), readyEndpoints], [1, 3, 'updated']],
    ['old pods', [buildUpdatedStable({ replicas: 4, readyReplicas: 4 }), readyEndpoints], [1, 'old']],
    ['ready pods', [buildUpdatedStable({ readyReplicas: 2 }), readyEndpoints], [2, 3, 'ready']],
    ['endpoints', [buildUpdatedStable(), buildReadyEndpoints('checkout', 2)], [2, 3, 'Service checkout']],
    [
      'a person to unpause the Deployment',
      [buildUpdatedStable({ updatedReplicas: 1 }, { paused: true }), readyEndpoints],
      ['paused'],
    ],
  ] as const)("keeps stable's update pending while it waits for %s", (_, objects, words) => {
    expect(getStageProgress(objects, stage)).toEqual(buildPendingMatcher(...words));
  });

  test('fails the promotion if stable exceeds its progress deadline or is deleted', () => {
    const stuck = buildUpdatedStable({ updatedReplicas: 1, replicas: 4, conditions: [DEADLINE_EXCEEDED] });

    expect(getStageProgress([stuck, readyEndpoints], stage)).toMatchObject({ kind: 'failed', code: 'promote-failed' });
    expect(getStageProgress([], stage)).toMatchObject({ kind: 'failed', code: 'promote-failed' });
  });
});

describe('progress of creating the canary Service and removing the canary', () => {
  const canaryService = createPlannedCanaryObject(
    buildCacheForTarget(TARGET, [STABLE, SERVICE]),
    TARGET,
    'canary-service',
  );

  test('finishes a create stage once the Service exists, and a remove stage once the object is gone', () => {
    expect(getStageProgress([canaryService], { kind: 'canary-service' })).toEqual(DONE);
    expect(getStageProgress([STABLE], { kind: 'remove-canary' })).toEqual(DONE);
    expect(getStageProgress([STABLE], { kind: 'remove-service' })).toEqual(DONE);
  });

  test("waits until the canary Service is created, or the canary's objects are deleted", () => {
    expect(getStageProgress([], { kind: 'canary-service' })).toEqual(
      buildPendingMatcher('Service shop/checkout-canary', 'created'),
    );
    expect(getStageProgress([canaryService], { kind: 'remove-service' })).toEqual(
      buildPendingMatcher('Service shop/checkout-canary', 'deleted'),
    );
    expect(getStageProgress([buildCanaryWithStatus(buildReplicaCounts(2))], { kind: 'remove-canary' })).toEqual(
      buildPendingMatcher('Deployment shop/checkout-canary', 'deleted', 2),
    );
  });

  test('does not finish a create or remove stage if the objects were not read', () => {
    const emptyCache = new ObjectCache({ objects: new Map(), lists: new Map() });

    for (const kind of ['canary-service', 'remove-canary', 'remove-service'] as const) {
      expect(deploymentWorkload.readProgress(emptyCache, TARGET, { kind })).toMatchObject({ kind: 'pending' });
    }
  });
});
