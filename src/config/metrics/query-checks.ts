// Finds valid queries that cannot detect a bad version. A mistake that the expression itself proves is an error. A
// suspected mistake is a warning, and becomes an error only if stable's data confirms it.

import type { RuleId } from '../../findings/catalog/index.ts';
import { findPlaceholders } from '../../model/placeholders.ts';
import { type ConfiguredMetric, hasRelativeThreshold, type MeasuredSpec, type StableCheck } from '../../model/spec.ts';
import { evaluateConstantExpression, roundOffFloatError } from '../../promql/arithmetic.ts';
import {
  type Expression,
  isBinaryOperation,
  isFunctionCall,
  listExpressionSelectors,
  listSubexpressions,
  parsePromql,
  type SelectorExpression,
} from '../../promql/expression.ts';
import type { LabelMatcher } from '../../promql/matcher.ts';
import { suggestRegexMatcher } from '../../promql/statuses.ts';
import { findUnitByName } from '../hints/numbers.ts';
import type { ConfigReporter, ReportWarning } from '../text/tree.ts';
import { quoteUserValue } from '../text/words.ts';
import {
  type CounterRatio,
  getOutcomeThatRaisesRatio,
  getRatioFullScale,
  parseCounterRatio,
} from './counter-ratios.ts';
import type { MetricFields } from './metric-fields.ts';
import { inferQueryScale } from './query-scale.ts';
import { hasPerVersionPlaceholder, parseSelectorMetricName } from './syntax.ts';

type ThresholdedQuery = Pick<
  MeasuredSpec,
  'query' | 'min' | 'max' | 'maxIncrease' | 'maxDecrease' | 'unit' | 'onNoData' | 'written'
>;

interface UnreachableThreshold {
  readonly key: 'min' | 'max';
  readonly message: string;
  /**
   * True if the query itself proves that the threshold is wrong. Otherwise the mistake is inferred from metric names or
   * status codes, and is only a warning.
   */
  readonly isCertain: boolean;
  /** The condition on stable's query result that would confirm the suspected mistake. */
  readonly confirmedBy?: StableCheck['when'];
}

/** Detects thresholds that no version could pass, or that none could fail. */
const findUnreachableThreshold = (metric: ThresholdedQuery): UnreachableThreshold | null => {
  const expression = parsePromql(metric.query);
  if (expression === null) return null;
  const ratio = parseCounterRatio(expression);
  const ratioProblem = ratio === null ? null : checkRatioThresholds(metric, ratio);
  return (
    ratioProblem ??
    checkFilteringComparison(metric, stripSetOperatorFilters(expression)) ??
    checkMillisecondThresholdOnSecondsQuery(metric, expression)
  );
};

const checkRatioThresholds = (metric: ThresholdedQuery, ratio: CounterRatio): UnreachableThreshold | null => {
  const selfDivision = checkSelfDivision(metric, ratio);
  if (selfDivision !== null) return selfDivision;
  const fullScale = getRatioFullScale(ratio);
  if (fullScale === null) return checkThresholdAgainstValueRange(metric, ratio);
  if (fullScale === 1)
    return checkPercentThresholdOnRatioQuery(metric) ?? checkSwappedMinAndMax(metric, ratio, fullScale);
  return (
    checkThresholdAgainstValueRange(metric, ratio) ??
    checkSwappedMinAndMax(metric, ratio, fullScale) ??
    checkRatioThresholdOnPercentQuery(metric, ratio)
  );
};

const checkSelfDivision = (
  { min }: ThresholdedQuery,
  { isConstant, keptLabel }: CounterRatio,
): UnreachableThreshold | null => {
  if (!isConstant && keptLabel === null) return null;
  let advice = 'Filter only the numerator by status, such as `code!~"5.."`';
  if (keptLabel !== null) advice = `Remove ${quoteUserValue(keptLabel)} from both \`by (…)\` clauses`;
  if (keptLabel === 'le') advice += ", and divide by the histogram's `_count`";
  const message = `The query divides a value by itself, so its result is constant. ${advice}`;
  return { key: min === null ? 'max' : 'min', message, isCertain: true };
};

const checkSwappedMinAndMax = (
  { min, max }: ThresholdedQuery,
  ratio: CounterRatio,
  fullScale: number,
): UnreachableThreshold | null => {
  const measuredOutcome = getOutcomeThatRaisesRatio(ratio);
  if (measuredOutcome === 'successes' && min === null && max !== null && max < fullScale) {
    const message = `The query appears to return a success rate, so a healthy version would fail \`max: ${max}\`. Use \`min: ${max}\``;
    return { key: 'max', message, isCertain: false, confirmedBy: { above: Math.max(max, fullScale / 2), upTo: null } };
  }
  if (measuredOutcome !== 'failures' || max !== null || min === null || min <= 0 || min > fullScale) return null;
  const message = `The query appears to return an error rate, so a healthy version would fail \`min: ${min}\`. Use \`max: ${roundOffFloatError(Math.min(min, fullScale - min))}\``;
  return { key: 'min', message, isCertain: false, confirmedBy: { above: -1, upTo: Math.min(min, fullScale) / 2 } };
};

const checkRatioThresholdOnPercentQuery = (
  { min, unit, written }: ThresholdedQuery,
  ratio: CounterRatio,
): UnreachableThreshold | null => {
  const isExplicit = written?.min !== undefined || findUnitByName(unit)?.name === 'percent';
  if (getOutcomeThatRaisesRatio(ratio) !== 'successes' || min === null || min <= 0 || min >= 1 || isExplicit)
    return null;
  const message = `The query returns a percentage, so \`min: ${min}\` would accept a 99% error rate. Use \`min: ${roundOffFloatError(min * 100)}\`, or set \`unit: percent\` to keep the threshold`;
  return { key: 'min', message, isCertain: false, confirmedBy: { above: min * 100, upTo: null } };
};

/**
 * Detects a percentage threshold on a query that returns a ratio. `sum(rate(r{code=~"5.."}[1m])) / sum(rate(r[1m]))`
 * never exceeds 1, but Flagger's built-in queries return percentages.
 */
const checkPercentThresholdOnRatioQuery = (metric: ThresholdedQuery): UnreachableThreshold | null => {
  const { min, max } = metric;
  if (min !== null && min > 1) return buildPercentThresholdProblem('min', min);
  const hasOnlyMax = min === null && !hasRelativeThreshold(metric);
  if (hasOnlyMax && max !== null && max >= 1) return buildPercentThresholdProblem('max', max);
  return null;
};

const buildPercentThresholdProblem = (key: 'min' | 'max', limit: number): UnreachableThreshold => {
  const effect = key === 'min' ? 'no version can pass' : 'no version can fail';
  const suggestion = limit < 100 ? `use \`${key}: ${roundOffFloatError(limit / 100)}\` or ` : '';
  const message = `The query returns a ratio from 0 to 1, so with \`${key}: ${limit}\` ${effect}. To fix it, ${suggestion}multiply the query by 100`;
  return { key, message, isCertain: true };
};

/**
 * Detects thresholds that the query's range of values always or never meets. For example, `1 - successes / all * 100`
 * ranges from -99 to 1.
 */
const checkThresholdAgainstValueRange = (
  metric: ThresholdedQuery,
  ratio: CounterRatio,
): UnreachableThreshold | null => {
  const { min, max } = metric;
  const { valueRange } = ratio;
  if (!valueRange.every(Number.isFinite) || (min ?? max) === null) return null;
  const [minValue, maxValue] = [Math.min(...valueRange), Math.max(...valueRange)];
  const [lower, upper] = [min ?? Number.NEGATIVE_INFINITY, max ?? Number.POSITIVE_INFINITY];
  const passesAlways = !hasRelativeThreshold(metric) && lower <= minValue && maxValue <= upper;
  if (!passesAlways && maxValue >= lower && minValue <= upper) return null;
  const key = max === null || maxValue < lower ? 'min' : 'max';
  const message = `The query returns values from ${minValue} to ${maxValue}, so with \`${key}: ${key === 'min' ? min : max}\` no version can ${passesAlways ? 'fail' : 'pass'}. Check the threshold and the parentheses. An error percentage is \`(1 - successes / all) * 100\``;
  // An unreachable threshold on a plain percentage is only a warning, because `max: 100` is a way to report a value
  // without gating on it.
  return { key, message, isCertain: getRatioFullScale(ratio) === null };
};

/** Returns the left operand of `A and B` or `A unless B`, because the result only has values from `A`. */
const stripSetOperatorFilters = (expression: Expression): Expression => {
  const [left] = expression.args;
  return left !== undefined && isBinaryOperation(expression, 'and', 'unless')
    ? stripSetOperatorFilters(left)
    : expression;
};

const FLIPPED_COMPARISONS: Readonly<Record<string, string>> = { '>': '<', '>=': '<=', '<': '>', '<=': '>=' };

/**
 * Detects an alert-style query whose comparison filters out all healthy values, so that a healthy version would have no
 * data.
 */
const checkFilteringComparison = (
  { min, max, onNoData }: ThresholdedQuery,
  expression: Expression,
): UnreachableThreshold | null => {
  if (onNoData === 'ignore' || expression.kind !== 'binary' || expression.isBool) return null;
  const [leftConstant = null, rightConstant = null] = expression.args.map(evaluateConstantExpression);
  const [operator, comparedValue] =
    rightConstant === null
      ? [FLIPPED_COMPARISONS[expression.operator], leftConstant]
      : [expression.operator, rightConstant];
  if (comparedValue === null) return null;
  const isAbove = (operator === '>' || operator === '>=') && max !== null && comparedValue >= max;
  const isBelow = (operator === '<' || operator === '<=') && min !== null && comparedValue <= min;
  if (!isAbove && !isBelow) return null;
  const [key, limit] = isAbove ? (['max', max] as const) : (['min', min] as const);
  const letsLimitThrough = comparedValue === limit && operator?.endsWith('=') === true;
  // `errors >= 0` with `max: 0` is valid, because the healthy value 0 still passes the comparison.
  if (letsLimitThrough && comparedValue === 0) return null;
  const message = `The comparison with ${comparedValue} filters out healthy values, so a healthy version has no data. Remove it from the query and rely on \`${key}\``;
  return { key, message, isCertain: !letsLimitThrough };
};

/**
 * A latency threshold of this many seconds was probably meant as milliseconds, which Flagger uses. Request histograms
 * rarely have such a large bucket.
 */
const IMPLAUSIBLE_LATENCY_SECONDS = 100;

const checkMillisecondThresholdOnSecondsQuery = (
  { query, min, max, unit, written }: ThresholdedQuery,
  expression: Expression,
): UnreachableThreshold | null => {
  const [key, limit] = max === null ? (['min', min] as const) : (['max', max] as const);
  if (limit === null || limit < 1 || inferQueryScale(query, 'time')?.factor !== 1) return null;
  const seconds = roundOffFloatError(limit / 1000);
  if (findUnitByName(unit)?.name === 'milliseconds' && (written?.[key] === undefined || unit === 'milliseconds')) {
    const message = `The query appears to return seconds, but \`unit\` is ${quoteUserValue(unit ?? '')}. Use \`${key}: ${seconds}\` with \`unit: s\`, or multiply the query by 1000`;
    return { key, message, isCertain: false, confirmedBy: { above: 0, upTo: seconds } };
  }
  const hasNoUnit = unit === null && written === undefined && key === 'max';
  if (!hasNoUnit || !isFunctionCall(expression, 'histogram_quantile') || limit < IMPLAUSIBLE_LATENCY_SECONDS)
    return null;
  const message = `The query returns seconds. For ${limit} ms, use \`max: ${seconds}\`. Otherwise set \`unit: s\``;
  return { key, message, isCertain: false };
};

export interface QuerySemanticProblem {
  readonly rule: RuleId;
  readonly message: string;
  /**
   * True if the query's syntax alone proves the mistake. Otherwise the query may be correct, and the finding is only a
   * warning.
   */
  readonly isCertain: boolean;
  /** A PromQL query for pre-flight to run. If it returns no series, the suspected mistake is confirmed. */
  readonly probeQuery?: string;
}

/** Finds likely mistakes in a valid query that would make every version look healthy, or return no data. */
const findQuerySemanticProblems = (query: string): readonly QuerySemanticProblem[] => {
  const expression = parsePromql(query);
  const parts = listSubexpressions(expression);
  const checkEachMatcher = (
    checkMatcher: (matcher: LabelMatcher, selector: SelectorExpression) => QuerySemanticProblem | null,
  ): readonly QuerySemanticProblem[] =>
    listExpressionSelectors(expression).flatMap((selector) =>
      selector.matchers.flatMap((matcher) => checkMatcher(matcher, selector) ?? []),
    );
  const problems = [...checkEachMatcher(checkUnexpandedVariable), ...checkEachMatcher(checkRegexUsedAsLiteral)];
  if (!parts.some((part) => isBinaryOperation(part, 'unless')))
    problems.push(...checkEachMatcher(checkFlaggerNameSuffix).slice(0, 1));
  problems.push(...parts.flatMap((part) => checkQuantileKeepsBucketLabel(part) ?? []));
  return [...new Map(problems.map((problem) => [problem.message, problem])).values()];
};

const buildMatcherProbeQuery = (
  { text, matches }: LabelMatcher,
  { metric }: SelectorExpression,
): Pick<QuerySemanticProblem, 'probeQuery'> =>
  metric === null || matches('') ? {} : { probeQuery: `count({__name__=${JSON.stringify(metric)}, ${text}})` };

/**
 * Matches a Grafana or shell variable such as `$namespace`. A `$` without braces later in a label value, as in
 * `/products/$id`, is an ordinary character.
 */
const UNEXPANDED_VARIABLE = /^\$\{?([A-Za-z_]\w*)|\$\{([A-Za-z_]\w*)\}/;
/**
 * Matches a variable in a regular expression. There, `$` anchors the end of the text, so a pattern with letters after
 * it can never match.
 */
const VARIABLE_IN_REGEX = /^[\w.*+/-]*\$\{?([A-Za-z_]\w*)[^|]*$/;

const checkUnexpandedVariable = (matcher: LabelMatcher, selector: SelectorExpression): QuerySemanticProblem | null => {
  const { operator, value } = matcher;
  const variableInRegex = operator === '=~' ? VARIABLE_IN_REGEX.exec(value)?.[1] : undefined;
  const name = variableInRegex ?? UNEXPANDED_VARIABLE.exec(value)?.slice(1).join('');
  if (name === undefined) return null;
  const advice = value.startsWith('/')
    ? 'To match a dollar sign in a regular expression, use `[$]`'
    : "Use `{{pods}}` for each version's pods, or `{{namespace}}`, `{{deployment}}` or `{{service}}`";
  const message = `The variable ${quoteUserValue(`$${name}`)} is not expanded. ${advice}`;
  return {
    rule: 'query-unexpanded-variable',
    message,
    isCertain: variableInRegex !== undefined,
    ...buildMatcherProbeQuery(matcher, selector),
  };
};

/**
 * Detects a `-primary` or `-canary` suffix after a placeholder. Patterns with `|` are skipped, because another
 * alternative may match. Flagger's queries name a version in this way: https://github.com/fluxcd/flagger/issues/739
 */
const checkFlaggerNameSuffix = (matcher: LabelMatcher, selector: SelectorExpression): QuerySemanticProblem | null => {
  const { operator, value } = matcher;
  const name = findPlaceholderWithVersionSuffix(value);
  if (name === null || operator.startsWith('!') || value.includes('|')) return null;
  const message = `${quoteUserValue(name)} matches neither version. The query runs once per version, and the placeholder expands to the full name. Remove the suffix, and compare with stable using \`max-increase\`, or \`requests\` and \`failures\``;
  return { rule: 'query-version-suffix', message, isCertain: false, ...buildMatcherProbeQuery(matcher, selector) };
};

/** Returns the first text such as `{{deployment}}-canary` in a label value, or null if there is none. */
const findPlaceholderWithVersionSuffix = (value: string): string | null => {
  for (const { name, from, to } of findPlaceholders(value)) {
    if (name !== 'deployment' && name !== 'service') continue;
    const suffix = /^-(?:primary|canary)\b/.exec(value.slice(to));
    if (suffix !== null) return value.slice(from, to) + suffix[0];
  }
  return null;
};

/**
 * Detects a regular expression that is compared as a literal string. Pre-flight makes this an error if stable's series
 * show that the label holds status codes.
 */
const checkRegexUsedAsLiteral = (matcher: LabelMatcher): QuerySemanticProblem | null => {
  const advice = suggestRegexMatcher(matcher);
  if (advice === null) return null;
  return {
    rule: 'query-regex-as-literal',
    message: `${quoteUserValue(matcher.text)} matches the literal string. For a regular expression, use ${quoteUserValue(advice)}`,
    isCertain: false,
  };
};

/**
 * The labels that hold a histogram's bucket boundary. VictoriaMetrics uses `vmrange` instead of `le`:
 * https://github.com/VictoriaMetrics/metrics/issues/44
 */
const BUCKET_LABELS = ['le', 'vmrange'];

/**
 * Detects an aggregation that drops the `le` label before `histogram_quantile`. Native histograms are skipped, because
 * they have no `_bucket` series and need no such label.
 */
const checkQuantileKeepsBucketLabel = (expression: Expression): QuerySemanticProblem | null => {
  const sum = isFunctionCall(expression, 'histogram_quantile') ? expression.args[1] : undefined;
  if (sum?.kind !== 'call' || !isFunctionCall(sum, 'sum', 'avg', 'max', 'min')) return null;
  if (!listExpressionSelectors(sum).some(({ metric }) => metric?.endsWith('_bucket'))) return null;
  const { grouping } = sum;
  if (grouping !== null && grouping.labels.some((label) => BUCKET_LABELS.includes(label)) !== grouping.isExcluding)
    return null;
  const message =
    'The aggregation drops the `le` label, so `histogram_quantile` returns no data. Use `sum by (le) (…)`';
  return { rule: 'quantile-without-le', message, isCertain: true };
};

/**
 * Matches labels that hold the name of a workload or its Service. The canary's series have a different value in these
 * labels.
 */
const WORKLOAD_NAME_LABEL =
  /^(?:app|k8s_app|app_kubernetes_io_(?:name|instance)|deployment|k8s_deployment_name|kubernetes_name|workload|service|job|destination_(?:app|workload|service|service_name))$/;

/**
 * Returns a label matcher that appears to select stable's series even when the canary is queried, or null if there is
 * none.
 */
const findStableOnlyMatcher = (query: string, deployment: string): string | null =>
  listDeploymentNameMatchers(query, deployment).find(
    ({ label, value, matches }) =>
      WORKLOAD_NAME_LABEL.test(label) &&
      !matches(`${deployment}-canary`) &&
      (matches(deployment) || (value.startsWith(`${deployment}.`) && value.includes('.svc'))),
  )?.text ?? null;

/**
 * Returns a `service_name` matcher that appears to select both versions together, or null. OpenTelemetry takes that
 * name from environment variables, which the canary shares with stable. Queries for the maximum or minimum are exempt,
 * because they still reveal a bad pod.
 */
const findMatcherForBothVersions = (query: string, deployment: string): string | null => {
  if (isFunctionCall(parsePromql(query) ?? undefined, 'max', 'min', 'topk', 'bottomk')) return null;
  const matchers = listDeploymentNameMatchers(query, deployment);
  return matchers.find(({ label, matches }) => label === 'service_name' && matches(deployment))?.text ?? null;
};

const listDeploymentNameMatchers = (query: string, deployment: string): readonly LabelMatcher[] => {
  if (hasPerVersionPlaceholder(query)) return [];
  return listExpressionSelectors(parsePromql(query))
    .flatMap(({ matchers }) => matchers)
    .filter(({ operator, value }) => !operator.startsWith('!') && value.includes(deployment) && !value.includes('|'));
};

/**
 * Only offsets of an hour or more are reported, because canary pods may run long enough to have data for shorter ones.
 */
const MIN_LONG_OFFSET_MS = 3_600_000;

/**
 * Finds an `offset` that makes a query read a version's pods at a time before they existed. Returns null if there is
 * none, or if the query uses `or` or `unless`, which may supply a fallback.
 */
const findOffsetOlderThanPods = (query: string): string | null => {
  const parts = listSubexpressions(parsePromql(query));
  if (parts.some((part) => isBinaryOperation(part, 'or', 'unless'))) return null;
  // The PromQL parser attaches `offset` to a whole binary expression, although it applies only to the last selector.
  const selectsByPods = (part: Expression): boolean =>
    findPlaceholders(listExpressionSelectors(part).at(-1)?.text ?? '').some(({ name }) => name === 'pods');
  for (const part of parts)
    if (part.kind === 'shift' && (part.ms ?? 0) >= MIN_LONG_OFFSET_MS && selectsByPods(part)) return part.text;
  return null;
};

/** Returns a metric's queries by their config key, such as `requests` or `query`. */
const getMetricQueries = (metric: ConfiguredMetric): Readonly<Record<string, string>> => {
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
  { placeOf }: MetricFields,
  reporter: ConfigReporter,
): ConfiguredMetric => {
  const warn: ReportWarning = (rule, message) => reporter.warn(rule, `Metric ${quoteUserValue(metric.name)}${message}`);
  const problems = findMetricProblems(metric);
  const isError = ({ isCertain }: MetricProblem): boolean => isCertain && !metric.dryRun;
  for (const { rule, key, message } of problems.filter(isError))
    reporter.reportIneffectiveGate(rule, placeOf(key), message);
  const warnings = new Map(problems.filter((problem) => !isError(problem)).map(({ rule, message }) => [message, rule]));
  for (const [message, rule] of warnings) warn(rule, `: ${message}`);
  // A query that does not select by version is only a warning. Direct scraping separates the versions anyway, and other
  // metrics may cover the canary.
  if (!Object.values(getMetricQueries(metric)).every(hasPerVersionPlaceholder))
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
  return checks.length === 0 ? metric : { ...metric, stableChecks: [...(metric.stableChecks ?? []), ...checks] };
};

const toCapitalisedSentence = (text: string): string => `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;

/** A condition that any value meets. If the query returns a value at all, its selector matches stable's series. */
const ANY_VALUE: StableCheck['when'] = { above: -Number.MAX_VALUE, upTo: null };

/**
 * Reports queries that cannot see the canary on its own. For example, `app="web"` finds no canary errors, because
 * canary pods have a different `app` value. If another metric selects by version, this is only a warning, because the
 * query is still a valid gate on the whole service.
 */
export const applyVersionSelectorChecks = (
  metrics: readonly ConfiguredMetric[],
  deployment: string | null,
  warn: ConfigReporter['warn'],
): readonly ConfiguredMetric[] => {
  const hasVersionAwareMetric = metrics.some(
    (metric) => !metric.dryRun && Object.values(getMetricQueries(metric)).every(hasPerVersionPlaceholder),
  );
  return metrics.map((metric) => {
    if (deployment === null || metric.kind !== 'measured' || metric.dryRun || metric.store !== undefined) return metric;
    const selectorProblem = findVersionSelectorProblem(metric.query, deployment);
    if (selectorProblem !== null)
      warn('query-selects-by-app-name', `Metric ${quoteUserValue(metric.name)} ${selectorProblem}`);
    const offset = metric.onNoData === 'ignore' ? null : findOffsetOlderThanPods(metric.query);
    if (offset !== null)
      warn(
        'query-offset-before-pods',
        `Metric ${quoteUserValue(metric.name)} has no data until the canary pods are older than ${quoteUserValue(offset)}. Compare with stable instead, using \`max-increase\`, or \`requests\` and \`failures\``,
      );
    if (selectorProblem === null || hasVersionAwareMetric) return metric;
    const message = `No metric selects by version, and this one ${selectorProblem}.`;
    const check: StableCheck = { when: ANY_VALUE, severity: 'error', message, advice: null };
    return { ...metric, stableChecks: [...(metric.stableChecks ?? []), check] };
  });
};

/** Explains why a query cannot see the canary on its own, in a text that follows the metric's name. */
const findVersionSelectorProblem = (query: string, deployment: string): string | null => {
  const stableOnlyMatcher = findStableOnlyMatcher(query, deployment);
  if (stableOnlyMatcher !== null)
    return `probably never matches the canary, because ${quoteUserValue(stableOnlyMatcher)} selects stable. Select by \`{{pods}}\``;
  const sharedMatcher = findMatcherForBothVersions(query, deployment);
  if (sharedMatcher !== null)
    return `probably cannot distinguish canary from stable, because ${quoteUserValue(sharedMatcher)} matches both. Select by \`{{pods}}\``;
  return null;
};
