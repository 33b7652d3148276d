import { describe, expect, test } from 'vitest';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { AT_WEIGHT_100 } from '../harness/log-lines.ts';
import {
  expectStatus,
  readShopStableImage,
  sendCommandByAnnotation,
  startShopRelease,
} from '../harness/rollout-control.ts';
import {
  expectCleanedUp,
  findPatchedCanaryWeight,
  GOOD_IMAGE,
  inShop,
  type Shop,
  STABLE_IMAGE,
} from '../harness/shop.ts';

const BLUE_GREEN = { strategy: 'blue-green', weights: '', interval: '5s', 'keep-stable': '20s' } as const;

const listCanaryWeights = ({ cluster }: Shop): readonly unknown[] =>
  cluster
    .writes()
    .flatMap((call) => (call.dryRun ? [] : [findPatchedCanaryWeight(call)]))
    .filter((weight) => weight !== undefined);

const readStableStatus = (shop: Shop): unknown => shop.object('Deployment', 'checkout')['status'];

describe.concurrent('a blue-green release', () => {
  test(
    'blue-green analyses at a small weight, switches all traffic at once and keeps the old version ready',
    inShop({ rps: 200 }, async (shop) => {
      const before = readStableStatus(shop);
      const run = startShopRelease(shop, { ...BLUE_GREEN, metrics: ERRORS_METRIC });
      await run.waitForLogLine(AT_WEIGHT_100);
      expect(readStableStatus(shop)).toEqual(before);
      expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
      const release = await run.ended;

      expectStatus(release, 'promoted', 'completed', 0);
      expect(listCanaryWeights(shop).slice(0, 2)).toEqual([5, 100]);
      expect(readShopStableImage(shop)).toBe(GOOD_IMAGE);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectCleanedUp(shop);
    }),
  );

  test(
    "ignores the metrics of an aborted canary's pods when a release starts right after the abort",
    inShop({ rps: 200 }, async (shop) => {
      for (let turn = 0; turn < 3; turn += 1) {
        const run = startShopRelease(shop, {
          ...BLUE_GREEN,
          interval: '3s',
          'keep-stable': '10m',
          metrics: ERRORS_METRIC,
        });
        await run.waitForLogLine(AT_WEIGHT_100);
        await sendCommandByAnnotation(shop, 'abort');
        const release = await run.ended;

        expectStatus(release, 'aborted', 'aborted-by-user', 1);
        expect(release.result.steps[0]?.observedShare).toBeLessThan(8);
      }
    }),
  );
});
