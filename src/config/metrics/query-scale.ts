// Infers the unit of a query's result from its arithmetic and its metric names, which by convention end in a unit:
// https://prometheus.io/docs/practices/naming/#base-units

import { evaluateConstantExpression, findFilteredOperand, toLinearForm } from '../../base/promql/arithmetic.ts';
import {
  type Expression,
  isBinaryOperation,
  isFunctionCall,
  listExpressionSelectors,
  listSubexpressions,
  parsePromql,
} from '../../base/promql/expression.ts';
import { roundOffFloatError } from '../../base/util/sums.ts';

export type UnitDimension = 'ratio' | 'time' | 'bytes' | 'cores';

export interface QueryScale {
  /** The value that the query returns for 100%, one second, one byte or one core. */
  readonly fullScaleValue: number;
  /** True if the query's unit is not certain, so that `fullScaleValue` is only the most common interpretation. */
  readonly isGuess: boolean;
}

/** Metric name suffixes that indicate a unit, each with its factor relative to the base unit. */
const FACTOR_BY_METRIC_SUFFIX: Readonly<Record<UnitDimension, readonly (readonly [RegExp, number])[]>> = {
  ratio: [
    [/_(?:percent|percentage|pct)(?:_sum|_max)?(?::|$)/, 100],
    [/_ratio(?:_sum|_max)?(?::|$)/, 1],
  ],
  time: [
    [/_seconds(?:_sum|_max|_by_\w+(?<!_count|_total|_bucket))?(?::|$)/, 1],
    [/_(?:milliseconds|ms)(?:_sum|_max)?(?::|$)/, 1000],
  ],
  bytes: [[/(?:_bytes(?:_total|_sum|_max)?|_memory_rss)(?::|$)/, 1]],
  cores: [[/cpu\w*_seconds_total(?::|$)/, 1]],
};

const SUPPORTED_FACTORS: Readonly<Record<UnitDimension, readonly number[]>> = {
  ratio: [1, 100],
  time: [1, 1000],
  bytes: [1],
  cores: [1],
};

/**
 * Infers the scale of a query's result, such as ratio or percent, or seconds or milliseconds. Returns null if it is
 * ambiguous.
 */
export const inferQueryScale = (query: string, dimension: UnitDimension): QueryScale | null => {
  const expression = parsePromql(query);
  if (expression === null) return toGuessedQueryScale(guessUnitFactorOfNonPromqlQuery(query, dimension));
  const computedFactor = computeUnitFactor(expression, dimension);
  const exactFactor = SUPPORTED_FACTORS[dimension].find(
    (factor) => computedFactor !== null && roundOffFloatError(computedFactor) === factor,
  );
  if (exactFactor !== undefined) return { fullScaleValue: exactFactor, isGuess: false };
  // If the query multiplies or divides by an integer from 2 to 9, that is not taken as a unit conversion. Such
  // constants appear in the mean of two values, or in an Apdex score.
  const nearbyFactor = SUPPORTED_FACTORS[dimension].find(
    (factor) => computedFactor !== null && isSmallIntegerMultiple(computedFactor / factor),
  );
  if (nearbyFactor !== undefined || dimension !== 'ratio') return toGuessedQueryScale(nearbyFactor ?? null);
  const isPowerOfTen = computedFactor !== null && Number.isInteger(roundOffFloatError(Math.log10(computedFactor)));
  if (isPowerOfTen) return null;
  return toGuessedQueryScale(guessRatioOrPercentFromDivision(expression));
};

const toGuessedQueryScale = (fullScaleValue: number | null): QueryScale | null =>
  fullScaleValue === null ? null : { fullScaleValue, isGuess: true };

const isSmallIntegerMultiple = (ratio: number): boolean =>
  [ratio, 1 / ratio]
    .map(roundOffFloatError)
    .some((multiple) => Number.isInteger(multiple) && multiple > 1 && multiple < 10);

/**
 * Guesses that a query with a division, such as `memory_bytes / 536870912`, returns a ratio, or a percentage if it also
 * multiplies by 100.
 */
const guessRatioOrPercentFromDivision = (expression: Expression): number | null => {
  const parts = listSubexpressions(expression);
  if (!parts.some((part) => isBinaryOperation(part, '/'))) return null;
  const multipliesBy100 = parts.some(
    (part) =>
      isBinaryOperation(part, '*') && part.args.some((argument) => evaluateConstantExpression(argument) === 100),
  );
  return multipliesBy100 ? 100 : 1;
};

/** PromQL functions whose result does not have the unit of their argument. */
const UNITLESS_FUNCTIONS = new Set([
  'count',
  'count_values',
  'group',
  'count_over_time',
  'present_over_time',
  'absent',
  'absent_over_time',
  'changes',
  'resets',
  'histogram_count',
  'stdvar',
  'stdvar_over_time',
  'sgn',
  'sqrt',
  'exp',
  'ln',
  'log2',
  'log10',
]);

/** Returns the operand whose unit is preserved by a function, range, offset or filtering comparison. */
const findUnitPreservingOperand = (expression: Expression): Expression | undefined => {
  if (expression.kind === 'binary') return findFilteredOperand(expression) ?? undefined;
  if (expression.kind === 'call' && UNITLESS_FUNCTIONS.has(expression.name)) return undefined;
  return expression.args.find(
    (argument) => argument.kind !== 'string' && evaluateConstantExpression(argument) === null,
  );
};

const inferUnitFactorFromMetricName = (metric: string | null | undefined, dimension: UnitDimension): number | null =>
  FACTOR_BY_METRIC_SUFFIX[dimension].find(([ending]) => ending.test(metric ?? ''))?.[1] ?? null;

const computeUnitFactor = (expression: Expression | undefined, dimension: UnitDimension): number | null => {
  if (expression === undefined) return null;
  const { factor, operand } = toLinearForm(expression);
  const innerFactor = computeUnitFactorWithoutOuterConstants(operand, dimension);
  return innerFactor === null ? null : innerFactor * Math.abs(factor);
};

const computeUnitFactorWithoutOuterConstants = (expression: Expression, dimension: UnitDimension): number | null => {
  if (expression.kind === 'selector') return inferUnitFactorFromMetricName(expression.metric, dimension);
  if (isFunctionCall(expression, 'histogram_quantile'))
    return inferUnitFactorFromMetricName(
      listExpressionSelectors(expression)[0]?.metric?.replace(/_bucket(?=:|$)/, ''),
      dimension,
    );
  if (isFunctionCall(expression, 'histogram_fraction')) return dimension === 'ratio' ? 1 : null;
  if (!isBinaryOperation(expression, '+', '-', '*', '/', 'or'))
    return computeUnitFactor(findUnitPreservingOperand(expression), dimension);
  const [left = null, right = null] = expression.args.map((argument) => computeUnitFactor(argument, dimension));
  const [leftMultiplier = 1, rightMultiplier = 1] = expression.args.map(computeConstantMultiplier);
  if (isBinaryOperation(expression, '/')) {
    if (dimension === 'ratio') return (left ?? leftMultiplier) / (right ?? rightMultiplier);
    return left === null || right !== null ? null : left / rightMultiplier;
  }
  if (left !== null && right !== null)
    return !isBinaryOperation(expression, '*') && roundOffFloatError(left / right) === 1 ? left : null;
  if (!isBinaryOperation(expression, '*')) return left ?? right;
  if (left !== null) return left * rightMultiplier;
  return right && right * leftMultiplier;
};

/**
 * Returns the product of the constants by which a PromQL expression multiplies its series, such as 100 for `100 * x`.
 * Units in metric names are ignored.
 */
const computeConstantMultiplier = (expression: Expression | undefined): number => {
  if (expression === undefined) return 1;
  const { factor, operand } = toLinearForm(expression);
  if (!isBinaryOperation(operand, '+', '-', '*', '/', 'or'))
    return Math.abs(factor) * computeConstantMultiplier(findUnitPreservingOperand(operand));
  const [left = 1, right = 1] = operand.args.map(computeConstantMultiplier);
  if (isBinaryOperation(operand, '*', '/'))
    return Math.abs(factor) * (isBinaryOperation(operand, '*') ? left * right : left / right);
  return Math.abs(factor) * Math.max(left, evaluateConstantExpression(operand.args[1]) === null ? right : 0);
};

const STRING_LITERALS = /"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'/g;
const QUERY_TOKENS = /[A-Za-z_]\w*|\d+(?:\.\d*)?(?:e[+-]?\d+)?|[*/]/gi;

/**
 * Guesses the unit factor from a query's metric names and numbers alone, because there is no parser for MetricsQL or
 * other providers' languages.
 */
const guessUnitFactorOfNonPromqlQuery = (query: string, dimension: UnitDimension): number | null => {
  const tokens: readonly string[] = query.replace(STRING_LITERALS, ' ').match(QUERY_TOKENS) ?? [];
  const multipliesBy = (number: number): boolean =>
    tokens.some((token, index) => Number(token) === number && [tokens[index - 1], tokens[index + 1]].includes('*'));
  const dividesBy = (number: number): boolean =>
    tokens.some((token, index) => Number(token) === number && tokens[index - 1] === '/');
  if (dimension === 'ratio') {
    if (!tokens.includes('/')) return null;
    return multipliesBy(100) ? 100 : 1;
  }
  const names = (query.match(QUERY_TOKENS) ?? []).map((token) => token.replace(/_bucket$/, ''));
  const [factorFromName, ...otherFactors] = new Set(
    names.flatMap((name) => inferUnitFactorFromMetricName(name, dimension) ?? []),
  );
  if (factorFromName === undefined || otherFactors.length > 0) return null;
  if (dimension !== 'time') return tokens.includes('*') || tokens.includes('/') ? null : factorFromName;
  const factor = (factorFromName * (multipliesBy(1000) ? 1000 : 1)) / (dividesBy(1000) ? 1000 : 1);
  return SUPPORTED_FACTORS.time.includes(factor) ? factor : null;
};
