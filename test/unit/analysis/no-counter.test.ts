import { describe, expect, test } from 'vitest';
import { isNonCounterSeries } from '../../../src/analysis/no-counter.ts';
import type { Rollout } from '../../../src/model/rollout.ts';
import { recordMetricSamples } from '../../../src/rollout/machine/metrics.ts';
import { randomStream } from '../../sandbox/random.ts';
import { baking, counters, metricOf, returning, START } from '../rollout/folding.ts';

const SCRAPE = 15;
/** Of 15 minutes. */
const TIMES = Array.from({ length: 60 }, (_, index) => index * SCRAPE);
const SEEDS = Array.from({ length: 200 }, (_, seed) => seed + 1);

const seriesOf = (values: readonly number[]) => ({
  points: values.map((value, index) => [index * SCRAPE * 1_000, value] as const),
});

/** What a process had counted at each second, beginning anew where `restart` says so. */
const counting = (seed: number, perSecond: number, restart: (second: number) => boolean = () => false) => {
  const random = randomStream(seed);
  const counts: number[] = [];
  let count = Math.floor(random() * 5_000);
  for (let second = -120; second < 1_000; second += 1) {
    if (restart(second)) count = 0;
    count += random() < perSecond % 1 ? Math.ceil(perSecond) : Math.floor(perSecond);
    counts.push(count);
  }
  return (second: number): number => counts[Math.floor(second) + 120] ?? 0;
};

const flagged = (series: (seed: number) => readonly number[]): readonly number[] =>
  SEEDS.filter((seed) => isNonCounterSeries(seriesOf(series(seed))));

describe('a series is not taken for a gauge', () => {
  test.each([0.02, 0.3, 5, 200])('while it counts %d a second', (perSecond) => {
    expect(flagged((seed) => TIMES.map(counting(seed, perSecond)))).toEqual([]);
  });

  test.each([2, 3])('where %d stores with clocks a minute apart tell it in turns', (stores) => {
    const skewed = (perSecond: number) => (seed: number) => {
      const count = counting(seed, perSecond);
      return TIMES.map((at, index) => count(at - ((index % stores) * 60) / stores));
    };

    // So few that they come back to the same values, as a gauge does.
    expect(flagged(skewed(0.005))).toEqual([]);
    expect(flagged(skewed(0.05))).toEqual([]);
    expect(flagged(skewed(20))).toEqual([]);
  });

  test.each([2, 3, 4])('where %d processes count, each for itself, and any of them answers', (processes) => {
    const anyOf = (perSecond: number) => (seed: number) => {
      const counts = Array.from({ length: processes }, (_, index) => counting(seed * 10 + index, perSecond));
      const random = randomStream(seed);
      return TIMES.map((at) => counts[Math.floor(random() * processes)]?.(at) ?? 0);
    };

    expect(flagged(anyOf(0.1))).toEqual([]);
    expect(flagged(anyOf(20))).toEqual([]);
  });

  test('when its process dies every minute', () => {
    expect(flagged((seed) => TIMES.map(counting(seed, 30, (second) => second % 60 === seed % 60)))).toEqual([]);
  });

  test('when it is a sum over pods that are replaced one by one', () => {
    const sum = (seed: number): readonly number[] => {
      const pods = Array.from({ length: 10 }, (_, pod) =>
        counting(seed * 100 + pod, 10, (second) => second === 200 + pod * 20),
      );
      return TIMES.map((at) => pods.reduce((total, count) => total + count(at), 0));
    };

    expect(flagged(sum)).toEqual([]);
  });

  test('when it does not change, or has few points', () => {
    expect(isNonCounterSeries(seriesOf(TIMES.map(() => 7)))).toBe(false);
    expect(isNonCounterSeries(seriesOf([9, 8, 9, 8, 9, 8, 9]))).toBe(false);
  });
});

describe('a series is taken for a gauge', () => {
  test('when it is a rate of steady traffic, by all seeds', () => {
    const rates = (seed: number): readonly number[] => {
      const count = counting(seed, 33.4);
      const random = randomStream(seed);
      return TIMES.map((at) => (count(at) - count(at - 60)) / 60 + random() / 10);
    };

    expect(flagged(rates)).toEqual(SEEDS);
  });

  test('when it is a number of connections', () => {
    const connections = (seed: number): readonly number[] => {
      const random = randomStream(seed);
      return TIMES.map(() => 40 + Math.floor(random() * 20));
    };

    expect(flagged(connections)).toEqual(SEEDS);
  });
});

describe('a rollout that reads gauges as counters', () => {
  const answer = (rollout: Rollout, value: (index: number) => number): Rollout => {
    const points = TIMES.slice(0, 20).map((_, index) => [START + index * 1_000, value(index)] as const);
    const stable = { ...counters('stable', [0, 0], START), requests: [{ id: 'a', pod: 'a', points }] };
    return recordMetricSamples(
      rollout,
      ['errors'],
      [counters('canary', [0, 30], START + 20_000), stable],
      START + 20_000,
    );
  };
  const rate = (index: number): number => 30 + ((index * 7) % 11);

  test('sums nothing up and has no data, so that the step waits', () => {
    const held = metricOf(answer(baking(), rate));

    expect(held.noDataWhy).toBe("`requests` does not select counters. Stable's values keep decreasing");
    expect(held.total.stable).toEqual({ requests: 0, failures: 0 });
  });

  test('goes on where the past of stable was known, which was looked at before the start', () => {
    const known = {
      phi: 1,
      tolerance: 1.1,
      bounds: [],
      part: 1,
      history: { ms: 900_000, requestsPerSecond: 9, failureRatio: 0 },
    };
    const { judgement } = baking().plan;
    const rollout = baking({ judgement: { ...judgement, metrics: { errors: known } } });

    expect(metricOf(answer(rollout, rate)).noDataWhy).toBeNull();
  });

  test('goes on as before with counters, and while the pods of stable are replaced', () => {
    expect(metricOf(answer(baking(), (index) => index)).noDataWhy).toBeNull();
    expect(metricOf(answer(returning(baking(), 8_000), rate)).noDataWhy).toBeNull();
  });
});
