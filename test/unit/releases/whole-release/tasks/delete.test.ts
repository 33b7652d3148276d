import { expect, test } from 'vitest';
import { MANAGED_BY_LABEL, MANAGED_BY_VALUE } from '../../../../../src/base/kube/managed.ts';
import { type KubeObject, LAST_APPLIED_ANNOTATION } from '../../../../../src/base/kube/objects.ts';
import type { ObjectRef } from '../../../../../src/base/kube/refs.ts';
import { asRecord } from '../../../../../src/base/util/shape.ts';
import { ok } from '../../../../../src/base/util/units.ts';
import { listSaveReplacedObjectsTasks } from '../../../../../src/releases/whole-release/rollback/save.ts';
import { buildDeleteTemporaryConfigTask } from '../../../../../src/releases/whole-release/tasks/config-copies.ts';
import { deleteObjectIfSafe } from '../../../../../src/releases/whole-release/tasks/delete.ts';
import { listDeleteFailedUpgradeObjectTasks } from '../../../../../src/releases/whole-release/tasks/failed-upgrades.ts';
import { buildDeleteNewHookTask } from '../../../../../src/releases/whole-release/tasks/hooks.ts';
import { buildApplyChangeTask } from '../../../../../src/releases/whole-release/tasks/objects.ts';
import { listUndoEarlyWritesTasks } from '../../../../../src/releases/whole-release/tasks/rejection.ts';
import type { TaskContext } from '../../../../../src/releases/whole-release/tasks/task.ts';
import {
  build,
  buildDeployment,
  FORBIDDEN,
  HELM_PLAN,
  OURS,
  planMember,
  provideFiles,
  runTask,
  setUp,
  THEIRS,
  toRef,
  UNREACHABLE,
} from './fixtures.ts';

const buildOwned = (id: string, ...owners: string[]) =>
  build(id, { uid: id, ownerReferences: owners.map((uid) => ({ ...toRef(uid), uid })) });
const CLAIM = 'PersistentVolumeClaim/data';
const DELETING = { deletionTimestamp: '2026-03-01T09:00:00Z' };
const MANAGED = { [MANAGED_BY_LABEL]: MANAGED_BY_VALUE };
const APP_DATA = { managedFields: [{ manager: 'app', fieldsV1: { 'f:data': {} } }] };

test.each([
  ['keeps', ['Database/other', 'Database/db']],
  ['keeps', ['StatefulSet/gone', 'StatefulSet/other', 'StatefulSet/db']],
  ['keeps', ['Unserved/db']],
  ['keeps', ['StatefulSet/forbidden']],
  ['keeps', ['StatefulSet/cycle']],
  ['deletes', ['StatefulSet/gone', 'StatefulSet/other']],
  ['deletes', ['Pod/db']],
])('%s a database if the owners of one of two claims are %j', async (outcome, owners) => {
  const { context, cluster, get } = setUp([
    buildOwned('Database/db'),
    buildOwned('Pod/db', 'Database/db'),
    buildOwned('StatefulSet/db', 'Database/db'),
    buildOwned('StatefulSet/other', 'Database/other'),
    buildOwned('StatefulSet/cycle', 'StatefulSet/cycle'),
    buildOwned('PersistentVolumeClaim/unowned'),
    buildOwned(CLAIM, ...owners),
  ]);
  cluster.interfere((_, ref) => ('name' in ref && ref.name === 'forbidden' ? FORBIDDEN : undefined));
  await deleteObjectIfSafe(context, { ref: toRef('Database/db'), shouldDelete: () => true, logVerb: null });
  expect(get('Database/db') ? 'keeps' : 'deletes').toBe(outcome);
});

const buildRetention = (whenDeleted: string) => ({
  spec: { volumeClaimTemplates: [{}], persistentVolumeClaimRetentionPolicy: { whenDeleted } },
});
test.each([
  ['Database/a', {}, {}, []],
  ['StatefulSet/a', {}, buildRetention('Delete'), []],
  ['StatefulSet/a', {}, buildRetention('Retain'), ['Background']],
  ['Service/a', { annotations: { 'helm.sh/resource-policy': 'keep' } }, {}, []],
  ['Service/a', DELETING, {}, []],
  ['Pod/a', {}, { status: { phase: 'Running' } }, []],
  ['Pod/a', {}, { status: { phase: 'Failed' } }, ['Background']],
  ['CronJob/a', {}, { status: { active: [{}] } }, ['Orphan']],
  ['CronJob/a', {}, {}, ['Background']],
])('if claims cannot be listed, %s with %j and %j gets the deletions %j', async (id, metadata, fields, policies) => {
  const { context, cluster } = setUp([build(id, metadata, fields)]);
  cluster.interfere((verb) => (verb === 'list' ? FORBIDDEN : undefined));
  await deleteObjectIfSafe(context, { ref: toRef(id), shouldDelete: () => true, logVerb: null });
  expect(cluster.writes.map(({ request }) => asRecord(request.body)['propagationPolicy'])).toEqual(policies);
});

const HOOK = { annotations: { 'helm.sh/hook': 'pre-upgrade' } };
const APPLIED = { annotations: { [LAST_APPLIED_ANNOTATION]: '{"metadata":{}}' } };
const RELEASED = { annotations: { 'meta.helm.sh/release-name': 'shop' } };
const DELETERS = {
  'the clean-up of copies': buildDeleteTemporaryConfigTask,
  'the clean-up of hooks': buildDeleteNewHookTask,
  'the clean-up of a failed upgrade': (context: TaskContext) => listDeleteFailedUpgradeObjectTasks(context)[0],
  prune: (context: TaskContext, ref: ObjectRef) =>
    buildApplyChangeTask(context, { ref, action: 'delete', when: 'last' }),
};
test.each([
  ['the clean-up of copies', 'deletes', 'Secret/a', { annotations: OURS, labels: MANAGED }],
  ['the clean-up of copies', 'keeps', 'Secret/a', { annotations: THEIRS, labels: MANAGED }],
  ['the clean-up of copies', 'keeps', 'Secret/a', { annotations: OURS }],
  ['the clean-up of hooks', 'deletes', 'ConfigMap/a', HOOK],
  ['the clean-up of hooks', 'keeps', 'ConfigMap/a', {}],
  ['the clean-up of hooks', 'keeps', 'ConfigMap/a', { ...HOOK, ...APP_DATA }],
  ['the clean-up of hooks', 'keeps', 'Secret/a', HOOK],
  ['the clean-up of a failed upgrade', 'deletes', 'ConfigMap/a', RELEASED],
  ['the clean-up of a failed upgrade', 'keeps', 'ConfigMap/a', {}],
  ['the clean-up of a failed upgrade', 'keeps', 'ConfigMap/a', { ...RELEASED, ...APP_DATA }],
  ['the clean-up of a failed upgrade', 'keeps', 'ConfigMap/b', RELEASED],
  ['the clean-up of a failed upgrade', 'keeps', 'ConfigMap/a/other', RELEASED],
  ['the clean-up of a failed upgrade', 'keeps', 'Service/a', RELEASED],
  ['the clean-up of a failed upgrade', 'keeps', CLAIM, RELEASED],
  ['prune', 'deletes', 'Service/a', { ...APPLIED, labels: { part: 'shop' } }],
  ['prune', 'keeps', 'Service/a', { ...APPLIED, labels: { part: 'other' } }],
  ['prune', 'keeps', 'Service/a', APPLIED],
  ['prune', 'keeps', 'Service/a', { labels: { part: 'shop' } }],
] as const)('%s %s %s with %j', async (deleter, outcome, id, metadata) => {
  const ref = toRef(id);
  const helm = { ...HELM_PLAN.helm, failedRevisions: [2] };
  const session = {
    ...provideFiles([]),
    spec: { pruneSelector: 'part=shop' },
    getHelmClient: () => ok({ command: { releaseName: 'shop' } }),
    readRevision: async () => ok({ objects: [build('ConfigMap/a'), build(CLAIM)] }),
  };
  const changes = [{ ref, action: 'delete', when: 'last' }] as const;
  const { context, get } = setUp([build(id, metadata)], { helm, changes }, session);
  await runTask(DELETERS[deleter](context, ref));
  expect(get(id) ? 'keeps' : 'deletes').toBe(outcome);
});

test.each([
  ['the `prune` input', provideFiles([]), 'new'],
  ['the planned files', { ...provideFiles([]), spec: { pruneSelector: '!keep' } }, 'other'],
])('a job without %s does not prune', async (_, session, digest) => {
  const { context, listVerbs } = setUp([build('Service/a', APPLIED)], { digest }, session);
  expect([await runTask(DELETERS.prune(context, toRef('Service/a'))), listVerbs()]).toEqual(['release-incomplete', []]);
});

const READER = { spec: { containers: [{ name: 'app', envFrom: [{ configMapRef: { name: 'settings' } }] }] } };
const READING = { spec: { template: READER } };
const COMPLETE = { status: { conditions: [{ type: 'Complete', status: 'True' }] } };
const OLD_FILES = { [LAST_APPLIED_ANNOTATION]: JSON.stringify(buildDeployment('api', ['app:1', 'proxy:1'])) };
const NEW_IDS = ['Service/cache/other', 'ConfigMap/settings'];
const setUpRejection = (...others: KubeObject[]) => {
  const created = NEW_IDS.map((id) => build(id, { annotations: OURS }));
  const changes = NEW_IDS.map((id) => ({ ref: toRef(id), action: 'create', when: 'before' }) as const);
  const world = setUp([buildDeployment('web', ['app:1', 'proxy:1']), ...created, ...others], { changes });
  const [task] = listUndoEarlyWritesTasks({ ...world.context, memberPlans: ['web', 'api'].map(planMember) });
  return { ...world, task };
};
test.each([
  ['keeps', 'another rollout has adopted it', build('ConfigMap/settings', { annotations: THEIRS })],
  ['keeps', 'a Deployment of the same name reads it', build('Deployment/settings', {}, READING)],
  ['deletes', 'only a canary reads it', build('Deployment/a', { labels: MANAGED }, READING)],
  ['deletes', 'its reader is terminating', build('Deployment/a', DELETING, READING)],
  ['keeps', 'a running Job reads it', build('Job/a', {}, READING)],
  ['deletes', 'a completed Job has read it', build('Job/a', {}, { ...READING, ...COMPLETE })],
  ['keeps', "an operator's pod reads it", { ...buildOwned('Pod/a', 'Database/a'), ...READER }],
  ['deletes', "a workload's old pod reads it", { ...buildOwned('Pod/a', 'StatefulSet/a'), ...READER }],
  ['deletes', 'a failed pod has read it', build('Pod/a', {}, { ...READER, status: { phase: 'Failed' } })],
  ['keeps', 'a hotfix has set all rejected images', buildDeployment('api', ['app:2', 'proxy:2'], OLD_FILES)],
  ['deletes', 'a hotfix has set another image', buildDeployment('api', ['app:3', 'proxy:2'], OLD_FILES)],
  ['keeps', 'the second stable may have been deployed from files', buildDeployment('api', ['app:3', 'proxy:1'])],
])('a rejection %s a new ConfigMap if %s', async (outcome, _, other) => {
  const { task, get } = setUpRejection(other);
  await runTask(task);
  expect(get('ConfigMap/settings') ? 'keeps' : 'deletes').toBe(outcome);
});

test.each([
  [UNREACHABLE, 'unreachable', []],
  [FORBIDDEN, 'done', ['delete', 'delete']],
])('if listing one kind of user gives %j, a rejection is %s after the writes %j', async (error, outcome, verbs) => {
  const { task, cluster, listVerbs } = setUpRejection();
  cluster.interfere((_, { kind }) => (kind === 'Ingress' ? error : undefined));
  expect([await runTask(task), listVerbs()]).toEqual([outcome, verbs]);
});

test.each([
  ['restores a hook that it changed', 'app:1', OURS, 'done', 'old'],
  ['recreates a hook that it deleted', 'app:1', null, 'done', 'old'],
  ['leaves a hook that another rollout has written since', 'app:1', THEIRS, 'done', 'new'],
  ['leaves a hook that stable may need', 'app:2', OURS, 'noted', 'new'],
])('a rejected release %s', async (_, image, annotations, outcome, key) => {
  const ref = toRef('ConfigMap/a');
  const buildHook = (value: string, metadata = {}) => build('ConfigMap/a', metadata, { data: { key: value } });
  const objects = [buildDeployment('web', [image, 'proxy:1']), buildHook('old')];
  const { context, cluster } = setUp(objects, { migrations: [{ ref, when: 'before' } as never] });
  const writes = [{ ref, predictResult: async () => ok(buildHook('new')) }];
  await runTask(listSaveReplacedObjectsTasks(context, 'prepare', writes)[0]);
  if (annotations === null) cluster.remove(ref);
  else cluster.put(ref, buildHook('new', { annotations }));
  const [task] = listUndoEarlyWritesTasks({ ...context, memberPlans: [planMember('web')] });
  expect([await runTask(task), cluster.get(ref)?.['data']]).toEqual([outcome, { key }]);
});
