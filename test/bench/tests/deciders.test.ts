import { describe, expect, test } from 'vitest';
import type { Calibration } from '../../../src/base/model/plan.ts';
import { simulateActionRelease } from '../analysis/action-decider.ts';
import { createSeededRandom } from '../analysis/random.ts';
import { simulateArgoRelease, simulateFlaggerRelease } from '../analysis/rivals.ts';
import { computeWaldLowerBound } from '../analysis/wald.ts';
import type { TrafficSimulator } from '../analysis/world.ts';

/**
 * Creates deterministic traffic of 1,000 requests/s. `canaryRatio` gives the canary's error rate at each second, and
 * `weights` records every weight used.
 */
const createScriptedTraffic = (
  canaryRatio: (second: number) => number,
): TrafficSimulator & { readonly weights: number[] } => {
  const weights: number[] = [];
  let now = 0;
  return {
    weights,
    pass: (seconds, weight) => {
      const ratio = canaryRatio(now);
      now += seconds;
      weights.push(weight);
      const [canaryRequests, stableRequests] = [1_000 * seconds * weight, 1_000 * seconds * (1 - weight)];
      return {
        canary: { requests: canaryRequests, failures: Math.round(canaryRequests * ratio) },
        stable: { requests: stableRequests, failures: Math.round(stableRequests * 0.001) },
      };
    },
  };
};

const getGoodErrorRate = (): number => 0.001;
const getBadErrorRate = (): number => 0.5;
const failDuringMinutes =
  (...minutes: readonly number[]) =>
  (second: number): number =>
    minutes.includes(Math.floor(second / 60) + 1) ? 0.5 : 0.001;

const CALIBRATION: Calibration = { dispersion: 1, tolerance: 1.1, latencyBounds: [], evidenceWeight: 1, history: null };

describe('the model of Flagger', () => {
  test('the Flagger model promotes after every weight has passed its check', () => {
    const world = createScriptedTraffic(getGoodErrorRate);

    expect(simulateFlaggerRelease(world, 1)).toMatchObject({ rolledBack: false, seconds: 300 });
    expect(world.weights).toEqual([0.05, 0.1, 0.2, 0.5, 0.8]);
  });

  test.each([
    [1, 120],
    [5, 360],
  ])('the Flagger model with threshold %d rolls back a 50 percent error rate after %d s', (threshold, seconds) => {
    const world = createScriptedTraffic(getBadErrorRate);

    expect(simulateFlaggerRelease(world, threshold)).toMatchObject({ rolledBack: true, seconds, harmed: 25 * seconds });
    expect(new Set(world.weights)).toEqual(new Set([0.05]));
  });

  test('the Flagger model freezes the weight on a failed check, and never resets the count', () => {
    const world = createScriptedTraffic(failDuringMinutes(2, 4));

    expect(simulateFlaggerRelease(world, 2)).toMatchObject({ rolledBack: true, seconds: 300 });
    expect(world.weights).toEqual([0.05, 0.1, 0.1, 0.2, 0.2]);
  });

  test('the Flagger model promotes if fewer checks fail than its threshold', () => {
    expect(simulateFlaggerRelease(createScriptedTraffic(failDuringMinutes(2, 4)), 3)).toMatchObject({
      rolledBack: false,
      seconds: 420,
    });
  });

  test('the Flagger model accepts a success rate of exactly 99%, and fails a check without data', () => {
    expect(
      simulateFlaggerRelease(
        createScriptedTraffic(() => 0.01),
        1,
      ),
    ).toMatchObject({ rolledBack: false });
    const noTraffic = { requests: 0, failures: 0 };
    expect(simulateFlaggerRelease({ pass: () => ({ canary: noTraffic, stable: noTraffic }) }, 1)).toMatchObject({
      seconds: 120,
    });
  });
});

describe('the model of Argo Rollouts', () => {
  test('the Argo model aborts at the first failed measurement with `failureLimit: 0`', () => {
    expect(simulateArgoRelease(createScriptedTraffic(getBadErrorRate), 0)).toMatchObject({
      rolledBack: true,
      seconds: 60,
      harmed: 1_500,
    });
  });

  test('the Argo model with `failureLimit: 3` raises the weight until the fourth failure aborts', () => {
    const world = createScriptedTraffic(getBadErrorRate);

    expect(simulateArgoRelease(world, 3)).toMatchObject({ rolledBack: true, seconds: 240 });
    expect(world.weights).toEqual([0.05, 0.1, 0.2, 0.5]);
  });

  test('the Argo model promotes with exactly `failureLimit` failed measurements', () => {
    expect(simulateArgoRelease(createScriptedTraffic(failDuringMinutes(1, 3, 5)), 3)).toMatchObject({
      rolledBack: false,
      seconds: 300,
    });
  });
});

describe('the simulated canary analysis', () => {
  test('the canary analysis rolls back a 50% error rate at the first poll', () => {
    const result = simulateActionRelease(
      createScriptedTraffic(getBadErrorRate),
      createSeededRandom('a'),
      0,
      CALIBRATION,
    );

    expect(result).toEqual({ rolledBack: true, seconds: 5, harmed: 125, atOnce: true, held: false });
  });

  test('the canary analysis promotes a good release after the planned 300 s', () => {
    const world = createScriptedTraffic(getGoodErrorRate);

    expect(simulateActionRelease(world, createSeededRandom('a'), 0, CALIBRATION)).toMatchObject({
      rolledBack: false,
      seconds: 300,
      held: false,
    });
    expect([...new Set(world.weights)]).toEqual([0.05, 0.1, 0.2, 0.5, 0.8]);
  });

  test('the canary analysis still rolls back within a minute if half of the samples are lost', () => {
    const results = Array.from({ length: 50 }, (_, run) =>
      simulateActionRelease(createScriptedTraffic(getBadErrorRate), createSeededRandom(`${run}`), 0.5, CALIBRATION),
    );

    expect(results.every(({ rolledBack }) => rolledBack)).toBe(true);
    expect(results.some(({ seconds }) => seconds > 5)).toBe(true);
    expect(Math.max(...results.map(({ seconds }) => seconds))).toBeLessThan(60);
  });

  test('the canary analysis extends a step after a burst of errors, and then promotes', () => {
    const failInShortBurst = (second: number): number => (second >= 55 && second < 60 ? 0.04 : 0.0004);

    const result = simulateActionRelease(
      createScriptedTraffic(failInShortBurst),
      createSeededRandom('a'),
      0,
      CALIBRATION,
    );

    expect(result).toMatchObject({ rolledBack: false, held: true });
    expect(result.seconds).toBeGreaterThan(300);
  });
});

// The expected values were computed from Wald's formula, independently of this code.
test.each([
  [0.001, 0.002, 11_642, 23.3],
  [0.001, 0.005, 1_110, 5.6],
  [0.01, 0.02, 1_151, 23],
  [0.01, 0.1, 31, 3.1],
  [0.01, 0.5, 2.8, 1.4],
])("Wald's bound for error rates %d and %d is %d requests, of which %d fail", (base, badRate, requests, harmed) => {
  const floor = computeWaldLowerBound(base, badRate);

  expect(Math.abs(floor.requests / requests - 1)).toBeLessThan(0.02);
  expect(Math.abs(floor.harmed / harmed - 1)).toBeLessThan(0.02);
});
