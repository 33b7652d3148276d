import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { findPermanentStartFailure } from '../../../../src/base/kube/pod-start.ts';
import { describeWhyPodIsPending } from '../../../../src/base/kube/pod-trouble.ts';

const buildWaitingPod = (reason: string, message = '', extraStatus: object = {}): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'web-1' },
  status: { containerStatuses: [{ name: 'web', state: { waiting: { reason, message } }, ...extraStatus }] },
});
const READY_POD: KubeObject = { ...buildWaitingPod(''), status: { conditions: [{ type: 'Ready', status: 'True' }] } };

test.each([
  [
    'ErrImagePull',
    'rpc error: code = NotFound desc = failed to resolve reference "r/web:9": r/web:9: not found',
    'does not exist: push it first',
  ],
  ['ImagePullBackOff', 'Back-off pulling image "r/web:9": ErrImagePull: manifest unknown', 'does not exist: push it'],
  [
    'ErrImagePull',
    'pull access denied, repository does not exist or may require authorization',
    'does not exist, or the nodes are not authorized to pull it',
  ],
  ['ErrImagePull', 'failed to authorize: 401 Unauthorized', 'cannot be pulled'],
  ['InvalidImageName', 'invalid reference format', 'is not a valid image name'],
])("treats a pod's start failure as permanent: %s, %s", (reason, message, expectedText) => {
  expect(findPermanentStartFailure([READY_POD, buildWaitingPod(reason, message, { image: 'r/web:9' })])).toContain(
    `container web: r/web:9 ${expectedText}`,
  );
});

test.each([
  ['ImagePullBackOff', 'Back-off pulling image "r/web:9"'],
  ['ErrImagePull', 'toomanyrequests: You have reached your unauthenticated pull rate limit; access denied'],
  ['ErrImagePull', 'dial tcp: lookup registry.example on 10.0.0.10:53: host not found'],
  ['ContainerCreating', ''],
  ['CreateContainerConfigError', 'secret "web" not found'],
])("treats a pod's start failure as temporary: %s, %s", (reason, message) => {
  expect(findPermanentStartFailure([buildWaitingPod(reason, message)])).toBeNull();
});

test('treats CrashLoopBackOff as permanent after four restarts, unless another pod is ready', () => {
  const buildCrashingPod = (restartCount: number): KubeObject =>
    buildWaitingPod('CrashLoopBackOff', 'back-off', { restartCount, lastState: { terminated: { exitCode: 137 } } });

  expect(findPermanentStartFailure([buildCrashingPod(3)])).toBeNull();
  expect(findPermanentStartFailure([buildCrashingPod(4), READY_POD])).toBeNull();
  expect(findPermanentStartFailure([buildCrashingPod(4)])).toBe(
    'container web: CrashLoopBackOff: crashed 5 times, last exit code 137',
  );
});

test('ignores the start failure of a terminating pod', () => {
  const terminatingPod = buildWaitingPod('InvalidImageName');

  expect(
    findPermanentStartFailure([
      { ...terminatingPod, metadata: { name: 'web-1', deletionTimestamp: '2026-01-01T00:00:00Z' } },
    ]),
  ).toBeNull();
});

const wrapPullError = (code: string, answer: string): string =>
  `Back-off pulling image "r/web:9": ErrImagePull: rpc error: code = ${code} desc = failed to pull and unpack image "r/web:9": failed to resolve reference "r/web:9": ${answer}`;

test.each([
  ['NotFound', 'r/web:9: not found', 'not found', true],
  ['NotFound', 'no match for platform', 'no match for platform', true],
  ['Unknown', 'failed to authorize: 401 Unauthorized', 'failed to authorize: 401 Unauthorized', true],
  ['Unknown', 'dial tcp: i/o timeout', 'dial tcp: i/o timeout', false],
])("shows only the registry's answer, but classifies the whole error: %s, %s", (code, answer, shown, isFinal) => {
  const pods = [buildWaitingPod('ImagePullBackOff', wrapPullError(code, answer), { image: 'r/web:9' })];

  expect(describeWhyPodIsPending(pods)).toBe(`ImagePullBackOff: ${shown} (image r/web:9)`);
  expect(findPermanentStartFailure(pods)).toEqual(
    isFinal ? expect.stringContaining(`(ImagePullBackOff: ${shown})`) : null,
  );
});
