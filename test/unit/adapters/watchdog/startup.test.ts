import { expect, test } from 'vitest';
import { evaluateStartup } from '../../../../src/adapters/watchdog/startup.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { buildRouteWatchdogOrders } from './orders.ts';

const { plan } = buildRouteWatchdogOrders();

const buildPodWithStatus = (status: object): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'pod' },
  status,
});
const buildPodInContainerState = (state: object): KubeObject =>
  buildPodWithStatus({ containerStatuses: [{ name: 'watchdog', image: 'kubectl', state }] });
const RUNNING_POD = buildPodInContainerState({ running: {} });

const AFTER_TWO_MINUTES = { now: 120_000, timeoutMs: 300_000 };

const evaluateUnreadyJob = (pods: readonly KubeObject[], log = '') =>
  evaluateStartup(plan, { kind: 'unready' }, { pods, log }, AFTER_TWO_MINUTES);
const matchStartupFailure = (text: string) => ({
  kind: 'failed',
  code: 'watchdog-not-ready',
  reason: expect.stringContaining(text),
});
const matchPendingStartup = (text: string) => ({ kind: 'pending', waitingFor: expect.stringContaining(text) });

test('the watchdog counts as started once its pod is ready, even if the Job has no ready count', () => {
  expect(evaluateUnreadyJob([buildPodWithStatus({ conditions: [{ type: 'Ready', status: 'True' }] })])).toEqual({
    kind: 'done',
  });
});

test('the watchdog’s startup fails immediately if its Role is missing', () => {
  const log = 'Error from server (Forbidden): leases.coordination.k8s.io "canary-rollout-checkout" is forbidden\n';

  expect(evaluateUnreadyJob([RUNNING_POD], log)).toEqual(matchStartupFailure('RoleBinding'));
});

test('the watchdog’s startup fails before its timeout if its image does not exist', () => {
  const pod = buildPodInContainerState({ waiting: { reason: 'ErrImagePull', message: 'manifest unknown' } });

  expect(evaluateUnreadyJob([pod])).toEqual(matchStartupFailure('kubectl does not exist'));
});

test('the watchdog’s startup fails immediately if its Job failed', () => {
  const health = { kind: 'dead', reason: 'BackoffLimitExceeded' } as const;

  expect(evaluateStartup(plan, health, { pods: [], log: '' }, AFTER_TWO_MINUTES)).toEqual(
    matchStartupFailure('BackoffLimitExceeded'),
  );
});

test("waits for a watchdog that cannot reach the API server, and shows kubectl's last error", () => {
  expect(evaluateUnreadyJob([RUNNING_POD], 'first\nUnable to connect to the server\n')).toEqual(
    matchPendingStartup('Unable to connect to the server'),
  );
});

test('explains the wait by the pod’s state if the watchdog has no log', () => {
  const unscheduled = buildPodWithStatus({
    conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }],
  });

  expect(evaluateUnreadyJob([unscheduled])).toEqual(matchPendingStartup('Unschedulable'));
  expect(evaluateUnreadyJob([RUNNING_POD])).toEqual(matchPendingStartup('its pod is not ready'));
  expect(evaluateUnreadyJob([])).toEqual(matchPendingStartup(`ServiceAccount ${plan.watchdog?.serviceAccount}`));
});
