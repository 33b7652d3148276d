// Recognises the usual queries, whose value can be computed from raw counters: a ratio, a quantile and a mean.
import type { QueryFormula } from '../model/query-gate.ts';
import { evaluateConstantExpression, type LinearForm, toUnguardedLinearForm } from './arithmetic.ts';
import {
  type Expression,
  hasVersionPlaceholder,
  isBinaryOperation,
  isFunctionCall,
  keepsLabel,
  listSubexpressions,
  parsePromql,
} from './expression.ts';
import {
  createLabelMatcher,
  formatSelector,
  type LabelMatcher,
  listMatchersMissingFromSelector,
  toMatcherPattern,
} from './matcher.ts';
import { COUNTER_FUNCTIONS } from './ranges.ts';
import { classifyStatusMatcher, isStatusLabel, selectsOnlyErrors } from './statuses.ts';
import { sumUnsummedRatios } from './unsummed-ratios.ts';

export interface RecognisedQuery {
  readonly formula: QueryFormula;
  /** The selector of all requests: a counter, the buckets of a histogram, or the `_count` series of a mean. */
  readonly requests: string;
  /** The selector of the failed requests. Only a `failure-ratio` has one. */
  readonly failures?: string;
}

/** An expression such as `100 * sum(rate(metric{matchers}[1m]))`. */
interface SummedRate {
  readonly factor: number;
  readonly metric: string;
  readonly matchers: readonly LabelMatcher[];
  readonly rangeMs: number | null;
  readonly isPerSecond: boolean;
  /** True if the sum keeps series apart that differ in this label. */
  readonly keepsLabel: (label: string) => boolean;
}

/** A constant up to this size is only added to a divisor to avoid a division by zero. */
const MAX_EPSILON = 0.001;

const parseSummedRate = (sum: Expression): SummedRate | null => {
  const [argument] = sum.args;
  if (sum.kind !== 'call' || sum.name !== 'sum' || argument === undefined) return null;
  const { offset, factor, operand: rate } = toUnguardedLinearForm(argument);
  const [range] = rate.args;
  const selector = range?.args[0];
  if (offset !== 0 || !isFunctionCall(rate, ...COUNTER_FUNCTIONS) || range?.kind !== 'range') return null;
  if (!range.duration || selector?.kind !== 'selector' || selector.metric === null) return null;
  const { grouping } = sum;
  return {
    factor,
    metric: selector.metric,
    matchers: selector.matchers,
    rangeMs: range.duration === 'window' ? null : range.duration,
    isPerSecond: !isFunctionCall(rate, 'increase'),
    keepsLabel: (label) => grouping !== null && keepsLabel(grouping, label),
  };
};

/** Lists the rates that an expression adds or subtracts. Returns none if it does anything else. */
const listSummedRates = (expression: Expression | undefined, scale = 1): readonly SummedRate[] => {
  if (expression === undefined) return [];
  const { offset, factor, operand } = toUnguardedLinearForm(expression);
  if (Math.abs(offset) > MAX_EPSILON) return [];
  if (!isBinaryOperation(operand, '+', '-')) {
    const rate = parseSummedRate(operand);
    return rate === null ? [] : [{ ...rate, factor: scale * factor * rate.factor }];
  }
  const left = listSummedRates(operand.args[0], scale * factor);
  const right = listSummedRates(operand.args[1], (isBinaryOperation(operand, '-') ? -scale : scale) * factor);
  return left.length === 0 || right.length === 0 ? [] : [...left, ...right];
};

const listExtraMatchers = (rate: SummedRate, other: SummedRate): readonly LabelMatcher[] =>
  listMatchersMissingFromSelector(rate.matchers, other);

const hasSameMatchers = (a: SummedRate, b: SummedRate): boolean =>
  listExtraMatchers(a, b).length === 0 && listExtraMatchers(b, a).length === 0;

const isNegative = ({ operator }: LabelMatcher): boolean => operator.startsWith('!');

/** Returns one matcher for the series that these matchers leave out, or null if there is none. */
const negateMatchers = (matchers: readonly LabelMatcher[]): LabelMatcher | null => {
  const [first] = matchers;
  if (first === undefined) return null;
  if (matchers.length > 1 && matchers.some((each) => each.label !== first.label || !isNegative(each))) return null;
  if (matchers.length === 1 && !first.operator.endsWith('~'))
    return createLabelMatcher(first.label, isNegative(first) ? '=' : '!=', first.value);
  return createLabelMatcher(first.label, isNegative(first) ? '=~' : '!~', matchers.map(toMatcherPattern).join('|'));
};

/** Joins the two rates of `errors + successes` into one. */
const joinRates = (a: SummedRate, b: SummedRate): SummedRate | null => {
  const [ownA, ownB, ...others] = [...listExtraMatchers(a, b), ...listExtraMatchers(b, a)];
  if (ownA === undefined || ownB?.label !== ownA.label || others.length > 0) return null;
  if (a.metric !== b.metric || a.factor !== b.factor || isNegative(ownA) || isNegative(ownB)) return null;
  if (selectsOnlyErrors(ownA) === selectsOnlyErrors(ownB)) return null;
  const union = createLabelMatcher(ownA.label, '=~', [ownA, ownB].map(toMatcherPattern).join('|'));
  return { ...a, matchers: [...a.matchers.filter((matcher) => matcher !== ownA), union] };
};

type Scale = Pick<QueryFormula, 'offset' | 'factor' | 'rangeMs'>;

/** Rewrites the scale of a share as that of the remaining share. */
const invertScale = ({ offset, factor, rangeMs }: Scale): Scale => ({
  offset: offset + factor,
  factor: -factor,
  rangeMs,
});

const FAILURE_FLAG = /^(?:success(?:=false|!=true)|error(?:=true|!=false)|exception!=none)$/i;

const selectsFailures = (matcher: LabelMatcher): boolean =>
  classifyStatusMatcher(matcher) === 'failures' ||
  selectsOnlyErrors(matcher) ||
  FAILURE_FLAG.test(`${matcher.label}${matcher.operator}${matcher.value}`) ||
  (isStatusLabel(matcher.label) && !isNegative(matcher) && matcher.value.startsWith('5'));

/** Histogram buckets are cumulative, so they need one fixed `le`. Sums of seconds or bytes do not count requests. */
const countsEachRequestOnce = ({ metric, matchers }: SummedRate): boolean => {
  if (metric.endsWith('_bucket')) return matchers.some(({ label, operator }) => label === 'le' && operator === '=');
  return !/_(?:sum|(?:seconds|bytes)_total)$/.test(metric);
};

const recogniseFailureRatio = (part: SummedRate, total: SummedRate, scale: Scale): RecognisedQuery | null => {
  const filters = listExtraMatchers(part, total);
  if (!countsEachRequestOnce(total) || listExtraMatchers(total, part).length > 0) return null;
  if (filters.some((filter) => hasVersionPlaceholder(filter) || part.keepsLabel(filter.label))) return null;
  const requests = formatSelector(total.metric, total.matchers);
  const isSameMetric = part.metric === total.metric;
  // django-prometheus counts responses, which have the status, apart from requests.
  const isResponseCounter = part.metric.split('_responses')[0] === total.metric.split('_requests')[0];
  const isErrorCounter = !isSameMetric && /error|fail/i.test(part.metric);
  if (isErrorCounter || ((isSameMetric || isResponseCounter) && filters.some(selectsFailures)))
    return {
      formula: { statistic: 'failure-ratio', ...scale },
      requests,
      failures: formatSelector(part.metric, part.matchers),
    };
  const rest = negateMatchers(filters);
  if (!isSameMetric || rest === null || !selectsFailures(rest)) return null;
  const failures = formatSelector(total.metric, [...total.matchers, rest]);
  return { formula: { statistic: 'failure-ratio', ...invertScale(scale) }, requests, failures };
};

const recogniseShare = (part: SummedRate, total: SummedRate, scale: Scale): RecognisedQuery | null => {
  const histogram = total.metric.replace(/_count$/, '');
  if (part.metric === `${histogram}_sum` && histogram !== total.metric && hasSameMatchers(part, total))
    return { formula: { statistic: 'mean', ...scale }, requests: formatSelector(total.metric, total.matchers) };
  if (part.metric !== `${histogram}_bucket`) return recogniseFailureRatio(part, total, scale);
  const [filter, ...others] = [...listExtraMatchers(part, total), ...listExtraMatchers(total, part)];
  const bound = Number(filter?.value);
  if (filter?.label !== 'le' || isNegative(filter) || others.length > 0 || !Number.isFinite(bound)) return null;
  return {
    formula: { statistic: 'slow-ratio', bound, ...invertScale(scale) },
    requests: formatSelector(part.metric, total.matchers),
  };
};

const recogniseDivision = ({ offset, factor, operand }: LinearForm): RecognisedQuery | null => {
  const [dividends, divisors] = [listSummedRates(operand.args[0]), listSummedRates(operand.args[1])];
  const [[dividend, subtrahend], [divisor, addend]] = [dividends, divisors];
  const rates = [...dividends, ...divisors];
  if (dividend === undefined || divisor === undefined || rates.length > 3) return null;
  const { rangeMs, isPerSecond } = divisor;
  if (rates.some((rate) => rate.rangeMs !== rangeMs || rate.isPerSecond !== isPerSecond)) return null;
  const scale = { offset, factor: (factor * dividend.factor) / divisor.factor, rangeMs };
  if (subtrahend !== undefined) {
    const isRestOfTotal =
      dividend.metric === divisor.metric &&
      hasSameMatchers(dividend, divisor) &&
      subtrahend.factor === -dividend.factor;
    return isRestOfTotal ? recogniseShare(subtrahend, divisor, invertScale(scale)) : null;
  }
  if (addend === undefined) return recogniseShare(dividend, divisor, scale);
  const total = joinRates(divisor, addend);
  if (total === null || !divisors.some((rate) => hasSameMatchers(rate, dividend))) return null;
  return recogniseShare(
    { ...dividend, matchers: [...dividend.matchers, ...listExtraMatchers(total, dividend)] },
    total,
    scale,
  );
};

const recogniseQuantile = ({ offset, factor, operand }: LinearForm): RecognisedQuery | null => {
  const rank = evaluateConstantExpression(operand.args[0]) ?? 0;
  const [buckets, ...others] = listSummedRates(operand.args[1]);
  if (!(rank > 0 && rank <= 1) || buckets === undefined || others.length > 0) return null;
  const { metric, matchers, rangeMs } = buckets;
  if (!metric.endsWith('_bucket') || !buckets.keepsLabel('le') || matchers.some(({ label }) => label === 'le'))
    return null;
  return {
    formula: { statistic: 'quantile', rank, offset, factor, rangeMs },
    requests: formatSelector(metric, matchers),
  };
};

/** Looks through a function that leaves a ratio as it is: an aggregation of its one series, or a clamp beyond its range. */
const recogniseWrappedRatio = ({ offset, factor, operand }: LinearForm): RecognisedQuery | null => {
  if (!isFunctionCall(operand, 'min', 'max', 'avg', 'sum', 'clamp', 'clamp_max')) return null;
  if (listSubexpressions(operand).some((part) => part.kind === 'call' && part.grouping !== null)) return null;
  const [argument, ...limits] = operand.args;
  const inner = argument === undefined ? null : recogniseExpression(argument);
  if (inner === null || !inner.formula.statistic.endsWith('-ratio')) return null;
  const { formula } = inner;
  const [highest = Infinity, lowest = -Infinity] = limits.map(evaluateConstantExpression).toReversed();
  const isInRange = (value: number): boolean => value >= (lowest ?? Infinity) && value <= (highest ?? -Infinity);
  if (![formula.offset, formula.offset + formula.factor].every(isInRange)) return null;
  return {
    ...inner,
    formula: { ...formula, offset: offset + factor * formula.offset, factor: factor * formula.factor },
  };
};

const recogniseExpression = (expression: Expression): RecognisedQuery | null => {
  const form = toUnguardedLinearForm(expression);
  if (isFunctionCall(form.operand, 'histogram_quantile')) return recogniseQuantile(form);
  return isBinaryOperation(form.operand, '/') ? recogniseDivision(form) : recogniseWrappedRatio(form);
};

/** Returns the counters behind a query and the formula of its value, or null if the query has any other shape. */
export const recogniseQuery = (query: string): RecognisedQuery | null => {
  const expression = parsePromql(sumUnsummedRatios(query));
  const recognised = expression && recogniseExpression(expression);
  return recognised !== null && Number.isFinite(recognised.formula.offset + recognised.formula.factor)
    ? recognised
    : null;
};
