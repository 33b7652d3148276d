import { hasVectorFallback } from '../../base/promql/scrape-targets.ts';
import { listQuerySelectors } from '../../base/promql/selectors.ts';
import { sumUnsummedRatios } from '../../base/promql/unsummed-ratios.ts';
import { isAlwaysWithin } from '../../base/promql/value-range.ts';
import { problem } from '../../base/util/units.ts';
import { formatBacktickList } from '../../config/text/words.ts';
import { Row } from '../row.ts';
import { convertRatioToErrorCounters } from './error-ratio.ts';
import {
  isRangeSensitiveQuery,
  isSingleSeriesQuery,
  isTrafficDependentTotal,
  listExpressionOperands,
  parseRootExpression,
} from './query-shape.ts';
import {
  buildDryRunConfig,
  COMPARED_WITH_STABLE_NOTE,
  formatPercentSetting,
  type MetricConversion,
  type MetricConversionContext,
  NARROWED_TO_CANARY_NOTE,
  SHARED_VALUE_NOTE,
  type ThresholdMetric,
  type ThresholdRange,
  validateConvertedMetric,
} from './threshold-metric.ts';
import {
  getSyntaxNodeText,
  mergeCanaryAndStableQueries,
  type QuerySyntaxNode,
  rewriteQueryWithVersionPlaceholders,
} from './version-selectors.ts';

/**
 * The condition `> 0` is converted to a minimum this small. Such a minimum only requires some traffic, so the canary
 * can meet it at any weight.
 */
const NEAR_ZERO_THRESHOLD = 1e-9;

const MINIMUM_ON_TOTAL_REASON =
  'it has a minimum on a total, which the canary cannot reach at its first weight. Use a ratio, or add the `query` with a `min` that suits the first weight';

type LimitedQuery = ThresholdRange & { readonly query: string };

/**
 * Wraps a query that returns several series in `min()` or `max()`, because a `query` metric must return one number. A
 * lower and an upper threshold need different functions, so each becomes a separate metric.
 */
const aggregateToSingleSeries = (query: string, { limits, series }: ThresholdMetric): readonly LimitedQuery[] => {
  const { min, max } = limits;
  const [maxAggregator, minAggregator] = series === 'any' ? ['min', 'max'] : ['max', 'min'];
  const metrics: LimitedQuery[] = [];
  if (min !== undefined) metrics.push({ query: `${minAggregator}(${query})`, min });
  if (max !== undefined) metrics.push({ query: `${maxAggregator}(${query})`, max });
  return metrics;
};

const restoreOriginalQueryRange = (query: string, range: string | undefined): string =>
  range !== undefined && isRangeSensitiveQuery(query) ? query.replaceAll('{{window}}', range) : query;

/** `ALERTS` has no series while no alert is active, which would count as missing data. */
const withZeroForNoAlerts = (query: string): string => {
  const [first, ...others] = new Set(listQuerySelectors(query).map(({ metric }) => metric));
  return first === 'ALERTS' && others.length === 0 && !hasVectorFallback(query) ? `${query} or vector(0)` : query;
};

const convertToQueryMetric = (sourceQuery: string, metric: ThresholdMetric): Row => {
  const { name, queryField, limits, timingConfig, queryWindow, series } = metric;
  const query = restoreOriginalQueryRange(sourceQuery, queryWindow);
  const isSingleSeries = isSingleSeriesQuery(query) || Object.keys(limits).length === 0;
  const metrics = (isSingleSeries ? [{ query, ...limits }] : aggregateToSingleSeries(query, metric)).map((keys) => ({
    name,
    language: 'promql',
    ...keys,
    query: withZeroForNoAlerts(keys.query),
    ...timingConfig,
    ...buildDryRunConfig(metric),
  }));
  if (isSingleSeries || series !== undefined) return Row.converted(queryField, '`query`', { metrics });
  const severalSeriesNote =
    'The query may return several series, and the controller read only one. Now every series must meet the threshold. Narrow the selector if you need only one.';
  return Row.changed(queryField, severalSeriesNote, { metrics });
};

const stripParentheses = (node: QuerySyntaxNode | null): QuerySyntaxNode | null =>
  node?.name === 'ParenExpr' ? stripParentheses(node.firstChild) : node;

/**
 * Converts a threshold on the ratio canary/stable to `max-decrease` and `max-increase`. Returns null for any other
 * query. A ratio of two totals is not converted either, because it changes with the canary weight.
 */
const convertCanaryToStableRatio = (metric: ThresholdMetric, { names }: MetricConversionContext): Row | null => {
  const { name, queryField, query, limits, timingConfig, queryWindow } = metric;
  const { min, max } = limits;
  const root = stripParentheses(parseRootExpression(query));
  if (names.switchesSelector === true || root?.name !== 'BinaryExpr' || root.getChild('Div') === null) return null;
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
      query: restoreOriginalQueryRange(mergedQuery.query, queryWindow),
      ...keys,
      ...timingConfig,
      ...buildDryRunConfig(metric),
    },
  ];
  return Row.changed(
    queryField,
    `The ratio of canary to stable is now ${formatBacktickList(Object.keys(keys))}, on one query for both versions.`,
    { metrics },
  );
};

export const convertPrometheusMetric = (
  metric: ThresholdMetric,
  conversionContext: MetricConversionContext,
): MetricConversion => {
  const { name, queryField, limits, series, appliesAfterFirstWeight } = metric;
  const ratioRow = convertCanaryToStableRatio(metric, conversionContext);
  if (ratioRow !== null) return validateConvertedMetric([ratioRow], conversionContext);
  const rewrittenQuery = rewriteQueryWithVersionPlaceholders(metric.query, conversionContext.names);
  if (!rewrittenQuery.ok) return rewrittenQuery;
  const { replacedLabels, includedStable, isShared } = rewrittenQuery.value;
  const query = sumUnsummedRatios(rewrittenQuery.value.query);
  if (
    !isShared &&
    (includedStable || appliesAfterFirstWeight === true) &&
    (limits.min ?? 0) > NEAR_ZERO_THRESHOLD &&
    isTrafficDependentTotal(query)
  )
    return problem(MINIMUM_ON_TOTAL_REASON);
  if (series === 'any' && Object.keys(limits).length > 1 && !isSingleSeriesQuery(query))
    return problem('it passes if any series is within a range. Rewrite the query to return one value');

  const rows: Row[] = [];
  const counterConfig = isShared ? null : convertRatioToErrorCounters(query, limits);
  if (counterConfig === null) {
    rows.push(convertToQueryMetric(query, metric));
  } else {
    const metrics = [{ name, language: 'promql', ...counterConfig, ...buildDryRunConfig(metric) }];
    const text = `Converted to \`requests\` and \`failures\`. ${COMPARED_WITH_STABLE_NOTE}`;
    rows.push(Row.changed(queryField, text, { metrics }));
  }
  if (replacedLabels.length > 0) {
    const text = `The query now selects each version by pod or workload instead of ${formatBacktickList(replacedLabels)}. The plan checks that your series have that label.`;
    rows.push(Row.changed(queryField, text));
  }
  if (query !== rewrittenQuery.value.query)
    rows.push(Row.changed(queryField, 'The ratio divided series by series. Both sides are now summed.'));
  if (includedStable) rows.push(Row.changed(queryField, isShared ? SHARED_VALUE_NOTE : NARROWED_TO_CANARY_NOTE));
  const conversion = validateConvertedMetric(rows, conversionContext);
  if (conversion.ok && !metric.isDryRun && isAlwaysWithin(query, limits.min ?? null, limits.max ?? null))
    return problem(
      'no value of its query can cross its threshold. Add it with a threshold that a bad canary would break',
    );
  return conversion;
};
