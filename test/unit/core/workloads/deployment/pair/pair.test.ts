import { describe, expect, test } from 'vitest';
import { HPA_KIND, type KubeObject } from '../../../../../../src/base/kube/objects.ts';
import {
  buildClusterIpService,
  buildControllerOwnerRefs,
  buildHealthyDeployment,
  buildOwnedPod,
  buildRuleMatcher,
  buildShopObject,
  resolveTargetOrThrow,
  resolveWorkloadFromObjects,
  stringWithWordsInOrder,
  type WorkloadRequestOverrides,
  workloadGuard,
} from '../world.ts';

const buildTrackLabels = (track: string) => ({ app: 'checkout', track });
const STABLE = buildHealthyDeployment({ labels: buildTrackLabels('primary') });
const PAIR = buildHealthyDeployment({ name: 'checkout-b', labels: buildTrackLabels('canary'), replicas: 1 });
const SHARED_SERVICE = buildClusterIpService('checkout', { app: 'checkout' });
const STABLE_SERVICE = buildClusterIpService('checkout', buildTrackLabels('primary'));

const listPairFindings = (objects: readonly KubeObject[], changes: WorkloadRequestOverrides = {}) =>
  resolveWorkloadFromObjects(objects, { canaryDeployment: 'checkout-b', ...changes }).findings;
const replicaSplit = { splitUnit: 'pods' } as const;

/**
 * Returns the findings for a canary Deployment with these options, next to a stable whose Service selects only stable.
 */
const checkPairWithOptions = (
  options: Parameters<typeof buildHealthyDeployment>[0],
  others: readonly KubeObject[] = [],
) =>
  listPairFindings([
    STABLE,
    buildHealthyDeployment({ name: 'checkout-b', labels: buildTrackLabels('canary'), replicas: 1, ...options }),
    STABLE_SERVICE,
    ...others,
  ]);

describe("the user's own canary Deployment", () => {
  test("records the canary Deployment's replicas and image, and separates it by its own labels", () => {
    const { target, findings } = resolveWorkloadFromObjects([STABLE, PAIR, STABLE_SERVICE], {
      canaryDeployment: 'checkout-b',
    });

    expect(findings).toEqual([]);
    expect(target).toMatchObject({
      canaryDeployment: 'checkout-b',
      canaryService: 'checkout-canary',
      labelOverrides: { track: 'canary' },
      existingCanary: {
        replicas: 1,
        images: [{ container: 'app', image: 'app:1' }],
        allPodsSelector: 'app=checkout,track in (primary,canary)',
      },
    });
  });

  test('needs no canary Service for a replica split whose Service selects both Deployments', () => {
    const { target, findings } = resolveWorkloadFromObjects([STABLE, PAIR, SHARED_SERVICE], {
      canaryDeployment: 'checkout-b',
      ...replicaSplit,
    });

    expect(findings).toEqual([]);
    expect(target).toMatchObject({ service: 'checkout', canaryService: null, existingCanary: { replicas: 1 } });
  });

  test("picks another name and warns if the user already has a Service with the canary Service's name", () => {
    const userCanaryService = buildClusterIpService('checkout-canary', buildTrackLabels('canary'));
    const { target, findings } = resolveWorkloadFromObjects([STABLE, PAIR, STABLE_SERVICE, userCanaryService], {
      canaryDeployment: 'checkout-b',
    });

    expect(target?.canaryService).toBe('checkout-canary-rollout');
    expect(findings).toMatchObject([
      { rule: 'pair-direct-service', severity: 'warning', where: 'Service shop/checkout-canary' },
    ]);
  });

  test('lists pods without a selector if the two Deployments share no label', () => {
    const other = buildHealthyDeployment({ name: 'checkout-b', labels: { role: 'canary' } });

    expect(
      resolveTargetOrThrow([STABLE, other, STABLE_SERVICE], { canaryDeployment: 'checkout-b' }).existingCanary
        ?.allPodsSelector,
    ).toBe('');
  });

  test('warns about fields in which the canary Deployment differs from stable, without their values', () => {
    const env = [{ name: 'TOKEN', value: 'secret' }];
    const [warning, ...others] = checkPairWithOptions({
      podSpec: { containers: [{ name: 'app', image: 'app:0', env }] },
    });

    expect(others).toEqual([]);
    expect(warning).toMatchObject({ rule: 'pair-template-differs', severity: 'warning' });
    expect(warning?.message).toContain('template.spec.containers[app].env');
    expect(warning?.message).not.toContain('secret');
    expect(warning?.message).not.toContain('.image');
  });

  test('rolls back through the canary Deployment by image if the previous version differs only in that', () => {
    const replicaSet = buildShopObject(
      { apiVersion: 'apps/v1', kind: 'ReplicaSet', plural: 'replicasets' },
      'checkout-1',
      {
        metadata: {
          ownerReferences: buildControllerOwnerRefs(STABLE),
          annotations: { 'deployment.kubernetes.io/revision': '1' },
        },
        spec: {
          template: {
            metadata: { labels: buildTrackLabels('primary') },
            spec: { containers: [{ name: 'app', image: 'app:0', ports: [{ containerPort: 8080 }] }] },
          },
        },
      },
    );
    const { target } = resolveWorkloadFromObjects([STABLE, PAIR, STABLE_SERVICE, replicaSet], {
      canaryDeployment: 'checkout-b',
      newVersion: { kind: 'previous' },
    });

    expect(target).toMatchObject({ images: [{ container: 'app', image: 'app:0' }], template: null });
  });
});

describe('an unusable canary Deployment', () => {
  test('rejects a missing canary Deployment, and suggests a similar name', () => {
    const sameNameService = buildClusterIpService('checkout-b', buildTrackLabels('canary'));

    expect(
      listPairFindings([STABLE, PAIR, STABLE_SERVICE, sameNameService], { canaryDeployment: 'checkout-c' }),
    ).toMatchObject([
      {
        severity: 'error',
        code: 'deployment-not-found',
        rule: 'pair-missing',
        advice: stringWithWordsInOrder('"checkout-b"'),
      },
    ]);
  });

  test('rejects a canary Deployment that is stable itself', () => {
    expect(listPairFindings([STABLE, STABLE_SERVICE], { canaryDeployment: 'checkout' })).toMatchObject([
      { rule: 'pair-is-stable', severity: 'error', code: 'invalid-config' },
    ]);
  });

  test.each([
    [
      'paused',
      { spec: { paused: true } },
      { rule: 'pair-not-healthy', advice: stringWithWordsInOrder('kubectl rollout resume') },
    ],
    ['in the middle of a rollout', { status: { updatedReplicas: 0 } }, buildRuleMatcher('pair-not-healthy', 0, 1, 1)],
    ['being deleted', { metadata: { deletionTimestamp: 'now' } }, buildRuleMatcher('pair-not-healthy', 'deleted')],
    [
      'owned by a controller',
      { metadata: { ownerReferences: [{ apiVersion: 'v1', kind: 'Canary', name: 'c', uid: 'u', controller: true }] } },
      buildRuleMatcher('controller-owns-canary', 'Canary c'),
    ],
    [
      'a leftover from an earlier rollout',
      { metadata: { labels: { 'app.kubernetes.io/managed-by': 'canary-rollout' } } },
      buildRuleMatcher('pair-made-by-rollout'),
    ],
    [
      "held by another Deployment's rollout",
      { metadata: { labels: { 'canary-rollout.github.io/holder-0000000000': 't' } } },
      buildRuleMatcher('pair-in-use', 'holder-0000000000'),
    ],
    [
      'missing the released container',
      { podSpec: { containers: [{ name: 'apps', image: 'app:1', ports: [{ containerPort: 8080 }] }] } },
      { rule: 'pair-container-missing', advice: stringWithWordsInOrder('apps', 'app') },
    ],
  ])('rejects a canary Deployment that is %s', (_description, options, expected) => {
    expect(checkPairWithOptions(options).filter(({ severity }) => severity === 'error')).toMatchObject([expected]);
  });

  test("accepts a canary Deployment that still has this Deployment's own fencing token", () => {
    expect(checkPairWithOptions({ metadata: { labels: { [workloadGuard.holder.key]: 'old' } } })).toEqual([]);
  });

  test("only warns if the canary Deployment's pods are not ready", () => {
    expect(checkPairWithOptions({ status: { readyReplicas: 0, availableReplicas: 0 } })).toMatchObject([
      { severity: 'warning', rule: 'pair-pods-not-ready', message: stringWithWordsInOrder(0, 1) },
    ]);
  });

  test('rejects a canary Deployment that an HPA scales', () => {
    const hpa = buildShopObject(HPA_KIND, 'b', {
      spec: { scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'checkout-b' }, maxReplicas: 3 },
    });

    expect(checkPairWithOptions({}, [hpa])).toMatchObject([{ severity: 'error', code: 'autoscaler' }]);
  });

  test("rejects a canary Deployment whose pods have the same labels as stable's", () => {
    const sameLabelsPair = buildHealthyDeployment({ name: 'checkout-b', labels: buildTrackLabels('primary') });

    expect(listPairFindings([STABLE, sameLabelsPair, STABLE_SERVICE], replicaSplit)).toMatchObject([
      { code: 'unsafe-labels', advice: expect.stringContaining('patch deployment checkout-b') },
    ]);
  });

  test('rejects a request split whose Service selects both Deployments, even at 0 canary replicas', () => {
    const idle = buildHealthyDeployment({ name: 'checkout-b', labels: buildTrackLabels('canary'), replicas: 0 });

    expect(listPairFindings([STABLE, idle, SHARED_SERVICE])).toMatchObject([
      {
        rule: 'pair-service-shared',
        severity: 'error',
        code: 'ambiguous-service',
        where: 'Service shop/checkout',
        advice: expect.stringContaining('route: replicas'),
      },
    ]);
  });

  test('rejects an additional Service that selects both Deployments, and offers an `allow`', () => {
    const extraService = buildClusterIpService('everything', { app: 'checkout' });

    expect(listPairFindings([STABLE, PAIR, STABLE_SERVICE, extraService], { service: 'checkout' })).toMatchObject([
      { code: 'ambiguous-service', where: 'Service shop/everything', allow: 'Service/everything' },
    ]);
    expect(listPairFindings([STABLE, PAIR, SHARED_SERVICE])[0]).not.toHaveProperty('allow');
  });

  test("rejects a replica split whose Service does not select the canary Deployment's pods", () => {
    expect(listPairFindings([STABLE, PAIR, STABLE_SERVICE], replicaSplit)).toMatchObject([
      { rule: 'pair-service-mismatch', severity: 'error', code: 'ambiguous-service', where: 'Service shop/checkout' },
    ]);
  });

  test('rejects a replica split whose canary Deployment already serves the new version', () => {
    const alreadyUpdated = buildHealthyDeployment({
      name: 'checkout-b',
      labels: buildTrackLabels('canary'),
      podSpec: { containers: [{ name: 'app', image: 'app:2', ports: [{ containerPort: 8080 }] }] },
    });

    expect(listPairFindings([STABLE, alreadyUpdated, SHARED_SERVICE], replicaSplit)).toMatchObject([
      {
        rule: 'pair-already-released',
        severity: 'error',
        code: 'canary-not-ready',
        advice: expect.stringContaining('--replicas=0'),
      },
    ]);
  });

  test('rejects a canary Service that would select an unrelated pod', () => {
    const unrelatedPod = buildOwnedPod(null, 'x', { name: 'debug', labels: buildTrackLabels('canary') });

    expect(checkPairWithOptions({}, [unrelatedPod])).toMatchObject([
      { severity: 'error', rule: 'canary-selector-overlap', message: stringWithWordsInOrder('pod debug') },
    ]);
  });
});
