import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { findStartFailureReason } from '../../../../src/base/model/pod-health.ts';
import type { Json } from '../../../../src/base/util/units.ts';

const buildObjectWithStatus = (kind: string, status: Json): KubeObject => ({
  apiVersion: 'v1',
  kind,
  metadata: { name: 'checkout-canary', namespace: 'shop' },
  status,
});
const buildContainerStatus = (state: Json, lastState: Json = {}): Json => ({
  containerStatuses: [{ name: 'app', ready: false, state, lastState }],
});

test.each<readonly [string, Json, string | null]>([
  ['is being created', buildContainerStatus({ waiting: { reason: 'ContainerCreating' } }), null],
  ['runs and is not ready yet', buildContainerStatus({ running: {} }), null],
  ['cannot pull its image', buildContainerStatus({ waiting: { reason: 'ErrImagePull' } }), 'ImagePullBackOff'],
  ['has exited', buildContainerStatus({ terminated: { exitCode: 1 } }), 'CrashLoopBackOff'],
  [
    'runs again after a crash',
    buildContainerStatus({ running: {} }, { terminated: { exitCode: 1 } }),
    'CrashLoopBackOff',
  ],
  [
    'has no node',
    { conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }] },
    'Unschedulable',
  ],
])('finds the start failure reason, if any, of a pod that %s', (_what, status, reason) => {
  expect(findStartFailureReason(null, [buildObjectWithStatus('Pod', status)])).toBe(reason);
});

test('reports pods that a quota rejects as a `ReplicaFailure` of the Deployment', () => {
  const deployment = buildObjectWithStatus('Deployment', { conditions: [{ type: 'ReplicaFailure', status: 'True' }] });

  expect(findStartFailureReason(deployment, [])).toBe('ReplicaFailure');
});
