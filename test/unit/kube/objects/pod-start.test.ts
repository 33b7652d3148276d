import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../src/kube/objects/objects.ts';
import { findPermanentStartFailure } from '../../../../src/kube/objects/pod-start.ts';

const pod = (reason: string, message = '', more: object = {}): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'web-1' },
  status: { containerStatuses: [{ name: 'web', state: { waiting: { reason, message } }, ...more }] },
});
const READY: KubeObject = { ...pod(''), status: { conditions: [{ type: 'Ready', status: 'True' }] } };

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
])('%s: %s cannot heal', (reason, message, words) => {
  expect(findPermanentStartFailure([READY, pod(reason, message, { image: 'r/web:9' })])).toContain(
    `container web: r/web:9 ${words}`,
  );
});

test.each([
  ['ImagePullBackOff', 'Back-off pulling image "r/web:9"'],
  ['ErrImagePull', 'toomanyrequests: You have reached your unauthenticated pull rate limit; access denied'],
  ['ErrImagePull', 'dial tcp: lookup registry.example on 10.0.0.10:53: host not found'],
  ['ContainerCreating', ''],
  ['CreateContainerConfigError', 'secret "web" not found'],
])('%s: %s may heal', (reason, message) => {
  expect(findPermanentStartFailure([pod(reason, message)])).toBeNull();
});

test('a crash loop is given a few restarts, and goes on while another pod is ready', () => {
  const crash = (restartCount: number): KubeObject =>
    pod('CrashLoopBackOff', 'back-off', { restartCount, lastState: { terminated: { exitCode: 137 } } });

  expect(findPermanentStartFailure([crash(3)])).toBeNull();
  expect(findPermanentStartFailure([crash(4), READY])).toBeNull();
  expect(findPermanentStartFailure([crash(4)])).toBe(
    'container web: CrashLoopBackOff: exited 5 times, last exit code 137',
  );
});

test('pods that are on their way out say nothing', () => {
  const leaving = pod('InvalidImageName');

  expect(
    findPermanentStartFailure([{ ...leaving, metadata: { name: 'web-1', deletionTimestamp: '2026-01-01T00:00:00Z' } }]),
  ).toBeNull();
});
