import { limitFunction } from 'p-limit';
import type { BoundQuery, Sample } from '../../../base/model/sample.ts';
import type { MetricsProvider } from '../../../base/ports/metrics-provider.ts';
import type { Ms } from '../../../base/util/units.ts';
import { createErrorSample } from '../samples.ts';
import { fetchRepresentativeSeries, MAX_RAW_SERIES } from './aggregation/size.ts';
import { createCounterPoller, keepWholeScrapes } from './counter-poller.ts';
import { COUNTER_LOOKBACK_MS, createCounterReaderOpener } from './counter-reader.ts';
import { type CounterOrLatencyQuery, listCounterSources } from './counter-source.ts';
import { withSharedDiagnoses } from './findings.ts';
import { type ListMetricNames, withNamePatternFallback } from './name-patterns.ts';
import { createPrometheusClient, type QueryOptions } from './query.ts';
import type { RunQuery } from './response.ts';
import { createReplicaMatcher, type ReplicaMatcher } from './same-replica.ts';
import { fetchCounters, sampleExpressionQuery, toCounterSample } from './sample.ts';
import { checkPrometheusQueries } from './validate.ts';

const MAX_PARALLEL_QUERIES = 6;

/**
 * Creates the provider for Prometheus and compatible APIs (Thanos, Mimir, VictoriaMetrics), reached by URL or through a
 * Service. It calls GET /api/v1/query, and /api/v1/label/__name__/values if the store rejects a name pattern.
 */
export const createPrometheusProvider = (options: QueryOptions, maxRawSeries = MAX_RAW_SERIES): MetricsProvider => {
  const replicas = createReplicaMatcher();
  const { runQuery, listMetricNames } = createPrometheusClient({ ...options, hasReplicas: replicas.hasSeenMismatch });
  const runLimitedQuery = limitFunction(runQuery, { concurrency: MAX_PARALLEL_QUERIES });
  return createProviderFromQueryRunner(runLimitedQuery, maxRawSeries, replicas, listMetricNames);
};

const isLookup = (query: BoundQuery): boolean => query.kind === 'counted' && query.named === true;

/** Runs pre-flight's search for metric names, which needs every label but not every pod. */
const lookUpSeries = async (
  runQuery: RunQuery,
  query: CounterOrLatencyQuery,
  at: Ms,
  signal: AbortSignal,
): Promise<Sample> => {
  const sources = listCounterSources(query, false);
  const series = await fetchCounters(query, sources, null, (source) =>
    fetchRepresentativeSeries(runQuery, query, source, at, signal),
  );
  return series.ok
    ? toCounterSample(query, sources, series.value, at - COUNTER_LOOKBACK_MS)
    : createErrorSample(query, series.problem);
};

export const createProviderFromQueryRunner = (
  runExpression: RunQuery,
  maxRawSeries = MAX_RAW_SERIES,
  { fetchFromSameReplica }: ReplicaMatcher = createReplicaMatcher(),
  listMetricNames?: ListMetricNames,
): MetricsProvider => {
  const runQuery =
    listMetricNames === undefined ? runExpression : withNamePatternFallback(runExpression, listMetricNames);
  const runCheckQuery = withSharedDiagnoses(runQuery);
  const openReader = createCounterReaderOpener(runQuery, maxRawSeries);
  const pollCounters = createCounterPoller({ runQuery, openReader, fetchFromSameReplica });
  return {
    check: (queries, signal) =>
      checkPrometheusQueries((query) => (query.kind === 'measured' ? runExpression : runCheckQuery), queries, signal),
    sample: async (queries, from, to, signal) => {
      const counterQueries = queries.filter((query) => query.kind !== 'measured').filter((query) => !isLookup(query));
      const polled = pollCounters(counterQueries, { from, to }, signal);
      const samples = await Promise.all(
        queries.map(async (query) => {
          if (query.kind === 'measured') return sampleExpressionQuery(runExpression, query, { from, to }, signal);
          return isLookup(query) ? lookUpSeries(runQuery, query, to, signal) : ((await polled).get(query) ?? []);
        }),
      );
      return samples.flat();
    },
    readHistory: (queries, from, to, signal) =>
      Promise.all(
        queries
          .filter((query) => query.kind !== 'measured')
          .map(async (query) => {
            const reader = await openReader(query, queries, to, signal);
            if (!reader.ok) return createErrorSample(query, reader.problem);
            const { sources, readHistory } = reader.value;
            const series = await fetchCounters(query, sources, null, (source) => readHistory(source, { from, to }));
            if (!series.ok) return createErrorSample(query, series.problem);
            return toCounterSample(query, sources, keepWholeScrapes(query, series.value), from);
          }),
      ),
  };
};
