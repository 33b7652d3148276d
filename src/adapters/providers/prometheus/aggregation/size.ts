// Counts a selector's series before they are read, so that a large service is never read raw in one request.

import { buildRangeQuery } from '../../../../base/promql/selectors.ts';
import { type Ms, ok, type Result } from '../../../../base/util/units.ts';
import {
  type CounterOrLatencyQuery,
  type CounterSource,
  fetchCounterSeries,
  narrowCounterSource,
  selectTotalSeries,
} from '../counter-source.ts';
import { PREFLIGHT_QUERY_RANGE } from '../findings.ts';
import type { PrometheusQueryResult, QueryProblem, RunQuery } from '../response.ts';
import { POD_LABELS } from './subquery.ts';

/** Ten minutes of this many series, scraped every 15 seconds, are about a third of the 16 MiB limit of a response. */
export const MAX_RAW_SERIES = 5_000;

/** A native histogram is read in short steps, which return each scrape about four times. */
const NATIVE_SERIES_COST = 4;
/** A classic histogram is assumed to have at most this many buckets, so that a small one needs no second count. */
const MAX_BUCKETS = 100;

export interface SourceSize {
  readonly seriesCount: number;
  /** The number of series that count all requests. For a classic histogram, these are the `+Inf` buckets. */
  readonly requestSeriesCount: number;
  readonly podLabel: string;
  /** The label matcher for the pod that has the most series. */
  readonly largestPodMatcher: string;
}

/**
 * Counts a source's current series. Returns null if there are at most `maxRawSeries`, or if the metrics provider
 * rejects the query. Buckets are counted on one pod only, because Prometheus loads every series that it counts.
 */
export const measureLargeSource = async (
  runQuery: RunQuery,
  source: CounterSource,
  { at, maxRawSeries }: { readonly at: Ms | null; readonly maxRawSeries: number },
  signal: AbortSignal,
): Promise<Result<SourceSize | null, QueryProblem>> => {
  const response = await runQuery(`count by (${POD_LABELS.join(', ')}) (${selectTotalSeries(source)})`, at, signal);
  if (!response.ok) return response.problem.code === 'metric-invalid' ? ok(null) : response;
  const pods = response.value.series.map(({ labels, points }) => ({ labels, count: points[0]?.[1] ?? 0 }));
  const [largest] = pods.toSorted((a, b) => b.count - a.count);
  if (largest === undefined || response.value.type !== 'vector') return ok(null);
  const podLabel = POD_LABELS.find((label) => Object.hasOwn(largest.labels, label)) ?? 'pod';
  const largestPodMatcher = `${podLabel}=${JSON.stringify(largest.labels[podLabel] ?? '')}`;
  const requestSeriesCount = pods.reduce((sum, { count }) => sum + count, 0);
  let seriesCount = requestSeriesCount;
  if (source.role === 'buckets' && requestSeriesCount * MAX_BUCKETS > maxRawSeries) {
    const podSource = narrowCounterSource(source, [largestPodMatcher]);
    const buckets = await runQuery(`count(${podSource.selector}) / count(${selectTotalSeries(podSource)})`, at, signal);
    if (!buckets.ok) return buckets;
    seriesCount *= buckets.value.series[0]?.points[0]?.[1] ?? 1;
  }
  const cost = source.histogramFunction === undefined ? seriesCount : NATIVE_SERIES_COST * seriesCount;
  return ok(cost > maxRawSeries ? { seriesCount, requestSeriesCount, podLabel, largestPodMatcher } : null);
};

/** The same range as `PREFLIGHT_QUERY_RANGE`. */
const REPRESENTATIVE_RANGE_MS: Ms = 5 * 60_000;

/**
 * Fetches raw series that show a source's labels, buckets and scrape interval. For a large service these are the
 * series of one pod, and otherwise all of them.
 */
export const fetchRepresentativeSeries = async (
  runQuery: RunQuery,
  query: CounterOrLatencyQuery,
  source: CounterSource,
  at: Ms | null,
  signal: AbortSignal,
): Promise<PrometheusQueryResult> => {
  const size = await measureLargeSource(runQuery, source, { at, maxRawSeries: MAX_RAW_SERIES }, signal);
  if (!size.ok) return size;
  const narrowSource = narrowCounterSource(source, size.value === null ? [] : [size.value.largestPodMatcher]);
  const { selector, histogramFunction } = narrowSource;
  if (histogramFunction === undefined) return runQuery(buildRangeQuery(selector, PREFLIGHT_QUERY_RANGE), at, signal);
  // A subquery needs an explicit time. The count has the provider's time, and is empty for ordinary series.
  const count = await runQuery(`count(${histogramFunction}(${selector}))`, at, signal);
  const to = count.ok ? count.value.series[0]?.points[0]?.[0] : undefined;
  if (to === undefined) return count;
  return fetchCounterSeries(runQuery, query, narrowSource, { from: to - REPRESENTATIVE_RANGE_MS, to }, signal);
};
