import { getLastCompleteBucketEnd } from '../../../base/model/buckets.ts';
import type { BoundQuery, Sample } from '../../../base/model/sample.ts';
import type { MetricsProvider } from '../../../base/ports/metrics-provider.ts';
import type { Ms } from '../../../base/util/units.ts';
import { createNoDataSample } from '../samples.ts';
import { checkVendorQueries } from './check.ts';
import { pollVendorQueries } from './poll.ts';
import type { ProviderProblem, VendorProviderOptions } from './request.ts';
import { convertPollResultToSample, type SampleWithTotals, toErrorSampleWithoutRetry } from './samples.ts';
import { EMPTY_TOTALS } from './totals.ts';

/** Each poll queries this many earlier time buckets again, to pick up data that arrived late. */
const REQUERIED_BUCKETS = 10;

/** Wraps a vendor that returns counts per time bucket as a metrics provider with cumulative counters. */
export const createVendorProvider = (options: VendorProviderOptions): MetricsProvider => ({
  check: (queries, signal) => checkVendorQueries(options, queries, signal),
  sample: createVendorSampler(options),
  readHistory: async (queries, from, to, signal) => {
    const { spec } = options;
    const span = { from: getLastCompleteBucketEnd(spec, from), to: getLastCompleteBucketEnd(spec, to) };
    const countedQueries = queries.filter(({ kind }) => kind === 'counted');
    if (span.from >= span.to) return countedQueries.map((query) => createNoDataSample(query, 'empty'));
    return (await pollVendorQueries(options, countedQueries, span, signal)).map(
      (result) => convertPollResultToSample(result, EMPTY_TOTALS, spec.bucketMs).sample,
    );
  },
});

/**
 * The query cache key includes the namespace and Deployment, because `command: sweep` queries several rollouts, whose
 * metrics may have the same name.
 */
const getQueryCacheKey = ({ metric, version, provider }: BoundQuery): string =>
  JSON.stringify([metric, version, provider?.values.namespace, provider?.values.deployment]);

/** True if the query requests the raw series behind a value, which only Prometheus supports. */
const isRawSeriesQuery = (query: BoundQuery): boolean =>
  query.kind === 'measured' && (query.readsRawCounters ?? query.readsScrapeTimes) === true;

/**
 * Creates a sampler that queries the metrics vendor only once per time bucket, however often it is called. It backs off
 * while it is rate limited.
 */
const createVendorSampler = (options: VendorProviderOptions): MetricsProvider['sample'] => {
  const { spec } = options;
  const cache = new Map<string, SampleWithTotals & { readonly queriedUntil: Ms }>();
  let backoff: (ProviderProblem & { readonly until: Ms }) | null = null;
  return async (queries, since, now, signal): Promise<readonly Sample[]> => {
    const activeBackoff = backoff;
    if (activeBackoff !== null && now < activeBackoff.until)
      return queries.map((query) => toErrorSampleWithoutRetry(query, activeBackoff));
    const to = getLastCompleteBucketEnd(spec, now);
    const dueQueries = queries.filter(
      (query) => !isRawSeriesQuery(query) && cache.get(getQueryCacheKey(query))?.queriedUntil !== to,
    );
    const totalEnds = dueQueries.map(
      (query) =>
        cache.get(getQueryCacheKey(query))?.totals.lastNonZeroBucketEnd ?? getLastCompleteBucketEnd(spec, since),
    );
    const from = Math.min(to, ...totalEnds) - REQUERIED_BUCKETS * spec.bucketMs;
    const results = await pollVendorQueries(options, dueQueries, { from, to }, signal);
    for (const result of results) {
      const key = getQueryCacheKey(result.query);
      cache.set(key, {
        ...convertPollResultToSample(result, cache.get(key)?.totals ?? EMPTY_TOTALS, spec.bucketMs),
        queriedUntil: to,
      });
      if (!result.points.ok && result.points.problem.retryAfterMs !== null)
        backoff = { ...result.points.problem, until: now + result.points.problem.retryAfterMs };
    }
    return queries.map((query) => {
      if (isRawSeriesQuery(query)) return createNoDataSample(query, 'empty');
      return cache.get(getQueryCacheKey(query))?.sample ?? createNoDataSample(query, 'empty');
    });
  };
};
