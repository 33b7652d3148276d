// Tests that `command: rollback` brings back what ran before the last release, from its rollback record.
import { createHash } from 'node:crypto';
import { gunzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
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
const buildIncompressibleText = (seed: string) =>
  createHash('shake256', { outputLength: 90_000 }).update(seed).digest('base64');
const readStoredRevision = (team: Team, revision: number) => {
  const { release } = readData(team, 'Secret', `${HELM_SECRET_PREFIX}${revision}`) as { release: string };
  return gunzipSync(Buffer.from(atob(release), 'base64')).toString();
};
const listRecords = (team: Team) =>
  team.cluster.list('v1', 'ConfigMap', 'shop').filter(({ metadata }) => metadata.name.startsWith('web-rollback-'));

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

  test('undoes only an `image` release that came after it, and a second rollback undoes the first', () =>
    inTeam({ tool, inputs: { ...WEB, ...FAST }, installed: buildApp('1') }, async (team) => {
      await team.deploy(buildApp('2'));
      await team.release({ image: 'registry.example/web:3' });

      for (const tag of ['2', '3']) {
        expectStatus(await rollBack(team), 'promoted', 'completed', 0);
        expect([...team.readTags('web', 'worker'), ...team.readModes('web')]).toEqual([tag, '2', '2']);
      }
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

  test('completes a rollback whose worker did not start, instead of reversing it', () =>
    inTeam({ tool, inputs: { ...WEB, ...FAST }, installed: buildApp('1', 'worker') }, async (team) => {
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
});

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

test('restores all of 522 changed objects', () => {
  const names = Array.from({ length: 520 }, (_, index) => `c${index}`);
  const build = (tag: string) => [
    ...buildRoutedService('web', tag),
    buildDeploymentManifest('worker', tag),
    ...names.map((name) => buildConfigMapManifest(name, { level: tag })),
  ];
  return inTeam({ tool: 'apply', inputs: { ...WEB, ...FAST }, installed: build('1') }, async (team) => {
    await team.deploy(build('2'));

    expectStatus(await rollBack(team), 'promoted', 'completed', 0);
    expect(team.readTags('web', 'worker')).toEqual(['1', '1']);
    expect(new Set(names.map((name) => JSON.stringify(readData(team, 'ConfigMap', name))))).toEqual(
      new Set(['{"level":"1"}']),
    );
  });
});

test('stores a record that is larger than one Secret', () => {
  const build = (tag: string) => [
    ...buildRoutedService('web', tag),
    ...['a', 'b', 'c', 'd', 'e'].map((name) =>
      buildConfigMapManifest(name, { model: buildIncompressibleText(name + tag) }),
    ),
  ];
  return inTeam({ tool: 'apply', inputs: { ...WEB, ...FAST }, installed: build('1') }, async (team) => {
    await team.deploy(build('2'));
    expect(listObjectNames(team, 'v1', 'Secret').length).toBeGreaterThan(2);

    expectStatus(await rollBack(team), 'promoted', 'completed', 0);
    expect(readData(team, 'ConfigMap', 'e')).toEqual({ model: buildIncompressibleText('e1') });
  });
});

test.each([
  [
    'deleted',
    (team: Team, record: KubeObject) => void team.cluster.delete('v1', 'ConfigMap', 'shop', record.metadata.name),
  ],
  [
    'edited',
    (team: Team, record: KubeObject) => editObject(team, record, (object) => Object.assign(object, { data: {} })),
  ],
])(
  'if the record was %s, refuses to start the old version without its Secret, and is not green if allowed to',
  (_, damage) =>
    inTeam({ tool: 'apply', inputs: { ...WEB, ...FAST }, installed: buildApp('1') }, async (team) => {
      await team.deploy(buildApp('2'));
      for (const record of listRecords(team)) damage(team, record);

      const refused = await rollBack(team);
      expectStatus(refused, 'rejected', 'nothing-to-roll-back', 1);
      expectFinding(refused, 'rollback-secret-unknown', 'error', 'Secret mail');
      expect(team.readTags('web', 'worker')).toEqual(['2', '2']);

      const allowed = await rollBack(team, { allow: 'Secret/mail' });
      expectStatus(allowed, 'halted', 'release-incomplete', 1);
      expect(allowed.result.reason).toContain('Deployment worker');
      expect(team.readTags('web', 'worker')).toEqual(['1', '2']);
    }),
);

test('a Helm rollback whose record was deleted returns to the revision, and warns', () =>
  inTeam({ tool: 'helm', inputs: { ...WEB, ...FAST }, installed: buildApp('1') }, async (team) => {
    await team.deploy(buildApp('2'));
    for (const { metadata } of listRecords(team)) team.cluster.delete('v1', 'ConfigMap', 'shop', metadata.name);

    const rollback = await rollBack(team);

    expectStatus(rollback, 'promoted', 'completed', 0);
    expectFinding(rollback, 'rollback-incomplete', 'warning', 'hand edits');
    expect(team.readTags('web', 'worker')).toEqual(['1', '1']);
  }));

test('a release that is rejected leaves the record of the last one', () =>
  inTeam({ tool: 'apply', inputs: WEB, installed: buildApp('1') }, async (team) => {
    await team.deploy(buildApp('2'));
    await team.deploy(buildApp('3'), { until: '50' });
    await team.release({ command: 'abort' });

    expectStatus(await rollBack(team), 'promoted', 'completed', 0);
    expect([...team.readTags('web', 'worker'), ...team.readModes('web')]).toEqual(['1', '1', '1']);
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

test('a Helm rollback skips a failed upgrade that changed nothing', () =>
  inTeam({ tool: 'helm', inputs: { ...WEB, ...FAST }, installed: buildApp('1') }, async (team) => {
    await team.deploy(buildApp('2'));
    const description = 'Upgrade "shop" failed: pre-upgrade hooks failed';
    team.helm?.history.push({ revision: 3, status: 'failed', description, config: {}, objects: buildApp('3') });

    expectStatus(await rollBack(team), 'promoted', 'completed', 0);
    expect(team.readTags('web', 'worker')).toEqual(['1', '1']);
  }));

test.each(TEAM_TOOLS)('with `%s`, the rollback of a release that added a service removes it, and succeeds', (tool) =>
  inTeam({ tool, inputs: { deployment: 'web, api' }, installed: buildRoutedService('web', '1') }, async (team) => {
    await team.deploy([...buildRoutedService('web', '1'), ...buildRoutedService('api', '1')]);

    expectStatus(await rollBack(team), 'promoted', 'completed', 0);
    expect(listObjectNames(team, 'apps/v1', 'Deployment')).toEqual(['web']);
  }),
);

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
