import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../src/kube/objects/objects.ts';
import { evaluateWatchdogStartup } from '../../../../src/rollout/watchdog/index.ts';
import { orders } from './orders.ts';

const { plan } = orders();

const podWith = (status: object): KubeObject => ({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'pod' }, status });
const inState = (state: object): KubeObject =>
  podWith({ containerStatuses: [{ name: 'watchdog', image: 'kubectl', state }] });
const RUNNING = inState({ running: {} });

const unready = (pods: readonly KubeObject[], log = '') =>
  evaluateWatchdogStartup(plan, { kind: 'unready' }, { pods, log });
const failure = (text: string) => ({
  kind: 'failed',
  code: 'watchdog-not-ready',
  reason: expect.stringContaining(text),
});
const waiting = (text: string) => ({ kind: 'pending', waitingFor: expect.stringContaining(text) });

test('a ready pod has read the Lease, also where the Job does not count ready pods', () => {
  expect(unready([podWith({ conditions: [{ type: 'Ready', status: 'True' }] })])).toEqual({ kind: 'done' });
});

test('a missing Role fails at once', () => {
  const log = 'Error from server (Forbidden): leases.coordination.k8s.io "canary-rollout-checkout" is forbidden\n';

  expect(unready([RUNNING], log)).toEqual(failure('RoleBinding'));
});

test('an image that does not exist fails at once', () => {
  const pod = inState({ waiting: { reason: 'ErrImagePull', message: 'manifest unknown' } });

  expect(unready([pod])).toEqual(failure('kubectl does not exist'));
});

test('a Job that failed fails at once', () => {
  const health = { kind: 'dead', reason: 'BackoffLimitExceeded' } as const;

  expect(evaluateWatchdogStartup(plan, health, { pods: [], log: '' })).toEqual(failure('BackoffLimitExceeded'));
});

test("an unreachable API server is waited for, with kubectl's last error", () => {
  expect(unready([RUNNING], 'first\nUnable to connect to the server\n')).toEqual(
    waiting('Unable to connect to the server'),
  );
});

test('without a log, the state of the pod is the cause', () => {
  const unscheduled = podWith({ conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }] });

  expect(unready([unscheduled])).toEqual(waiting('Unschedulable'));
  expect(unready([RUNNING])).toEqual(waiting('its pod is not ready'));
  expect(unready([])).toEqual(waiting(`ServiceAccount ${plan.watchdog?.serviceAccount}`));
});
