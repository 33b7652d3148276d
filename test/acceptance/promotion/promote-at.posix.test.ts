import { expect, test } from 'vitest';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { AWAITING_STABLE } from '../harness/log-lines.ts';
import { expectStatus, readShopStableImage, runCommandJob, startShopRelease } from '../harness/rollout-control.ts';
import { expectCleanedUp, GOOD_IMAGE, inShop } from '../harness/shop.ts';

const IN_PLACE_INPUTS = { 'promote-at': 'last-step', weights: '20, 50', metrics: ERRORS_METRIC };

test(
  "with `promote-at: last-step`, a cancellation during stable's update halts, and `promote` finishes it",
  inShop({ rps: 50 }, async (shop) => {
    const run = startShopRelease(shop, IN_PLACE_INPUTS);
    await run.waitForLogLine(AWAITING_STABLE);
    const cancelled = await run.cancel();

    expect(cancelled.outputs, cancelled.stdout).toMatchObject({ status: 'halted', 'reason-code': 'cancelled' });
    expect(cancelled.report).toContain('The canary has 50% of the traffic');
    expectStatus(await runCommandJob(shop, 'promote'), 'promoted', 'completed', 0);
    expect(readShopStableImage(shop)).toBe(GOOD_IMAGE);
    expect(shop.traffic.report().lostBy).toEqual({});
    await expectCleanedUp(shop);
  }),
);
