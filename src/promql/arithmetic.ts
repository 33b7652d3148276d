// Constant folding, and the linear factor around an expression.
import { COMPARISONS, type Expression, isCall, isOperator, parseQuery } from './expression.ts';

const OPERATIONS: Readonly<Record<string, (left: number, right: number) => number>> = {
  '+': (left, right) => left + right,
  '-': (left, right) => left - right,
  '*': (left, right) => left * right,
  '/': (left, right) => left / right,
  '^': (left, right) => left ** right,
};

/** The value of an expression that has nothing but numbers; null: it reads series. */
export const constantOf = (expression: Expression | undefined): number | null => {
  if (expression?.kind === 'number') return expression.value;
  if (isCall(expression, 'vector', 'scalar')) return constantOf(expression?.args[0]);
  if (expression?.kind !== 'binary') return null;
  const left = constantOf(expression.args[0]);
  const right = left === null ? null : constantOf(expression.args[1]);
  return left === null || right === null ? null : (OPERATIONS[expression.operator]?.(left, right) ?? null);
};

/** `offset + factor × of` */
export interface Linear {
  readonly offset: number;
  readonly factor: number;
  readonly of: Expression;
}

/** Takes the arithmetic with numbers off an expression: `100 - x * 1e2` and `(1 - x) / 0.01` give the same. */
export const linearOf = (expression: Expression): Linear => {
  const itself = { offset: 0, factor: 1, of: expression };
  const [left, right] = expression.args;
  if (left !== undefined && isCall(expression, 'scalar', 'vector')) return linearOf(left);
  if (expression.kind !== 'binary' || left === undefined || right === undefined) return itself;
  const [before, after] = [constantOf(left), constantOf(right)];
  const number = after ?? before;
  if (number === null || !isOperator(expression, '+', '-', '*', '/')) return itself;
  if (expression.operator === '/' && after === null) return itself;
  const inner = linearOf(after === null ? right : left);
  if (expression.operator === '*') return times(inner, number);
  if (expression.operator === '/') return times(inner, 1 / number);
  if (expression.operator === '+') return plus(inner, number);
  return after === null ? plus(times(inner, -1), number) : plus(inner, -number);
};

const times = ({ offset, factor, of }: Linear, by: number): Linear => ({
  offset: offset * by,
  factor: factor * by,
  of,
});
const plus = (linear: Linear, number: number): Linear => ({ ...linear, offset: linear.offset + number });

/** The operand whose values a filter passes on: the `x` of `x > 0`, `0 < x`, `x and y` and `x unless y`. null: no filter. */
export const filtered = (expression: Expression): Expression | null => {
  if (expression.kind !== 'binary' || expression.isBool) return null;
  const [left = null, right = null] = expression.args;
  if (isOperator(expression, 'and', 'unless')) return left;
  if (!isOperator(expression, ...COMPARISONS)) return null;
  return constantOf(left ?? undefined) === null ? left : right;
};

/** Removes the noise of binary fractions: 99.9 / 100 is 0.999. */
export const rounded = (value: number): number => Number(value.toPrecision(12));

/** The constant factor applied to a `histogram_quantile`; null if the query is not a scaled quantile. */
export const quantileFactor = (query: string): number | null => {
  const expression = parseQuery(query);
  if (expression === null) return null;
  const { offset, factor, of } = linearOf(expression);
  return offset === 0 && factor > 0 && isCall(of, 'histogram_quantile') ? factor : null;
};
