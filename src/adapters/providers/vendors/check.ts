// Runs the pre-flight checks of vendor queries against stable's recent data.

import type { RuleId } from '../../../base/findings/catalog/index.ts';
import type { Finding } from '../../../base/findings/finding.ts';
import { createFinding } from '../../../base/findings/finding.ts';
import { getLastCompleteBucketEnd } from '../../../base/model/buckets.ts';
import type { BoundQuery } from '../../../base/model/sample.ts';
import type { ProviderCheckResult } from '../../../base/ports/metrics-provider.ts';
import { formatDuration } from '../../../base/util/format.ts';
import type { Ms } from '../../../base/util/units.ts';
import { formatMetricFindingLocation } from '../../../preflight/rules/metrics/message-format.ts';
import type { PointsByRole, PollTimeRange, VendorPollResult } from './poll.ts';
import { pollVendorQueries } from './poll.ts';
import type { VendorProviderOptions, VendorRequestOptions } from './request.ts';
import { convertPollResultToSample } from './samples.ts';
import { EMPTY_TOTALS, sumPointsByBucket } from './totals.ts';

const PREFLIGHT_RANGE_MS: Ms = 15 * 60_000;

const isQueryRejected = ({ points }: VendorPollResult): boolean =>
  !points.ok && points.problem.code !== 'metrics-unreachable';

export const checkVendorQueries = async (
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
  for (const result of batchResults) {
    if (isQueryRejected(result) && queries.length > 1) {
      results.push(...(await pollVendorQueries(options, [result.query], span, signal)));
    } else {
      results.push(result);
    }
  }
  const findings = results.flatMap((result) => checkVendorPollResult(options, result, span));
  const uniqueFindings = new Map(findings.map((finding) => [`${finding.where} ${finding.message}`, finding]));
  return { findings: [...uniqueFindings.values()], scrapeIntervalMs: null, paceMs: spec.bucketMs };
};

type Warning = readonly [rule: RuleId, message: string, advice: string];

/**
 * If a request count rises in every time bucket, over at least this many buckets, the query probably returns a
 * cumulative counter. Real traffic does not rise that steadily by chance.
 */
const MIN_RISING_BUCKETS = 10;
/**
 * If a typical time bucket has at least this many requests, an empty latest bucket indicates delayed data rather than
 * chance.
 */
const MIN_BUSY_BUCKET_REQUESTS = 20;

/** Builds the pre-flight findings for one vendor query, from stable's recent data. */
const checkVendorPollResult = (
  { vendor, spec }: VendorRequestOptions,
  result: VendorPollResult,
  span: PollTimeRange,
): readonly Finding[] => {
  const { query, points } = result;
  const where = formatMetricFindingLocation(query);
  if (!points.ok) {
    const { code, message } = points.problem;
    const [rule, advice] = selectFindingForQueryError(code, vendor.title);
    return [
      createFinding(rule, {
        where: rule === 'metrics-provider-unreachable' ? 'store' : where,
        message: `${message}.`,
        advice,
        code,
      }),
    ];
  }
  const { sample } = convertPollResultToSample(result, EMPTY_TOTALS, spec.bucketMs);
  if (sample.kind === 'no-data' && sample.why === 'several')
    return [
      createFinding('query-several-series', {
        where,
        message: 'The query returns several series for stable instead of one.',
        advice: 'Aggregate them into one series.',
      }),
    ];
  if (sample.kind === 'no-data') {
    const time = `the ${formatDuration(span.to - span.from)} ending ${formatDuration(spec.delayMs)} ago`;
    const key = query.kind === 'measured' ? 'query' : 'requests';
    return [
      createFinding('query-no-data', {
        where,
        message: `${vendor.title} has no \`${key}\` data for stable in ${time}.`,
        advice: `Check the names in the query, and that stable had traffic in that period${vendor.emptyHint ? `. ${vendor.emptyHint}` : ''}.`,
      }),
    ];
  }
  const warnings = query.kind === 'measured' ? [] : detectImplausibleRequestCounts(points.value, span, spec.bucketMs);
  return warnings.map(([rule, message, advice]) => createFinding(rule, { where, message, advice }));
};

const selectFindingForQueryError = (code: Finding['code'], vendor: string): readonly [rule: RuleId, advice: string] => {
  if (code === 'metric-not-found')
    return [
      'query-no-data',
      'Check the metric name. If it only exists after the first failure, filter the request metric by status instead.',
    ];
  return code === 'metric-invalid'
    ? ['query-rejected', `Run the query in ${vendor}, with stable's values in place of the placeholders.`]
    : ['metrics-provider-unreachable', 'Check `store-url`, `store-settings`, and `store-headers` or `store-login`.'];
};

const detectImplausibleRequestCounts = (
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
