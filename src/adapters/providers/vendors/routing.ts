import { collectFindings } from '../../../base/findings/finding.ts';
import { formatMetricLocation } from '../../../base/model/metric-label.ts';
import type { BoundQuery, Sample } from '../../../base/model/sample.ts';
import type { MetricsProvider } from '../../../base/ports/metrics-provider.ts';
import { toErrorSampleWithoutRetry } from './samples.ts';

/**
 * A placeholder provider that reports an error for every query. It is used when a job resumes a rollout without the
 * provider's inputs.
 */
const createMissingInputsProvider = (inputs: string): MetricsProvider => {
  const problem = { code: 'metrics-unreachable', message: `this run is missing ${inputs}` } as const;
  const returnErrors = async (queries: readonly BoundQuery[]): Promise<readonly Sample[]> =>
    queries.map((query) => toErrorSampleWithoutRetry(query, problem));
  return {
    check: async (queries) => ({
      findings: collectFindings((report) => {
        for (const query of queries)
          report('metrics-provider-missing', { where: formatMetricLocation(query.metric), ...problem });
      }),
      scrapeIntervalMs: null,
      minPollIntervalMs: 5_000,
    }),
    sample: returnErrors,
    readHistory: returnErrors,
  };
};

/** Sends queries for a metrics vendor, such as Datadog, only to that vendor. All other queries go to `fallback`. */
export const routeQueriesToVendor = (
  fallback: MetricsProvider | null,
  vendor: MetricsProvider | null,
): MetricsProvider | null => {
  if (fallback === null && vendor === null) return null;
  const fallbackProvider = fallback ?? createMissingInputsProvider('`prometheus` or `scrape`');
  const vendorProvider = vendor ?? createMissingInputsProvider('`store`');
  const splitQueries = (queries: readonly BoundQuery[]): readonly [readonly BoundQuery[], readonly BoundQuery[]] => [
    queries.filter((query) => query.provider === undefined),
    queries.filter((query) => query.provider !== undefined),
  ];
  const createDispatcher =
    (method: 'sample' | 'readHistory'): MetricsProvider['sample'] =>
    async (queries, ...args) => {
      const [fallbackQueries, vendorQueries] = splitQueries(queries);
      if (vendorQueries.length === 0) return fallbackProvider[method](fallbackQueries, ...args);
      return (
        await Promise.all([
          fallbackQueries.length === 0 ? [] : fallbackProvider[method](fallbackQueries, ...args),
          vendorProvider[method](vendorQueries, ...args),
        ])
      ).flat();
    };
  return {
    ...fallbackProvider,
    sample: createDispatcher('sample'),
    readHistory: createDispatcher('readHistory'),
    check: async (queries, signal) => {
      const [fallbackQueries, vendorQueries] = splitQueries(queries);
      if (vendorQueries.length === 0) return fallbackProvider.check(fallbackQueries, signal);
      if (fallbackQueries.length === 0) return vendorProvider.check(vendorQueries, signal);
      // The scrape and poll intervals in the result come from Prometheus or the pod scraper. The metrics vendor's
      // intervals are not needed here, because each of its metrics stores its own timings.
      const [fallbackCheck, vendorCheck] = await Promise.all([
        fallbackProvider.check(fallbackQueries, signal),
        vendorProvider.check(vendorQueries, signal),
      ]);
      return { ...fallbackCheck, findings: [...fallbackCheck.findings, ...vendorCheck.findings] };
    },
  };
};
