import { describe, expect, test } from 'vitest';
import { DEPLOYMENT, type KubeObject, ObjectCache } from '../../../../../src/base/kube/objects.ts';
import { toCacheKey } from '../../../../../src/base/kube/refs.ts';
import { deploymentWorkload } from '../../../../../src/core/workloads/index.ts';
import {
  buildCacheFromObjects,
  buildCheckoutWorkloadRequest,
  buildClusterIpService,
  buildHealthyDeployment,
  buildOwnedPod,
  buildOwnedReplicaSet,
  buildRuleMatcher,
  buildShopObject,
  resolveTargetOrThrow,
  resolveWorkloadFromObjects,
  stringWithWordsInOrder,
  type WorkloadRequestOverrides,
  workloadGuard,
} from './world.ts';

const SERVICE = buildClusterIpService('checkout', { app: 'checkout' });
const HEALTHY_OBJECTS = [buildHealthyDeployment(), SERVICE];

const listFindings = (objects: readonly KubeObject[], changes: WorkloadRequestOverrides = {}) =>
  resolveWorkloadFromObjects(objects, changes).findings;
const listReasonCodes = (objects: readonly KubeObject[], changes: WorkloadRequestOverrides = {}) =>
  listFindings(objects, changes).map(({ code }) => code);

describe('a healthy Deployment with one Service', () => {
  test('resolves a healthy Deployment to a target without findings', () => {
    const { target, findings } = resolveWorkloadFromObjects(HEALTHY_OBJECTS);

    expect(findings).toEqual([]);
    expect(target).toEqual({
      rolloutId: 'r1',
      namespace: 'shop',
      deployment: 'checkout',
      canaryDeployment: 'checkout-canary',
      service: 'checkout',
      canaryService: 'checkout-canary',
      labelOverrides: { app: 'checkout-canary' },
      images: [{ container: 'app', image: 'app:2' }],
      template: null,
      copiedResources: [],
      autoscaler: null,
      existingCanary: null,
      annotations: { 'example.com/run': 'https://example.invalid/1' },
    });
  });

  test("shares stable's Service with the canary for a replica split", () => {
    const labels = { app: 'checkout', component: 'server' };

    const target = resolveTargetOrThrow([buildHealthyDeployment({ labels }), SERVICE], { splitUnit: 'pods' });

    expect(target).toMatchObject({
      service: 'checkout',
      canaryService: null,
      labelOverrides: { component: 'server-canary' },
    });
  });

  test("adds a track label to the canary if a shared Service selects by all of stable's labels", () => {
    const target = resolveTargetOrThrow(HEALTHY_OBJECTS, { splitUnit: 'pods' });

    expect(target).toMatchObject({
      labelOverrides: { 'canary-rollout.github.io/track': 'canary' },
      allPodsSelector: 'app=checkout',
    });
  });
});

describe('the state of stable', () => {
  test.each([
    ['paused', { spec: { paused: true } }, buildRuleMatcher('stable-paused')],
    ['scaled to zero', { replicas: 0 }, buildRuleMatcher('stable-zero-replicas')],
    [
      'mid-rollout',
      { status: { replicas: 4, updatedReplicas: 2 } },
      buildRuleMatcher('stable-rolling-out', 2, 3, 3, 3, 4),
    ],
    ['not seen by its controller yet', { status: { observedGeneration: 3 } }, buildRuleMatcher('stable-rolling-out')],
    [
      'short of ready pods',
      { status: { readyReplicas: 1, availableReplicas: 1 } },
      buildRuleMatcher('stable-not-ready', 1, 3),
    ],
    [
      'being deleted',
      { metadata: { deletionTimestamp: '2026-01-01T00:00:00Z' } },
      buildRuleMatcher('stable-terminating'),
    ],
  ])('rejects a Deployment that is %s', (_, options, expected) => {
    expect(listFindings([buildHealthyDeployment(options), SERVICE])).toMatchObject([
      { severity: 'error', code: 'stable-not-healthy', ...expected },
    ]);
  });

  test('names kube-downscaler if it scaled stable to zero', () => {
    const stable = buildHealthyDeployment({
      replicas: 0,
      metadata: { annotations: { 'downscaler/original-replicas': '2' } },
    });

    expect(listFindings([stable, SERVICE])[0]?.advice).toEqual(
      stringWithWordsInOrder('kube-downscaler', 'downscaler/exclude'),
    );
  });

  test('names the Argo Rollout that runs the pods instead of stable', () => {
    const stable = buildHealthyDeployment({ replicas: 0 });
    const set = buildOwnedReplicaSet(stable, 'abc');
    const owner = { apiVersion: 'argoproj.io/v1alpha1', kind: 'Rollout', name: 'checkout', uid: 'r', controller: true };
    const template = { metadata: { labels: { ...set.metadata.labels, 'rollouts-pod-template-hash': 'abc' } } };
    const rolloutReplicaSet = {
      ...set,
      metadata: { ...set.metadata, ownerReferences: [owner] },
      spec: { replicas: 3, template },
    };

    const advice = listFindings([stable, SERVICE, rolloutReplicaSet])[0]?.advice;

    expect(advice).toEqual(stringWithWordsInOrder('Rollout checkout'));
    expect(advice).not.toContain('kubectl');
  });

  test('explains an unready stable by its worst pod', () => {
    const stable = buildHealthyDeployment({ status: { readyReplicas: 2, availableReplicas: 2 } });
    const set = buildOwnedReplicaSet(stable, 'abc');
    const waiting = { reason: 'CrashLoopBackOff', message: 'back-off' };
    const broken = buildOwnedPod(set, 'aaaaa', {
      status: { conditions: [], containerStatuses: [{ name: 'app', restartCount: 2, state: { waiting } }] },
    });

    expect(listFindings([stable, SERVICE, set, broken])[0]).toMatchObject(
      buildRuleMatcher('stable-not-ready', 'checkout-abc-aaaaa', 'app', 'CrashLoopBackOff', 2),
    );
  });

  test('rules out a canary if stable has no replicas', () => {
    const [finding] = listFindings([buildHealthyDeployment({ replicas: 0 }), SERVICE]);

    expect(finding?.rule).toBe('stable-zero-replicas');
  });

  test("names the Deployment behind stable's Service, or its owner, if stable has no replicas", () => {
    const owner = { apiVersion: 'flagger.app/v1beta1', kind: 'Canary', name: 'checkout', uid: 'u', controller: true };
    const labels = { app: 'checkout-primary' };
    const primaryService = buildClusterIpService('checkout', labels);
    const idle = buildHealthyDeployment({ replicas: 0 });
    const buildPrimary = (metadata = {}) => buildHealthyDeployment({ name: 'checkout-primary', labels, metadata });

    expect(listFindings([idle, buildPrimary(), primaryService])[0]?.advice).toEqual(
      stringWithWordsInOrder('checkout-primary'),
    );
    expect(listFindings([idle, buildPrimary({ ownerReferences: [owner] }), primaryService])[0]?.advice).toEqual(
      stringWithWordsInOrder('Canary checkout'),
    );
  });

  test('reports a missing Deployment, and suggests a similar name', () => {
    const { target, findings } = resolveWorkloadFromObjects(HEALTHY_OBJECTS, { deployment: 'chekout' });

    expect(target).toBeNull();
    expect(findings).toMatchObject([{ code: 'deployment-not-found', where: 'Deployment shop/chekout' }]);
    expect(findings[0]?.advice).toEqual(stringWithWordsInOrder('"checkout"'));
  });

  test('reports problems with stable, the image and the Service together', () => {
    const stable = buildHealthyDeployment({ spec: { paused: true } });

    expect(listReasonCodes([stable], { images: [{ container: 'nope', image: 'x' }] })).toEqual([
      'stable-not-healthy',
      'invalid-config',
      'service-not-found',
    ]);
  });
});

describe("another kind of workload with the Deployment's name", () => {
  const buildKind = (apiVersion: string, name: string) => ({
    apiVersion,
    kind: name,
    plural: `${name.toLowerCase()}s`,
  });
  const resolveWithSameNameWorkloads = (workloads: readonly KubeObject[]) => {
    const workloadRequest = buildCheckoutWorkloadRequest();
    const cache = buildCacheFromObjects(deploymentWorkload.discoveryReads(workloadRequest), []);
    const objects = deploymentWorkload
      .sameNameWorkloads(workloadRequest)
      .map(
        (ref) =>
          [
            toCacheKey(ref),
            workloads.find(
              ({ apiVersion, kind: workloadKind }) => apiVersion === ref.apiVersion && workloadKind === ref.kind,
            ) ?? null,
          ] as const,
      );
    return deploymentWorkload.resolve(
      cache.merge(new ObjectCache({ objects: new Map(objects), lists: new Map() })),
      workloadRequest,
    ).findings;
  };

  test.each([
    ['apps/v1', 'StatefulSet', 'StatefulSet'],
    ['apps/v1', 'DaemonSet', 'DaemonSet'],
    ['argoproj.io/v1alpha1', 'Rollout', 'Rollout'],
    ['serving.knative.dev/v1', 'Service', 'Knative Service'],
  ])('reports a same-named %s %s as an unsupported workload kind', (apiVersion, name, title) => {
    const [finding, ...others] = resolveWithSameNameWorkloads([
      buildShopObject(buildKind(apiVersion, name), 'checkout'),
    ]);

    expect(others).toEqual([]);
    expect(finding?.code).toBe('deployment-not-found');
    expect(finding).toMatchObject(buildRuleMatcher('workload-kind-unsupported', 'checkout', title));
  });

  test('reports `deployment-missing` if no workload has the name', () => {
    expect(resolveWithSameNameWorkloads([])[0]).toMatchObject(
      buildRuleMatcher('deployment-missing', 'Deployment shop/checkout'),
    );
  });

  // Knative names a revision's Deployment like this. Few ServiceAccounts may read Knative Services.
  const revision = {
    name: 'checkout-00007-deployment',
    metadata: {
      labels: { 'serving.knative.dev/service': 'checkout', 'serving.knative.dev/revision': 'checkout-00007' },
      ownerReferences: [
        { apiVersion: 'serving.knative.dev/v1', kind: 'Revision', name: 'checkout-00007', uid: 'r', controller: true },
      ],
    },
  };

  test("recognises a Knative Service by its revisions' Deployments alone", () => {
    expect(listFindings([buildHealthyDeployment(revision)])).toMatchObject([
      {
        code: 'deployment-not-found',
        where: 'Knative Service shop/checkout',
        advice: stringWithWordsInOrder('`deployment: ksvc/NAME`'),
      },
    ]);
  });

  test("names the Knative Service if `deployment` is one of its revisions' Deployments", () => {
    const [finding] = listFindings([buildHealthyDeployment(revision), SERVICE], {
      deployment: 'checkout-00007-deployment',
    });

    expect(finding?.code).toBe('owned-by-controller');
    expect(finding?.advice).toEqual(stringWithWordsInOrder('Knative Service checkout'));
  });
});

describe('controllers that own stable', () => {
  test.each([
    ['Rollout', 'argoproj.io/v1alpha1', undefined],
    ['Canary', 'flagger.app/v1beta1', undefined],
    ['Revision', 'serving.knative.dev/v1', true],
    ['ClusterServiceVersion', 'operators.coreos.com/v1alpha1', true],
  ])('reports a stable Deployment that is owned by a %s', (kind, apiVersion, controller) => {
    const owner = { apiVersion, kind, name: 'owner', uid: 'o', ...(controller === undefined ? {} : { controller }) };
    const stable = buildHealthyDeployment({ metadata: { ownerReferences: [owner] } });

    expect(listFindings([stable, SERVICE])).toMatchObject([
      buildRuleMatcher('controller-owns-stable', `${kind} owner`, apiVersion),
    ]);
  });
});

describe('assigning images to containers', () => {
  const multiContainer = buildHealthyDeployment({
    podSpec: {
      containers: [
        { name: 'app', image: 'app:1' },
        { name: 'proxy', image: 'proxy:1' },
      ],
      initContainers: [{ name: 'migrate', image: 'app:1' }],
    },
  });

  test('assigns images to named containers, including init containers', () => {
    const images = [
      { container: 'migrate', image: 'app:2' },
      { container: 'app', image: 'app:2' },
    ];

    expect(resolveTargetOrThrow([multiContainer, SERVICE], { images }).images).toEqual(images);
  });

  test('assigns an unnamed image to the only container that runs its repository', () => {
    expect(
      resolveTargetOrThrow([multiContainer, SERVICE], {
        images: [{ container: null, image: 'docker.io/library/app:2' }],
      }).images,
    ).toEqual([{ container: 'app', image: 'docker.io/library/app:2' }]);
  });

  test('matches several unnamed images by repository, and drops a copy in another registry', () => {
    const buildUnnamedImage = (image: string) => ({ container: null, image });

    expect(
      resolveTargetOrThrow([multiContainer, SERVICE], {
        images: [buildUnnamedImage('proxy:2'), buildUnnamedImage('app:2')],
      }).images,
    ).toEqual([
      { container: 'proxy', image: 'proxy:2' },
      { container: 'app', image: 'app:2' },
    ]);
    expect(
      resolveTargetOrThrow([multiContainer, SERVICE], {
        images: [buildUnnamedImage('ghcr.io/acme/app:2'), buildUnnamedImage('app:2')],
      }).images,
    ).toEqual([{ container: 'app', image: 'app:2' }]);
    expect(
      listFindings([multiContainer, SERVICE], {
        images: [buildUnnamedImage('worker:2'), buildUnnamedImage('app:2')],
      })[0],
    ).toMatchObject(buildRuleMatcher('image-repository-unknown', 'worker:2'));
  });

  test('requires a container name for a new repository if there are several containers', () => {
    const [finding] = listFindings([multiContainer, SERVICE], { images: [{ container: null, image: 'new:2' }] });

    expect(finding).toMatchObject({
      code: 'invalid-config',
      where: 'image',
      advice: stringWithWordsInOrder('app=new:2', 'proxy=new:2'),
    });
    expect(finding).toMatchObject(buildRuleMatcher('image-container-ambiguous', 2, 'app, proxy, migrate (init)'));
  });

  test('lists the containers and suggests the closest if an image names an unknown one', () => {
    const [finding] = listFindings([multiContainer, SERVICE], { images: [{ container: 'prox', image: 'p:2' }] });

    expect(finding).toMatchObject(buildRuleMatcher('image-container-missing', 'prox', 'app, proxy, migrate (init)'));
    expect(finding?.advice).toEqual(stringWithWordsInOrder('proxy=p:2'));
  });

  test('rejects two images for the same container', () => {
    const images = [
      { container: 'app', image: 'app:2' },
      { container: 'app', image: 'app:3' },
    ];

    expect(listFindings([multiContainer, SERVICE], { images })[0]).toMatchObject(
      buildRuleMatcher('image-container-repeated', 'app'),
    );
  });
});

describe('existing objects that conflict with the canary', () => {
  const buildLeftoverCanary = (rolloutId: string): KubeObject => {
    const target = resolveTargetOrThrow(HEALTHY_OBJECTS, { rolloutId });
    const labels = {
      'app.kubernetes.io/managed-by': 'canary-rollout',
      [workloadGuard.rollbackToken.key]: rolloutId,
    };
    return buildHealthyDeployment({ name: target.canaryDeployment, metadata: { labels } });
  };

  test("rejects a release if a Deployment or Service already has the canary's name", () => {
    const objects = [
      ...HEALTHY_OBJECTS,
      buildHealthyDeployment({ name: 'checkout-canary', labels: { app: 'mine' } }),
      buildClusterIpService('checkout-canary', { app: 'mine' }),
    ];

    expect(listFindings(objects)).toMatchObject([
      { code: 'object-exists', where: 'Deployment shop/checkout-canary' },
      { code: 'object-exists', where: 'Service shop/checkout-canary' },
    ]);
  });

  test("reports an earlier rollout's canary as a leftover, with the command that deletes it", () => {
    const [finding, ...others] = listFindings([...HEALTHY_OBJECTS, buildLeftoverCanary('r0')]);

    expect(others).toEqual([]);
    expect(finding).toMatchObject(buildRuleMatcher('canary-leftover', 'Deployment shop/checkout-canary'));
    expect(finding?.advice).toContain('kubectl -n shop delete deployment checkout-canary');
  });

  test('accepts a canary and its pods that this rollout created', () => {
    const canary = buildLeftoverCanary('r1');
    const set = buildOwnedReplicaSet(canary, 'abc');

    expect(listFindings([...HEALTHY_OBJECTS, canary, set, buildOwnedPod(set, 'aaaaa')])).toEqual([]);
  });

  test("rejects a release if the canary's selector would match an unrelated pod", () => {
    const stray = buildOwnedPod(null, '1', { labels: { app: 'checkout-canary' } });

    expect(listFindings([...HEALTHY_OBJECTS, stray])[0]).toMatchObject(
      buildRuleMatcher('canary-selector-overlap', 'pod stray-1'),
    );
  });

  test("ignores an earlier canary's pods that are terminating or await garbage collection", () => {
    const deletedCanary = buildLeftoverCanary('r0');
    const set = buildOwnedReplicaSet(deletedCanary, 'abc');
    const labels = { app: 'checkout-canary' };
    const terminating = buildOwnedPod(null, '1', { labels, metadata: { deletionTimestamp: '2026-01-01T00:00:00Z' } });

    expect(listFindings([...HEALTHY_OBJECTS, terminating])).toEqual([]);
    expect(listFindings([...HEALTHY_OBJECTS, set, buildOwnedPod(set, 'aaaaa', { labels })])).toEqual([]);
    expect(listFindings([...HEALTHY_OBJECTS, buildOwnedPod(set, 'aaaaa', { labels })])).toEqual([]);
  });
});

describe('an unchanged image', () => {
  const isUnchanged = (stable: KubeObject, image: string): boolean => {
    const workloadRequest = buildCheckoutWorkloadRequest({ images: [{ container: null, image }] });
    return deploymentWorkload.isUnchanged(
      buildCacheFromObjects(deploymentWorkload.discoveryReads(workloadRequest), [stable, SERVICE]),
      workloadRequest,
    );
  };

  test('treats an image as unchanged if all of stable runs it and is ready', () => {
    expect(isUnchanged(buildHealthyDeployment(), 'app:1')).toBe(true);
  });

  test('treats the `docker.io/library/` spelling of an image as unchanged, but not another registry', () => {
    expect(isUnchanged(buildHealthyDeployment(), 'docker.io/library/app:1')).toBe(true);
    expect(isUnchanged(buildHealthyDeployment(), 'ghcr.io/library/app:1')).toBe(false);
  });

  test('does not treat a release as unchanged if the image differs, or stable is not ready or missing', () => {
    expect(isUnchanged(buildHealthyDeployment(), 'app:2')).toBe(false);
    expect(isUnchanged(buildHealthyDeployment({ status: { readyReplicas: 2 } }), 'app:1')).toBe(false);
    expect(isUnchanged(buildHealthyDeployment({ replicas: 0 }), 'app:1')).toBe(false);
    expect(isUnchanged(buildShopObject(DEPLOYMENT, 'cart'), 'app:1')).toBe(false);
  });
});
