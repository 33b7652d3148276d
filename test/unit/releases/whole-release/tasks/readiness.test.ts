import { expect, test } from 'vitest';
import { buildAwaitReadyTask } from '../../../../../src/releases/whole-release/tasks/readiness.ts';
import type { TaskContext } from '../../../../../src/releases/whole-release/tasks/task.ts';
import { build, buildTemplate, runTask, setUp, toRef } from './fixtures.ts';

const labels = { app: 'worker' };
const SPEC = { selector: { matchLabels: labels }, template: buildTemplate('app:20', 'proxy:1') };
const poll = (context: TaskContext, elapsedMs: number, kind = 'Deployment') =>
  runTask(buildAwaitReadyTask(context, toRef(`${kind}/worker`), 'canary-not-ready'), elapsedMs);

test.each([
  ['Deployment', { spec: { replicas: 3 } }, 300_000],
  ['StatefulSet', { spec: { replicas: 2 } }, 200_000],
  ['DaemonSet', { status: { desiredNumberScheduled: 4 } }, 400_000],
  ['Deployment', { spec: { replicas: 0 } }, 100_000],
])('a %s with %j gets `ready-timeout` for each pod, %i ms in all', async (kind, fields, limitMs) => {
  const { context } = setUp([build(`${kind}/worker`, {}, fields)]);
  expect(await poll(context, limitMs - 1, kind)).toBe('waiting');
  expect(await poll(context, limitMs, kind)).toBe('canary-not-ready');
});

test.each([
  ['app:20', {}, 59_999, 'waiting'],
  ['app:20', {}, 60_000, 'canary-not-ready'],
  ['app:2', {}, 60_000, 'waiting'],
  ['app:20', { deletionTimestamp: '2026-03-01T09:00:00Z' }, 60_000, 'waiting'],
  ['app:20', { labels: { app: 'other' } }, 60_000, 'waiting'],
  ['app:20', { namespace: 'other' }, 60_000, 'waiting'],
])('in an update to app:20, a broken pod of %s with %j after %i ms gives %s', async (image, metadata, ms, outcome) => {
  const containerStatuses = [{ name: 'c0', state: { waiting: { reason: 'InvalidImageName' } } }];
  const fields = { spec: buildTemplate(image, 'proxy:1').spec, status: { phase: 'Pending', containerStatuses } };
  const pod = build('Pod/a', { labels, ...metadata }, fields);
  expect(await poll(setUp([build('Deployment/worker', {}, { spec: SPEC }), pod]).context, ms)).toBe(outcome);
});

test.each([
  [{ replicas: 1, updatedReplicas: 1, availableReplicas: 1 }, 'done'],
  [{ conditions: [{ type: 'Progressing', status: 'False', reason: 'ProgressDeadlineExceeded' }] }, 'canary-not-ready'],
])('the status %j gives %s at once', async (status, outcome) => {
  const worker = build('Deployment/worker', {}, { spec: SPEC, status: { observedGeneration: 1, ...status } });
  expect(await poll(setUp([worker]).context, 0)).toBe(outcome);
});

test('a workload that was deleted fails at once', async () => {
  expect(await poll(setUp([]).context, 0)).toBe('canary-not-ready');
});
