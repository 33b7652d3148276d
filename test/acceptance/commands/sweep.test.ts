import { describe, expect, test } from 'vitest';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { HOLDING_WEIGHT } from '../harness/log-lines.ts';
import {
  deployToStable,
  expectPausedAtWeight,
  expectStatus,
  getRolloutEntries,
  injectCanaryErrors,
  listRecentVersions,
  readLockHolder,
  readRouteWeights,
  readSavedState,
  readShopStableImage,
  runCommandJob,
  sendCommandByAnnotation,
  startShopRelease,
} from '../harness/rollout-control.ts';
import type { ReleaseRun, Shop } from '../harness/shop.ts';
import {
  cloneSpec,
  expectCleanedUp,
  expectClusterUntouched,
  GOOD_IMAGE,
  inShop,
  STABLE_IMAGE,
} from '../harness/shop.ts';

const UNTIL_PROMOTION_INPUTS = { until: 'promotion' } as const;
const UNTIL_20_INPUTS = { weights: '20, 60', until: '20' } as const;

/** Runs a sweep as a scheduled workflow does, without naming a Deployment. */
const runSweep = (shop: Shop, namespace = 'shop'): Promise<ReleaseRun> =>
  runCommandJob(shop, 'sweep', { deployment: '', namespace });

const expectSweepEntry = (release: ReleaseRun, entry: object): void => {
  expectStatus(release, 'accepted', 'swept', 0);
  expect(getRolloutEntries(release), release.stdout).toMatchObject([
    { namespace: 'shop', deployment: 'checkout', ...entry },
  ]);
};

const waitForHoldToExpire = async (shop: Shop): Promise<void> => {
  const expiry = Date.now() + 1_100;
  await shop.until('`hold` to expire', () => Date.now() > expiry);
};

const countFailuresInPrometheus = ({ prometheus }: Shop): number =>
  [...prometheus.samples.values()]
    .filter(({ labels }) => labels['__name__'] === 'http_requests_total' && labels['code'] === '500')
    .reduce((sum, { points }) => sum + (points.at(-1)?.[1] ?? 0), 0);

const expectNoLostRequests = (shop: Shop): void => expect(shop.traffic.report().lostBy).toEqual({});

describe.concurrent('a sweep of a paused rollout', () => {
  test(
    "a sweep checks a paused rollout's metrics, and leaves it paused if they are healthy",
    inShop({ rps: 100 }, async (shop) => {
      expectPausedAtWeight(
        shop,
        await shop.release({ ...UNTIL_20_INPUTS, metrics: ERRORS_METRIC, interval: '2s' }),
        20,
      );
      const queryCount = shop.prometheus.requests.length;
      const sweep = await runSweep(shop, '*');

      expectSweepEntry(sweep, { phase: 'paused', weight: 20, lock: 'free', failed: false });
      expect(getRolloutEntries(sweep)[0]?.note).toMatch(/^Paused\./);
      expect(shop.prometheus.requests.length).toBeGreaterThan(queryCount);
      expect([readRouteWeights(shop), readLockHolder(shop), readSavedState(shop)?.phase]).toEqual([
        [80, 20],
        '',
        'left',
      ]);
      expectNoLostRequests(shop);
    }),
  );

  test(
    'a sweep rolls back a paused rollout whose `hold` has expired',
    inShop({ rps: 20 }, async (shop) => {
      const before = cloneSpec(shop.object('HTTPRoute', 'checkout'));
      expectPausedAtWeight(shop, await shop.release({ ...UNTIL_20_INPUTS, hold: '1s' }), 20);
      await waitForHoldToExpire(shop);
      const sweep = await runSweep(shop);

      expectSweepEntry(sweep, { phase: 'rolled-back', weight: 0, failed: false });
      expect(sweep.everything).toMatch(/not resumed within 1s/);
      expect(cloneSpec(shop.object('HTTPRoute', 'checkout'))).toEqual(before);
      expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
      expectNoLostRequests(shop);
      await expectCleanedUp(shop);
    }),
  );

  test(
    'a sweep runs the command that `kubectl annotate` left on a paused rollout',
    inShop({ rps: 20 }, async (shop) => {
      expectPausedAtWeight(shop, await shop.release(UNTIL_20_INPUTS), 20);
      await sendCommandByAnnotation(shop, `resume@${readSavedState(shop)?.plan.target.rolloutId}`);
      const sweep = await runSweep(shop);

      expectSweepEntry(sweep, { phase: 'promoted', weight: 100, failed: false });
      expect(sweep.stdout).toMatch(/shop\/checkout: Received `resume` from a cluster user/);
      expect(readShopStableImage(shop)).toBe(GOOD_IMAGE);
      expectNoLostRequests(shop);
      await expectCleanedUp(shop);
    }),
  );

  test(
    'a sweep rolls back a paused rollout whose canary has started to fail',
    inShop({ rps: 200 }, async (shop) => {
      expectPausedAtWeight(
        shop,
        await shop.release({ ...UNTIL_20_INPUTS, metrics: ERRORS_METRIC, interval: '2s' }),
        20,
      );
      injectCanaryErrors(shop);
      await shop.until('failures in the metrics provider', () => countFailuresInPrometheus(shop) > 60);
      const sweep = await runSweep(shop);

      expectSweepEntry(sweep, { phase: 'rolled-back', weight: 0, failed: false });
      expect(sweep.everything).toMatch(/errors/);
      expect(readShopStableImage(shop)).toBe(STABLE_IMAGE);
      await expectCleanedUp(shop);
    }),
  );
});

describe.concurrent('a sweep after until: promotion', () => {
  test(
    'a sweep finishes the promotion once the deploy step has updated stable',
    inShop({ rps: 20 }, async (shop) => {
      expectPausedAtWeight(shop, await shop.release(UNTIL_PROMOTION_INPUTS), 100);
      await deployToStable(shop, GOOD_IMAGE);
      const sweep = await runSweep(shop);

      expectSweepEntry(sweep, { phase: 'promoted', weight: 100, failed: false });
      expect(readShopStableImage(shop)).toBe(GOOD_IMAGE);
      expectNoLostRequests(shop);
      await expectCleanedUp(shop);
    }),
  );

  test(
    'a sweep leaves an `until: promotion` rollout paused while it waits for the deploy step',
    inShop({ rps: 20 }, async (shop) => {
      expectPausedAtWeight(shop, await shop.release(UNTIL_PROMOTION_INPUTS), 100);
      const sweep = await runSweep(shop);

      expectSweepEntry(sweep, { phase: 'paused', weight: 100, failed: false });
      expect([readRouteWeights(shop), readLockHolder(shop), listRecentVersions(shop)]).toEqual([
        [0, 100],
        '',
        ['1.4.2'],
      ]);
      expectNoLostRequests(shop);
    }),
  );

  test(
    'a sweep fails and keeps the canary serving if `hold` expires and another image was deployed',
    inShop({ rps: 20 }, async (shop) => {
      expectPausedAtWeight(shop, await shop.release({ ...UNTIL_PROMOTION_INPUTS, hold: '1s' }), 100);
      await deployToStable(shop, 'registry.example/checkout:1.6.0');
      await waitForHoldToExpire(shop);
      const sweep = await runSweep(shop);

      expectStatus(sweep, 'accepted', 'sweep-failed', 1);
      expect(getRolloutEntries(sweep)).toMatchObject([{ phase: 'halted', weight: 100, failed: true }]);
      expect([readRouteWeights(shop), listRecentVersions(shop)]).toEqual([[0, 100], ['1.4.2']]);
      expectNoLostRequests(shop);
    }),
  );
});

describe.concurrent('a sweep with nothing to recover', () => {
  test(
    "a sweep leaves a live run's rollout alone, and writes nothing if there is no rollout",
    inShop({ rps: 20 }, async (shop) => {
      const emptySweep = await runSweep(shop);
      expectClusterUntouched(shop);
      const run = startShopRelease(shop, { interval: '60s' });
      await run.waitForLogLine(HOLDING_WEIGHT);
      const sweep = await runSweep(shop, '*');
      await runCommandJob(shop, 'abort');
      const ended = await run.ended;

      expectStatus(emptySweep, 'accepted', 'swept', 0);
      expect(getRolloutEntries(emptySweep)).toEqual([]);
      expectSweepEntry(sweep, {
        phase: 'progressing',
        weight: 50,
        lock: 'held',
        note: 'A run controls it',
        failed: false,
      });
      expectStatus(ended, 'aborted', 'aborted-by-user', 1);
    }),
  );
});
