import type { MetricsProvider } from '../../ports/metrics-provider.ts';
import { limitConcurrency } from '../concurrency-limit.ts';
import { createPrometheusQueryRunner, type QueryOptions } from './query.ts';
import { fetchQueryHistory, samplePrometheusQuery } from './sample.ts';
import { checkPrometheusQueries } from './validate.ts';

const MAX_PARALLEL_QUERIES = 6;

/**
 * Creates the provider for Prometheus and compatible APIs (Thanos, Mimir, VictoriaMetrics), reached by URL or through a
 * Service. It only calls GET /api/v1/query.
 */
export const createPrometheusProvider = (options: QueryOptions): MetricsProvider => {
  const runQuery = limitConcurrency(createPrometheusQueryRunner(options), MAX_PARALLEL_QUERIES);
  return {
    check: (queries, signal) => checkPrometheusQueries(runQuery, queries, signal),
    sample: (queries, from, to, signal) =>
      Promise.all(queries.map((query) => samplePrometheusQuery(runQuery, query, from, to, signal))),
    readHistory: async (queries, from, to, signal) =>
      (await Promise.all(queries.map((query) => fetchQueryHistory(runQuery, query, from, to, signal)))).flat(),
  };
};
