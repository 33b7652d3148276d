// Parses a PromQL query into a normalised expression tree. Parentheses, comments, quote style, keyword case and number
// notation are dropped.

import { findPlaceholders } from '../model/placeholders.ts';
import { parseDuration } from '../util/duration.ts';
import type { Ms } from '../util/units.ts';
import { compileLabelMatcher, formatSelector, type LabelMatcher } from './matcher.ts';
import { parseSelectorNode, readPromqlIdentifier, type SelectorText } from './selectors.ts';
import {
  findSyntaxNodesByName,
  getSyntaxNodeSourceText,
  hasSyntaxError,
  listChildSyntaxNodes,
  parseTreeWithPlaceholders,
  type SyntaxNode,
} from './tree.ts';

/** The start and end offsets of an expression in the query text. */
export interface SourceSpan {
  readonly from: number;
  readonly to: number;
}

export interface SelectorExpression extends SelectorText, SourceSpan {
  readonly kind: 'selector';
  readonly matchers: readonly LabelMatcher[];
}

/** A PromQL range such as `[5m]`, or the `[5m:]` of a subquery. */
export interface RangeExpression {
  readonly kind: 'range' | 'subquery';
  /**
   * The length of the range, or `window` for the `{{window}}` placeholder. Null if the length is a computed expression.
   */
  readonly duration: Ms | 'window' | null;
  /** The start and end offsets of the duration in the query text. */
  readonly durationOffsets: readonly [from: number, to: number];
}

export interface Grouping {
  /** True for a `without` or `ignoring` clause, and false for `by` or `on`. */
  readonly isExcluding: boolean;
  readonly labels: readonly string[];
}

/**
 * A node of a parsed PromQL query. Operators and function names are in lower case, and a unary minus becomes a
 * multiplication by -1.
 */
export type Expression = { readonly args: readonly Expression[] } & (
  | SelectorExpression
  | RangeExpression
  | { readonly kind: 'number'; readonly value: number }
  | { readonly kind: 'string' }
  /** An `offset` or `@` modifier. `ms` is set only for an offset that is a plain duration. */
  | { readonly kind: 'shift'; readonly ms: Ms | null; readonly text: string }
  /** A call of a PromQL function or aggregation. */
  | ({ readonly kind: 'call'; readonly name: string; readonly grouping: Grouping | null } & SourceSpan)
  | { readonly kind: 'binary'; readonly operator: string; readonly isBool: boolean; readonly grouping: Grouping | null }
);

/** Limits the nesting depth of a query, and so the recursion of every function that walks an expression. */
const MAX_DEPTH = 300;

/**
 * Parses a PromQL query. Returns null if it is not valid PromQL, for example MetricsQL or a typo. Callers must then
 * draw no conclusions about the query.
 */
export const parsePromql = (query: string): Expression | null => {
  const { top } = parseTreeWithPlaceholders(query);
  if (hasSyntaxError(top)) return null;
  try {
    return syntaxNodeToExpression(listChildSyntaxNodes(top)[0], query, 0);
  } catch {
    return null;
  }
};

/** Lists an expression and all of its subexpressions, in source order. */
export const listSubexpressions = (expression: Expression | null): readonly Expression[] =>
  expression === null ? [] : [expression, ...expression.args.flatMap(listSubexpressions)];

export const listExpressionSelectors = (expression: Expression | null): readonly SelectorExpression[] =>
  listSubexpressions(expression).filter((part) => part.kind === 'selector');

export const isFunctionCall = (expression: Expression | undefined, ...names: readonly string[]): boolean =>
  expression?.kind === 'call' && names.includes(expression.name);

export const isBinaryOperation = (expression: Expression | undefined, ...operators: readonly string[]): boolean =>
  expression?.kind === 'binary' && operators.includes(expression.operator);

export const keepsLabel = ({ labels, isExcluding }: Grouping, label: string): boolean =>
  labels.includes(label) !== isExcluding;

export const COMPARISON_OPERATORS: readonly string[] = ['>', '>=', '<', '<=', '==', '!='];

/** The query placeholders whose value differs between canary and stable. */
export const VERSION_PLACEHOLDERS: readonly string[] = ['pods', 'deployment', 'service', 'arm'];

export const hasVersionPlaceholder = ({ value }: LabelMatcher): boolean =>
  findPlaceholders(value).some(({ name }) => VERSION_PLACEHOLDERS.includes(name));

/**
 * Converts a node of the parser's syntax tree. Throws on syntax that the parser accepts but this module does not
 * support.
 */
const syntaxNodeToExpression = (node: SyntaxNode | undefined, query: string, depth: number): Expression => {
  if (node === undefined || depth > MAX_DEPTH) throw new Error('not readable');
  const children = listChildSyntaxNodes(node);
  const convertChild = (child: SyntaxNode | undefined): Expression => syntaxNodeToExpression(child, query, depth + 1);
  const [first, second] = children;
  switch (node.name) {
    case 'ParenExpr':
    case 'AnchoredExpr':
    case 'SmoothedExpr':
      return convertChild(first);
    case 'NumberDurationLiteral':
      return { kind: 'number', value: parseNumberLiteral(getSyntaxNodeSourceText(node, query)), args: [] };
    case 'StringLiteral':
      return { kind: 'string', args: [] };
    case 'VectorSelector':
      return { ...buildSelectorExpression(node, query), args: [] };
    case 'UnaryExpr':
      return getSyntaxNodeSourceText(first, query) === '-'
        ? negateExpression(convertChild(second))
        : convertChild(second);
    case 'BinaryExpr':
      return buildBinaryExpression(node, query, [convertChild(first), convertChild(children.at(-1))]);
    case 'FunctionCall':
    case 'AggregateExpr': {
      const grouping = parseGroupingClause(node.getChild('AggregateModifier'), query);
      const args = listChildSyntaxNodes(node.getChild('FunctionCallBody')).map(convertChild);
      const name = getSyntaxNodeSourceText(first, query).toLowerCase();
      return { kind: 'call', name, grouping, args, from: node.from, to: node.to };
    }
    default:
      return wrapInRangeOrOffset(convertChild(first), node, query);
  }
};

const negateExpression = (operand: Expression): Expression => ({
  kind: 'binary',
  operator: '*',
  isBool: false,
  grouping: null,
  args: [{ kind: 'number', value: -1, args: [] }, operand],
});

const buildBinaryExpression = (node: SyntaxNode, query: string, args: readonly Expression[]): Expression => ({
  kind: 'binary',
  operator: getSyntaxNodeSourceText(listChildSyntaxNodes(node)[1], query).toLowerCase(),
  isBool: node.getChild('BoolModifier') !== null,
  grouping: parseGroupingClause(node.getChild('MatchingModifierClause'), query),
  args,
});

/** Wraps an operand in the range, subquery, `offset` or `@` modifier that follows it. */
const wrapInRangeOrOffset = (operand: Expression, node: SyntaxNode, query: string): Expression => {
  const [first, ...rest] = listChildSyntaxNodes(node);
  if (node.name === 'OffsetExpr' || node.name === 'StepInvariantExpr') {
    const ms = node.name === 'OffsetExpr' ? parseDurationLiteral(getSyntaxNodeSourceText(rest.at(-1), query)) : null;
    return { kind: 'shift', ms, text: query.slice(first?.to, node.to).trim(), args: [operand] };
  }
  const duration = node.getChild('DurationExpr');
  if (duration === null) throw new Error('not readable');
  const isWindow = findPlaceholders(query).some(
    ({ startOffset }) => startOffset >= duration.from && startOffset < duration.to,
  );
  return {
    kind: node.name === 'MatrixSelector' ? 'range' : 'subquery',
    duration: isWindow ? 'window' : parseDurationLiteral(getSyntaxNodeSourceText(duration, query)),
    durationOffsets: [duration.from, duration.to],
    args: [operand],
  };
};

/**
 * Parses a duration in a query. PromQL treats a plain number as a duration in seconds, and vice versa:
 * https://prometheus.io/docs/prometheus/latest/querying/basics/#float-literals-and-time-durations
 */
const parseDurationLiteral = (text: string): Ms | null => {
  const ms = parseDuration(text) ?? 1000 * parseNumberLiteral(text);
  return Number.isFinite(ms) ? ms : null;
};

const parseNumberLiteral = (literal: string): number => {
  const sign = literal.startsWith('-') ? -1 : 1;
  const digits = ('+-'.includes(literal.charAt(0)) ? literal.slice(1) : literal).trim().replaceAll('_', '');
  if (digits.toLowerCase() === 'inf') return sign * Number.POSITIVE_INFINITY;
  const ms = parseDuration(digits);
  return sign * (ms === null ? Number(digits) : ms / 1000);
};

const parseGroupingClause = (clause: SyntaxNode | null, query: string): Grouping | null => {
  if (clause === null) return null;
  return {
    isExcluding: (clause.getChild('Without') ?? clause.getChild('Ignoring')) !== null,
    labels: listChildSyntaxNodes(clause.getChild('GroupingLabels')).map((label) => readPromqlIdentifier(label, query)),
  };
};

const buildSelectorExpression = (node: SyntaxNode, query: string): SelectorExpression => {
  const { selector, terms, naming } = parseSelectorNode(node, query);
  const matchers = terms.filter((term) => term !== naming).map(compileLabelMatcher);
  return { kind: 'selector', ...selector, matchers, from: node.from, to: node.to };
};

/** Rewrites the label matchers of each selector in a query. A selector whose matchers stay keeps its text. */
export const mapQueryMatchers = (
  query: string,
  change: (matchers: readonly LabelMatcher[]) => readonly LabelMatcher[],
): string => {
  if (parsePromql(query) === null) return query;
  let text = query;
  for (const node of findSyntaxNodesByName(parseTreeWithPlaceholders(query).top, 'VectorSelector').toReversed()) {
    const { metric, matchers } = buildSelectorExpression(node, query);
    if (metric === null) continue;
    const selector = formatSelector(metric, change(matchers));
    if (selector !== formatSelector(metric, matchers)) text = text.slice(0, node.from) + selector + text.slice(node.to);
  }
  return text;
};
