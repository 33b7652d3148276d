import { getRootExpressionNode } from '../../config/metrics/syntax.ts';
import { formatBacktickList } from '../../config/text/words.ts';
import { listSyntaxNodes, parseTreeWithPlaceholders } from '../../promql/tree.ts';
import { ok, problem, type Result } from '../../util/units.ts';
import { validateGeneratedConfig } from '../print/check.ts';
import { mergeRowsIntoConfig } from '../print/merge-rows.ts';
import { isFieldSet, isFieldTrue, parseFiniteNumber, readFieldText, type SourceField } from '../read/field.ts';
import type { MigrationContext } from '../release.ts';
import {
  buildChangedRow,
  buildConvertedRow,
  buildManualStepRow,
  type ConfigValues,
  type ConversionRow,
  mapFieldToConfig,
  markRowAsRemark,
  toActionsExpression,
} from '../row.ts';
import {
  type CanaryIdentifiers,
  formatSourceLabelMatcher,
  getSyntaxNodeText,
  listLabelMatcherNodes,
  mergeCanaryAndStableQueries,
  parseLabelMatcherNode,
  type QuerySyntaxNode,
  rewriteQueryForEitherVersion,
  type SourceLabelMatcher,
} from './version-selectors.ts';

export type ThresholdRange = { readonly min?: number; readonly max?: number };

interface Counter {
  readonly metric: string;
  readonly matchers: readonly SourceLabelMatcher[];
  /** The functions and the range around the selector. Two counters form a ratio only if these are identical. */
  readonly wrapperText: string;
}

/**
 * An expression of the form `offset + scale × part / all`, where `part` and `all` are counters. A constant has neither
 * counter.
 */
interface RatioTerm {
  readonly offset: number;
  readonly scale: number;
  readonly part?: Counter;
  readonly all?: Counter;
}

const parseCounterRate = (node: QuerySyntaxNode, query: string): RatioTerm | null => {
  const call = node.getChild('FunctionCallBody')?.getChild('FunctionCall');
  const selector = call?.getChild('FunctionCallBody')?.getChild('MatrixSelector')?.getChild('VectorSelector');
  if (selector === null || selector === undefined) return null;
  const wrapperText = `${query.slice(node.from, selector.from)}${query.slice(selector.to, node.to)}`.replaceAll(
    ' ',
    '',
  );
  const metric = getSyntaxNodeText(selector.getChild('Identifier'), query);
  const isPlainSelector = metric !== '' && !selector.getChild('LabelMatchers')?.getChild('QuotedLabelMatcher');
  if (!isPlainSelector || !/^sum\((?:i?rate|increase)\(\[[^\]]+\]\)\)$/.test(wrapperText)) return null;
  const matchers = listLabelMatcherNodes(selector).map((matcherNode) => parseLabelMatcherNode(matcherNode, query));
  return { offset: 0, scale: 1, part: { metric, matchers, wrapperText } };
};

const scaleRatioTerm = (term: RatioTerm, factor: number): RatioTerm => ({
  ...term,
  offset: term.offset * factor,
  scale: term.scale * factor,
});

const combineRatioTerms = (left: RatioTerm, operator: string, right: RatioTerm): RatioTerm | null => {
  if (left.part !== undefined && right.part !== undefined) {
    const isRatio = operator === '/' && [left, right].every(({ offset, all }) => offset === 0 && all === undefined);
    return isRatio ? { offset: 0, scale: left.scale / right.scale, part: left.part, all: right.part } : null;
  }
  if (operator === '*')
    return left.part === undefined ? scaleRatioTerm(right, left.offset) : scaleRatioTerm(left, right.offset);
  if (operator === '-' && left.part === undefined)
    return { ...scaleRatioTerm(right, -1), offset: left.offset - right.offset };
  return null;
};

/** Matches a guard against missing data or zero traffic, such as `or vector(0)` or `> 0`. */
const NO_DATA_GUARD_PATTERN = /^(?:or(?:on\(\))?vector\([\d.]+\)|>0)$/i;

const parseRatioTerm = (node: QuerySyntaxNode | null, query: string): RatioTerm | null => {
  if (node === null) return null;
  if (node.name === 'ParenExpr') return parseRatioTerm(node.firstChild, query);
  if (node.name === 'AggregateExpr') return parseCounterRate(node, query);
  if (node.name === 'FunctionCall' && getSyntaxNodeText(node.firstChild, query) === 'scalar')
    return parseRatioTerm(node.lastChild?.firstChild ?? null, query);
  const number = parseFiniteNumber(getSyntaxNodeText(node, query));
  if (number !== null) return { offset: number, scale: 0 };
  const { firstChild: first, lastChild: last } = node;
  if (node.name !== 'BinaryExpr' || first === null || last === null) return null;
  const left = parseRatioTerm(first, query);
  if (NO_DATA_GUARD_PATTERN.test(query.slice(first.to, node.to).replaceAll(' ', ''))) return left;
  const right = parseRatioTerm(last, query);
  if (left === null || right === null) return null;
  return combineRatioTerms(left, query.slice(first.to, last.from).trim(), right);
};

const NEGATED_OPERATORS: Readonly<Record<string, string>> = { '=': '!=', '!=': '=', '=~': '!~', '!~': '=~' };

const formatSeriesSelector = (metric: string, matchers: readonly SourceLabelMatcher[]): string =>
  `${metric}{${[...new Set(matchers.map(formatSourceLabelMatcher))].join(', ')}}`;

export const formatPercentSetting = (percent: number): string => `${Number(percent.toFixed(6))}%`;

/**
 * True if the series counts each request once. Histogram buckets are cumulative, so they need one fixed `le`, and sums
 * of seconds or bytes do not count requests.
 */
const isRequestCounter = ({ metric, matchers }: Counter): boolean => {
  if (metric.endsWith('_bucket')) return matchers.some(({ label, operator }) => label === 'le' && operator === '=');
  return !/_(?:sum|(?:seconds|bytes)_total)$/.test(metric);
};

/**
 * Converts a threshold on an error or success ratio of one counter to `requests`, `failures` and `ceiling`. Returns
 * null for any other query.
 */
export const convertRatioToErrorCounters = (query: string, { min, max }: ThresholdRange): ConfigValues | null => {
  const term = parseRatioTerm(parseRootExpression(query), query);
  if (term?.part === undefined || term.all === undefined || !isRequestCounter(term.all)) return null;
  const { part, all, offset, scale } = term;
  const hasMatcher = ({ matchers }: Counter, matcher: SourceLabelMatcher): boolean =>
    matchers.map(formatSourceLabelMatcher).includes(formatSourceLabelMatcher(matcher));
  const [distinguishingMatcher, ...otherMatchers] = part.matchers.filter((matcher) => !hasMatcher(all, matcher));
  const isSubset =
    part.metric === all.metric &&
    part.wrapperText === all.wrapperText &&
    all.matchers.every((matcher) => hasMatcher(part, matcher));
  if (
    !isSubset ||
    distinguishingMatcher === undefined ||
    distinguishingMatcher.label === 'le' ||
    distinguishingMatcher.value.includes('{{')
  )
    return null;
  const ratioBounds = [min ?? -Infinity, max ?? Infinity].map((limit) => (limit - offset) / scale);
  const minRatio = Math.min(...ratioBounds);
  const maxRatio = Math.max(...ratioBounds);
  const buildCounterConfig = (failures: readonly SourceLabelMatcher[], ceiling: number): ConfigValues => ({
    requests: formatSeriesSelector(all.metric, all.matchers),
    failures: formatSeriesSelector(all.metric, failures),
    ceiling: formatPercentSetting(100 * ceiling),
  });
  // The direction of the threshold shows whether the numerator counts failures or successes.
  if (minRatio <= 0 && maxRatio > 0 && maxRatio < 1) return buildCounterConfig(part.matchers, maxRatio);
  if (!(maxRatio >= 1 && minRatio > 0 && minRatio < 1) || otherMatchers.length > 0) return null;
  return buildCounterConfig(
    [...all.matchers, { ...distinguishingMatcher, operator: NEGATED_OPERATORS[distinguishingMatcher.operator] ?? '' }],
    1 - minRatio,
  );
};

const parseRootExpression = (query: string): QuerySyntaxNode | null =>
  getRootExpressionNode(parseTreeWithPlaceholders(query).top);
const getFunctionName = (node: QuerySyntaxNode | null | undefined, query: string): string =>
  getSyntaxNodeText(node?.firstChild, query).toLowerCase();

const listExpressionOperands = (node: QuerySyntaxNode): readonly QuerySyntaxNode[] => {
  if (node.name === 'BinaryExpr') return [node.firstChild, node.lastChild].filter((operand) => operand !== null);
  if (node.name === 'ParenExpr' || node.name === 'UnaryExpr') return node.lastChild === null ? [] : [node.lastChild];
  return node.getChild('FunctionCallBody')?.getChildren('Expr') ?? [];
};

const isRangeVectorNode = ({ name }: QuerySyntaxNode): boolean => name === 'MatrixSelector' || name === 'SubqueryExpr';
const isNumberLiteralNode = ({ name }: QuerySyntaxNode): boolean => name === 'NumberDurationLiteral';

/**
 * True if the expression returns at most one series. `removedLabels` are the labels that an enclosing function removes.
 */
const isSingleSeriesExpression = (
  node: QuerySyntaxNode,
  query: string,
  removedLabels: readonly string[] = [],
): boolean => {
  const name = getFunctionName(node, query);
  if (isNumberLiteralNode(node) || node.name === 'StringLiteral') return true;
  if (node.name === 'FunctionCall' && name === 'scalar') return true;
  if (node.name === 'AggregateExpr') {
    const modifier = node.getChild('AggregateModifier');
    if (modifier === null) return !['topk', 'bottomk', 'count_values'].includes(name);
    const fixedLabels = listLabelMatcherNodes(node)
      .map((matcherNode) => parseLabelMatcherNode(matcherNode, query))
      .filter(({ operator }) => operator === '=')
      .map(({ label }) => label);
    const labels = modifier.getChild('GroupingLabels')?.getChildren('LabelName') ?? [];
    return (
      getFunctionName(modifier, query) === 'by' &&
      labels.every((label) => [...removedLabels, ...fixedLabels].includes(getSyntaxNodeText(label, query)))
    );
  }
  if (!['FunctionCall', 'BinaryExpr', 'ParenExpr', 'UnaryExpr'].includes(node.name)) return false;
  return listExpressionOperands(node).every((operand) =>
    isSingleSeriesExpression(operand, query, name === 'histogram_quantile' ? ['le'] : removedLabels),
  );
};

/** True if the query returns at most one series, however many pods there are. */
export const isSingleSeriesQuery = (query: string): boolean => {
  const root = parseRootExpression(query);
  // A range vector is left unchanged here, because metric validation reports it as an error.
  return root === null || isRangeVectorNode(root) || isSingleSeriesExpression(root, query);
};

/**
 * Returns the power by which the value grows with traffic or pod count. It is 1 for a sum, and 0 for an average or a
 * ratio of sums.
 */
const computeTrafficScalingExponent = (node: QuerySyntaxNode, query: string): number => {
  const name = getFunctionName(node, query);
  if (node.name === 'AggregateExpr' && (name === 'sum' || name === 'count')) return 1;
  if (node.name === 'FunctionCall' && name.startsWith('histogram_')) return name === 'histogram_count' ? 1 : 0;
  if (node.name === 'FunctionCall' && ['rate', 'irate', 'increase'].includes(name)) return 1;
  const exponents = listExpressionOperands(node).map((operand) => computeTrafficScalingExponent(operand, query));
  const isRatio = node.name === 'BinaryExpr' && node.getChild('Div') !== null;
  return isRatio ? (exponents[0] ?? 0) - (exponents[1] ?? 0) : Math.max(0, ...exponents);
};

/** True if the query's value is a total, which is lower for a version that gets less of the traffic. */
export const isTrafficDependentTotal = (query: string): boolean => {
  const root = parseRootExpression(query);
  return root !== null && computeTrafficScalingExponent(root, query) > 0;
};

/**
 * True if a longer range changes the scale of the query's value, as with `increase` or `max_over_time`. `rate` and
 * `irate` are per second, so they are unaffected.
 */
const isRangeSensitiveQuery = (query: string): boolean =>
  listSyntaxNodes(parseTreeWithPlaceholders(query).top)
    .filter(isRangeVectorNode)
    .some((range) => !['rate', 'irate'].includes(getFunctionName(range.parent?.parent, query)));

/** The report rows of a converted metric, or the reason why it cannot be converted. */
export type MetricConversion = Result<readonly ConversionRow[], string>;

/** A metric with one value that is checked against thresholds, as in Flagger and Argo Rollouts. */
export interface ThresholdMetric {
  readonly name: string;
  /** The source field that contains the query. */
  readonly field: SourceField;
  /** The query, with the controller's template variables substituted. */
  readonly query: string;
  readonly limits: ThresholdRange;
  /** The interval and the failure limit, which apply if the metric remains a `query` metric. */
  readonly pace: ConfigValues;
  readonly isDry: boolean;
  /** The range of the original query, such as `1m`, which the `{{window}}` placeholder has replaced. */
  readonly range?: string;
  /**
   * Shows whether all series or any one series must be within the limits. Unset if the controller reads a single
   * series.
   */
  readonly series?: 'all' | 'any';
  /** True if the controller applied the limits only after the canary's first weight. */
  readonly isLate?: boolean;
}

export interface MetricConversionContext {
  readonly world: MigrationContext;
  readonly names: CanaryIdentifiers;
}

export const COMPARED_WITH_STABLE_NOTE =
  'The canary is compared with stable, so it can be rolled back below your threshold, which is kept as `ceiling`.';

export const buildDryRunConfig = ({ isDry }: Pick<ThresholdMetric, 'isDry'>): ConfigValues =>
  isDry ? { 'dry-run': true } : {};

/** Each metric is validated separately, so that an invalid one does not discard the others. */
export const validateConvertedMetric = (
  rows: readonly ConversionRow[],
  { world, names }: MetricConversionContext,
): MetricConversion => {
  const { config, inputs } = mergeRowsIntoConfig(rows);
  const baseConfig = { deployment: names.deployment, prometheus: 'https://example.com' };
  const [issue] = validateGeneratedConfig({ ...baseConfig, ...config }, inputs, world.catalogue).issues;
  return issue === undefined ? ok(rows) : problem(issue.message);
};

export const NARROWED_TO_CANARY_NOTE =
  "The query measured stable or both versions. The threshold now applies to the canary alone, so check that it suits the canary's share of traffic.";

/** A minimum this small comes from `> 0`. It only requires some traffic, which holds at any weight. */
const NEAR_ZERO_THRESHOLD = 1e-9;

const MINIMUM_ON_TOTAL_REASON =
  'it has a minimum on a total, which the canary cannot reach at its first weight. Use a ratio, or add the `query` with a `min` that suits the first weight';

/**
 * A `query` must return one number, so several series are reduced with `min` or `max`. Each of the two thresholds
 * becomes a separate metric.
 */
const aggregateToSingleSeries = (query: string, { limits, series }: ThresholdMetric): readonly ConfigValues[] => {
  const { min, max } = limits;
  const [maxAggregator, minAggregator] = series === 'any' ? ['min', 'max'] : ['max', 'min'];
  const metrics: ConfigValues[] = [];
  if (min !== undefined) metrics.push({ query: `${minAggregator}(${query})`, min });
  if (max !== undefined) metrics.push({ query: `${maxAggregator}(${query})`, max });
  return metrics;
};

const withOriginalRangeIfNeeded = (query: string, range: string | undefined): string =>
  range !== undefined && isRangeSensitiveQuery(query) ? query.replaceAll('{{window}}', range) : query;

const convertToQueryMetric = (sourceQuery: string, metric: ThresholdMetric): ConversionRow => {
  const { name, field, limits, pace, range, series } = metric;
  const query = withOriginalRangeIfNeeded(sourceQuery, range);
  const isSingleSeries = isSingleSeriesQuery(query) || Object.keys(limits).length === 0;
  const metrics = (isSingleSeries ? [{ query, ...limits }] : aggregateToSingleSeries(query, metric)).map((keys) => ({
    name,
    language: 'promql',
    ...keys,
    ...pace,
    ...buildDryRunConfig(metric),
  }));
  if (isSingleSeries || series !== undefined) return buildConvertedRow(field, '`query`', { metrics });
  const severalSeriesNote =
    'The query may return several series, and the controller read only one. Now every series must meet the threshold. Narrow the selector if you need only one.';
  return buildChangedRow(field, severalSeriesNote, { metrics });
};

const stripParentheses = (node: QuerySyntaxNode | null): QuerySyntaxNode | null =>
  node?.name === 'ParenExpr' ? stripParentheses(node.firstChild) : node;

/**
 * Converts a threshold on `CANARY / STABLE` to `max-decrease` and `max-increase`. Returns null for any other query. A
 * ratio of totals depends on the weight, so it is left to the user.
 */
const convertCanaryToStableRatio = (
  metric: ThresholdMetric,
  { names }: MetricConversionContext,
): ConversionRow | null => {
  const { name, field, query, limits, pace, range } = metric;
  const { min, max } = limits;
  const root = stripParentheses(parseRootExpression(query));
  if (names.isSwitch === true || root?.name !== 'BinaryExpr' || root.getChild('Div') === null) return null;
  const [canary = '', stable = ''] = listExpressionOperands(root).map((operand) =>
    getSyntaxNodeText(stripParentheses(operand), query),
  );
  const mergedQuery = mergeCanaryAndStableQueries(canary, stable, names);
  if (mergedQuery === null || isTrafficDependentTotal(mergedQuery.query) || !isSingleSeriesQuery(mergedQuery.query))
    return null;
  if (min === undefined && max === undefined) return null;
  if (min !== undefined && (min <= 0 || min >= 1)) return null;
  if (max !== undefined && max <= 1) return null;
  const keys = {
    ...(min === undefined ? {} : { 'max-decrease': formatPercentSetting(100 * (1 - min)) }),
    ...(max === undefined ? {} : { 'max-increase': formatPercentSetting(100 * (max - 1)) }),
  };
  const metrics = [
    {
      name,
      language: 'promql',
      query: withOriginalRangeIfNeeded(mergedQuery.query, range),
      ...keys,
      ...pace,
      ...buildDryRunConfig(metric),
    },
  ];
  return buildChangedRow(
    field,
    `The ratio of canary to stable is now ${formatBacktickList(Object.keys(keys))}, on one query for both versions.`,
    { metrics },
  );
};

export const convertPrometheusMetric = (
  metric: ThresholdMetric,
  conversionContext: MetricConversionContext,
): MetricConversion => {
  const { name, field, limits, series, isLate } = metric;
  const ratioRow = convertCanaryToStableRatio(metric, conversionContext);
  if (ratioRow !== null) return validateConvertedMetric([ratioRow], conversionContext);
  const rewrittenQuery = rewriteQueryForEitherVersion(metric.query, conversionContext.names);
  if (!rewrittenQuery.ok) return rewrittenQuery;
  const { query, replaced, wasWider } = rewrittenQuery.value;
  if ((wasWider || isLate === true) && (limits.min ?? 0) > NEAR_ZERO_THRESHOLD && isTrafficDependentTotal(query))
    return problem(MINIMUM_ON_TOTAL_REASON);
  if (series === 'any' && Object.keys(limits).length > 1 && !isSingleSeriesQuery(query))
    return problem('it passes if any series is within a range. Rewrite the query to return one value');

  const rows: ConversionRow[] = [];
  const counterConfig = convertRatioToErrorCounters(query, limits);
  if (counterConfig === null) {
    rows.push(convertToQueryMetric(query, metric));
  } else {
    const metrics = [{ name, language: 'promql', ...counterConfig, ...buildDryRunConfig(metric) }];
    const text = `Converted to \`requests\` and \`failures\`. ${COMPARED_WITH_STABLE_NOTE}`;
    rows.push(buildChangedRow(field, text, { metrics }));
  }
  if (replaced.length > 0) {
    const text = `The query now selects each version by pod or workload instead of ${formatBacktickList(replaced)}. The plan checks that your series have that label.`;
    rows.push(buildChangedRow(field, text));
  }
  if (wasWider) rows.push(buildChangedRow(field, NARROWED_TO_CANARY_NOTE));
  return validateConvertedMetric(rows, conversionContext);
};

export const buildSkippedMetricRow = (field: SourceField, name: string, why: string): ConversionRow =>
  buildManualStepRow(field, `The metric \`${name}\` is not converted, because ${why}.`);

const IN_CLUSTER_URL_PATTERN =
  /^(https?):\/\/([a-z0-9-]+)\.([a-z0-9-]+)(\.svc(?:\.[a-z0-9.-]*)?)?(?::(\d+))?(\/[\w./:-]*)?$/;
/**
 * The last label distinguishes a Service host such as `prometheus.monitoring` from a public domain such as
 * `example.com`.
 */
const TOP_LEVEL_DOMAIN_PATTERN = /^(?:com|net|org|io|local|internal|cloud|[a-z]{2})$/;

/**
 * Converts an in-cluster URL to a `service://` address, and keeps a public URL unchanged. Returns null for a loopback
 * address, a host without a namespace, or a URL with credentials or parameters.
 */
export const toRunnerReachableUrl = (address: string): string | null => {
  const [, scheme, name, namespace = '', svc, port, path = ''] = IN_CLUSTER_URL_PATTERN.exec(address) ?? [];
  if (name === undefined || (svc === undefined && TOP_LEVEL_DOMAIN_PATTERN.test(namespace)))
    return /^https?:\/\/(?!127\.)[\w-]+(?:\.[\w-]+)+(?::\d+)?(?:\/[\w./:-]*)?$/.test(address) ? address : null;
  const service = scheme === 'https' ? `https:${name}:${port ?? 443}` : `${name}:${port ?? 80}`;
  return `service://${namespace}/${service}${path.replace(/\/$/, '')}`;
};

export const convertPrometheusAddress = (field: SourceField, address: string = readFieldText(field)): ConversionRow => {
  const prometheus = toRunnerReachableUrl(address);
  if (prometheus !== null) return mapFieldToConfig(field, { prometheus });
  const why = /[@?]/.test(address)
    ? 'The URL may contain credentials'
    : 'The sources do not show how a runner can reach Prometheus';
  const text = `${why}. Create the secret \`PROMETHEUS_URL\` with \`https://…\` or \`service://NAMESPACE/NAME:PORT\`.`;
  return { ...buildManualStepRow(field, text), inputs: { prometheus: toActionsExpression('secrets.PROMETHEUS_URL') } };
};

export const buildPrometheusHeadersRow = (field: SourceField): ConversionRow => ({
  ...buildManualStepRow(
    field,
    'Create the secret `PROMETHEUS_HEADERS` with one `Name: value` per line. The API server does not forward `Authorization`, so that header needs an `https://` URL that the runner can reach.',
  ),
  inputs: { 'prometheus-headers': toActionsExpression('secrets.PROMETHEUS_HEADERS') },
});

/** Converts the setting that disables TLS verification for Prometheus, which has no equivalent here. */
export const convertSkipTlsVerification = (field: SourceField): readonly ConversionRow[] => {
  if (!isFieldSet(field)) return [];
  if (!isFieldTrue(field)) return [buildConvertedRow(field, 'Disabled.')];
  return [buildManualStepRow(field, 'TLS certificates are always verified. Put a private CA in `prometheus-ca`.')];
};

/**
 * Adds `preset: auto` if no metric could be converted, so that a release does not lose its analysis. `address` is the
 * Prometheus URL to use if no row sets one.
 */
export const withFallbackPreset = (
  field: SourceField,
  rows: readonly ConversionRow[],
  address = '',
): readonly ConversionRow[] => {
  const { config, inputs } = mergeRowsIntoConfig(rows);
  if ('metrics' in config || 'checks' in config) return rows;
  const text =
    'No metrics could be converted. `preset: auto` is used instead, which analyses standard error rate and latency metrics.';
  const hasAddress = 'prometheus' in config || 'prometheus' in inputs;
  const fallbackRows = [buildManualStepRow(field, text, { metrics: [{ preset: 'auto' }] })];
  if (!hasAddress) fallbackRows.push(convertPrometheusAddress(field, address));
  return [...rows, ...fallbackRows.map(markRowAsRemark)];
};
