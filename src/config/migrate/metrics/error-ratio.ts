// Recognises a PromQL query that is an error or success ratio of one counter.

import { parseRootExpression } from '../../conversion/query-shape.ts';
import {
  formatSourceLabelMatcher,
  getSyntaxNodeText,
  listLabelMatcherNodes,
  parseLabelMatcherNode,
  type QuerySyntaxNode,
  type SourceLabelMatcher,
} from '../../conversion/version-selectors.ts';
import { parseFiniteNumber } from '../read/field.ts';
import type { ConfigValues } from '../row.ts';
import { formatPercentSetting, type ThresholdRange } from './threshold-metric.ts';

interface Counter {
  readonly metric: string;
  readonly matchers: readonly SourceLabelMatcher[];
  /**
   * The PromQL functions and range that wrap the counter's selector, as in `sum(rate(…[1m]))`. Two counters form a
   * ratio only if this text is identical.
   */
  readonly wrapperText: string;
}

/**
 * An expression of the form `offset + scale × part / all`, where `numerator` and `denominator` are counters. A constant
 * has neither counter.
 */
interface RatioTerm {
  readonly offset: number;
  readonly scale: number;
  readonly numerator?: Counter;
  readonly denominator?: Counter;
}

const parseCounterRate = (node: QuerySyntaxNode, query: string): RatioTerm | null => {
  const call = node.getChild('FunctionCallBody')?.getChild('FunctionCall');
  const selector = call?.getChild('FunctionCallBody')?.getChild('MatrixSelector')?.getChild('VectorSelector');
  if (selector === null || selector === undefined) return null;
  const wrapperText = `${query.slice(node.from, selector.from)}${query.slice(selector.to, node.to)}`.replaceAll(
    ' ',
    '',
  );
  const metric = getSyntaxNodeText(selector.getChild('Identifier'), query);
  const isPlainSelector = metric !== '' && !selector.getChild('LabelMatchers')?.getChild('QuotedLabelMatcher');
  if (!isPlainSelector || !/^sum\((?:i?rate|increase)\(\[[^\]]+\]\)\)$/.test(wrapperText)) return null;
  const matchers = listLabelMatcherNodes(selector).map((matcherNode) => parseLabelMatcherNode(matcherNode, query));
  return { offset: 0, scale: 1, numerator: { metric, matchers, wrapperText } };
};

const multiplyRatioExpressionByConstant = (term: RatioTerm, factor: number): RatioTerm => ({
  ...term,
  offset: term.offset * factor,
  scale: term.scale * factor,
});

const applyOperatorToRatioExpressions = (left: RatioTerm, operator: string, right: RatioTerm): RatioTerm | null => {
  if (left.numerator !== undefined && right.numerator !== undefined) {
    const isRatio =
      operator === '/' && [left, right].every(({ offset, denominator }) => offset === 0 && denominator === undefined);
    return isRatio
      ? { offset: 0, scale: left.scale / right.scale, numerator: left.numerator, denominator: right.numerator }
      : null;
  }
  if (operator === '*')
    return left.numerator === undefined
      ? multiplyRatioExpressionByConstant(right, left.offset)
      : multiplyRatioExpressionByConstant(left, right.offset);
  if (operator === '-' && left.numerator === undefined)
    return { ...multiplyRatioExpressionByConstant(right, -1), offset: left.offset - right.offset };
  return null;
};

/** Matches a guard against missing data or zero traffic, such as `or vector(0)` or `> 0`. */
const NO_DATA_GUARD_PATTERN = /^(?:or(?:on\(\))?vector\([\d.]+\)|>0)$/i;

const parsePromqlRatioExpression = (node: QuerySyntaxNode | null, query: string): RatioTerm | null => {
  if (node === null) return null;
  if (node.name === 'ParenExpr') return parsePromqlRatioExpression(node.firstChild, query);
  if (node.name === 'AggregateExpr') return parseCounterRate(node, query);
  if (node.name === 'FunctionCall' && getSyntaxNodeText(node.firstChild, query) === 'scalar')
    return parsePromqlRatioExpression(node.lastChild?.firstChild ?? null, query);
  const number = parseFiniteNumber(getSyntaxNodeText(node, query));
  if (number !== null) return { offset: number, scale: 0 };
  const { firstChild: first, lastChild: last } = node;
  if (node.name !== 'BinaryExpr' || first === null || last === null) return null;
  const left = parsePromqlRatioExpression(first, query);
  if (NO_DATA_GUARD_PATTERN.test(query.slice(first.to, node.to).replaceAll(' ', ''))) return left;
  const right = parsePromqlRatioExpression(last, query);
  if (left === null || right === null) return null;
  return applyOperatorToRatioExpressions(left, query.slice(first.to, last.from).trim(), right);
};

const NEGATED_OPERATORS: Readonly<Record<string, string>> = { '=': '!=', '!=': '=', '=~': '!~', '!~': '=~' };

const formatSeriesSelector = (metric: string, matchers: readonly SourceLabelMatcher[]): string =>
  `${metric}{${[...new Set(matchers.map(formatSourceLabelMatcher))].join(', ')}}`;

/**
 * True if the series counts each request once. Histogram buckets are cumulative, so they need one fixed `le`. Sums of
 * seconds or bytes do not count requests.
 */
const isRequestCounter = ({ metric, matchers }: Counter): boolean => {
  if (metric.endsWith('_bucket')) return matchers.some(({ label, operator }) => label === 'le' && operator === '=');
  return !/_(?:sum|(?:seconds|bytes)_total)$/.test(metric);
};

/**
 * Converts a threshold on an error or success ratio of one counter to `requests`, `failures` and `ceiling`. Returns
 * null for any other query.
 */
export const convertRatioToErrorCounters = (query: string, { min, max }: ThresholdRange): ConfigValues | null => {
  const term = parsePromqlRatioExpression(parseRootExpression(query), query);
  if (term?.numerator === undefined || term.denominator === undefined || !isRequestCounter(term.denominator))
    return null;
  const { numerator, denominator, offset, scale } = term;
  const hasMatcher = ({ matchers }: Counter, matcher: SourceLabelMatcher): boolean =>
    matchers.map(formatSourceLabelMatcher).includes(formatSourceLabelMatcher(matcher));
  const [distinguishingMatcher, ...otherMatchers] = numerator.matchers.filter(
    (matcher) => !hasMatcher(denominator, matcher),
  );
  const isSubset =
    numerator.metric === denominator.metric &&
    numerator.wrapperText === denominator.wrapperText &&
    denominator.matchers.every((matcher) => hasMatcher(numerator, matcher));
  if (
    !isSubset ||
    distinguishingMatcher === undefined ||
    distinguishingMatcher.label === 'le' ||
    distinguishingMatcher.value.includes('{{')
  )
    return null;
  const ratioBounds = [min ?? -Infinity, max ?? Infinity].map((limit) => (limit - offset) / scale);
  const minRatio = Math.min(...ratioBounds);
  const maxRatio = Math.max(...ratioBounds);
  const buildCounterConfig = (failures: readonly SourceLabelMatcher[], ceiling: number): ConfigValues => ({
    requests: formatSeriesSelector(denominator.metric, denominator.matchers),
    failures: formatSeriesSelector(denominator.metric, failures),
    ceiling: formatPercentSetting(100 * ceiling),
  });
  // An upper limit on the ratio means that its numerator counts failures. A lower limit means that it counts successes.
  if (minRatio <= 0 && maxRatio > 0 && maxRatio < 1) return buildCounterConfig(numerator.matchers, maxRatio);
  if (!(maxRatio >= 1 && minRatio > 0 && minRatio < 1) || otherMatchers.length > 0) return null;
  return buildCounterConfig(
    [
      ...denominator.matchers,
      { ...distinguishingMatcher, operator: NEGATED_OPERATORS[distinguishingMatcher.operator] ?? '' },
    ],
    1 - minRatio,
  );
};
