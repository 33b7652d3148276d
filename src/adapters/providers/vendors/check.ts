// Runs the pre-flight checks of vendor queries against stable's recent data.

import { collectFindings, type Finding, type ReportFinding } from '../../../base/findings/finding.ts';
import { getLastCompleteBucketEnd } from '../../../base/model/buckets.ts';
import { formatMetricLocation } from '../../../base/model/metric-label.ts';
import type { BoundQuery } from '../../../base/model/sample.ts';
import type { ProviderCheckResult } from '../../../base/ports/metrics-provider.ts';
import { formatDuration } from '../../../base/util/format.ts';
import type { Ms } from '../../../base/util/units.ts';
import { type PointsByRole, type PollTimeRange, pollVendorQueries, type VendorPollResult } from './poll.ts';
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
  const findings = collectFindings((report) => {
    for (const result of results) checkVendorPollResult(options, result, span, report);
  });
  const uniqueFindings = new Map(findings.map((finding) => [`${finding.where} ${finding.message}`, finding]));
  return { findings: [...uniqueFindings.values()], scrapeIntervalMs: null, minPollIntervalMs: spec.bucketMs };
};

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

/** Reports the pre-flight findings for one vendor query, from stable's recent data. */
const checkVendorPollResult = (
  { vendor, spec }: VendorRequestOptions,
  result: VendorPollResult,
  span: PollTimeRange,
  report: ReportFinding,
): void => {
  const { query, points } = result;
  const where = formatMetricLocation(query.metric);
  if (!points.ok) {
    reportQueryError(where, points.problem, vendor.title, report);
    return;
  }
  const { sample } = convertPollResultToSample(result, EMPTY_TOTALS, spec.bucketMs);
  if (sample.kind === 'no-data' && sample.why === 'several') {
    report('query-several-series', {
      where,
      message: 'The query returns several series for stable instead of one.',
      advice: 'Aggregate them into one series.',
    });
  } else if (sample.kind === 'no-data') {
    const time = `the ${formatDuration(span.to - span.from)} ending ${formatDuration(spec.delayMs)} ago`;
    const key = query.kind === 'measured' ? 'query' : 'requests';
    report('query-no-data', {
      where,
      message: `${vendor.title} has no \`${key}\` data for stable in ${time}.`,
      advice: `Check the names in the query, and that stable had traffic in that period${vendor.noDataHint ? `. ${vendor.noDataHint}` : ''}.`,
    });
  } else if (query.kind !== 'measured') {
    checkCountsArePlausible(where, points.value, span, spec.bucketMs, report);
  }
};

const reportQueryError = (
  where: string,
  problem: Pick<Finding, 'code' | 'message'>,
  vendor: string,
  report: ReportFinding,
): void => {
  const details = { where, message: `${problem.message}.`, code: problem.code };
  if (problem.code === 'metric-not-found') {
    const advice =
      'Check the metric name. If it only exists after the first failure, filter the request metric by status instead.';
    report('query-no-data', { ...details, advice });
  } else if (problem.code === 'metric-invalid') {
    const advice = `Run the query in ${vendor}, with stable's values in place of the placeholders.`;
    report('query-rejected', { ...details, advice });
  } else {
    const advice = 'Check `store-url`, `store-settings`, and `store-headers` or `store-login`.';
    report('metrics-provider-unreachable', { ...details, where: 'store', advice });
  }
};

const checkCountsArePlausible = (
  where: string,
  { requests, failures }: PointsByRole,
  { from, to }: PollTimeRange,
  bucketMs: Ms,
  report: ReportFinding,
): void => {
  const buckets = [...sumPointsByBucket(requests, bucketMs)].filter(([, sum]) => sum > 0).sort(([a], [b]) => a - b);
  const sums = buckets.map(([, sum]) => sum);
  const lagMs = to - bucketMs - (buckets.at(-1)?.[0] ?? 0);
  if (!failures.some(({ value }) => value > 0))
    report('counter-no-failures', {
      where,
      message: `\`failures\` matched nothing for stable in ${formatDuration(to - from)}. Either nothing failed, or the query never matches and every release would pass.`,
      advice: 'Run the query in your metrics provider over a period with known failures.',
    });
  if (sums.length >= MIN_RISING_BUCKETS && sums.every((sum, index) => sum > (sums[index - 1] ?? 0)))
    report('counter-running-total', {
      where,
      message:
        '`requests` increased in every bucket, like a cumulative counter. The same requests would be counted repeatedly.',
      advice: 'Query the increase per bucket.',
    });
  if (2 * sums.filter((sum) => Math.abs(sum - Math.round(sum)) > 0.01).length > sums.length)
    report('counter-fractions', {
      where,
      message: '`requests` returns fractions, like a rate or an average. Canary analysis needs counts.',
      advice: 'Query the number of requests.',
    });
  if (lagMs > 0 && (sums.toSorted((a, b) => a - b)[Math.floor(sums.length / 2)] ?? 0) >= MIN_BUSY_BUCKET_REQUESTS)
    report('metrics-provider-delay', {
      where,
      message: `Stable's latest data lags ${formatDuration(lagMs)} more than \`delay\` allows, so steps will take longer than planned.`,
      advice: 'Increase `delay` in `store-settings` by that amount.',
    });
};
