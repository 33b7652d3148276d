import { describe, expect, test } from 'vitest';
import { addRequestCounts } from '../../../src/core/analysis/statistics/evidence.ts';
import { createSeededRandom } from '../analysis/random.ts';
import {
  createTrafficSimulator,
  drawPodErrorFactors,
  drawStableHistory,
  NOISELESS_SCENARIO,
  SIMULATED_STABLE_PODS,
  type SimulatedTraffic,
  type SimulationScenario,
} from '../analysis/world.ts';

const scenario: SimulationScenario = { ...NOISELESS_SCENARIO, rate: 1_000, base: 0.01 };

const simulateFiveMinutes = (
  noise: Partial<SimulationScenario>,
  canaryBase: number,
  weight: number,
  seed: string,
): readonly SimulatedTraffic[] => {
  const random = createSeededRandom(seed);
  const noisyScenario = { ...scenario, ...noise };
  const world = createTrafficSimulator(
    noisyScenario,
    drawPodErrorFactors(SIMULATED_STABLE_PODS, noisyScenario, random),
    canaryBase,
    random,
  );
  return Array.from({ length: 60 }, () => world.pass(5, weight));
};

const sumTraffic = (intervals: readonly SimulatedTraffic[]): SimulatedTraffic =>
  intervals.reduce((sum, interval) => ({
    canary: addRequestCounts(sum.canary, interval.canary),
    stable: addRequestCounts(sum.stable, interval.stable),
  }));

const computeErrorRate = ({ requests, failures }: { requests: number; failures: number }): number =>
  failures / requests;

/** Returns the variance of stable's failure counts divided by their mean. */
const computeDispersionIndex = (intervals: readonly SimulatedTraffic[]): number => {
  const counts = intervals.map(({ stable }) => stable.failures);
  const mean = counts.reduce((sum, count) => sum + count, 0) / counts.length;
  return counts.reduce((sum, count) => sum + (count - mean) ** 2, 0) / counts.length / mean;
};

describe('the traffic simulator', () => {
  test('the simulator splits traffic by weight, and gives each version its own error rate', () => {
    const { canary, stable } = sumTraffic(simulateFiveMinutes({}, 0.05, 0.2, 'calm'));

    expect(Math.abs(canary.requests / 60_000 - 1)).toBeLessThan(0.02);
    expect(Math.abs(stable.requests / 240_000 - 1)).toBeLessThan(0.02);
    expect(Math.abs(computeErrorRate(canary) / 0.05 - 1)).toBeLessThan(0.1);
    expect(Math.abs(computeErrorRate(stable) / 0.01 - 1)).toBeLessThan(0.1);
  });

  test('the simulator groups failures into bursts without changing the error rate', () => {
    const intervals = simulateFiveMinutes({ burstSize: 4 }, 0.01, 0.2, 'clumps');

    expect(intervals.every(({ stable, canary }) => stable.failures % 4 === 0 && canary.failures % 4 === 0)).toBe(true);
    expect(Math.abs(computeErrorRate(sumTraffic(intervals).stable) / 0.01 - 1)).toBeLessThan(0.1);
    expect(computeDispersionIndex(intervals)).toBeGreaterThan(2);
    expect(computeDispersionIndex(simulateFiveMinutes({}, 0.01, 0.2, 'clumps'))).toBeLessThan(2);
  });

  test('a simulated incident raises the error rate of both versions for one minute', () => {
    const intervals = simulateFiveMinutes({ incident: true }, 0.01, 0.5, 'incident');

    for (const version of ['canary', 'stable'] as const) {
      const incidentIntervals = intervals.filter((traffic) => computeErrorRate(traffic[version]) > 0.04);
      expect(incidentIntervals.length).toBeGreaterThanOrEqual(11);
      expect(incidentIntervals.length).toBeLessThanOrEqual(13);
    }
  });

  test('pod spread and drift leave the simulated mean error rate unchanged', () => {
    const computeMeanErrorRate = (noise: Partial<SimulationScenario>): number => {
      const ratios = Array.from({ length: 200 }, (_, run) =>
        computeErrorRate(sumTraffic(simulateFiveMinutes(noise, 0.01, 0.5, `${run}`)).canary),
      );
      return ratios.reduce((sum, value) => sum + value, 0) / ratios.length;
    };

    expect(Math.abs(computeMeanErrorRate({ podSpread: 0.3 }) / 0.01 - 1)).toBeLessThan(0.05);
    expect(Math.abs(computeMeanErrorRate({ drift: 0.3 }) / 0.01 - 1)).toBeLessThan(0.05);
    expect(computeDispersionIndex(simulateFiveMinutes({ drift: 0.6 }, 0.01, 0.05, 'drift'))).toBeGreaterThan(2);
  });

  test('simulates a full minute of requests in one call when pods drift', () => {
    const random = createSeededRandom('minute');
    const driftingScenario = { ...scenario, drift: 0.3 };
    const world = createTrafficSimulator(
      driftingScenario,
      drawPodErrorFactors(SIMULATED_STABLE_PODS, driftingScenario, random),
      0.01,
      random,
    );

    const { canary, stable } = world.pass(60, 0.5);

    expect(Math.abs((canary.requests + stable.requests) / 60_000 - 1)).toBeLessThan(0.05);
  });
});

describe("stable's simulated history", () => {
  test("stable's simulated history has 15 minutes of cumulative counters for every pod", () => {
    const random = createSeededRandom('history');

    const history = drawStableHistory(
      'errors',
      scenario,
      drawPodErrorFactors(SIMULATED_STABLE_PODS, scenario, random),
      random,
    );

    if (history.kind !== 'counters') throw new Error('not counters');
    expect(history.requests.map(({ pod }) => pod)).toEqual(Array.from({ length: 10 }, (_, pod) => `pod-${pod}`));
    for (const { points } of [...history.requests, ...history.failures]) {
      expect(points).toHaveLength(181);
      expect(points[0]).toEqual([0, 0]);
      expect(points.at(-1)?.[0]).toBe(900_000);
      expect(points.every(([, value], index) => value >= (points[index - 1]?.[1] ?? 0))).toBe(true);
    }
    const sumFinalValues = (seriesList: typeof history.requests): number =>
      seriesList.reduce((sum, { points }) => sum + (points.at(-1)?.[1] ?? 0), 0);
    expect(Math.abs(sumFinalValues(history.requests) / 900_000 - 1)).toBeLessThan(0.01);
    expect(Math.abs(sumFinalValues(history.failures) / 9_000 - 1)).toBeLessThan(0.05);
  });
});
