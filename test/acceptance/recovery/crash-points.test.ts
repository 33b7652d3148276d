import { describe, expect, test } from 'vitest';
import { sampleEverySecond } from '../../case-sampling.ts';
import { HOLDING_WEIGHT } from '../harness/log-lines.ts';
import {
  expectStatus,
  getRolloutEntries,
  readShopStableImage,
  runCommandJob,
  sendCommandByAnnotation,
  startShopRelease,
} from '../harness/rollout-control.ts';
import type { ReleaseRun, Shop } from '../harness/shop.ts';
import { cloneSpec, expectCleanedUp, GOOD_IMAGE, inShop, STABLE_IMAGE } from '../harness/shop.ts';
import { onFirstWriteInStage, TWO_WEIGHTS, WRITING_STAGES } from '../harness/stages.ts';

/** Taking over from a dead run means watching its Lease for the full 30 s. */
const DEAD_RUN_TIMEOUT_MS = 180_000;

const runSweep = (shop: Shop): Promise<ReleaseRun> =>
  runCommandJob(shop, 'sweep', { deployment: '', namespace: 'shop' });

/**
 * Kills the runner as it sends the stage's first write. The saved state records the write, but the API server never
 * applies it.
 */
const killRunnerInStage = async (shop: Shop, stage: string): Promise<void> => {
  const die = new AbortController();
  onFirstWriteInStage(shop, stage, true, () => die.abort());
  const killedRun = await shop.release(TWO_WEIGHTS, { die: die.signal });
  expect(killedRun.signal, killedRun.stdout).toBe('SIGKILL');
};

const withRecoveryChecks = (body: (shop: Shop) => Promise<void>) =>
  inShop({ rps: 50 }, async (shop) => {
    const route = cloneSpec(shop.object('HTTPRoute', 'checkout'));
    await body(shop);
    expect(cloneSpec(shop.object('HTTPRoute', 'checkout'))).toEqual(route);
    expect(shop.traffic.report().lostBy).toEqual({});
    await expectCleanedUp(shop);
  });

describe.concurrent('a runner that dies', () => {
  const crashCases = WRITING_STAGES.map(([stage, where], index) => ({ stage, where, isSwept: index % 2 === 0 }));
  const sweepCases = sampleEverySecond(crashCases.filter(({ isSwept }) => isSwept));
  const rerunCases = sampleEverySecond(crashCases.filter(({ isSwept }) => !isSwept));

  test.each(sweepCases)(
    'after a crash at the first write of $stage, a sweep takes the release $where and loses no request',
    ({ stage, where }) =>
      withRecoveryChecks(async (shop) => {
        await killRunnerInStage(shop, stage);
        const sweepRun = await runSweep(shop);

        expectStatus(sweepRun, 'accepted', 'swept', 0);
        expect(getRolloutEntries(sweepRun), sweepRun.stdout).toMatchObject([
          { phase: where === 'on' ? 'promoted' : 'rolled-back' },
        ]);
        expect(readShopStableImage(shop)).toBe(where === 'on' ? GOOD_IMAGE : STABLE_IMAGE);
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
        expect(readShopStableImage(shop)).toBe(GOOD_IMAGE);
      })(),
    DEAD_RUN_TIMEOUT_MS,
  );

  test.each(sampleEverySecond(['restore-route', 'remove-canary', 'remove-service', 'unclaim']))(
    'a sweep finishes a rollback whose runner died at the first write of %s',
    (stage) =>
      withRecoveryChecks(async (shop) => {
        const die = new AbortController();
        onFirstWriteInStage(shop, `rolling-back/${stage}`, true, () => die.abort());
        const run = startShopRelease(shop, { interval: '60s' }, { die: die.signal });
        await run.waitForLogLine(HOLDING_WEIGHT);
        await sendCommandByAnnotation(shop, 'abort');
        expect((await run.ended).signal).toBe('SIGKILL');
        const sweepRun = await runSweep(shop);

        expectStatus(sweepRun, 'accepted', 'swept', 0);
        expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
      })(),
    DEAD_RUN_TIMEOUT_MS,
  );
});
