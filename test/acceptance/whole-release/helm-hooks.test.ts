// Tests what a rejection and a rollback do to Helm hooks that are no Jobs or Pods.
import { expect, test } from 'vitest';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import {
  buildConfigMapManifest,
  buildDeploymentManifest,
  buildHookJobManifest,
  buildManifest,
  buildRoutedService,
} from '../../sandbox/manifests.ts';
import { buildNumberedRun } from '../harness/lifecycle.ts';
import { buildBinding, buildRole, buildRules, RBAC, readRules } from '../harness/roles.ts';
import { expectStatus } from '../harness/rollout-control.ts';
import { editObject, inTeam, listObjectNames, type Team } from '../harness/team.ts';

const WEB = { deployment: 'web' };
const PAUSED = { until: '50' };

const abort = (team: Team) => team.release({ command: 'abort' });

const HOOK = { annotations: { 'helm.sh/hook': 'pre-install,pre-upgrade' } };
const buildHooks = (tag: string, resource: string): readonly KubeObject[] => [
  buildManifest('v1', 'ServiceAccount', 'web', {}, HOOK),
  buildRole('web', [resource], HOOK),
  buildConfigMapManifest('worker', { MODE: tag }, HOOK),
];
const buildChart = (tag: string, resource: string) => [
  ...buildHooks(tag, resource),
  buildHookJobManifest('migrate', tag),
  ...buildRoutedService('web', tag),
];
const inChartWithHooks = (body: (team: Team, readAccountUid: () => unknown) => Promise<void>) =>
  inTeam({ tool: 'helm', inputs: WEB, installed: buildChart('1', 'configmaps') }, (team) =>
    body(team, () => team.cluster.get('v1', 'ServiceAccount', 'shop', 'web')?.metadata.uid),
  );

const KEPT_HOOK = { annotations: { ...HOOK.annotations, 'helm.sh/resource-policy': 'keep' } };
const buildAppWithKeptHook = (tag: string, data: object | null = { LEVEL: btoa(tag) }) => [
  buildManifest('v1', 'Secret', 'certs', { data }, KEPT_HOOK),
  ...buildRoutedService('web', tag, { container: { envFrom: [{ secretRef: { name: 'certs' } }] } }),
];
const readCerts = ({ cluster }: Team) => cluster.get('v1', 'Secret', 'shop', 'certs') as KubeObject;

test('updates hooks in place, lets stable keep its permissions meanwhile, and puts them back', () =>
  inChartWithHooks(async (team, readAccountUid) => {
    const uid = readAccountUid();
    await team.deploy([...buildChart('2', 'secrets'), buildRole('extra', ['pods'], HOOK)], PAUSED);
    expect(readRules(team, 'web')).toEqual(buildRules('configmaps', 'secrets'));

    await abort(team);

    expect(readAccountUid()).toBe(uid);
    expect(listObjectNames(team, RBAC, 'Role')).toEqual(['web']);
    expect(readRules(team, 'web')).toEqual(buildRules('configmaps'));
    expect(team.object('ConfigMap', 'worker')['data']).toEqual({ MODE: '1' });
    expect(team.object('ConfigMap', 'worker').metadata.annotations).toEqual(HOOK.annotations);
  }));

test('a promotion takes the old permissions from a hook and leaves no marks, and a rollback gives them back', () =>
  inChartWithHooks(async (team, readAccountUid) => {
    const uid = readAccountUid();
    expectStatus(await team.deploy(buildChart('2', 'secrets')), 'promoted', 'completed', 0);
    expect(readRules(team, 'web')).toEqual(buildRules('secrets'));
    expect(team.object('ConfigMap', 'worker').metadata.annotations).toEqual(HOOK.annotations);

    expectStatus(await team.release({ command: 'rollback', helm: 'upgrade shop' }), 'promoted', 'completed', 0);
    expect(readAccountUid()).toBe(uid);
    expect(readRules(team, 'web')).toEqual(buildRules('configmaps'));
    expect(team.object('ConfigMap', 'worker')['data']).toEqual({ MODE: '1' });
  }));

test('a Helm rollback deletes the access that new hooks gave, and restores a hook Secret that stable does not read', () => {
  const buildKeys = (value: string) => buildManifest('v1', 'Secret', 'keys', { data: { KEY: btoa(value) } }, HOOK);
  const installed = [buildKeys('first'), ...buildRoutedService('web', '1')];
  return inTeam({ tool: 'helm', inputs: WEB, installed }, async (team) => {
    const newHooks = [buildRole('wide', ['secrets'], HOOK), buildBinding('wide', HOOK)];
    const newSecret = buildManifest('v1', 'Secret', 'extra', { data: { KEY: btoa('third') } }, HOOK);
    await team.deploy([buildKeys('second'), ...newHooks, newSecret, ...buildRoutedService('web', '2')]);

    const rollback = await team.release({ command: 'rollback', helm: 'upgrade shop' });

    expectStatus(rollback, 'promoted', 'completed', 0);
    expect(team.cluster.get('v1', 'Secret', 'shop', 'keys')?.['data']).toEqual({ KEY: btoa('first') });
    expect([...listObjectNames(team, RBAC, 'Role'), ...listObjectNames(team, RBAC, 'RoleBinding')]).toEqual([]);
    expect(rollback.result.warnings.join()).toContain('Secret extra');

    expectStatus(await team.release({ command: 'rollback', helm: 'upgrade shop' }), 'promoted', 'completed', 0);
    expect(team.cluster.get('v1', 'Secret', 'shop', 'keys')?.['data']).toEqual({ KEY: btoa('second') });
    expect(listObjectNames(team, RBAC, 'RoleBinding')).toEqual(['wide']);
  });
});

test('a Helm rollback that halts on a worker has deleted the access that new hooks gave', () => {
  const buildApp = (tag: string) => [
    ...buildRoutedService('web', tag),
    buildDeploymentManifest('worker', tag, { container: { image: `registry.example/worker:${tag}` } }),
  ];
  return inTeam({ tool: 'helm', inputs: WEB, installed: buildApp('1') }, async (team) => {
    await team.deploy([buildRole('wide', ['secrets'], HOOK), buildBinding('wide', HOOK), ...buildApp('2')]);
    expect(listObjectNames(team, RBAC, 'RoleBinding')).toEqual(['wide']);
    team.cluster.goneImages.add('registry.example/worker:1');

    expectStatus(await team.release({ command: 'rollback', helm: 'upgrade shop' }), 'halted', 'release-incomplete', 1);

    expect([...listObjectNames(team, RBAC, 'Role'), ...listObjectNames(team, RBAC, 'RoleBinding')]).toEqual([]);
  });
});

test('a Helm rollback restores an earlier install hook, and keeps what a Job wrote to a hook, even without a record', () => {
  const buildApp = (tag: string, roleHook: object) => [
    buildManifest('v1', 'Secret', 'certs', {}, { ...HOOK, labels: { chart: tag } }),
    buildRole('setup', [tag === '1' ? 'pods' : 'secrets'], roleHook),
    ...buildRoutedService('web', tag),
  ];
  const installed = buildApp('1', { annotations: { 'helm.sh/hook': 'pre-install' } });
  return inTeam({ tool: 'helm', inputs: WEB, installed }, async (team) => {
    await team.deploy(buildApp('2', HOOK));
    editObject(team, readCerts(team), (secret) => Object.assign(secret, { data: { CERT: btoa('made-up') } }));
    for (const { metadata } of team.cluster.list('v1', 'ConfigMap', 'shop'))
      if (metadata.name.startsWith('web-rollback-')) team.cluster.delete('v1', 'ConfigMap', 'shop', metadata.name);

    expectStatus(await team.release({ command: 'rollback', helm: 'upgrade shop' }), 'promoted', 'completed', 0);

    expect(readCerts(team)).toMatchObject({ data: { CERT: btoa('made-up') }, metadata: { labels: { chart: '1' } } });
    expect(readRules(team, 'setup')).toEqual(buildRules('pods'));
  });
});

test("a kept hook that stable reads keeps another writer's key through a promotion and a rollback", () => {
  const buildApp = (tag: string) => buildAppWithKeptHook(tag, { LEVEL: btoa(tag), [`ONLY_${tag}`]: btoa(tag) });
  return inTeam({ tool: 'helm', inputs: WEB, installed: buildApp('1') }, async (team) => {
    const writeCert = (value: string) =>
      editObject(team, readCerts(team), (secret) => Object.assign(secret['data'] as object, { CERT: btoa(value) }));
    writeCert('old');
    await team.deploy(buildApp('2'), PAUSED);
    writeCert('newer');
    await team.deploy(buildApp('2'));
    expect(readCerts(team)['data']).toEqual({ LEVEL: btoa('2'), ONLY_2: btoa('2'), CERT: btoa('newer') });
    writeCert('rotated');

    expectStatus(await team.release({ command: 'rollback', helm: 'upgrade shop' }), 'promoted', 'completed', 0);

    expect(readCerts(team)['data']).toEqual({ LEVEL: btoa('1'), ONLY_1: btoa('1'), CERT: btoa('rotated') });
  });
});

test("an undone promotion restores a kept hook, and an empty `data` in the chart leaves other writers' keys", () => {
  const installed = buildAppWithKeptHook('1', { LEVEL: btoa('1'), PW: btoa('first') });
  return inTeam({ tool: 'helm', inputs: WEB, installed }, async (team) => {
    const helm = team.helm as NonNullable<Team['helm']>;
    const atomic = { helm: 'upgrade shop ./chart --set version=1 --atomic' };
    await team.deploy(buildAppWithKeptHook('2', null), { ...atomic, ...PAUSED });
    editObject(team, readCerts(team), (secret) => Object.assign(secret['data'] as object, { PW: btoa('rotated') }));
    helm.failure = 'the cluster rejected an object';

    expect((await team.deploy(buildAppWithKeptHook('2', null), atomic)).result.status).toBe('rolled-back');
    expect(readCerts(team)['data']).toEqual({ LEVEL: btoa('1'), PW: btoa('rotated') });

    helm.failure = null;
    expectStatus(await team.deploy(buildAppWithKeptHook('2', null)), 'promoted', 'completed', 0);
    expect(readCerts(team)['data']).toEqual({ PW: btoa('rotated') });
  });
});

test.each([
  { status: 'promoted', failure: null, level: '2' },
  { status: 'rolled-back', failure: 'the cluster rejected an object', level: '1' },
])(
  'a kept hook keeps a key that is written just before a promotion that ends as $status',
  ({ status, failure, level }) =>
    inTeam({ tool: 'helm', inputs: WEB, installed: buildAppWithKeptHook('1') }, async (team) => {
      const addCert = () =>
        editObject(team, readCerts(team), ({ data }) => Object.assign(data as object, { CERT: btoa('new') }));
      team.cluster.context.store.listeners.add(({ type, object }) => {
        // The audit would take a write during the action's own request for the action's.
        if (type === 'ADDED' && object.metadata.name.endsWith('-old')) setImmediate(addCert);
      });
      Object.assign(team.helm ?? {}, { failure });

      const run = await team.deploy(buildAppWithKeptHook('2'), {
        helm: 'upgrade shop ./chart --set version=1 --atomic',
      });

      expect(run.result.status).toBe(status);
      expect(readCerts(team)['data']).toEqual({ LEVEL: btoa(level), CERT: btoa('new') });
    }),
);

test.each(['CERT', 'OWN'])(
  "a failed re-run restores a kept hook's key, and leaves %s as it was set after the kill",
  (key) =>
    inTeam({ tool: 'helm', inputs: WEB, installed: buildAppWithKeptHook('1') }, async (team) => {
      const readData = () => readCerts(team)['data'] as Record<string, string>;
      const setKey = (name: string, value: string) =>
        editObject(team, readCerts(team), ({ data }) => Object.assign(data as object, { [name]: btoa(value) }));
      setKey('OWN', 'old');
      const die = new AbortController();
      team.cluster.context.store.listeners.add(() => readData()['LEVEL'] === btoa('2') && die.abort());
      Object.assign(team.helm ?? {}, { failure: 'the cluster rejected an object' });
      const atomic = { helm: 'upgrade shop ./chart --set version=1 --atomic' };
      await team.deploy(buildAppWithKeptHook('2'), atomic, { ...buildNumberedRun(42), die: die.signal });
      setKey(key, 'new');

      const rerun = await team.deploy(buildAppWithKeptHook('2'), atomic, buildNumberedRun(42, { attempt: 2 }));

      expect(rerun.result.status).toBe('rolled-back');
      expect(readData()).toEqual({ LEVEL: btoa('1'), OWN: btoa('old'), [key]: btoa('new') });
    }),
);

test('a promotion leaves no marks on a hook that stable reads, or that runs after the upgrade', () => {
  const late = { annotations: { 'helm.sh/hook': 'post-install,post-upgrade' } };
  const buildApp = (tag: string) => [
    buildConfigMapManifest('settings', { MODE: tag }, HOOK),
    buildConfigMapManifest('dashboard', { MODE: tag }, late),
    ...buildRoutedService('web', tag, { container: { envFrom: [{ configMapRef: { name: 'settings' } }] } }),
  ];
  return inTeam({ tool: 'helm', inputs: WEB, installed: buildApp('1') }, async (team) => {
    expectStatus(await team.deploy(buildApp('2')), 'promoted', 'completed', 0);

    const annotations = ['settings', 'dashboard'].map((name) => team.object('ConfigMap', name).metadata.annotations);
    expect(annotations).toEqual([HOOK.annotations, late.annotations]);
  });
});
