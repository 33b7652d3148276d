// Releasing the version that stable already runs is a revert. A revert ends the canary at whichever gate the rollout is
// waiting.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { shopObjects } from '../sandbox/shop.ts';
import { LONG, NEXT, only, pass } from './lifecycle.ts';
import { expectClean, GOOD, type Inputs, inShop, type Release, type Shop, STABLE } from './shop.ts';
import { begin, deploy, expectStatus, imageOfStable, lastVersions } from './steering.ts';

const UNTIL_PROMOTION_INPUTS = { until: 'promotion', 'ready-timeout': '1m' } as const;

type ReleaseRunner = (shop: Shop, image: string, inputs: Inputs) => Promise<Release>;

const runImageRelease: ReleaseRunner = (shop, image, inputs) => shop.release({ ...inputs, image }, LONG);

const runManifestRelease: ReleaseRunner = (shop, image, inputs) => {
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
  ['`image`', runImageRelease, runImageRelease],
  ['`manifest`', runManifestRelease, runManifestRelease],
  ['`image` after a `manifest`', runManifestRelease, runImageRelease],
  ['`manifest` after an `image`', runImageRelease, runManifestRelease],
])('a revert by %s', (_name, release, revert) => {
  test.each([
    ['until: promotion', UNTIL_PROMOTION_INPUTS],
    ['until: 20', { weights: '20, 60', until: '20' }],
  ])('a revert ends a rollout that is paused at `%s`', (_gate, inputs) =>
    inShop({ rps: 20 }, async (shop) => {
      expectStatus(await release(shop, GOOD, inputs), 'paused', 'paused', 0);

      await expectReverted(shop, await revert(shop, STABLE, inputs));
    })(),
  );
});

describe('a revert after `until: promotion`', () => {
  test(
    'a revert ends a paused rollout with `route: replicas`',
    inShop({ objects: shopObjects({ route: null }) }, async (shop) => {
      await shop.ready('shop', 'checkout');
      await pass(1_000);
      shop.traffic.start({ rps: 20, target: 'service/checkout' });
      const inputs = { ...UNTIL_PROMOTION_INPUTS, route: 'replicas' };
      expectStatus(await runImageRelease(shop, GOOD, inputs), 'paused', 'paused', 0);

      await expectReverted(shop, await runImageRelease(shop, STABLE, inputs));
    }),
  );

  test(
    'a revert ends a rollout whose `resume` job died while it waited for the GitOps sync',
    inShop({ rps: 20 }, async (shop) => {
      await runImageRelease(shop, GOOD, UNTIL_PROMOTION_INPUTS);
      const resume = begin(shop, only('resume'), LONG);
      await pass(20_000);
      await resume.die();

      await expectReverted(shop, await runImageRelease(shop, STABLE, UNTIL_PROMOTION_INPUTS));
    }),
  );

  test(
    'a revert ends a rollout that halted because the GitOps sync never came',
    inShop({ rps: 20 }, async (shop) => {
      await runImageRelease(shop, GOOD, UNTIL_PROMOTION_INPUTS);
      expectStatus(await shop.release(only('resume'), LONG), 'halted', 'stable-not-updated', 1);

      await expectReverted(shop, await runImageRelease(shop, STABLE, UNTIL_PROMOTION_INPUTS));
    }),
  );

  test(
    'releasing the hotfix that stable runs ends the canary, and returns traffic to stable',
    inShop({ rps: 20 }, async (shop) => {
      await runImageRelease(shop, GOOD, UNTIL_PROMOTION_INPUTS);
      await deploy(shop, NEXT);

      await expectReverted(shop, await runImageRelease(shop, NEXT, UNTIL_PROMOTION_INPUTS), '1.4.3');
    }),
  );

  test(
    'a revert is an ordinary release once the GitOps sync has updated stable',
    inShop({ rps: 20 }, async (shop) => {
      await runImageRelease(shop, GOOD, UNTIL_PROMOTION_INPUTS);
      await deploy(shop, GOOD);
      const revert = await runImageRelease(shop, STABLE, UNTIL_PROMOTION_INPUTS);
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

    await expectReverted(shop, await runImageRelease(shop, STABLE, inputs));
  }),
);
