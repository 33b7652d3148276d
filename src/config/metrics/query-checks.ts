// Finds valid queries that cannot detect a bad version. A mistake that is certain from the query's text is an error. A
// suspected mistake is a warning, and becomes an error only if stable's data confirms it.

import type { RuleId } from '../../base/findings/catalog/index.ts';
import type { ConfiguredMetric, StableCheck } from '../../base/model/metric-spec.ts';
import { listExpressionSelectors, parsePromql } from '../../base/promql/expression.ts';
import type { ConfigReporter, ReportWarning } from '../text/reporter.ts';
import { quoteUserValue } from '../text/words.ts';
import type { MetricFields } from './metric-fields.ts';
import { findQuerySemanticProblems } from './query-mistakes.ts';
import { hasPerVersionPlaceholder, parseSelectorMetricName } from './syntax.ts';
import { findUnreachableThreshold, type UnreachableThreshold } from './unreachable-thresholds.ts';

/** Returns a metric's queries by their config key, such as `requests` or `query`. */
export const getMetricQueries = (metric: ConfiguredMetric): Readonly<Record<string, string>> => {
  switch (metric.kind) {
    case 'counted':
      return { requests: metric.requests, failures: metric.failures };
    case 'latency':
      return { histogram: metric.histogram };
    case 'measured':
      return { query: metric.query };
    case 'preset':
      return {};
  }
};

interface MetricProblem extends Omit<UnreachableThreshold, 'key'> {
  readonly rule: RuleId;
  readonly key: string;
}

const findMetricProblems = (metric: ConfiguredMetric): readonly MetricProblem[] => {
  const problems: MetricProblem[] = [];
  for (const [key, query] of Object.entries(getMetricQueries(metric)))
    for (const { probeQuery, ...problem } of findQuerySemanticProblems(query))
      problems.push({ ...problem, key, ...(probeQuery !== undefined && { confirmedBy: { isEmpty: probeQuery } }) });
  const threshold = metric.kind === 'measured' ? findUnreachableThreshold(metric) : null;
  if (threshold !== null) problems.push({ ...threshold, rule: 'threshold-unreachable' });
  return problems;
};

/**
 * Reports valid PromQL that could not detect a bad version. Returns the metric with the checks that pre-flight must run
 * against stable's data.
 */
export const applyQuerySanityChecks = (
  metric: ConfiguredMetric,
  { locateKey }: MetricFields,
  reporter: ConfigReporter,
): ConfiguredMetric => {
  const warn: ReportWarning = (rule, message) => reporter.warn(rule, `Metric ${quoteUserValue(metric.name)}${message}`);
  const problems = findMetricProblems(metric);
  const isError = ({ isCertain }: MetricProblem): boolean => isCertain && !metric.dryRun;
  for (const { rule, key, message } of problems.filter(isError))
    reporter.reportIneffectiveGate(rule, locateKey(key), message);
  const warnings = new Map(problems.filter((problem) => !isError(problem)).map(({ rule, message }) => [message, rule]));
  for (const [message, rule] of warnings) warn(rule, `: ${message}`);
  // Counters that are the same for both versions only cause a warning, because direct scraping of pods separates the
  // versions anyway. Such a `query` may be a gate on a shared value, which only pre-flight can tell.
  if (metric.kind !== 'measured' && !Object.values(getMetricQueries(metric)).every(hasPerVersionPlaceholder))
    warn(
      'query-same-for-both-versions',
      ' reads the same data for canary and stable. Select by `{{pods}}`, `{{deployment}}`, `{{service}}` or `{{arm}}`',
    );
  const series = metric.kind === 'latency' ? parseSelectorMetricName(metric.histogram) : null;
  if (series !== null && !series.endsWith('_bucket'))
    warn(
      'histogram-not-buckets',
      ` sets \`histogram\` to ${quoteUserValue(series)}, but the series of a classic histogram end in \`_bucket\``,
    );
  const [requestsSelector] = metric.kind === 'counted' ? listExpressionSelectors(parsePromql(metric.requests)) : [];
  if (
    requestsSelector?.metric?.endsWith('_bucket') === true &&
    !requestsSelector.matchers.some(({ label }) => label === 'le')
  )
    warn(
      'requests-counts-buckets',
      ` sets \`requests\` to ${quoteUserValue(requestsSelector.metric)}, which counts each request once per bucket. Use the histogram's \`_count\``,
    );
  if (metric.kind !== 'measured') return metric;
  const checks: StableCheck[] = [];
  for (const { message, isCertain, confirmedBy } of problems)
    if (!isCertain && confirmedBy !== undefined)
      checks.push({ when: confirmedBy, severity: 'error', message: toCapitalisedSentence(message), advice: null });
  return checks.length === 0
    ? metric
    : { ...metric, suspectedMistakes: [...(metric.suspectedMistakes ?? []), ...checks] };
};

const toCapitalisedSentence = (text: string): string => `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;
