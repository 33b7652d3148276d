import { describe, expect, test } from 'vitest';
import { type KubeObject, NODE, ObjectCache } from '../../../../../src/base/kube/objects.ts';
import { createListRef, toCacheKey } from '../../../../../src/base/kube/refs.ts';
import type { Target } from '../../../../../src/base/model/target.ts';
import { deploymentWorkload } from '../../../../../src/core/workloads/index.ts';
import {
  buildCacheForTarget,
  buildClusterIpService,
  buildHealthyDeployment,
  buildOwnedPod,
  buildOwnedReplicaSet,
  buildServiceEndpointSlice,
  createPlannedCanaryObject,
  type OwnedPodOptions,
  resolveTargetOrThrow,
} from './world.ts';

const STABLE = buildHealthyDeployment();
const SERVICE = buildClusterIpService('checkout', { app: 'checkout' });
const TARGET = resolveTargetOrThrow([STABLE, SERVICE]);
const STATUS = { observedGeneration: 1, replicas: 1, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1 };
const buildCanaryWithStatus = (status: Record<string, unknown>, replicas = 1): KubeObject => ({
  ...createPlannedCanaryObject(buildCacheForTarget(TARGET, [STABLE, SERVICE]), TARGET, 'canary', replicas),
  status: { ...STATUS, ...status },
});
const CANARY = buildCanaryWithStatus({});
const STABLE_SET = buildOwnedReplicaSet(STABLE, 'aaa');
const CANARY_SET = buildOwnedReplicaSet(CANARY, 'bbb', 1, 1);

const SERVICES = [SERVICE, buildClusterIpService('checkout-canary', { app: 'checkout-canary' })];

/** Observes stable and the canary in a namespace that has both Services and these objects. */
const observeVersions = (objects: readonly KubeObject[], target: Target = TARGET, includePods = true) =>
  deploymentWorkload.observe(buildCacheForTarget(target, [...objects, ...SERVICES], includePods), target);

describe('observing a version', () => {
  test("reports a version's replicas, endpoints, template hash and images from its objects", () => {
    const image = { containerStatuses: [{ name: 'app', ready: true, imageID: 'docker-pullable://app@sha256:1' }] };
    const firstPod = buildOwnedPod(STABLE_SET, 'bbbbb', { status: image });
    const secondPod = buildOwnedPod(STABLE_SET, 'ccccc', { status: image });

    const { stable } = observeVersions([
      STABLE,
      SERVICE,
      STABLE_SET,
      firstPod,
      secondPod,
      buildServiceEndpointSlice('checkout', [{ pod: firstPod.metadata.name }, { pod: secondPod.metadata.name }]),
    ]);

    expect(stable).toEqual({
      uid: STABLE.metadata.uid,
      replicas: 3,
      ready: 3,
      readyEndpoints: 2,
      rolledOut: true,
      templateHash: expect.stringMatching(/^[0-9a-f]{64}$/),
      images: [{ container: 'app', image: 'app:1' }],
      imageIds: ['app@sha256:1'],
      problem: null,
      restartFingerprints: {
        [firstPod.metadata.name]: expect.any(String),
        [secondPod.metadata.name]: expect.any(String),
      },
    });
  });

  test('reports no canary if its Deployment does not exist', () => {
    expect(observeVersions([STABLE, SERVICE]).canary).toBeNull();
  });

  test('hashes only the pod template, regardless of key order', () => {
    const spec = STABLE['spec'] as { template: { metadata: { labels: unknown }; spec: object } };
    const { template } = spec;
    const reordered = {
      spec: Object.fromEntries(Object.entries(template.spec).reverse()),
      metadata: { labels: template.metadata.labels },
    };
    const same = { ...STABLE, spec: { ...spec, replicas: 9, template: reordered } };
    const getTemplateHash = (object: KubeObject) => observeVersions([object]).stable?.templateHash;

    expect(getTemplateHash(same)).toBe(getTemplateHash(STABLE));
    expect(getTemplateHash(buildHealthyDeployment({ templateAnnotations: { changed: '1' } }))).not.toBe(
      getTemplateHash(STABLE),
    );
  });
});

describe('counting ready endpoints', () => {
  const countCanaryEndpoints = (slices: readonly KubeObject[]) =>
    observeVersions([CANARY, STABLE, ...slices]).canary?.readyEndpoints;

  test('counts endpoints that are not terminating, and whose `ready` is true or unset', () => {
    const endpoints = [
      { pod: 'a' },
      { pod: 'b', ready: null },
      { pod: 'c', ready: false },
      { pod: 'd', ready: true, terminating: true },
    ];

    expect(countCanaryEndpoints([buildServiceEndpointSlice('checkout-canary', endpoints)])).toBe(2);
  });

  test('counts a pod once if it is in the EndpointSlices of two IP families', () => {
    const slices = ['v4', 'v6'].map((name) =>
      buildServiceEndpointSlice('checkout-canary', [{ pod: 'a' }, { pod: 'b' }], name),
    );

    expect(countCanaryEndpoints(slices)).toBe(2);
  });

  test("does not count stable's endpoints for the canary", () => {
    expect(countCanaryEndpoints([buildServiceEndpointSlice('checkout', [{ pod: 'a' }])])).toBe(0);
  });

  test("splits a shared Service's endpoints by ReplicaSet, with or without reading the pods", () => {
    const shared: Target = { ...TARGET, canaryService: null };
    const [firstPod, secondPod] = [buildOwnedPod(STABLE_SET, 'bbbbb'), buildOwnedPod(CANARY_SET, 'ccccc')];
    const objects = [STABLE, CANARY, STABLE_SET, CANARY_SET, firstPod, secondPod].concat(
      buildServiceEndpointSlice('checkout', [
        { pod: firstPod.metadata.name },
        { pod: secondPod.metadata.name },
        { pod: 'stray-ddddd' },
      ]),
    );

    for (const includePods of [true, false]) {
      const { stable, canary } = observeVersions(objects, shared, includePods);
      expect([stable?.readyEndpoints, canary?.readyEndpoints]).toEqual([1, 1]);
    }
  });

  test('counts no endpoints for a deleted Service whose EndpointSlices remain', () => {
    const objects = [
      STABLE,
      CANARY,
      SERVICE,
      buildServiceEndpointSlice('checkout', [{ pod: 'a' }]),
      buildServiceEndpointSlice('checkout-canary', [{ pod: 'b' }]),
    ];
    const { stable, canary } = deploymentWorkload.observe(buildCacheForTarget(TARGET, objects), TARGET);

    expect([stable?.readyEndpoints, canary?.readyEndpoints]).toEqual([1, 0]);
  });

  test('reports endpoints as unknown without a Service, or if EndpointSlices were not read', () => {
    const worker: Target = { ...TARGET, service: null, canaryService: null };
    const { objects } = buildCacheForTarget(TARGET, [STABLE, SERVICE]);

    expect(observeVersions([STABLE], worker).stable?.readyEndpoints).toBeNull();
    expect(
      deploymentWorkload.observe(new ObjectCache({ objects, lists: new Map() }), TARGET).stable?.readyEndpoints,
    ).toBeNull();
  });
});

describe('image ids', () => {
  test("reports image ids only for the released containers of the current template's pods", () => {
    const old = buildOwnedReplicaSet(STABLE, 'old', 1);
    const current = buildOwnedReplicaSet(STABLE, 'new', 2);
    const buildRunningStatus = (imageID: string): OwnedPodOptions => ({
      status: {
        containerStatuses: [
          { name: 'app', ready: true, imageID },
          { name: 'istio-proxy', ready: true, imageID: 'sidecar@sha256:9' },
        ],
      },
    });

    const { stable } = observeVersions([
      STABLE,
      old,
      current,
      buildOwnedPod(old, 'aaaaa', buildRunningStatus('app@sha256:1')),
      buildOwnedPod(current, 'bbbbb', buildRunningStatus('app@sha256:2')),
      buildOwnedPod(current, 'ccccc', buildRunningStatus('app@sha256:2')),
      buildOwnedPod(current, 'ddddd', buildRunningStatus('')),
    ]);

    expect(stable?.imageIds).toEqual(['app@sha256:2']);
  });
});

describe('the id of an image that is released by its digest', () => {
  const [DIGEST, OTHER_DIGEST] = [`sha256:${'ab12'.repeat(16)}`, `sha256:${'cd34'.repeat(16)}`];
  const observeImageIds = (image: string, imageID: string): readonly string[] | undefined => {
    const runningPod = {
      ...buildOwnedPod(STABLE_SET, 'aaaaa', { status: { containerStatuses: [{ name: 'app', ready: true, imageID }] } }),
      spec: { containers: [{ name: 'app', image }] },
    };
    return observeVersions([STABLE, STABLE_SET, runningPod]).stable?.imageIds;
  };

  test('reports the released digest, even if the node knows the image by another', () => {
    expect(observeImageIds(`ghcr.io/acme/app:1@${DIGEST}`, `docker.io/acme/app@${OTHER_DIGEST}`)).toEqual([
      `ghcr.io/acme/app@${DIGEST}`,
    ]);
    expect(observeImageIds(`mirror.example:5000/app@${DIGEST}`, OTHER_DIGEST)).toEqual([
      `mirror.example:5000/app@${DIGEST}`,
    ]);
  });

  test("reports no image id before the container has one, and the node's id for a tag", () => {
    expect(observeImageIds(`ghcr.io/acme/app@${DIGEST}`, '')).toEqual([]);
    expect(observeImageIds('mirror.example:5000/app:1', `docker-pullable://app@${OTHER_DIGEST}`)).toEqual([
      `app@${OTHER_DIGEST}`,
    ]);
  });
});

describe('the digests that nodes have for one image', () => {
  const names = ['ghcr.io/acme/app@sha256:2', 'ghcr.io/acme/app@sha256:1', 'ghcr.io/acme/app:1'];
  const nodes = [
    { apiVersion: 'v1', kind: 'Node', metadata: { name: 'node-1' }, status: { images: [{ names }, { names: null }] } },
    { apiVersion: 'v1', kind: 'Node', metadata: { name: 'node-2' } },
  ];
  const buildRunningPod = (set: KubeObject, digest: string): KubeObject =>
    buildOwnedPod(set, 'aaaaa', {
      status: { containerStatuses: [{ name: 'app', imageID: `mirror/app@sha256:${digest}` }] },
    });

  test("reports all digests that nodes know for the canary's image, so stable may run any of them", () => {
    const cache = buildCacheForTarget(TARGET, [
      STABLE,
      STABLE_SET,
      buildRunningPod(STABLE_SET, '1'),
      buildCanaryWithStatus({}),
      CANARY_SET,
      buildRunningPod(CANARY_SET, '2'),
    ]);
    const lists = new Map([[toCacheKey(createListRef(NODE, '')), nodes]]);
    const { stable, canary } = deploymentWorkload.observe(
      cache.merge(new ObjectCache({ objects: new Map(), lists })),
      TARGET,
    );

    expect(stable?.imageIds).toEqual(['mirror/app@sha256:1']);
    expect(canary?.imageIds).toEqual(['ghcr.io/acme/app@sha256:1', 'mirror/app@sha256:2']);
  });
});

describe('the platform of an image', () => {
  const buildRunningPod = (imageID: string, spec: Record<string, unknown>, suffix: string): KubeObject => ({
    ...buildOwnedPod(STABLE_SET, suffix, { status: { containerStatuses: [{ name: 'app', ready: true, imageID }] } }),
    spec,
  });
  const buildNode = (name: string, labels: Record<string, string>): KubeObject => ({
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name, labels },
  });
  const nodes = [buildNode('node-1', { 'kubernetes.io/arch': 'arm64' }), buildNode('node-2', {})];
  const observePlatforms = (objects: readonly KubeObject[], cachedNodes: readonly KubeObject[] | null) => {
    const cache = buildCacheForTarget(TARGET, [STABLE, STABLE_SET, ...objects, ...SERVICES]);
    const lists = new Map(cachedNodes === null ? [] : [[toCacheKey(createListRef(NODE, '')), cachedNodes]]);
    return deploymentWorkload.observe(cache.merge(new ObjectCache({ objects: new Map(), lists })), TARGET).stable
      ?.platforms;
  };
  const pods = [
    buildRunningPod('app@sha256:2', { nodeName: 'node-1' }, 'aaaaa'),
    buildRunningPod('app@sha256:1', { nodeName: 'node-2', nodeSelector: { 'kubernetes.io/arch': 'amd64' } }, 'bbbbb'),
    buildRunningPod('app@sha256:1', { nodeName: 'node-2', nodeSelector: { 'kubernetes.io/arch': 'amd64' } }, 'ccccc'),
    buildRunningPod('app@sha256:3', { nodeName: 'node-2' }, 'ddddd'),
  ];

  test("takes an image's platform from the pod's nodeSelector, or from its node if nodes were read", () => {
    expect(observePlatforms(pods, nodes)).toEqual([
      { id: 'app@sha256:1', platform: 'amd64' },
      { id: 'app@sha256:2', platform: 'arm64' },
    ]);
    expect(observePlatforms(pods, null)).toEqual([{ id: 'app@sha256:1', platform: 'amd64' }]);
  });

  test('omits platforms if none is known', () => {
    expect(observePlatforms(pods.slice(0, 1), null)).toBeUndefined();
  });
});

describe("the reason why a version's pods are not ready", () => {
  const notReady = buildCanaryWithStatus({ readyReplicas: 0, availableReplicas: 0 });
  const getProblemForPodStatus = (status: Record<string, unknown>) =>
    observeVersions([
      STABLE,
      notReady,
      CANARY_SET,
      buildOwnedPod(CANARY_SET, 'zzzzz', { status: { conditions: [], ...status } }),
    ]).canary?.problem;
  const getProblemForContainer = (fields: Record<string, unknown>) =>
    getProblemForPodStatus({ containerStatuses: [{ name: 'app', ...fields }] });
  const podPrefix = 'pod checkout-canary-bbb-zzzzz';

  test("reports a waiting container's reason and message", () => {
    const waiting = { reason: 'ImagePullBackOff', message: 'Back-off pulling image "app:2"' };

    expect(getProblemForContainer({ state: { waiting } })).toBe(
      `${podPrefix}: container app: ImagePullBackOff: Back-off pulling image "app:2"`,
    );
  });

  test("reports a crashing container's last exit code and restart count", () => {
    const problem = getProblemForContainer({
      restartCount: 4,
      state: { waiting: { reason: 'CrashLoopBackOff', message: 'back-off 40s' } },
      lastState: { terminated: { exitCode: 137, reason: 'OOMKilled' } },
    });

    expect(problem).toBe(`${podPrefix}: container app: CrashLoopBackOff; last exit code 137 (OOMKilled), 4 restarts`);
  });

  test('reports a container that is running but not ready', () => {
    expect(getProblemForContainer({ ready: false, state: { running: {} } })).toBe(
      `${podPrefix}: container app: running, not ready`,
    );
  });

  test('reports why a pod cannot be scheduled', () => {
    const message = '0/3 nodes are available: 3 Insufficient cpu.';

    expect(
      getProblemForPodStatus({
        phase: 'Pending',
        conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message }],
      }),
    ).toBe(`${podPrefix}: Unschedulable: ${message}`);
  });

  test('reports the worst problem among the pods that are not terminating', () => {
    const buildWaitingStatus = (reason: string) => ({
      conditions: [],
      containerStatuses: [{ name: 'app', state: { waiting: { reason } } }],
    });
    const terminating = { deletionTimestamp: '2026-01-01T00:00:00Z' };

    const { canary } = observeVersions([
      STABLE,
      notReady,
      CANARY_SET,
      buildOwnedPod(CANARY_SET, 'aaaaa', { status: buildWaitingStatus('ContainerCreating') }),
      buildOwnedPod(CANARY_SET, 'bbbbb', { status: buildWaitingStatus('ErrImagePull') }),
      buildOwnedPod(CANARY_SET, 'ccccc', { status: buildWaitingStatus('CrashLoopBackOff'), metadata: terminating }),
    ]);

    expect(canary?.problem).toBe('pod checkout-canary-bbb-bbbbb: container app: ErrImagePull');
  });

  test('reports a quota or admission error that prevents pod creation', () => {
    const message = 'pods "x" is forbidden: exceeded quota';
    const conditions = [{ type: 'ReplicaFailure', status: 'True', reason: 'FailedCreate', message }];

    expect(observeVersions([STABLE, buildCanaryWithStatus({ readyReplicas: 0, conditions })]).canary?.problem).toBe(
      `pods cannot be created: ${message}`,
    );
  });

  test('limits a pod problem to one unescaped line of 1,000 characters without control characters', () => {
    const message = `<img>\n::error::${'\u001b[31m'}\u202e ${'x'.repeat(1_100)}`;
    const problem = getProblemForContainer({ state: { waiting: { reason: 'Bad', message } } }) ?? '';

    expect(problem).toContain('Bad: <img> ::error::');
    expect(problem).not.toMatch(/[\p{Cc}\p{Cf}]/u);
    expect([...problem]).toHaveLength(1_000);
  });

  test('reports no pod problem if only the number of ready pods is known', () => {
    expect(observeVersions([STABLE, notReady]).canary?.problem).toBeNull();
  });

  test('reports no pod problem if all pods are ready', () => {
    expect(
      observeVersions([STABLE, CANARY, CANARY_SET, buildOwnedPod(CANARY_SET, 'aaaaa')]).canary?.problem,
    ).toBeNull();
  });

  test('tolerates a malformed pod status', () => {
    for (const status of [{ containerStatuses: 'x', conditions: 7 }, { containerStatuses: [null, 3, { state: [] }] }]) {
      expect(getProblemForPodStatus(status)).toContain('pod checkout-canary-bbb-zzzzz');
    }
  });
});

describe("the node that the canary's next pods avoid", () => {
  const buildPod = (nodeName: string, second: string, metadata = {}) => ({
    ...buildOwnedPod(CANARY_SET, nodeName, {
      metadata: { creationTimestamp: `2026-01-01T10:00:${second}Z`, ...metadata },
    }),
    spec: { nodeName },
  });

  test.each([
    ["is the oldest pod's", [buildPod('late', '30'), buildPod('early', '00')], 'early'],
    ['is unknown for pods that started together', [buildPod('first', '00'), buildPod('second', '01')], undefined],
    [
      "is not a deleted pod's",
      [buildPod('gone', '00', { deletionTimestamp: '2026-01-01T10:01:00Z' }), buildPod('live', '30')],
      'live',
    ],
  ])('%s', (_, pods, node) => {
    expect(observeVersions([STABLE, CANARY, CANARY_SET, ...pods]).canary?.nodeName).toBe(node);
  });
});
