import { describe, expect, test } from 'vitest';
import type { BucketSeries, Sample, Series } from '../../../../src/base/model/sample.ts';
import { listPodIntervals } from '../../../../src/core/analysis/counting/intervals.ts';

type Points = Series['points'];

const buildSeries = (id: string, pod: string | null, ...points: Points): Series => ({ id, pod, points });
const buildBucketSeries = (id: string, bound: number, ...points: Points): BucketSeries => ({
  id,
  pod: 'p',
  bound,
  points,
});
const buildCounterSample = (requests: readonly Series[], failures: readonly Series[]): Sample => ({
  metric: 'm',
  version: 'stable',
  kind: 'counters',
  requests,
  failures,
});
const buildHistogramSample = (...bucketSeries: BucketSeries[]): Sample => ({
  metric: 'm',
  version: 'stable',
  kind: 'buckets',
  buckets: bucketSeries,
});

describe('listPodIntervals', () => {
  test('returns each pod’s counter increases between two scrapes', () => {
    const sample = buildCounterSample(
      [
        buildSeries('200', 'p', [1_000, 50], [6_000, 60], [11_000, 90]),
        buildSeries('500', 'p', [1_000, 2], [6_000, 2], [11_000, 5]),
        buildSeries('200', 'q', [3_000, 7], [8_000, 9]),
      ],
      [buildSeries('500', 'p', [1_000, 2], [6_000, 2], [11_000, 5])],
    );

    expect(listPodIntervals(sample, null)).toEqual([
      { pod: 'p', from: 1_000, to: 6_000, requests: 10, failures: 0 },
      { pod: 'p', from: 6_000, to: 11_000, requests: 33, failures: 3 },
      { pod: 'q', from: 3_000, to: 8_000, requests: 2, failures: 0 },
    ]);
  });

  test('merges a pod’s series that were scraped at nearly the same time', () => {
    const sample = buildCounterSample(
      [buildSeries('app', 'p', [1_000, 0], [6_000, 10], [11_000, 20])],
      [buildSeries('proxy', 'p', [1_040, 0], [5_980, 1], [11_030, 4])],
    );

    expect(listPodIntervals(sample, null).map(({ requests, failures }) => [requests, failures])).toEqual([
      [10, 1],
      [10, 3],
    ]);
  });

  test('skips an interval in which a counter decreased, for that pod only', () => {
    const sample = buildCounterSample(
      [
        buildSeries('a', 'p', [1_000, 50], [6_000, 60], [11_000, 4], [16_000, 8]),
        buildSeries('b', 'p', [1_000, 0], [6_000, 1], [11_000, 2], [16_000, 3]),
        buildSeries('a', 'q', [1_000, 0], [6_000, 1], [11_000, 2], [16_000, 3]),
      ],
      [],
    );

    const intervals = listPodIntervals(sample, null);

    expect(intervals.filter(({ pod }) => pod === 'p').map(({ to, requests }) => [to, requests])).toEqual([
      [6_000, 11],
      [16_000, 5],
    ]);
    expect(intervals.filter(({ pod }) => pod === 'q')).toHaveLength(3);
  });

  test('skips a series’ counts before its first point, and the whole gap in which it decreased', () => {
    const sample = buildCounterSample(
      [buildSeries('a', 'p', [0, 0], [5_000, 10], [10_000, 20], [15_000, 30])],
      [
        buildSeries('new', 'p', [10_000, 700], [15_000, 701]),
        buildSeries('gap', 'p', [0, 9], [10_000, 3], [15_000, 3]),
      ],
    );

    expect(listPodIntervals(sample, null)).toEqual([{ pod: 'p', from: 10_000, to: 15_000, requests: 10, failures: 1 }]);
  });

  test('treats series without a pod label as one unnamed pod', () => {
    const sample = buildCounterSample(
      [buildSeries('a', null, [0, 0], [5_000, 4]), buildSeries('b', null, [0, 0], [5_000, 6])],
      [],
    );

    expect(listPodIntervals(sample, null)).toEqual([{ pod: '', from: 0, to: 5_000, requests: 10, failures: 0 }]);
  });

  test('counts requests slower than the bound as failures', () => {
    const sample = buildHistogramSample(
      buildBucketSeries('a', 0.1, [0, 10], [5_000, 15]),
      buildBucketSeries('a', 0.5, [0, 20], [5_000, 27]),
      buildBucketSeries('a', Number.POSITIVE_INFINITY, [0, 30], [5_000, 40]),
    );

    expect([0.1, 0.5, null].map((bound) => listPodIntervals(sample, bound)[0]?.failures)).toEqual([5, 3, 0]);
    expect(listPodIntervals(sample, 0.5)[0]?.requests).toBe(10);
  });

  test('skips a histogram that does not have the bound', () => {
    const sample = buildHistogramSample(
      buildBucketSeries('a', 0.5, [0, 0], [5_000, 7]),
      buildBucketSeries('a', Number.POSITIVE_INFINITY, [0, 0], [5_000, 10]),
      buildBucketSeries('b', Number.POSITIVE_INFINITY, [0, 0], [5_000, 900]),
    );

    expect(listPodIntervals(sample, 0.5)).toEqual([{ pod: 'p', from: 0, to: 5_000, requests: 10, failures: 3 }]);
    expect(listPodIntervals(sample, 0.7)).toEqual([]);
  });

  test.each<[string, Sample]>([
    ['no data', { metric: 'm', version: 'stable', kind: 'no-data', why: 'empty' }],
    ['a value', { metric: 'm', version: 'stable', kind: 'value', value: 3, at: 0 }],
    ['no series', buildCounterSample([], [])],
    ['failures without requests', buildCounterSample([], [buildSeries('a', 'p', [0, 0], [5_000, 3])])],
    ['one point', buildCounterSample([buildSeries('a', 'p', [0, 5])], [buildSeries('a', 'p', [0, 5])])],
    ['empty series', buildCounterSample([buildSeries('a', 'p')], [buildSeries('a', 'p')])],
    ['a NaN value', buildCounterSample([buildSeries('a', 'p', [0, Number.NaN], [5_000, 5])], [])],
    ['an infinite value', buildCounterSample([buildSeries('a', 'p', [0, 0], [5_000, Number.POSITIVE_INFINITY])], [])],
  ])('returns no intervals for %s', (_, sample) => {
    expect(listPodIntervals(sample, null)).toEqual([]);
  });

  test('keeps an interval’s failures between 0 and its requests', () => {
    const sample = buildCounterSample(
      [buildSeries('a', 'p', [0, 0], [5_000, 3])],
      [buildSeries('a', 'p', [0, 0], [5_000, 9])],
    );
    const skewed = buildHistogramSample(
      buildBucketSeries('a', 0.5, [0, 0], [5_000, 9]),
      buildBucketSeries('a', Number.POSITIVE_INFINITY, [0, 0], [5_000, 7]),
    );

    expect(listPodIntervals(sample, null)[0]).toMatchObject({ requests: 3, failures: 3 });
    expect(listPodIntervals(skewed, 0.5)[0]).toMatchObject({ requests: 7, failures: 0 });
  });
});
