import { describe, expect, test } from 'vitest';
import type { Series } from '../../../../src/base/model/sample.ts';
import {
  type CounterDecrease,
  type Cursors,
  detectCountingGap,
  extractCounterIncrements,
  findCounterDrops,
  resumeRestartedCounters,
  sumIncrements,
} from '../../../../src/core/analysis/counting/increments.ts';

const SCRAPE_INTERVAL_MS = 1_000;
const OPTIONS = {
  keyPrefix: 'requests|canary',
  podKeyPrefix: 'pod|canary',
  countFrom: 0,
  scrapeMs: SCRAPE_INTERVAL_MS,
  decreasesByPod: new Map(),
};
const buildSeries = (id: string, pod: string | null, ...points: (readonly [number, number])[]): Series => ({
  id,
  pod,
  points,
});

const sumExtractedIncrements = (cursors: Cursors, ...allSeries: Series[]): number =>
  sumIncrements(extractCounterIncrements(cursors, allSeries, OPTIONS).increments);

describe('extractCounterIncrements', () => {
  test.each<[string, Series[], number]>([
    ['nothing from one point', [buildSeries('a', 'p', [1_000, 50])], 0],
    ['the differences between points', [buildSeries('a', 'p', [1_000, 50], [2_000, 53], [3_000, 60])], 10],
    [
      'nothing from impossible counter values',
      [buildSeries('a', 'p', [1_000, 5], [2_000, Number.NaN], [3_000, 1e300])],
      0,
    ],
    ['nothing from a constant counter', [buildSeries('a', 'p', [1_000, 50], [9_000, 50])], 0],
    ['nothing from no points', [buildSeries('a', 'p')], 0],
    [
      'a new series of a known pod from zero',
      [buildSeries('200', 'p', [1_000, 50], [4_000, 60]), buildSeries('500', 'p', [4_000, 3])],
      13,
    ],
    [
      'a new series of a known pod from zero, in any series order',
      [buildSeries('500', 'p', [4_000, 3]), buildSeries('200', 'p', [1_000, 50], [4_000, 60])],
      13,
    ],
    [
      'only the increase of a second target in the pod that is scraped at another time',
      [buildSeries('app', 'p', [1_000, 50], [2_000, 51]), buildSeries('sidecar', 'p', [1_900, 900], [2_900, 902])],
      3,
    ],
    [
      "nothing from a new pod's first value",
      [buildSeries('a', 'p', [1_000, 50], [9_000, 51]), buildSeries('b', 'q', [9_000, 700])],
      1,
    ],
    [
      'series without a pod label as if they were from one pod',
      [buildSeries('a', null, [1_000, 5], [5_000, 6]), buildSeries('b', null, [5_000, 2])],
      3,
    ],
  ])('counts %s', (_, allSeries, expected) => {
    expect(sumExtractedIncrements({}, ...allSeries)).toBe(expected);
  });

  test('counts a new pod from zero only if it first appears after `bornAfter`', () => {
    const extractFromNewPod = (at: number) =>
      extractCounterIncrements({}, [buildSeries('a', 'p', [at, 3], [at + 1_000, 5])], {
        ...OPTIONS,
        newPodsSince: 4_000,
      });

    expect(sumIncrements(extractFromNewPod(5_000).increments)).toBe(5);
    expect(sumIncrements(extractFromNewPod(4_000).increments)).toBe(2);
  });

  test('continues from the cursor, and never counts a point twice', () => {
    const first = extractCounterIncrements({}, [buildSeries('a', 'p', [1_000, 1], [2_000, 5])], OPTIONS);
    const again = extractCounterIncrements(first.cursors, [buildSeries('a', 'p', [1_000, 1], [2_000, 5])], OPTIONS);
    const more = extractCounterIncrements(
      again.cursors,
      [buildSeries('a', 'p', [1_000, 1], [2_000, 5], [3_000, 7])],
      OPTIONS,
    );

    expect([first, again, more].map(({ increments }) => sumIncrements(increments))).toEqual([4, 0, 2]);
  });

  test('does not count the starting value of a pod that first appears in a later response', () => {
    const first = extractCounterIncrements({}, [buildSeries('a', 'p', [1_000, 1], [2_000, 5])], OPTIONS);

    const next = extractCounterIncrements(
      first.cursors,
      [buildSeries('b', 'q', [60_000, 1_000], [61_000, 1_001])],
      OPTIONS,
    );

    expect(sumIncrements(next.increments)).toBe(1);
  });

  test('skips intervals before the start time, but counts the interval that contains it', () => {
    const points = buildSeries('a', 'p', [1_000, 0], [2_000, 10], [3_000, 30], [4_000, 60]);

    const extracted = extractCounterIncrements({}, [points], { ...OPTIONS, countFrom: 2_500 });

    expect(extracted.increments).toEqual([
      { from: 2_000, to: 3_000, amount: 20, pod: 'p', seriesId: 'a' },
      { from: 3_000, to: 4_000, amount: 30, pod: 'p', seriesId: 'a' },
    ]);
  });

  test('counts a new failure series from zero if its pod is known from the request series', () => {
    const requests = extractCounterIncrements({}, [buildSeries('200', 'p', [1_000, 5], [4_000, 9])], OPTIONS);

    const failures = extractCounterIncrements(requests.cursors, [buildSeries('500', 'p', [4_000, 2])], {
      ...OPTIONS,
      keyPrefix: 'failures|canary',
    });

    expect(sumIncrements(failures.increments)).toBe(2);
  });

  test('does not treat a stable pod as known because the canary has a pod of that name', () => {
    const canary = extractCounterIncrements({}, [buildSeries('a', 'p', [1_000, 5], [4_000, 9])], OPTIONS);

    const stable = extractCounterIncrements(canary.cursors, [buildSeries('b', 'p', [4_000, 800])], {
      ...OPTIONS,
      keyPrefix: 'requests|stable',
      podKeyPrefix: 'pod|stable',
    });

    expect(sumIncrements(stable.increments)).toBe(0);
  });

  describe('a pod whose counters restarted without a container restart', () => {
    const decreasesByPod: ReadonlyMap<string, CounterDecrease> = new Map([['p', 'process-restart']]);
    const high = [buildSeries('a', 'p', [1_000, 500], [2_000, 510])];
    const low = [buildSeries('a', 'p', [2_000, 510], [3_000, 4], [4_000, 9], [5_000, 15])];

    test('resumes counting from the restarted counter’s value, and reports the gap', () => {
      const { cursors } = extractCounterIncrements({}, high, OPTIONS);
      const extracted = extractCounterIncrements(
        resumeRestartedCounters(cursors, low, { ...OPTIONS, decreasesByPod }),
        low,
        OPTIONS,
      );

      expect(extracted.increments.map(({ amount }) => amount)).toEqual([5, 6]);
      expect(detectCountingGap(cursors, extracted.cursors, low, { ...OPTIONS, decreasesByPod })).toBe('lost');
    });

    test.each([
      ['that lasts several scrapes', low, true],
      ['that lasts only two scrapes', [buildSeries('a', 'p', [2_000, 510], [3_000, 4], [4_000, 9])], false],
      [
        'that a lagging Prometheus replica explains',
        [buildSeries('a', 'p', [2_000, 510], [3_000, 504], [3_100, 520])],
        false,
      ],
      [
        'in a response without the earlier high value',
        [buildSeries('a', 'p', [3_000, 4], [4_000, 9], [5_000, 15])],
        false,
      ],
    ])('decides whether a counter drop is sustained, for a drop %s (case %#)', (_, response, isSustained) => {
      const { cursors } = extractCounterIncrements({}, high, OPTIONS);

      expect(findCounterDrops(cursors, response, OPTIONS).map((drop) => drop.hasSustainedDrop)).toEqual([isSustained]);
    });
  });

  describe('a pod whose counters decreased', () => {
    const withDecreases = (decreasesByPod: ReadonlyMap<string, CounterDecrease>) => ({ ...OPTIONS, decreasesByPod });
    const reset = withDecreases(new Map([['p', 'reset-to-zero']]));
    const skewed = withDecreases(new Map([['p', 'unexplained']]));

    test('counts the increase before a counter reset, and everything after it', () => {
      const points = buildSeries('a', 'p', [1_000, 50], [2_000, 53], [3_000, 4], [4_000, 6]);

      expect(sumIncrements(extractCounterIncrements({}, [points], reset).increments)).toBe(3 + 6);
    });

    test('does not overcount a counter reset that a second Prometheus replica sees late', () => {
      const points = buildSeries('a', 'p', [1_000, 50], [2_000, 4], [2_100, 52], [3_000, 6], [3_100, 5]);

      expect(sumIncrements(extractCounterIncrements({}, [points], reset).increments)).toBe(5);
    });

    test('also counts a restarted pod’s other series, which reset without decreasing', () => {
      const allSeries = [
        buildSeries('200', 'p', [1_000, 50], [2_000, 4]),
        buildSeries('500', 'p', [1_000, 1], [2_000, 3]),
      ];

      expect(extractCounterIncrements({}, allSeries, reset).increments.map(({ amount }) => amount)).toEqual([4, 2]);
    });

    test('counts nothing while the cause of a counter decrease is unknown', () => {
      const before = extractCounterIncrements({}, [buildSeries('a', 'p', [1_000, 50], [2_000, 60])], OPTIONS).cursors;

      const extracted = extractCounterIncrements(
        before,
        [buildSeries('a', 'p', [3_000, 4])],
        withDecreases(new Map([['p', 'pending']])),
      );

      expect([extracted.increments, extracted.cursors]).toEqual([[], before]);
    });

    test('counts only increases above the previous maximum if two Prometheus replicas disagree', () => {
      const points = buildSeries('a', 'p', [1_000, 50], [2_000, 60], [3_000, 57], [4_000, 59], [5_000, 64]);

      expect(sumIncrements(extractCounterIncrements({}, [points], skewed).increments)).toBe(14);
    });

    test('counts the same total if the points arrive in separate responses', () => {
      const points = [
        [1_000, 50],
        [2_000, 60],
        [3_000, 57],
        [4_000, 70],
        [5_000, 66],
        [6_000, 80],
      ] as const;
      let cursors: Cursors = {};
      let counted = 0;
      for (const point of points) {
        const extracted = extractCounterIncrements(cursors, [buildSeries('a', 'p', point)], skewed);
        counted += sumIncrements(extracted.increments);
        cursors = extracted.cursors;
      }

      expect(counted).toBe(30);
    });

    test('resumes counting from the lower value once a counter has stayed low for a minute', () => {
      const low = Array.from({ length: 70 }, (_, index) => [3_000 + index * 1_000, 2 + index] as const);
      const extracted = extractCounterIncrements(
        {},
        [buildSeries('a', 'p', [1_000, 500], [2_000, 510], ...low)],
        skewed,
      );

      expect(sumIncrements(extracted.increments)).toBe(8);
    });
  });
});
