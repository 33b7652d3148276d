import { describe, expect, test } from 'vitest';
import type { Sample } from '../../../../src/base/model/sample.ts';
import { createMetricState } from '../../../../src/core/analysis/counting/metric-state.ts';
import { findNonCounterSelectorKey } from '../../../../src/core/analysis/counting/no-counter.ts';
import { areCountersShared, withCountQuality } from '../../../../src/core/analysis/counting/quality.ts';
import { createRandomStream } from '../../../sandbox/random.ts';

type Counter = (scrape: number) => number;

const toSeries = (counter: Counter, pod = 'a', id = pod, scrapes = 60) => ({
  id,
  pod,
  points: Array.from({ length: scrapes }, (_, scrape) => [scrape * 15_000, counter(scrape)] as const),
});

const toSample = (...requests: ReturnType<typeof toSeries>[]): Sample => ({
  metric: 'errors',
  version: 'stable',
  kind: 'counters',
  requests,
  failures: [],
});

/** Each scrape reaches a random worker. The workers have served these shares of the requests for `age` scrapes. */
const scrapeWorkers = (shares: readonly number[], age: number, seed: number): Counter => {
  const random = createRandomStream(seed);
  return (scrape) => Math.round((age + scrape) * 100 * (shares[Math.floor(random() * shares.length)] ?? 0));
};

describe("stable's history", () => {
  test.each([
    ['one busy worker', [0.95, 0.02, 0.02, 0.01]],
    ['four nearly equal workers', [0.27, 0.26, 0.24, 0.23]],
    ['two workers', [0.7, 0.3]],
    ['eight workers with falling shares', [0.4, 0.25, 0.15, 0.08, 0.05, 0.04, 0.02, 0.01]],
  ])('has shared counters with %s, whatever the age of the pod', (_, shares) => {
    for (const [seed, age] of [1, 20, 100, 5_000].entries())
      expect(areCountersShared(toSample(toSeries(scrapeWorkers(shares, age, seed + 1))))).toBe(true);
  });

  test.each<[string, Counter]>([
    ['one process', (scrape) => 900 + 10 * scrape],
    ['one restart', (scrape) => 10 * (scrape % 40)],
    ['a worker that is replaced every 500 requests', (scrape) => (70 * scrape) % 500],
    ['two Prometheus replicas that respond in turn', (scrape) => 900 - 25 * (scrape % 2) + 10 * scrape],
    ['two replicas and one restart', (scrape) => 30 + 10 * (scrape % 40) - 25 * (scrape % 2)],
  ])('has no shared counters with %s', (_, counter) => {
    expect(areCountersShared(toSample(toSeries(counter)))).toBe(false);
  });

  test('has no shared counters if only a sparse series or one pod of four falls', () => {
    const steady: Counter = (scrape) => 900 + 10 * scrape;
    const erratic: Counter = (scrape) => [3, 7, 4, 5, 2][scrape % 5] ?? 0;

    expect(areCountersShared(toSample(toSeries(steady), toSeries(erratic, 'a', 'sparse')))).toBe(false);
    expect(
      areCountersShared(toSample(...['a', 'b', 'c'].map((pod) => toSeries(steady, pod)), toSeries(erratic, 'd'))),
    ).toBe(false);
  });

  test('is no gauge because of one sparse bucket of several workers', () => {
    // Recorded from a Flask app under four gunicorn workers.
    const sparse = [...'333444663433444344344345457544457444474554554575554545555555'].map(Number);
    const busy: Counter = (scrape) => 500 + 4 * scrape + 30 * (scrape % 4);
    const buckets = [
      { ...toSeries((scrape) => sparse[scrape] ?? 0), bound: 0.025 },
      { ...toSeries(busy), bound: Infinity },
    ];

    expect(findNonCounterSelectorKey({ metric: 'latency', version: 'stable', kind: 'buckets', buckets })).toBeNull();
  });
});

describe('during a rollout', () => {
  const start = createMetricState('errors', [null]);

  test('a read that was cut off makes the counts a sample for good', () => {
    const sampled = withCountQuality(start, { ...toSample(), isPartial: true }, false);

    expect(withCountQuality(sampled, toSample(), false).quality).toEqual({ stable: 'sample', canary: 'complete' });
  });

  test('one fall makes the counts a sample', () => {
    const restart = toSample(toSeries((scrape) => 10 * (scrape % 40)));

    expect(withCountQuality(start, restart, true).quality.stable).toBe('sample');
  });

  test('shared counters become unusable although each poll has only two points', () => {
    const { points, ...series } = toSeries(scrapeWorkers([0.6, 0.3, 0.1], 10, 1), 'a', 'a', 20);
    let metric = start;
    for (let end = 2; end <= points.length; end += 1)
      metric = withCountQuality(metric, toSample({ ...series, points: points.slice(end - 2, end) }), true);

    expect(metric.quality.stable).toBe('unusable');
  });
});
