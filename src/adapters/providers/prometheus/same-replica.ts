// Reads a metric's counters from one Prometheus replica. Behind one Service, any replica may answer a query, and each
// scrapes at its own moments. The failures or the `_sum` of one replica do not belong to the requests of another: they
// would look like scrapes without a request, or like a changed error rate or mean latency.

import type { LabelledSeries } from '../../../base/promql/selectors.ts';
import type { PrometheusQueryResult } from './response.ts';

/** Two replicas that answer at random need two attempts on average. A release has hundreds of polls to get right. */
const MAX_ATTEMPTS = 20;

/**
 * Returns the counters of the replica that returned `requests`, and repeats `fetchCounters` if needed. `key` names the
 * metric and version.
 */
export type FetchFromSameReplica = (
  key: string,
  requests: Promise<PrometheusQueryResult>,
  fetchCounters: () => Promise<PrometheusQueryResult>,
) => Promise<PrometheusQueryResult>;

export interface ReplicaMatcher {
  readonly fetchFromSameReplica: FetchFromSameReplica;
  readonly hasSeenMismatch: () => boolean;
}

const listScrapeKeys = ({ labels, points }: LabelledSeries): readonly string[] =>
  points.map(([at]) => `${at} ${labels['pod']}`);

/** All series of a scrape have its timestamp, so one shared timestamp identifies the replica. */
const hasSharedScrape = (requests: readonly LabelledSeries[], counters: readonly LabelledSeries[]): boolean => {
  const scrapes = new Set(counters.flatMap(listScrapeKeys));
  return requests.some((series) => listScrapeKeys(series).some((key) => scrapes.has(key)));
};

/**
 * Counters from different scrape targets or recording rules never share a timestamp. So if the attempts run out or time
 * out, the metric's query is not repeated until its responses match again.
 */
export const createReplicaMatcher = (): ReplicaMatcher => {
  const unmatchedKeys = new Set<string>();
  let hasSeenMismatch = false;
  const fetchFromSameReplica: FetchFromSameReplica = async (key, pendingRequests, fetchCounters) => {
    const attempts = unmatchedKeys.has(key) ? 1 : MAX_ATTEMPTS;
    for (let attempt = 1; ; attempt += 1) {
      const [requests, counters] = await Promise.all([pendingRequests, fetchCounters()]);
      if (!requests.ok || !counters.ok || requests.value.series.length === 0) return counters;
      const isSameScrape = hasSharedScrape(requests.value.series, counters.value.series);
      const isMatch = isSameScrape || counters.value.series.length === 0;
      hasSeenMismatch ||= !isMatch;
      if (isMatch) unmatchedKeys.delete(key);
      else unmatchedKeys.add(key);
      if (isMatch || attempt === attempts) return counters;
    }
  };
  return { fetchFromSameReplica, hasSeenMismatch: () => hasSeenMismatch };
};
