import type { RuleId } from '../../findings/catalog/index.ts';
import { createFinding, type Finding } from '../../findings/finding.ts';
import { getBucketStart, getLastCompleteBucketEnd } from '../../model/buckets.ts';
import type { BoundQuery, Sample } from '../../model/sample.ts';
import type { Clock } from '../../ports/clock.ts';
import type { MetricsProvider, ProviderCheckResult } from '../../ports/metrics-provider.ts';
import { formatQueryLocation } from '../../rules/metrics/message-format.ts';
import { formatDuration } from '../../util/format.ts';
import type { Ms } from '../../util/units.ts';
import { createErrorSample, createNoDataSample } from '../samples.ts';
import type { ProviderProblem, VendorRequestOptions } from './poll.ts';
import {
  accumulateBucketCounts,
  type CumulativeTotals,
  EMPTY_TOTALS,
  type PointsByRole,
  type PollTimeRange,
  pollVendorQueries,
  sumPointsByBucket,
  toCumulativeSeries,
  type VendorPoint,
  type VendorPollResult,
} from './poll.ts';

/** Each poll queries this many earlier buckets again, to pick up data that arrived late. */
const REQUERIED_BUCKETS = 10;
const PREFLIGHT_RANGE_MS: Ms = 15 * 60_000;

export type VendorProviderOptions = VendorRequestOptions & { readonly clock: Pick<Clock, 'now'> };

/** Wraps a vendor that returns counts per time bucket as a metrics provider with cumulative counters. */
export const createVendorProvider = (options: VendorProviderOptions): MetricsProvider => ({
  check: (queries, signal) => checkVendorQueries(options, queries, signal),
  sample: createVendorSampler(options),
  history: async (queries, from, to, signal) => {
    const { spec } = options;
    const span = { from: getLastCompleteBucketEnd(spec, from), to: getLastCompleteBucketEnd(spec, to) };
    const countedQueries = queries.filter(({ kind }) => kind === 'counted');
    if (span.from >= span.to) return countedQueries.map((query) => createNoDataSample(query, 'empty'));
    return (await pollVendorQueries(options, countedQueries, span, signal)).map(
      (result) => convertPollResultToSample(result, EMPTY_TOTALS, spec.bucketMs).sample,
    );
  },
});

const isQueryRejected = ({ answer }: VendorPollResult): boolean =>
  !answer.ok && answer.problem.code !== 'metrics-unreachable';

const checkVendorQueries = async (
  options: VendorProviderOptions,
  queries: readonly BoundQuery[],
  signal: AbortSignal,
): Promise<ProviderCheckResult> => {
  const { spec, clock } = options;
  const span = {
    from: getLastCompleteBucketEnd(spec, clock.now() - PREFLIGHT_RANGE_MS),
    to: getLastCompleteBucketEnd(spec, clock.now()),
  };
  const batchResults = await pollVendorQueries(options, queries, span, signal);
  const results: VendorPollResult[] = [];
  // One invalid query fails the whole batch, so each rejected query is retried alone.
  for (const result of batchResults)
    results.push(
      ...(isQueryRejected(result) && queries.length > 1
        ? await pollVendorQueries(options, [result.query], span, signal)
        : [result]),
    );
  const findings = results.flatMap((result) => checkVendorPollResult(options, result, span));
  const uniqueFindings = new Map(findings.map((finding) => [`${finding.where} ${finding.message}`, finding]));
  return { findings: [...uniqueFindings.values()], scrapeIntervalMs: null, paceMs: spec.bucketMs };
};

/** The key includes the namespace and Deployment, because `command: sweep` queries several rollouts. */
const getQueryCacheKey = ({ metric, arm, store }: BoundQuery): string =>
  JSON.stringify([metric, arm, store?.values.namespace, store?.values.deployment]);

/** True if the query requests the raw series behind a value, which only Prometheus supports. */
const isRawSeriesQuery = (query: BoundQuery): boolean =>
  query.kind === 'measured' && (query.counters ?? query.points) === true;

/**
 * Queries the vendor only once per bucket, however often the sampler is called, and backs off while it is rate limited.
 */
const createVendorSampler = (options: VendorProviderOptions): MetricsProvider['sample'] => {
  const { spec } = options;
  const cache = new Map<string, SampleWithTotals & { readonly askedFor: Ms }>();
  let backoff: (ProviderProblem & { readonly until: Ms }) | null = null;
  return async (queries, since, now, signal): Promise<readonly Sample[]> => {
    const activeBackoff = backoff;
    if (activeBackoff !== null && now < activeBackoff.until)
      return queries.map((query) => toErrorSampleWithoutRetry(query, activeBackoff));
    const to = getLastCompleteBucketEnd(spec, now);
    const dueQueries = queries.filter(
      (query) => !isRawSeriesQuery(query) && cache.get(getQueryCacheKey(query))?.askedFor !== to,
    );
    const totalEnds = dueQueries.map(
      (query) => cache.get(getQueryCacheKey(query))?.totals.until ?? getLastCompleteBucketEnd(spec, since),
    );
    const from = Math.min(to, ...totalEnds) - REQUERIED_BUCKETS * spec.bucketMs;
    const results = await pollVendorQueries(options, dueQueries, { from, to }, signal);
    for (const result of results) {
      const key = getQueryCacheKey(result.query);
      cache.set(key, {
        ...convertPollResultToSample(result, cache.get(key)?.totals ?? EMPTY_TOTALS, spec.bucketMs),
        askedFor: to,
      });
      if (!result.answer.ok && result.answer.problem.retryAfterMs !== null)
        backoff = { ...result.answer.problem, until: now + result.answer.problem.retryAfterMs };
    }
    return queries.map(
      (query) =>
        (isRawSeriesQuery(query) ? undefined : cache.get(getQueryCacheKey(query))?.sample) ??
        createNoDataSample(query, 'empty'),
    );
  };
};

type Warning = readonly [rule: RuleId, message: string, advice: string];

/** Real traffic does not rise in this many consecutive buckets by chance, so such counts are probably cumulative. */
const MIN_RISING_BUCKETS = 10;
/** If the median bucket has this many requests, an empty latest bucket indicates delayed data rather than chance. */
const MIN_BUSY_BUCKET_REQUESTS = 20;

/** Builds the pre-flight findings for one vendor query, from stable's recent data. */
const checkVendorPollResult = (
  { vendor, spec }: VendorRequestOptions,
  result: VendorPollResult,
  span: PollTimeRange,
): readonly Finding[] => {
  const { query, answer } = result;
  const where = formatQueryLocation(query);
  if (!answer.ok) {
    const { code, message } = answer.problem;
    const [rule, advice] = selectRuleAndAdvice(code, vendor.title);
    return [
      createFinding(rule, rule === 'metrics-provider-unreachable' ? 'store' : where, `${message}.`, advice, { code }),
    ];
  }
  const { sample } = convertPollResultToSample(result, EMPTY_TOTALS, spec.bucketMs);
  if (sample.kind === 'no-data' && sample.why === 'several')
    return [
      createFinding(
        'query-several-series',
        where,
        'The query returns several series for stable instead of one.',
        'Aggregate them into one series.',
      ),
    ];
  if (sample.kind === 'no-data') {
    const time = `the ${formatDuration(span.to - span.from)} ending ${formatDuration(spec.delayMs)} ago`;
    const key = query.kind === 'measured' ? 'query' : 'requests';
    return [
      createFinding(
        'query-no-data',
        where,
        `${vendor.title} has no \`${key}\` data for stable in ${time}.`,
        `Check the names in the query, and that stable had traffic in that period${vendor.emptyHint ? `. ${vendor.emptyHint}` : ''}.`,
      ),
    ];
  }
  const warnings = query.kind === 'measured' ? [] : detectSuspiciousCounts(answer.value, span, spec.bucketMs);
  return warnings.map(([rule, message, advice]) => createFinding(rule, where, message, advice));
};

const selectRuleAndAdvice = (code: Finding['code'], vendor: string): readonly [rule: RuleId, advice: string] => {
  if (code === 'metric-not-found')
    return [
      'query-no-data',
      'Check the metric name. If it only exists after the first failure, filter the request metric by status instead.',
    ];
  return code === 'metric-invalid'
    ? ['query-rejected', `Run the query in ${vendor}, with stable's values in place of the placeholders.`]
    : ['metrics-provider-unreachable', 'Check `store-url`, `store-settings`, and `store-headers` or `store-login`.'];
};

const detectSuspiciousCounts = (
  { requests, failures }: PointsByRole,
  { from, to }: PollTimeRange,
  bucketMs: Ms,
): readonly Warning[] => {
  const buckets = [...sumPointsByBucket(requests, bucketMs)].filter(([, sum]) => sum > 0).sort(([a], [b]) => a - b);
  const sums = buckets.map(([, sum]) => sum);
  const lagMs = to - bucketMs - (buckets.at(-1)?.[0] ?? 0);
  const warnings: Warning[] = [];
  if (!failures.some(({ value }) => value > 0))
    warnings.push([
      'counter-no-failures',
      `\`failures\` matched nothing for stable in ${formatDuration(to - from)}. Either nothing failed, or the query never matches and every release would pass.`,
      'Run the query in your metrics provider over a period with known failures.',
    ]);
  if (sums.length >= MIN_RISING_BUCKETS && sums.every((sum, index) => sum > (sums[index - 1] ?? 0)))
    warnings.push([
      'counter-running-total',
      '`requests` increased in every bucket, like a cumulative counter. The same requests would be counted repeatedly.',
      'Query the increase per bucket.',
    ]);
  if (2 * sums.filter((sum) => Math.abs(sum - Math.round(sum)) > 0.01).length > sums.length)
    warnings.push([
      'counter-fractions',
      '`requests` returns fractions, like a rate or an average. Canary analysis needs counts.',
      'Query the number of requests.',
    ]);
  if (lagMs > 0 && (sums.toSorted((a, b) => a - b)[Math.floor(sums.length / 2)] ?? 0) >= MIN_BUSY_BUCKET_REQUESTS)
    warnings.push([
      'metrics-provider-delay',
      `Stable's latest data lags ${formatDuration(lagMs)} more than \`delay\` allows, so steps will take longer than planned.`,
      'Increase `delay` in `store-settings` by that amount.',
    ]);
  return warnings;
};

/**
 * `retryAfterMs` is dropped, because the vendor's sampler backs off by itself and other providers should not wait with
 * it.
 */
export const toErrorSampleWithoutRetry = (
  query: BoundQuery,
  { code, message }: Pick<ProviderProblem, 'code' | 'message'>,
): Sample => createErrorSample(query, { code, message });

/** Returns the value of the latest non-empty bucket, timestamped at the bucket's end. */
const sampleLatestBucketValue = (query: BoundQuery, values: readonly VendorPoint[], bucketMs: Ms): Sample => {
  const { metric, arm } = query;
  const start = getBucketStart(
    { bucketMs },
    values.reduce((latest, { at }) => Math.max(latest, at), 0),
  );
  const [point, ...others] = values.filter(({ at }) => at >= start);
  if (point === undefined) return createNoDataSample(query, 'empty');
  if (others.length > 0) return createNoDataSample(query, 'several');
  return Number.isFinite(point.value)
    ? { metric, arm, kind: 'value', value: point.value, at: start + bucketMs }
    : createNoDataSample(query, 'nan');
};

/**
 * Cuts off both requests and failures before the first provisional failure count. A running total cannot be lowered
 * later, and requests without their failures would look like a pass.
 */
const dropProvisionalBuckets = (sides: PointsByRole, bucketMs: Ms): PointsByRole => {
  const starts = sides.failures.flatMap(({ at, isProvisional }) =>
    isProvisional ? getBucketStart({ bucketMs }, at) : [],
  );
  const end = Math.min(...starts);
  const isBefore = ({ at }: VendorPoint): boolean => at < end;
  return { ...sides, requests: sides.requests.filter(isBefore), failures: sides.failures.filter(isBefore) };
};

interface SampleWithTotals {
  readonly sample: Sample;
  readonly totals: CumulativeTotals;
}

/** Converts a poll result to a sample, and adds its counts to the previous running totals. */
const convertPollResultToSample = (
  { query, answer }: VendorPollResult,
  previousTotals: CumulativeTotals,
  bucketMs: Ms,
): SampleWithTotals => {
  if (!answer.ok) return { sample: toErrorSampleWithoutRetry(query, answer.problem), totals: previousTotals };
  if (query.kind === 'measured')
    return { sample: sampleLatestBucketValue(query, answer.value.values, bucketMs), totals: previousTotals };
  const totals = accumulateBucketCounts(previousTotals, dropProvisionalBuckets(answer.value, bucketMs), bucketMs);
  if (totals.requests.size === 0) return { sample: createNoDataSample(query, 'empty'), totals };
  const sides = { requests: toCumulativeSeries(totals.requests), failures: toCumulativeSeries(totals.failures) };
  return { sample: { metric: query.metric, arm: query.arm, kind: 'counters', ...sides }, totals };
};

/**
 * A placeholder provider that reports an error for every query. It is used when a job resumes a rollout without the
 * provider's inputs.
 */
const createMissingInputsProvider = (inputs: string): MetricsProvider => {
  const problem = { code: 'metrics-unreachable', message: `this job is missing ${inputs}` } as const;
  const returnErrors = async (queries: readonly BoundQuery[]): Promise<readonly Sample[]> =>
    queries.map((query) => toErrorSampleWithoutRetry(query, problem));
  return {
    check: async (queries) => ({
      findings: queries.map(({ metric }) =>
        createFinding('metrics-provider-missing', formatQueryLocation({ metric }), problem.message, null, {
          code: problem.code,
        }),
      ),
      scrapeIntervalMs: null,
      paceMs: 5_000,
    }),
    sample: returnErrors,
    history: returnErrors,
  };
};

/** Sends vendor queries only to the vendor, and all other queries to `fallback`. */
export const routeQueriesToVendor = (
  fallback: MetricsProvider | null,
  vendor: MetricsProvider | null,
): MetricsProvider | null => {
  if (fallback === null && vendor === null) return null;
  const [fallbackProvider, vendorProvider] = [
    fallback ?? createMissingInputsProvider('`prometheus` or `scrape`'),
    vendor ?? createMissingInputsProvider('`store`'),
  ];
  const splitQueries = (queries: readonly BoundQuery[]): readonly [readonly BoundQuery[], readonly BoundQuery[]] => [
    queries.filter((query) => query.store === undefined),
    queries.filter((query) => query.store !== undefined),
  ];
  const createDispatcher =
    (method: 'sample' | 'history'): MetricsProvider['sample'] =>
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
    history: createDispatcher('history'),
    check: async (queries, signal) => {
      const [fallbackQueries, vendorQueries] = splitQueries(queries);
      if (vendorQueries.length === 0) return fallbackProvider.check(fallbackQueries, signal);
      if (fallbackQueries.length === 0) return vendorProvider.check(vendorQueries, signal);
      // The plan's timings come from the non-vendor provider, because a vendor metric carries its own timings.
      const [fallbackCheck, vendorCheck] = await Promise.all([
        fallbackProvider.check(fallbackQueries, signal),
        vendorProvider.check(vendorQueries, signal),
      ]);
      return { ...fallbackCheck, findings: [...fallbackCheck.findings, ...vendorCheck.findings] };
    },
  };
};
