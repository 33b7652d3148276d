import { describe, expect, test } from 'vitest';
import { AWAITING_STABLE, HOLDING_WEIGHT } from '../harness/log-lines.ts';
import { expectStatus, readShopStableImage, runCommandJob } from '../harness/rollout-control.ts';
import {
  cloneSpec,
  expectCleanedUp,
  findPatchedCanaryWeight,
  GOOD_IMAGE,
  inShop,
  listWritesSince,
  onFirstMatchingLine,
} from '../harness/shop.ts';

describe.concurrent('a run that is cancelled late', () => {
  test(
    'a cancellation past the point of no return halts with the canary serving, and `promote` finishes it',
    inShop({ post: true, rps: 100 }, async (shop) => {
      const cancel = new AbortController();
      const onLine = onFirstMatchingLine(AWAITING_STABLE, () => cancel.abort());
      shop.cluster.pace.startDelayMs = 1500;
      const release = await shop.release({}, { onLine, cancel: cancel.signal });

      expect(release.outputs, release.stdout).toMatchObject({
        status: 'halted',
        'reason-code': 'cancelled',
        'final-weight': '100',
      });
      expect([release.code, release.post?.code]).toEqual([1, 0]);
      expect(shop.object('Deployment', 'checkout-canary').spec).toMatchObject({ replicas: 3 });
      expect(shop.object('HTTPRoute', 'checkout').spec).toMatchObject({
        rules: [{ backendRefs: [{ weight: 0 }, { name: 'checkout-canary', weight: 100 }] }],
      });
      expect(release.summary).toContain('**What to do.**');
      expect(shop.traffic.records.slice(-20).map(({ version }) => version)).toEqual(Array(20).fill('1.4.2'));

      const promote = await runCommandJob(shop, 'promote');
      expectStatus(promote, 'promoted', 'completed', 0);
      expect(readShopStableImage(shop)).toBe(GOOD_IMAGE);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectCleanedUp(shop);
    }),
  );
});

describe.concurrent('a runner that dies', () => {
  test(
    'after a runner dies during a step, the next run rolls that release back and then promotes its own',
    inShop({ rps: 100 }, async (shop) => {
      const before = cloneSpec(shop.object('HTTPRoute', 'checkout'));
      const die = new AbortController();
      const onLine = onFirstMatchingLine(HOLDING_WEIGHT, () => die.abort());
      const killedRun = await shop.release(
        { image: 'registry.example/checkout:1.4.9', interval: '60s' },
        { onLine, die: die.signal },
      );
      const writeCount = shop.cluster.writes().length;
      const release = await shop.release();

      expect(killedRun.signal).toBe('SIGKILL');
      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      const shifts = listWritesSince(shop, writeCount)
        .map(findPatchedCanaryWeight)
        .filter((weight) => weight !== undefined);
      expect(shifts.slice(0, 2)).toEqual([0, 50]);
      expect(readShopStableImage(shop)).toBe(GOOD_IMAGE);
      expect(cloneSpec(shop.object('HTTPRoute', 'checkout'))).toEqual(before);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectCleanedUp(shop);
    }),
    120_000,
  );
});
