import { limitFunction } from 'p-limit';
import type { MetricsProvider } from '../../../base/ports/metrics-provider.ts';
import { createErrorSample } from '../samples.ts';
import { MAX_RAW_SERIES } from './aggregation/size.ts';
import { createCounterReaderOpener } from './counter-reader.ts';
import { createPrometheusQueryRunner, type QueryOptions } from './query.ts';
import type { RunQuery } from './response.ts';
import { createReplicaMatcher, type ReplicaMatcher } from './same-replica.ts';
import { fetchQueryHistory, sampleCounterQuery, sampleExpressionQuery } from './sample.ts';
import { checkPrometheusQueries } from './validate.ts';

const MAX_PARALLEL_QUERIES = 6;

/**
 * Creates the provider for Prometheus and compatible APIs (Thanos, Mimir, VictoriaMetrics), reached by URL or through a
 * Service. It only calls GET /api/v1/query.
 */
export const createPrometheusProvider = (options: QueryOptions, maxRawSeries = MAX_RAW_SERIES): MetricsProvider => {
  const replicas = createReplicaMatcher();
  const runQuery = createPrometheusQueryRunner({ ...options, hasReplicas: replicas.hasSeenMismatch });
  const runLimitedQuery = limitFunction(runQuery, { concurrency: MAX_PARALLEL_QUERIES });
  return createProviderFromQueryRunner(runLimitedQuery, maxRawSeries, replicas);
};

export const createProviderFromQueryRunner = (
  runQuery: RunQuery,
  maxRawSeries = MAX_RAW_SERIES,
  { fetchFromSameReplica }: ReplicaMatcher = createReplicaMatcher(),
): MetricsProvider => {
  const openReader = createCounterReaderOpener(runQuery, maxRawSeries);
  return {
    check: (queries, signal) => checkPrometheusQueries(runQuery, queries, signal),
    sample: (queries, from, to, signal) =>
      Promise.all(
        queries.map(async (query) => {
          if (query.kind === 'measured') return sampleExpressionQuery(runQuery, query, { from, to }, signal);
          const reader = await openReader(query, queries, to, signal);
          return reader.ok
            ? sampleCounterQuery(reader.value, fetchFromSameReplica, query, { from, to })
            : createErrorSample(query, reader.problem);
        }),
      ),
    readHistory: (queries, from, to, signal) =>
      Promise.all(
        queries
          .filter((query) => query.kind !== 'measured')
          .map(async (query) => {
            const reader = await openReader(query, queries, to, signal);
            return reader.ok
              ? fetchQueryHistory(reader.value, query, { from, to })
              : createErrorSample(query, reader.problem);
          }),
      ),
  };
};
