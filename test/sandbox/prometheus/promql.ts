import type { SyntaxNode } from '@lezer/common';
import type { PromFunction } from './functions.ts';
import { PROMQL_FUNCTIONS } from './functions.ts';
import type { VectorMatching } from './operators.ts';
import { aggregateSamples, applyBinaryOperation, isComparisonOperator, isSetOperator } from './operators.ts';
import type { Matcher, SeriesStore } from './samples.ts';
import { findLatestPoint, getCachedSeriesKey, listPointsInRange, selectStoredSeries } from './samples.ts';
import {
  countUnclosedBrackets,
  findChildNode,
  findDescendantNodes,
  getCachedChildNodes,
  getCachedSyntaxTree,
  listChildExpressions,
} from './syntax.ts';
import type { PromqlValue, RangeSeries } from './values.ts';
import { ExecutionError, ParseError, TYPE_NAMES } from './values.ts';

interface Query {
  readonly text: string;
  readonly samples: SeriesStore;
  readonly atMs: number;
}

const getNodeText = ({ text }: Query, node: SyntaxNode): string => text.slice(node.from, node.to);

const ESCAPED_CHARACTERS: Readonly<Record<string, string>> = { n: '\n', t: '\t' };

const unquoteString = (literal: string): string => {
  const body = literal.slice(1, -1);
  if (literal.startsWith('`')) return body;
  return body.replaceAll(/\\(.)/g, (_match, letter: string) => ESCAPED_CHARACTERS[letter] ?? letter);
};

const MS_PER_UNIT: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
  w: 604_800_000,
  y: 31_536_000_000,
};

const parsePromDurationMs = (text: string): number =>
  /^[\d.]+$/.test(text)
    ? Number(text) * 1000
    : [...text.matchAll(/([\d.]+)(ms|[smhdwy])/g)].reduce(
        (sum, [, amount, unit]) => sum + Number(amount) * (MS_PER_UNIT[unit ?? ''] ?? 0),
        0,
      );

const parseNumberLiteral = (text: string): number => {
  if (/^[+-]?inf$/i.test(text)) return text.startsWith('-') ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY;
  if (/^nan$/i.test(text)) return Number.NaN;
  return /[smhdwy]$/.test(text) ? parsePromDurationMs(text) / 1000 : Number(text);
};

const findMatcherNodes = (node: SyntaxNode): readonly SyntaxNode[] =>
  ['UnquotedLabelMatcher', 'QuotedLabelMatcher'].flatMap((type) => findDescendantNodes(node, type));

const validateMatcherRegexes = (query: Query, node: SyntaxNode): void => {
  for (const matcher of findMatcherNodes(node)) {
    const [, op, literal] = getCachedChildNodes(matcher);
    if (op === undefined || literal === undefined || !getNodeText(query, op).endsWith('~')) continue;
    const pattern = `^(?:${unquoteString(getNodeText(query, literal))})$`;
    try {
      new RegExp(pattern);
    } catch {
      const reason = countUnclosedBrackets(pattern, '(', ')') > 0 ? 'missing closing )' : 'invalid pattern';
      throw new ParseError(matcher.from + 1, `error parsing regexp: ${reason}: \`${pattern}\``);
    }
  }
};

const matcherCache = new WeakMap<SyntaxNode, readonly Matcher[]>();

const getCachedMatchers = (query: Query, node: SyntaxNode): readonly Matcher[] => {
  const cached = matcherCache.get(node);
  if (cached !== undefined) return cached;
  const matchers = parseSelectorMatchers(query, node);
  matcherCache.set(node, matchers);
  return matchers;
};

const parseSelectorMatchers = (query: Query, node: SyntaxNode): readonly Matcher[] => {
  validateMatcherRegexes(query, node);
  const readName = (part: SyntaxNode): string =>
    part.name === 'QuotedLabelName' ? unquoteString(getNodeText(query, part)) : getNodeText(query, part);
  const name = findChildNode(node, 'Identifier') ?? node.getChild('LabelMatchers')?.getChild('QuotedLabelName') ?? null;
  const matchers = findMatcherNodes(node).map((matcher): Matcher => {
    const [label, op, value] = getCachedChildNodes(matcher);
    return {
      name: label ? readName(label) : '',
      op: (op ? getNodeText(query, op) : '=') as Matcher['op'],
      value: unquoteString(value ? getNodeText(query, value) : '""'),
    };
  });
  return name === null ? matchers : [{ name: '__name__', op: '=', value: readName(name) }, ...matchers];
};

const evaluateVectorSelector = (query: Query, node: SyntaxNode, atMs: number): PromqlValue => {
  const matchers = getCachedMatchers(query, node);
  if (matchers.every(({ op, value }) => value === '' || (op.startsWith('!') && value !== '')))
    throw new ParseError(node.from + 1, 'vector selector must contain at least one non-empty matcher');
  const samples = selectStoredSeries(query.samples, matchers).flatMap((series) => {
    const point = findLatestPoint(series, atMs);
    return point === null ? [] : [{ labels: series.labels, value: point[1], atMs: point[0] }];
  });
  return { kind: 'vector', samples };
};

const evaluateMatrixSelector = (query: Query, node: SyntaxNode, toMs: number): PromqlValue => {
  const selector = findChildNode(node, 'VectorSelector');
  const [duration] = findDescendantNodes(node, 'NumberDurationLiteralInDurationContext');
  if (selector === null || duration === undefined)
    throw new ParseError(node.from + 1, 'ranges only allowed for vector selectors');
  const fromMs = toMs - parsePromDurationMs(getNodeText(query, duration));
  const series = selectStoredSeries(query.samples, getCachedMatchers(query, selector)).flatMap((entry) => {
    const points = listPointsInRange(entry, fromMs, toMs);
    return points.length === 0 ? [] : [{ labels: entry.labels, points, fromMs, toMs }];
  });
  return { kind: 'matrix', series };
};

/** Evaluates an expression at each multiple of the step, like `SubqueryExpr` in Prometheus' promql/engine.go. */
const evaluateSubquery = (query: Query, node: SyntaxNode): PromqlValue => {
  const [inner] = listChildExpressions(node);
  const [range = '', step = ''] = query.text
    .slice(inner?.to, node.to)
    .replaceAll(/[[\]\s]/g, '')
    .split(':');
  if (inner === undefined || step === '') throw new ExecutionError('the sandbox needs the step of a subquery');
  const [stepMs, toMs] = [parsePromDurationMs(step), Math.round(query.atMs)];
  const fromMs = toMs - parsePromDurationMs(range);
  const seriesByKey = new Map<string, RangeSeries & { readonly points: (readonly [number, number])[] }>();
  for (let atMs = (Math.floor(fromMs / stepMs) + 1) * stepMs; atMs <= toMs; atMs += stepMs) {
    const result = evaluateSyntaxNode({ ...query, atMs }, inner);
    if (result.kind !== 'vector')
      throw new ParseError(node.from + 1, `subquery is only allowed on instant vector, got ${result.kind} instead`);
    for (const { labels, value } of result.samples) {
      const key = getCachedSeriesKey(labels);
      const series = seriesByKey.get(key) ?? { labels, points: [] as (readonly [number, number])[], fromMs, toMs };
      if (series.points.at(-1)?.[0] === atMs)
        throw new ExecutionError('vector cannot contain metrics with the same labelset');
      series.points.push([atMs, value]);
      seriesByKey.set(key, series);
    }
  }
  return { kind: 'matrix', series: [...seriesByKey.values()] };
};

const evaluateOffset = (query: Query, node: SyntaxNode): PromqlValue => {
  const [inner] = listChildExpressions(node);
  // A range selector has a duration of its own, before the offset's.
  const duration = findDescendantNodes(node, 'NumberDurationLiteralInDurationContext').at(-1);
  if (inner === undefined) throw new ParseError(node.from + 1, 'offset modifier must be preceded by a selector');
  return evaluateSyntaxNode(
    { ...query, atMs: query.atMs - parsePromDurationMs(duration ? getNodeText(query, duration) : '0') },
    inner,
  );
};

const evaluateFunctionCall = (query: Query, node: SyntaxNode): PromqlValue => {
  const [identifier] = getCachedChildNodes(node);
  const name = identifier ? getNodeText(query, identifier) : '';
  const definition: PromFunction | undefined = PROMQL_FUNCTIONS[name];
  if (definition === undefined) throw new ExecutionError(`the sandbox does not implement the function ${name}`);
  const nodes = listChildExpressions(findChildNode(node, 'FunctionCallBody'));
  const { takes } = definition;
  if (nodes.length !== takes.length)
    throw new ParseError(
      node.from + 1,
      `expected ${takes.length} argument(s) in call to "${name}", got ${nodes.length}`,
    );
  const args = nodes.map((argument, index) => {
    const value = evaluateSyntaxNode(query, argument);
    const expectedKind = takes[index] ?? 'vector';
    if (value.kind !== expectedKind)
      throw new ParseError(
        argument.from + 1,
        `expected type ${TYPE_NAMES[expectedKind]} in call to function "${name}", got ${TYPE_NAMES[value.kind]}`,
      );
    return value;
  });
  const selector = nodes[0]?.name === 'VectorSelector' ? getCachedMatchers(query, nodes[0]) : [];
  const equalityMatchers = selector.filter(({ name: label, op }) => op === '=' && label !== '__name__');
  // Only a selector, with or without an offset, passes its samples' own times to `timestamp`.
  if (name === 'timestamp' && !['VectorSelector', 'OffsetExpr'].includes(nodes[0]?.name ?? ''))
    throw new ExecutionError('the sandbox implements timestamp only for a selector');
  return definition.call(
    args,
    query.atMs,
    Object.fromEntries(equalityMatchers.map(({ name: label, value }) => [label, value])),
  );
};

const readLabelNames = (query: Query, node: SyntaxNode | null): string[] =>
  node === null ? [] : findDescendantNodes(node, 'LabelName').map((label) => getNodeText(query, label));

const evaluateAggregation = (query: Query, node: SyntaxNode): PromqlValue => {
  const [op] = getCachedChildNodes(node);
  const name = op ? getNodeText(query, op) : '';
  const modifier = findChildNode(node, 'AggregateModifier');
  const argumentNodes = listChildExpressions(findChildNode(node, 'FunctionCallBody'));
  const [argument] = argumentNodes.slice(-1);
  if (argument === undefined) throw new ParseError(node.from + 1, 'no arguments for aggregate expression provided');
  const value = evaluateSyntaxNode(query, argument);
  if (value.kind !== 'vector')
    throw new ParseError(
      argument.from + 1,
      `expected type instant vector in aggregation expression, got ${TYPE_NAMES[value.kind]}`,
    );
  const kind = findChildNode(modifier, 'Without') ? 'without' : 'by';
  const parameter = argumentNodes.length > 1 && argumentNodes[0] ? evaluateSyntaxNode(query, argumentNodes[0]) : null;
  const count = parameter?.kind === 'scalar' ? parameter.value : 0;
  return {
    kind: 'vector',
    samples: aggregateSamples(name, value.samples, { kind, labels: readLabelNames(query, modifier) }, count),
  };
};

const parseVectorMatching = (query: Query, node: SyntaxNode): VectorMatching => {
  const clause = findChildNode(node, 'MatchingModifierClause');
  if (findChildNode(clause, 'GroupLeft') || findChildNode(clause, 'GroupRight'))
    throw new ExecutionError('the sandbox does not implement group_left and group_right');
  return { kind: findChildNode(clause, 'On') ? 'on' : 'ignoring', labels: readLabelNames(query, clause) };
};

const evaluateBinaryExpression = (query: Query, node: SyntaxNode): PromqlValue => {
  const [leftNode, rightNode] = listChildExpressions(node);
  if (leftNode === undefined || rightNode === undefined)
    throw new ParseError(node.from + 1, 'incomplete binary expression');
  const op = query.text.slice(leftNode.to, rightNode.from).trim().split(/[\s(]/)[0]?.toLowerCase() ?? '';
  const [left, right] = [evaluateSyntaxNode(query, leftNode), evaluateSyntaxNode(query, rightNode)];
  const bool = findChildNode(node, 'BoolModifier') !== null;
  for (const [side, sideNode] of [
    [left, leftNode],
    [right, rightNode],
  ] as const) {
    if (side.kind === 'matrix' || side.kind === 'string')
      throw new ParseError(sideNode.from + 1, 'binary expression must contain only scalar and instant vector types');
    if (side.kind === 'scalar' && isSetOperator(op))
      throw new ParseError(sideNode.from + 1, `set operator "${op}" not allowed in binary scalar expression`);
  }
  if (isComparisonOperator(op) && left.kind === 'scalar' && right.kind === 'scalar' && !bool)
    throw new ParseError(leftNode.to + 2, 'comparisons between scalars must use BOOL modifier');
  return applyBinaryOperation({ op, bool, matching: parseVectorMatching(query, node) }, left, right);
};

const evaluateUnaryExpression = (query: Query, node: SyntaxNode): PromqlValue => {
  const [inner] = listChildExpressions(node);
  if (inner === undefined) throw new ParseError(node.from + 1, 'incomplete unary expression');
  const value = evaluateSyntaxNode(query, inner);
  if (query.text[node.from] !== '-') return value;
  const matching: VectorMatching = { kind: 'ignoring', labels: [] };
  return applyBinaryOperation({ op: '*', bool: false, matching }, { kind: 'scalar', value: -1 }, value);
};

const evaluateSyntaxNode = (query: Query, node: SyntaxNode): PromqlValue => {
  switch (node.name) {
    case 'NumberDurationLiteral':
      return { kind: 'scalar', value: parseNumberLiteral(getNodeText(query, node)) };
    case 'StringLiteral':
      return { kind: 'string', value: unquoteString(getNodeText(query, node)) };
    case 'VectorSelector':
      return evaluateVectorSelector(query, node, query.atMs);
    case 'MatrixSelector':
      return evaluateMatrixSelector(query, node, query.atMs);
    case 'SubqueryExpr':
      return evaluateSubquery(query, node);
    case 'OffsetExpr':
      return evaluateOffset(query, node);
    case 'FunctionCall':
      return evaluateFunctionCall(query, node);
    case 'AggregateExpr':
      return evaluateAggregation(query, node);
    case 'BinaryExpr':
      return evaluateBinaryExpression(query, node);
    case 'UnaryExpr':
      return evaluateUnaryExpression(query, node);
    case 'ParenExpr': {
      const [inner] = listChildExpressions(node);
      if (inner !== undefined) return evaluateSyntaxNode(query, inner);
      throw new ParseError(node.from + 1, 'empty parentheses');
    }
    default:
      throw new ExecutionError(`the sandbox does not implement ${node.name}`);
  }
};

/** Evaluates a PromQL query at one instant. Throws `ParseError` or `ExecutionError`. */
export const evaluatePromql = (text: string, samples: SeriesStore, atMs: number): PromqlValue =>
  evaluateSyntaxNode({ text, samples, atMs }, getCachedSyntaxTree(text, samples));
