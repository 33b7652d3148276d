import { describe, expect, test } from 'vitest';
import { AWAITING_STABLE } from '../harness/log-lines.ts';
import { expectStatus, readShopStableImage, runCommandJob } from '../harness/rollout-control.ts';
import { expectCleanedUp, GOOD_IMAGE, inShop, onFirstMatchingLine } from '../harness/shop.ts';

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
