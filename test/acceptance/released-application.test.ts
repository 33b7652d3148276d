// What bbafa646 left of whole releases, opened by today's version.
import { expect, test } from 'vitest';
import { readSnapshot, restoreSnapshot } from '../released/snapshot.ts';
import { installApplication, type Via, type WholeApp } from '../sandbox/application.ts';
import { tagOf } from '../sandbox/cluster/behaviour.ts';
import { shopObjects } from '../sandbox/shop.ts';
import { GOOD, inShop, openShop, type Shop } from './shop.ts';
import { expectStatus } from './steering.ts';
import { expectNothingLeft, imageIn, settingsOf } from './whole.ts';

/** The files of the release, which installing the application in a second shop writes. */
const writeFiles = async (via: Via): Promise<WholeApp> => {
  const other = await openShop({ objects: [] });
  const app = installApplication(other.cluster, via, shopObjects());
  await other.stop();
  return app;
};

const inRestoredShop = (name: string, body: (shop: Shop) => Promise<void>) =>
  inShop({ objects: [] }, async (shop) => {
    await restoreSnapshot(shop, readSnapshot('bbafa646', name));
    await shop.ready('shop', 'checkout');
    await body(shop);
  })();

const readVersions = (shop: Shop): readonly string[] => [
  ...['checkout', 'worker'].map((name) => tagOf(imageIn(shop.object('Deployment', name)))),
  settingsOf(shop),
];

test('a paused release by `apply` is resumed to its end', async () => {
  const app = await writeFiles('apply');
  await inRestoredShop('apply-paused-at-20', async (shop) => {
    await shop.ready('shop', 'checkout-canary');

    expectStatus(await shop.release({ ...app.inputs(GOOD), command: 'resume' }, app.run), 'promoted', 'completed', 0);
    expect(readVersions(shop)).toEqual(['1.4.2', '1.4.2', '1.4.2']);
    expectNothingLeft(shop);
  }).finally(app.close);
});

test.each(['apply', 'followers'])('a release by `%s` is rolled back from its `previous` annotations', (via) =>
  inRestoredShop(`${via}-promoted`, async (shop) => {
    expect(shop.object('Deployment', 'checkout').metadata.annotations).toHaveProperty([
      'canary-rollout.github.io/last-release',
    ]);

    expectStatus(await shop.release({ command: 'rollback', image: '' }), 'promoted', 'completed', 0);
    expect(readVersions(shop)).toEqual(['1.4.1', '1.4.1', '1.4.1']);
  }),
);
