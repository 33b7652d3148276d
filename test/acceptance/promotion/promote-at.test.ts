import { describe, expect, test } from 'vitest';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { ANALYSING_STABLE, UPDATING_IN_PLACE } from '../harness/log-lines.ts';
import { expectStatus, readShopStableImage, startShopRelease } from '../harness/rollout-control.ts';
import type { ReleaseRun, Shop } from '../harness/shop.ts';
import {
  expectCleanedUp,
  filterApiCalls,
  GOOD_IMAGE,
  getPatchOperations,
  inShop,
  listWeightOperations,
} from '../harness/shop.ts';

const IN_PLACE_INPUTS = { 'promote-at': 'last-step', weights: '20, 50', metrics: ERRORS_METRIC };
/** Taking over from a dead run means watching its Lease for the full 30 s. */
const DEAD_RUN_TIMEOUT_MS = 180_000;

/** Returns the weights that the canary was given, in order. */
const listCanaryWeights = (shop: Shop): unknown[] =>
  filterApiCalls(shop.cluster.writes(), 'patch', 'httproutes').flatMap((call) =>
    listWeightOperations(call).flatMap(({ path, value }) => (path.endsWith('/backendRefs/1/weight') ? [value] : [])),
  );

const listCanarySizes = (shop: Shop): unknown[] =>
  filterApiCalls(shop.cluster.writes(), 'patch', 'deployments')
    .filter(({ name }) => name === 'checkout-canary')
    .flatMap(getPatchOperations)
    .filter(({ op, path }) => op !== 'test' && path === '/spec/replicas')
    .map(({ value }) => value);

/** Awaits a promise, and returns its value with the lowest `readyReplicas` that stable had in the meantime. */
const trackMinReadyStablePods = async <Value>(
  shop: Shop,
  running: Promise<Value>,
): Promise<readonly [Value, number]> => {
  const readyCounts: number[] = [];
  const sample = (): void => {
    const { readyReplicas = 0 } = shop.object('Deployment', 'checkout')['status'] as { readyReplicas?: number };
    readyCounts.push(readyReplicas);
  };
  const timer = setInterval(sample, 20);
  try {
    return [await running, Math.min(...readyCounts)];
  } finally {
    clearInterval(timer);
  }
};

const expectNoLostRequests = (shop: Shop): void => expect(shop.traffic.report().lostBy).toEqual({});

describe.concurrent('promote-at: last-step', () => {
  test(
    'updates stable in place while the canary keeps the last weight, without a second full set of pods',
    inShop({ rps: 100 }, async (shop) => {
      const [release, minReadyPods] = await trackMinReadyStablePods(shop, shop.release(IN_PLACE_INPUTS));

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.stdout).toContain('Updating stable Deployment checkout in place, with the canary at 50%');
      expect(release.stdout).toContain('Stable is updated. Analysing it at 50% of traffic');
      // The default `maxUnavailable`, 25% of three pods, rounds down to zero.
      expect(minReadyPods).toBe(3);
      expect(listCanarySizes(shop)).toEqual([2]);
      expect(listCanaryWeights(shop).filter((weight) => weight === 100)).toEqual([]);
      expect(readShopStableImage(shop)).toBe(GOOD_IMAGE);
      expectNoLostRequests(shop);
      await expectCleanedUp(shop);
    }),
  );
});

const CRASH_POINTS: readonly (readonly [stage: string, line: RegExp])[] = [
  ["stable's update", UPDATING_IN_PLACE],
  ['the analysis of the updated stable', ANALYSING_STABLE],
];

describe.concurrent('`promote-at: last-step` after a runner dies', () => {
  test.each(CRASH_POINTS)(
    'after a crash at %s, the next run finishes the in-place promotion and loses no request',
    (_, line) =>
      inShop({ rps: 20 }, async (shop) => {
        const run = startShopRelease(shop, { ...IN_PLACE_INPUTS, weights: '50' });
        await run.waitForLogLine(line);
        expect((await run.die()).signal).toBe('SIGKILL');
        const next: ReleaseRun = await shop.release({ ...IN_PLACE_INPUTS, weights: '50' });

        expect(next.outputs, next.stdout).toMatchObject({ status: 'promoted' });
        expect(readShopStableImage(shop)).toBe(GOOD_IMAGE);
        expectNoLostRequests(shop);
        await expectCleanedUp(shop);
      })(),
    DEAD_RUN_TIMEOUT_MS,
  );
});
