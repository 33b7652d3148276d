import { expect, test } from 'vitest';
import { NO_WHOLE_RELEASE_PROGRESS } from '../../../../../src/base/model/whole-release.ts';
import { createWholeReleaseDriver } from '../../../../../src/releases/whole-release/run/driver.ts';
import { buildApplyChangeTask } from '../../../../../src/releases/whole-release/tasks/objects.ts';
import { listTasksForReleasePhase } from '../../../../../src/releases/whole-release/tasks/steps.ts';
import { runTasksUntilBlocked } from '../../../../../src/releases/whole-release/tasks/task.ts';
import { buildDeployment, FORBIDDEN, NOW, runTask, setUp, toRef, UNREACHABLE } from './fixtures.ts';

test.each([
  ['is saved as started before it runs', {}, true, [], { b: NOW }],
  ['keeps its first start time', { b: NOW - 7 }, true, [['b', 7]], { b: NOW - 7 }],
  ['does not run without the lock', { b: NOW }, false, [], { b: NOW }],
])('the first unfinished task %s', async (_, startTimes, hasLock, expectedRuns, expectedTimes) => {
  const runs: unknown[] = [];
  const tasks = ['a', 'b', 'c'].map((key) => ({
    key,
    needsCheckpoint: true as const,
    run: async (elapsedMs: number) => {
      runs.push([key, elapsedMs]);
      return { kind: 'waiting', why: key } as const;
    },
  }));
  const saved = { startTimes, finishedTasks: ['a'] };
  const { progress } = await runTasksUntilBlocked(setUp([]).context, tasks, saved, () => hasLock);
  expect([runs, progress]).toEqual([expectedRuns, { ...saved, startTimes: expectedTimes }]);
});

test.each([
  [5, 'done'],
  [6, 'unreachable'],
])('a write with %i conflicts is %s', async (count, outcome) => {
  const { context, cluster } = setUp([buildDeployment('web', ['app:1'])]);
  const conflict = { kind: 'conflict', message: 'changed' } as const;
  cluster.interfere((verb) => (verb === 'patch' && cluster.writes.length < count ? conflict : undefined));
  const task = buildApplyChangeTask(context, { ref: context.stable, action: 'restart', when: 'after' });
  expect(await runTask(task)).toBe(outcome);
});

test('all workloads are updated before any is awaited, and pruning comes last', () => {
  const ids = ['Deployment/a', 'StatefulSet/a', 'Deployment/a/other'];
  const updates = ids.map((id) => ({ ref: toRef(id), action: 'update', when: 'after' }) as const);
  const { context } = setUp([], {
    changes: [{ ref: toRef('Deployment/b'), action: 'delete', when: 'last' }, ...updates],
  });
  const updatingStables = ['Deployment/a', 'Deployment/b'].map(toRef);
  const tasks = listTasksForReleasePhase({ ...context, updatingStables }, 'finish', NO_WHOLE_RELEASE_PROGRESS, false);
  const verbs = tasks.map(({ key }) => key.split(' ')[0]).join(' ');
  expect(verbs).toBe('save-finish record update update update await await await delete complete');
});

test.each([
  ['prepare', FORBIDDEN, { kind: 'refused', code: 'forbidden', final: true }],
  ['promote', FORBIDDEN, { kind: 'done', advanced: { undoReason: { code: 'forbidden' } } }],
  ['finish', FORBIDDEN, { kind: 'done', advanced: { progress: { failure: { code: 'release-incomplete' } } } }],
  ['revert', FORBIDDEN, { advanced: { progress: { finishedTasks: ['revert Secret/shop/a'] } } }],
  ['clean-up', FORBIDDEN, { advanced: { progress: { finishedTasks: ['remove Secret/shop/a-copy'] } } }],
  ['clean-up', UNREACHABLE, { kind: 'failed', code: 'cluster-unreachable' }],
] as const)('in the step `%s`, the error %j gives %j', async (step, error, expected) => {
  const { context, cluster } = setUp([], {
    changes: [{ ref: toRef('Secret/a'), action: 'update', when: 'canary' }],
    configCopies: [{ kind: 'Secret', name: 'a', copy: 'a-copy' }],
  });
  cluster.interfere(() => error);
  const target = { wholeRelease: context.plan, namespace: 'shop', deployment: 'web', rolloutId: context.rolloutId };
  const rollout = { plan: { target, timings: {} }, phase: 'promoting', promotion: {} } as never;
  const options = { shouldContinue: () => true, log: context.log, members: [] };
  expect(await createWholeReleaseDriver(context.wholeRelease).advance(rollout, step, options)).toMatchObject(expected);
});
