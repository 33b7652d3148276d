import { roundOffFloatError } from '../util/sums.ts';
import { evaluateConstantExpression, toLinearForm, toUnguardedLinearForm } from './arithmetic.ts';
import { type Expression, isBinaryOperation, isFunctionCall, type SelectorExpression } from './expression.ts';
import { listMatchersMissingFromSelector } from './matcher.ts';
import { COUNTER_FUNCTIONS } from './ranges.ts';
import { classifyStatusMatcher, type ResponseOutcome } from './statuses.ts';

/**
 * A query that provably divides a subset of a counter's series by all of them, such as an error rate. Thresholds are
 * rejected on this proof, so it cannot use `recogniseQuery`, which goes by names and ignores a guard's value.
 */
export interface CounterRatio {
  /** The query's value when the numerator selects no requests, and when it selects all of them. */
  readonly valueRange: readonly [none: number, all: number];
  /** Whether the numerator counts successes or failures, as guessed from its status code matchers. */
  readonly numeratorOutcome: ResponseOutcome | null;
  /** True if the numerator and denominator select the same series. */
  readonly isConstant: boolean;
}

/**
 * Recognises a counter ratio `a / b` with any constant arithmetic around it, such as `100 * a / b` or `(1 - a / b) *
 * 100`. Returns null for any other expression.
 */
export const parseCounterRatio = (expression: Expression | null): CounterRatio | null => {
  if (expression === null) return null;
  const { offset, factor, operand } = toLinearForm(expression);
  const ratio = isBinaryOperation(operand, '/') ? parseCounterDivision(operand) : parseRatioWithNoDataGuard(operand);
  if (ratio === null) return null;
  const [valueForNone, valueForAll] = ratio.valueRange;
  return {
    ...ratio,
    valueRange: [roundOffFloatError(offset + factor * valueForNone), roundOffFloatError(offset + factor * valueForAll)],
  };
};

/** Like `parseCounterRatio`, but also recognises the `max`, `min` or `avg` of ratios, such as that of the worst pod. */
export const parseAggregatedRatio = (expression: Expression | null): CounterRatio | null => {
  const plain = parseCounterRatio(expression);
  if (expression === null || plain !== null) return plain;
  const { offset, factor, operand } = toUnguardedLinearForm(expression);
  const inner = isFunctionCall(operand, 'max', 'min', 'avg') ? parseCounterRatio(operand.args[0] ?? null) : null;
  if (inner === null) return null;
  const [none, all] = inner.valueRange;
  return { ...inner, valueRange: [offset + factor * none, offset + factor * all] };
};

/** Returns 1 if the query is a ratio from 0 to 1, or 100 if it is a percentage. Returns null for any other range. */
export const getRatioOrPercentScale = ({ valueRange }: CounterRatio): 1 | 100 | null => {
  const maxValue = Math.max(...valueRange);
  return Math.min(...valueRange) === 0 && (maxValue === 1 || maxValue === 100) ? maxValue : null;
};

/** Returns whether the query's value rises with successes or with failures, or null if that is unknown. */
export const getOutcomeThatRaisesRatio = ({
  valueRange: [valueForNone, valueForAll],
  numeratorOutcome,
}: CounterRatio): ResponseOutcome | null => {
  if (numeratorOutcome === null || valueForAll > valueForNone) return numeratorOutcome;
  return numeratorOutcome === 'failures' ? 'successes' : 'failures';
};

/**
 * Recognises the PromQL guards `x > 0` (against no traffic) and `x or vector(N)` (against missing data). The returned
 * `value` is N, or null for `x > 0`.
 */
const parseNoDataGuard = (
  expression: Expression,
): { readonly operand: Expression; readonly value: number | null } | null => {
  const [operand, right] = expression.args;
  const number = evaluateConstantExpression(right);
  if (expression.kind !== 'binary' || expression.isBool || operand === undefined || number === null) return null;
  if (expression.operator === 'or') return { operand, value: number };
  return expression.operator === '>' && number === 0 ? { operand, value: null } : null;
};

const parseRatioWithNoDataGuard = (expression: Expression): CounterRatio | null => {
  const guard = parseNoDataGuard(expression);
  const ratio = parseCounterRatio(guard?.operand ?? null);
  if (ratio === null || guard?.value == null) return ratio;
  return Math.min(...ratio.valueRange) <= guard.value && guard.value <= Math.max(...ratio.valueRange) ? ratio : null;
};

interface CounterTerm {
  readonly factor: number;
  readonly selector: SelectorExpression;
  /** The functions and the range that wrap the selector, outermost first. */
  readonly wrappers: readonly Expression[];
}

/**
 * Recognises one side of a counter ratio: the sum, rate or increase of one selector, optionally multiplied by a
 * constant. The expression may have an `or vector(N)` fallback if N is listed in `defaults`.
 */
const parseCounterTerm = (expression: Expression | undefined, defaults: readonly number[]): CounterTerm | null => {
  if (expression === undefined) return null;
  const { offset, factor, operand } = toLinearForm(expression);
  if (offset !== 0) return null;
  if (operand.kind === 'selector') return { factor, selector: operand, wrappers: [] };
  const guard = parseNoDataGuard(operand);
  const isGuard = guard !== null && (guard.value === null || defaults.includes(guard.value));
  const isCounting =
    isFunctionCall(operand, 'sum', ...COUNTER_FUNCTIONS) || (operand.kind === 'range' && operand.duration !== null);
  const inner = isGuard || isCounting ? parseCounterTerm(operand.args[0], defaults) : null;
  return (
    inner && {
      ...inner,
      factor: factor * inner.factor,
      wrappers: isGuard ? inner.wrappers : [operand, ...inner.wrappers],
    }
  );
};

/**
 * Builds a key from a counter's metric, functions and range. Numerator and denominator must have the same key, because
 * with different ranges their ratio could exceed 1.
 */
const buildCounterSignature = ({ wrappers, selector }: CounterTerm): string =>
  JSON.stringify([
    selector.metric,
    wrappers.map((part) =>
      part.kind === 'call'
        ? [part.name, part.grouping?.isExcluding, part.grouping?.labels.toSorted()]
        : part.kind === 'range' && part.duration,
    ),
  ]);

const parseCounterDivision = ({ args }: Expression): CounterRatio | null => {
  const [numerator, denominator] = [parseCounterTerm(args[0], [0]), parseCounterTerm(args[1], [0, 1])];
  if (
    numerator === null ||
    denominator === null ||
    numerator.selector.metric === null ||
    buildCounterSignature(numerator) !== buildCounterSignature(denominator)
  )
    return null;
  if (listMatchersMissingFromSelector(denominator.selector.matchers, numerator.selector).length > 0) return null;
  const numeratorMatchers = listMatchersMissingFromSelector(numerator.selector.matchers, denominator.selector);
  const [outcome = null, ...otherOutcomes] = new Set(
    numeratorMatchers.flatMap((matcher) => classifyStatusMatcher(matcher) ?? []),
  );
  const numeratorOutcome = otherOutcomes.length === 0 ? outcome : null;
  return {
    valueRange: [0, numerator.factor / denominator.factor],
    numeratorOutcome,
    isConstant: numeratorMatchers.length === 0,
  };
};
