import { describe, expect, test } from 'vitest';
import { everySecond } from '../many.ts';
import { HOLDING } from './log-lines.ts';
import type { Release, Shop } from './shop.ts';
import { expectClean, GOOD, inShop, STABLE, specOf } from './shop.ts';
import { atFirstWriteOf, STAGES, TWO_WEIGHTS } from './stages.ts';
import { annotate, begin, entriesOf, expectStatus, give, imageOfStable } from './steering.ts';

/** Taking over from a dead run means watching its Lease for the full 30 s. */
const DEAD_RUN_TIMEOUT_MS = 180_000;

const runSweep = (shop: Shop): Promise<Release> => give(shop, 'sweep', { deployment: '', namespace: 'shop' });

/**
 * Kills the runner as it sends the stage's first write. The saved state records the write, but the API server never
 * applies it.
 */
const killRunnerInStage = async (shop: Shop, stage: string): Promise<void> => {
  const die = new AbortController();
  atFirstWriteOf(shop, stage, true, () => die.abort());
  const killedRun = await shop.release(TWO_WEIGHTS, { die: die.signal });
  expect(killedRun.signal, killedRun.stdout).toBe('SIGKILL');
};

const withRecoveryChecks = (body: (shop: Shop) => Promise<void>) =>
  inShop({ rps: 50 }, async (shop) => {
    const route = specOf(shop.object('HTTPRoute', 'checkout'));
    await body(shop);
    expect(specOf(shop.object('HTTPRoute', 'checkout'))).toEqual(route);
    expect(shop.traffic.report().lostBy).toEqual({});
    await expectClean(shop);
  });

describe.concurrent('a runner that dies', () => {
  const crashCases = STAGES.map(([stage, where], index) => ({ stage, where, isSwept: index % 2 === 0 }));
  const sweepCases = everySecond(crashCases.filter(({ isSwept }) => isSwept));
  const rerunCases = everySecond(crashCases.filter(({ isSwept }) => !isSwept));

  test.each(sweepCases)(
    'after a crash at the first write of $stage, a sweep takes the release $where and loses no request',
    ({ stage, where }) =>
      withRecoveryChecks(async (shop) => {
        await killRunnerInStage(shop, stage);
        const sweepRun = await runSweep(shop);

        expectStatus(sweepRun, 'accepted', 'swept', 0);
        expect(entriesOf(sweepRun), sweepRun.stdout).toMatchObject([
          { phase: where === 'on' ? 'promoted' : 'rolled-back' },
        ]);
        expect(imageOfStable(shop)).toBe(where === 'on' ? GOOD : STABLE);
      })(),
    DEAD_RUN_TIMEOUT_MS,
  );

  test.each(rerunCases)(
    'after a crash at the first write of $stage, the next run finishes the release and loses no request',
    ({ stage }) =>
      withRecoveryChecks(async (shop) => {
        await killRunnerInStage(shop, stage);
        const next = await shop.release(TWO_WEIGHTS);

        expect(next.code, next.stdout).toBe(0);
        expect(imageOfStable(shop)).toBe(GOOD);
      })(),
    DEAD_RUN_TIMEOUT_MS,
  );

  test.each(['restore-route', 'remove-canary', 'remove-service', 'unclaim'])(
    'a sweep finishes a rollback whose runner died at the first write of %s',
    (stage) =>
      withRecoveryChecks(async (shop) => {
        const die = new AbortController();
        atFirstWriteOf(shop, `rolling-back/${stage}`, true, () => die.abort());
        const run = begin(shop, { interval: '60s' }, { die: die.signal });
        await run.said(HOLDING);
        await annotate(shop, 'abort');
        expect((await run.ended).signal).toBe('SIGKILL');
        const sweepRun = await runSweep(shop);

        expectStatus(sweepRun, 'accepted', 'swept', 0);
        expect(imageOfStable(shop)).toBe(STABLE);
      })(),
    DEAD_RUN_TIMEOUT_MS,
  );
});
