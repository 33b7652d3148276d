// Counts a selector's series before they are read, so that a large service is never read raw in one request.

import { addSelectorMatchers, buildRangeQuery } from '../../../promql/selectors.ts';
import { type Ms, ok, type Result } from '../../../util/units.ts';
import type { PrometheusQueryResult, QueryProblem, RunQuery } from '../response.ts';

/** Ten minutes of this many series, scraped every 15 seconds, are about a third of the 16 MiB limit of a response. */
export const MAX_RAW_SERIES = 5_000;

/**
 * The labels that can name the pod of a series, best first. A collector puts its own name in `pod`, and the app's in
 * one of the earlier labels.
 */
export const POD_LABELS = ['k8s_pod_name', 'kubernetes_pod_name', 'exported_pod', 'pod_name', 'pod', 'instance'];

export interface SelectorSize {
  readonly series: number;
  readonly podLabel: string;
  /** The label matcher for the pod that has the most series. */
  readonly largestPod: string;
}

/** Counts a selector's current series. Returns null if there are none, or if the metrics provider rejects the query. */
export const measureSelector = async (
  runQuery: RunQuery,
  selector: string,
  at: Ms | null,
  signal: AbortSignal,
): Promise<Result<SelectorSize | null, QueryProblem>> => {
  const query = `count by (${POD_LABELS.join(', ')}) (${addSelectorMatchers(selector, [])})`;
  const response = await runQuery(query, at, signal);
  if (!response.ok) return response.problem.code === 'metric-invalid' ? ok(null) : response;
  const pods = response.value.series.map(({ labels, points }) => ({ labels, count: points[0]?.[1] ?? 0 }));
  const [largest] = pods.toSorted((a, b) => b.count - a.count);
  if (largest === undefined || response.value.type !== 'vector') return ok(null);
  const podLabel = POD_LABELS.find((label) => Object.hasOwn(largest.labels, label)) ?? 'pod';
  return ok({
    series: pods.reduce((sum, { count }) => sum + count, 0),
    podLabel,
    largestPod: `${podLabel}=${JSON.stringify(largest.labels[podLabel] ?? '')}`,
  });
};

/**
 * Fetches raw series that show a selector's labels, buckets and scrape interval. For a large service these are the
 * series of one pod, and otherwise all of them.
 */
export const fetchRepresentativeSeries = async (
  runQuery: RunQuery,
  selector: string,
  range: string,
  at: Ms | null,
  signal: AbortSignal,
): Promise<PrometheusQueryResult> => {
  const size = await measureSelector(runQuery, selector, at, signal);
  if (!size.ok) return size;
  const matchers = size.value !== null && size.value.series > MAX_RAW_SERIES ? [size.value.largestPod] : [];
  return runQuery(buildRangeQuery(addSelectorMatchers(selector, matchers), range), at, signal);
};
