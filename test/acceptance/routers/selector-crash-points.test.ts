import { describe, expect, test } from 'vitest';
import { sampleCombinations } from '../../case-sampling.ts';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { AT_WEIGHT_100 } from '../harness/log-lines.ts';
import {
  expectStatus,
  getRolloutEntries,
  readShopStableImage,
  runCommandJob,
  sendCommandByAnnotation,
  startShopRelease,
} from '../harness/rollout-control.ts';
import { inSelectorShop, readCheckoutSelector, SELECTOR_INPUTS } from '../harness/selector-shop.ts';
import { GOOD_IMAGE, type ReleaseRun, type Shop, STABLE_IMAGE } from '../harness/shop.ts';
import { onFirstWriteInStage } from '../harness/stages.ts';

/** The Lease of a dead run takes 30s to expire. */
const DEAD_RUN_TIMEOUT_MS = 180_000;
const INPUTS = { ...SELECTOR_INPUTS, metrics: ERRORS_METRIC };

/** The stages that change the Service or the direction of a recovery, each with the outcome of a sweep. */
const STAGES = [
  ['progressing/shift', 'rolled-back'],
  ['promoting/commit', 'promoted'],
  ['promoting/return-all', 'promoted'],
  ['promoting/unclaim', 'promoted'],
] as const;

const sampleCrashPoints = (lostStates: readonly boolean[]) =>
  sampleCombinations(STAGES, lostStates, ([stage, end], isLost) => ({ stage, end, isLost }));

const runSweep = (shop: Shop): Promise<ReleaseRun> =>
  runCommandJob(shop, 'sweep', { deployment: '', namespace: 'shop' });

const killRunnerInStage = async (shop: Shop, stage: string, isLost: boolean): Promise<void> => {
  const die = new AbortController();
  onFirstWriteInStage(shop, stage, isLost, () => die.abort());
  const killedRun = await shop.release(INPUTS, { die: die.signal });
  expect(killedRun.signal, killedRun.stdout).toBe('SIGKILL');
};

describe.concurrent('a runner that dies with `route: selector`', () => {
  test.each(sampleCrashPoints([false, true]))(
    'after a crash at the first write of $stage (lost: $isLost), a sweep ends the selector switch as $end',
    ({ stage, end, isLost }) =>
      inSelectorShop(async (shop) => {
        await killRunnerInStage(shop, stage, isLost);
        const sweep = await runSweep(shop);

        expectStatus(sweep, 'accepted', 'swept', 0);
        expect(getRolloutEntries(sweep), sweep.stdout).toMatchObject([{ phase: end }]);
        expect(readShopStableImage(shop)).toBe(end === 'promoted' ? GOOD_IMAGE : STABLE_IMAGE);
      })(),
    DEAD_RUN_TIMEOUT_MS,
  );

  test.each(sampleCrashPoints([true, false]))(
    'after a crash at the first write of $stage (lost: $isLost), the next run finishes the selector switch',
    ({ stage, isLost }) =>
      inSelectorShop(async (shop) => {
        await killRunnerInStage(shop, stage, isLost);
        const next = await shop.release(INPUTS);

        expect(next.code, next.stdout).toBe(0);
        expect(readShopStableImage(shop)).toBe(GOOD_IMAGE);
      })(),
    DEAD_RUN_TIMEOUT_MS,
  );

  test(
    'a sweep switches the selector back if the runner dies before its own patch arrives',
    inSelectorShop(async (shop) => {
      const die = new AbortController();
      const run = startShopRelease(shop, { ...INPUTS, 'keep-stable': '10m' }, { die: die.signal });
      await run.waitForLogLine(AT_WEIGHT_100);
      const matches = ({ verb, resource }: { readonly verb: string; readonly resource: string }): boolean => {
        if (die.signal.aborted || verb !== 'patch' || resource !== 'services') return false;
        die.abort();
        return true;
      };
      shop.cluster.faults.push({ matches, answer: { kind: 'silence' } });
      await sendCommandByAnnotation(shop, 'abort');
      expect((await run.ended).signal).toBe('SIGKILL');
      expect(readCheckoutSelector(shop)).toEqual({ app: 'checkout-canary' });

      expectStatus(await runSweep(shop), 'accepted', 'swept', 0);
      expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
    }),
    DEAD_RUN_TIMEOUT_MS,
  );
});
