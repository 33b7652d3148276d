import { describe, expect, test } from 'vitest';
import { ERRORS_METRIC } from '../sandbox/shop.ts';
import { AT_WEIGHT_100 } from './log-lines.ts';
import { BAD, canaryWeight, expectClean, GOOD, inShop, type Shop, STABLE } from './shop.ts';
import { annotate, begin, expectStatus, imageOfStable } from './steering.ts';

const BLUE_GREEN = { strategy: 'blue-green', weights: '', interval: '5s', 'keep-stable': '20s' } as const;

const weights = ({ cluster }: Shop): readonly unknown[] =>
  cluster
    .writes()
    .flatMap((call) => (call.dryRun ? [] : [canaryWeight(call)]))
    .filter((weight) => weight !== undefined);

const readyOfStable = (shop: Shop): unknown => shop.object('Deployment', 'checkout')['status'];

describe.concurrent('a blue-green release', () => {
  test(
    'is judged at a small share, moves everything at once, and keeps the old version ready',
    inShop({ rps: 200 }, async (shop) => {
      const before = readyOfStable(shop);
      const run = begin(shop, { ...BLUE_GREEN, metrics: ERRORS_METRIC });
      await run.said(AT_WEIGHT_100);
      expect(readyOfStable(shop)).toEqual(before);
      expect(imageOfStable(shop)).toBe(STABLE);
      const release = await run.ended;

      expectStatus(release, 'promoted', 'completed', 0);
      expect(weights(shop).slice(0, 2)).toEqual([5, 100]);
      expect(imageOfStable(shop)).toBe(GOOD);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectClean(shop);
    }),
  );

  test(
    'has everything on the old version again within a second of an abort',
    inShop({ rps: 200 }, async (shop) => {
      const run = begin(shop, { ...BLUE_GREEN, 'keep-stable': '10m' });
      await run.said(AT_WEIGHT_100);
      const asked = Date.now();
      await annotate(shop, 'abort');
      await shop.until('the traffic to return', () => weights(shop).at(-1) === 0);

      expect(Date.now() - asked).toBeLessThan(1_000);
      expectStatus(await run.ended, 'aborted', 'aborted-by-user', 1);
      expect(imageOfStable(shop)).toBe(STABLE);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectClean(shop);
    }),
  );

  test(
    'can be made again right after an abort: pods of the one before, which the store still tells of, are no part of it',
    inShop({ rps: 200 }, async (shop) => {
      for (let turn = 0; turn < 3; turn += 1) {
        const run = begin(shop, { ...BLUE_GREEN, interval: '3s', 'keep-stable': '10m', metrics: ERRORS_METRIC });
        await run.said(AT_WEIGHT_100);
        await annotate(shop, 'abort');
        const release = await run.ended;

        expectStatus(release, 'aborted', 'aborted-by-user', 1);
        expect(release.result.steps[0]?.observedShare).toBeLessThan(8);
      }
    }),
  );

  test(
    'of a bad version never gets beyond its first share',
    inShop({ rps: 200 }, async (shop) => {
      const release = await shop.release({ ...BLUE_GREEN, image: BAD, metrics: ERRORS_METRIC, interval: '20s' });

      expectStatus(release, 'rolled-back', 'metric-failed', 1);
      expect(Math.max(...weights(shop).map(Number))).toBe(5);
      await expectClean(shop);
    }),
  );
});
