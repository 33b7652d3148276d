import { describe, expect, test } from 'vitest';
import { LONG, NEXT, only, PLAN, pass, runOf, SHOP } from './lifecycle.ts';
import { HOLDING } from './log-lines.ts';
import { expectClean, GOOD, inShop, STABLE } from './shop.ts';
import { begin, deploy, expectLeft, expectStatus, imageOfStable, stateOf, weightsOf } from './steering.ts';

const FINISH_JOB = { job: 'finish' };
const SECOND_ATTEMPT = { attempt: 2 };
const FINISH_JOB_RERUN = { ...FINISH_JOB, ...SECOND_ATTEMPT };
const UNTIL_20_INPUTS = { ...PLAN, until: '20' };

describe('a command from a job of another workflow run', () => {
  test.each(['resume', 'promote', 'abort'])('rejects `%s` from run 42 for the rollout of run 43', (command) =>
    inShop(SHOP, async (shop) => {
      await shop.release(UNTIL_20_INPUTS, runOf(42));
      const second = await shop.release({ ...UNTIL_20_INPUTS, image: NEXT }, runOf(43));

      expectStatus(await shop.release(only(command), runOf(42, FINISH_JOB)), 'rejected', 'command-refused', 1);
      expect([stateOf(shop)?.plan.target.rolloutId, weightsOf(shop)]).toEqual([second.result.rollout?.id, [80, 20]]);
      expectStatus(await shop.release(only('resume'), runOf(43, FINISH_JOB)), 'promoted', 'completed', 0);
    })(),
  );

  test(
    'the `if: failure()` job of another workflow run does not abort the running rollout',
    inShop(SHOP, async (shop) => {
      const run = begin(shop, PLAN, runOf(42));
      await run.said(HOLDING);

      expectStatus(await shop.release(only('abort'), runOf(43, FINISH_JOB)), 'rejected', 'command-refused', 1);
      expectStatus(await run.ended, 'promoted', 'completed', 0);
    }),
  );

  test(
    'a manually dispatched command acts on whichever rollout is in progress',
    inShop(SHOP, async (shop) => {
      await shop.release(UNTIL_20_INPUTS, runOf(43));

      expectStatus(await shop.release(only('resume'), LONG), 'promoted', 'completed', 0);
    }),
  );
});

describe('a job that is re-run', () => {
  test.each([
    ['20', 20],
    ['promotion', 100],
  ])('a re-run pauses at `until: %s` again', (until, weight) =>
    inShop(SHOP, async (shop) => {
      const inputs = { ...PLAN, until, 'ready-timeout': '15m' };
      await shop.release(inputs, runOf(42));

      expectLeft(shop, await shop.release(inputs, runOf(42, SECOND_ATTEMPT)), weight);
      expectLeft(shop, await shop.release(inputs, runOf(43)), weight);
    })(),
  );

  test(
    'a re-run reaches its deploy step after `resume` timed out waiting for it',
    inShop(SHOP, async (shop) => {
      const inputs = { ...PLAN, until: 'promotion', 'ready-timeout': '30s' };
      await shop.release(inputs, runOf(42));
      expectStatus(await shop.release(only('resume'), runOf(42, FINISH_JOB)), 'halted', 'stable-not-updated', 1);

      expectLeft(shop, await shop.release(inputs, runOf(42, SECOND_ATTEMPT)), 100);
      await deploy(shop, GOOD);
      expectStatus(await shop.release(only('resume'), runOf(42, FINISH_JOB_RERUN)), 'promoted', 'completed', 0);
    }),
  );

  test(
    'a re-run of `resume` with `until` stays at the same gate',
    inShop(SHOP, async (shop) => {
      await shop.release(UNTIL_20_INPUTS, runOf(42));
      expectLeft(shop, await shop.release(only('resume', { until: '50' }), runOf(42, FINISH_JOB)), 50);

      expectLeft(shop, await shop.release(only('resume', { until: '50' }), runOf(42, FINISH_JOB_RERUN)), 50);
    }),
  );

  test(
    'a re-run of `resume` continues where its runner died, and is unchanged after the promotion',
    inShop(SHOP, async (shop) => {
      await shop.release(UNTIL_20_INPUTS, runOf(42));
      const first = begin(shop, only('resume'), runOf(42, FINISH_JOB));
      await shop.until('the second step', () => weightsOf(shop)[1] === 50, 600_000);
      await first.die();

      expectStatus(await shop.release(only('resume'), runOf(42, FINISH_JOB_RERUN)), 'promoted', 'completed', 0);
      const third = await shop.release(only('resume'), runOf(42, { ...FINISH_JOB, attempt: 3 }));
      expectStatus(third, 'unchanged', 'already-running', 0);
    }),
  );

  test(
    'a re-run of `rollback` does not undo its own rollback, but a new run does',
    inShop(SHOP, async (shop) => {
      const rollback = { ...PLAN, command: 'rollback', image: '' };
      await shop.release(PLAN, runOf(41));
      await shop.release(rollback, runOf(42));

      expectStatus(await shop.release(rollback, runOf(42, SECOND_ATTEMPT)), 'unchanged', 'already-running', 0);
      expect(imageOfStable(shop)).toBe(STABLE);
      expectStatus(await shop.release(rollback, runOf(43)), 'promoted', 'completed', 0);
      expect(imageOfStable(shop)).toBe(GOOD);
    }),
  );
});

test(
  'a later job with the same image stops at its own `until`',
  inShop(SHOP, async (shop) => {
    await shop.release(UNTIL_20_INPUTS, runOf(42));

    expectLeft(shop, await shop.release({ ...PLAN, until: '50' }, runOf(42, FINISH_JOB)), 50);
  }),
);

describe('an older push that arrives late', () => {
  test(
    'a late older push does not replace the newer version, unless it is re-run',
    inShop(SHOP, async (shop) => {
      await shop.release({ ...PLAN, image: NEXT }, runOf(43));
      const writeCount = shop.cluster.writes().length;

      expectStatus(await shop.release(PLAN, runOf(42)), 'rejected', 'superseded', 1);
      expect(shop.cluster.writes()).toHaveLength(writeCount);
      const rerun = await shop.release(PLAN, runOf(42, SECOND_ATTEMPT));
      expectStatus(rerun, 'promoted', 'completed', 0);
      expect([imageOfStable(shop), rerun.result.warnings[0]]).toEqual([GOOD, expect.stringMatching(/run 42.*run 43/)]);
    }),
  );

  test(
    'a late older push does not end the newer canary, unless it is re-run',
    inShop(SHOP, async (shop) => {
      const newer = await shop.release({ ...UNTIL_20_INPUTS, image: NEXT }, runOf(43));

      expectStatus(await shop.release(UNTIL_20_INPUTS, runOf(42)), 'rejected', 'superseded', 1);
      expect(stateOf(shop)?.plan.target.rolloutId).toBe(newer.result.rollout?.id);
      const rerun = await shop.release(UNTIL_20_INPUTS, runOf(42, SECOND_ATTEMPT));
      expectLeft(shop, rerun, 20);
      expect(rerun.result.warnings[0]).toMatch(/run 42.*run 43/);
    }),
  );
});

describe('a second push while the first waits for its GitOps sync', () => {
  const UNTIL_PROMOTION_INPUTS = { ...PLAN, until: 'promotion', 'ready-timeout': '5m' };

  test(
    "a second push waits for the first's GitOps sync, and never returns users to the old version",
    inShop(SHOP, async (shop) => {
      await shop.release(UNTIL_PROMOTION_INPUTS, runOf(42));
      await pass(1_000);
      const requestCount = shop.traffic.records.length;
      const second = begin(shop, { ...UNTIL_PROMOTION_INPUTS, image: NEXT }, runOf(43));
      await pass(120_000);
      await deploy(shop, GOOD);

      expectLeft(shop, await second.ended, 100);
      expect(shop.traffic.records.slice(requestCount).filter(({ version }) => version === '1.4.1')).toEqual([]);
      expectStatus(await shop.release(only('resume'), runOf(42, FINISH_JOB)), 'unchanged', 'already-running', 0);
    }),
  );

  test(
    "a second push halts if the first's GitOps sync never comes, and is promoted on a re-run",
    inShop(SHOP, async (shop) => {
      await shop.release({ ...UNTIL_PROMOTION_INPUTS, 'ready-timeout': '30s' }, runOf(42));

      expectStatus(await shop.release({ ...PLAN, image: NEXT }, runOf(43)), 'halted', 'stable-not-updated', 1);
      expect(weightsOf(shop)).toEqual([0, 100]);
      expectStatus(await shop.release({ ...PLAN, image: NEXT }, runOf(43, SECOND_ATTEMPT)), 'promoted', 'completed', 0);
      await expectClean(shop);
    }),
  );
});

describe('an expired `hold`', () => {
  test.each([
    ['resume', '20'],
    ['promote', '20'],
    ['resume', 'promotion'],
  ])('after `hold` expires, `%s` rolls back a rollout that is paused at `until: %s`', (command, until) =>
    inShop(SHOP, async (shop) => {
      await shop.release({ ...PLAN, until, hold: '30s' }, LONG);
      await pass(31_000);

      expectStatus(await shop.release(only(command), LONG), 'rolled-back', 'hold-expired', 1);
      expect(imageOfStable(shop)).toBe(STABLE);
      await expectClean(shop);
    })(),
  );
});
