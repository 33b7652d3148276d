import { expect, test } from 'vitest';
import type { KubeObject } from '../../../src/kube/objects/objects.ts';
import { findStartFailureReason } from '../../../src/model/pod-health.ts';
import type { Json } from '../../../src/util/units.ts';

const withStatus = (kind: string, status: Json): KubeObject => ({
  apiVersion: 'v1',
  kind,
  metadata: { name: 'checkout-canary', namespace: 'shop' },
  status,
});
const container = (state: Json, lastState: Json = {}): Json => ({
  containerStatuses: [{ name: 'app', ready: false, state, lastState }],
});

test.each<readonly [string, Json, string | null]>([
  ['is being created', container({ waiting: { reason: 'ContainerCreating' } }), null],
  ['runs and is not ready yet', container({ running: {} }), null],
  ['cannot pull its image', container({ waiting: { reason: 'ErrImagePull' } }), 'ImagePullBackOff'],
  ['has exited', container({ terminated: { exitCode: 1 } }), 'CrashLoopBackOff'],
  ['runs again after a crash', container({ running: {} }, { terminated: { exitCode: 1 } }), 'CrashLoopBackOff'],
  [
    'has no node',
    { conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }] },
    'Unschedulable',
  ],
])('the start failure of a pod that %s', (_what, status, reason) => {
  expect(findStartFailureReason(null, [withStatus('Pod', status)])).toBe(reason);
});

test('pods that a quota rejects are a start failure of the Deployment', () => {
  const deployment = withStatus('Deployment', { conditions: [{ type: 'ReplicaFailure', status: 'True' }] });

  expect(findStartFailureReason(deployment, [])).toBe('ReplicaFailure');
});
