import { describe, expect, test } from 'vitest';
import {
  buildCommandInputs,
  buildNumberedRun,
  LIFECYCLE_SHOP_OPTIONS,
  LONG_TIMEOUT,
  NEXT_IMAGE,
  TWO_STEP_INPUTS,
  waitMs,
} from '../harness/lifecycle.ts';
import { HOLDING_WEIGHT } from '../harness/log-lines.ts';
import {
  deployToStable,
  expectPausedAtWeight,
  expectStatus,
  readRouteWeights,
  readSavedState,
  readShopStableImage,
  startShopRelease,
} from '../harness/rollout-control.ts';
import { expectCleanedUp, GOOD_IMAGE, inShop, STABLE_IMAGE } from '../harness/shop.ts';

const FINISH_JOB = { job: 'finish' };
const SECOND_ATTEMPT = { attempt: 2 };
const FINISH_JOB_RERUN = { ...FINISH_JOB, ...SECOND_ATTEMPT };
const UNTIL_20_INPUTS = { ...TWO_STEP_INPUTS, until: '20' };

describe('a command from a job of another workflow run', () => {
  test(
    'rejects `resume` from run 42 for the rollout of run 43',
    inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
      await shop.release(UNTIL_20_INPUTS, buildNumberedRun(42));
      const second = await shop.release({ ...UNTIL_20_INPUTS, image: NEXT_IMAGE }, buildNumberedRun(43));

      expectStatus(
        await shop.release(buildCommandInputs('resume'), buildNumberedRun(42, FINISH_JOB)),
        'rejected',
        'command-refused',
        1,
      );
      expect([readSavedState(shop)?.plan.target.rolloutId, readRouteWeights(shop)]).toEqual([
        second.result.rollout?.id,
        [80, 20],
      ]);
      expectStatus(
        await shop.release(buildCommandInputs('resume'), buildNumberedRun(43, FINISH_JOB)),
        'promoted',
        'completed',
        0,
      );
    }),
  );

  test(
    'the `if: failure()` job of another workflow run does not abort the running rollout',
    inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
      const run = startShopRelease(shop, TWO_STEP_INPUTS, buildNumberedRun(42));
      await run.waitForLogLine(HOLDING_WEIGHT);

      expectStatus(
        await shop.release(buildCommandInputs('abort'), buildNumberedRun(43, FINISH_JOB)),
        'rejected',
        'command-refused',
        1,
      );
      expectStatus(await run.ended, 'promoted', 'completed', 0);
    }),
  );
});

describe('a job that is re-run', () => {
  test.each([
    ['20', 20],
    ['promotion', 100],
  ])('a re-run pauses at `until: %s` again', (until, weight) =>
    inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
      const inputs = { ...TWO_STEP_INPUTS, until, 'ready-timeout': '15m' };
      await shop.release(inputs, buildNumberedRun(42));

      expectPausedAtWeight(shop, await shop.release(inputs, buildNumberedRun(42, SECOND_ATTEMPT)), weight);
      expectPausedAtWeight(shop, await shop.release(inputs, buildNumberedRun(43)), weight);
    })(),
  );

  test(
    'a re-run reaches its deploy step after `resume` timed out waiting for it',
    inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
      const inputs = { ...TWO_STEP_INPUTS, until: 'promotion', 'ready-timeout': '30s' };
      await shop.release(inputs, buildNumberedRun(42));
      expectStatus(
        await shop.release(buildCommandInputs('resume'), buildNumberedRun(42, FINISH_JOB)),
        'halted',
        'stable-not-updated',
        1,
      );

      expectPausedAtWeight(shop, await shop.release(inputs, buildNumberedRun(42, SECOND_ATTEMPT)), 100);
      await deployToStable(shop, GOOD_IMAGE);
      expectStatus(
        await shop.release(buildCommandInputs('resume'), buildNumberedRun(42, FINISH_JOB_RERUN)),
        'promoted',
        'completed',
        0,
      );
    }),
  );

  test(
    'a re-run of `resume` with `until` stays at the same gate',
    inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
      await shop.release(UNTIL_20_INPUTS, buildNumberedRun(42));
      expectPausedAtWeight(
        shop,
        await shop.release(buildCommandInputs('resume', { until: '50' }), buildNumberedRun(42, FINISH_JOB)),
        50,
      );

      expectPausedAtWeight(
        shop,
        await shop.release(buildCommandInputs('resume', { until: '50' }), buildNumberedRun(42, FINISH_JOB_RERUN)),
        50,
      );
    }),
  );

  test(
    'a re-run of `resume` continues where its runner died, and is unchanged after the promotion',
    inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
      await shop.release(UNTIL_20_INPUTS, buildNumberedRun(42));
      const first = startShopRelease(shop, buildCommandInputs('resume'), buildNumberedRun(42, FINISH_JOB));
      await shop.until('the second step', () => readRouteWeights(shop)[1] === 50, 600_000);
      await first.die();

      expectStatus(
        await shop.release(buildCommandInputs('resume'), buildNumberedRun(42, FINISH_JOB_RERUN)),
        'promoted',
        'completed',
        0,
      );
      const third = await shop.release(
        buildCommandInputs('resume'),
        buildNumberedRun(42, { ...FINISH_JOB, attempt: 3 }),
      );
      expectStatus(third, 'unchanged', 'already-running', 0);
    }),
  );

  test(
    'a re-run of `rollback` does not undo its own rollback, but a new run does',
    inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
      const rollback = { ...TWO_STEP_INPUTS, command: 'rollback', image: '' };
      await shop.release(TWO_STEP_INPUTS, buildNumberedRun(41));
      await shop.release(rollback, buildNumberedRun(42));

      expectStatus(
        await shop.release(rollback, buildNumberedRun(42, SECOND_ATTEMPT)),
        'unchanged',
        'already-running',
        0,
      );
      expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
      expectStatus(await shop.release(rollback, buildNumberedRun(43)), 'promoted', 'completed', 0);
      expect(readShopStableImage(shop)).toBe(GOOD_IMAGE);
    }),
  );
});

test(
  'a later job with the same image stops at its own `until`',
  inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
    await shop.release(UNTIL_20_INPUTS, buildNumberedRun(42));

    expectPausedAtWeight(
      shop,
      await shop.release({ ...TWO_STEP_INPUTS, until: '50' }, buildNumberedRun(42, FINISH_JOB)),
      50,
    );
  }),
);

describe('an older push that arrives late', () => {
  test(
    'a late older push does not replace the newer version, unless it is re-run',
    inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
      await shop.release({ ...TWO_STEP_INPUTS, image: NEXT_IMAGE }, buildNumberedRun(43));
      const writeCount = shop.cluster.writes().length;

      expectStatus(await shop.release(TWO_STEP_INPUTS, buildNumberedRun(42)), 'rejected', 'superseded', 1);
      expect(shop.cluster.writes()).toHaveLength(writeCount);
      const rerun = await shop.release(TWO_STEP_INPUTS, buildNumberedRun(42, SECOND_ATTEMPT));
      expectStatus(rerun, 'promoted', 'completed', 0);
      expect([readShopStableImage(shop), rerun.result.warnings[0]]).toEqual([
        GOOD_IMAGE,
        expect.stringMatching(/run 42.*run 43/),
      ]);
    }),
  );

  test(
    'a late older push does not end the newer canary, unless it is re-run',
    inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
      const newer = await shop.release({ ...UNTIL_20_INPUTS, image: NEXT_IMAGE }, buildNumberedRun(43));

      expectStatus(await shop.release(UNTIL_20_INPUTS, buildNumberedRun(42)), 'rejected', 'superseded', 1);
      expect(readSavedState(shop)?.plan.target.rolloutId).toBe(newer.result.rollout?.id);
      const rerun = await shop.release(UNTIL_20_INPUTS, buildNumberedRun(42, SECOND_ATTEMPT));
      expectPausedAtWeight(shop, rerun, 20);
      expect(rerun.result.warnings[0]).toMatch(/run 42.*run 43/);
    }),
  );
});

describe('a second push while the first waits for its GitOps sync', () => {
  const UNTIL_PROMOTION_INPUTS = { ...TWO_STEP_INPUTS, until: 'promotion', 'ready-timeout': '5m' };

  test(
    "a second push waits for the first's GitOps sync, and never returns users to the old version",
    inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
      await shop.release(UNTIL_PROMOTION_INPUTS, buildNumberedRun(42));
      await waitMs(1_000);
      const requestCount = shop.traffic.records.length;
      const second = startShopRelease(shop, { ...UNTIL_PROMOTION_INPUTS, image: NEXT_IMAGE }, buildNumberedRun(43));
      await waitMs(120_000);
      await deployToStable(shop, GOOD_IMAGE);

      expectPausedAtWeight(shop, await second.ended, 100);
      expect(shop.traffic.records.slice(requestCount).filter(({ version }) => version === '1.4.1')).toEqual([]);
      expectStatus(
        await shop.release(buildCommandInputs('resume'), buildNumberedRun(42, FINISH_JOB)),
        'unchanged',
        'already-running',
        0,
      );
    }),
  );

  test(
    "a second push halts if the first's GitOps sync never comes, and is promoted on a re-run",
    inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
      await shop.release({ ...UNTIL_PROMOTION_INPUTS, 'ready-timeout': '30s' }, buildNumberedRun(42));

      expectStatus(
        await shop.release({ ...TWO_STEP_INPUTS, image: NEXT_IMAGE }, buildNumberedRun(43)),
        'halted',
        'stable-not-updated',
        1,
      );
      expect(readRouteWeights(shop)).toEqual([0, 100]);
      expectStatus(
        await shop.release({ ...TWO_STEP_INPUTS, image: NEXT_IMAGE }, buildNumberedRun(43, SECOND_ATTEMPT)),
        'promoted',
        'completed',
        0,
      );
      await expectCleanedUp(shop);
    }),
  );
});

describe('an expired `hold`', () => {
  test.each([
    ['promote', '20'],
    ['resume', 'promotion'],
  ])('after `hold` expires, `%s` rolls back a rollout that is paused at `until: %s`', (command, until) =>
    inShop(LIFECYCLE_SHOP_OPTIONS, async (shop) => {
      await shop.release({ ...TWO_STEP_INPUTS, until, hold: '30s' }, LONG_TIMEOUT);
      await waitMs(31_000);

      expectStatus(await shop.release(buildCommandInputs(command), LONG_TIMEOUT), 'rolled-back', 'hold-expired', 1);
      expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
      await expectCleanedUp(shop);
    })(),
  );
});
