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
  }));

test('a promotion takes the old permissions from a hook, and a rollback gives them back', () =>
  inChartWithHooks(async (team, readAccountUid) => {
    const uid = readAccountUid();
    expectStatus(await team.deploy(buildChart('2', 'secrets')), 'promoted', 'completed', 0);
    expect(readRules(team, 'web')).toEqual(buildRules('secrets'));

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
    const readCerts = () => team.cluster.get('v1', 'Secret', 'shop', 'certs') as KubeObject;
    await team.deploy(buildApp('2', HOOK));
    editObject(team, readCerts(), (secret) => Object.assign(secret, { data: { CERT: btoa('made-up') } }));
    for (const { metadata } of team.cluster.list('v1', 'ConfigMap', 'shop'))
      if (metadata.name.startsWith('web-rollback-')) team.cluster.delete('v1', 'ConfigMap', 'shop', metadata.name);

    expectStatus(await team.release({ command: 'rollback', helm: 'upgrade shop' }), 'promoted', 'completed', 0);

    expect(readCerts()).toMatchObject({ data: { CERT: btoa('made-up') }, metadata: { labels: { chart: '1' } } });
    expect(readRules(team, 'setup')).toEqual(buildRules('pods'));
  });
});

test('a Helm rollback restores a hook Secret that stable reads, as it was edited by hand', () => {
  const buildApp = (tag: string) => [
    buildManifest('v1', 'Secret', 'keys', { data: { KEY: btoa(`key-${tag}`) } }, HOOK),
    ...buildRoutedService('web', tag, { container: { envFrom: [{ secretRef: { name: 'keys' } }] } }),
  ];
  return inTeam({ tool: 'helm', inputs: WEB, installed: buildApp('1') }, async (team) => {
    const readKeys = () => team.cluster.get('v1', 'Secret', 'shop', 'keys') as KubeObject;
    editObject(team, readKeys(), (secret) => Object.assign(secret, { data: { KEY: btoa('rotated') } }));
    await team.deploy(buildApp('2'));

    expectStatus(await team.release({ command: 'rollback', helm: 'upgrade shop' }), 'promoted', 'completed', 0);
    expect(readKeys()['data']).toEqual({ KEY: btoa('rotated') });

    expectStatus(await team.release({ command: 'rollback', helm: 'upgrade shop' }), 'promoted', 'completed', 0);
    expect(readKeys()['data']).toEqual({ KEY: btoa('key-2') });
  });
});

test('a Helm rollback restores a former install hook, and leaves a rotated key in a hook that is kept', () => {
  const kept = { annotations: { ...HOOK.annotations, 'helm.sh/resource-policy': 'keep' } };
  const buildApp = (tag: string, data: object, role: KubeObject) => [
    buildManifest('v1', 'Secret', 'certs', { data }, kept),
    role,
    ...buildRoutedService('web', tag),
  ];
  const installHook = buildRole('setup', ['pods'], { annotations: { 'helm.sh/hook': 'pre-install' } });
  return inTeam(
    { tool: 'helm', inputs: WEB, installed: buildApp('1', { MODE: btoa('1') }, installHook) },
    async (team) => {
      const readCerts = () => team.cluster.get('v1', 'Secret', 'shop', 'certs') as KubeObject;
      const writeCert = (value: string) =>
        editObject(team, readCerts(), (secret) => Object.assign(secret['data'] as object, { CERT: btoa(value) }));
      writeCert('old');
      await team.deploy(buildApp('2', { MODE: btoa('2'), NEW: btoa('2') }, buildRole('setup', ['secrets'], HOOK)));
      writeCert('rotated');

      expectStatus(await team.release({ command: 'rollback', helm: 'upgrade shop' }), 'promoted', 'completed', 0);

      expect(readCerts()['data']).toEqual({ MODE: btoa('1'), CERT: btoa('rotated') });
      expect(readRules(team, 'setup')).toEqual(buildRules('pods'));
    },
  );
});

test("a Helm rollback deletes a hook that the earlier chart's policy had deleted after the install", () => {
  const annotations = { 'helm.sh/hook': 'pre-install', 'helm.sh/hook-delete-policy': 'hook-succeeded' };
  const installed = [buildRole('setup', ['pods'], { annotations }), ...buildRoutedService('web', '1')];
  return inTeam({ tool: 'helm', inputs: WEB, installed }, async (team) => {
    team.cluster.delete(RBAC, 'Role', 'shop', 'setup');
    await team.deploy([buildRole('setup', ['secrets'], HOOK), ...buildRoutedService('web', '2')]);

    expectStatus(await team.release({ command: 'rollback', helm: 'upgrade shop' }), 'promoted', 'completed', 0);

    expect(listObjectNames(team, RBAC, 'Role')).toEqual([]);
  });
});

test("a kept hook that stable reads keeps another writer's key through a promotion and a rollback", () => {
  const kept = { annotations: { ...HOOK.annotations, 'helm.sh/resource-policy': 'keep' } };
  const buildApp = (tag: string) => [
    buildManifest('v1', 'Secret', 'certs', { data: { LEVEL: btoa(tag), [`ONLY_${tag}`]: btoa(tag) } }, kept),
    ...buildRoutedService('web', tag, { container: { envFrom: [{ secretRef: { name: 'certs' } }] } }),
  ];
  return inTeam({ tool: 'helm', inputs: WEB, installed: buildApp('1') }, async (team) => {
    const readCerts = () => team.cluster.get('v1', 'Secret', 'shop', 'certs') as KubeObject;
    const writeCert = (value: string) =>
      editObject(team, readCerts(), (secret) => Object.assign(secret['data'] as object, { CERT: btoa(value) }));
    writeCert('old');
    await team.deploy(buildApp('2'), PAUSED);
    writeCert('newer');
    await team.deploy(buildApp('2'));
    expect(readCerts()['data']).toEqual({ LEVEL: btoa('2'), ONLY_2: btoa('2'), CERT: btoa('newer') });
    writeCert('rotated');

    expectStatus(await team.release({ command: 'rollback', helm: 'upgrade shop' }), 'promoted', 'completed', 0);

    expect(readCerts()['data']).toEqual({ LEVEL: btoa('1'), ONLY_1: btoa('1'), CERT: btoa('rotated') });
  });
});

test("an undone promotion restores a kept hook, and an empty `data` in the chart leaves other writers' keys", () => {
  const kept = { annotations: { ...HOOK.annotations, 'helm.sh/resource-policy': 'keep' } };
  const buildApp = (tag: string, data: object | null) => [
    buildManifest('v1', 'Secret', 'certs', { data }, kept),
    ...buildRoutedService('web', tag, { container: { envFrom: [{ secretRef: { name: 'certs' } }] } }),
  ];
  const installed = buildApp('1', { LEVEL: btoa('1'), PW: btoa('first') });
  return inTeam({ tool: 'helm', inputs: WEB, installed }, async (team) => {
    const readCerts = () => team.cluster.get('v1', 'Secret', 'shop', 'certs') as KubeObject;
    const helm = team.helm as NonNullable<Team['helm']>;
    const atomic = { helm: 'upgrade shop ./chart --set version=1 --atomic' };
    await team.deploy(buildApp('2', null), { ...atomic, ...PAUSED });
    editObject(team, readCerts(), (secret) => Object.assign(secret['data'] as object, { PW: btoa('rotated') }));
    helm.failure = 'the cluster rejected an object';

    expect((await team.deploy(buildApp('2', null), atomic)).result.status).toBe('rolled-back');
    expect(readCerts()['data']).toEqual({ LEVEL: btoa('1'), PW: btoa('rotated') });

    helm.failure = null;
    expectStatus(await team.deploy(buildApp('2', null)), 'promoted', 'completed', 0);
    expect(readCerts()['data']).toEqual({ PW: btoa('rotated') });
  });
});

test.each([
  { status: 'promoted', failure: null, level: '2' },
  { status: 'rolled-back', failure: 'the cluster rejected an object', level: '1' },
])(
  'a kept hook keeps a key that is written just before a promotion that ends as $status',
  ({ status, failure, level }) => {
    const kept = { annotations: { ...HOOK.annotations, 'helm.sh/resource-policy': 'keep' } };
    const buildApp = (tag: string) => [
      buildManifest('v1', 'Secret', 'certs', { data: { LEVEL: btoa(tag) } }, kept),
      ...buildRoutedService('web', tag, { container: { envFrom: [{ secretRef: { name: 'certs' } }] } }),
    ];
    return inTeam({ tool: 'helm', inputs: WEB, installed: buildApp('1') }, async (team) => {
      const readCerts = () => team.cluster.get('v1', 'Secret', 'shop', 'certs') as KubeObject;
      const addCert = () =>
        editObject(team, readCerts(), ({ data }) => Object.assign(data as object, { CERT: btoa('new') }));
      team.cluster.context.store.listeners.add(({ type, object }) => {
        // The audit would take a write during the action's own request for the action's.
        if (type === 'ADDED' && object.metadata.name.endsWith('-old')) setImmediate(addCert);
      });
      Object.assign(team.helm ?? {}, { failure });

      const run = await team.deploy(buildApp('2'), { helm: 'upgrade shop ./chart --set version=1 --atomic' });

      expect(run.result.status).toBe(status);
      expect(readCerts()['data']).toEqual({ LEVEL: btoa(level), CERT: btoa('new') });
    });
  },
);

test.each(['CERT', 'OWN'])(
  "a failed re-run restores a kept hook's key, and leaves %s as it was set after the kill",
  (key) => {
    const kept = { annotations: { ...HOOK.annotations, 'helm.sh/resource-policy': 'keep' } };
    const buildApp = (tag: string) => [
      buildManifest('v1', 'Secret', 'certs', { data: { LEVEL: btoa(tag) } }, kept),
      ...buildRoutedService('web', tag, { container: { envFrom: [{ secretRef: { name: 'certs' } }] } }),
    ];
    return inTeam({ tool: 'helm', inputs: WEB, installed: buildApp('1') }, async (team) => {
      const readCerts = () => team.cluster.get('v1', 'Secret', 'shop', 'certs') as KubeObject;
      const readData = () => readCerts()['data'] as Record<string, string>;
      const setKey = (name: string, value: string) =>
        editObject(team, readCerts(), ({ data }) => Object.assign(data as object, { [name]: btoa(value) }));
      setKey('OWN', 'old');
      const die = new AbortController();
      team.cluster.context.store.listeners.add(() => readData()['LEVEL'] === btoa('2') && die.abort());
      Object.assign(team.helm ?? {}, { failure: 'the cluster rejected an object' });
      const atomic = { helm: 'upgrade shop ./chart --set version=1 --atomic' };
      await team.deploy(buildApp('2'), atomic, { ...buildNumberedRun(42), die: die.signal });
      setKey(key, 'new');

      const rerun = await team.deploy(buildApp('2'), atomic, buildNumberedRun(42, { attempt: 2 }));

      expect(rerun.result.status).toBe('rolled-back');
      expect(readData()).toEqual({ LEVEL: btoa('1'), OWN: btoa('old'), [key]: btoa('new') });
    });
  },
);

test('a Helm rollback does not restore a password that an install hook was only rendered with', () => {
  const buildApp = (tag: string, password: string, events: string) => [
    buildManifest('v1', 'Secret', 'db', { data: { PW: btoa(password) } }, { annotations: { 'helm.sh/hook': events } }),
    ...buildRoutedService('web', tag),
  ];
  return inTeam({ tool: 'helm', inputs: WEB, installed: buildApp('1', 'in-use', 'pre-install') }, async (team) => {
    const readSecret = () => team.cluster.get('v1', 'Secret', 'shop', 'db') as KubeObject;
    await team.deploy(buildApp('2', 'never-applied', 'pre-install'));
    await team.deploy(buildApp('3', 'in-use', 'pre-install,post-upgrade'));

    expectStatus(await team.release({ command: 'rollback', helm: 'upgrade shop' }), 'promoted', 'completed', 0);

    expect(readSecret()['data']).toEqual({ PW: btoa('in-use') });
  });
});

test('a promotion leaves no marks on hooks, so a later rejection finds them as the chart wrote them', () =>
  inChartWithHooks(async (team) => {
    expectStatus(await team.deploy(buildChart('2', 'secrets')), 'promoted', 'completed', 0);
    expect(team.object('ConfigMap', 'worker').metadata.annotations).toEqual(HOOK.annotations);

    await team.deploy(buildChart('3', 'pods'), PAUSED);
    await abort(team);
    expect(team.object('ConfigMap', 'worker').metadata.annotations).toEqual(HOOK.annotations);
  }));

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
