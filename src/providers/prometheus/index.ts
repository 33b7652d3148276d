import type { MetricsProvider } from '../../ports/metrics-provider.ts';
import { bounded } from '../bounded.ts';
import { type AskOptions, createAsk } from './query.ts';
import { historyOf, sampleQuery } from './sample.ts';
import { checkQueries } from './validate.ts';

const PARALLEL_QUERIES = 6;

/** Prometheus and what speaks its query API (Thanos, Mimir, VictoriaMetrics), at a URL or behind a Service. Only GET /api/v1/query. */
export const createPrometheus = (options: AskOptions): MetricsProvider => {
  const ask = bounded(createAsk(options), PARALLEL_QUERIES);
  return {
    check: (queries, signal) => checkQueries(ask, queries, signal),
    sample: (queries, from, to, signal) =>
      Promise.all(queries.map((query) => sampleQuery(ask, query, from, to, signal))),
    history: async (queries, from, to, signal) =>
      (await Promise.all(queries.map((query) => historyOf(ask, query, from, to, signal)))).flat(),
  };
};
