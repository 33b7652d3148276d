import { describe, expect, test } from 'vitest';
import { ERRORS_METRIC } from '../sandbox/shop.ts';
import {
  ANALYSING_STABLE,
  AWAITING_STABLE,
  COMMITTING,
  RESTORING_ROUTE,
  RETURNING_TRAFFIC,
  UPDATING_IN_PLACE,
} from './log-lines.ts';
import type { Release, Shop } from './shop.ts';
import { BAD, expectClean, expectUntouched, GOOD, inShop, of, operationsOf, STABLE, weightsIn } from './shop.ts';
import { begin, expectStatus, imageOfStable } from './steering.ts';

const IN_PLACE = { 'promote-at': 'last-step', weights: '20, 50', metrics: ERRORS_METRIC };
/** The lease of a dead run is watched for its whole 30 s. */
const DEAD_MS = 180_000;

/** Weights that the canary was given, in order. */
const canaryWeights = (shop: Shop): unknown[] =>
  of(shop.cluster.writes(), 'patch', 'httproutes').flatMap((call) =>
    weightsIn(call).flatMap(({ path, value }) => (path.endsWith('/backendRefs/1/weight') ? [value] : [])),
  );

const canarySizes = (shop: Shop): unknown[] =>
  of(shop.cluster.writes(), 'patch', 'deployments')
    .filter(({ name }) => name === 'checkout-canary')
    .flatMap(operationsOf)
    .filter(({ op, path }) => op !== 'test' && path === '/spec/replicas')
    .map(({ value }) => value);

/** The fewest ready pods that stable's status ever told of, while something runs. */
const watchStable = async <Value>(shop: Shop, running: Promise<Value>): Promise<readonly [Value, number]> => {
  const seen: number[] = [];
  const look = (): void => {
    const { readyReplicas = 0 } = shop.object('Deployment', 'checkout')['status'] as { readyReplicas?: number };
    seen.push(readyReplicas);
  };
  const timer = setInterval(look, 20);
  try {
    return [await running, Math.min(...seen)];
  } finally {
    clearInterval(timer);
  }
};

const expectAllServed = (shop: Shop): void => expect(shop.traffic.report().lostBy).toEqual({});

describe.concurrent('promote-at: last-step', () => {
  test(
    'updates stable in place while the canary keeps the last weight, without a second full set of pods',
    inShop({ rps: 100 }, async (shop) => {
      const [release, least] = await watchStable(shop, shop.release(IN_PLACE));

      expectStatus(release, 'promoted', 'completed', 0);
      expect(release.stdout).toContain('Updating stable Deployment checkout in place, with the canary at 50%');
      expect(release.stdout).toContain('Stable is updated. Analysing it at 50% of traffic');
      // 25 % of three, the default, is no pod.
      expect(least).toBe(3);
      expect(canarySizes(shop)).toEqual([2]);
      expect(canaryWeights(shop).filter((weight) => weight === 100)).toEqual([]);
      expect(imageOfStable(shop)).toBe(GOOD);
      expectAllServed(shop);
      await expectClean(shop);
    }),
  );

  test(
    'rolls a bad version back before stable is touched',
    inShop({ rps: 100 }, async (shop) => {
      const release = await shop.release({ ...IN_PLACE, image: BAD, interval: '20s' });

      expectStatus(release, 'rolled-back', 'metric-failed', 1);
      expect(imageOfStable(shop)).toBe(STABLE);
      await expectClean(shop);
    }),
  );

  test(
    'is what the plan says, with the pods that it needs at most',
    inShop({ rps: 100 }, async (shop) => {
      const release = await shop.release({ ...IN_PLACE, command: 'plan' });

      expectStatus(release, 'planned', 'planned', 0);
      expect(release.report).toContain('After the last step stable is updated in place');
      expect(release.report).toContain('up to 6 canary and stable pods at a time');
      expectUntouched(shop);
    }),
  );
});

const STAGES: readonly (readonly [stage: string, line: RegExp])[] = [
  ['the point of no return', COMMITTING],
  ["stable's update", UPDATING_IN_PLACE],
  ['the wait for stable', AWAITING_STABLE],
  ['the judgement of the updated stable', ANALYSING_STABLE],
  ["the traffic's return", RETURNING_TRAFFIC],
  ['the cleaning up', RESTORING_ROUTE],
];

describe.concurrent('promote-at: last-step, after a runner that died at', () => {
  test.each(STAGES)(
    '%s: the next run finishes it, and nobody is lost',
    (_, line) =>
      inShop({ rps: 20 }, async (shop) => {
        const run = begin(shop, { ...IN_PLACE, weights: '50' });
        await run.said(line);
        expect((await run.die()).signal).toBe('SIGKILL');
        const next: Release = await shop.release({ ...IN_PLACE, weights: '50' });

        expect(next.outputs, next.stdout).toMatchObject({ status: 'promoted' });
        expect(imageOfStable(shop)).toBe(GOOD);
        expectAllServed(shop);
        await expectClean(shop);
      })(),
    DEAD_MS,
  );
});
