// Evaluates constant PromQL expressions, and extracts the constant factor and offset around an expression.
import { COMPARISON_OPERATORS, type Expression, isBinaryOperation, isFunctionCall, parsePromql } from './expression.ts';

const OPERATIONS: Readonly<Record<string, (left: number, right: number) => number>> = {
  '+': (left, right) => left + right,
  '-': (left, right) => left - right,
  '*': (left, right) => left * right,
  '/': (left, right) => left / right,
  '^': (left, right) => left ** right,
};

/**
 * Evaluates a PromQL expression that consists only of numbers. Returns null if the expression reads a series, or uses
 * an unsupported operator or function.
 */
export const evaluateConstantExpression = (expression: Expression | undefined): number | null => {
  if (expression?.kind === 'number') return expression.value;
  if (isFunctionCall(expression, 'vector', 'scalar')) return evaluateConstantExpression(expression?.args[0]);
  if (expression?.kind !== 'binary') return null;
  const left = evaluateConstantExpression(expression.args[0]);
  const right = left === null ? null : evaluateConstantExpression(expression.args[1]);
  return left === null || right === null ? null : (OPERATIONS[expression.operator]?.(left, right) ?? null);
};

/** A PromQL expression in the form `offset + factor × operand`. */
export interface LinearForm {
  readonly offset: number;
  readonly factor: number;
  readonly operand: Expression;
}

/**
 * Separates constant arithmetic from a PromQL expression, so that `100 - x * 1e2` and `(1 - x) / 0.01` have the same
 * form.
 */
export const toLinearForm = (expression: Expression): LinearForm => {
  const identity = { offset: 0, factor: 1, operand: expression };
  const [left, right] = expression.args;
  if (left !== undefined && isFunctionCall(expression, 'scalar', 'vector')) return toLinearForm(left);
  if (expression.kind !== 'binary' || left === undefined || right === undefined) return identity;
  const [leftConstant, rightConstant] = [evaluateConstantExpression(left), evaluateConstantExpression(right)];
  const constant = rightConstant ?? leftConstant;
  if (constant === null || !isBinaryOperation(expression, '+', '-', '*', '/')) return identity;
  if (expression.operator === '/' && rightConstant === null) return identity;
  const inner = toLinearForm(rightConstant === null ? right : left);
  if (expression.operator === '*') return scaleLinearForm(inner, constant);
  if (expression.operator === '/') return scaleLinearForm(inner, 1 / constant);
  if (expression.operator === '+') return addToLinearForm(inner, constant);
  return rightConstant === null
    ? addToLinearForm(scaleLinearForm(inner, -1), constant)
    : addToLinearForm(inner, -constant);
};

const scaleLinearForm = ({ offset, factor, operand }: LinearForm, multiplier: number): LinearForm => ({
  offset: offset * multiplier,
  factor: factor * multiplier,
  operand,
});
const addToLinearForm = (linear: LinearForm, constant: number): LinearForm => ({
  ...linear,
  offset: linear.offset + constant,
});

/**
 * Returns the operand whose values pass through a PromQL filter: the `x` in `x > 0`, `0 < x`, `x and y` and `x unless
 * y`. Returns null if the expression is not a filter.
 */
export const findFilteredOperand = (expression: Expression): Expression | null => {
  if (expression.kind !== 'binary' || expression.isBool) return null;
  const [left = null, right = null] = expression.args;
  if (isBinaryOperation(expression, 'and', 'unless')) return left;
  if (!isBinaryOperation(expression, ...COMPARISON_OPERATORS)) return null;
  return evaluateConstantExpression(left ?? undefined) === null ? left : right;
};

/** True for `x or vector(0)`, `x or 0 * y`, `x > 0` and `clamp_min(x, 1e-9)`, which only deal with missing data. */
const isNoDataGuard = (expression: Expression): boolean => {
  const [, right] = expression.args;
  if (right === undefined || (expression.kind === 'binary' && expression.isBool)) return false;
  const constant = evaluateConstantExpression(right);
  if (isBinaryOperation(expression, 'or')) return constant !== null || toLinearForm(right).factor === 0;
  if (isFunctionCall(expression, 'clamp_min')) return constant !== null && constant <= 1;
  return isBinaryOperation(expression, '>', '>=', '!=') && (constant === 0 || Number.isNaN(constant));
};

/** Like `toLinearForm`, but also drops the guards against missing data. */
export const toUnguardedLinearForm = (expression: Expression): LinearForm => {
  const outer = toLinearForm(expression);
  const [guarded] = outer.operand.args;
  if (guarded === undefined || !isNoDataGuard(outer.operand)) return outer;
  return addToLinearForm(scaleLinearForm(toUnguardedLinearForm(guarded), outer.factor), outer.offset);
};

/** Returns the constant factor applied to a `histogram_quantile`, or null if the query is not a scaled quantile. */
export const findQuantileScaleFactor = (query: string): number | null => {
  const findFactor = (expression: Expression | null = null): number | null => {
    if (expression === null) return null;
    const { offset, factor, operand } = toUnguardedLinearForm(expression);
    if (offset !== 0 || !(factor > 0)) return null;
    if (isFunctionCall(operand, 'histogram_quantile')) return factor;
    const inner = isFunctionCall(operand, 'min', 'max', 'avg', 'topk') ? findFactor(operand.args.at(-1)) : null;
    return inner && factor * inner;
  };
  return findFactor(parsePromql(query));
};
