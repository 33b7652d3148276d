// A direct scrape is ahead of Prometheus. A job that resumes a rollout starts from Prometheus's last point before the
// gap, and would count the requests between that point and the last direct scrape a second time.

import type { RequestCounts } from '../../../base/model/evidence.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import type { Series } from '../../../base/model/sample.ts';
import { sumBy } from '../../../base/util/sums.ts';
import type { Ms, VersionRole } from '../../../base/util/units.ts';
import { type Cursors, getPodFirstSeenTime, type Increment, isValidCounterValue, sumIncrements } from './increments.ts';
import { mapSampleSeries } from './new-series.ts';
import { type CounterSample, groupSeriesByRole } from './scrape-counts.ts';

/** The saved state must fit into a ConfigMap, however many pods stable has. */
const MAX_SAVED_PODS = 200;

/** The key is truncated, because a pod's name comes from an untrusted metric label. */
const toPodKey = (version: VersionRole, pod: string | null): string => `${version}|${pod ?? ''}`.slice(0, 260);

/** Returns a pod's counters at an earlier job's last direct scrape, until this job has read the pod. */
const findEarlierJobCounters = (metric: MetricState, version: VersionRole, pod: string | null): RequestCounts | null =>
  getPodFirstSeenTime(metric.cursors, `pod|${version}`, pod) === null
    ? (metric.directScrapeSums?.[toPodKey(version, pod)] ?? null)
    : null;

/** Starts a series at zero if the earlier job scraped its pod before Prometheus had a point of it. */
export const withZeroStartOfSeriesCountedAhead = (
  metric: MetricState,
  sample: CounterSample,
  since: Ms,
): CounterSample =>
  metric.directScrapeSums === undefined
    ? sample
    : mapSampleSeries(sample, (series) =>
        findEarlierJobCounters(metric, sample.version, series.pod) !== null && (series.points[0]?.[0] ?? 0) > since
          ? { ...series, points: [[since, 0], ...series.points] }
          : series,
      );

const sumLatestValues = (series: readonly Series[]): number =>
  sumBy(series, ({ points }) => points.findLast(([, value]) => isValidCounterValue(value))?.[1] ?? 0);

/** Returns the fraction of each scrape's increase that remains once the first `overlap` requests are removed. */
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

interface PollIncrements {
  /** The increments of each series group, in the order of `groupSeriesByRole`. */
  readonly increments: readonly (readonly Increment[])[];
  readonly cursors: Cursors;
}

/**
 * Removes the requests that an earlier job has counted, and records how far this job is ahead. Pods are compared by
 * the sums of their counters, because a direct scrape and Prometheus label the same series differently.
 */
export const withoutRequestsCountedAhead = (
  metric: MetricState,
  sample: CounterSample,
  poll: PollIncrements,
): PollIncrements & Pick<MetricState, 'directScrapeSums'> => {
  if (metric.directScrapeSums === undefined && sample.hasDirectScrape !== true) return poll;
  const groups = groupSeriesByRole(sample);
  const seriesByPod = groups.map(({ series }) => Map.groupBy(series, ({ pod }) => pod));
  const incrementsByPod = poll.increments.map((increments) => Map.groupBy(increments, ({ pod }) => pod));
  const cursors = { ...poll.cursors };
  const countedAhead = new Map(Object.entries(metric.directScrapeSums ?? {}));
  const fractionsByRoleAndPod = new Map<string, ReadonlyMap<Ms, number>>();
  for (const pod of seriesByPod[0]?.keys() ?? []) {
    const podKey = toPodKey(sample.version, pod);
    const earlierCounters = findEarlierJobCounters(metric, sample.version, pod);
    const counters = { requests: 0, failures: 0 };
    let isAhead = sample.hasDirectScrape === true;
    for (const [index, { role }] of groups.entries()) {
      if (role !== 'requests' && role !== 'failures') continue;
      const increments = incrementsByPod[index]?.get(pod) ?? [];
      const [latest, added] = [sumLatestValues(seriesByPod[index]?.get(pod) ?? []), sumIncrements(increments)];
      const key = `overlap|${role}|${podKey}`;
      const overlap = earlierCounters === null ? (cursors[key]?.[1] ?? 0) : earlierCounters[role] - (latest - added);
      fractionsByRoleAndPod.set(`${role}|${pod}`, listRemainingFractions(increments, overlap));
      counters[role] = latest + Math.max(0, overlap - added);
      isAhead ||= overlap > added;
      if (overlap > added) cursors[key] = [0, overlap - added];
      else delete cursors[key];
    }
    countedAhead.delete(podKey);
    if (isAhead) countedAhead.set(podKey, counters);
  }
  const increments = poll.increments.map((groupIncrements, index) => {
    // A histogram's buckets and sums lose the same fraction as its requests.
    const role = groups[index]?.role === 'failures' ? 'failures' : 'requests';
    return groupIncrements.map((increment) => {
      const fraction = fractionsByRoleAndPod.get(`${role}|${increment.pod}`)?.get(increment.to);
      return fraction === undefined ? increment : { ...increment, amount: fraction * increment.amount };
    });
  });
  return { increments, cursors, directScrapeSums: Object.fromEntries([...countedAhead].slice(-MAX_SAVED_PODS)) };
};
