// In which unit a query returns its value, going by its arithmetic and by the names of its metrics:
// https://prometheus.io/docs/practices/naming/#base-units
import { constantOf, filtered, linearOf, rounded } from '../../promql/arithmetic.ts';
import { type Expression, isCall, isOperator, parseQuery, partsOf, selectorsOf } from '../../promql/expression.ts';

export type Dimension = 'ratio' | 'time' | 'bytes' | 'cores';

export interface Scale {
  /** What the query returns for 100 %, one second, one byte or one core. */
  readonly factor: number;
  /** The expression does not show it; it is only the most common reading. */
  readonly isGuess: boolean;
}

/** Name endings and their factors. */
const NAMES: Readonly<Record<Dimension, readonly (readonly [RegExp, number])[]>> = {
  ratio: [
    [/_(?:percent|percentage|pct)(?:_sum|_max)?(?::|$)/, 100],
    [/_ratio(?:_sum|_max)?(?::|$)/, 1],
  ],
  time: [
    [/_seconds(?:_sum|_max)?(?::|$)/, 1],
    [/_(?:milliseconds|ms)(?:_sum|_max)?(?::|$)/, 1000],
  ],
  bytes: [[/(?:_bytes(?:_total|_sum|_max)?|_memory_rss)(?::|$)/, 1]],
  cores: [[/cpu\w*_seconds_total(?::|$)/, 1]],
};

const FACTORS: Readonly<Record<Dimension, readonly number[]>> = {
  ratio: [1, 100],
  time: [1, 1000],
  bytes: [1],
  cores: [1],
};

/** null: it is ambiguous. */
export const scaleOf = (query: string, dimension: Dimension): Scale | null => {
  const expression = parseQuery(query);
  if (expression === null) return guessed(ofOtherLanguage(query, dimension));
  const found = factorOf(expression, dimension);
  const exact = FACTORS[dimension].find((factor) => found !== null && rounded(found) === factor);
  if (exact !== undefined) return { factor: exact, isGuess: false };
  // The mean of two values, or an Apdex score: such a small number converts no unit.
  const near = FACTORS[dimension].find((factor) => found !== null && isSmallMultiple(found / factor));
  if (near !== undefined || dimension !== 'ratio') return guessed(near ?? null);
  return found !== null && Number.isInteger(rounded(Math.log10(found))) ? null : guessed(ofAnyDivision(expression));
};

const guessed = (factor: number | null): Scale | null => (factor === null ? null : { factor, isGuess: true });

const isSmallMultiple = (ratio: number): boolean =>
  [ratio, 1 / ratio].map(rounded).some((times) => Number.isInteger(times) && times > 1 && times < 10);

/** `memory_bytes / 536870912` is a part of a capacity. */
const ofAnyDivision = (expression: Expression): number | null => {
  const parts = partsOf(expression);
  if (!parts.some((part) => isOperator(part, '/'))) return null;
  return parts.some((part) => isOperator(part, '*') && part.args.some((one) => constantOf(one) === 100)) ? 100 : 1;
};

/** Their value has nothing of their argument's unit. */
const UNITLESS = new Set([
  ...['count', 'count_values', 'group', 'count_over_time', 'present_over_time', 'absent', 'absent_over_time'],
  ...[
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
  ],
]);

/** The operand whose values pass through a function, a range, an offset or a filter. */
const passedOn = (expression: Expression): Expression | undefined => {
  if (expression.kind === 'binary') return filtered(expression) ?? undefined;
  if (expression.kind === 'call' && UNITLESS.has(expression.name)) return undefined;
  return expression.args.find((one) => one.kind !== 'string' && constantOf(one) === null);
};

const byName = (metric: string | null | undefined, dimension: Dimension): number | null =>
  NAMES[dimension].find(([ending]) => ending.test(metric ?? ''))?.[1] ?? null;

const factorOf = (expression: Expression | undefined, dimension: Dimension): number | null => {
  if (expression === undefined) return null;
  const { factor, of } = linearOf(expression);
  const inner = unscaledFactorOf(of, dimension);
  return inner === null ? null : inner * Math.abs(factor);
};

const unscaledFactorOf = (expression: Expression, dimension: Dimension): number | null => {
  if (expression.kind === 'selector') return byName(expression.metric, dimension);
  if (isCall(expression, 'histogram_quantile'))
    return byName(selectorsOf(expression)[0]?.metric?.replace(/_bucket(?=:|$)/, ''), dimension);
  if (isCall(expression, 'histogram_fraction')) return dimension === 'ratio' ? 1 : null;
  if (!isOperator(expression, '+', '-', '*', '/', 'or')) return factorOf(passedOn(expression), dimension);
  const [left = null, right = null] = expression.args.map((one) => factorOf(one, dimension));
  const [leftTimes = 1, rightTimes = 1] = expression.args.map(multiplierOf);
  if (isOperator(expression, '/')) {
    if (dimension === 'ratio') return (left ?? leftTimes) / (right ?? rightTimes);
    return left === null || right !== null ? null : left / rightTimes;
  }
  if (left !== null && right !== null) return !isOperator(expression, '*') && rounded(left / right) === 1 ? left : null;
  if (!isOperator(expression, '*')) return left ?? right;
  return left === null ? right && right * leftTimes : left * rightTimes;
};

/** The numbers that an expression multiplies its series by, whatever their unit. */
const multiplierOf = (expression: Expression | undefined): number => {
  if (expression === undefined) return 1;
  const { factor, of } = linearOf(expression);
  if (!isOperator(of, '+', '-', '*', '/', 'or')) return Math.abs(factor) * multiplierOf(passedOn(of));
  const [left = 1, right = 1] = of.args.map(multiplierOf);
  if (isOperator(of, '*', '/')) return Math.abs(factor) * (isOperator(of, '*') ? left * right : left / right);
  return Math.abs(factor) * Math.max(left, constantOf(of.args[1]) === null ? right : 0);
};

const STRINGS = /"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'/g;
const TOKENS = /[A-Za-z_]\w*|\d+(?:\.\d*)?(?:e[+-]?\d+)?|[*/]/gi;

/** There is no parser for MetricsQL or for the languages of other providers, so their words and numbers are all there is. */
const ofOtherLanguage = (query: string, dimension: Dimension): number | null => {
  const tokens: readonly string[] = query.replace(STRINGS, ' ').match(TOKENS) ?? [];
  const multipliesBy = (number: number): boolean =>
    tokens.some((token, at) => Number(token) === number && [tokens[at - 1], tokens[at + 1]].includes('*'));
  const dividesBy = (number: number): boolean =>
    tokens.some((token, at) => Number(token) === number && tokens[at - 1] === '/');
  if (dimension === 'ratio') return tokens.includes('/') ? (multipliesBy(100) ? 100 : 1) : null;
  const names = (query.match(TOKENS) ?? []).map((token) => token.replace(/_bucket$/, ''));
  const [named, ...others] = new Set(names.flatMap((name) => byName(name, dimension) ?? []));
  if (named === undefined || others.length > 0) return null;
  if (dimension !== 'time') return tokens.includes('*') || tokens.includes('/') ? null : named;
  const factor = (named * (multipliesBy(1000) ? 1000 : 1)) / (dividesBy(1000) ? 1000 : 1);
  return FACTORS.time.includes(factor) ? factor : null;
};
