import jsonpatch from 'fast-json-patch';
import { describe, expect, test } from 'vitest';
import { type KubeObject, REPLICA_SET } from '../../../../../src/base/kube/objects.ts';
import { deploymentWorkload } from '../../../../../src/core/workloads/index.ts';
import {
  buildCacheForTarget,
  buildCacheFromObjects,
  buildCheckoutWorkloadRequest,
  buildClusterIpService,
  buildControllerOwnerRefs,
  buildHealthyDeployment,
  buildRuleMatcher,
  buildShopObject,
  createPlannedCanaryObject,
  type HealthyDeploymentOptions,
  type LabelMap,
  resolveTargetOrThrow,
  resolveWorkloadFromObjects,
  stringWithWordsInOrder,
  workloadGuard,
} from './world.ts';

const PREVIOUS_VERSION = { newVersion: { kind: 'previous' }, isRollback: true } as const;
const SERVICE = buildClusterIpService('checkout', { app: 'checkout' });
const FENCED_METADATA = {
  labels: {
    [workloadGuard.holder.key]: workloadGuard.holder.value,
    [workloadGuard.rollbackToken.key]: workloadGuard.rollbackToken.value,
  },
};

const buildAppContainer = (image: string, level: string) => ({
  name: 'app',
  image,
  env: [{ name: 'LEVEL', value: level }],
  ports: [{ containerPort: 8080 }],
});

const buildStableWithImage = (image: string, level = 'info', options: HealthyDeploymentOptions = {}): KubeObject =>
  buildHealthyDeployment({
    metadata: FENCED_METADATA,
    podSpec: { containers: [buildAppContainer(image, level)] },
    ...options,
  });

const STABLE = buildStableWithImage('app:2');

const getPodTemplate = (workload: KubeObject) => (workload['spec'] as { template: Record<string, unknown> }).template;

/** Builds one of stable's ReplicaSets, with the pod template of the given Deployment. */
const buildRevisionReplicaSet = (
  number: number,
  workload: KubeObject,
  labels: LabelMap = { app: 'checkout' },
): KubeObject =>
  buildShopObject(REPLICA_SET, `checkout-${number}`, {
    metadata: {
      labels: { ...labels, 'pod-template-hash': `hash-${number}` },
      ownerReferences: buildControllerOwnerRefs(STABLE),
      annotations: { 'deployment.kubernetes.io/revision': `${number}` },
    },
    spec: {
      replicas: number === 3 ? 3 : 0,
      template: {
        ...getPodTemplate(workload),
        metadata: { creationTimestamp: null, labels: { ...labels, 'pod-template-hash': `hash-${number}` } },
      },
    },
  });

const OBJECTS_WITH_HISTORY = [
  STABLE,
  SERVICE,
  buildRevisionReplicaSet(1, buildStableWithImage('app:0')),
  buildRevisionReplicaSet(2, buildStableWithImage('app:1', 'debug')),
  buildRevisionReplicaSet(3, STABLE),
];

const listRollbackFindings = (objects: readonly KubeObject[]) =>
  resolveWorkloadFromObjects(objects, PREVIOUS_VERSION).findings;
const listRollbackErrors = (objects: readonly KubeObject[]) =>
  listRollbackFindings(objects).filter(({ severity }) => severity === 'error');

describe('finding the previous version for `command: rollback`', () => {
  test('rolls back to the whole template of the newest ReplicaSet that is not the current one', () => {
    const { target } = resolveWorkloadFromObjects(OBJECTS_WITH_HISTORY, PREVIOUS_VERSION);

    expect(target?.images).toEqual([{ container: 'app', image: 'app:1' }]);
    expect(target?.template).toEqual({
      metadata: { labels: { app: 'checkout' } },
      spec: { containers: [buildAppContainer('app:1', 'debug')] },
    });
  });

  test('names the non-image fields that a rollback changes, without their values', () => {
    expect(listRollbackFindings(OBJECTS_WITH_HISTORY)).toMatchObject([
      buildRuleMatcher('rollback-changes-config', 2, 'containers[app].env[LEVEL].value'),
    ]);
    expect(listRollbackFindings(OBJECTS_WITH_HISTORY)[0]?.message).not.toMatch(/debug|\.image/);
  });

  test('after a rollback, treats the version that was rolled back as the previous one', () => {
    const rolledBack = buildStableWithImage('app:1');
    const { target } = resolveWorkloadFromObjects(
      [
        rolledBack,
        SERVICE,
        buildRevisionReplicaSet(3, buildStableWithImage('app:2')),
        buildRevisionReplicaSet(4, rolledBack),
      ],
      PREVIOUS_VERSION,
    );

    expect(target?.images).toEqual([{ container: 'app', image: 'app:2' }]);
  });

  test('rolls back to a revision that differs only in its environment, with the same images', () => {
    const { target } = resolveWorkloadFromObjects(
      [STABLE, SERVICE, buildRevisionReplicaSet(2, buildStableWithImage('app:2', 'debug'))],
      PREVIOUS_VERSION,
    );

    expect(target?.images).toEqual([{ container: 'app', image: 'app:2' }]);
  });

  test('skips revisions that differ only by a restart or by the spelling of the image', () => {
    const restarted = buildStableWithImage('app:2');
    const template = {
      ...getPodTemplate(restarted),
      metadata: { labels: { app: 'checkout' }, annotations: { 'kubectl.kubernetes.io/restartedAt': 'now' } },
    };
    const stable = { ...restarted, spec: { ...(restarted['spec'] as object), template } };
    const before = [
      buildRevisionReplicaSet(1, buildStableWithImage('app:1')),
      buildRevisionReplicaSet(2, buildStableWithImage('docker.io/library/app:2')),
    ];
    const { target } = resolveWorkloadFromObjects(
      [stable, SERVICE, ...before, buildRevisionReplicaSet(3, buildStableWithImage('app:2'))],
      PREVIOUS_VERSION,
    );

    expect(target?.images).toEqual([{ container: 'app', image: 'app:1' }]);
  });

  test.each([
    ['env-vars', {}, [{ name: 'STAKATER_CHECKOUT_DB_SECRET', value: 'da39a3ee5e6b4b0d3255bfef95601890afd80709' }]],
    ['annotations', { 'reloader.stakater.com/last-reloaded-from': '{"type":"SECRET","name":"checkout-db"}' }, []],
  ])('skips a restart by Reloader with the %s strategy, and does not warn about it', (_strategy, annotations, env) => {
    const app = buildAppContainer('app:2', 'info');
    const template = {
      metadata: { labels: { app: 'checkout' }, annotations },
      spec: { containers: [{ ...app, env: [...app.env, ...env] }] },
    };
    const stable = { ...STABLE, spec: { ...(STABLE['spec'] as object), template } };
    const objects = [
      stable,
      SERVICE,
      buildRevisionReplicaSet(1, buildStableWithImage('app:1')),
      buildRevisionReplicaSet(2, STABLE),
    ];

    expect(resolveWorkloadFromObjects(objects, PREVIOUS_VERSION).target?.images).toEqual([
      { container: 'app', image: 'app:1' },
    ]);
    expect(listRollbackFindings(objects)).toEqual([]);
  });

  test('never rolls back to a ReplicaSet that stable does not own', () => {
    const stranger = buildRevisionReplicaSet(2, buildStableWithImage('app:1'));
    const foreign = { ...stranger, metadata: { ...stranger.metadata, ownerReferences: [] } };

    expect(listRollbackErrors([STABLE, SERVICE, foreign]).map(({ code }) => code)).toEqual(['nothing-to-roll-back']);
  });

  test('rejects a rollback without an earlier ReplicaSet, and names `revisionHistoryLimit: 0` if set', () => {
    const [noRevision] = listRollbackErrors([STABLE, SERVICE, buildRevisionReplicaSet(3, STABLE)]);
    const [noHistory] = listRollbackErrors([
      buildHealthyDeployment({ metadata: FENCED_METADATA, spec: { revisionHistoryLimit: 0 } }),
      SERVICE,
      buildRevisionReplicaSet(3, buildHealthyDeployment()),
    ]);

    expect(noRevision?.message).not.toContain('revisionHistoryLimit');
    expect(noRevision?.code).toBe('nothing-to-roll-back');
    expect(noHistory).toMatchObject(buildRuleMatcher('rollback-no-revision', 'revisionHistoryLimit: 0'));
    expect(noHistory?.advice).toEqual(stringWithWordsInOrder('revisionHistoryLimit', 1));
  });

  test('does not treat a rollback as an unchanged release', () => {
    const workloadRequest = buildCheckoutWorkloadRequest(PREVIOUS_VERSION);

    expect(
      deploymentWorkload.isUnchanged(
        buildCacheFromObjects(deploymentWorkload.discoveryReads(workloadRequest), OBJECTS_WITH_HISTORY),
        workloadRequest,
      ),
    ).toBe(false);
  });

  test("rejects a rollback whose labels would take a Service's pods away", () => {
    const labels = { app: 'checkout', tier: 'web' };
    const stable = buildStableWithImage('app:2', 'info', { labels, selector: { matchLabels: { app: 'checkout' } } });
    const [finding, ...others] = listRollbackErrors([
      stable,
      buildClusterIpService('checkout', labels),
      buildRevisionReplicaSet(2, buildStableWithImage('app:1')),
    ]);

    expect(others).toEqual([]);
    expect(finding).toMatchObject({ code: 'unsafe-labels' });
    expect(finding).toMatchObject(buildRuleMatcher('template-labels-changed', 'Service checkout', 'tier=web'));
  });

  test('reports a rollback that changes a label which separates stable from the canary', () => {
    const selector = { matchExpressions: [{ key: 'app', operator: 'In', values: ['checkout', 'shop'] }] };
    const stable = buildStableWithImage('app:2', 'info', { labels: { app: 'shop' }, selector });
    const objects = [
      stable,
      buildClusterIpService('web', { app: 'web' }),
      buildRevisionReplicaSet(2, buildStableWithImage('app:1')),
    ];

    expect(listRollbackFindings(objects)).toContainEqual(
      expect.objectContaining(buildRuleMatcher('template-labels-changed', 'Label app')),
    );
  });

  test('rules out a canary if stable has no ready pods', () => {
    const unready = buildStableWithImage('app:2', 'info', { status: { readyReplicas: 0, availableReplicas: 0 } });
    const [health] = listRollbackErrors([unready, ...OBJECTS_WITH_HISTORY.slice(1)]);

    expect(health?.code).toBe('stable-not-healthy');
  });
});

describe('releasing the previous version', () => {
  const target = resolveTargetOrThrow(OBJECTS_WITH_HISTORY, PREVIOUS_VERSION);
  const planUpdate = (stable: KubeObject) =>
    deploymentWorkload.planStage(
      buildCacheForTarget(target, [stable, SERVICE]),
      target,
      { kind: 'update-stable' },
      workloadGuard,
    );
  const update = planUpdate(STABLE);
  const body = update.ok ? update.value[0]?.body : null;
  const applyUpdate = (stable: KubeObject): KubeObject =>
    jsonpatch.applyPatch(structuredClone(stable), JSON.parse(JSON.stringify(body)), true).newDocument;

  test("creates the canary from the previous template, with the canary's labels", () => {
    const canary = createPlannedCanaryObject(buildCacheForTarget(target, OBJECTS_WITH_HISTORY), target, 'canary');

    expect(getPodTemplate(canary)).toEqual({
      metadata: { labels: { app: 'checkout-canary' } },
      spec: { containers: [buildAppContainer('app:1', 'debug')] },
    });
  });

  test('promotes in one patch that tests the uid, the fencing token and the whole template', () => {
    expect(body).toEqual([
      { op: 'test', path: '/metadata/uid', value: STABLE.metadata.uid },
      { op: 'test', path: expect.stringContaining('holder'), value: 'token-1' },
      { op: 'test', path: '/spec/template', value: getPodTemplate(STABLE) },
      { op: 'add', path: '/spec/template', value: target.template },
    ]);
    expect(getPodTemplate(applyUpdate(STABLE))).toEqual(target.template);
    expect(() => applyUpdate(buildStableWithImage('app:2', 'changed meanwhile'))).toThrow();
  });

  test('plans nothing once stable has the previous template', () => {
    expect(planUpdate(applyUpdate(STABLE))).toEqual({ ok: true, value: [] });
  });

  test('does not treat stable as updated if only its image matches the previous template', () => {
    const envOnlyTarget = resolveTargetOrThrow(
      [STABLE, SERVICE, buildRevisionReplicaSet(2, buildStableWithImage('app:2', 'debug'))],
      PREVIOUS_VERSION,
    );
    const getProgress = (stable: KubeObject) =>
      deploymentWorkload.readProgress(buildCacheForTarget(envOnlyTarget, [stable, SERVICE]), envOnlyTarget, {
        kind: 'update-stable',
      });

    expect(getProgress(STABLE)).toEqual({
      kind: 'pending',
      waitingFor: stringWithWordsInOrder('pod template', 'Deployment shop/checkout'),
    });
    expect(getProgress(buildStableWithImage('app:2', 'debug'))).toMatchObject({
      kind: 'pending',
      waitingFor: expect.stringMatching(/endpoints/),
    });
  });

  test("changes stable's template hash when it is updated to the previous template", () => {
    const observeStable = (stable: KubeObject) =>
      deploymentWorkload.observe(buildCacheForTarget(target, [stable, SERVICE]), target).stable;

    expect(observeStable(applyUpdate(STABLE))?.templateHash).not.toBe(observeStable(STABLE)?.templateHash);
  });
});
