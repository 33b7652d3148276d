import { expect, test } from 'vitest';
import { FAILED_KEY, REQUESTS_KEY, toCountKey } from '../../../../src/base/model/count-keys.ts';
import { findWorstRoute } from '../../../../src/core/analysis/questions/success/route-errors.ts';

type Counts = readonly [failures: number, requests: number];

const buildCounts = ([failures, requests]: Counts) => ({
  [toCountKey(REQUESTS_KEY, '/')]: 1_000,
  [toCountKey(REQUESTS_KEY, '/pay')]: requests,
  [toCountKey(FAILED_KEY, '/pay')]: failures,
});

const compareRoutes = (canary: Counts, stable: Counts, dispersion = 1) =>
  findWorstRoute(
    [{ stepIndex: 0, canary: buildCounts(canary), stable: buildCounts(stable), expectedRequests: 1_000 }],
    dispersion,
  );

const computeBinomialProbability = ([failures, requests]: Counts, rate: number): number => {
  let ways = 1;
  for (let index = 1; index <= failures; index += 1) ways *= (requests - failures + index) / index;
  return ways * rate ** failures * (1 - rate) ** (requests - failures);
};

test('six failures beside six successes on stable are strong evidence against a route at a weight of 50%', () => {
  const worst = compareRoutes([6, 6], [0, 6]);

  expect(worst?.route).toBe('/pay');
  expect(worst?.evidenceScore).toBeGreaterThan(300);
});

test('the same failures are weak evidence in a service that fails in bursts of six', () => {
  expect(compareRoutes([6, 6], [0, 6], 6)?.evidenceScore).toBeLessThan(5);
});

test('a route that is broken on both versions is no evidence', () => {
  expect(compareRoutes([60, 60], [60, 60])?.evidenceScore).toBeLessThan(1);
});

test.each([0.01, 0.1, 0.3, 0.5, 0.9])('equal versions with an error rate of %d expect a score of at most 1', (rate) => {
  for (const [canaryRequests, stableRequests] of [
    [2, 30],
    [8, 8],
    [12, 3],
  ] as const) {
    let expectedScore = 0;
    for (let canaryFailures = 0; canaryFailures <= canaryRequests; canaryFailures += 1) {
      for (let stableFailures = 0; stableFailures <= stableRequests; stableFailures += 1) {
        const canary: Counts = [canaryFailures, canaryRequests];
        const stable: Counts = [stableFailures, stableRequests];
        const probability = computeBinomialProbability(canary, rate) * computeBinomialProbability(stable, rate);
        expectedScore += probability * (compareRoutes(canary, stable)?.evidenceScore ?? Number.NaN);
      }
    }
    expect(expectedScore).toBeLessThanOrEqual(1);
  }
});
