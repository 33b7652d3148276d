import { describe, expect, test } from 'vitest';
import type { Rollout } from '../../../../../src/base/model/rollout.ts';
import { isNonCounterSeries } from '../../../../../src/core/analysis/counting/no-counter.ts';
import { recordMetricSamples } from '../../../../../src/core/rollout/machine/metrics.ts';
import { createRandomStream } from '../../../../sandbox/random.ts';
import {
  buildErrorCounterSample,
  buildRolloutAtFirstWeight,
  getFirstMetricState,
  ROLLOUT_START,
  withTrafficReturningToStable,
} from '../../rollout/metric-polls.ts';

const SCRAPE_SECONDS = 15;
/** The scrape times of 15 minutes, in seconds. */
const SCRAPE_TIMES = Array.from({ length: 60 }, (_, index) => index * SCRAPE_SECONDS);
const SEEDS = Array.from({ length: 200 }, (_, seed) => seed + 1);

const buildSeries = (values: readonly number[]) => ({
  points: values.map((value, index) => [index * SCRAPE_SECONDS * 1_000, value] as const),
});

/**
 * Simulates a process's counter, and returns its value as a function of the second. The counter resets when
 * `restartsAt` is true.
 */
const simulateCounter = (seed: number, perSecond: number, restartsAt: (second: number) => boolean = () => false) => {
  const random = createRandomStream(seed);
  const counts: number[] = [];
  let count = Math.floor(random() * 5_000);
  for (let second = -120; second < 1_000; second += 1) {
    if (restartsAt(second)) count = 0;
    count += random() < perSecond % 1 ? Math.ceil(perSecond) : Math.floor(perSecond);
    counts.push(count);
  }
  return (second: number): number => counts[Math.floor(second) + 120] ?? 0;
};

const listSeedsFlaggedAsGauge = (series: (seed: number) => readonly number[]): readonly number[] =>
  SEEDS.filter((seed) => isNonCounterSeries(buildSeries(series(seed))));

describe('counters that must not be mistaken for a gauge', () => {
  test.each([0.02, 0.3, 5, 200])('accepts a counter that increases by %d a second', (perSecond) => {
    expect(listSeedsFlaggedAsGauge((seed) => SCRAPE_TIMES.map(simulateCounter(seed, perSecond)))).toEqual([]);
  });

  test.each([2, 3])(
    'accepts a counter that %d Prometheus replicas with clocks up to a minute apart report in turn',
    (replicas) => {
      const skewed = (perSecond: number) => (seed: number) => {
        const count = simulateCounter(seed, perSecond);
        return SCRAPE_TIMES.map((at, index) => count(at - ((index % replicas) * 60) / replicas));
      };

      // At this rate, the counter returns to the same values again and again, as a gauge does.
      expect(listSeedsFlaggedAsGauge(skewed(0.005))).toEqual([]);
      expect(listSeedsFlaggedAsGauge(skewed(0.05))).toEqual([]);
      expect(listSeedsFlaggedAsGauge(skewed(20))).toEqual([]);
    },
  );

  test.each([2, 3, 4])('accepts a counter if each scrape reaches a random one of %d worker processes', (processes) => {
    const scrapeRandomProcess = (perSecond: number) => (seed: number) => {
      const counts = Array.from({ length: processes }, (_, index) => simulateCounter(seed * 10 + index, perSecond));
      const random = createRandomStream(seed);
      return SCRAPE_TIMES.map((at) => counts[Math.floor(random() * processes)]?.(at) ?? 0);
    };

    expect(listSeedsFlaggedAsGauge(scrapeRandomProcess(0.1))).toEqual([]);
    expect(listSeedsFlaggedAsGauge(scrapeRandomProcess(20))).toEqual([]);
  });

  test('accepts a counter whose process restarts every minute', () => {
    expect(
      listSeedsFlaggedAsGauge((seed) =>
        SCRAPE_TIMES.map(simulateCounter(seed, 30, (second) => second % 60 === seed % 60)),
      ),
    ).toEqual([]);
  });

  test('accepts a counter that is a sum over pods that are replaced one by one', () => {
    const sum = (seed: number): readonly number[] => {
      const pods = Array.from({ length: 10 }, (_, pod) =>
        simulateCounter(seed * 100 + pod, 10, (second) => second === 200 + pod * 20),
      );
      return SCRAPE_TIMES.map((at) => pods.reduce((total, count) => total + count(at), 0));
    };

    expect(listSeedsFlaggedAsGauge(sum)).toEqual([]);
  });

  test('does not flag a constant or very short series as a gauge', () => {
    expect(isNonCounterSeries(buildSeries(SCRAPE_TIMES.map(() => 7)))).toBe(false);
    expect(isNonCounterSeries(buildSeries([9, 8, 9, 8, 9, 8, 9]))).toBe(false);
  });
});

describe('series that are detected as gauges', () => {
  test('flags the rate of steady traffic as a gauge, for every seed', () => {
    const rates = (seed: number): readonly number[] => {
      const count = simulateCounter(seed, 33.4);
      const random = createRandomStream(seed);
      return SCRAPE_TIMES.map((at) => (count(at) - count(at - 60)) / 60 + random() / 10);
    };

    expect(listSeedsFlaggedAsGauge(rates)).toEqual(SEEDS);
  });

  test('flags a number of open connections as a gauge', () => {
    const connections = (seed: number): readonly number[] => {
      const random = createRandomStream(seed);
      return SCRAPE_TIMES.map(() => 40 + Math.floor(random() * 20));
    };

    expect(listSeedsFlaggedAsGauge(connections)).toEqual(SEEDS);
  });
});

describe('a rollout whose `requests` selects gauges', () => {
  const recordStableValues = (rollout: Rollout, value: (index: number) => number): Rollout => {
    const points = SCRAPE_TIMES.slice(0, 20).map((_, index) => [ROLLOUT_START + index * 1_000, value(index)] as const);
    const stable = {
      ...buildErrorCounterSample('stable', [0, 0], ROLLOUT_START),
      requests: [{ id: 'a', pod: 'a', points }],
    };
    return recordMetricSamples(
      rollout,
      ['errors'],
      [buildErrorCounterSample('canary', [0, 30], ROLLOUT_START + 20_000), stable],
      ROLLOUT_START + 20_000,
    );
  };
  const rate = (index: number): number => 30 + ((index * 7) % 11);

  test('counts nothing and reports no data if `requests` selects gauges', () => {
    const metric = getFirstMetricState(recordStableValues(buildRolloutAtFirstWeight(), rate));

    expect(metric.noDataReason).toBe("`requests` does not select counters. Stable's values keep decreasing");
    expect(metric.total.stable).toEqual({ requests: 0, failures: 0 });
  });

  test('skips the gauge check if stable’s history was already checked in pre-flight', () => {
    const calibration = {
      dispersion: 1,
      tolerance: 1.1,
      latencyBounds: [],
      evidenceWeight: 1,
      history: { durationMs: 900_000, requestsPerSecond: 9, latestRequestsPerSecond: 9, failureRatio: 0 },
    };
    const { analysis } = buildRolloutAtFirstWeight().plan;
    const rollout = buildRolloutAtFirstWeight({ analysis: { ...analysis, calibrations: { errors: calibration } } });

    expect(getFirstMetricState(recordStableValues(rollout, rate)).noDataReason).toBeNull();
  });

  test('reports no gauge for real counters, or while traffic returns to the updated stable', () => {
    expect(
      getFirstMetricState(recordStableValues(buildRolloutAtFirstWeight(), (index) => index)).noDataReason,
    ).toBeNull();
    expect(
      getFirstMetricState(recordStableValues(withTrafficReturningToStable(buildRolloutAtFirstWeight(), 8_000), rate))
        .noDataReason,
    ).toBeNull();
  });
});
