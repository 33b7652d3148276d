// Reads a metric's counters from one Prometheus replica. Behind one Service, any replica may answer a query, and each
// scrapes at its own moments. The failures or the `_sum` of one replica do not belong to the requests of another: they
// would look like scrapes without a request, or like a changed error rate or mean latency.

import { compileSelector, type LabelledSeries } from '../../../base/promql/selectors.ts';
import type { PrometheusQueryResult } from './response.ts';

/** Two replicas that answer at random need two attempts on average. A release has hundreds of polls to get right. */
const MAX_ATTEMPTS = 20;

/**
 * Repeats `fetchCounters`, which reads `selector`, until the replica that returned `requests` answers it. `key` names
 * the metric and version.
 */
export type FetchFromSameReplica = (
  key: string,
  requests: Promise<PrometheusQueryResult>,
  selector: string,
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
 * An empty response has no timestamp. But if the requests include a series that the selector matches, the response is
 * from a replica that has not scraped the first failures yet, and they would count as successes.
 */
const selectsAnySeries = (selector: string, requests: readonly LabelledSeries[]): boolean => {
  const compiled = compileSelector(selector);
  if (!compiled.ok) return false;
  const { matchesName, matchesLabels } = compiled.value;
  return requests.some(
    ({ labels }) => matchesName(labels['__name__'] ?? '') && matchesLabels(new Map(Object.entries(labels))),
  );
};

/**
 * Counters from different scrape targets or recording rules never share a timestamp. So if the attempts run out or time
 * out, the metric's query is not repeated until its responses match again.
 */
export const createReplicaMatcher = (): ReplicaMatcher => {
  const unmatchedKeys = new Set<string>();
  let hasSeenMismatch = false;
  const fetchFromSameReplica: FetchFromSameReplica = async (key, pendingRequests, selector, fetchCounters) => {
    const attempts = unmatchedKeys.has(key) ? 1 : MAX_ATTEMPTS;
    for (let attempt = 1; ; attempt += 1) {
      const [requests, counters] = await Promise.all([pendingRequests, fetchCounters()]);
      if (!requests.ok || !counters.ok || requests.value.series.length === 0) return counters;
      const isMatch =
        counters.value.series.length === 0
          ? !selectsAnySeries(selector, requests.value.series)
          : hasSharedScrape(requests.value.series, counters.value.series);
      hasSeenMismatch ||= !isMatch;
      if (isMatch) unmatchedKeys.delete(key);
      else unmatchedKeys.add(key);
      if (isMatch || attempt === attempts) return counters;
    }
  };
  return { fetchFromSameReplica, hasSeenMismatch: () => hasSeenMismatch };
};
