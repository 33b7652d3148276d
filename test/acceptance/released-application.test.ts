// Tests the current version against the cluster state that whole releases by version bbafa646 left behind.
import { expect, test } from 'vitest';
import { readReleasedSnapshot, restoreReleasedSnapshot } from '../released/snapshot.ts';
import { installApplication, type ReleaseMethod, type WholeApp } from '../sandbox/application.ts';
import { getImageTag } from '../sandbox/cluster/behaviour.ts';
import { buildShopObjects } from '../sandbox/shop.ts';
import { expectStatus } from './rollout-control.ts';
import { GOOD_IMAGE, inShop, openShop, type Shop } from './shop.ts';
import { expectWholeReleaseCleanedUp, getFirstContainerImage, readSettingsVersion } from './whole-release-shop.ts';

/** Writes the release's files by installing the application in a second, temporary shop. */
const writeApplicationFiles = async (via: ReleaseMethod): Promise<WholeApp> => {
  const scratchShop = await openShop({ objects: [] });
  const app = installApplication(scratchShop.cluster, via, buildShopObjects());
  await scratchShop.stop();
  return app;
};

const inRestoredShop = (name: string, body: (shop: Shop) => Promise<void>) =>
  inShop({ objects: [] }, async (shop) => {
    await restoreReleasedSnapshot(shop, readReleasedSnapshot('bbafa646', name));
    await shop.ready('shop', 'checkout');
    await body(shop);
  })();

const readVersions = (shop: Shop): readonly string[] => [
  ...['checkout', 'worker'].map((name) => getImageTag(getFirstContainerImage(shop.object('Deployment', name)))),
  readSettingsVersion(shop),
];

test('resumes and promotes an `apply` release that an older version paused', async () => {
  const app = await writeApplicationFiles('apply');
  await inRestoredShop('apply-paused-at-20', async (shop) => {
    await shop.ready('shop', 'checkout-canary');

    expectStatus(
      await shop.release({ ...app.inputs(GOOD_IMAGE), command: 'resume' }, app.run),
      'promoted',
      'completed',
      0,
    );
    expect(readVersions(shop)).toEqual(['1.4.2', '1.4.2', '1.4.2']);
    expectWholeReleaseCleanedUp(shop);
  }).finally(app.close);
});

test.each(['apply', 'followers'])("rolls back an older version's `%s` release from its `previous` annotations", (via) =>
  inRestoredShop(`${via}-promoted`, async (shop) => {
    expect(shop.object('Deployment', 'checkout').metadata.annotations).toHaveProperty([
      'canary-rollout.github.io/last-release',
    ]);

    expectStatus(await shop.release({ command: 'rollback', image: '' }), 'promoted', 'completed', 0);
    expect(readVersions(shop)).toEqual(['1.4.1', '1.4.1', '1.4.1']);
  }),
);
