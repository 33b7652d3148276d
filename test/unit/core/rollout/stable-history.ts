import type { Calibration, PlannedAnalysis } from '../../../../src/base/model/plan.ts';
import type { Sample } from '../../../../src/base/model/sample.ts';
import type { PodInterval } from '../../../../src/core/analysis/counting/intervals.ts';
import { COUNTED_ERROR_METRIC, DEFAULT_PLANNED_ANALYSIS } from './plan.ts';
import { createMulberry32Random } from './random.ts';

export { COUNTED_ERROR_METRIC };

export const buildTestCalibration = (changes: Partial<Calibration> = {}): Calibration => ({
  dispersion: 1,
  tolerance: 1.1,
  latencyBounds: [],
  evidenceWeight: 1,
  history: null,
  ...changes,
});

export const CALIBRATED_ANALYSIS: PlannedAnalysis = {
  ...DEFAULT_PLANNED_ANALYSIS,
  calibrations: { errors: buildTestCalibration() },
};

/**
 * Draws from a Poisson distribution with Knuth's algorithm, or from a rounded normal distribution for a mean above 60.
 */
export const drawPoissonCount = (random: () => number, mean: number): number => {
  if (mean > 60) {
    const normal = Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
    return Math.max(0, Math.round(mean + Math.sqrt(mean) * normal));
  }
  let [count, product] = [-1, 1];
  const limit = Math.exp(-mean);
  do {
    count += 1;
    product *= random();
  } while (product > limit);
  return count;
};

export interface StableTrafficOptions {
  readonly pods: number;
  readonly requestsPerSecond: number;
  readonly failureRatio: number;
  readonly seconds: number;
  /** The burst size, which is the number of failures that one pod has at once. */
  readonly clump?: number;
  readonly scrapeMs?: number;
  readonly seed: number;
}

export const HISTORY_END = Date.parse('2026-03-01T10:00:00Z');

/**
 * Generates stable's history as Poisson traffic, split evenly between pods that are each scraped at their own offset.
 */
export const generatePodIntervals = (traffic: StableTrafficOptions): readonly PodInterval[] => {
  const { pods, requestsPerSecond, failureRatio, seconds, clump = 1, scrapeMs = 5_000, seed } = traffic;
  const random = createMulberry32Random(seed);
  const start = HISTORY_END - seconds * 1000;
  const requests = (requestsPerSecond * scrapeMs) / 1000 / pods;
  return Array.from({ length: pods }, (_, pod) => {
    const phase = Math.floor(random() * scrapeMs);
    return Array.from({ length: Math.floor((seconds * 1000) / scrapeMs) - 1 }, (_each, index): PodInterval => {
      const from = start + phase + index * scrapeMs;
      const failures = clump * drawPoissonCount(random, (requests * failureRatio) / clump);
      return {
        pod: `checkout-7d9f-${pod}`,
        from,
        to: from + scrapeMs,
        requests: Math.max(failures, drawPoissonCount(random, requests)),
        failures,
      };
    });
  }).flat();
};

/** Converts scrape intervals to cumulative counters, with one series for each pod. */
const toCumulativeSeries = (intervals: readonly PodInterval[], getIncrease: (interval: PodInterval) => number) => {
  const pods = [...new Set(intervals.map(({ pod }) => pod))];
  return pods.map((pod) => {
    const podIntervals = intervals.filter((interval) => interval.pod === pod);
    let value = 1_000;
    const first = [podIntervals[0]?.from ?? 0, value] as const;
    const rest = podIntervals.map((interval) => {
      value += getIncrease(interval);
      return [interval.to, value] as const;
    });
    return { id: pod, pod, points: [first, ...rest] };
  });
};

export const intervalsToCounterSample = (intervals: readonly PodInterval[], metric = 'errors'): Sample => ({
  metric,
  version: 'stable',
  kind: 'counters',
  requests: toCumulativeSeries(intervals, ({ requests }) => requests),
  failures: toCumulativeSeries(intervals, ({ failures }) => failures),
});

export const intervalsToHistogramSample = (intervals: readonly PodInterval[]): Sample => ({
  metric: 'slow',
  version: 'stable',
  kind: 'buckets',
  buckets: [
    ...toCumulativeSeries(intervals, ({ requests, failures }) => requests - failures).map((series) => ({
      ...series,
      bound: 0.5,
    })),
    ...toCumulativeSeries(intervals, ({ requests }) => requests).map((series) => ({
      ...series,
      bound: Number.POSITIVE_INFINITY,
    })),
  ],
});
