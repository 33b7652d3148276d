// Tests that a release deletes data only if `allow` names that deletion. The e2e suite `whole` repeats it with real Helm.
import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import { buildManifest, buildRoutedService } from '../../sandbox/manifests.ts';
import { expectFinding, listFindingRuleIds } from '../harness/findings.ts';
import { expectStatus } from '../harness/rollout-control.ts';
import type { ReleaseRun } from '../harness/shop.ts';
import { editObject, inTeam, listObjectNames, TEAM_TOOLS, type Team, type TeamTool } from '../harness/team.ts';

const CLAIM_SPEC = { accessModes: ['ReadWriteMany'], resources: { requests: { storage: '1Gi' } } };
const DELETE_UPLOADS = 'delete:PersistentVolumeClaim/uploads';

const buildClaim = (name: string) => buildManifest('v1', 'PersistentVolumeClaim', name, { spec: CLAIM_SPEC });

const buildDatabase = (replicas: number, policy: object) =>
  buildManifest('apps/v1', 'StatefulSet', 'db', {
    spec: {
      replicas,
      persistentVolumeClaimRetentionPolicy: policy,
      selector: { matchLabels: { app: 'db' } },
      template: {
        metadata: { labels: { app: 'db' } },
        spec: { containers: [{ name: 'db', image: 'registry.example/postgres:17' }] },
      },
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: CLAIM_SPEC }],
    },
  });

/** The sandbox serves no operator's kind, so another custom resource takes its place. */
const buildCustomResource = (spec: object) =>
  buildManifest('elbv2.k8s.aws/v1beta1', 'TargetGroupBinding', 'db', { spec });

const buildApp = (tag: string, ...others: readonly KubeObject[]) => [...others, ...buildRoutedService('web', tag)];

const inTeamWith = (objects: readonly KubeObject[], body: (team: Team) => Promise<void>, tool: TeamTool = 'helm') =>
  inTeam({ tool, installed: buildApp('1', ...objects), inputs: { deployment: 'web' } }, body);

const listClaims = (team: Team) => listObjectNames(team, 'v1', 'PersistentVolumeClaim');

const expectRejectedFor = (release: ReleaseRun, allowEntry: string): void => {
  expectStatus(release, 'rejected', 'invalid-config', 1);
  expectFinding(release, 'release-deletes-data', 'error');
  expect(release.summary).toContain(`allow: ${allowEntry}`);
};

const markAsKept = (team: Team, policy: string | null): void =>
  editObject(team, team.cluster.get('v1', 'PersistentVolumeClaim', 'shop', 'uploads') as KubeObject, ({ metadata }) => {
    metadata.annotations = policy === null ? {} : { 'helm.sh/resource-policy': policy };
  });

describe.concurrent('a chart that no longer has a claim', () => {
  test.each([
    ['a release', {}],
    ['a plan', { command: 'plan' }],
    ['a hotfix', { 'skip-analysis': 'true' }],
    ['`until: verdict`', { until: 'verdict' }],
    ['a release that allows a shared volume', { allow: 'PersistentVolumeClaim/uploads' }],
    ['a release that allows the rule id', { allow: 'release-deletes-data' }],
    ['a release that may delete another claim', { allow: 'delete:PersistentVolumeClaim/media' }],
  ])('is rejected in %s, before any write', (_, inputs) =>
    inTeamWith([buildClaim('uploads')], async (team) => {
      const release = await team.deploy(buildApp('2', buildClaim('media')), inputs);

      expectRejectedFor(release, DELETE_UPLOADS);
      expect(release.summary).toContain(
        'kubectl annotate --namespace shop persistentvolumeclaim/uploads helm.sh/resource-policy=keep',
      );
      expect(listClaims(team)).toEqual(['uploads']);
    }),
  );

  test('is rejected if the release changes no pod', () =>
    inTeamWith([buildClaim('uploads')], async (team) => {
      expectRejectedFor(await team.deploy(buildApp('1')), DELETE_UPLOADS);
    }));

  test.each(['keep', 'Keep'])('is released if the claim is marked `%s`, and the claim stays', (policy) =>
    inTeamWith([buildClaim('uploads')], async (team) => {
      markAsKept(team, policy);

      expectStatus(await team.deploy(buildApp('2')), 'promoted', 'completed', 0);
      expect(listClaims(team)).toEqual(['uploads']);
    }),
  );

  test('deletes the claim if `allow` names it, and a rollback warns that the new claim is empty', () =>
    inTeamWith([buildClaim('uploads')], async (team) => {
      const release = await team.deploy(buildApp('2'), { allow: DELETE_UPLOADS });
      expectStatus(release, 'promoted', 'completed', 0);
      expectFinding(release, 'release-deletes-data', 'warning', 'uploads');
      expect(listFindingRuleIds(release)).not.toContain('allow-unused');
      expect(listClaims(team)).toEqual([]);

      const rollback = await team.release({ command: 'rollback', helm: 'upgrade shop', 'skip-analysis': 'true' });
      expectFinding(rollback, 'rollback-incomplete', 'warning', 'PersistentVolumeClaim shop/uploads');
    }));

  test('keeps the claim if its mark is removed during the canary', () =>
    inTeamWith([buildClaim('uploads')], async (team) => {
      markAsKept(team, 'keep');
      expectStatus(await team.deploy(buildApp('2'), { weights: '20, 50', until: '20' }), 'paused', 'paused', 0);
      markAsKept(team, null);
      const resumed = await team.deploy(buildApp('2'), { command: 'resume' });

      expectStatus(resumed, 'promoted', 'completed', 0);
      expect(resumed.summary).toContain('kubectl delete --namespace shop persistentvolumeclaim/uploads');
      expect(listClaims(team)).toEqual(['uploads']);
    }));

  test('keeps a claim that has become a hook', () =>
    inTeamWith([buildClaim('uploads')], async (team) => {
      const hook = buildClaim('uploads');
      hook.metadata.annotations = { 'helm.sh/hook': 'pre-upgrade' };

      const release = await team.deploy(buildApp('2', hook));

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.summary).not.toContain('kubectl delete');
      expect(listClaims(team)).toEqual(['uploads']);
    }));
});

describe.concurrent('a chart that no longer has another object', () => {
  test.each([
    ['a StatefulSet that deletes its claims', buildDatabase(1, { whenDeleted: 'Delete' }), 'StatefulSet/db'],
    ['a custom resource with storage', buildCustomResource({ volume: { size: '1Gi' } }), 'TargetGroupBinding/db'],
  ])('is rejected for %s', (_, object, name) =>
    inTeamWith([object], async (team) => expectRejectedFor(await team.deploy(buildApp('2')), `delete:${name}`)),
  );

  test('is rejected for the owner of a claim', () =>
    inTeamWith([buildCustomResource({})], async (team) => {
      const { apiVersion, kind, metadata } = buildCustomResource({});
      const uid = team.cluster.get(apiVersion, kind, 'shop', metadata.name)?.metadata.uid ?? '';
      const claim = buildClaim('db-1');
      claim.metadata.ownerReferences = [{ apiVersion, kind, name: metadata.name, uid }];
      team.cluster.apply([claim]);

      expectRejectedFor(await team.deploy(buildApp('2')), 'delete:TargetGroupBinding/db');
    }));

  test.each([
    ['a StatefulSet that retains its claims', buildDatabase(1, { whenDeleted: 'Retain' })],
    ['a custom resource without storage', buildCustomResource({})],
  ])('deletes %s', (_, object) =>
    inTeamWith([object], async (team) => {
      expectStatus(await team.deploy(buildApp('2')), 'promoted', 'completed', 0);
      expect(listObjectNames(team, object.apiVersion, object.kind)).toEqual([]);
    }),
  );
});

test('a release with `apply` and `prune` keeps a claim that the files no longer have', () =>
  inTeamWith(
    [buildClaim('uploads')],
    async (team) => {
      expectStatus(await team.deploy(buildApp('2'), { prune: '!keep' }), 'promoted', 'completed', 0);
      expect(listClaims(team)).toEqual(['uploads']);
    },
    'apply',
  ));

describe.concurrent.each(TEAM_TOOLS)('a StatefulSet that is scaled down with %s', (tool) => {
  test.each([
    ['Delete', '', ['data-db-1', 'data-db-2']],
    ['Delete', 'delete:PersistentVolumeClaim/data-db-2', ['data-db-1']],
    ['Retain', '', []],
  ])('with `whenScaled: %s` and `allow: %s`, is rejected for %j', (whenScaled, allow, claims) =>
    inTeamWith(
      [buildDatabase(3, { whenScaled: 'Delete' })],
      async (team) => {
        const plan = await team.deploy(buildApp('2', buildDatabase(1, { whenScaled })), { command: 'plan', allow });
        const errors = plan.result.findings.filter(({ severity }) => severity === 'error');

        expect(errors.map(({ where }) => where)).toEqual(claims.map((name) => `PersistentVolumeClaim shop/${name}`));
      },
      tool,
    ),
  );

  test('keeps the size that it got during the canary', () =>
    inTeamWith(
      [buildDatabase(0, { whenScaled: 'Delete' })],
      async (team) => {
        const objects = buildApp('2', buildDatabase(0, { whenScaled: 'Delete', whenDeleted: 'Retain' }));
        const readDatabase = () => team.cluster.get('apps/v1', 'StatefulSet', 'shop', 'db') as KubeObject;
        expectStatus(await team.deploy(objects, { weights: '20, 50', until: '20' }), 'paused', 'paused', 0);
        editObject(team, readDatabase(), ({ spec }) => Object.assign(spec ?? {}, { replicas: 2 }));
        const resumed = await team.deploy(objects, { command: 'resume' });

        expect(readDatabase().spec).toMatchObject({
          replicas: 2,
          persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain' },
        });
        expect(resumed.result.warnings.filter((text) => text.startsWith('StatefulSet db'))).toHaveLength(1);
      },
      tool,
    ));
});

describe.concurrent.each([
  ['--atomic', ['PersistentVolumeClaim shop/data-db-1']],
  ['', []],
])('a Helm upgrade with the flags `%s` is rejected for %j', (flag, places) => {
  const listErrorPlaces = async (team: Team, database: KubeObject) => {
    const helm = `${team.toInputs(buildApp('2', database))['helm']} ${flag}`;
    const { findings } = (await team.release({ command: 'plan', helm })).result;
    return findings.filter(({ severity }) => severity === 'error').map(({ where }) => where);
  };

  test('if a new StatefulSet takes over an existing claim', () =>
    inTeamWith([], async (team) => {
      team.cluster.apply([buildClaim('data-db-1')]);

      expect(await listErrorPlaces(team, buildDatabase(2, { whenDeleted: 'Delete' }))).toEqual(places);
    }));

  test('if the earlier revision lacks a pod that was added by hand', () =>
    inTeamWith([buildDatabase(1, { whenScaled: 'Delete' })], async (team) => {
      team.cluster.apply([buildDatabase(2, { whenScaled: 'Delete' })]);

      expect(await listErrorPlaces(team, buildDatabase(2, { whenScaled: 'Delete' }))).toEqual(places);
    }));
});

test('a Helm rollback keeps an object that the release adopted, and deletes one that it created', () => {
  const [adopted, created] = ['adopted', 'created'].map((name) => buildManifest('v1', 'ConfigMap', name, { data: {} }));
  const options = { tool: 'helm', installed: buildApp('1'), inputs: { deployment: 'web' } } as const;
  return inTeam({ ...options, others: [adopted as KubeObject] }, async (team) => {
    await team.deploy(buildApp('2', adopted as KubeObject, created as KubeObject));
    const rollback = await team.release({ command: 'rollback', helm: 'upgrade shop', 'skip-analysis': 'true' });

    expectStatus(rollback, 'promoted', 'completed', 0);
    expectFinding(rollback, 'rollback-incomplete', 'warning', 'ConfigMap adopted');
    const names = listObjectNames(team, 'v1', 'ConfigMap');
    expect([names.includes('adopted'), names.includes('created')]).toEqual([true, false]);
  });
});

test('a Helm upgrade with `--atomic` does not start if a StatefulSet was scaled up during the canary', () =>
  inTeamWith([buildDatabase(0, { whenScaled: 'Delete' })], async (team) => {
    const helm = `${team.toInputs(buildApp('2', buildDatabase(0, { whenScaled: 'Delete' })))['helm']} --atomic`;
    expectStatus(await team.release({ helm, weights: '20, 50', until: '20' }), 'paused', 'paused', 0);
    team.cluster.apply([buildDatabase(2, { whenScaled: 'Delete' })]);

    expectStatus(await team.release({ helm, command: 'resume' }), 'rolled-back', 'promote-failed', 1);
    expect(team.helm?.history).toHaveLength(1);
  }));
