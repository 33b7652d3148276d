import { expect, test } from 'vitest';
import { LAST_APPLIED_ANNOTATION } from '../../../../../src/base/kube/objects.ts';
import { ok } from '../../../../../src/base/util/units.ts';
import { readCreatingRolloutId } from '../../../../../src/releases/whole-release/objects/apply.ts';
import { HELM_REVISION_ANNOTATION } from '../../../../../src/releases/whole-release/objects/record.ts';
import { listSaveReplacedObjectsTasks } from '../../../../../src/releases/whole-release/rollback/save.ts';
import {
  buildRevertChartConfigTask,
  listPromoteChartConfigTasks,
} from '../../../../../src/releases/whole-release/tasks/chart-config.ts';
import { buildPromoteConfigCopyTask } from '../../../../../src/releases/whole-release/tasks/config-copies.ts';
import { buildCreateBeforeCanaryTask } from '../../../../../src/releases/whole-release/tasks/early-objects.ts';
import {
  buildAdoptTemplateTask,
  buildHelmRevertTask,
  listHelmUpgradeTasks,
} from '../../../../../src/releases/whole-release/tasks/helm.ts';
import { runWithTemporaryKeepPolicy } from '../../../../../src/releases/whole-release/tasks/keep.ts';
import {
  buildRevertScaleUpTask,
  buildScaleUpTask,
  listScaleUpsOfStable,
} from '../../../../../src/releases/whole-release/tasks/scale-up.ts';
import { listVerifyTrafficTasks } from '../../../../../src/releases/whole-release/tasks/verify-traffic.ts';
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

const HPA = 'HorizontalPodAutoscaler/web';
const SCALERS = { raising: buildScaleUpTask, reverting: buildRevertScaleUpTask };
test.each([
  ['raising', 'Deployment/web', 'replicas', 2, 6],
  ['raising', 'Deployment/web', 'replicas', 7, 7],
  ['reverting', 'Deployment/web', 'replicas', 5, 2],
  ['reverting', 'Deployment/web', 'replicas', 6, 2],
  ['reverting', 'Deployment/web', 'replicas', 7, 7],
  ['reverting', HPA, 'maxReplicas', 6, 2],
  ['reverting', HPA, 'maxReplicas', 5, 5],
  ['reverting', HPA, 'minReplicas', 6, 4],
  ['reverting', 'HorizontalPodAutoscaler/api', 'minReplicas', 6, 2],
] as const)('in a scale-up from 2 to 6, %s %s takes %s from %i to %i', async (step, id, field, live, expected) => {
  const { context, get } = setUp([build(id, {}, { spec: { [field]: live } })]);
  const autoscaler = { ref: toRef(HPA), pinnedFields: [{ path: '/spec/minReplicas', pinnedValue: 4 }] };
  const memberPlans = [planMember('api'), { target: { autoscaler } } as never];
  await runTask(
    SCALERS[step]({ ...context, memberPlans }, { ref: toRef(id), from: { [field]: 2 }, to: { [field]: 6 } }),
  );
  expect(get(id)?.['spec']).toEqual({ [field]: expected });
});

test('the saved state can scale only stable and an autoscaler in its namespace', () => {
  const ids = ['Deployment/web', HPA, 'Deployment/api', 'StatefulSet/web', 'Deployment/web/other', `${HPA}/other`];
  const scaleUps = ids.map((id) => ({ ref: toRef(id) }));
  const target = { namespace: 'shop', deployment: 'web', wholeRelease: { scaleUps } };
  expect(listScaleUpsOfStable({ target } as never)).toEqual(scaleUps.slice(0, 2));
});

const COPY = { kind: 'ConfigMap', name: 'a', copy: 'a-copy' } as const;
test.each(['data', 'binaryData'])("reverting a chart's `%s` keeps another writer's values", async (field) => {
  const [old, tested] = [
    { changed: '1', edited: '1', dropped: '1' },
    { changed: '2', edited: '2', added: '2' },
  ];
  const copy = build('ConfigMap/a-copy', { annotations: OURS }, { [field]: tested });
  const { context, cluster, get } = setUp([build('ConfigMap/a', {}, { [field]: old }), copy], HELM_PLAN);
  const tasks = listPromoteChartConfigTasks(context, COPY);
  // A run that takes over repeats the tasks, and must not overwrite the backup.
  for (const task of [...tasks, ...tasks]) await runTask(task);
  expect(get('ConfigMap/a')?.[field]).toEqual(tested);
  cluster.put(toRef('ConfigMap/a'), build('ConfigMap/a', {}, { [field]: { ...tested, edited: '3', own: '3' } }));
  await runTask(buildRevertChartConfigTask(context, COPY));
  expect(get('ConfigMap/a')?.[field]).toEqual({ ...old, edited: '3', own: '3' });
});

test.each([
  [OURS, 'done'],
  [THEIRS, 'promote-failed'],
])('promoting a config copy with %j gives %s', async (marks, outcome) => {
  const annotations = { ...marks, [LAST_APPLIED_ANNOTATION]: JSON.stringify(build('ConfigMap/a')) };
  const { context } = setUp([build('ConfigMap/a'), build('ConfigMap/a-copy', { annotations })]);
  expect(await runTask(buildPromoteConfigCopyTask(context, COPY))).toBe(outcome);
  expect(await runTask(listPromoteChartConfigTasks(context, COPY)[1])).toBe(outcome);
});

test.each([
  ['update', THEIRS, {}, ['patch']],
  ['update', {}, {}, []],
  ['create', THEIRS, {}, []],
  ['create', { 'meta.helm.sh/release-name': 'other' }, HELM_PLAN, []],
] as const)('an early %s of an existing Secret with %j and %j writes %j', async (action, annotations, plan, verbs) => {
  const { context, listVerbs } = setUp([build('Secret/a', { annotations })], plan, provideFiles([build('Secret/a')]));
  const task = buildCreateBeforeCanaryTask(context, { ref: toRef('Secret/a'), action, when: 'before' });
  expect([await runTask(task), listVerbs()]).toEqual(['done', verbs]);
});

test('a new Helm object names its rollout after the first write, and a repeated task completes the annotation', async () => {
  const { context, cluster, get } = setUp([], HELM_PLAN, provideFiles([build('Secret/a')]));
  const task = buildCreateBeforeCanaryTask(context, { ref: toRef('Secret/a'), action: 'create', when: 'before' });
  cluster.interfere((verb) => (verb === 'patch' ? UNREACHABLE : undefined));
  await runTask(task);
  expect(readCreatingRolloutId(get('Secret/a') as never)).toBe('this-rollout');
  // The patch takes the annotation from Helm's field manager only if it changes the value.
  expect(get('Secret/a')?.metadata.annotations).not.toMatchObject(OURS);
  cluster.interfere(null);
  expect(await runTask(task)).toBe('done');
  expect(get('Secret/a')?.metadata.annotations).toMatchObject(OURS);
});

test.each([
  ['runs if every', undefined, [['keep', 'keep', 'keep']]],
  ['does not run unless every', FORBIDDEN, []],
])("Helm %s object has the `keep` policy, and only the user's policy stays", async (_, error, expected) => {
  const policy = 'helm.sh/resource-policy';
  const ids = ['Secret/a', 'Secret/b', 'Secret/c'];
  const kept = build('Secret/a', { annotations: { [policy]: 'keep' } });
  const { context, cluster, get } = setUp([kept, build('Secret/b'), build('Secret/c')]);
  cluster.interfere((_verb, _ref, request) => (request?.ref.name === 'c' ? error : undefined));
  const listPolicies = () => ids.map((id) => get(id)?.metadata.annotations?.[policy]);
  const seen: unknown[] = [];
  await runWithTemporaryKeepPolicy(context, ids.map(toRef), async () => {
    seen.push(listPolicies());
    return { kind: 'done' };
  });
  expect([seen, listPolicies()]).toEqual([expected, ['keep', undefined, undefined]]);
});

const UNDONE = { kind: 'failed', undoes: true, reason: { code: 'promote-failed' } };
const INCOMPLETE = { kind: 'done', failure: { code: 'release-incomplete' } };
test.each([
  [['app:2', 'proxy:2'], {}, INCOMPLETE],
  [['app:1', 'proxy:1'], {}, UNDONE],
  [['app:2', 'proxy:1'], {}, UNDONE],
  [['proxy:2', 'app:2'], {}, UNDONE],
  [['app:2', 'proxy:2'], { runsLast: true }, UNDONE],
  [['app:2', 'proxy:2'], { runsLast: true, movesPort: true }, INCOMPLETE],
] as const)('if the second stable runs %j, a failure of Helm with %j gives %j', async (images, fields, expected) => {
  const helm = { ...HELM_PLAN.helm, ...fields };
  const stables = [buildDeployment('web', ['app:2', 'proxy:2']), buildDeployment('api', [...images])];
  const plans = { rolloutPlan: planMember('web'), memberPlans: ['web', 'api'].map(planMember) };
  const [task] = listHelmUpgradeTasks({ ...setUp(stables, { via: 'helm', helm }).context, ...plans }, helm);
  expect(await task?.run(0)).toMatchObject(expected);
});

test.each([
  [['app:2', 'proxy:2'], 'done'],
  [['app:2', 'proxy:1'], 'stable-not-updated'],
])('if Helm succeeds and stable runs %j, the promotion is %s', async (images, outcome) => {
  const { context } = setUp([buildDeployment('web', images)], HELM_PLAN);
  expect(await runTask(buildAdoptTemplateTask({ ...context, rolloutPlan: planMember('web') }))).toBe(outcome);
});

const FAILED = { number: 3, status: 'failed' };
const RESTORED = { number: 3, status: 'deployed', restoredRevision: 2, wasLive: true };
test.each([
  ['returns to the last live revision', FAILED, [], [[2, true]]],
  ['skips its own deployed revision', { ...RESTORED, restoredRevision: null }, [], [[2, true]]],
  ['skips the hooks if one is a live Secret', FAILED, ['Deployment/web', 'Secret/a'], [[2, false]]],
  ['skips the hooks if one is a running Job', FAILED, ['Job/a'], [[2, false]]],
  ['runs hooks that hold no data', FAILED, ['Deployment/web', 'Secret/a/other'], [[2, true]]],
  ["leaves another client's revision", { ...FAILED, number: 4 }, [], []],
  ['does not repeat a rollback', RESTORED, [], []],
])('reverting a Helm upgrade %s', async (_, latest, hookIds, expected) => {
  const rollbacks: unknown[] = [];
  const client = {
    command: { releaseName: 'shop' },
    readHistory: async () => ok([{ number: 1, wasLive: true }, { number: 2, wasLive: true }, latest]),
    rollback: async (revision: number, runsHooks: boolean) => ok(rollbacks.push([revision, runsHooks])),
  };
  const readRevision = async () => ok({ objects: [], rollbackHooks: hookIds.map((id) => build(id)) });
  const objects = [buildDeployment('web', [], { [HELM_REVISION_ANNOTATION]: '3' }), build('Secret/a'), build('Job/a')];
  const { context } = setUp(objects, HELM_PLAN, { getHelmClient: () => ok(client), readRevision });
  await runTask(buildHelmRevertTask(context, HELM_PLAN.helm));
  expect(rollbacks).toEqual(expected);
});

test('a release that deleted the Service of its traffic path recreates it, and fails', async () => {
  const ref = toRef('Service/web');
  const spec = { selector: { app: 'worker' }, ports: [{ port: 80 }] };
  const service = build('Service/web', {}, { spec: { ...spec, clusterIP: '10.0.0.1' } });
  const plan = { trafficCheck: { entries: [ref], ignoredPaths: [] } };
  const { context, cluster } = setUp([buildDeployment('web', ['app:1']), service], plan);
  await runTask(listSaveReplacedObjectsTasks(context, 'finish', [{ ref, predictResult: 'deleted' }])[0]);
  cluster.remove(ref);
  expect(await runTask(listVerifyTrafficTasks(context)[0])).toBe('release-incomplete');
  expect(cluster.get(ref)?.['spec']).toEqual(spec);
});
