// Tests the current version against the cluster state that whole releases by released versions left behind.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readReleasedSnapshot, restoreReleasedSnapshot } from '../../released/snapshot.ts';
import { getImageTag } from '../../sandbox/cluster/behaviour.ts';
import { installApplication, MAIL_KEY, type ReleaseMethod, type WholeApp } from '../../sandbox/released-app.ts';
import { buildShopObjects } from '../../sandbox/shop.ts';
import { buildGroupRelease, GROUP_SERVICES } from '../harness/group-shop.ts';
import { expectStatus } from '../harness/rollout-control.ts';
import { GOOD_IMAGE, inShop, openShop, type Shop } from '../harness/shop.ts';
import {
  expectWholeReleaseCleanedUp,
  getFirstContainerImage,
  readSettingsVersion,
} from '../harness/whole-release-shop.ts';

/** Writes the release's files by installing the application in a second, temporary shop. */
const writeApplicationFiles = async (via: ReleaseMethod): Promise<WholeApp> => {
  const scratchShop = await openShop({ objects: [] });
  const app = installApplication(scratchShop.cluster, via, buildShopObjects());
  await scratchShop.stop();
  return app;
};

const inRestoredShop = (version: string, name: string, body: (shop: Shop) => Promise<void>) =>
  inShop({ objects: [] }, async (shop) => {
    await restoreReleasedSnapshot(shop, readReleasedSnapshot(version, name));
    await shop.ready('shop', /^(?:group|pruned)/.test(name) ? 'web' : 'checkout');
    await body(shop);
  })();

const readVersions = (shop: Shop): readonly string[] => [
  ...['checkout', 'worker'].map((name) => getImageTag(getFirstContainerImage(shop.object('Deployment', name)))),
  readSettingsVersion(shop),
];

/** These versions saved `previous` annotations for a rollback. Version 1.1.0 (7fd7f4e3) began to save a record. */
const VERSIONS_WITHOUT_RECORD = ['bbafa646', 'db1b7385'];
const VERSIONS_WITH_RECORD = ['7fd7f4e3', '3782051f2', '1.2.0'];
const VERSIONS = [...VERSIONS_WITHOUT_RECORD, ...VERSIONS_WITH_RECORD];
const VERSIONS_SINCE_1_0 = ['db1b7385', ...VERSIONS_WITH_RECORD];
const ROLLBACK = { command: 'rollback', image: '' };

test.each(VERSIONS)('resumes, promotes and rolls back an `apply` release that version %s paused', async (version) => {
  const app = await writeApplicationFiles('apply');
  await inRestoredShop(version, 'apply-paused-at-20', async (shop) => {
    await shop.ready('shop', 'checkout-canary');

    expectStatus(
      await shop.release({ ...app.inputs(GOOD_IMAGE), command: 'resume' }, app.run),
      'promoted',
      'completed',
      0,
    );
    expect(readVersions(shop)).toEqual(['1.4.2', '1.4.2', '1.4.2']);
    expectWholeReleaseCleanedUp(shop);

    expectStatus(await shop.release(ROLLBACK), 'promoted', 'completed', 0);
    expect(readVersions(shop)).toEqual(['1.4.1', '1.4.1', '1.4.1']);
  }).finally(app.close);
});

test.each(VERSIONS)('aborts an `apply` release that version %s paused', (version) =>
  inRestoredShop(version, 'apply-paused-at-20', async (shop) => {
    await shop.ready('shop', 'checkout-canary');

    expectStatus(await shop.release({ command: 'abort', image: '' }), 'aborted', 'aborted-by-user', 1);
    expect(readVersions(shop)).toEqual(['1.4.1', '1.4.1', '1.4.1']);
  }),
);

test.each(VERSIONS)('rolls back a `followers` release of version %s', (version) =>
  inRestoredShop(version, 'followers-promoted', async (shop) => {
    expect(shop.object('Deployment', 'checkout').metadata.annotations).toHaveProperty([
      'canary-rollout.github.io/last-release',
    ]);

    expectStatus(await shop.release(ROLLBACK), 'promoted', 'completed', 0);
    expect(readVersions(shop)).toEqual(['1.4.1', '1.4.1', '1.4.1']);
  }),
);

test.each(VERSIONS_WITHOUT_RECORD)(
  'rolls back an `apply` release of version %s, and fails for the Secret that it did not record',
  (version) =>
    inRestoredShop(version, 'apply-promoted', async (shop) => {
      for (let run = 0; run < 2; run += 1) {
        const rollback = await shop.release(ROLLBACK);

        expectStatus(rollback, 'halted', 'release-incomplete', 1);
        expect(rollback.result.reason).toContain('Secret mail');
        expect(readVersions(shop)).toEqual(['1.4.1', '1.4.1', '1.4.1']);
      }
    }),
);

test.each(VERSIONS_WITH_RECORD)(
  'rolls back an `apply` release of version %s from its rollback record, including the Secret',
  (version) =>
    inRestoredShop(version, 'apply-promoted', async (shop) => {
      expectStatus(await shop.release(ROLLBACK), 'promoted', 'completed', 0);
      expect(readVersions(shop)).toEqual(['1.4.1', '1.4.1', '1.4.1']);
      expect(shop.cluster.get('v1', 'Secret', 'shop', 'mail')?.['data']).toEqual({ KEY: btoa(`${MAIL_KEY}1.4.1`) });
    }),
);

test.each(VERSIONS_SINCE_1_0)('resumes a rollback that version %s paused', (version) =>
  inRestoredShop(version, 'apply-rollback-paused-at-20', async (shop) => {
    await shop.ready('shop', 'checkout-canary');

    expectStatus(await shop.release({ command: 'resume', image: '' }), 'promoted', 'completed', 0);
    expect(readVersions(shop)).toEqual(['1.4.1', '1.4.1', '1.4.1']);
  }),
);

const GROUP = { deployment: 'web, api, admin', route: '', image: '' };
const readGroupVersions = (shop: Shop): readonly string[] => [
  ...[...GROUP_SERVICES, 'worker'].map((name) => getImageTag(getFirstContainerImage(shop.object('Deployment', name)))),
  (shop.object('ConfigMap', 'settings')['data'] as { MODE: string }).MODE,
];

test.each(VERSIONS_SINCE_1_0)(
  'rolls back several services that version %s released, and adds to its history',
  (version) =>
    inRestoredShop(version, 'group-promoted', async (shop) => {
      const readHistory = () => Object.values(shop.object('ConfigMap', 'canary-history-web')['data'] as object).join();
      const [earlierId] = readHistory().match(/(?<="rolloutId":")\w+|(?<="id":")\w+/) ?? [];

      const rollback = await shop.release({ ...ROLLBACK, ...GROUP });

      expectStatus(rollback, 'promoted', 'completed', 0);
      expect(readGroupVersions(shop)).toEqual(['1', '1', '1', '1', '1']);
      expect(readHistory()).toContain(earlierId);
      expect(readHistory()).toContain(rollback.result.rollout?.id);
    }),
);

test.each(VERSIONS_SINCE_1_0)('aborts a rollout of several services that version %s paused', (version) =>
  inRestoredShop(version, 'group-paused-at-20', async (shop) => {
    await shop.ready('shop', 'web-canary');

    expectStatus(await shop.release({ ...GROUP, command: 'abort' }), 'aborted', 'aborted-by-user', 1);
    expect(readGroupVersions(shop)).toEqual(['1', '1', '1', '1', '1']);
    expectWholeReleaseCleanedUp(shop, []);
  }),
);

test.each(VERSIONS_SINCE_1_0)('resumes, promotes and rolls back several services that version %s paused', (version) =>
  inRestoredShop(version, 'group-paused-at-20', async (shop) => {
    await shop.ready('shop', 'web-canary');
    const workspace = mkdtempSync(join(tmpdir(), 'canary-rollout-upgrade-'));
    const files = { apiVersion: 'v1', kind: 'List', items: buildGroupRelease('2') };
    writeFileSync(join(workspace, '1.json'), JSON.stringify(files));

    const resumed = await shop
      .release({ ...GROUP, command: 'resume', apply: '1.json' }, { workspace })
      .finally(() => rmSync(workspace, { recursive: true, force: true }));

    expectStatus(resumed, 'promoted', 'completed', 0);
    expect(readGroupVersions(shop)).toEqual(['2', '2', '2', '2', '2']);
    expectStatus(await shop.release({ ...ROLLBACK, ...GROUP }), 'promoted', 'completed', 0);
    expect(readGroupVersions(shop)).toEqual(['1', '1', '1', '1', '1']);
  }),
);

test('does not route to a Service that version db1b7385 pruned, and fails', () =>
  inRestoredShop('db1b7385', 'pruned-service', async (shop) => {
    const rollback = await shop.release({ ...ROLLBACK, deployment: 'web', route: '' });

    expectStatus(rollback, 'halted', 'release-incomplete', 1);
    expect(rollback.result.reason).toContain('HTTPRoute search');
    expect(getImageTag(getFirstContainerImage(shop.object('Deployment', 'web')))).toBe('1');
    expect(JSON.stringify(shop.object('HTTPRoute', 'search').spec)).toContain('finder');
    expect(shop.object('Deployment', 'finder').metadata.deletionTimestamp).toBeUndefined();
  }));

test.each(VERSIONS_WITH_RECORD)(
  'recreates a Service that version %s pruned from its rollback record, and routes to it',
  (version) =>
    inRestoredShop(version, 'pruned-service', async (shop) => {
      expectStatus(await shop.release({ ...ROLLBACK, deployment: 'web', route: '' }), 'promoted', 'completed', 0);
      for (const name of ['web', 'search'])
        expect(getImageTag(getFirstContainerImage(shop.object('Deployment', name)))).toBe('1');
      expect(shop.object('Service', 'search').metadata.labels).toEqual({ part: 'shop' });
      expect(shop.object('HTTPRoute', 'search').spec).toMatchObject({ rules: [{ backendRefs: [{ name: 'search' }] }] });
    }),
);
