import { describe, expect, test } from 'vitest';
import { LONG, NEXT, only, PLAN, pass, runOf, SHOP } from './lifecycle.ts';
import { HOLDING } from './log-lines.ts';
import { expectClean, GOOD, inShop, STABLE } from './shop.ts';
import { begin, deploy, expectLeft, expectStatus, imageOfStable, stateOf, weightsOf } from './steering.ts';

const FINISH = { job: 'finish' };
const AGAIN = { attempt: 2 };
const FINISH_AGAIN = { ...FINISH, ...AGAIN };
const GATED = { ...PLAN, until: '20' };

describe("a job's command acts on the rollout of its own run", () => {
  test.each(['resume', 'promote', 'abort'])('`%s` of run 42 leaves the rollout of run 43 alone', (command) =>
    inShop(SHOP, async (shop) => {
      await shop.release(GATED, runOf(42));
      const second = await shop.release({ ...GATED, image: NEXT }, runOf(43));

      expectStatus(await shop.release(only(command), runOf(42, FINISH)), 'rejected', 'command-refused', 1);
      expect([stateOf(shop)?.plan.target.rolloutId, weightsOf(shop)]).toEqual([second.result.rollout?.id, [80, 20]]);
      expectStatus(await shop.release(only('resume'), runOf(43, FINISH)), 'promoted', 'completed', 0);
    })(),
  );

  test(
    'the `if: failure()` job of a run that was refused does not abort the running one',
    inShop(SHOP, async (shop) => {
      const run = begin(shop, PLAN, runOf(42));
      await run.said(HOLDING);

      expectStatus(await shop.release(only('abort'), runOf(43, FINISH)), 'rejected', 'command-refused', 1);
      expectStatus(await run.ended, 'promoted', 'completed', 0);
    }),
  );

  test(
    'a manual dispatch acts on whatever is open',
    inShop(SHOP, async (shop) => {
      await shop.release(GATED, runOf(43));

      expectStatus(await shop.release(only('resume'), LONG), 'promoted', 'completed', 0);
    }),
  );
});

describe('a job that is re-run', () => {
  test.each([
    ['20', 20],
    ['promotion', 100],
  ])('ends at `until: %s` again', (until, weight) =>
    inShop(SHOP, async (shop) => {
      const inputs = { ...PLAN, until, 'ready-timeout': '15m' };
      await shop.release(inputs, runOf(42));

      expectLeft(shop, await shop.release(inputs, runOf(42, AGAIN)), weight);
      expectLeft(shop, await shop.release(inputs, runOf(43)), weight);
    })(),
  );

  test(
    'reaches its deploy step after `resume` gave up waiting for it',
    inShop(SHOP, async (shop) => {
      const inputs = { ...PLAN, until: 'promotion', 'ready-timeout': '30s' };
      await shop.release(inputs, runOf(42));
      expectStatus(await shop.release(only('resume'), runOf(42, FINISH)), 'halted', 'stable-not-updated', 1);

      expectLeft(shop, await shop.release(inputs, runOf(42, AGAIN)), 100);
      await deploy(shop, GOOD);
      expectStatus(await shop.release(only('resume'), runOf(42, FINISH_AGAIN)), 'promoted', 'completed', 0);
    }),
  );

  test(
    'with `resume` and `until` stays at the second gate',
    inShop(SHOP, async (shop) => {
      await shop.release(GATED, runOf(42));
      expectLeft(shop, await shop.release(only('resume', { until: '50' }), runOf(42, FINISH)), 50);

      expectLeft(shop, await shop.release(only('resume', { until: '50' }), runOf(42, FINISH_AGAIN)), 50);
    }),
  );

  test(
    'with `resume` goes on where its runner died, and has nothing to do after the promotion',
    inShop(SHOP, async (shop) => {
      await shop.release(GATED, runOf(42));
      const first = begin(shop, only('resume'), runOf(42, FINISH));
      await shop.until('the second step', () => weightsOf(shop)[1] === 50, 600_000);
      await first.die();

      expectStatus(await shop.release(only('resume'), runOf(42, FINISH_AGAIN)), 'promoted', 'completed', 0);
      const third = await shop.release(only('resume'), runOf(42, { ...FINISH, attempt: 3 }));
      expectStatus(third, 'unchanged', 'already-running', 0);
    }),
  );

  test(
    'does not undo its own rollback, which a new run does',
    inShop(SHOP, async (shop) => {
      const rollback = { ...PLAN, command: 'rollback', image: '' };
      await shop.release(PLAN, runOf(41));
      await shop.release(rollback, runOf(42));

      expectStatus(await shop.release(rollback, runOf(42, AGAIN)), 'unchanged', 'already-running', 0);
      expect(imageOfStable(shop)).toBe(STABLE);
      expectStatus(await shop.release(rollback, runOf(43)), 'promoted', 'completed', 0);
      expect(imageOfStable(shop)).toBe(GOOD);
    }),
  );
});

test(
  'a later job with the same image stops at its own `until`',
  inShop(SHOP, async (shop) => {
    await shop.release(GATED, runOf(42));

    expectLeft(shop, await shop.release({ ...PLAN, until: '50' }, runOf(42, FINISH)), 50);
  }),
);

describe('an older push that arrives late', () => {
  test(
    'does not replace the newer version, unless it is re-run',
    inShop(SHOP, async (shop) => {
      await shop.release({ ...PLAN, image: NEXT }, runOf(43));
      const writes = shop.cluster.writes().length;

      expectStatus(await shop.release(PLAN, runOf(42)), 'rejected', 'superseded', 1);
      expect(shop.cluster.writes()).toHaveLength(writes);
      const again = await shop.release(PLAN, runOf(42, AGAIN));
      expectStatus(again, 'promoted', 'completed', 0);
      expect([imageOfStable(shop), again.result.warnings[0]]).toEqual([GOOD, expect.stringMatching(/run 42.*run 43/)]);
    }),
  );

  test(
    'does not end the newer canary, unless it is re-run',
    inShop(SHOP, async (shop) => {
      const newer = await shop.release({ ...GATED, image: NEXT }, runOf(43));

      expectStatus(await shop.release(GATED, runOf(42)), 'rejected', 'superseded', 1);
      expect(stateOf(shop)?.plan.target.rolloutId).toBe(newer.result.rollout?.id);
      const again = await shop.release(GATED, runOf(42, AGAIN));
      expectLeft(shop, again, 20);
      expect(again.result.warnings[0]).toMatch(/run 42.*run 43/);
    }),
  );
});

describe('a second push, while the first waits for its GitOps sync', () => {
  const AT_SYNC = { ...PLAN, until: 'promotion', 'ready-timeout': '5m' };

  test(
    'waits too, finishes the first, and never sends users back to the old version',
    inShop(SHOP, async (shop) => {
      await shop.release(AT_SYNC, runOf(42));
      await pass(1_000);
      const since = shop.traffic.records.length;
      const second = begin(shop, { ...AT_SYNC, image: NEXT }, runOf(43));
      await pass(120_000);
      await deploy(shop, GOOD);

      expectLeft(shop, await second.ended, 100);
      expect(shop.traffic.records.slice(since).filter(({ version }) => version === '1.4.1')).toEqual([]);
      expectStatus(await shop.release(only('resume'), runOf(42, FINISH)), 'unchanged', 'already-running', 0);
    }),
  );

  test(
    'halts when the sync never comes, and gets through when it is re-run',
    inShop(SHOP, async (shop) => {
      await shop.release({ ...AT_SYNC, 'ready-timeout': '30s' }, runOf(42));

      expectStatus(await shop.release({ ...PLAN, image: NEXT }, runOf(43)), 'halted', 'stable-not-updated', 1);
      expect(weightsOf(shop)).toEqual([0, 100]);
      expectStatus(await shop.release({ ...PLAN, image: NEXT }, runOf(43, AGAIN)), 'promoted', 'completed', 0);
      await expectClean(shop);
    }),
  );
});

describe('after `hold` has expired', () => {
  test.each([
    ['resume', '20'],
    ['promote', '20'],
    ['resume', 'promotion'],
  ])('`%s` rolls back what was left at `until: %s`', (command, until) =>
    inShop(SHOP, async (shop) => {
      await shop.release({ ...PLAN, until, hold: '30s' }, LONG);
      await pass(31_000);

      expectStatus(await shop.release(only(command), LONG), 'rolled-back', 'hold-expired', 1);
      expect(imageOfStable(shop)).toBe(STABLE);
      await expectClean(shop);
    })(),
  );
});
