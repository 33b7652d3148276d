// Tests that a rejected release leaves data behind, but no access and no pods.
import { describe, expect, test } from 'vitest';
import { NEW_DATA_OBJECTS } from '../sandbox/application.ts';
import { type KubeObject, viewSpec, type WorkloadSpec } from '../sandbox/cluster/objects.ts';
import {
  buildConfigMapManifest,
  buildDeploymentManifest,
  buildHookJobManifest,
  buildManifest,
  buildRoutedService,
  buildServiceManifest,
} from '../sandbox/manifests.ts';
import { waitMs } from './lifecycle.ts';
import { expectStatus } from './rollout-control.ts';
import { editObject, inTeam, listObjectNames, TEAM_TOOLS, type Team } from './team.ts';

const RBAC = 'rbac.authorization.k8s.io/v1';
const NETWORKING = 'networking.k8s.io/v1';
const WEB = { deployment: 'web' };
const PAUSED = { until: '50' };

const buildRules = (...resources: string[]) =>
  resources.map((name) => ({ apiGroups: [''], resources: [name], verbs: ['get'] }));
const buildRole = (name: string, resources: string[], metadata = {}) =>
  buildManifest(RBAC, 'Role', name, { rules: buildRules(...resources) }, metadata);
const buildBinding = (name: string, metadata = {}) =>
  buildManifest(
    RBAC,
    'RoleBinding',
    name,
    {
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name },
      subjects: [{ kind: 'ServiceAccount', name: 'default', namespace: 'shop' }],
    },
    metadata,
  );
const buildPolicy = (name: string, ingress: object[]) =>
  buildManifest(NETWORKING, 'NetworkPolicy', name, { spec: { podSelector: {}, policyTypes: ['Ingress'], ingress } });
const readRules = (team: Team, name: string) => team.cluster.get(RBAC, 'Role', 'shop', name)?.['rules'];
const abort = (team: Team, inputs = {}) => team.release({ command: 'abort', ...inputs });

describe.each(TEAM_TOOLS)('with `%s`', (tool) => {
  test('removes new permissions, policies and services, and lists the data that stays', () => {
    const installed = [...buildRoutedService('web', '1'), buildPolicy('deny', [])];
    return inTeam({ tool, inputs: WEB, installed }, async (team) => {
      const access = [
        buildRole('read-secrets', ['secrets']),
        buildBinding('read-secrets'),
        buildPolicy('allow-all', [{}]),
      ];
      const service = [buildDeploymentManifest('finder', '2'), buildServiceManifest('finder')];
      await team.deploy(
        [...buildRoutedService('web', '2'), buildPolicy('deny', []), ...access, ...service, ...NEW_DATA_OBJECTS],
        PAUSED,
      );
      expect(listObjectNames(team, NETWORKING, 'NetworkPolicy')).toContain('allow-all');

      const { result } = await abort(team);

      expect([...listObjectNames(team, RBAC, 'Role'), ...listObjectNames(team, RBAC, 'RoleBinding')]).toEqual([]);
      expect(listObjectNames(team, NETWORKING, 'NetworkPolicy')).toEqual(['deny']);
      expect([...listObjectNames(team, 'v1', 'Service'), ...listObjectNames(team, 'apps/v1', 'Deployment')]).toEqual([
        'web',
        'web',
      ]);
      expect(listObjectNames(team, 'v1', 'PersistentVolumeClaim')).toEqual(['uploads']);
      expect(result.warnings.join()).toContain('Secret db, PersistentVolumeClaim uploads');
    });
  });

  test('keeps a new service that another workload has begun to use, unless it runs the rejected version', () =>
    inTeam({ tool, inputs: { deployment: 'web, api' }, installed: buildRoutedService('web', '1') }, async (team) => {
      const services = ['api', 'redis'].flatMap((name) => [
        buildDeploymentManifest(name, '2'),
        buildServiceManifest(name),
      ]);
      await team.deploy([...buildRoutedService('web', '2'), ...services], PAUSED);
      const env = ['api', 'redis'].map((name) => ({ name: name.toUpperCase(), value: `${name}:80` }));
      team.cluster.apply([buildDeploymentManifest('reports', '1', { container: { env } })]);

      const { result } = await abort(team);

      expect(listObjectNames(team, 'apps/v1', 'Deployment')).toEqual(['redis', 'reports', 'web']);
      expect(result.warnings.join()).toContain('Deployment redis');
    }));

  test.each([
    ['1-hotfix', ['configmaps'], false],
    ['2', ['secrets', 'configmaps'], true],
  ])('after `kubectl set image` to %s during the canary, the Role allows %j', (tag, resources, isListed) => {
    const installed = [...buildRoutedService('web', '1'), buildRole('web', ['configmaps'])];
    return inTeam({ tool, inputs: WEB, installed }, async (team) => {
      await team.deploy([...buildRoutedService('web', '2'), buildRole('web', ['configmaps', 'secrets'])], PAUSED);
      editObject(team, team.object('Deployment', 'web'), (web) => {
        for (const container of viewSpec<WorkloadSpec>(web).template.spec.containers)
          Object.assign(container, { image: `registry.example/web:${tag}` });
      });
      await waitMs(5_000);

      const { result } = await abort(team);

      expect(readRules(team, 'web')).toEqual(buildRules(...resources));
      expect(result.warnings.join().includes('Role shop/web')).toBe(isListed);
    });
  });
});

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

test('a Helm rollback keeps an earlier install hook, and what a Job wrote to a hook, even without a record', () => {
  const buildApp = (tag: string, roleHook: object) => [
    buildManifest('v1', 'Secret', 'certs', {}, { ...HOOK, labels: { chart: tag } }),
    buildRole('setup', ['pods'], roleHook),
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
    expect(listObjectNames(team, RBAC, 'Role')).toEqual(['setup']);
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

test('a promotion leaves no marks on hooks, so a later rejection finds them as the chart wrote them', () =>
  inChartWithHooks(async (team) => {
    expectStatus(await team.deploy(buildChart('2', 'secrets')), 'promoted', 'completed', 0);
    expect(team.object('ConfigMap', 'worker').metadata.annotations).toEqual(HOOK.annotations);

    await team.deploy(buildChart('3', 'pods'), PAUSED);
    await abort(team);
    expect(team.object('ConfigMap', 'worker').metadata.annotations).toEqual(HOOK.annotations);
  }));

test('`prune` keeps the Secret and Service of a database that it keeps', () => {
  const label = { labels: { part: 'shop' } };
  const { spec } = buildDeploymentManifest('db', '17', { container: { envFrom: [{ secretRef: { name: 'db' } }] } });
  const retention = { persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' }, volumeClaimTemplates: [{}] };
  const database = [
    buildManifest('apps/v1', 'StatefulSet', 'db', { spec: { ...(spec as object), ...retention } }, label),
    buildManifest('v1', 'Service', 'db', { spec: buildServiceManifest('db').spec }, label),
    ...['db', 'unused'].map((name) =>
      buildManifest('v1', 'Secret', name, { data: { key: btoa('made-up-password') } }, label),
    ),
  ];
  return inTeam(
    { tool: 'apply', inputs: WEB, installed: [...buildRoutedService('web', '1'), ...database] },
    async (team) => {
      expectStatus(
        await team.deploy(buildRoutedService('web', '2'), { prune: 'part=shop' }),
        'promoted',
        'completed',
        0,
      );

      expect(listObjectNames(team, 'v1', 'Service')).toEqual(['db', 'web']);
      expect(listObjectNames(team, 'v1', 'Secret').filter((name) => !name.includes('rollback'))).toEqual(['db']);
    },
  );
});
