import { describe, expect, test } from 'vitest';
import type { Calibration } from '../../../../../src/base/model/plan.ts';
import type { PlannedErrors, PlannedLatency, PlannedMetric } from '../../../../../src/base/model/planned-metric.ts';
import type { Sample } from '../../../../../src/base/model/sample.ts';
import { calibrateMetric, computeMetricWeights } from '../../../../../src/core/analysis/service/calibration.ts';
import { sampleCombinations } from '../../../../case-sampling.ts';
import { OWN_COUNTER_ROLE, OWN_HISTOGRAM_ROLE, QUERY_ROLE } from '../../../../fakes/metric-roles.ts';
import {
  type GeneratedHistoryOptions,
  generateCounterHistory,
  generateHistogramHistory,
} from '../../rollout/generated-history.ts';

const COMMON_METRIC_FIELDS = {
  onNoData: 'wait',
  dryRun: false,
  replicaLabels: [],
  ceiling: null,
  floor: null,
  slo: null,
} as const;
const ERRORS: PlannedErrors = {
  ...COMMON_METRIC_FIELDS,
  ...OWN_COUNTER_ROLE,
  kind: 'counted',
  name: 'errors',
  requests: 'a',
  failures: 'b',
};
const LATENCY: PlannedLatency = {
  ...COMMON_METRIC_FIELDS,
  ...OWN_HISTOGRAM_ROLE,
  kind: 'latency',
  name: 'latency',
  histogram: 'c',
  bound: null,
  unit: 's',
};
const CPU: PlannedMetric = {
  name: 'cpu',
  onNoData: 'wait',
  dryRun: false,
  replicaLabels: [],
  ...QUERY_ROLE,
  kind: 'measured',
  query: 'x',
  min: null,
  max: 1,
  maxIncrease: null,
  unit: null,
  failureLimit: 0,
  failedChecks: null,
  intervalMs: 10_000,
};

const SEEDS = Array.from({ length: 30 }, (_, seed) => seed);
const TRAFFIC_LEVELS = [
  { rate: 100, base: 0.001 },
  { rate: 100, base: 0.01 },
  { rate: 1_000, base: 0.01 },
] as const;

const calibrateAtEachTrafficLevel = (
  historyOptions: Omit<GeneratedHistoryOptions, 'seed' | 'rate' | 'base'>,
): readonly (readonly Omit<Calibration, 'evidenceWeight'>[])[] =>
  TRAFFIC_LEVELS.map((traffic) =>
    SEEDS.map((seed) => calibrateMetric(ERRORS, generateCounterHistory({ seed, ...traffic, ...historyOptions }), 1)),
  );

const computeMedian = (numbers: readonly number[]): number =>
  numbers.toSorted((a, b) => a - b)[Math.floor(numbers.length / 2)] ?? Number.NaN;

describe('calibration of the burst size (phi)', () => {
  test.each([3, 10])('estimates a phi of 1 for independent failures on %i pods', (pods) => {
    for (const calibrations of calibrateAtEachTrafficLevel({ pods })) {
      expect(calibrations.filter(({ dispersion }) => dispersion === 1).length).toBeGreaterThanOrEqual(27);
      expect(Math.max(...calibrations.map(({ dispersion }) => dispersion))).toBeLessThan(2);
    }
  });

  test.each(sampleCombinations([2, 3, 5], [3, 10], (clump, pods) => [clump, pods] as const))(
    'estimates phi close to the real burst size of %i, on %i pods',
    (clump, pods) => {
      for (const calibrations of calibrateAtEachTrafficLevel({ pods, clump })) {
        const phis = calibrations.map(({ dispersion }) => dispersion);

        expect(computeMedian(phis)).toBeGreaterThan(0.93 * clump);
        expect(computeMedian(phis)).toBeLessThan(1.1 * clump);
        expect(Math.min(...phis)).toBeGreaterThan(0.75 * clump);
      }
    },
  );

  test('estimates a phi of 1 despite an incident that hits all pods', () => {
    for (const calibrations of calibrateAtEachTrafficLevel({ pods: 10, incident: 8 }))
      expect(calibrations.filter(({ dispersion }) => dispersion === 1).length).toBeGreaterThanOrEqual(27);
  });

  test('detects bursts and ignores an incident, with a single pod or series without pod names', () => {
    const historyOptions = { seed: 5, pods: 1, rate: 100, base: 0.01 };
    const withoutPodNames = (sample: Sample): Sample =>
      sample.kind === 'counters'
        ? {
            ...sample,
            requests: sample.requests.map((series) => ({ ...series, pod: null })),
            failures: sample.failures.map((series) => ({ ...series, pod: null })),
          }
        : sample;

    const [steadyPhi, burstPhi, incidentPhi] = [{}, { clump: 3 }, { incident: 8 }].map(
      (disturbance) =>
        calibrateMetric(ERRORS, generateCounterHistory({ ...historyOptions, ...disturbance }), 1).dispersion,
    );

    expect(steadyPhi).toBe(1);
    expect(burstPhi).toBeGreaterThan(2.3);
    expect(incidentPhi).toBe(1);
    expect(
      calibrateMetric(ERRORS, withoutPodNames(generateCounterHistory({ ...historyOptions, pods: 3, incident: 8 })), 1)
        .dispersion,
    ).toBe(1);
  });

  test('detects bursts with a scrape interval of 15s', () => {
    const historyOptions = { seed: 3, pods: 4, rate: 200, base: 0.01, scrapeMs: 15_000 };

    expect(calibrateMetric(ERRORS, generateCounterHistory(historyOptions), 1).dispersion).toBe(1);
    expect(
      calibrateMetric(ERRORS, generateCounterHistory({ ...historyOptions, clump: 4 }), 1).dispersion,
    ).toBeGreaterThan(3);
  });

  test('estimates a phi of 1 for a few isolated failures, and above 4 for two bursts of five', () => {
    const buildSparseHistory = (
      ...bursts: readonly (readonly [pod: number, scrape: number, failures: number])[]
    ): Sample => {
      const pods = [0, 1, 2];
      const scrapes = Array.from({ length: 180 }, (_, index) => index);
      const points = (valueAtScrape: (scrape: number) => number): readonly (readonly [number, number])[] =>
        scrapes.map((scrape) => [scrape * 5_000, valueAtScrape(scrape)]);
      const countFailuresUntil = (pod: number, until: number): number =>
        bursts.reduce(
          (sum, [burstPod, scrape, failures]) => sum + (burstPod === pod && scrape <= until ? failures : 0),
          0,
        );
      return {
        metric: 'errors',
        version: 'stable',
        kind: 'counters',
        requests: pods.map((pod) => ({ id: `${pod}`, pod: `${pod}`, points: points((scrape) => scrape * 17) })),
        failures: pods.map((pod) => ({
          id: `${pod}`,
          pod: `${pod}`,
          points: points((scrape) => countFailuresUntil(pod, scrape)),
        })),
      };
    };

    expect(calibrateMetric(ERRORS, buildSparseHistory(), 1).dispersion).toBe(1);
    expect(
      calibrateMetric(ERRORS, buildSparseHistory([0, 9, 1], [1, 50, 1], [0, 80, 1], [2, 120, 1]), 1).dispersion,
    ).toBe(1);
    expect(calibrateMetric(ERRORS, buildSparseHistory([0, 9, 5], [2, 80, 5]), 1).dispersion).toBeGreaterThan(4);
  });
});

describe('calibration of the tolerance', () => {
  test('keeps the tolerance at 1.1 if stable’s pods are alike, even with bursts', () => {
    const calibrations = [
      ...calibrateAtEachTrafficLevel({ pods: 10 }),
      ...calibrateAtEachTrafficLevel({ pods: 10, clump: 3 }),
    ].flat();

    expect(calibrations.filter(({ tolerance }) => tolerance === 1.1).length).toBeGreaterThan(
      0.95 * calibrations.length,
    );
  });

  test('raises the tolerance, but not phi, if stable’s pods differ, and less so with more canary pods', () => {
    const factors = [0.6, 1.4, 0.7, 1.3, 0.8, 1.2, 0.9, 1.1, 0.75, 1.25];
    const history = generateCounterHistory({ seed: 1, pods: 10, rate: 1_000, base: 0.01, factors });
    // The standard deviation of `factors`.
    const deviation = 0.284;

    const [withOnePod, withFivePods] = [1, 5].map((pods) => calibrateMetric(ERRORS, history, pods));

    expect(withOnePod?.tolerance).toBeCloseTo(1 + 2 * deviation * Math.sqrt(1 + 1 / 10), 1);
    expect(withFivePods?.tolerance).toBeCloseTo(1 + 2 * deviation * Math.sqrt(1 / 5 + 1 / 10), 1);
    expect(withOnePod?.dispersion).toBe(1);
  });

  test('leaves out one broken stable pod, which would widen the tolerance', () => {
    const factors = [1, 1, 1, 40, 1, 1, 1, 1];
    const history = generateCounterHistory({ seed: 1, pods: 8, rate: 400, base: 0.01, factors });

    expect(calibrateMetric(ERRORS, history, 1)).toMatchObject({
      tolerance: 1.1,
      sickPod: { name: expect.any(String) },
    });
  });

  test('caps the tolerance at 2 if several stable pods are broken', () => {
    const factors = [1, 40, 1, 40, 1, 40, 1, 1];
    const history = generateCounterHistory({ seed: 1, pods: 8, rate: 400, base: 0.01, factors });

    expect(calibrateMetric(ERRORS, history, 1).tolerance).toBe(2);
  });
});

describe('selection of latency bounds', () => {
  const historyOptions = { seed: 9, pods: 3, rate: 300, base: 0 };
  const shareAboveBound = {
    0.005: 1,
    0.01: 0.9,
    0.025: 0.25,
    0.05: 0.2,
    0.1: 0.1,
    0.25: 0.05,
    0.5: 0.02,
    1: 0.01,
    2.5: 0.004,
    5: 0,
  };

  test('selects at most six latency bounds that some of stable’s requests exceed, over the whole range', () => {
    expect(
      calibrateMetric(LATENCY, generateHistogramHistory(historyOptions, shareAboveBound), 1).latencyBounds,
    ).toEqual([0.05, 0.1, 0.25, 0.5, 1, 2.5]);
    expect(
      calibrateMetric(LATENCY, generateHistogramHistory(historyOptions, { 0.1: 0.3, 0.5: 0.02, 1: 0.00001 }), 1)
        .latencyBounds,
    ).toEqual([0.5]);
  });

  test('uses only the metric’s `bound` if it has one', () => {
    const history = generateHistogramHistory(historyOptions, shareAboveBound);

    expect(calibrateMetric({ ...LATENCY, bound: 5 }, history, 1).latencyBounds).toEqual([5]);
    expect(calibrateMetric({ ...LATENCY, bound: 0.5 }, history, 1).latencyBounds).toEqual([0.5]);
  });

  test('skips latency bounds that the same requests exceed', () => {
    const history = generateHistogramHistory(historyOptions, { 0.1: 0.1, 0.2: 0.02, 0.3: 0.02, 0.4: 0.02, 1: 0.001 });

    expect(calibrateMetric(LATENCY, history, 1).latencyBounds).toEqual([0.1, 0.2, 1]);
  });

  test('adds the lowest bound that stable meets if stable always exceeds the metric’s `bound`', () => {
    const history = generateHistogramHistory(historyOptions, { 0.05: 1, 0.1: 1, 0.25: 0, 1: 0 });

    expect(calibrateMetric({ ...LATENCY, bound: 0.1 }, history, 1).latencyBounds).toEqual([0.1, 0.25]);
    expect(calibrateMetric({ ...LATENCY, bound: 0.1 }, null, 1, history).latencyBounds).toEqual([0.1, 0.25]);
    expect(calibrateMetric({ ...LATENCY, bound: 1 }, history, 1).latencyBounds).toEqual([1]);
  });

  test('uses the metric’s `bound`, or no bound, if there is no history', () => {
    expect(calibrateMetric({ ...LATENCY, bound: 0.5 }, null, 1).latencyBounds).toEqual([0.5]);
    expect(calibrateMetric(LATENCY, null, 1).latencyBounds).toEqual([]);
  });
});

describe('the summary of stable’s history', () => {
  test('reports the history’s length, request rate and error rate', () => {
    const { history } = calibrateMetric(ERRORS, generateCounterHistory({ seed: 2, pods: 3, rate: 100, base: 0.01 }), 1);

    expect(history?.durationMs).toBeGreaterThan(895_000);
    expect(history?.requestsPerSecond).toBeGreaterThan(98);
    expect(history?.requestsPerSecond).toBeLessThan(102);
    expect(history?.failureRatio).toBeCloseTo(0.01, 2);
  });

  test('reports the share of requests above the first bound as a latency metric’s failure ratio', () => {
    const historyOptions = { seed: 9, pods: 3, rate: 300, base: 0 };

    const { history } = calibrateMetric(
      { ...LATENCY, bound: 0.5 },
      generateHistogramHistory(historyOptions, { 0.1: 0.2, 0.5: 0.05 }),
      1,
    );

    expect(history?.failureRatio).toBeCloseTo(0.05, 3);
  });

  test('reports the request rate even if the metric’s `bound` is not a bucket of the histogram', () => {
    const historyOptions = { seed: 9, pods: 3, rate: 300, base: 0 };

    const { latencyBounds, history } = calibrateMetric(
      { ...LATENCY, bound: 0.7 },
      generateHistogramHistory(historyOptions, { 0.1: 0.2 }),
      1,
    );

    expect(latencyBounds).toEqual([0.7]);
    expect(history?.requestsPerSecond).toBeCloseTo(300, -1);
  });

  test.each<[string, Sample | null]>([
    ['no history', null],
    ['no data', { metric: 'errors', version: 'stable', kind: 'no-data', why: 'empty' }],
    ['no series', { metric: 'errors', version: 'stable', kind: 'counters', requests: [], failures: [] }],
    ['no traffic', generateCounterHistory({ seed: 1, pods: 2, rate: 0, base: 0 })],
  ])('reports no history with %s, and leaves phi to be estimated during the rollout', (_, history) => {
    expect(calibrateMetric(ERRORS, history, 1)).toEqual({
      dispersion: 1,
      tolerance: 1.1,
      latencyBounds: [],
      history: null,
      learnsDispersion: true,
    });
  });
});

describe('metric weights in the evidence score', () => {
  const withName = (metric: PlannedMetric, name: string, dryRun = false): PlannedMetric => ({
    ...metric,
    name,
    dryRun,
  });

  test.each<[string, readonly PlannedMetric[], Record<string, number>]>([
    ['a single error metric gets weight 1', [ERRORS], { errors: 1 }],
    ['a single latency metric gets weight 1', [LATENCY], { latency: 1 }],
    ['errors get two thirds, and latency one third', [ERRORS, LATENCY], { errors: 2 / 3, latency: 1 / 3 }],
    [
      'metrics of one kind get equal weights',
      [withName(ERRORS, 'a'), withName(ERRORS, 'b'), withName(LATENCY, 'c'), withName(LATENCY, 'd'), CPU],
      { a: 1 / 3, b: 1 / 3, c: 1 / 6, d: 1 / 6 },
    ],
    [
      'a dry-run metric gets weight 1, and takes none from the others',
      [withName(ERRORS, 'a', true), withName(LATENCY, 'b'), withName(LATENCY, 'c', true)],
      { a: 1, b: 1, c: 1 },
    ],
    ['a single dry-run metric gets weight 1', [withName(ERRORS, 'a', true)], { a: 1 }],
    ['`query` metrics get no weight', [CPU], {}],
  ])('weights the metrics: %s', (_, metrics, expectedWeights) => {
    const weights = computeMetricWeights(metrics);

    expect(Object.keys(weights)).toEqual(Object.keys(expectedWeights));
    for (const [name, weight] of Object.entries(expectedWeights)) expect(weights[name]).toBeCloseTo(weight, 12);
  });

  test('keys the weights by metric name, even `__proto__`', () => {
    expect(Object.entries(computeMetricWeights([withName(ERRORS, '__proto__')]))).toEqual([['__proto__', 1]]);
  });
});
