import type { BoundQuery, Sample } from '../../model/sample.ts';
import { buildRangeQuery, type LabelledSeries, toHistogramSumSelector } from '../../promql/selectors.ts';
import type { Ms } from '../../util/units.ts';
import { ok } from '../../util/units.ts';
import { createErrorSample, createInvalidMetricSample, createNoDataSample } from '../samples.ts';
import type { PrometheusQueryResult, RunQuery } from './response.ts';
import { sampleExpressionCounters, sampleFullAndShortenedRange } from './sample-expression.ts';
import { parseBucketUpperBound, toCounterSeries, toHistogramBucketSeries } from './series.ts';

/**
 * How far before the requested time range counters are read, so that each series has a previous point. It equals
 * Prometheus's default lookback delta.
 */
export const COUNTER_LOOKBACK_MS = 5 * 60_000;

/**
 * How far before the requested time range histograms are read. This is shorter than for counters, because a histogram
 * has about a dozen series for each counter series. It is enough, because the range already starts four scrapes in the
 * past.
 */
const HISTOGRAM_LOOKBACK_MS = 60_000;

/** History is read in chunks, because hours of raw points exceed providers' response limits. */
const HISTORY_CHUNK_MS = 10 * 60_000;
/** Once this many history points have been read for one selector, older history is not fetched. */
const MAX_HISTORY_POINTS = 500_000;

type CounterQuery = BoundQuery & { readonly kind: 'counted' | 'latency' };

/** Fetches the raw points of every series that a selector matches. */
type FetchRawPoints = (selector: string) => Promise<PrometheusQueryResult>;

/**
 * Takes one sample of a query: raw points since `from` for counters and histograms, or the value at `to` for an
 * expression.
 */
export const samplePrometheusQuery = (
  runQuery: RunQuery,
  query: BoundQuery,
  from: Ms,
  to: Ms,
  signal: AbortSignal,
): Promise<Sample> => {
  if (query.kind === 'measured') {
    if (query.counters === true || query.points === true)
      return sampleExpressionCounters(runQuery, query, { from, to, signal });
    return sampleFullAndShortenedRange(runQuery, query, to, signal);
  }
  const lookback = query.kind === 'latency' ? HISTOGRAM_LOOKBACK_MS : COUNTER_LOOKBACK_MS;
  const range = `${Math.max(0, Math.round(to - from)) + lookback}ms`;
  const fetchRaw: FetchRawPoints = (selector) => runQuery(buildRangeQuery(selector, range), to, signal);
  const sample = sampleCountersOrHistogram(query, fetchRaw, to - COUNTER_LOOKBACK_MS);
  return query.kind === 'latency' ? addHistogramSums(query, fetchRaw, sample) : sample;
};

/**
 * Adds the histogram's `_sum` series, whose mean latency shows how large a slowdown is. A histogram without `_sum` is
 * analysed by its buckets alone.
 */
const addHistogramSums = async (
  query: CounterQuery & { readonly kind: 'latency' },
  fetchRaw: FetchRawPoints,
  buckets: Promise<Sample>,
): Promise<Sample> => {
  const selector = toHistogramSumSelector(query.histogram);
  const [sample, sums] = await Promise.all([buckets, selector === null ? null : fetchRaw(selector)]);
  if (sample.kind !== 'buckets' || sums === null) return sample;
  if (!sums.ok) return createErrorSample(query, sums.problem);
  return sums.value.series.length === 0
    ? sample
    : { ...sample, sums: toCounterSeries(sums.value.series, query.replicaLabels) };
};

/**
 * Fetches raw points from `from` to `to`, limited by retention and `MAX_HISTORY_POINTS`. An expression query has no
 * history.
 */
export const fetchQueryHistory = async (
  runQuery: RunQuery,
  query: BoundQuery,
  from: Ms,
  to: Ms,
  signal: AbortSignal,
): Promise<readonly Sample[]> => {
  if (query.kind === 'measured') return [];
  const fetchRaw: FetchRawPoints = (selector) => fetchHistoryInChunks(runQuery, selector, from, to, signal);
  const sample = sampleCountersOrHistogram(query, fetchRaw, from);
  const needsSums = query.kind === 'latency' && query.form !== undefined;
  return [await (needsSums ? addHistogramSums(query, fetchRaw, sample) : sample)];
};

/**
 * Reads history from the newest chunk to the oldest. If one chunk fails, the whole read fails, because the gap would
 * look like a period without traffic.
 */
const fetchHistoryInChunks = async (
  runQuery: RunQuery,
  selector: string,
  from: Ms,
  to: Ms,
  signal: AbortSignal,
): Promise<PrometheusQueryResult> => {
  const allSeries: LabelledSeries[] = [];
  let pointCount = 0;
  for (let end = Math.round(to); end > from && pointCount < MAX_HISTORY_POINTS; end -= HISTORY_CHUNK_MS) {
    const length = Math.min(HISTORY_CHUNK_MS, Math.round(end - from));
    const response = await runQuery(buildRangeQuery(selector, `${length}ms`), end, signal);
    if (!response.ok) return response;
    for (const series of response.value.series) {
      allSeries.push(series);
      pointCount += series.points.length;
    }
  }
  return ok({ type: 'matrix', series: allSeries });
};

const sampleCountersOrHistogram = (query: CounterQuery, fetchRaw: FetchRawPoints, oldest: Ms): Promise<Sample> =>
  query.kind === 'counted'
    ? sampleRequestsAndFailures(query, fetchRaw, oldest)
    : sampleLatencyHistogram(query, fetchRaw, oldest);

/** Fetches the raw points of `requests` and `failures`. If `failures` matches no series, there were no failures. */
const sampleRequestsAndFailures = async (
  query: CounterQuery & { readonly kind: 'counted' },
  fetchRaw: FetchRawPoints,
  oldest: Ms,
): Promise<Sample> => {
  const { metric, arm, replicaLabels } = query;
  const [requests, failures] = await Promise.all([fetchRaw(query.requests), fetchRaw(query.failures)]);
  if (!requests.ok) return createErrorSample(query, requests.problem);
  if (!failures.ok) return createErrorSample(query, failures.problem);
  const requestSeries = toCounterSeries(requests.value.series, replicaLabels, query.named);
  const noDataSample = detectEmptyOrStaleSeries(query, requestSeries, oldest);
  if (noDataSample !== null) return noDataSample;
  const failureSeries = toCounterSeries(failures.value.series, replicaLabels);
  return { metric, arm, kind: 'counters', requests: requestSeries, failures: failureSeries };
};

export const NO_BOUNDS_MESSAGE =
  'the series have no `le` label, so they are not the `_bucket` series of a classic histogram';

const toInfinityBucket = ({ labels, points }: LabelledSeries): LabelledSeries => ({
  labels: { ...labels, le: '+Inf' },
  points,
});

const sampleLatencyHistogram = async (
  query: CounterQuery & { readonly kind: 'latency' },
  fetchRaw: FetchRawPoints,
  oldest: Ms,
): Promise<Sample> => {
  const { metric, arm, histogram, replicaLabels } = query;
  const response = await fetchRaw(histogram);
  if (!response.ok) return createErrorSample(query, response.problem);
  const series = query.form === undefined ? response.value.series : response.value.series.map(toInfinityBucket);
  if (series.length > 0 && series.every(({ labels }) => parseBucketUpperBound(labels) === null)) {
    return createInvalidMetricSample(query, NO_BOUNDS_MESSAGE);
  }
  const buckets = toHistogramBucketSeries(series, replicaLabels);
  return detectEmptyOrStaleSeries(query, buckets, oldest) ?? { metric, arm, kind: 'buckets', buckets };
};

/** Returns a no-data sample if there are no series, or if none has a point since `oldest`. Otherwise returns null. */
const detectEmptyOrStaleSeries = (
  query: BoundQuery,
  series: readonly { readonly points: LabelledSeries['points'] }[],
  oldest: Ms,
): Sample | null => {
  if (series.length === 0) return createNoDataSample(query, 'empty');
  const isFresh = series.some(({ points }) => (points.at(-1)?.[0] ?? 0) >= oldest);
  return isFresh ? null : createNoDataSample(query, 'stale');
};
