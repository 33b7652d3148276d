import { describe, expect, test } from 'vitest';
import { parseDeployment } from '../../../../src/base/kube/deployment.ts';
import { describeJobDisruption } from '../../../../src/base/kube/job-outcome.ts';
import { canUpdateEndWithoutLastPods, findVersionTrouble } from '../../../../src/base/kube/mostly-ready.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { findPermanentStartFailure } from '../../../../src/base/kube/pod-start.ts';
import { describeLossOfPods, listPodTroubles } from '../../../../src/base/kube/pod-trouble.ts';

const at = (seconds: number) => new Date(seconds * 1_000).toISOString();
const buildPod = (status: object, metadata = {}): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'web-1', uid: 'uid-1', creationTimestamp: at(0), ...metadata },
  spec: { containers: [{ name: 'web', image: 'r/web:2' }] },
  status,
});
const inState = (state: object) => ({ containerStatuses: [{ name: 'web', image: 'r/web:2', state }] });
const waitingFor = (reason: string, message?: string) => inState({ waiting: { reason, message } });
const unreadySince = (seconds: number) => ({
  ...inState({ running: { startedAt: at(5) } }),
  conditions: [{ type: 'Ready', status: 'False', reason: 'ContainersNotReady', lastTransitionTime: at(seconds) }],
});
const withReadyContainers = (reason?: string, unreadyAt = 60, restartCount = 0) => ({
  containerStatuses: [{ name: 'web', ready: true, restartCount, state: { running: { startedAt: at(5) } } }],
  phase: 'Running',
  conditions: [
    { type: 'ContainersReady', status: 'True' },
    { type: 'Ready', status: 'False', reason, lastTransitionTime: at(unreadyAt) },
  ],
});
const buildWarning = (reason: string, message: string, seconds = 0, uid = 'uid-1'): KubeObject => ({
  ...{ apiVersion: 'v1', kind: 'Event', metadata: { name: 'event' } },
  ...{ involvedObject: { uid }, reason, message, lastTimestamp: at(seconds) },
});
const KILLED = inState({ terminated: { exitCode: 137 } });
const evictedByNode = (message: string) => ({ ...KILLED, phase: 'Failed', reason: 'Evicted', message });
const DELETED_POD = buildPod(KILLED, { deletionTimestamp: at(60) });

test.each<[string, string | null, object]>([
  ['has exited', 'version', KILLED],
  ['lacks a Secret', 'version', waitingFor('CreateContainerConfigError', 'secret "web" not found')],
  ['has a mistyped tag', 'version', waitingFor('ErrImagePull', 'manifest unknown')],
  ['fails its readiness probe after serving', 'version', unreadySince(60)],
  ['fails a readiness gate', 'version', withReadyContainers('ReadinessGatesNotReady')],
  ['waits for its readiness gate after a crash', 'version', withReadyContainers('ReadinessGatesNotReady', 3, 1)],
  ['filled its emptyDir', 'version', evictedByNode('Usage of EmptyDir volume "tmp" exceeds the limit "1Gi". ')],
  ['still waits for its readiness gate', null, withReadyContainers('ReadinessGatesNotReady', 0)],
  ['has not been ready yet', null, unreadySince(0)],
  ['is on a node under pressure', 'cluster', evictedByNode('The node had condition: [DiskPressure]. ')],
  ['is on a lost node', 'cluster', withReadyContainers()],
  ['was preempted', 'cluster', { ...KILLED, conditions: [{ type: 'DisruptionTarget', status: 'True' }] }],
  ['has no node', 'cluster', { conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }] }],
  ['is rate-limited by the registry', 'cluster', waitingFor('ErrImagePull', 'toomanyrequests')],
  ['is still being created', 'cluster', waitingFor('ContainerCreating')],
])('the blame for a pod that %s is %s', (_, blame, status) => {
  expect(listPodTroubles([buildPod(status)])[0]?.blame).toBe(blame);
});

test('a denied pull is the fault of the cluster if another pod runs the image', () => {
  const ready = buildPod({ conditions: [{ type: 'Ready', status: 'True' }] });

  expect(listPodTroubles([ready, buildPod(waitingFor('ErrImagePull', '401 Unauthorized'))])).toMatchObject([
    { blame: 'cluster' },
  ]);
});

test("an eviction does not excuse another pod's crash", () => {
  expect(describeLossOfPods([DELETED_POD, buildPod(unreadySince(0))])).not.toBeNull();
  expect(describeLossOfPods([DELETED_POD, buildPod(KILLED)])).toBeNull();
});

describe('warning Events', () => {
  test("a stuck pod is explained by its own last Event that cannot quote the app's output", () => {
    const warnings = [
      buildWarning('FailedMount', 'no volume', 2),
      buildWarning('FailedAttachVolume', 'attached elsewhere', 1),
      buildWarning('FailedPostStartHook', 'password=hunter2', 3),
      buildWarning('FailedCreatePodSandBox', 'no address', 4, 'uid-2'),
    ];

    expect(listPodTroubles([buildPod(waitingFor('ContainerCreating'))], warnings)).toMatchObject([
      { blame: 'cluster', pendingCause: 'FailedMount: no volume' },
    ]);
  });

  test.each([
    [45, false],
    [85, true],
  ])('after 95s, an image whose last pull failed at %is is given up: %s', (seconds, isFinal) => {
    const pod = buildPod(waitingFor('ImagePullBackOff', 'Back-off pulling image "r/web:2"'));
    const warnings = [
      buildWarning('Failed', 'Failed to pull image "r/web:2": not found', seconds),
      buildWarning('Failed', 'Error: ImagePullBackOff', 94),
    ];

    expect(findPermanentStartFailure([pod], { now: 95_000, timeoutMs: 300_000, warnings }) !== null).toBe(isFinal);
  });
});

test.each<[string, boolean, string, string, KubeObject[]]>([
  ['was deleted', true, 'Never', 'BackoffLimitExceeded', [DELETED_POD]],
  ['is gone', true, 'Never', 'BackoffLimitExceeded', []],
  ['failed after an eviction', false, 'Never', 'BackoffLimitExceeded', [DELETED_POD, buildPod(KILLED)]],
  ['was deleted at its deadline', false, 'Never', 'DeadlineExceeded', [DELETED_POD]],
  ['was deleted after its restarts', false, 'OnFailure', 'BackoffLimitExceeded', []],
])('a failed Job whose pod %s counts as disrupted: %s', (_, isDisrupted, restartPolicy, reason, pods) => {
  const job = {
    ...{ apiVersion: 'batch/v1', kind: 'Job', metadata: { name: 'migrate' } },
    spec: { template: { spec: { restartPolicy } } },
    status: { conditions: [{ type: 'Failed', status: 'True', reason }] },
  };

  expect(describeJobDisruption(job, pods) !== null).toBe(isDisrupted);
});

test('the second pod that is evicted for its memory use is the fault of the version', () => {
  const pod = buildPod(
    evictedByNode('The node was low on resource: memory. Container web was using 3Gi, request is 0'),
  );

  expect(describeLossOfPods([pod])).not.toBeNull();
  expect(describeLossOfPods([pod, pod])).toBeNull();
});

test('a volume whose Secret does not exist is the fault of the version', () => {
  const warning = buildWarning('FailedMount', 'MountVolume.SetUp failed for volume "tls" : secret "tls" not found');

  expect(listPodTroubles([buildPod(waitingFor('ContainerCreating'))], [warning])).toMatchObject([{ blame: 'version' }]);
});

describe('an update with 7 of 8 pods ready', () => {
  const WAIT = { now: 100_000, timeoutMs: 300_000 };
  const FULL_DISK = evictedByNode('Usage of EmptyDir volume "tmp" exceeds the limit "1Gi". ');
  const LEAKING = evictedByNode('The node was low on resource: memory. Container web was using 3Gi');
  const podOf = (uid: string, status: object) => buildPod(status, { ownerReferences: [{ uid, controller: true }] });
  const unscheduled = podOf('new', { conditions: [{ type: 'PodScheduled', status: 'False' }] });
  const canEnd = (pods: KubeObject[], conditions: object[] = []) => {
    const status = { replicas: 8, updatedReplicas: 8, readyReplicas: 7, availableReplicas: 7, conditions };
    const deployment = parseDeployment({ ...buildPod(status), spec: { replicas: 8 } });
    return canUpdateEndWithoutLastPods(deployment, [unscheduled, ...pods], WAIT);
  };

  test.each<[string, boolean, KubeObject[]]>([
    ['a new pod is starting', true, [podOf('new', unreadySince(0))]],
    ['an old pod once filled its disk', true, [podOf('old', FULL_DISK)]],
    ['a new pod filled its disk', false, [podOf('new', FULL_DISK)]],
    ['two new pods were evicted for their memory', false, [podOf('new', LEAKING), podOf('new', LEAKING)]],
    ['a new pod has lost its readiness', false, [podOf('new', unreadySince(60))]],
  ])('can end if %s: %s', (_, expected, pods) => {
    expect(canEnd(pods)).toBe(expected);
  });

  test('cannot end if a quota rejects the last pod', () => {
    expect(canEnd([], [{ type: 'ReplicaFailure', status: 'True', message: 'exceeded quota' }])).toBe(false);
  });

  test('names the pod that fails its probe, and not the one without a node', () => {
    const failing = podOf('new', unreadySince(60));

    expect(findVersionTrouble([unscheduled, failing], WAIT)?.pod).toBe(failing);
  });
});
