import { describe, expect, test } from 'vitest';
import { ERRORS_METRIC } from '../sandbox/shop.ts';
import { AWAITING_STABLE, HOLDING } from './log-lines.ts';
import type { Release, Shop } from './shop.ts';
import { expectClean, expectUntouched, GOOD, inShop, STABLE, specOf } from './shop.ts';
import {
  annotate,
  begin,
  deploy,
  entriesOf,
  expectLeft,
  expectStatus,
  give,
  holderOf,
  imageOfStable,
  lastVersions,
  spoilCanary,
  stateOf,
  weightsOf,
} from './steering.ts';

/** Taking over from a dead run means watching its Lease for the full 30 s. */
const DEAD_RUN_TIMEOUT_MS = 180_000;
const UNTIL_PROMOTION_INPUTS = { until: 'promotion' } as const;
const UNTIL_20_INPUTS = { weights: '20, 60', until: '20' } as const;

/** Runs a sweep as a scheduled workflow does, without naming a Deployment. */
const runSweep = (shop: Shop, namespace = 'shop'): Promise<Release> =>
  give(shop, 'sweep', { deployment: '', namespace });

const expectSweepEntry = (release: Release, entry: object): void => {
  expectStatus(release, 'accepted', 'swept', 0);
  expect(entriesOf(release), release.stdout).toMatchObject([{ namespace: 'shop', deployment: 'checkout', ...entry }]);
};

const waitForHoldToExpire = async (shop: Shop): Promise<void> => {
  const expiry = Date.now() + 1_100;
  await shop.until('the end of hold', () => Date.now() > expiry);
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
      expectLeft(shop, await shop.release({ ...UNTIL_20_INPUTS, metrics: ERRORS_METRIC, interval: '2s' }), 20);
      const queryCount = shop.prometheus.requests.length;
      const sweep = await runSweep(shop, '*');

      expectSweepEntry(sweep, { phase: 'paused', weight: 20, lock: 'free', failed: false });
      expect(entriesOf(sweep)[0]?.note).toMatch(/^Paused\./);
      expect(shop.prometheus.requests.length).toBeGreaterThan(queryCount);
      expect([weightsOf(shop), holderOf(shop), stateOf(shop)?.phase]).toEqual([[80, 20], '', 'left']);
      expectNoLostRequests(shop);
    }),
  );

  test(
    'a sweep rolls back a paused rollout whose `hold` has expired',
    inShop({ rps: 20 }, async (shop) => {
      const before = specOf(shop.object('HTTPRoute', 'checkout'));
      expectLeft(shop, await shop.release({ ...UNTIL_20_INPUTS, hold: '1s' }), 20);
      await waitForHoldToExpire(shop);
      const sweep = await runSweep(shop);

      expectSweepEntry(sweep, { phase: 'rolled-back', weight: 0, failed: false });
      expect(sweep.everything).toMatch(/not resumed within 1s/);
      expect(specOf(shop.object('HTTPRoute', 'checkout'))).toEqual(before);
      expect(imageOfStable(shop)).toBe(STABLE);
      expectNoLostRequests(shop);
      await expectClean(shop);
    }),
  );

  test(
    'a sweep runs the command that `kubectl annotate` left on a paused rollout',
    inShop({ rps: 20 }, async (shop) => {
      expectLeft(shop, await shop.release(UNTIL_20_INPUTS), 20);
      await annotate(shop, `resume@${stateOf(shop)?.plan.target.rolloutId}`);
      const sweep = await runSweep(shop);

      expectSweepEntry(sweep, { phase: 'promoted', weight: 100, failed: false });
      expect(sweep.stdout).toMatch(/shop\/checkout: Received `resume` from a cluster user/);
      expect(imageOfStable(shop)).toBe(GOOD);
      expectNoLostRequests(shop);
      await expectClean(shop);
    }),
  );

  test(
    'a sweep rolls back a paused rollout whose canary has started to fail',
    inShop({ rps: 200 }, async (shop) => {
      expectLeft(shop, await shop.release({ ...UNTIL_20_INPUTS, metrics: ERRORS_METRIC, interval: '2s' }), 20);
      spoilCanary(shop);
      await shop.until('failures that the store knows', () => countFailuresInPrometheus(shop) > 60);
      const sweep = await runSweep(shop);

      expectSweepEntry(sweep, { phase: 'rolled-back', weight: 0, failed: false });
      expect(sweep.everything).toMatch(/errors/);
      expect(imageOfStable(shop)).toBe(STABLE);
      await expectClean(shop);
    }),
  );
});

describe.concurrent('a sweep after until: promotion', () => {
  test(
    'a sweep finishes the promotion once the deploy step has updated stable',
    inShop({ rps: 20 }, async (shop) => {
      expectLeft(shop, await shop.release(UNTIL_PROMOTION_INPUTS), 100);
      await deploy(shop, GOOD);
      const sweep = await runSweep(shop);

      expectSweepEntry(sweep, { phase: 'promoted', weight: 100, failed: false });
      expect(imageOfStable(shop)).toBe(GOOD);
      expectNoLostRequests(shop);
      await expectClean(shop);
    }),
  );

  test(
    'a sweep leaves an `until: promotion` rollout paused while it waits for the deploy step',
    inShop({ rps: 20 }, async (shop) => {
      expectLeft(shop, await shop.release(UNTIL_PROMOTION_INPUTS), 100);
      const sweep = await runSweep(shop);

      expectSweepEntry(sweep, { phase: 'paused', weight: 100, failed: false });
      expect([weightsOf(shop), holderOf(shop), lastVersions(shop)]).toEqual([[0, 100], '', ['1.4.2']]);
      expectNoLostRequests(shop);
    }),
  );

  test(
    'a sweep rolls back an `until: promotion` rollout if `hold` expires and nothing was deployed',
    inShop({ rps: 20 }, async (shop) => {
      expectLeft(shop, await shop.release({ ...UNTIL_PROMOTION_INPUTS, hold: '1s' }), 100);
      await waitForHoldToExpire(shop);
      const sweep = await runSweep(shop);

      expectSweepEntry(sweep, { phase: 'rolled-back', weight: 0, failed: false });
      expect([imageOfStable(shop), lastVersions(shop)]).toEqual([STABLE, ['1.4.1']]);
      expectNoLostRequests(shop);
      await expectClean(shop);
    }),
  );

  test(
    'a sweep fails and keeps the canary serving if `hold` expires and another image was deployed',
    inShop({ rps: 20 }, async (shop) => {
      expectLeft(shop, await shop.release({ ...UNTIL_PROMOTION_INPUTS, hold: '1s' }), 100);
      await deploy(shop, 'registry.example/checkout:1.6.0');
      await waitForHoldToExpire(shop);
      const sweep = await runSweep(shop);

      expectStatus(sweep, 'accepted', 'sweep-failed', 1);
      expect(entriesOf(sweep)).toMatchObject([{ phase: 'halted', weight: 100, failed: true }]);
      expect([weightsOf(shop), lastVersions(shop)]).toEqual([[0, 100], ['1.4.2']]);
      expectNoLostRequests(shop);
    }),
  );
});

describe.concurrent('a sweep after a runner died', () => {
  test(
    'a sweep rolls back the rollout of a dead runner',
    inShop({ rps: 20 }, async (shop) => {
      const before = specOf(shop.object('HTTPRoute', 'checkout'));
      const run = begin(shop, { interval: '60s' });
      await run.said(HOLDING);
      await run.die();
      const sweep = await runSweep(shop);

      expectSweepEntry(sweep, { phase: 'rolled-back', weight: 0, failed: false });
      expect(specOf(shop.object('HTTPRoute', 'checkout'))).toEqual(before);
      expect(imageOfStable(shop)).toBe(STABLE);
      expectNoLostRequests(shop);
      await expectClean(shop);
    }),
    DEAD_RUN_TIMEOUT_MS,
  );

  test(
    "a sweep promotes a dead runner's rollout that is past the point of no return",
    inShop({ rps: 20 }, async (shop) => {
      shop.cluster.pace.startDelayMs = 1_000;
      const run = begin(shop);
      await run.said(AWAITING_STABLE);
      await run.die();
      const sweep = await runSweep(shop);

      expectSweepEntry(sweep, { phase: 'promoted', weight: 100, failed: false });
      expect(imageOfStable(shop)).toBe(GOOD);
      expectNoLostRequests(shop);
      await expectClean(shop);
    }),
    DEAD_RUN_TIMEOUT_MS,
  );

  test(
    "a sweep leaves a live run's rollout alone, and writes nothing if there is no rollout",
    inShop({ rps: 20 }, async (shop) => {
      const emptySweep = await runSweep(shop);
      expectUntouched(shop);
      const run = begin(shop, { interval: '60s' });
      await run.said(HOLDING);
      const sweep = await runSweep(shop, '*');
      await give(shop, 'abort');
      const ended = await run.ended;

      expectStatus(emptySweep, 'accepted', 'swept', 0);
      expect(entriesOf(emptySweep)).toEqual([]);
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
