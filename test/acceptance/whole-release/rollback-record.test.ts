import { gunzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { HELM_SECRET_PREFIX } from '../../sandbox/helm.ts';
import {
  buildConfigMapManifest,
  buildDeploymentManifest,
  buildManifest,
  buildRoutedService,
  buildShopWithSearch,
} from '../../sandbox/manifests.ts';
import { NEW_DATA_OBJECTS } from '../../sandbox/released-app.ts';
import { expectFinding } from '../harness/findings.ts';
import { buildRole, buildRules, readRules } from '../harness/roles.ts';
import { expectStatus } from '../harness/rollout-control.ts';
import { editObject, inTeam, listObjectNames, TEAM_TOOLS, type Team } from '../harness/team.ts';

const WEB = { deployment: 'web' };
const FAST = { 'skip-analysis': 'true' };
const READS_CONFIG = { envFrom: [{ configMapRef: { name: 'settings' } }, { secretRef: { name: 'mail' } }] };

const buildApp = (tag: string, workerImage = 'web') => [
  buildConfigMapManifest('settings', { MODE: tag, SIZE: '1' }),
  buildManifest('v1', 'Secret', 'mail', { data: { KEY: btoa(`made-up-key-${tag}`) } }),
  ...buildRoutedService('web', tag, { container: READS_CONFIG }),
  buildDeploymentManifest('worker', tag, { container: { image: `registry.example/${workerImage}:${tag}` } }),
];

const rollBack = (team: Team, inputs = {}) =>
  team.release({ command: 'rollback', ...(team.helm && { helm: 'upgrade shop' }), ...inputs });
const readData = (team: Team, kind: string, name: string) => team.cluster.get('v1', kind, 'shop', name)?.['data'];
const editSettings = (team: Team, data: object) =>
  editObject(team, team.object('ConfigMap', 'settings'), (object) => Object.assign(object['data'] as object, data));
const readStoredRevision = (team: Team, revision: number) => {
  const { release } = readData(team, 'Secret', `${HELM_SECRET_PREFIX}${revision}`) as { release: string };
  return gunzipSync(Buffer.from(atob(release), 'base64')).toString();
};
const listRecords = (team: Team) =>
  team.cluster.list('v1', 'ConfigMap', 'shop').filter(({ metadata }) => metadata.name.startsWith('web-rollback-'));
const deleteRecords = (team: Team) => {
  for (const { metadata } of listRecords(team)) team.cluster.delete('v1', 'ConfigMap', 'shop', metadata.name);
};

describe.each(TEAM_TOOLS)('with `%s`', (tool) => {
  test('restores an earlier `image` release, a hand edit and a Secret, and keeps a later edit', () =>
    inTeam({ tool, inputs: WEB, installed: buildApp('1') }, async (team) => {
      await team.release({ image: 'registry.example/web:2', followers: 'deployment/worker' });
      editSettings(team, { MODE: '2' });
      expectStatus(await team.deploy(buildApp('3')), 'promoted', 'completed', 0);
      editSettings(team, { SIZE: '5' });

      expectStatus(await rollBack(team), 'promoted', 'completed', 0);
      expect([...team.readTags('web', 'worker'), ...team.readModes('web')]).toEqual(['2', '2', '2']);
      expect(readData(team, 'ConfigMap', 'settings')).toEqual({ MODE: '2', SIZE: '5' });
      expect(readData(team, 'Secret', 'mail')).toEqual({ KEY: btoa('made-up-key-1') });

      expectStatus(await rollBack(team), 'promoted', 'completed', 0);
      expect([...team.readTags('web', 'worker'), ...team.readModes('web')]).toEqual(['3', '3', '3']);
      expect(listRecords(team)).toHaveLength(1);
    }));

  test('keeps the size of a claim and of a StatefulSet', () => {
    const build = (tag: string, replicas: number, storage: string) => [
      ...buildRoutedService('web', tag),
      buildManifest('v1', 'PersistentVolumeClaim', 'uploads', { spec: { resources: { requests: { storage } } } }),
      buildManifest('apps/v1', 'StatefulSet', 'db', {
        spec: {
          ...(buildDeploymentManifest('db', '17').spec as object),
          ...{ replicas, updateStrategy: { type: 'OnDelete' }, volumeClaimTemplates: [{ metadata: { name: 'data' } }] },
        },
      }),
    ];
    return inTeam({ tool, inputs: { ...WEB, ...FAST }, installed: build('1', 1, '1Gi') }, async (team) => {
      await team.deploy(build('2', 2, '5Gi'));
      const rollback = await rollBack(team);

      expectStatus(rollback, 'promoted', 'completed', 0);
      expectFinding(rollback, 'rollback-incomplete', 'warning', 'PersistentVolumeClaim uploads', 'StatefulSet db');
      expect(team.readTags('web')).toEqual(['1']);
      expect(team.cluster.get('apps/v1', 'StatefulSet', 'shop', 'db')?.spec).toMatchObject({ replicas: 2 });
      expect(JSON.stringify(team.cluster.get('v1', 'PersistentVolumeClaim', 'shop', 'uploads')?.spec)).toContain('5Gi');
      if (team.helm !== null) expect(readStoredRevision(team, 1)).toContain('1Gi');
    });
  });
});

test('completes a rollback whose worker did not start, instead of reversing it', () =>
  inTeam({ tool: 'helm', inputs: { ...WEB, ...FAST }, installed: buildApp('1', 'worker') }, async (team) => {
    await team.deploy(buildApp('2', 'worker'));
    team.cluster.goneImages.add('registry.example/worker:1');
    expectStatus(await rollBack(team), 'halted', 'release-incomplete', 1);
    team.cluster.goneImages.clear();
    for (const { metadata } of team.cluster.list('v1', 'Pod', 'shop'))
      if (metadata.name.startsWith('worker')) team.cluster.delete('v1', 'Pod', 'shop', metadata.name);

    expectStatus(await rollBack(team), 'promoted', 'completed', 0);
    expect(team.readTags('web', 'worker')).toEqual(['1', '1']);

    expectStatus(await rollBack(team), 'promoted', 'completed', 0);
    expect(team.readTags('web', 'worker')).toEqual(['2', '2']);
  }));

test("restores a Role after a sweep has promoted the release, and the release's re-run has completed it", () => {
  const buildRelease = (tag: string, resource: string) => [
    buildRole('web', [resource]),
    ...buildRoutedService('web', tag),
  ];
  return inTeam({ tool: 'apply', inputs: { ...WEB, ...FAST }, installed: buildRelease('1', 'pods') }, async (team) => {
    const die = new AbortController();
    team.cluster.context.store.listeners.add(() => {
      if (team.readTags('web')[0] === '2') die.abort();
    });
    await team.deploy(buildRelease('2', 'secrets'), {}, { die: die.signal });
    await team.release({ command: 'sweep', deployment: '' });
    expectStatus(await team.deploy(buildRelease('2', 'secrets')), 'promoted', 'completed', 0);

    expectStatus(await rollBack(team), 'promoted', 'completed', 0);
    expect(readRules(team, 'web')).toEqual(buildRules('pods'));
  });
});

test('restores a pruned service before its route, and deletes the one that replaced it', () => {
  return inTeam(
    { tool: 'apply', inputs: { ...WEB, ...FAST }, installed: buildShopWithSearch('1', 'search') },
    async (team) => {
      const lastApplied = team.object('Service', 'search').metadata.annotations;
      await team.deploy(buildShopWithSearch('2', 'finder'), { prune: 'part=shop' });
      expect(listObjectNames(team, 'v1', 'Service')).toEqual(['finder', 'web']);

      expectStatus(await rollBack(team), 'promoted', 'completed', 0);
      expect(listObjectNames(team, 'v1', 'Service')).toEqual(['search', 'web']);
      expect(listObjectNames(team, 'apps/v1', 'Deployment')).toEqual(['search', 'web']);
      expect(Object.keys(team.object('Service', 'search').metadata.annotations ?? {})).toEqual(
        Object.keys(lastApplied ?? {}),
      );
    },
  );
});

test('without its record, refuses to start the old version without its Secret, and is not green if allowed to', () =>
  inTeam({ tool: 'apply', inputs: { ...WEB, ...FAST }, installed: buildApp('1') }, async (team) => {
    await team.deploy(buildApp('2'));
    deleteRecords(team);

    const refused = await rollBack(team);
    expectStatus(refused, 'rejected', 'nothing-to-roll-back', 1);
    expectFinding(refused, 'rollback-secret-unknown', 'error', 'Secret mail');
    expect(team.readTags('web', 'worker')).toEqual(['2', '2']);

    const allowed = await rollBack(team, { allow: 'Secret/mail' });
    expectStatus(allowed, 'halted', 'release-incomplete', 1);
    expect(allowed.result.reason).toContain('Deployment worker');
    expect(team.readTags('web', 'worker')).toEqual(['1', '2']);
  }));

test('a Helm rollback whose record was deleted returns to the revision, and warns', () =>
  inTeam({ tool: 'helm', inputs: { ...WEB, ...FAST }, installed: buildApp('1') }, async (team) => {
    await team.deploy(buildApp('2'));
    deleteRecords(team);

    const rollback = await rollBack(team);

    expectStatus(rollback, 'promoted', 'completed', 0);
    expectFinding(rollback, 'rollback-incomplete', 'warning', 'hand edits');
    expect(team.readTags('web', 'worker')).toEqual(['1', '1']);
  }));

test('a Helm rollback after one that failed aims at the same revision', () =>
  inTeam({ tool: 'helm', inputs: { ...WEB, ...FAST }, installed: buildApp('1') }, async (team) => {
    await team.deploy(buildApp('2'));
    const [first, second] = team.helm?.history ?? [];
    if (first && second)
      team.helm?.history.push({
        ...first,
        revision: 3,
        status: 'failed',
        description: 'Rollback "shop" failed: timed out',
      });

    expectStatus(await rollBack(team), 'promoted', 'completed', 0);
    expect(team.readTags('web', 'worker')).toEqual(['1', '1']);
  }));

test('rejects the rollback of a release that only added a claim, and restarts nothing', () =>
  inTeam({ tool: 'apply', inputs: WEB, installed: buildRoutedService('web', '1') }, async (team) => {
    await team.deploy(buildRoutedService('web', '2'));
    await team.deploy([...buildRoutedService('web', '2'), ...NEW_DATA_OBJECTS]);
    const stable = structuredClone(team.object('Deployment', 'web').spec);
    const rollback = await rollBack(team);

    expectStatus(rollback, 'rejected', 'nothing-to-roll-back', 1);
    expectFinding(rollback, 'rollback-restores-nothing', 'error');
    expect(team.object('Deployment', 'web').spec).toEqual(stable);
  }));

test('does not bring back a follower that was deleted after the release', () =>
  inTeam({ tool: 'apply', inputs: { ...WEB, ...FAST }, installed: buildApp('1') }, async (team) => {
    await team.release({ image: 'registry.example/web:2', followers: 'deployment/worker' });
    team.cluster.delete('apps/v1', 'Deployment', 'shop', 'worker');

    expectStatus(await rollBack(team), 'promoted', 'completed', 0);
    expect([...team.readTags('web'), ...listObjectNames(team, 'apps/v1', 'Deployment')]).toEqual(['1', 'web']);
  }));
