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

/** By pod and scrape time, the fraction of an increase that an earlier job has not counted. */
type RemainingFractions = Map<string | null, ReadonlyMap<Ms, number>>;

const scaleIncrements = (increments: readonly Increment[], fractions: RemainingFractions): readonly Increment[] =>
  increments.map((increment) => {
    const fraction = fractions.get(increment.pod)?.get(increment.to);
    return fraction === undefined ? increment : { ...increment, amount: fraction * increment.amount };
  });

const groupCountersByPod = <Item extends Series | Increment>({ requests, failures }: ListsByRole<Item>) => ({
  requests: Map.groupBy(requests, ({ pod }) => pod),
  failures: Map.groupBy(failures, ({ pod }) => pod),
});

/**
 * Finds the part of one pod's increase in this poll that an earlier job has counted, which is the overlap. If that job
 * counted up to 120 and this poll reads from 100 to 115, all 15 are removed, an overlap of 5 remains, and the pod is
 * still counted up to 120 (`countedValue`). If that job stopped below 100, the overlap is negative and removes nothing.
 *
 * `earlierValue` is known only in this job's first poll of the pod. Later polls get the remainder as `carriedOverlap`.
 */
const measureOverlap = (
  series: readonly Series[],
  increments: readonly Increment[],
  { earlierValue, carriedOverlap }: { readonly earlierValue: number | undefined; readonly carriedOverlap: number },
) => {
  const increase = sumIncrements(increments);
  const latestValue = sumLatestValues(series);
  const startValue = latestValue - increase;
  const overlap = earlierValue === undefined ? carriedOverlap : earlierValue - startValue;
  const remainingOverlap = Math.max(0, overlap - increase);
  const fractions = listRemainingFractions(increments, overlap);
  return { fractions, remainingOverlap, countedValue: latestValue + remainingOverlap };
};

/**
 * Returns a poll's increments without the requests that an earlier job has counted. For the next job,
 * `directScrapeSums` holds the values up to which each pod has been counted, if they are ahead of Prometheus.
 *
 * Pods are compared by the sums of their counters, because a direct scrape and Prometheus label a series differently.
 */
export const withoutRequestsCountedAhead = (
  metric: MetricState,
  sample: CounterSample,
  poll: PollIncrements,
): PollIncrements & Pick<MetricState, 'directScrapeSums'> => {
  const isScrapedDirectly = sample.hasDirectScrape === true;
  const wasScrapedDirectly = metric.directScrapeSums !== undefined;
  if (!isScrapedDirectly && !wasScrapedDirectly) return poll;
  const seriesByPod = groupCountersByPod(groupSeriesByRole(sample));
  const incrementsByPod = groupCountersByPod(poll.increments);
  const cursors = { ...poll.cursors };
  const countedAhead = new Map(Object.entries(metric.directScrapeSums ?? {}));
  const fractions: Record<keyof RequestCounts, RemainingFractions> = { requests: new Map(), failures: new Map() };
  for (const pod of seriesByPod.requests.keys()) {
    const podKey = toPodKey(sample.version, pod);
    const earlierCounters = findEarlierJobCounters(metric, sample.version, pod);
    const countedValues = { requests: 0, failures: 0 };
    let hasOverlapLeft = false;
    for (const role of ['requests', 'failures'] as const) {
      // The overlap that is left for the next poll is kept as a cursor's value. That cursor's time is unused.
      const key = `overlap|${role}|${podKey}`;
      const carriedOverlap = cursors[key]?.[1] ?? 0;
      const overlap = measureOverlap(seriesByPod[role].get(pod) ?? [], incrementsByPod[role].get(pod) ?? [], {
        earlierValue: earlierCounters?.[role],
        carriedOverlap,
      });
      fractions[role].set(pod, overlap.fractions);
      countedValues[role] = overlap.countedValue;
      hasOverlapLeft ||= overlap.remainingOverlap > 0;
      if (overlap.remainingOverlap > 0) cursors[key] = [0, overlap.remainingOverlap];
      else delete cursors[key];
    }
    // Deleting the pod first moves it to the end, so that the pods that were read last are saved.
    countedAhead.delete(podKey);
    const isAheadOfPrometheus = isScrapedDirectly || hasOverlapLeft;
    if (isAheadOfPrometheus) countedAhead.set(podKey, countedValues);
  }
  const increments = {
    requests: scaleIncrements(poll.increments.requests, fractions.requests),
    failures: scaleIncrements(poll.increments.failures, fractions.failures),
    // A histogram's buckets and sums lose the same fraction as its requests.
    buckets: scaleIncrements(poll.increments.buckets, fractions.requests),
    sums: scaleIncrements(poll.increments.sums, fractions.requests),
  };
  return { increments, cursors, directScrapeSums: Object.fromEntries([...countedAhead].slice(-MAX_SAVED_PODS)) };
};
