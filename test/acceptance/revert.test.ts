// A release of the version that stable runs is a revert. It ends the canary, at whichever gate the rollout waits.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { shopObjects } from '../sandbox/shop.ts';
import { LONG, NEXT, only, pass } from './lifecycle.ts';
import { expectClean, GOOD, type Inputs, inShop, type Release, type Shop, STABLE } from './shop.ts';
import { begin, deploy, expectStatus, imageOfStable, lastVersions } from './steering.ts';

const AT_PROMOTION = { until: 'promotion', 'ready-timeout': '1m' } as const;

type Releaser = (shop: Shop, image: string, inputs: Inputs) => Promise<Release>;

const byImage: Releaser = (shop, image, inputs) => shop.release({ ...inputs, image }, LONG);

const byManifest: Releaser = (shop, image, inputs) => {
  const workspace = mkdtempSync(join(tmpdir(), 'canary-rollout-revert-'));
  onTestFinished(() => rmSync(workspace, { recursive: true, force: true }));
  writeFileSync(join(workspace, 'checkout.json'), JSON.stringify(shopObjects({ image })[0]));
  return shop.release({ ...inputs, image: '', manifest: 'checkout.json' }, { ...LONG, workspace });
};

const expectReverted = async (shop: Shop, revert: Release, version = '1.4.1'): Promise<void> => {
  await pass(1_000);
  expectStatus(revert, 'unchanged', 'already-running', 0);
  expect(lastVersions(shop)).toEqual([version]);
  expect(shop.traffic.report().lostBy).toEqual({});
  await expectClean(shop);
};

describe.each([
  ['`image`', byImage, byImage],
  ['`manifest`', byManifest, byManifest],
  ['`image` after a `manifest`', byManifest, byImage],
  ['`manifest` after an `image`', byImage, byManifest],
])('a revert by %s', (_name, release, revert) => {
  test.each([
    ['until: promotion', AT_PROMOTION],
    ['until: 20', { weights: '20, 60', until: '20' }],
  ])('ends a rollout that was left at `%s`', (_gate, inputs) =>
    inShop({ rps: 20 }, async (shop) => {
      expectStatus(await release(shop, GOOD, inputs), 'paused', 'paused', 0);

      await expectReverted(shop, await revert(shop, STABLE, inputs));
    })(),
  );
});

describe('a revert after `until: promotion`', () => {
  test(
    'ends a rollout with `route: replicas`',
    inShop({ objects: shopObjects({ route: null }) }, async (shop) => {
      await shop.ready('shop', 'checkout');
      await pass(1_000);
      shop.traffic.start({ rps: 20, target: 'service/checkout' });
      const inputs = { ...AT_PROMOTION, route: 'replicas' };
      expectStatus(await byImage(shop, GOOD, inputs), 'paused', 'paused', 0);

      await expectReverted(shop, await byImage(shop, STABLE, inputs));
    }),
  );

  test(
    'ends a rollout whose `resume` job died while it waited for the sync',
    inShop({ rps: 20 }, async (shop) => {
      await byImage(shop, GOOD, AT_PROMOTION);
      const resume = begin(shop, only('resume'), LONG);
      await pass(20_000);
      await resume.die();

      await expectReverted(shop, await byImage(shop, STABLE, AT_PROMOTION));
    }),
  );

  test(
    'ends a rollout that halted because the sync never came',
    inShop({ rps: 20 }, async (shop) => {
      await byImage(shop, GOOD, AT_PROMOTION);
      expectStatus(await shop.release(only('resume'), LONG), 'halted', 'stable-not-updated', 1);

      await expectReverted(shop, await byImage(shop, STABLE, AT_PROMOTION));
    }),
  );

  test(
    'returns the traffic to a hotfix that stable runs, if the release names it',
    inShop({ rps: 20 }, async (shop) => {
      await byImage(shop, GOOD, AT_PROMOTION);
      await deploy(shop, NEXT);

      await expectReverted(shop, await byImage(shop, NEXT, AT_PROMOTION), '1.4.3');
    }),
  );

  test(
    'is an ordinary release once the sync has updated stable',
    inShop({ rps: 20 }, async (shop) => {
      await byImage(shop, GOOD, AT_PROMOTION);
      await deploy(shop, GOOD);
      const revert = await byImage(shop, STABLE, AT_PROMOTION);
      await pass(2_000);

      expectStatus(revert, 'paused', 'paused', 0);
      expect([imageOfStable(shop), lastVersions(shop)]).toEqual([GOOD, ['1.4.1']]);
    }),
  );
});

test(
  'a revert ends a rollout whose job died while it waited for approval',
  inShop({ rps: 20 }, async (shop) => {
    const inputs = {
      weights: '',
      interval: '',
      steps: '[{ weight: 20, interval: 1s, approval: true }, { weight: 60 }]',
    };
    const run = begin(shop, inputs, LONG);
    await run.said(/aiting for approval/);
    await run.die();

    await expectReverted(shop, await byImage(shop, STABLE, inputs));
  }),
);
