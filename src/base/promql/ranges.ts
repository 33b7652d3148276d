// Determines how far back a PromQL query reads, and how its value depends on the length of that range.
import { findPlaceholders } from '../model/placeholders.ts';
import { parseDuration } from '../util/duration.ts';
import type { Ms } from '../util/units.ts';
import { evaluateConstantExpression, findFilteredOperand, toLinearForm } from './arithmetic.ts';
import {
  type Expression,
  hasVersionPlaceholder,
  isBinaryOperation,
  isFunctionCall,
  listExpressionSelectors,
  listSubexpressions,
  type RangeExpression,
} from './expression.ts';
import {
  findSyntaxNodesByName,
  getSyntaxNodeSourceText,
  listSyntaxNodes,
  parseSyntaxTree,
  parseTreeWithPlaceholders,
} from './tree.ts';

/**
 * The PromQL functions that read counters. A terminating pod still exports its gauges, but its counters stop rising.
 */
export const COUNTER_FUNCTIONS: readonly string[] = ['rate', 'irate', 'increase'];

/**
 * Returns the distinct range durations, such as `[5m]`, of the selectors that are specific to canary or stable. They
 * are joined into one string, so that two expressions are easy to compare.
 */
const joinCanaryOrStableRangeDurations = (expression: Expression): string => {
  const durations = listSubexpressions(expression)
    .filter((part): part is Expression & RangeExpression => part.kind === 'range')
    .filter((range) => listExpressionSelectors(range).some(({ matchers }) => matchers.some(hasVersionPlaceholder)))
    .map(({ duration }) => duration);
  return [...new Set(durations)].sort().join();
};

/**
 * True for a query such as `rate(x[1m]) - rate(x[30m])`, which measures the difference between two ranges. With equal
 * ranges, its value would be constant.
 */
export const comparesDifferentRanges = (expression: Expression | null): boolean =>
  listSubexpressions(expression).some((part) => {
    if (part.kind !== 'binary' || isBinaryOperation(part, '+', 'and', 'or', 'unless')) return false;
    return new Set(part.args.map(joinCanaryOrStableRangeDurations).filter((durations) => durations !== '')).size > 1;
  });

const PROPORTIONAL_FUNCTIONS = ['sum', 'avg', 'max', 'min', 'topk', 'bottomk', 'abs', 'round', 'ceil', 'floor'];

/**
 * True if the query's value grows in proportion to the counted events, as sums of rates or increases and their
 * multiples do.
 */
export const isProportionalToEventCount = (expression: Expression | null | undefined): boolean => {
  if (expression == null) return false;
  const { offset, factor, operand } = toLinearForm(expression);
  if (offset !== 0 || factor <= 0) return false;
  if (isFunctionCall(operand, ...COUNTER_FUNCTIONS)) return true;
  if (isFunctionCall(operand, ...PROPORTIONAL_FUNCTIONS)) return operand.args.some(isProportionalToEventCount);
  if (isBinaryOperation(operand, '+', 'or'))
    return operand.args.every(
      (operand) => evaluateConstantExpression(operand) === 0 || isProportionalToEventCount(operand),
    );
  return isProportionalToEventCount(findFilteredOperand(operand));
};

/** How far a query looks back: not at all, by the `{{window}}` placeholder, or by a fixed range. */
type LookbackKind = 'nothing' | 'window' | 'range';

/**
 * Classifies how far back a query reads. The raw syntax tree is used instead of the parsed expression, because it shows
 * ranges and offsets even for a MetricsQL query that is not valid PromQL.
 */
export const classifyQueryLookback = (query: string): LookbackKind => {
  const windows = findPlaceholders(query).filter(({ name }) => name === 'window');
  let lookback: LookbackKind = 'nothing';
  for (const node of listSyntaxNodes(parseTreeWithPlaceholders(query).top)) {
    if (node.name === 'OffsetExpr' || node.name === 'StepInvariantExpr') return 'range';
    if (node.name !== 'MatrixSelector' && node.name !== 'SubqueryExpr') continue;
    const isWindow = windows.some(({ startOffset }) => startOffset === node.getChild('DurationExpr')?.from);
    if (!isWindow) return 'range';
    lookback = 'window';
  }
  return lookback;
};

export interface RangeSelector {
  /** The name of the PromQL function that the range is passed to, such as `rate`. */
  readonly functionName: string;
  readonly selector: string;
  /**
   * The length of the range, or 0 for `{{window}}`. The action chooses that window itself, so it never has to be
   * shortened or prorated to exclude older data.
   */
  readonly durationMs: Ms;
  readonly durationOffsets: RangeExpression['durationOffsets'];
}

/**
 * Lists a query's range selectors that are specific to canary or stable. Returns none if the query has a subquery,
 * `offset` or `@`, because such a query would still read older data after its ranges were shortened.
 */
export const listCanaryOrStableRangeSelectors = (expression: Expression | null): readonly RangeSelector[] => {
  const parts = listSubexpressions(expression);
  if (parts.some(({ kind }) => kind === 'subquery' || kind === 'shift')) return [];
  const rangeSelectors: RangeSelector[] = [];
  for (const call of parts) {
    if (call.kind !== 'call') continue;
    for (const range of call.args) {
      const [selector] = range.args;
      if (range.kind !== 'range' || range.duration === null || selector?.kind !== 'selector') continue;
      if (!selector.matchers.some(hasVersionPlaceholder)) continue;
      const durationMs = range.duration === 'window' ? 0 : range.duration;
      rangeSelectors.push({
        functionName: call.name,
        selector: selector.text,
        durationMs,
        durationOffsets: range.durationOffsets,
      });
    }
  }
  return rangeSelectors.sort((a, b) => a.durationOffsets[0] - b.durationOffsets[0]);
};

export const isCounterRange = ({ functionName }: RangeSelector): boolean => COUNTER_FUNCTIONS.includes(functionName);

/**
 * True if the query is an average, rate or ratio, whose value stays the same over a shorter range, apart from noise.
 * Only then may stable's range be shortened to match the canary's. Stable's peak or sum would shrink with the range,
 * which could make a healthy canary look worse.
 */
export const isAverageOverRange = (
  expression: Expression | null,
  rangeSelectors: readonly RangeSelector[],
): boolean => {
  const isRatio = listSubexpressions(expression).some(
    (part) =>
      isFunctionCall(part, 'histogram_quantile') ||
      (isBinaryOperation(part, '/') && evaluateConstantExpression(part.args[1]) === null),
  );
  return rangeSelectors.every(
    ({ functionName }) => ['rate', 'avg_over_time'].includes(functionName) || (functionName === 'increase' && isRatio),
  );
};

/**
 * Finds the shortest range that follows a selector, ignoring subqueries. Returns null if no range is a plain duration.
 */
export const findShortestRange = (query: string): { readonly text: string; readonly ms: Ms } | null => {
  let shortestRange: { text: string; ms: Ms } | null = null;
  for (const node of findSyntaxNodesByName(parseSyntaxTree(query), 'MatrixSelector')) {
    const text = getSyntaxNodeSourceText(node.getChild('DurationExpr'), query).trim();
    const ms = parseDuration(text);
    if (ms !== null && (shortestRange === null || ms < shortestRange.ms)) shortestRange = { text, ms };
  }
  return shortestRange;
};
