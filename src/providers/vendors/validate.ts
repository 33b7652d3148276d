import type { RuleId } from '../../findings/catalog/index.ts';
import { type Finding, finding } from '../../findings/finding.ts';
import { whereOf } from '../../rules/metrics/shown.ts';
import { formatDuration } from '../../util/format.ts';
import type { Ms } from '../../util/units.ts';
import type { Polled, Sides, Span } from './poll.ts';
import { toSample } from './samples.ts';
import type { SendOptions } from './send.ts';
import { NO_TOTALS, sumsByBucket } from './totals.ts';

type Warning = readonly [rule: RuleId, message: string, advice: string];

/** Traffic does not rise so many times in a row by chance. */
const RISING_BUCKETS = 10;
/** With so many requests in a usual bucket, an empty one is no chance. */
const BUSY = 20;

/** What stable's last minutes say about one query. */
export const findingsOf = ({ vendor, spec }: SendOptions, polled: Polled, span: Span): readonly Finding[] => {
  const { query, answer } = polled;
  const where = whereOf(query);
  if (!answer.ok) {
    const { code, message } = answer.problem;
    const [rule, advice] = problemRule(code, vendor.title);
    return [finding(rule, rule === 'metrics-provider-unreachable' ? 'store' : where, `${message}.`, advice, { code })];
  }
  const { sample } = toSample(polled, NO_TOTALS, spec.bucketMs);
  if (sample.kind === 'no-data' && sample.why === 'several')
    return [
      finding(
        'query-several-series',
        where,
        'The query gives several series for stable where one number is needed.',
        'Aggregate them to one',
      ),
    ];
  if (sample.kind === 'no-data') {
    const time = `the ${formatDuration(span.to - span.from)} up to ${formatDuration(spec.delayMs)} ago`;
    const key = query.kind === 'measured' ? 'query' : 'requests';
    return [
      finding(
        'query-no-data',
        where,
        `${vendor.title} has nothing of stable for \`${key}\` in ${time}.`,
        `Check the names in the query, and that stable had requests then${vendor.emptyHint ? `. ${vendor.emptyHint}` : ''}`,
      ),
    ];
  }
  const warnings = query.kind === 'measured' ? [] : warningsOf(answer.value, span, spec.bucketMs);
  return warnings.map(([rule, message, advice]) => finding(rule, where, message, advice));
};

const problemRule = (code: Finding['code'], vendor: string): readonly [rule: RuleId, advice: string] => {
  if (code === 'metric-not-found')
    return [
      'query-no-data',
      'Check its name. If it only exists after the first failure, select the failures from the request metric by status',
    ];
  return code === 'metric-invalid'
    ? ['query-rejected', `Try the query in ${vendor}, with stable's names for the placeholders`]
    : ['metrics-provider-unreachable', 'Check `store-url`, `store-settings`, and `store-headers` or `store-login`'];
};

const warningsOf = ({ requests, failures }: Sides, { from, to }: Span, bucketMs: Ms): readonly Warning[] => {
  const buckets = [...sumsByBucket(requests, bucketMs)].filter(([, sum]) => sum > 0).sort(([a], [b]) => a - b);
  const sums = buckets.map(([, sum]) => sum);
  const behind = to - bucketMs - (buckets.at(-1)?.[0] ?? 0);
  const warnings: Warning[] = [];
  if (!failures.some(({ value }) => value > 0))
    warnings.push([
      'counter-no-failures',
      `\`failures\` found nothing of stable in ${formatDuration(to - from)}: either nothing failed, or it never finds anything, and then every release passes.`,
      'Try it in the store over a time in which requests failed',
    ]);
  if (sums.length >= RISING_BUCKETS && sums.every((sum, index) => sum > (sums[index - 1] ?? 0)))
    warnings.push([
      'counter-running-total',
      '`requests` rose from each bucket to the next, as a running total does: the same requests would count again and again.',
      'Ask for the increase within a bucket',
    ]);
  if (2 * sums.filter((sum) => Math.abs(sum - Math.round(sum)) > 0.01).length > sums.length)
    warnings.push([
      'counter-fractions',
      '`requests` gives fractions, as a rate or an average does: evidence needs counts.',
      'Ask for the number of requests',
    ]);
  if (behind > 0 && (sums.toSorted((a, b) => a - b)[Math.floor(sums.length / 2)] ?? 0) >= BUSY)
    warnings.push([
      'metrics-provider-delay',
      `The newest count of stable is ${formatDuration(behind)} older than \`delay\` allows for: steps will take longer than planned.`,
      'Raise `delay` in `store-settings` by as much',
    ]);
  return warnings;
};
