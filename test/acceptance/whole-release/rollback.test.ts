// Tests that `command: rollback` undoes a release made with `apply`, or fails.
import { expect, test } from 'vitest';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import { buildHookJobManifest, buildRoutedService } from '../../sandbox/manifests.ts';
import { MAIL_KEY } from '../../sandbox/released-app.ts';
import { expectFinding } from '../harness/findings.ts';
import { expectStatus } from '../harness/rollout-control.ts';
import { GOOD_IMAGE } from '../harness/shop.ts';
import { inTeam } from '../harness/team.ts';
import { inWholeReleaseShop, type WholeReleaseShop } from '../harness/whole-release-shop.ts';

const rollBack = (shop: WholeReleaseShop) => shop.release({ command: 'rollback', image: '' });

/** Gives the ConfigMap a name of its own in each release, as Kustomize's generator does. */
const deployWithGeneratedConfig = (shop: WholeReleaseShop, suffix: string) => {
  shop.app.edit = (objects) =>
    JSON.parse(JSON.stringify(objects).replaceAll('"settings"', `"settings-${suffix}"`)).map((object: KubeObject) =>
      object.kind === 'ConfigMap' ? { ...object, metadata: { ...object.metadata, labels: { part: 'shop' } } } : object,
    );
  return shop.deploy(`registry.example/checkout:2.0.0-${suffix}`, { prune: 'part=shop' });
};

const listGeneratedConfig = ({ cluster }: WholeReleaseShop): readonly string[] =>
  cluster.list('v1', 'ConfigMap', 'shop').flatMap(({ metadata }) => (metadata.labels?.['part'] ? metadata.name : []));

test("`prune` keeps the previous version's config for a rollback, until the next release", () =>
  inWholeReleaseShop('apply', async (shop) => {
    await deployWithGeneratedConfig(shop, 'a');
    await deployWithGeneratedConfig(shop, 'b');
    expectFinding(await deployWithGeneratedConfig(shop, 'c'), 'prune-keeps-previous-config', 'note', 'settings-b');
    expectStatus(await deployWithGeneratedConfig(shop, 'c'), 'unchanged', 'already-running', 0);
    expect(listGeneratedConfig(shop)).toEqual(['settings-b', 'settings-c']);

    expectStatus(await rollBack(shop), 'promoted', 'completed', 0);
    expect(shop.versions().slice(0, 2)).toEqual(['2.0.0-b', '2.0.0-b']);

    await deployWithGeneratedConfig(shop, 'd');
    expect(listGeneratedConfig(shop)).toEqual(['settings-b', 'settings-d']);
  }));

test('rolls back a release that changed only a Secret, with a canary and without a warning about stable', () =>
  inWholeReleaseShop('apply', async (shop) => {
    await shop.deploy(GOOD_IMAGE);
    const data = { KEY: btoa('a-rotated-key') };
    shop.app.edit = (objects) => objects.map((object) => (object.kind === 'Secret' ? { ...object, data } : object));
    expectStatus(await shop.deploy(GOOD_IMAGE), 'promoted', 'completed', 0);
    const rollback = await rollBack(shop);

    expectStatus(rollback, 'promoted', 'completed', 0);
    expect(rollback.result.steps).not.toEqual([]);
    expect(shop.cluster.get('v1', 'Secret', 'shop', 'mail')?.['data']).toEqual({ KEY: btoa(`${MAIL_KEY}1.4.2`) });
    expect(rollback.result.warnings.join()).not.toContain('Deployment checkout');
    expect(rollback.result.findings.map(({ rule }) => rule)).not.toContain('rollback-changes-config');
  }));

const WEB = { deployment: 'web' };

test('rolls back a release whose failed `PostSync` Job a second run has fixed', () =>
  inTeam({ tool: 'apply', inputs: WEB, installed: buildRoutedService('web', '1') }, async (team) => {
    const build = (jobTag: string) => {
      const job = buildHookJobManifest('announce', jobTag);
      const metadata = { ...job.metadata, annotations: { 'argocd.argoproj.io/hook': 'PostSync' } };
      return [...buildRoutedService('web', '2'), { ...job, metadata }];
    };
    expectStatus(await team.deploy(build('broken-migration')), 'halted', 'release-incomplete', 1);
    expectStatus(await team.deploy(build('broken-migration')), 'halted', 'release-incomplete', 1);
    expectStatus(await team.deploy(build('fixed')), 'promoted', 'completed', 0);
    expectStatus(await team.deploy(build('fixed')), 'unchanged', 'already-running', 0);

    expectStatus(await team.release({ command: 'rollback' }), 'promoted', 'completed', 0);
    expect(team.readTags('web')).toEqual(['1']);
  }));

test('rolls back a stable that had no last-applied configuration, and leaves it without one', () =>
  inTeam({ tool: 'apply', inputs: WEB, installed: [], others: buildRoutedService('web', '1') }, async (team) => {
    const spec = structuredClone(team.object('Deployment', 'web').spec);
    await team.deploy(buildRoutedService('web', '2', { container: { env: [{ name: 'SKIP_AUTH', value: 'true' }] } }));

    expectStatus(await team.release({ command: 'rollback' }), 'promoted', 'completed', 0);
    expect(team.object('Deployment', 'web').spec).toEqual(spec);
    expect(Object.keys(team.object('Deployment', 'web').metadata.annotations ?? {}).join()).not.toContain(
      'last-applied',
    );
  }));
