import { expect, test } from 'vitest';
import type { PlannedMigration } from '../../../../../src/base/model/whole-release.ts';
import { ok } from '../../../../../src/base/util/units.ts';
import { MIGRATION_ANNOTATION } from '../../../../../src/releases/whole-release/objects/apply.ts';
import { readMigrationRunState } from '../../../../../src/releases/whole-release/tasks/job-state.ts';
import {
  buildAwaitEarlierHooksTask,
  buildMigrationCleanupTask,
  listMigrationTasks,
} from '../../../../../src/releases/whole-release/tasks/migrations.ts';
import { build, NOW, OURS, provideFiles, runTask, setUp, THEIRS, toRef } from './fixtures.ts';

const MIGRATION: PlannedMigration = {
  ref: toRef('Job/migrate'),
  index: 1,
  when: 'before',
  idempotencyKey: 'key',
  replaces: true,
  deleteOn: [],
};
const MARKS = {
  'this rollout': { ...OURS, [MIGRATION_ANNOTATION]: 'key' },
  'an earlier attempt': { ...THEIRS, [MIGRATION_ANNOTATION]: 'key' },
  'another release': { ...THEIRS, [MIGRATION_ANNOTATION]: 'other' },
};
const formatAgo = (ms: number) => new Date(NOW - ms).toISOString();
const buildEnd = (type: string, ageMs: number) => ({
  conditions: [{ type, status: 'True', lastTransitionTime: formatAgo(ageMs) }],
});
const STATUSES = {
  running: { active: 1 },
  podless: {},
  passed: buildEnd('Complete', 5_000),
  failed: buildEnd('Failed', 5_000),
  'just passed': buildEnd('Complete', 4_999),
};
const buildJob = (state: keyof typeof STATUSES, owner: keyof typeof MARKS) =>
  build(
    'Job/migrate',
    { annotations: MARKS[owner], creationTimestamp: formatAgo(31_000) },
    { status: STATUSES[state] },
  );
const buildSpec = (...names: string[]) => ({
  template: { spec: { containers: names.map((name) => ({ name: 'app', envFrom: [{ configMapRef: { name } }] })) } },
});
const MANIFEST = build('Job/migrate', {}, { spec: { ...buildSpec('plain', 'hook'), ttlSecondsAfterFinished: 0 } });
const FILES = provideFiles([], [build('Job/other'), MANIFEST]);

test.each([
  ['failed', 'this rollout', {}, 'done', []],
  ['passed', 'an earlier attempt', {}, 'done', []],
  ['running', 'an earlier attempt', {}, 'done', []],
  ['failed', 'an earlier attempt', {}, 'done', ['delete', 'create']],
  ['passed', 'another release', {}, 'done', ['delete', 'create']],
  ['podless', 'another release', {}, 'done', ['delete', 'create']],
  ['just passed', 'another release', {}, 'waiting', []],
  ['running', 'another release', {}, 'waiting', []],
  ['running', 'another release', { timeoutMs: 99_999 }, 'migration-failed', []],
  ['passed', 'another release', { index: 2 }, 'release-incomplete', []],
  ['passed', 'another release', { replaces: false, deleteOn: ['failed'] }, 'migration-failed', []],
  ['failed', 'another release', { replaces: false, deleteOn: ['failed'] }, 'done', ['delete', 'create']],
] as const)(
  'after a %s Job of %s, a start with %j gives %s and writes %j',
  async (state, owner, fields, ...expected) => {
    const { context, listVerbs } = setUp([buildJob(state, owner)], {}, FILES);
    const [start] = listMigrationTasks(context, { ...MIGRATION, ...fields });
    expect([await runTask(start, 99_999), listVerbs()]).toEqual(expected);
  },
);

test.each([
  ['passed', 'this rollout', {}, 0, 'done'],
  ['passed', 'another release', {}, 0, 'migration-failed'],
  ['passed', 'this rollout', { ref: toRef('Job/deleted') }, 0, 'migration-failed'],
  ['failed', 'this rollout', {}, 0, 'migration-failed'],
  ['running', 'this rollout', {}, 900_000, 'waiting'],
  ['running', 'this rollout', { timeoutMs: 200_000 }, 199_999, 'waiting'],
  ['running', 'this rollout', { timeoutMs: 200_000 }, 200_000, 'migration-failed'],
  ['podless', 'this rollout', {}, 99_999, 'waiting'],
  ['podless', 'this rollout', {}, 100_000, 'migration-failed'],
] as const)('polling a %s Job of %s with %j after %i ms gives %s', async (state, owner, fields, elapsedMs, outcome) => {
  const [, wait] = listMigrationTasks(setUp([buildJob(state, owner)]).context, { ...MIGRATION, ...fields });
  expect(await runTask(wait, elapsedMs)).toBe(outcome);
});

test.each([
  ['passed', 'this rollout', { deleteOn: ['succeeded'] }, {}, ['delete']],
  ['failed', 'this rollout', { deleteOn: ['succeeded'] }, {}, []],
  ['passed', 'another release', { deleteOn: ['succeeded'], ttlSeconds: 0 }, {}, []],
  ['passed', 'this rollout', { ttlSeconds: 0 }, {}, ['patch']],
  ['passed', 'this rollout', {}, { isDeployedByOtherTool: true }, ['delete']],
  ['failed', 'this rollout', {}, { isDeployedByOtherTool: true }, []],
] as const)('cleaning up a %s Job of %s with %j and %j writes %j', async (state, owner, fields, plan, verbs) => {
  const { context, listVerbs } = setUp([buildJob(state, owner)], plan);
  await runTask(buildMigrationCleanupTask(context, { ...MIGRATION, ...fields }, 'clean-up', true));
  expect(listVerbs()).toEqual(verbs);
});

test.each([
  ['apply', 'before', ['plain-copy', 'hook-copy']],
  ['helm', 'before', ['plain', 'hook-copy']],
  ['apply', 'after', ['plain', 'hook']],
] as const)('with `%s`, a Job %s the canary reads %j and has no TTL', async (via, when, names) => {
  const configCopies = [
    { kind: 'ConfigMap', name: 'plain', copy: 'plain-copy' },
    { kind: 'ConfigMap', name: 'hook', copy: 'hook-copy', isHook: true },
  ] as const;
  const { context, get } = setUp([], { via, configCopies }, FILES);
  await runTask(listMigrationTasks(context, { ...MIGRATION, when })[0]);
  expect(get('Job/migrate')?.['spec']).toEqual(buildSpec(...names));
});

test.each([
  ['running', 999, 'waiting'],
  ['running', 1_000, 'migration-failed'],
  ['failed', 0, 'done'],
] as const)('before Helm replaces a %s hook, waiting for %i of 1,000 ms gives %s', async (state, ms, outcome) => {
  const hooks = [build('Job/other'), MANIFEST].map((object) => ({ object }));
  const session = { loadSource: async () => ok({ digest: 'new', chart: { hooks } }) };
  const { context } = setUp([buildJob(state, 'another release')], {}, session);
  expect(await runTask(buildAwaitEarlierHooksTask(context, 1_000), ms)).toBe(outcome);
});

test.each([
  ['PersistentVolumeClaim/a', {}, 'done'],
  ['ConfigMap/a', { annotations: MARKS['an earlier attempt'] }, 'done'],
  ['Job/a', { annotations: MARKS['this rollout'], deletionTimestamp: formatAgo(0) }, 'waiting'],
])('starting the existing hook %s with %j gives %s and writes nothing', async (id, metadata, outcome) => {
  const { context, listVerbs } = setUp([build(id, metadata)], {}, provideFiles([], [MANIFEST, build(id)]));
  const [start] = listMigrationTasks(context, { ...MIGRATION, ref: toRef(id) });
  expect([await runTask(start), listVerbs()]).toEqual([outcome, []]);
});

const STUCK = { phase: 'Pending', conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }] };
test.each([
  ['is stuck too', false, STUCK],
  ['is new', true, { phase: 'Pending' }],
  ['runs', true, { phase: 'Running' }],
  ['runs an init container', true, { ...STUCK, initContainerStatuses: [{}, { state: { running: {} } }] }],
  ['restarts an init container', true, { ...STUCK, initContainerStatuses: [{}, { restartCount: 1 }] }],
])("if a Job's first pod is stuck and its second %s, `isRunning` is %s", async (_, isRunning, second) => {
  const labels = { 'job-name': 'migrate' };
  const { context } = setUp([STUCK, second].map((status, index) => build(`Pod/p${index}`, { labels }, { status })));
  const state = await readMigrationRunState(context.wholeRelease, buildJob('running', 'this rollout'));
  expect(state.isRunning).toBe(isRunning);
});
