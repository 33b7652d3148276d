// A direct scrape is ahead of Prometheus. A job that resumes a rollout starts from Prometheus's last point before the
// gap, and would count the requests between that point and the last direct scrape a second time.

import type { RequestCounts } from '../../../base/model/evidence.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import type { Series } from '../../../base/model/sample.ts';
import { sumBy } from '../../../base/util/sums.ts';
import type { Ms, VersionRole } from '../../../base/util/units.ts';
import { type Cursors, getPodFirstSeenTime, type Increment, isValidCounterValue, sumIncrements } from './increments.ts';
import { mapSampleSeries } from './new-series.ts';
import { type CounterSample, groupSeriesByRole, type ListsByRole } from './scrape-counts.ts';

/** The saved state must fit into a ConfigMap, however many pods stable has. */
const MAX_SAVED_PODS = 200;

/** The key is truncated, because a pod's name comes from an untrusted metric label. */
const toPodKey = (version: VersionRole, pod: string | null): string => `${version}|${pod ?? ''}`.slice(0, 260);

/** Returns a pod's counters at an earlier job's last direct scrape, until this job has read the pod. */
const findEarlierJobCounters = (
  metric: MetricState,
  version: VersionRole,
  pod: string | null,
): RequestCounts | null => {
  const hasThisJobReadPod = getPodFirstSeenTime(metric.cursors, version, pod) !== null;
  return hasThisJobReadPod ? null : (metric.directScrapeSums?.[toPodKey(version, pod)] ?? null);
};

/**
 * Adds a point of zero at `since` to each series that begins later, if an earlier job scraped its pod directly. The
 * whole counter then becomes an increase, from which `withoutRequestsCountedAhead` removes the earlier job's part.
 */
export const withZeroStartOfSeriesCountedAhead = (
  metric: MetricState,
  sample: CounterSample,
  since: Ms,
): CounterSample => {
  if (metric.directScrapeSums === undefined) return sample;
  return mapSampleSeries(sample, (series) => {
    const wasScrapedEarlier = findEarlierJobCounters(metric, sample.version, series.pod) !== null;
    const firstPointAt = series.points[0]?.[0] ?? 0;
    return wasScrapedEarlier && firstPointAt > since ? { ...series, points: [[since, 0], ...series.points] } : series;
  });
};

const sumLatestValues = (series: readonly Series[]): number =>
  sumBy(series, ({ points }) => points.findLast(([, value]) => isValidCounterValue(value))?.[1] ?? 0);

/**
 * Returns by scrape time the fraction of each increase that remains once the first `overlap` requests are removed.
 * Increases of 10, 10 and 10 with an overlap of 15 give 0 and 0.5. A scrape that loses nothing has no entry.
 */
const listRemainingFractions = (increments: readonly Increment[], overlap: number): ReadonlyMap<Ms, number> => {
  const fractions = new Map<Ms, number>();
  let rest = overlap;
  for (const [to, scrape] of [...Map.groupBy(increments, ({ to }) => to)].sort(([a], [b]) => a - b)) {
    const amount = sumIncrements(scrape);
    if (rest > 0 && amount > 0) fractions.set(to, Math.max(0, 1 - rest / amount));
    rest -= amount;
  }
  return fractions;
};

export interface PollIncrements {
  readonly increments: ListsByRole<Increment>;
  readonly cursors: Cursors;
}

/** The part of one counter's increase that an earlier job has counted. */
interface Overlap {
  /** By scrape time, the fraction of this poll's increase that is new. */
  readonly fractions: ReadonlyMap<Ms, number>;
  /** The requests that later polls still have to remove. */
  readonly remaining: number;
  /** The value up to which both jobs together have counted. */
  readonly countedValue: number;
}

type CounterRole = keyof RequestCounts;
type OverlapsByPod = ReadonlyMap<string | null, Readonly<Record<CounterRole, Overlap>>>;

const groupCountersByPod = <Item extends Series | Increment>({ requests, failures }: ListsByRole<Item>) => ({
  requests: Map.groupBy(requests, ({ pod }) => pod),
  failures: Map.groupBy(failures, ({ pod }) => pod),
});

/**
 * Measures one pod's overlap. If the earlier job counted up to 120 and this poll reads from 100 to 115, all 15 are
 * removed, 5 remain, and the pod is still counted up to 120. If that job stopped below 100, nothing is removed.
 * `earlierValue` is known only in this job's first poll of the pod. Later polls get the remainder as `carriedOverlap`.
 */
const measureOverlap = (
  series: readonly Series[],
  increments: readonly Increment[],
  { earlierValue, carriedOverlap }: { readonly earlierValue: number | undefined; readonly carriedOverlap: number },
): Overlap => {
  const increase = sumIncrements(increments);
  const latestValue = sumLatestValues(series);
  const startValue = latestValue - increase;
  const overlap = earlierValue === undefined ? carriedOverlap : earlierValue - startValue;
  const remaining = Math.max(0, overlap - increase);
  return { fractions: listRemainingFractions(increments, overlap), remaining, countedValue: latestValue + remaining };
};

/**
 * Measures each pod's overlaps, and carries their remainders to the next poll as the values of cursors. A pod's series
 * are summed, because a direct scrape and Prometheus label them differently.
 */
const measureOverlapsByPod = (metric: MetricState, sample: CounterSample, poll: PollIncrements) => {
  const series = groupCountersByPod(groupSeriesByRole(sample));
  const increments = groupCountersByPod(poll.increments);
  const cursors = { ...poll.cursors };
  const measure = (pod: string | null, role: CounterRole): Overlap => {
    const key = `overlap|${role}|${toPodKey(sample.version, pod)}`;
    const overlap = measureOverlap(series[role].get(pod) ?? [], increments[role].get(pod) ?? [], {
      earlierValue: findEarlierJobCounters(metric, sample.version, pod)?.[role],
      carriedOverlap: cursors[key]?.[1] ?? 0,
    });
    if (overlap.remaining > 0) cursors[key] = [0, overlap.remaining];
    else delete cursors[key];
    return overlap;
  };
  const overlaps = new Map<string | null, Record<CounterRole, Overlap>>();
  for (const pod of series.requests.keys())
    overlaps.set(pod, { requests: measure(pod, 'requests'), failures: measure(pod, 'failures') });
  return { overlaps, cursors };
};

/** Returns for the next job the values up to which each pod has been counted, if they are ahead of Prometheus. */
const updateDirectScrapeSums = (metric: MetricState, sample: CounterSample, overlaps: OverlapsByPod) => {
  const sums = new Map(Object.entries(metric.directScrapeSums ?? {}));
  for (const [pod, { requests, failures }] of overlaps) {
    const key = toPodKey(sample.version, pod);
    // Deleting the pod first moves it to the end, so that the pods that were read last are saved.
    sums.delete(key);
    const isAhead = sample.hasDirectScrape || requests.remaining > 0 || failures.remaining > 0;
    if (isAhead) sums.set(key, { requests: requests.countedValue, failures: failures.countedValue });
  }
  return Object.fromEntries([...sums].slice(-MAX_SAVED_PODS));
};

const removeOverlap = (increments: readonly Increment[], overlaps: OverlapsByPod, role: CounterRole) =>
  increments.map((increment) => {
    const fraction = overlaps.get(increment.pod)?.[role].fractions.get(increment.to);
    return fraction === undefined ? increment : { ...increment, amount: fraction * increment.amount };
  });

/** Returns a poll's increments without the requests that an earlier job has counted, and the state for later polls. */
export const withoutRequestsCountedAhead = (
  metric: MetricState,
  sample: CounterSample,
  poll: PollIncrements,
): PollIncrements & Pick<MetricState, 'directScrapeSums'> => {
  const wasEverScrapedDirectly = sample.hasDirectScrape || metric.directScrapeSums !== undefined;
  if (!wasEverScrapedDirectly) return poll;
  const { overlaps, cursors } = measureOverlapsByPod(metric, sample, poll);
  const increments = {
    requests: removeOverlap(poll.increments.requests, overlaps, 'requests'),
    failures: removeOverlap(poll.increments.failures, overlaps, 'failures'),
    // A histogram's buckets and sums lose the same fraction as its requests.
    buckets: removeOverlap(poll.increments.buckets, overlaps, 'requests'),
    sums: removeOverlap(poll.increments.sums, overlaps, 'requests'),
  };
  return { increments, cursors, directScrapeSums: updateDirectScrapeSums(metric, sample, overlaps) };
};
