import { describe, expect, test } from 'vitest';
import { HOLDING_WEIGHT } from '../harness/log-lines.ts';
import {
  expectStatus,
  readLockHolder,
  readRouteWeights,
  readSavedState,
  readShopStableImage,
  runCommandJob,
  startShopRelease,
} from '../harness/rollout-control.ts';
import { expectCleanedUp, GOOD_IMAGE, inShop } from '../harness/shop.ts';

describe.concurrent('`on-cancel: keep`', () => {
  test(
    '`on-cancel: keep` pauses the rollout at its weight, and a later job resumes it',
    inShop({ rps: 20, post: true }, async (shop) => {
      const run = startShopRelease(shop, { interval: '3s', 'on-cancel': 'keep' });
      await run.waitForLogLine(HOLDING_WEIGHT);
      const cancelled = await run.cancel();

      expectStatus(cancelled, 'paused', 'cancelled', 0);
      expect([readRouteWeights(shop), readLockHolder(shop), readSavedState(shop)?.phase]).toEqual([
        [50, 50],
        '',
        'left',
      ]);
      expect(cancelled.post?.code).toBe(0);
      const resume = await runCommandJob(shop, 'resume');
      expectStatus(resume, 'promoted', 'completed', 0);
      expect(readShopStableImage(shop)).toBe(GOOD_IMAGE);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectCleanedUp(shop);
    }),
  );
});
