import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../../src/base/kube/objects.ts';
import { createSecretMasker } from '../../../../../src/config/secrets/masker.ts';
import {
  listJobHooks,
  readHookDeleteResults,
} from '../../../../../src/releases/whole-release/source/annotated-jobs.ts';
import { loadHelmChart, readUpgradeHooks } from '../../../../../src/releases/whole-release/source/chart.ts';
import {
  listLastingHooks,
  loadManifests,
  type ReleaseSource,
  type ResultOrFindings,
} from '../../../../../src/releases/whole-release/source/manifests.ts';
import { build, NO_TOOLS, toManifest } from '../objects/fixtures.ts';

const ARGO = 'argocd.argoproj.io/hook';
const WAVE = 'argocd.argoproj.io/sync-wave';
const HELM = 'helm.sh/hook';
const annotate = (id: string, annotations: object) => build(id, {}, { annotations });
const createReader = (files: Record<string, KubeObject[]> = {}) => {
  const load = (path: string) => ({ kind: 'files', files: [{ path, text: toManifest(...(files[path] ?? [])) }] });
  return { tools: { ...NO_TOOLS, loadManifests: load }, secrets: createSecretMasker() } as never;
};

test.each([
  [{ [ARGO]: 'PreSync, PostSync' }, ['before all', 'after all']],
  [{ [ARGO]: 'PreSync,Sync' }, ['before all']],
  [{ [ARGO]: 'Sync', [WAVE]: '2' }, ['before all']],
  [{ [ARGO]: 'PreSync,Sync', [WAVE]: '3' }, ['before all', 'after all']],
  [{ [ARGO]: 'Skip' }, []],
  [{ [ARGO]: 'PostSync', [HELM]: 'pre-upgrade' }, ['after all']],
  [{ [HELM]: 'pre-install,pre-upgrade,post-install' }, ['before all', 'after first']],
  [{ [HELM]: 'pre-delete' }, ['after none']],
])('with Deployments in waves 0 and 2, a Job with %j runs %j', (annotations, expected) => {
  const objects = [
    build('Deployment'),
    annotate('Deployment api', { [WAVE]: '2' }),
    annotate('Service', { [WAVE]: '9' }),
  ];
  const hooks = listJobHooks(annotate('Job', annotations), objects);
  expect(hooks.map(({ when, runsOnReleases }) => `${when} ${runsOnReleases}`)).toEqual(expected);
  expect(listJobHooks(annotate('ConfigMap', annotations), objects)).toEqual([]);
});

test.each([
  [ARGO, 'HookSucceeded', 'succeeded'],
  [ARGO, 'HookFailed', 'failed'],
  [HELM, 'before-hook-creation,hook-succeeded', 'succeeded'],
  [HELM, 'hook-failed', 'failed'],
])('`%s-delete-policy: %s` deletes a Job that %s', (prefix, policy, result) => {
  expect(readHookDeleteResults(annotate('Job', { [`${prefix}-delete-policy`]: policy }))).toEqual([result]);
});

const summarize = (result: ResultOrFindings<ReleaseSource>) => {
  if (!result.ok) return result.problem.map(({ rule }) => rule);
  const { objects, migrations } = result.value;
  return [
    ...objects.map(({ kind }) => kind),
    ...migrations.map(({ object, when }) => `${object.metadata.name} ${when}`),
  ];
};

test.each([
  [[], ['ConfigMap', 'Job', 'hook before', 'hook after']],
  [
    ['job/db', 'job/db'],
    ['ConfigMap', 'hook before', 'db before', 'hook after'],
  ],
  [['job/hook'], ['ConfigMap', 'Job', 'hook before']],
  [['job/db.yaml'], ['ConfigMap', 'hook before', 'db before', 'hook after']],
  [['job/db', 'job/absent'], ['migration-missing']],
  [['mixed.yaml'], ['migration-missing']],
  [['empty.yaml'], ['migration-missing']],
])('`migrations: %j` gives %j', async (migrations, expected) => {
  const objects = [build('ConfigMap db'), build('Job db'), annotate('Job hook', { [ARGO]: 'PreSync,PostSync' })];
  const reader = createReader({ 'mixed.yaml': objects, 'job/db.yaml': [build('Job db')] });
  const spec = { applyPaths: ['mixed.yaml'], migrations, helmArguments: null };
  expect(summarize(await loadManifests(reader, spec as never))).toEqual(expected);
});

const hook = (name: string, event: string, weight = 0, kind = 'Job') => ({
  name,
  weight,
  events: ['test', event],
  manifest: toManifest(build(`${kind} ${name}`)),
});
const [PRE, POST] = [hook('c', 'pre-upgrade', 9), hook('z', 'post-upgrade')];

test.each([
  ['by weight', 'upgrade', [POST, hook('a', 'pre-upgrade', 10), PRE], ['c before', 'a before', 'z after']],
  ['of one weight by name', 'upgrade', [PRE, hook('a', 'pre-upgrade', 9)], ['a before', 'c before']],
  ['of an install', 'install', [PRE, hook('a', 'pre-install')], ['a before']],
  ['only if one precedes the upgrade', 'upgrade', [POST], []],
  ['if one may hold data', 'upgrade', [POST, hook('a', 'post-upgrade', 0, 'Database')], ['a after', 'z after']],
  ['unless `--no-hooks` is set', '--no-hooks', [PRE], []],
])("the action runs a chart's hooks %s", async (_, mode, hooks, expected) => {
  const helm = {
    command: { unsetVariables: [], args: [], hasFlag: (flag: string) => flag === mode },
    readInputs: async () => ({ ok: true, value: { digest: '' } }),
    render: async () => ({ ok: true, value: { manifest: '', hooks, chartContent: {} } }),
  };
  const result = await loadHelmChart(createReader(), { migrations: [] } as never, helm as never, mode === 'install');
  expect(summarize(result)).toEqual(expected);
});

test.each([
  [[], true, [], 1],
  [['hook-succeeded'], false, ['succeeded'], 0],
  [['hook-failed', 'before-hook-creation'], true, ['failed'], 1],
])('a hook with the policies %j is replaced: %s, and deleted if %j', async (policies, replaces, deleteOn, lasting) => {
  const secret = { ...hook('a', 'pre-upgrade', 0, 'Secret'), delete_policies: policies };
  const release = { hooks: [secret, PRE, hook('b', 'post-upgrade', 0, 'Secret')] };
  const hooks = await readUpgradeHooks(createReader(), release as never);
  expect(hooks[0]).toMatchObject({ replaces, deleteOn });
  expect(listLastingHooks(hooks)).toHaveLength(lasting);
});
