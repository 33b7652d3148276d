// Finds `min` and `max` thresholds that no version could pass, or that none could fail.

import { hasRelativeThreshold, type MeasuredSpec, type StableCheck } from '../../base/model/metric-spec.ts';
import { IMPLAUSIBLE_LATENCY_SECONDS } from '../../base/model/query-gate.ts';
import { evaluateConstantExpression } from '../../base/promql/arithmetic.ts';
import {
  type CounterRatio,
  getOutcomeThatRaisesRatio,
  getRatioOrPercentScale,
  parseCounterRatio,
} from '../../base/promql/counter-ratios.ts';
import { type Expression, isBinaryOperation, isFunctionCall, parsePromql } from '../../base/promql/expression.ts';
import { roundOffFloatError } from '../../base/util/sums.ts';
import { findUnitByName } from '../hints/numbers.ts';
import { quoteUserValue } from '../text/words.ts';
import { inferQueryScale } from './query-scale.ts';

type ThresholdedQuery = Pick<
  MeasuredSpec,
  'query' | 'min' | 'max' | 'maxIncrease' | 'maxDecrease' | 'unit' | 'onNoData' | 'thresholdsWithUnits'
>;

export interface UnreachableThreshold {
  readonly key: 'min' | 'max';
  readonly message: string;
  /**
   * True if the threshold is certainly wrong, given the query's arithmetic. Otherwise the mistake is only suspected,
   * for example from metric names or status codes, and is reported as a warning.
   */
  readonly isCertain: boolean;
  /** The condition on stable's query result that would confirm the suspected mistake. */
  readonly confirmedBy?: StableCheck['when'];
}

/** Detects thresholds that no version could pass, or that none could fail. */
export const findUnreachableThreshold = (metric: ThresholdedQuery): UnreachableThreshold | null => {
  const expression = parsePromql(metric.query);
  if (expression === null) return null;
  const ratio = parseCounterRatio(expression);
  const ratioProblem = ratio === null ? null : checkRatioThresholds(metric, ratio);
  return (
    ratioProblem ??
    checkComparisonDropsHealthyValues(metric, stripAndUnlessFromQuery(expression)) ??
    checkMillisecondThresholdOnSecondsQuery(metric, expression)
  );
};

const checkRatioThresholds = (metric: ThresholdedQuery, ratio: CounterRatio): UnreachableThreshold | null => {
  if (ratio.isConstant) {
    const message =
      'The query divides a value by itself, so its result is constant. Filter only the numerator by status, such as `code!~"5.."`';
    return { key: metric.min === null ? 'max' : 'min', message, isCertain: true };
  }
  const fullScale = getRatioOrPercentScale(ratio);
  if (fullScale === null) return checkThresholdAgainstValueRange(metric, ratio);
  if (fullScale === 1)
    return checkPercentThresholdOnRatioQuery(metric) ?? checkSwappedMinAndMax(metric, ratio, fullScale);
  return (
    checkThresholdAgainstValueRange(metric, ratio) ??
    checkSwappedMinAndMax(metric, ratio, fullScale) ??
    checkRatioThresholdOnPercentQuery(metric, ratio)
  );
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
  { min, unit, thresholdsWithUnits }: ThresholdedQuery,
  ratio: CounterRatio,
): UnreachableThreshold | null => {
  const isExplicit = thresholdsWithUnits?.min !== undefined || findUnitByName(unit)?.name === 'percent';
  if (getOutcomeThatRaisesRatio(ratio) !== 'successes' || min === null || min <= 0 || min >= 1 || isExplicit)
    return null;
  const message = `The query returns a percentage, so \`min: ${min}\` would accept a 99% error rate. Use \`min: ${roundOffFloatError(min * 100)}\`, or set \`unit: percent\` to keep the threshold`;
  return { key: 'min', message, isCertain: false, confirmedBy: { above: min * 100, upTo: null } };
};

/**
 * Detects a threshold such as `max: 5` on a query that returns a ratio from 0 to 1. The mistake is common because
 * Flagger's built-in queries return percentages.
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
  // If the query returns a percentage from 0 to 100, an unreachable threshold is only a warning. Users may set `max:
  // 100` on purpose, to report a value that never fails the canary.
  return { key, message, isCertain: getRatioOrPercentScale(ratio) === null };
};

/** Returns the left operand of `A and B` or `A unless B`, because the result only has values from `A`. */
const stripAndUnlessFromQuery = (expression: Expression): Expression => {
  const [left] = expression.args;
  return left !== undefined && isBinaryOperation(expression, 'and', 'unless')
    ? stripAndUnlessFromQuery(left)
    : expression;
};

const FLIPPED_COMPARISONS: Readonly<Record<string, string>> = { '>': '<', '>=': '<=', '<': '>', '<=': '>=' };

/**
 * Detects an alert-style query whose comparison filters out all healthy values, so that a healthy version would have no
 * data.
 */
const checkComparisonDropsHealthyValues = (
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
  // The query `errors >= 0` with `max: 0` is not a mistake. Its comparison keeps the healthy value 0, so a healthy
  // version still has data.
  if (letsLimitThrough && comparedValue === 0) return null;
  const message = `The comparison with ${comparedValue} filters out healthy values, so a healthy version has no data. Remove it from the query and rely on \`${key}\``;
  return { key, message, isCertain: !letsLimitThrough };
};

const checkMillisecondThresholdOnSecondsQuery = (
  { query, min, max, unit, thresholdsWithUnits }: ThresholdedQuery,
  expression: Expression,
): UnreachableThreshold | null => {
  const [key, limit] = max === null ? (['min', min] as const) : (['max', max] as const);
  if (limit === null || limit < 1 || inferQueryScale(query, 'time')?.fullScaleValue !== 1) return null;
  const seconds = roundOffFloatError(limit / 1000);
  if (
    findUnitByName(unit)?.name === 'milliseconds' &&
    (thresholdsWithUnits?.[key] === undefined || unit === 'milliseconds')
  ) {
    const message = `The query appears to return seconds, but \`unit\` is ${quoteUserValue(unit ?? '')}. Use \`${key}: ${seconds}\` with \`unit: s\`, or multiply the query by 1000`;
    return { key, message, isCertain: false, confirmedBy: { above: 0, upTo: seconds } };
  }
  const hasNoUnit = unit === null && thresholdsWithUnits === undefined && key === 'max';
  if (!hasNoUnit || !isFunctionCall(expression, 'histogram_quantile') || limit < IMPLAUSIBLE_LATENCY_SECONDS)
    return null;
  const message = `The query returns seconds. For ${limit} ms, use \`max: ${seconds}\`. Otherwise set \`unit: s\``;
  return { key, message, isCertain: false };
};
