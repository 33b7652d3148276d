// Releasing the version that stable already runs is a revert. A revert ends the canary at whichever gate the rollout is
// waiting.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { sampleCombinations } from '../../case-sampling.ts';
import { buildShopObjects } from '../../sandbox/shop.ts';
import { buildCommandInputs, LONG_TIMEOUT, NEXT_IMAGE, waitMs } from '../harness/lifecycle.ts';
import {
  deployToStable,
  expectStatus,
  listRecentVersions,
  readShopStableImage,
  startShopRelease,
} from '../harness/rollout-control.ts';
import {
  expectCleanedUp,
  GOOD_IMAGE,
  inShop,
  type ReleaseRun,
  type Shop,
  STABLE_IMAGE,
  type StepInputs,
} from '../harness/shop.ts';

const UNTIL_PROMOTION_INPUTS = { until: 'promotion', 'ready-timeout': '1m' } as const;

type ReleaseRunner = (shop: Shop, image: string, inputs: StepInputs) => Promise<ReleaseRun>;

const runImageRelease: ReleaseRunner = (shop, image, inputs) => shop.release({ ...inputs, image }, LONG_TIMEOUT);

const runManifestRelease: ReleaseRunner = (shop, image, inputs) => {
  const workspace = mkdtempSync(join(tmpdir(), 'canary-rollout-revert-'));
  onTestFinished(() => rmSync(workspace, { recursive: true, force: true }));
  writeFileSync(join(workspace, 'checkout.json'), JSON.stringify(buildShopObjects({ image })[0]));
  return shop.release({ ...inputs, image: '', manifest: 'checkout.json' }, { ...LONG_TIMEOUT, workspace });
};

const expectReverted = async (shop: Shop, revert: ReleaseRun, version = '1.4.1'): Promise<void> => {
  await waitMs(1_000);
  expectStatus(revert, 'unchanged', 'already-running', 0);
  expect(listRecentVersions(shop)).toEqual([version]);
  expect(shop.traffic.report().lostBy).toEqual({});
  await expectCleanedUp(shop);
};

const REVERTS = [
  { method: '`image`', release: runImageRelease, revert: runImageRelease },
  { method: '`manifest`', release: runManifestRelease, revert: runManifestRelease },
  { method: '`image` after a `manifest`', release: runManifestRelease, revert: runImageRelease },
  { method: '`manifest` after an `image`', release: runImageRelease, revert: runManifestRelease },
];
const GATES = [UNTIL_PROMOTION_INPUTS, { weights: '20, 60', until: '20' }];

test.each(sampleCombinations(REVERTS, GATES, (row, inputs) => [row.method, inputs.until, row, inputs] as const))(
  'a revert by %s ends a rollout that is paused at `until: %s`',
  (_method, _until, { release, revert }, inputs) =>
    inShop({ rps: 20 }, async (shop) => {
      expectStatus(await release(shop, GOOD_IMAGE, inputs), 'paused', 'paused', 0);

      await expectReverted(shop, await revert(shop, STABLE_IMAGE, inputs));
    })(),
);

describe('a revert after `until: promotion`', () => {
  test(
    'a revert ends a rollout whose `resume` job died while it waited for the GitOps sync',
    inShop({ rps: 20 }, async (shop) => {
      await runImageRelease(shop, GOOD_IMAGE, UNTIL_PROMOTION_INPUTS);
      const resume = startShopRelease(shop, buildCommandInputs('resume'), LONG_TIMEOUT);
      await waitMs(20_000);
      await resume.die();

      await expectReverted(shop, await runImageRelease(shop, STABLE_IMAGE, UNTIL_PROMOTION_INPUTS));
    }),
  );

  test(
    'a revert ends a rollout that halted because the GitOps sync never came',
    inShop({ rps: 20 }, async (shop) => {
      await runImageRelease(shop, GOOD_IMAGE, UNTIL_PROMOTION_INPUTS);
      expectStatus(await shop.release(buildCommandInputs('resume'), LONG_TIMEOUT), 'halted', 'stable-not-updated', 1);

      await expectReverted(shop, await runImageRelease(shop, STABLE_IMAGE, UNTIL_PROMOTION_INPUTS));
    }),
  );

  test(
    'releasing the hotfix that stable runs ends the canary, and returns traffic to stable',
    inShop({ rps: 20 }, async (shop) => {
      await runImageRelease(shop, GOOD_IMAGE, UNTIL_PROMOTION_INPUTS);
      await deployToStable(shop, NEXT_IMAGE);

      await expectReverted(shop, await runImageRelease(shop, NEXT_IMAGE, UNTIL_PROMOTION_INPUTS), '1.4.3');
    }),
  );

  test(
    'a revert is an ordinary release once the GitOps sync has updated stable',
    inShop({ rps: 20 }, async (shop) => {
      await runImageRelease(shop, GOOD_IMAGE, UNTIL_PROMOTION_INPUTS);
      await deployToStable(shop, GOOD_IMAGE);
      const revert = await runImageRelease(shop, STABLE_IMAGE, UNTIL_PROMOTION_INPUTS);
      await waitMs(2_000);

      expectStatus(revert, 'paused', 'paused', 0);
      expect([readShopStableImage(shop), listRecentVersions(shop)]).toEqual([GOOD_IMAGE, ['1.4.1']]);
    }),
  );
});
