// A PromQL query without its spelling: parentheses, comments, quotes, the case of keywords and the notation of numbers are gone.

import { placeholdersIn } from '../rollout/model/placeholders.ts';
import { promqlDurationMs } from '../util/promql-duration.ts';
import type { Ms } from '../util/units.ts';
import { type Matcher, matcherOf } from './matcher.ts';
import { nameOf, type SelectorText, selectorAt } from './selectors.ts';
import { childrenOf, hasError, readable, type SyntaxNode, textOf } from './tree.ts';

export interface Selector extends SelectorText {
  readonly kind: 'selector';
  readonly matchers: readonly Matcher[];
}

/** `[5m]`, or the `[5m:]` of a subquery. */
export interface Range {
  readonly kind: 'range' | 'subquery';
  /** null: a duration expression. */
  readonly duration: Ms | 'window' | null;
  /** Offsets of the duration in the query. */
  readonly at: readonly [from: number, to: number];
}

export interface Grouping {
  /** `without` or `ignoring`, not `by` or `on`. */
  readonly isExcluding: boolean;
  readonly labels: readonly string[];
}

/** Operators and function names are in lower case, as the documentation spells them. A sign is a multiplication. */
export type Expression = { readonly args: readonly Expression[] } & (
  | Selector
  | Range
  | { readonly kind: 'number'; readonly value: number }
  | { readonly kind: 'string' }
  /** `offset` or `@`. `ms`: of an offset that is a plain duration. */
  | { readonly kind: 'shift'; readonly ms: Ms | null; readonly text: string }
  /** A function or an aggregation. */
  | { readonly kind: 'call'; readonly name: string; readonly grouping: Grouping | null }
  | { readonly kind: 'binary'; readonly operator: string; readonly isBool: boolean; readonly grouping: Grouping | null }
);

/** Bounds the recursion of everything that reads an expression. */
const MAX_DEPTH = 300;

/** null: not PromQL, such as MetricsQL or a query with a mistake. Nothing may be concluded about it. */
export const parseQuery = (query: string): Expression | null => {
  const { top } = readable(query);
  if (hasError(top)) return null;
  try {
    return convert(childrenOf(top)[0], query, 0);
  } catch {
    return null;
  }
};

/** The expression itself and all inside it, in the order of the text. */
export const partsOf = (expression: Expression | null): readonly Expression[] =>
  expression === null ? [] : [expression, ...expression.args.flatMap(partsOf)];

export const selectorsOf = (expression: Expression | null): readonly Selector[] =>
  partsOf(expression).filter((part) => part.kind === 'selector');

export const isCall = (expression: Expression | undefined, ...names: readonly string[]): boolean =>
  expression?.kind === 'call' && names.includes(expression.name);

export const isOperator = (expression: Expression | undefined, ...operators: readonly string[]): boolean =>
  expression?.kind === 'binary' && operators.includes(expression.operator);

export const COMPARISONS: readonly string[] = ['>', '>=', '<', '<=', '==', '!='];

/** Placeholders whose value differs between canary and stable. */
export const VERSION_PLACEHOLDERS: readonly string[] = ['pods', 'deployment', 'service', 'arm'];

export const selectsVersion = ({ value }: Matcher): boolean =>
  placeholdersIn(value).some(({ name }) => VERSION_PLACEHOLDERS.includes(name));

/** Throws where the parser accepts more than can be read here. */
const convert = (node: SyntaxNode | undefined, query: string, depth: number): Expression => {
  if (node === undefined || depth > MAX_DEPTH) throw new Error('not readable');
  const children = childrenOf(node);
  const inner = (child: SyntaxNode | undefined): Expression => convert(child, query, depth + 1);
  const [first, second] = children;
  switch (node.name) {
    case 'ParenExpr':
    case 'AnchoredExpr':
    case 'SmoothedExpr':
      return inner(first);
    case 'NumberDurationLiteral':
      return { kind: 'number', value: numberOf(textOf(node, query)), args: [] };
    case 'StringLiteral':
      return { kind: 'string', args: [] };
    case 'VectorSelector':
      return { ...selectorOf(node, query), args: [] };
    case 'UnaryExpr':
      return textOf(first, query) === '-' ? negated(inner(second)) : inner(second);
    case 'BinaryExpr':
      return binaryOf(node, query, [inner(first), inner(children.at(-1))]);
    case 'FunctionCall':
    case 'AggregateExpr': {
      const grouping = groupingOf(node.getChild('AggregateModifier'), query);
      const args = childrenOf(node.getChild('FunctionCallBody')).map(inner);
      return { kind: 'call', name: textOf(first, query).toLowerCase(), grouping, args };
    }
    default:
      return withSuffix(inner(first), node, query);
  }
};

const negated = (operand: Expression): Expression => ({
  kind: 'binary',
  operator: '*',
  isBool: false,
  grouping: null,
  args: [{ kind: 'number', value: -1, args: [] }, operand],
});

const binaryOf = (node: SyntaxNode, query: string, args: readonly Expression[]): Expression => ({
  kind: 'binary',
  operator: textOf(childrenOf(node)[1], query).toLowerCase(),
  isBool: node.getChild('BoolModifier') !== null,
  grouping: groupingOf(node.getChild('MatchingModifierClause'), query),
  args,
});

/** A range, subquery, `offset` or `@`. */
const withSuffix = (operand: Expression, node: SyntaxNode, query: string): Expression => {
  const [first, ...rest] = childrenOf(node);
  if (node.name === 'OffsetExpr' || node.name === 'StepInvariantExpr') {
    const ms = node.name === 'OffsetExpr' ? durationOf(textOf(rest.at(-1), query)) : null;
    return { kind: 'shift', ms, text: query.slice(first?.to, node.to).trim(), args: [operand] };
  }
  const duration = node.getChild('DurationExpr');
  if (duration === null) throw new Error('not readable');
  const isWindow = placeholdersIn(query).some(({ from }) => from >= duration.from && from < duration.to);
  return {
    kind: node.name === 'MatrixSelector' ? 'range' : 'subquery',
    duration: isWindow ? 'window' : durationOf(textOf(duration, query)),
    at: [duration.from, duration.to],
    args: [operand],
  };
};

/** A number is a duration in seconds, and the reverse: https://prometheus.io/docs/prometheus/latest/querying/basics/#float-literals-and-time-durations */
const durationOf = (text: string): Ms | null => {
  const ms = promqlDurationMs(text) ?? 1000 * numberOf(text);
  return Number.isFinite(ms) ? ms : null;
};

const numberOf = (literal: string): number => {
  const sign = literal.startsWith('-') ? -1 : 1;
  const digits = ('+-'.includes(literal.charAt(0)) ? literal.slice(1) : literal).trim().replaceAll('_', '');
  if (digits.toLowerCase() === 'inf') return sign * Number.POSITIVE_INFINITY;
  const ms = promqlDurationMs(digits);
  return sign * (ms === null ? Number(digits) : ms / 1000);
};

const groupingOf = (clause: SyntaxNode | null, query: string): Grouping | null =>
  clause === null
    ? null
    : {
        isExcluding: (clause.getChild('Without') ?? clause.getChild('Ignoring')) !== null,
        labels: childrenOf(clause.getChild('GroupingLabels')).map((label) => nameOf(label, query)),
      };

const selectorOf = (node: SyntaxNode, query: string): Selector => {
  const { selector, terms, naming } = selectorAt(node, query);
  return { kind: 'selector', ...selector, matchers: terms.filter((term) => term !== naming).map(matcherOf) };
};
