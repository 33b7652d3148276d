import { describe, expect, test } from 'vitest';
import {
  type CounterDecrease,
  type Cursors,
  detectCountingGap,
  extractCounterIncrements,
  findCounterDrops,
  resumeRestartedCounters,
  sumIncrements,
} from '../../../src/analysis/increments.ts';
import type { Series } from '../../../src/model/sample.ts';

const SCRAPE = 1_000;
const scope = { scope: 'requests|canary', podScope: 'pod|canary', since: 0, scrapeMs: SCRAPE, falls: new Map() };
const series = (id: string, pod: string | null, ...points: (readonly [number, number])[]): Series => ({
  id,
  pod,
  points,
});

const total = (cursors: Cursors, ...all: Series[]): number =>
  sumIncrements(extractCounterIncrements(cursors, all, scope).increments);

describe('increments of counters', () => {
  test.each<[string, Series[], number]>([
    ['nothing from one point', [series('a', 'p', [1_000, 50])], 0],
    ['the differences between points', [series('a', 'p', [1_000, 50], [2_000, 53], [3_000, 60])], 10],
    ['nothing of what no counter can show', [series('a', 'p', [1_000, 5], [2_000, Number.NaN], [3_000, 1e300])], 0],
    ['nothing of a counter that stands', [series('a', 'p', [1_000, 50], [9_000, 50])], 0],
    ['nothing from no points', [series('a', 'p')], 0],
    [
      'a later series of a known pod from zero',
      [series('200', 'p', [1_000, 50], [4_000, 60]), series('500', 'p', [4_000, 3])],
      13,
    ],
    [
      'the same in whatever order the series come',
      [series('500', 'p', [4_000, 3]), series('200', 'p', [1_000, 50], [4_000, 60])],
      13,
    ],
    [
      'only the start of a second target in the pod that is scraped at another moment',
      [series('app', 'p', [1_000, 50], [2_000, 51]), series('sidecar', 'p', [1_900, 900], [2_900, 902])],
      3,
    ],
    ['only the start of a new pod', [series('a', 'p', [1_000, 50], [9_000, 51]), series('b', 'q', [9_000, 700])], 1],
    [
      'series without a pod as those of one',
      [series('a', null, [1_000, 5], [5_000, 6]), series('b', null, [5_000, 2])],
      3,
    ],
  ])('are %s', (_, all, expected) => {
    expect(total({}, ...all)).toBe(expected);
  });

  test('of a pod that has come since the last answer are all that it counted, where pods come and go', () => {
    const born = (at: number) =>
      extractCounterIncrements({}, [series('a', 'p', [at, 3], [at + 1_000, 5])], { ...scope, bornAfter: 4_000 });

    expect(sumIncrements(born(5_000).increments)).toBe(5);
    expect(sumIncrements(born(4_000).increments)).toBe(2);
  });

  test('go on from the cursor, and take no point twice', () => {
    const first = extractCounterIncrements({}, [series('a', 'p', [1_000, 1], [2_000, 5])], scope);
    const again = extractCounterIncrements(first.cursors, [series('a', 'p', [1_000, 1], [2_000, 5])], scope);
    const more = extractCounterIncrements(again.cursors, [series('a', 'p', [1_000, 1], [2_000, 5], [3_000, 7])], scope);

    expect([first, again, more].map(({ increments }) => sumIncrements(increments))).toEqual([4, 0, 2]);
  });

  test('see a pod that comes with a second answer as new', () => {
    const first = extractCounterIncrements({}, [series('a', 'p', [1_000, 1], [2_000, 5])], scope);

    const next = extractCounterIncrements(first.cursors, [series('b', 'q', [60_000, 1_000], [61_000, 1_001])], scope);

    expect(sumIncrements(next.increments)).toBe(1);
  });

  test('leave out what lies before the start, but count the interval in which it lies', () => {
    const points = series('a', 'p', [1_000, 0], [2_000, 10], [3_000, 30], [4_000, 60]);

    const taken = extractCounterIncrements({}, [points], { ...scope, since: 2_500 });

    expect(taken.increments).toEqual([
      { from: 2_000, to: 3_000, amount: 20, pod: 'p', id: 'a' },
      { from: 3_000, to: 4_000, amount: 30, pod: 'p', id: 'a' },
    ]);
  });

  test('of failures share the pods that the requests showed', () => {
    const requests = extractCounterIncrements({}, [series('200', 'p', [1_000, 5], [4_000, 9])], scope);

    const failures = extractCounterIncrements(requests.cursors, [series('500', 'p', [4_000, 2])], {
      ...scope,
      scope: 'failures|canary',
    });

    expect(sumIncrements(failures.increments)).toBe(2);
  });

  test('keep arms apart', () => {
    const canary = extractCounterIncrements({}, [series('a', 'p', [1_000, 5], [4_000, 9])], scope);

    const stable = extractCounterIncrements(canary.cursors, [series('b', 'p', [4_000, 800])], {
      ...scope,
      scope: 'requests|stable',
      podScope: 'pod|stable',
    });

    expect(sumIncrements(stable.increments)).toBe(0);
  });

  describe('of a pod in which something began anew, though no container did', () => {
    const falls: ReadonlyMap<string, CounterDecrease> = new Map([['p', 'restart']]);
    const high = [series('a', 'p', [1_000, 500], [2_000, 510])];
    const low = [series('a', 'p', [2_000, 510], [3_000, 4], [4_000, 9], [5_000, 15])];

    test('go on from where they are', () => {
      const { cursors } = extractCounterIncrements({}, high, scope);
      const taken = extractCounterIncrements(resumeRestartedCounters(cursors, low, { ...scope, falls }), low, scope);

      expect(taken.increments.map(({ amount }) => amount)).toEqual([5, 6]);
      expect(detectCountingGap(cursors, taken.cursors, low, { ...scope, falls })).toBe('lost');
    });

    test.each([
      ['of several scrapes', low, true],
      ['of two', [series('a', 'p', [2_000, 510], [3_000, 4], [4_000, 9])], false],
      [
        'that is no more of a counter in a second store',
        [series('a', 'p', [2_000, 510], [3_000, 504], [3_100, 520])],
        false,
      ],
      ['in an answer that never shows it high', [series('a', 'p', [3_000, 4], [4_000, 9], [5_000, 15])], false],
    ])('are told by a fall %s: %#', (_, answer, isTold) => {
      const { cursors } = extractCounterIncrements({}, high, scope);

      expect(findCounterDrops(cursors, answer, scope).map((fall) => fall.hasSustainedDrop)).toEqual([isTold]);
    });
  });

  describe('of a pod whose counters went down', () => {
    const at = (falls: ReadonlyMap<string, CounterDecrease>) => ({ ...scope, falls });
    const reset = at(new Map([['p', 'reset']]));
    const skewed = at(new Map([['p', 'drop']]));

    test('are what it counted before, and all since it began anew', () => {
      const points = series('a', 'p', [1_000, 50], [2_000, 53], [3_000, 4], [4_000, 6]);

      expect(sumIncrements(extractCounterIncrements({}, [points], reset).increments)).toBe(3 + 6);
    });

    test('are never more than that, where a second store is late to see it', () => {
      const points = series('a', 'p', [1_000, 50], [2_000, 4], [2_100, 52], [3_000, 6], [3_100, 5]);

      expect(sumIncrements(extractCounterIncrements({}, [points], reset).increments)).toBe(5);
    });

    test('are those of its other counters too, which began anew without going down', () => {
      const all = [series('200', 'p', [1_000, 50], [2_000, 4]), series('500', 'p', [1_000, 1], [2_000, 3])];

      expect(extractCounterIncrements({}, all, reset).increments.map(({ amount }) => amount)).toEqual([4, 2]);
    });

    test('are not taken while it is not known why', () => {
      const before = extractCounterIncrements({}, [series('a', 'p', [1_000, 50], [2_000, 60])], scope).cursors;

      const taken = extractCounterIncrements(before, [series('a', 'p', [3_000, 4])], at(new Map([['p', 'wait']])));

      expect([taken.increments, taken.cursors]).toEqual([[], before]);
    });

    test('are only what rises above all before, when two stores tell it differently', () => {
      const points = series('a', 'p', [1_000, 50], [2_000, 60], [3_000, 57], [4_000, 59], [5_000, 64]);

      expect(sumIncrements(extractCounterIncrements({}, [points], skewed).increments)).toBe(14);
    });

    test('are the same in whatever answers they come', () => {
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
        const taken = extractCounterIncrements(cursors, [series('a', 'p', point)], skewed);
        counted += sumIncrements(taken.increments);
        cursors = taken.cursors;
      }

      expect(counted).toBe(30);
    });

    test('go on from where they are when they stay low for a minute: something in the pod began anew', () => {
      const low = Array.from({ length: 70 }, (_, index) => [3_000 + index * 1_000, 2 + index] as const);
      const taken = extractCounterIncrements({}, [series('a', 'p', [1_000, 500], [2_000, 510], ...low)], skewed);

      expect(sumIncrements(taken.increments)).toBe(8);
    });
  });
});
