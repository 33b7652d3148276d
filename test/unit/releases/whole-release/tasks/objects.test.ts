import { expect, test } from 'vitest';
import { parseLastReleaseAnnotation } from '../../../../../src/base/kube/last-release.ts';
import { ok } from '../../../../../src/base/util/units.ts';
import { withRetargetedPorts } from '../../../../../src/releases/whole-release/tasks/before-stable.ts';
import { listExtensionTasks } from '../../../../../src/releases/whole-release/tasks/extensions.ts';
import { predictTestedHookContent } from '../../../../../src/releases/whole-release/tasks/kept-hooks.ts';
import { buildApplyChangeTask } from '../../../../../src/releases/whole-release/tasks/objects.ts';
import { listLeaveToOtherToolTasks } from '../../../../../src/releases/whole-release/tasks/other-tool.ts';
import { listPodTemplateTasks } from '../../../../../src/releases/whole-release/tasks/pod-template.ts';
import {
  build,
  buildDeployment,
  buildTemplate,
  HELM_PLAN,
  OURS,
  provideFiles,
  runTask,
  setUp,
  THEIRS,
  toRef,
} from './fixtures.ts';

test.each([
  ['after', 'Deployment/a', 7, 'app:2'],
  ['after', 'Deployment/a/other', 2, 'app:2'],
  ['canary', 'StatefulSet/a', 2, 'app:1'],
] as const)('a change in phase `%s`, with %s autoscaled, leaves %i replicas of %s', async (when, id, count, image) => {
  const buildSized = (replicas: number, tag: string) =>
    build('Deployment/a', {}, { spec: { replicas, template: buildTemplate(tag) } });
  const files = provideFiles([buildSized(2, 'app:2'), build('StatefulSet/a'), build('Deployment/a/other')]);
  const { context, get } = setUp([buildSized(7, 'app:1')], { autoscaledWorkloads: [toRef(id)] }, files);
  await runTask(buildApplyChangeTask(context, { ref: toRef('Deployment/a'), action: 'update', when }));
  expect(get('Deployment/a')?.['spec']).toEqual({ replicas: count, template: buildTemplate(image) });
});

test('reverting a target port leaves other ports and protocols', () => {
  const others = [
    { port: 53, protocol: 'UDP', targetPort: 2 },
    { port: 80, targetPort: 2 },
  ];
  const service = build('Service/a', {}, { spec: { ports: [...others, { port: 53, targetPort: 2 }] } });
  const before = [{ port: 53, targetPort: 1 }];
  expect(withRetargetedPorts(service, { before } as never, 'revert')['spec']).toEqual({
    ports: [...others, ...before],
  });
});

test.each([
  [true, { changed: '2' }],
  [false, { changed: '2', edited: '3', own: '3' }],
])('a ConfigMap hook with `replaces: %s` ends with %j', async (replaces, data) => {
  const buildHook = (content: object) => build('ConfigMap/a', {}, { data: content });
  const installed = { changed: '1', dropped: '1', edited: '1' };
  const ref = toRef('ConfigMap/a');
  const migrations = [
    { ref: toRef('Secret/a'), replaces: !replaces },
    { ref, replaces },
  ] as never;
  const session = {
    ...provideFiles([buildHook({ changed: '2' })]),
    getHelmClient: () => ok({ command: { releaseName: 'shop' } }),
    readRevision: async () => ok({ configHooks: [buildHook(installed)] }),
  };
  const { context } = setUp([], { ...HELM_PLAN, migrations }, session);
  const next = await predictTestedHookContent(context, ref, buildHook({ ...installed, edited: '3', own: '3' }));
  expect(next.ok && next.value['data']).toEqual(data);
});

test.each([
  [{ a: '', b: '' }, 0, 'done'],
  [{ a: '' }, 99_999, 'waiting'],
  [{ a: '' }, 100_000, 'canary-not-ready'],
])('an ExternalSecret with two keys that has written %j after %i ms gives %s', async (data, elapsedMs, outcome) => {
  const spec = { target: { name: 'b' }, data: [{ secretKey: 'a' }, { secretKey: 'b' }] };
  const objects = [build('ExternalSecret/a/other', {}, { spec }), build('Secret/b/other', {}, { data })];
  const { context } = setUp(objects, { extendedObjects: [toRef('ExternalSecret/a/other')] });
  expect(await runTask(listExtensionTasks(context)[1], elapsedMs)).toBe(outcome);
});

const markRelease = (name: string, namespace = name) => ({
  'meta.helm.sh/release-name': name,
  'meta.helm.sh/release-namespace': namespace,
});
test.each([
  ['api', {}, 'done', markRelease('api')],
  ['api', { annotations: THEIRS }, 'done', THEIRS],
  ['unused', { labels: { 'app.kubernetes.io/instance': 'new' } }, 'done', markRelease('new', 'shop')],
  ['unused', {}, 'noted', {}],
])('leaving the claim `%s` with %j to one of two Helm releases is %s with %j', async (name, metadata, ...expected) => {
  const workloads = ['web', 'api'].map((claimName) => {
    const template = { spec: { volumes: [{ emptyDir: {} }, { persistentVolumeClaim: { claimName } }] } };
    return build(`Deployment/${claimName}`, { annotations: markRelease(claimName) }, { spec: { template } });
  });
  const id = `PersistentVolumeClaim/${name}`;
  const changes = [{ ref: toRef(id), action: 'create', when: 'before' }] as const;
  const claim = build(id, { annotations: OURS, ...metadata });
  const { context, get } = setUp([...workloads, claim], { changes }, provideFiles(workloads));
  expect(listLeaveToOtherToolTasks(context)).toEqual([]);
  const [task] = listLeaveToOtherToolTasks({ ...context, hasPassed: true });
  expect([await runTask(task), get(id)?.metadata.annotations]).toEqual(expected);
});

test("a new pod template abandons only stable's other ReplicaSets that are newer than all that serve", async () => {
  const replicaSets = [1, 0, 1, 0, 0, 0].map((readyReplicas, index) => {
    const revision = String(index + 1);
    const ownerReferences = [{ kind: 'Deployment', uid: revision === '6' ? 'api' : 'web', controller: true }];
    const metadata = { ownerReferences, annotations: { 'deployment.kubernetes.io/revision': revision } };
    const spec = { replicas: 1, template: buildTemplate(`app:${revision}`) };
    return build(`ReplicaSet/r${revision}`, metadata, { spec, status: { readyReplicas } });
  });
  const stable = { ...buildDeployment('web', ['app:4']), ...build('Deployment/web', { uid: 'web' }) };
  const { context, get } = setUp([stable, ...replicaSets]);
  await runTask(listPodTemplateTasks(context, buildTemplate('app:5'))[0]);
  expect(parseLastReleaseAnnotation(get('Deployment/web')).abandoned).toEqual(['r4']);
});
