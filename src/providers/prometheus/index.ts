import type { MetricsProvider } from '../../ports/metrics-provider.ts';
import { bounded } from '../bounded.ts';
import { createQueryRunner, type QueryOptions } from './query.ts';
import { historyOf, sampleQuery } from './sample.ts';
import { checkQueries } from './validate.ts';

const PARALLEL_QUERIES = 6;

/** Prometheus and what speaks its query API (Thanos, Mimir, VictoriaMetrics), at a URL or behind a Service. Only GET /api/v1/query. */
export const createPrometheus = (options: QueryOptions): MetricsProvider => {
  const run = bounded(createQueryRunner(options), PARALLEL_QUERIES);
  return {
    check: (queries, signal) => checkQueries(run, queries, signal),
    sample: (queries, from, to, signal) =>
      Promise.all(queries.map((query) => sampleQuery(run, query, from, to, signal))),
    history: async (queries, from, to, signal) =>
      (await Promise.all(queries.map((query) => historyOf(run, query, from, to, signal)))).flat(),
  };
};
