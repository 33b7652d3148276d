import type { BoundQuery, Sample } from '../../../base/model/sample.ts';
import type { LabelledSeries } from '../../../base/promql/selectors.ts';
import type { Ms } from '../../../base/util/units.ts';
import { createErrorSample, createInvalidMetricSample, createNoDataSample } from '../samples.ts';
import type { TimeRange } from './aggregation/subquery.ts';
import { COUNTER_LOOKBACK_MS, type CounterReader } from './counter-reader.ts';
import {
  type CounterOrLatencyQuery,
  type CounterSource,
  getCountedSource,
  getRequestCounterSource,
  getSumCounterSource,
} from './counter-source.ts';
import type { PrometheusQueryResult, RunQuery } from './response.ts';
import type { FetchFromSameReplica } from './same-replica.ts';
import { sampleExpressionCounters, sampleFullAndShortenedRange } from './sample-expression.ts';
import { parseBucketUpperBound, toCounterSeries, toHistogramBucketSeries } from './series.ts';

/** Fetches the points of one set of a query's counters. */
type FetchPoints = (source: CounterSource) => Promise<PrometheusQueryResult>;

/** Takes one sample of an expression: its value at `to`, or the raw points that it reads. */
export const sampleExpressionQuery = (
  runQuery: RunQuery,
  query: BoundQuery & { readonly kind: 'measured' },
  { from, to }: TimeRange,
  signal: AbortSignal,
): Promise<Sample> =>
  query.readsRawCounters === true || query.readsScrapeTimes === true
    ? sampleExpressionCounters(runQuery, query, { from, to, signal })
    : sampleFullAndShortenedRange(runQuery, query, to, signal);

/** Takes one sample of counters or a histogram, with their points since `from`. */
export const sampleCounterQuery = async (
  { isAggregated, poll }: CounterReader,
  fetchFromSameReplica: FetchFromSameReplica,
  query: CounterOrLatencyQuery,
  { from, to }: TimeRange,
): Promise<Sample> => {
  const range = { from: Math.min(from, to), to };
  const requestSource = getRequestCounterSource(query);
  const requests = poll(requestSource, range);
  const fetchPoints: FetchPoints = (source) => {
    if (source.role === requestSource.role) return requests;
    const isRaw = !isAggregated && (source.histogramFunction ?? requestSource.histogramFunction) === undefined;
    const selectors = isRaw ? { requests: requestSource.selector, counters: source.selector } : null;
    return fetchFromSameReplica(`${query.version} ${query.metric}`, requests, selectors, () => poll(source, range));
  };
  const counts = sampleCountersOrHistogram(query, fetchPoints, to - COUNTER_LOOKBACK_MS);
  const sample = await (query.kind === 'latency' ? addHistogramSums(query, fetchPoints, counts) : counts);
  return isAggregated ? { ...sample, isAggregated } : sample;
};

/**
 * Adds the histogram's `_sum` series, whose mean latency shows how large a slowdown is. A histogram without `_sum` is
 * analysed by its buckets alone.
 */
const addHistogramSums = async (
  query: CounterOrLatencyQuery & { readonly kind: 'latency' },
  fetchPoints: FetchPoints,
  buckets: Promise<Sample>,
): Promise<Sample> => {
  const source = getSumCounterSource(query);
  const [sample, sums] = await Promise.all([buckets, source === null ? null : fetchPoints(source)]);
  if (sample.kind !== 'buckets' || sums === null) return sample;
  if (!sums.ok) return createErrorSample(query, sums.problem);
  return sums.value.series.length === 0
    ? sample
    : { ...sample, sums: toCounterSeries(sums.value.series, query.replicaLabels) };
};

/** Fetches a query's points in a past range. */
export const fetchQueryHistory = (
  { readHistory }: CounterReader,
  query: CounterOrLatencyQuery,
  range: TimeRange,
): Promise<Sample> => {
  const fetchPoints: FetchPoints = (source) => readHistory(source, range);
  const sample = sampleCountersOrHistogram(query, fetchPoints, range.from);
  return query.kind === 'latency' ? addHistogramSums(query, fetchPoints, sample) : sample;
};

const sampleCountersOrHistogram = (
  query: CounterOrLatencyQuery,
  fetchPoints: FetchPoints,
  oldest: Ms,
): Promise<Sample> =>
  query.kind === 'counted'
    ? sampleRequestsAndFailures(query, fetchPoints, oldest)
    : sampleLatencyHistogram(query, fetchPoints, oldest);

/**
 * The series of such a selector always have the metric name in their ids. Otherwise the ids would change when a second
 * metric appears, and the analysis would count the old series again from zero.
 */
const canMatchSeveralMetrics = (selector: string): boolean => /\b__name__\s*=~/.test(selector);

/** Fetches the raw points of `requests` and `failures`. If `failures` matches no series, there were no failures. */
const sampleRequestsAndFailures = async (
  query: CounterOrLatencyQuery & { readonly kind: 'counted' },
  fetchPoints: FetchPoints,
  oldest: Ms,
): Promise<Sample> => {
  const { metric, version, replicaLabels } = query;
  const [requests, failures] = await Promise.all([
    fetchPoints(getRequestCounterSource(query)),
    fetchPoints(getCountedSource(query, 'failures')),
  ]);
  if (!requests.ok) return createErrorSample(query, requests.problem);
  if (!failures.ok) return createErrorSample(query, failures.problem);
  const requestSeries = toCounterSeries(
    requests.value.series,
    replicaLabels,
    query.named ?? canMatchSeveralMetrics(query.requests),
  );
  const noDataSample = detectEmptyOrStaleSeries(query, requestSeries, oldest);
  if (noDataSample !== null) return noDataSample;
  const failureSeries = toCounterSeries(failures.value.series, replicaLabels, canMatchSeveralMetrics(query.failures));
  return { metric, version, kind: 'counters', requests: requestSeries, failures: failureSeries };
};

export const NO_BOUNDS_MESSAGE =
  'the series have no `le` label, so they are not the `_bucket` series of a classic histogram';

const toInfinityBucket = ({ labels, points }: LabelledSeries): LabelledSeries => ({
  labels: { ...labels, le: '+Inf' },
  points,
});

const sampleLatencyHistogram = async (
  query: CounterOrLatencyQuery & { readonly kind: 'latency' },
  fetchPoints: FetchPoints,
  oldest: Ms,
): Promise<Sample> => {
  const { metric, version, replicaLabels } = query;
  const response = await fetchPoints(getRequestCounterSource(query));
  if (!response.ok) return createErrorSample(query, response.problem);
  const series = query.form === undefined ? response.value.series : response.value.series.map(toInfinityBucket);
  if (series.length > 0 && series.every(({ labels }) => parseBucketUpperBound(labels) === null)) {
    return createInvalidMetricSample(query, NO_BOUNDS_MESSAGE);
  }
  const buckets = toHistogramBucketSeries(series, replicaLabels);
  return detectEmptyOrStaleSeries(query, buckets, oldest) ?? { metric, version, kind: 'buckets', buckets };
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
