import jsonpatch from 'fast-json-patch';
import { describe, expect, test } from 'vitest';
import { replicasRouter } from '../../../../../../src/adapters/routers/replicas.ts';
import { createFencingGuard } from '../../../../../../src/base/kube/fencing-tokens.ts';
import { type KubeObject, POD } from '../../../../../../src/base/kube/objects.ts';
import type { WorkloadStage } from '../../../../../../src/base/model/rollout.ts';
import { toTrafficSplit } from '../../../../../../src/base/model/traffic.ts';
import { deploymentWorkload } from '../../../../../../src/core/workloads/index.ts';
import {
  buildCacheForTarget,
  buildClusterIpService,
  buildHealthyDeployment,
  buildOwnedPod,
  buildOwnedReplicaSet,
  buildServiceEndpointSlice,
  type HealthyDeploymentOptions,
  resolveTargetOrThrow,
  stringWithWordsInOrder,
  workloadGuard,
} from '../world.ts';

const buildTrackLabels = (track: string) => ({ app: 'checkout', track });
const FENCED_METADATA = {
  labels: {
    [workloadGuard.holder.key]: workloadGuard.holder.value,
    [workloadGuard.rollbackToken.key]: workloadGuard.rollbackToken.value,
  },
};
const STABLE = buildHealthyDeployment({ labels: buildTrackLabels('primary'), metadata: FENCED_METADATA });
const buildPairDeployment = (image: string, options: HealthyDeploymentOptions = {}): KubeObject =>
  buildHealthyDeployment({
    name: 'checkout-b',
    labels: buildTrackLabels('canary'),
    replicas: 2,
    metadata: FENCED_METADATA,
    podSpec: { containers: [{ name: 'app', image, ports: [{ containerPort: 8080 }] }] },
    ...options,
  });
const OLD_PAIR = buildPairDeployment('app:1');
const NEW_PAIR = buildPairDeployment('app:2');
const SHARED_SERVICE = buildClusterIpService('checkout', { app: 'checkout' });
const STABLE_SERVICE = buildClusterIpService('checkout', buildTrackLabels('primary'));
const CANARY_SERVICE = buildClusterIpService('checkout-canary', buildTrackLabels('canary'));
const ENDPOINTS = buildServiceEndpointSlice('checkout-canary', [{ pod: 'a' }, { pod: 'b' }]);
const REPLICA_SPLIT_TARGET = resolveTargetOrThrow([STABLE, OLD_PAIR, SHARED_SERVICE], {
  canaryDeployment: 'checkout-b',
  splitUnit: 'pods',
});
const ROUTE_SPLIT_TARGET = resolveTargetOrThrow([STABLE, OLD_PAIR, STABLE_SERVICE], { canaryDeployment: 'checkout-b' });

const planPairStage = (
  pair: KubeObject,
  stage: WorkloadStage,
  target = REPLICA_SPLIT_TARGET,
  fencingGuard = workloadGuard,
) =>
  deploymentWorkload.planStage(
    buildCacheForTarget(target, [STABLE, pair, STABLE_SERVICE]),
    target,
    stage,
    fencingGuard,
  );
const getPairProgress = (pair: KubeObject, stage: WorkloadStage, target = REPLICA_SPLIT_TARGET) =>
  deploymentWorkload.readProgress(
    buildCacheForTarget(target, [STABLE, pair, STABLE_SERVICE, CANARY_SERVICE, ENDPOINTS]),
    target,
    stage,
  );

/** Applies the single planned patch to the user's canary Deployment. Throws if a `test` operation fails. */
const applyPlannedPatch = (pair: KubeObject, planned: ReturnType<typeof planPairStage>): KubeObject => {
  if (!planned.ok || planned.value.length !== 1) throw new Error(`expected one patch: ${JSON.stringify(planned)}`);
  const operations = JSON.parse(JSON.stringify(planned.value[0]?.body)) as jsonpatch.Operation[];
  return jsonpatch.applyPatch(structuredClone(pair), operations, true).newDocument;
};

const getReplicasAndImage = (pair: KubeObject) => {
  const { replicas, template } = pair['spec'] as {
    replicas: number;
    template: { spec: { containers: { image: string }[] } };
  };
  return { replicas, image: template.spec.containers[0]?.image };
};

describe("adopting the user's own canary Deployment", () => {
  test("with a replica split, scales the user's canary Deployment to 0 and sets its image in one patch", () => {
    const adopted = applyPlannedPatch(OLD_PAIR, planPairStage(OLD_PAIR, { kind: 'canary', replicas: 0 }));

    expect(getReplicasAndImage(adopted)).toEqual({ replicas: 0, image: 'app:2' });
    expect(planPairStage(adopted, { kind: 'canary', replicas: 0 })).toEqual({ ok: true, value: [] });
  });

  test("with a request split, never scales the user's canary Deployment down", () => {
    expect(
      getReplicasAndImage(
        applyPlannedPatch(OLD_PAIR, planPairStage(OLD_PAIR, { kind: 'canary', replicas: 1 }, ROUTE_SPLIT_TARGET)),
      ),
    ).toEqual({
      replicas: 2,
      image: 'app:2',
    });
    expect(
      getReplicasAndImage(
        applyPlannedPatch(NEW_PAIR, planPairStage(NEW_PAIR, { kind: 'canary', replicas: 5 }, ROUTE_SPLIT_TARGET)),
      ),
    ).toEqual({
      replicas: 5,
      image: 'app:2',
    });
    expect(planPairStage(NEW_PAIR, { kind: 'canary', replicas: 1 }, ROUTE_SPLIT_TARGET)).toEqual({
      ok: true,
      value: [],
    });
  });

  test("changes only the image and replicas of the user's canary Deployment", () => {
    const before = OLD_PAIR['spec'] as Record<string, unknown>;
    const after = applyPlannedPatch(
      OLD_PAIR,
      planPairStage(OLD_PAIR, { kind: 'canary', replicas: 3 }, ROUTE_SPLIT_TARGET),
    );

    expect(
      applyPlannedPatch(after, planPairStage(after, { kind: 'give-back', images: 'found' }, ROUTE_SPLIT_TARGET))[
        'spec'
      ],
    ).toEqual(before);
  });

  test("fails to patch the user's canary Deployment without this run's fencing token", () => {
    const otherRunGuard = createFencingGuard('shop', 'checkout', 'token-2', 'r1');

    expect(() =>
      applyPlannedPatch(
        OLD_PAIR,
        planPairStage(OLD_PAIR, { kind: 'canary', replicas: 1 }, ROUTE_SPLIT_TARGET, otherRunGuard),
      ),
    ).toThrow();
  });

  test("refuses to overwrite an image that someone else set on the user's canary Deployment", () => {
    expect(planPairStage(buildPairDeployment('app:9'), { kind: 'canary', replicas: 1 }, ROUTE_SPLIT_TARGET)).toEqual({
      ok: false,
      problem: stringWithWordsInOrder('image', 'app', 'Deployment shop/checkout-b'),
    });
  });

  test("accepts a `docker.io/` prefix that a webhook added to the canary's image", () => {
    const normalised = buildPairDeployment('docker.io/app:2');

    expect(planPairStage(normalised, { kind: 'canary', replicas: 1 })).toEqual({ ok: true, value: [] });
    expect(
      getReplicasAndImage(
        applyPlannedPatch(normalised, planPairStage(normalised, { kind: 'give-back', images: 'found' })),
      ).image,
    ).toBe('app:1');
  });

  test("creates a canary Service that selects only the pods of the user's canary Deployment", () => {
    const planned = planPairStage(OLD_PAIR, { kind: 'canary-service' }, ROUTE_SPLIT_TARGET);

    expect(planned.ok && planned.value[0]?.body).toMatchObject({ spec: { selector: buildTrackLabels('canary') } });
  });

  test("lists the user's canary Deployment among the objects that get fencing tokens", () => {
    expect(deploymentWorkload.listFencedObjects(ROUTE_SPLIT_TARGET).map(({ name }) => name)).toEqual([
      'checkout',
      'checkout-b',
    ]);
  });

  test("builds the sample pod from the template of the user's canary Deployment", () => {
    const special = buildPairDeployment('app:1', {
      podSpec: { nodeName: 'b', containers: [{ name: 'app', image: 'app:1' }] },
    });
    const target = resolveTargetOrThrow([STABLE, special, STABLE_SERVICE], { canaryDeployment: 'checkout-b' });
    const request = deploymentWorkload.samplePod(
      buildCacheForTarget(target, [STABLE, special, STABLE_SERVICE]),
      target,
    );

    expect(request.body).toMatchObject({
      metadata: { labels: buildTrackLabels('canary') },
      spec: { nodeName: 'b', containers: [{ name: 'app', image: 'app:2' }] },
    });
  });
});

describe("readiness of the user's canary Deployment", () => {
  const canary = { kind: 'canary', replicas: 2 } as const;

  test("treats the user's canary Deployment as ready once all its pods run the new image", () => {
    expect(getPairProgress(NEW_PAIR, canary, ROUTE_SPLIT_TARGET)).toEqual({ kind: 'done' });
  });

  test.each([
    ['it has the new image', OLD_PAIR, 'the new image in Deployment shop/checkout-b'],
    [
      'the Deployment controller has observed the change',
      buildPairDeployment('app:2', { status: { observedGeneration: 3 } }),
      'the Deployment controller to observe',
    ],
    [
      'all pods are updated',
      buildPairDeployment('app:2', { status: { updatedReplicas: 1 } }),
      '1 of 2 pods on the new image',
    ],
    [
      'the old pods are gone',
      buildPairDeployment('app:2', { status: { replicas: 3 } }),
      '1 pod of the old ReplicaSet to terminate',
    ],
    ['the new pods are ready', buildPairDeployment('app:2', { status: { readyReplicas: 1 } }), '1 of 2 pods ready'],
  ])("waits for the user's canary Deployment until %s", (_description, pair, waitingFor) => {
    expect(getPairProgress(pair, canary, ROUTE_SPLIT_TARGET)).toMatchObject({
      kind: 'pending',
      waitingFor: expect.stringContaining(waitingFor),
    });
  });

  test("with a replica split, waits until the previous version's canary pods are gone", () => {
    const stage = { kind: 'canary', replicas: 0 } as const;
    const scalingDown = buildPairDeployment('app:2', { replicas: 0, status: { replicas: 2, updatedReplicas: 0 } });

    expect(getPairProgress(scalingDown, stage)).toMatchObject({
      kind: 'pending',
      waitingFor: '2 pods of the previous version to terminate',
    });
    expect(getPairProgress(buildPairDeployment('app:2', { replicas: 0 }), stage)).toEqual({ kind: 'done' });
  });
});

describe("restoring the user's canary Deployment", () => {
  const giveBackOriginal = { kind: 'give-back', images: 'found' } as const;
  const giveBackReleased = { kind: 'give-back', images: 'released' } as const;
  const grown = buildPairDeployment('app:2', { replicas: 7 });

  test("restores the canary Deployment's replicas and image in one patch after a rollback", () => {
    const restored = applyPlannedPatch(grown, planPairStage(grown, giveBackOriginal));

    expect(getReplicasAndImage(restored)).toEqual({ replicas: 2, image: 'app:1' });
    expect(planPairStage(restored, giveBackOriginal)).toEqual({ ok: true, value: [] });
  });

  test("restores the canary Deployment's replicas but keeps the new image after a promotion", () => {
    expect(getReplicasAndImage(applyPlannedPatch(grown, planPairStage(grown, giveBackReleased)))).toEqual({
      replicas: 2,
      image: 'app:2',
    });
  });

  test("restores the canary Deployment's replicas but keeps an image that someone else set", () => {
    expect(
      getReplicasAndImage(
        applyPlannedPatch(
          buildPairDeployment('app:9', { replicas: 7 }),
          planPairStage(buildPairDeployment('app:9', { replicas: 7 }), giveBackOriginal),
        ),
      ),
    ).toEqual({
      replicas: 2,
      image: 'app:9',
    });
  });

  test("writes nothing if the user's canary Deployment is unchanged or deleted", () => {
    const unmarked = buildPairDeployment('app:1', { metadata: {} });

    expect(planPairStage(unmarked, giveBackOriginal)).toEqual({ ok: true, value: [] });
    expect(
      deploymentWorkload.planStage(
        buildCacheForTarget(REPLICA_SPLIT_TARGET, [STABLE]),
        REPLICA_SPLIT_TARGET,
        giveBackOriginal,
        workloadGuard,
      ),
    ).toEqual({ ok: true, value: [] });
    expect(
      deploymentWorkload.readProgress(
        buildCacheForTarget(REPLICA_SPLIT_TARGET, [STABLE]),
        REPLICA_SPLIT_TARGET,
        giveBackOriginal,
      ),
    ).toEqual({ kind: 'done' });
  });

  test("refuses to restore a canary Deployment that has another run's fencing token", () => {
    expect(
      planPairStage(
        grown,
        giveBackOriginal,
        REPLICA_SPLIT_TARGET,
        createFencingGuard('shop', 'checkout', 'token-2', 'r1'),
      ),
    ).toMatchObject({
      ok: false,
    });
  });

  test('finishes restoring the canary Deployment once its replicas, image and pods are back', () => {
    expect(getPairProgress(grown, giveBackOriginal)).toMatchObject({
      kind: 'pending',
      waitingFor: expect.stringContaining('scaled back to 2 pods'),
    });
    expect(getPairProgress(NEW_PAIR, giveBackOriginal)).toMatchObject({
      kind: 'pending',
      waitingFor: expect.stringContaining('its original image'),
    });
    expect(
      getPairProgress(buildPairDeployment('app:1', { status: { readyReplicas: 1 } }), giveBackOriginal),
    ).toMatchObject({ kind: 'pending' });
    expect(getPairProgress(OLD_PAIR, giveBackOriginal)).toEqual({ kind: 'done' });
    expect(getPairProgress(NEW_PAIR, giveBackReleased)).toEqual({ kind: 'done' });
  });
});

describe("pods of the user's canary Deployment", () => {
  const buildHashedReplicaSet = (pair: KubeObject, hash: string, revision: number): KubeObject => {
    const set = buildOwnedReplicaSet(pair, hash, revision);
    const { template } = pair['spec'] as { template: { metadata: { labels: Record<string, string> } } };
    const hashed = { ...template.metadata.labels, 'pod-template-hash': hash };
    return {
      ...set,
      metadata: { ...set.metadata, labels: hashed },
      spec: { replicas: 1, template: { ...template, metadata: { ...template.metadata, labels: hashed } } },
    };
  };
  const oldReplicaSet = buildHashedReplicaSet(OLD_PAIR, 'old1', 1);
  const newReplicaSet = buildHashedReplicaSet(NEW_PAIR, 'new2', 2);
  const objects = [
    STABLE,
    buildOwnedReplicaSet(STABLE, 'aaa', 1),
    NEW_PAIR,
    oldReplicaSet,
    newReplicaSet,
    buildOwnedPod(oldReplicaSet, 'aaaaa', { labels: buildTrackLabels('canary') }),
    buildOwnedPod(newReplicaSet, 'bbbbb', { labels: buildTrackLabels('canary') }),
    SHARED_SERVICE,
  ];
  const cache = buildCacheForTarget(REPLICA_SPLIT_TARGET, objects);

  test("counts only the new version's pods as the canary, not those it ran before", () => {
    expect(deploymentWorkload.podsExpression(cache, REPLICA_SPLIT_TARGET).canary).toBe('checkout-b-new2-[a-z0-9]{5}');
    expect(
      deploymentWorkload.listPods(cache, REPLICA_SPLIT_TARGET, 'canary').map(({ metadata }) => metadata.name),
    ).toEqual(['checkout-b-new2-bbbbb']);
    expect(deploymentWorkload.getPodsRef(cache, REPLICA_SPLIT_TARGET, 'canary')).toMatchObject({
      labelSelector: 'app=checkout,pod-template-hash=new2,track=canary',
    });
  });

  test('counts no ready canary pods while the Deployment still runs the previous version', () => {
    const oldVersionCache = buildCacheForTarget(REPLICA_SPLIT_TARGET, [
      STABLE,
      OLD_PAIR,
      oldReplicaSet,
      SHARED_SERVICE,
    ]);

    expect(deploymentWorkload.observe(oldVersionCache, REPLICA_SPLIT_TARGET).canary).toMatchObject({
      replicas: 2,
      ready: 0,
    });
    expect(deploymentWorkload.podsExpression(oldVersionCache, REPLICA_SPLIT_TARGET).canary).toBeNull();
    expect(deploymentWorkload.getPodsRef(oldVersionCache, REPLICA_SPLIT_TARGET, 'canary').kind).toBe(POD.kind);
  });
});

describe("a replica split with the user's own canary Deployment", () => {
  const original = { stableReplicas: 3 };
  const oldVersionCache = buildCacheForTarget(REPLICA_SPLIT_TARGET, [STABLE, OLD_PAIR, SHARED_SERVICE]);
  const newVersionCache = buildCacheForTarget(REPLICA_SPLIT_TARGET, [STABLE, NEW_PAIR, SHARED_SERVICE]);

  test('reads weight 0 and plans no rollback while the canary Deployment runs the previous version', () => {
    expect(replicasRouter.readTraffic(oldVersionCache, REPLICA_SPLIT_TARGET, original)).toEqual({
      ok: true,
      value: toTrafficSplit(0),
    });
    expect(replicasRouter.planRollback(oldVersionCache, REPLICA_SPLIT_TARGET, workloadGuard, original)).toEqual([]);
    expect(replicasRouter.verify(oldVersionCache, REPLICA_SPLIT_TARGET, toTrafficSplit(0), original)).toMatchObject({
      kind: 'reached',
    });
    expect(replicasRouter.verify(oldVersionCache, REPLICA_SPLIT_TARGET, toTrafficSplit(4_000), original)).toMatchObject(
      {
        kind: 'pending',
      },
    );
  });

  test("derives the weight from the canary Deployment's pods once it has the new image", () => {
    expect(replicasRouter.readTraffic(newVersionCache, REPLICA_SPLIT_TARGET, original)).toEqual({
      ok: true,
      value: toTrafficSplit(4_000),
    });
    expect(replicasRouter.planRollback(newVersionCache, REPLICA_SPLIT_TARGET, workloadGuard, original)).toHaveLength(1);
  });

  test('counts all canary pods if the Deployment had the new image and no pods at the start', () => {
    const idle = resolveTargetOrThrow([STABLE, buildPairDeployment('app:2', { replicas: 0 }), SHARED_SERVICE], {
      canaryDeployment: 'checkout-b',
      splitUnit: 'pods',
    });

    expect(
      replicasRouter.readTraffic(buildCacheForTarget(idle, [STABLE, NEW_PAIR, SHARED_SERVICE]), idle, original),
    ).toEqual({
      ok: true,
      value: toTrafficSplit(4_000),
    });
  });
});
