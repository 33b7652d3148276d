// Proves from a query's text which values it can return.
import { roundOffFloatError } from '../util/sums.ts';
import { evaluateConstantExpression, findFilteredOperand, toLinearForm } from './arithmetic.ts';
import { parseCounterRatio } from './counter-ratios.ts';
import { type Expression, isBinaryOperation, isFunctionCall, listSubexpressions, parsePromql } from './expression.ts';
import { COUNTER_FUNCTIONS } from './ranges.ts';

type ValueRange = readonly [lowest: number, highest: number];

const ANY_VALUE: ValueRange = [-Infinity, Infinity];
const NEVER_NEGATIVE_FUNCTIONS = [...COUNTER_FUNCTIONS, 'count', 'count_over_time', 'changes', 'resets', 'abs'];
/** These functions return a value between the lowest and the highest of their last argument. */
const RANGE_PRESERVING_FUNCTION = /^(?:(?:min|max|avg|last)(?:_over_time)?|topk|bottomk)$/;

const spanValues = (values: readonly number[]): ValueRange => [Math.min(...values), Math.max(...values)];

const raise = (a: ValueRange, b: ValueRange): ValueRange => [Math.max(a[0], b[0]), Math.max(a[1], b[1])];
const lower = (a: ValueRange, b: ValueRange): ValueRange => [Math.min(a[0], b[0]), Math.min(a[1], b[1])];

const computeOperandRange = (operand: Expression): ValueRange => {
  const ratio = isBinaryOperation(operand, '/') ? parseCounterRatio(operand) : null;
  const hasFallback = listSubexpressions(operand).some((part) => isBinaryOperation(part, 'or'));
  if (ratio !== null) return spanValues(ratio.valueRange.slice(ratio.isConstant && !hasFallback ? 1 : 0));
  if (operand.kind === 'binary' && operand.isBool) return [0, 1];
  if (isFunctionCall(operand, ...NEVER_NEGATIVE_FUNCTIONS)) return [0, Infinity];
  const ranges = operand.args.map(computeValueRange);
  const [first = ANY_VALUE, second = ANY_VALUE, third = ANY_VALUE] = ranges;
  if (operand.kind === 'subquery') return first;
  if (isBinaryOperation(operand, 'or')) return spanValues(ranges.flat());
  if (isFunctionCall(operand, 'sum') || isBinaryOperation(operand, '+', '*', '/'))
    return ranges.every(([lowest]) => lowest >= 0) ? [0, Infinity] : ANY_VALUE;
  if (operand.kind !== 'call') return ANY_VALUE;
  if (operand.name === 'clamp_min') return raise(first, second);
  if (operand.name === 'clamp_max') return lower(first, second);
  if (operand.name === 'clamp') return lower(raise(first, second), third);
  return RANGE_PRESERVING_FUNCTION.test(operand.name) ? (ranges.at(-1) ?? ANY_VALUE) : ANY_VALUE;
};

const computeValueRange = (expression: Expression): ValueRange => {
  const constant = evaluateConstantExpression(expression);
  if (constant !== null) return [constant, constant];
  const { offset, factor, operand } = toLinearForm(expression);
  const values = computeOperandRange(operand).map((value) => roundOffFloatError(offset + factor * value));
  return values.some(Number.isNaN) ? ANY_VALUE : spanValues(values);
};

/**
 * True if every value of a query is within `min` and `max`. A filter such as `x > 0` proves nothing, because it stops
 * a release by returning no data.
 */
export const isAlwaysWithin = (query: string, min: number | null, max: number | null): boolean => {
  const expression = parsePromql(query);
  const isFiltered = listSubexpressions(expression).some((part) => findFilteredOperand(part) !== null);
  const [lowest, highest] = expression === null || isFiltered ? ANY_VALUE : computeValueRange(expression);
  return lowest >= (min ?? -Infinity) && highest <= (max ?? Infinity);
};
