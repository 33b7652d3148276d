import type { Sample, Series } from '../../../base/model/sample.ts';
import { maxBy } from '../../../base/util/sums.ts';
import type { Ms } from '../../../base/util/units.ts';
import { listRequestSeries } from './new-series.ts';

/** One pod's requests and failures between two scrapes of stable's history. */
export interface PodInterval {
  /** The pod name, or an empty string for series without a pod label. */
  readonly pod: string;
  readonly from: Ms;
  readonly to: Ms;
  readonly requests: number;
  /** The failed or slow requests. Only `listPodLatencyIntervals` puts a sum of latencies here. */
  readonly failures: number;
}

type TimeRange = Pick<PodInterval, 'from' | 'to'>;

interface SignedSeries {
  readonly contributesTo: 'requests' | 'failures';
  readonly sign: 1 | -1;
  readonly series: Series;
}

/**
 * Splits a sample of counters or buckets into requests and failures by pod and scrape interval. A histogram's failures
 * are the requests slower than `bound`, which must be one of its own bounds. With a null `bound` it has none.
 *
 * Counts from before a series' first point are unknown and left out. So is any interval in which a pod's counter
 * decreases, because the cause may be a reset or a second Prometheus replica.
 */
export const listPodIntervals = (sample: Sample, bound: number | null): readonly PodInterval[] =>
  sumSeriesPerPod(listRequestAndFailureSeries(sample, bound)).map((interval) =>
    interval.failures > interval.requests ? { ...interval, failures: interval.requests } : interval,
  );

/** Returns the time from the earliest interval's start to the latest one's end, or 0 without any. */
export const measureTimeSpan = (intervals: readonly TimeRange[]): Ms => {
  const end = findHistoryEnd(intervals);
  return maxBy(intervals, ({ from }) => end - from);
};

export const findHistoryEnd = (intervals: readonly TimeRange[]): Ms => maxBy(intervals, ({ to }) => to);

/**
 * Splits a histogram's history by pod and scrape interval. Here `failures` holds the sum of the requests' latencies, in
 * the histogram's unit. 10 requests of 0.2s each give 2.
 */
export const listPodLatencyIntervals = (sample: Sample): readonly PodInterval[] => {
  const sums = sample.kind === 'buckets' ? (sample.sums ?? []) : [];
  return sumSeriesPerPod([...listRequestAndFailureSeries(sample, null), ...signSeries(sums, 'failures')]);
};

const signSeries = (
  list: readonly Series[],
  contributesTo: SignedSeries['contributesTo'],
  sign: 1 | -1 = 1,
): SignedSeries[] => list.map((series) => ({ contributesTo, sign, series }));

const sumSeriesPerPod = (allSeries: readonly SignedSeries[]): readonly PodInterval[] =>
  [...Map.groupBy(allSeries, ({ series }) => series.pod ?? '')].flatMap(([pod, podSeries]) =>
    sumSeriesPerScrape(pod, podSeries),
  );

/** Lists the series that add up to a sample's requests and to its failures, which for a histogram are slow requests. */
const listRequestAndFailureSeries = (sample: Sample, bound: number | null): readonly SignedSeries[] => {
  const all = listRequestSeries(sample);
  if (sample.kind === 'counters') return [...signSeries(all, 'requests'), ...signSeries(sample.failures, 'failures')];
  if (sample.kind !== 'buckets' || bound === null) return signSeries(all, 'requests');
  const fast = sample.buckets.filter((series) => series.bound === bound);
  // A histogram that lacks this bound is left out, because all of its requests would look slow.
  const idsWithBound = new Set(fast.map(({ id }) => id));
  const requests = all.filter(({ id }) => idsWithBound.has(id));
  // The slow requests are all requests minus those in the bound's bucket.
  return [
    ...signSeries(requests, 'requests'),
    ...signSeries(requests, 'failures'),
    ...signSeries(fast, 'failures', -1),
  ];
};

/** Returns a pod's scrape times from its longest request series. Its other series have almost the same timestamps. */
const listScrapeTimes = (podSeries: readonly SignedSeries[]): readonly Ms[] => {
  let longest: Series['points'] = [];
  for (const { contributesTo, series } of podSeries)
    if (contributesTo === 'requests' && series.points.length > longest.length) longest = series.points;
  return longest.map(([at]) => at);
};

/**
 * Sums one pod's series into requests and failures per scrape. Each increase goes to the scrape nearest to its point.
 * Scrapes in which any counter decreased are left out.
 */
const sumSeriesPerScrape = (pod: string, podSeries: readonly SignedSeries[]): readonly PodInterval[] => {
  const scrapeTimes = listScrapeTimes(podSeries);
  const sums = { requests: scrapeTimes.map(() => 0), failures: scrapeTimes.map(() => 0) };
  const isDiscarded = scrapeTimes.map(() => false);
  for (const { contributesTo, sign, series } of podSeries) {
    const sumByScrape = sums[contributesTo];
    let previousIndex = 0;
    let previousValue: number | null = null;
    for (const [at, value] of series.points) {
      const index = findNearestScrapeIndex(scrapeTimes, at, previousIndex);
      const increase = previousValue === null ? 0 : value - previousValue;
      if (increase >= 0 && Number.isFinite(increase)) {
        sumByScrape[index] = (sumByScrape[index] ?? 0) + sign * increase;
      } else {
        // The counter may have decreased at any scrape after its previous point, up to and including this one. If both
        // points belong to the same scrape, that scrape is discarded.
        const firstSuspectIndex = Math.min(previousIndex + 1, index);
        isDiscarded.fill(true, firstSuspectIndex, index + 1);
      }
      previousIndex = index;
      previousValue = value;
    }
  }
  const intervals: PodInterval[] = [];
  for (const [index, to] of scrapeTimes.entries()) {
    const from = scrapeTimes[index - 1];
    if (from === undefined || isDiscarded[index]) continue;
    const requests = sums.requests[index] ?? 0;
    // Slow requests are a difference of two series, which is negative if the bucket rose by more than the total.
    const failures = Math.max(0, sums.failures[index] ?? 0);
    intervals.push({ pod, from, to, requests, failures });
  }
  return intervals;
};

/** Returns the index of the scrape nearest to a time, searching forward from the index `from`. */
const findNearestScrapeIndex = (scrapeTimes: readonly Ms[], at: Ms, from: number): number => {
  const getDistance = (index: number): number => Math.abs((scrapeTimes[index] ?? 0) - at);
  let index = from;
  while (index + 1 < scrapeTimes.length && getDistance(index + 1) <= getDistance(index)) index += 1;
  return index;
};

export const groupByPod = <Item extends { readonly pod: string | null }>(items: readonly Item[]): Item[][] => [
  ...Map.groupBy(items, ({ pod }) => pod).values(),
];

export const computeOverlapMs = (a: TimeRange, b: TimeRange): Ms =>
  Math.max(0, Math.min(a.to, b.to) - Math.max(a.from, b.from));

/** Returns the part of a scrape's requests that falls into a time range, if they were spread evenly. */
export const countRequestsInRange = (scrape: TimeRange & { readonly requests: number }, range: TimeRange): number =>
  (scrape.requests * computeOverlapMs(scrape, range)) / Math.max(1, scrape.to - scrape.from);
