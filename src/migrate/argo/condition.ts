import { ok, problem, type Result } from '../../base/util/units.ts';
import type { ThresholdRange } from '../metrics/threshold-metric.ts';

// Parses the `successCondition` and `failureCondition` of Argo Rollouts metrics. Source: argo-rollouts 9f8d111,
// utils/evaluate/evaluate.go.

const RESULT_VALUE = String.raw`result(?:\[0\]|(?:\.\w+)+)?`;
const NUMBER = String.raw`-?\d*\.?\d+(?:e-?\d+)?`;
/** Matches the terms of a condition that only check whether there is data, such as `isNaN(result)`. */
const NO_DATA_GUARD_PATTERN = new RegExp(
  String.raw`^(?:(?:!|not)?is(?:NaN|Inf|Nil)\(${RESULT_VALUE}\)|len\(result\)[=!<>]+[01]|${RESULT_VALUE}[=!]=nil)$`,
);
const COMPARISON_PATTERN = new RegExp(`^(${RESULT_VALUE})([<>]=?|[=!]=)(${NUMBER})$`);
const REVERSED_COMPARISON_PATTERN = new RegExp(`^(${NUMBER})([<>])(=?)(${RESULT_VALUE})$`);
const NEGATED_OPERATORS: Readonly<Record<string, string>> = {
  '<': '>=',
  '<=': '>',
  '>': '<=',
  '>=': '<',
  '==': '!=',
  '!=': '==',
};

/** Removes whitespace, type conversions and `default()` calls from a condition. */
const normalizeArgoMetricCondition = (condition: string): string =>
  condition
    .replace(/\s(or|and)\s/g, (_, word: string) => (word === 'or' ? '||' : '&&'))
    .replace(/\s+/g, '')
    .replace(new RegExp(String.raw`default\((${RESULT_VALUE}),${NUMBER}\)`, 'g'), '$1')
    .replace(new RegExp(String.raw`(?:asFloat|asInt|float)\(["']?(${RESULT_VALUE}|${NUMBER})["']?\)`, 'g'), '$1')
    .replace(/^(?:all|any)\(result,\{?#([^#{}]+)\}?\)$/, 'result$1')
    .replace(/(?<![\w!])\(([^()|&]*)\)/g, '$1');

export interface MetricCondition {
  readonly limits: ThresholdRange;
  /** The path of the field under `result` that the condition compares, such as `.data.rate`. */
  readonly resultPath: string;
  readonly handlesNoData: boolean;
  /**
   * Whether all series or any one series must be within the limits. Unset if the Argo condition reads a single series.
   */
  readonly series?: 'all' | 'any';
}

/**
 * Returns the offset by which a threshold is shifted to express a strict comparison such as `< 0.5`. The offset is
 * negligible relative to the threshold, but still representable in 15 significant digits.
 */
const computeThresholdEpsilon = (threshold: number): number =>
  threshold === 0 ? 1e-9 : Math.max(Math.min(1e-9, Math.abs(threshold) * 1e-6), Math.abs(threshold) * 1e-13);

/**
 * `min` and `max` are inclusive, so the threshold of a strict comparison such as `< 0.5` is shifted slightly to exclude
 * that value.
 */
const convertComparisonToLimits = (operator: string, threshold: number): ThresholdRange | null => {
  const adjustThreshold = (direction: number): number => {
    if (operator.endsWith('=')) return threshold;
    return Number((threshold + direction * computeThresholdEpsilon(threshold)).toPrecision(15));
  };
  if (operator.startsWith('<')) return { max: adjustThreshold(-1) };
  if (operator.startsWith('>')) return { min: adjustThreshold(1) };
  return operator === '==' ? { min: threshold, max: threshold } : null;
};

/**
 * A failure condition inverts the quantifier, because failing if any series is bad equals succeeding if all series are
 * good.
 */
const parseSeriesQuantifier = (condition: string, isFailureCondition: boolean): Pick<MetricCondition, 'series'> => {
  const [, quantifier] = /^\s*(all|any)\s*\(/.exec(condition) ?? [];
  if (quantifier === undefined) return {};
  return { series: (quantifier === 'all') === isFailureCondition ? 'any' : 'all' };
};

/** True for a condition that succeeds only if the query returns no series, as for `ALERTS`. */
export const requiresEmptyResult = (condition: string, isFailureCondition: boolean): boolean =>
  (isFailureCondition ? /^len\(result\)(?:>0|!=0|>=1)$/ : /^len\(result\)(?:==0|<1|<=0)$/).test(
    normalizeArgoMetricCondition(condition),
  );

/** Parses a success or failure condition into the range in which a measurement succeeds. */
export const parseArgoCondition = (condition: string, isFailureCondition: boolean): Result<MetricCondition, string> => {
  const text = normalizeArgoMetricCondition(condition);
  const terms = text.split(/\|\||&&/);
  const comparisons = terms
    .filter((term) => !NO_DATA_GUARD_PATTERN.test(term))
    .map((term) =>
      COMPARISON_PATTERN.exec(
        term.replace(
          REVERSED_COMPARISON_PATTERN,
          (_, threshold, operator, equal, value) => `${value}${operator === '<' ? '>' : '<'}${equal}${threshold}`,
        ),
      ),
    );
  const limits = comparisons.map((comparison) => {
    const [, , operator = '', threshold] = comparison ?? [];
    return convertComparisonToLimits(
      isFailureCondition ? (NEGATED_OPERATORS[operator] ?? '') : operator,
      Number(threshold),
    );
  });
  const limitKeys = limits.flatMap((limit) => Object.keys(limit ?? {}));
  const [value, ...others] = new Set(comparisons.map((comparison) => comparison?.[1]));
  const isRange =
    limits.length === 1 ||
    (!text.includes(isFailureCondition ? '&&' : '||') && new Set(limitKeys).size === limitKeys.length);
  if (value === undefined || others.length > 0 || limits.includes(null) || !isRange)
    return problem('its condition is not a numeric range that `min` and `max` can express');
  const handlesNoData = terms.length > comparisons.length || condition.includes('default(');
  const resultPath = value.replace(/^result(?:\[0\])?/, '');
  return ok({
    limits: Object.assign({}, ...limits),
    resultPath,
    handlesNoData,
    ...parseSeriesQuantifier(condition, isFailureCondition),
  });
};
