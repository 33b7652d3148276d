import type { BoundQuery, Sample } from '../../../base/model/sample.ts';
import { compileSelector, type LabelledSeries } from '../../../base/promql/selectors.ts';
import { type Ms, ok } from '../../../base/util/units.ts';
import { createInvalidMetricSample, createNoDataSample } from '../samples.ts';
import type { TimeRange } from './aggregation/subquery.ts';
import {
  type CounterOrLatencyQuery,
  type CounterSeries,
  type CounterSource,
  type CountersResult,
  getCountedSource,
} from './counter-source.ts';
import { hasNamePattern } from './name-patterns.ts';
import type { PrometheusQueryResult, RunQuery } from './response.ts';
import type { FetchFromSameReplica } from './same-replica.ts';
import { sampleExpressionCounters, sampleFullAndShortenedRange } from './sample-expression.ts';
import { parseBucketUpperBound, toCounterSeries, toHistogramBucketSeries } from './series.ts';

type CountedQuery = BoundQuery & { readonly kind: 'counted' };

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

/** Fetches a query's counters. With `fetchFromSameReplica`, they all come from the replica that had the requests. */
export const fetchCounters = async (
  { metric, version }: CounterOrLatencyQuery,
  sources: readonly CounterSource[],
  fetchFromSameReplica: FetchFromSameReplica | null,
  fetchPoints: (source: CounterSource) => Promise<PrometheusQueryResult>,
): Promise<CountersResult> => {
  let requests: Promise<PrometheusQueryResult> | undefined;
  const responses = await Promise.all(
    sources.map(async (source): Promise<CountersResult> => {
      const pending =
        requests === undefined || fetchFromSameReplica === null
          ? fetchPoints(source)
          : fetchFromSameReplica(`${version} ${metric}`, requests, () => fetchPoints(source));
      requests ??= pending;
      const response = await pending;
      return response.ok ? ok(response.value.series.map((series) => ({ ...series, role: source.role }))) : response;
    }),
  );
  return (
    responses.find((response) => !response.ok) ??
    ok(responses.flatMap((response) => (response.ok ? response.value : [])))
  );
};

/** Builds a query's sample from the series of its sources. It is stale if no series has a point since `oldest`. */
export const toCounterSample = (
  query: CounterOrLatencyQuery,
  sources: readonly CounterSource[],
  series: readonly CounterSeries[],
  oldest: Ms,
): Sample => {
  const [requests = [], others] = sources.map((source) => series.filter(({ role }) => role === source.role));
  return query.kind === 'counted'
    ? toRequestsSample(query, requests, others ?? selectFailures(query, requests), oldest)
    : toLatencySample(query, requests, others ?? [], oldest);
};

const selectFailures = (query: CountedQuery, requests: readonly LabelledSeries[]): readonly LabelledSeries[] => {
  const failures = compileSelector(getCountedSource(query, 'failures').selector);
  return requests.filter(({ labels }) => failures.ok && failures.value.matchesLabels(new Map(Object.entries(labels))));
};

/**
 * If `failures` matches no series, there were no failures. The series of a name pattern always have the metric name in
 * their ids. Otherwise the ids would change when a second metric appears, and the analysis would count them from zero.
 */
const toRequestsSample = (
  query: CountedQuery,
  requests: readonly LabelledSeries[],
  failures: readonly LabelledSeries[],
  oldest: Ms,
): Sample => {
  const { metric, version, replicaLabels } = query;
  const requestSeries = toCounterSeries(requests, replicaLabels, query.named ?? hasNamePattern(query.requests));
  const noDataSample = detectEmptyOrStaleSeries(query, requestSeries, oldest);
  if (noDataSample !== null) return noDataSample;
  const failureSeries = toCounterSeries(failures, replicaLabels, hasNamePattern(query.failures));
  return { metric, version, kind: 'counters', requests: requestSeries, failures: failureSeries };
};

export const NO_BOUNDS_MESSAGE =
  'the series have no `le` label, so they are not the `_bucket` series of a classic histogram';

const toInfinityBucket = ({ labels, points }: LabelledSeries): LabelledSeries => ({
  labels: { ...labels, le: '+Inf' },
  points,
});

/** The `_sum` series show how large a slowdown is. A histogram without them is analysed by its buckets alone. */
const toLatencySample = (
  query: CounterOrLatencyQuery & { readonly kind: 'latency' },
  counts: readonly LabelledSeries[],
  sums: readonly LabelledSeries[],
  oldest: Ms,
): Sample => {
  const { metric, version, replicaLabels } = query;
  const series = query.form === undefined ? counts : counts.map(toInfinityBucket);
  if (series.length > 0 && series.every(({ labels }) => parseBucketUpperBound(labels) === null))
    return createInvalidMetricSample(query, NO_BOUNDS_MESSAGE);
  const buckets = toHistogramBucketSeries(series, replicaLabels);
  const noDataSample = detectEmptyOrStaleSeries(query, buckets, oldest);
  if (noDataSample !== null) return noDataSample;
  const sample = { metric, version, kind: 'buckets', buckets } as const;
  return sums.length === 0 ? sample : { ...sample, sums: toCounterSeries(sums, replicaLabels) };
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
