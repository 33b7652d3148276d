import type { MetricsProvider } from '../../ports/metrics-provider.ts';
import { bounded } from '../bounded.ts';
import { createQueryRunner, type QueryOptions } from './query.ts';
import { historyOf, sampleQuery } from './sample.ts';
import { checkQueries } from './validate.ts';

const MAX_PARALLEL_QUERIES = 6;

/**
 * Creates the provider for Prometheus and compatible APIs (Thanos, Mimir, VictoriaMetrics), reached by URL or through a
 * Service. It only calls GET /api/v1/query.
 */
export const createPrometheus = (options: QueryOptions): MetricsProvider => {
  const runQuery = bounded(createQueryRunner(options), MAX_PARALLEL_QUERIES);
  return {
    check: (queries, signal) => checkQueries(runQuery, queries, signal),
    sample: (queries, from, to, signal) =>
      Promise.all(queries.map((query) => sampleQuery(runQuery, query, from, to, signal))),
    history: async (queries, from, to, signal) =>
      (await Promise.all(queries.map((query) => historyOf(runQuery, query, from, to, signal)))).flat(),
  };
};
