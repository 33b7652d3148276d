import { describe, expect, test } from 'vitest';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { AWAITING_LOCK, HOLDING_50_S, HOLDING_WEIGHT } from '../harness/log-lines.ts';
import {
  expectStatus,
  readSavedState,
  readShopStableImage,
  runCommandJob,
  startShopRelease,
} from '../harness/rollout-control.ts';
import type { Shop } from '../harness/shop.ts';
import { expectCleanedUp, filterApiCalls, GOOD_IMAGE, inShop, listWeightOperations } from '../harness/shop.ts';

const OTHER_IMAGE = 'registry.example/checkout:1.4.3';
/** Taking over from a dead run means watching its Lease for the full 30 s. */
const DEAD_RUN_TIMEOUT_MS = 180_000;

/** Returns the weights that the canary was given, starting at write number `from`. */
const listCanaryWeights = (shop: Shop, from = 0): unknown[] =>
  filterApiCalls(shop.cluster.writes().slice(from), 'patch', 'httproutes').flatMap((call) =>
    listWeightOperations(call).flatMap(({ path, value }) => (path.endsWith('/backendRefs/1/weight') ? [value] : [])),
  );

/** Kills the runner while it holds its last weight. Returns the number of writes up to then. */
const killRunnerAtLastWeight = async (shop: Shop, inputs: Record<string, string>): Promise<number> => {
  const run = startShopRelease(shop, inputs);
  await run.waitForLogLine(HOLDING_50_S);
  const killedRun = await run.die();
  expect(killedRun.signal).toBe('SIGKILL');
  return shop.cluster.writes().length;
};

const TWO_STEPS = {
  weights: '',
  interval: '',
  steps: '- { weight: 20, interval: 2s }\n- { weight: 60, interval: 50s }\n',
};
const LONG_STEP_INPUTS = { interval: '50s' };

const expectNoLostRequests = (shop: Shop): void => expect(shop.traffic.report().lostBy).toEqual({});

describe.concurrent('the next run after a runner dies', () => {
  test(
    "a re-run continues a dead run's rollout with its evidence, and repeats no step",
    inShop({ rps: 100 }, async (shop) => {
      const writeCount = await killRunnerAtLastWeight(shop, { ...TWO_STEPS, metrics: ERRORS_METRIC });
      const id = readSavedState(shop)?.plan.target.rolloutId;
      const next = startShopRelease(shop, { ...TWO_STEPS, metrics: ERRORS_METRIC });
      await next.waitForLogLine(HOLDING_WEIGHT);
      await runCommandJob(shop, 'promote');
      const ended = await next.ended;

      expectStatus(ended, 'promoted', 'completed', 0);
      expect(ended.result.rollout?.id).toBe(id);
      expect(ended.result.steps).toMatchObject([
        { weight: 20, verdict: 'passed', metrics: [{ name: 'errors', verdict: 'pass' }] },
        { weight: 60, verdict: 'skipped' },
      ]);
      expect(listCanaryWeights(shop, writeCount)).toEqual([100, 80, 0]);
      expect(ended.report).toMatch(/No run watched the canary from \d/);
      expect(readShopStableImage(shop)).toBe(GOOD_IMAGE);
      expectNoLostRequests(shop);
      await expectCleanedUp(shop);
    }),
    DEAD_RUN_TIMEOUT_MS,
  );

  test(
    "a release of another image replaces a dead run's rollout, and starts from the first step",
    inShop({ rps: 20 }, async (shop) => {
      const writeCount = await killRunnerAtLastWeight(shop, LONG_STEP_INPUTS);
      const next = await shop.release({ image: OTHER_IMAGE });

      expectStatus(next, 'promoted', 'completed', 0);
      expect(next.everything).toContain(`Replaced by a release of ${OTHER_IMAGE}`);
      expect(listCanaryWeights(shop, writeCount).slice(0, 2)).toEqual([0, 50]);
      expect(readShopStableImage(shop)).toBe(OTHER_IMAGE);
      expectNoLostRequests(shop);
      await expectCleanedUp(shop);
    }),
    DEAD_RUN_TIMEOUT_MS,
  );
});

describe.concurrent('two releases of one Deployment', () => {
  test(
    'a second release waits for the lock up to `lock-wait`, and then runs',
    inShop({ rps: 20 }, async (shop) => {
      const first = startShopRelease(shop, { interval: '3s' });
      await first.waitForLogLine(HOLDING_WEIGHT);
      const second = startShopRelease(shop, { image: OTHER_IMAGE, 'lock-wait': '60s' });
      await second.waitForLogLine(AWAITING_LOCK);
      const [firstRelease, secondRelease] = [await first.ended, await second.ended];

      expectStatus(firstRelease, 'promoted', 'completed', 0);
      expectStatus(secondRelease, 'promoted', 'completed', 0);
      expect(secondRelease.result.rollout).toMatchObject({ fromImages: [GOOD_IMAGE], toImages: [OTHER_IMAGE] });
      expect(readShopStableImage(shop)).toBe(OTHER_IMAGE);
      expectNoLostRequests(shop);
      await expectCleanedUp(shop);
    }),
  );
});
