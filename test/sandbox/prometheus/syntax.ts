import type { SyntaxNode } from '@lezer/common';
import { parser } from '@prometheus-io/lezer-promql';
import { FUNCTIONS } from './functions.ts';
import type { Samples } from './samples.ts';
import { ParseError } from './values.ts';

const EXPRESSIONS = new Set([
  'AggregateExpr',
  'BinaryExpr',
  'FunctionCall',
  'MatrixSelector',
  'NumberDurationLiteral',
  'OffsetExpr',
  'ParenExpr',
  'StringLiteral',
  'SubqueryExpr',
  'StepInvariantExpr',
  'UnaryExpr',
  'VectorSelector',
]);

const known = new WeakMap<SyntaxNode, readonly SyntaxNode[]>();

/** The same ones each time, so that what is known of a node stays known. */
export const children = (node: SyntaxNode): readonly SyntaxNode[] => {
  const before = known.get(node);
  if (before !== undefined) return before;
  const found: SyntaxNode[] = [];
  for (let child = node.firstChild; child !== null; child = child.nextSibling) found.push(child);
  known.set(node, found);
  return found;
};

export const childOf = (node: SyntaxNode | null, name: string): SyntaxNode | null =>
  node === null ? null : (children(node).find((child) => child.name === name) ?? null);

export const descendants = (node: SyntaxNode, name: string): SyntaxNode[] =>
  children(node).flatMap((child) => (child.name === name ? [child] : descendants(child, name)));

export const expressionsIn = (node: SyntaxNode | null): SyntaxNode[] =>
  node === null ? [] : children(node).filter(({ name }) => EXPRESSIONS.has(name));

const firstError = (node: SyntaxNode): SyntaxNode | null => {
  if (node.type.isError) return node;
  for (const child of children(node)) {
    const found = firstError(child);
    if (found !== null) return found;
  }
  return null;
};

export const depth = (text: string, open: string, close: string): number =>
  [...text].reduce((sum, letter) => sum + (letter === open ? 1 : letter === close ? -1 : 0), 0);

/** The words of Prometheus' own parser for the commonest mistakes, with its position. */
const describeError = (text: string, error: SyntaxNode): ParseError => {
  const called = /([a-zA-Z_]\w*)\s*\($/.exec(text.slice(0, text.indexOf('(', error.from) + 1))?.[1];
  if (
    called !== undefined &&
    FUNCTIONS[called] === undefined &&
    error.from <= text.indexOf(`${called}`) + called.length
  )
    return new ParseError(text.indexOf(called) + 1, `unknown function with name "${called}"`);
  const [token] = text.slice(error.from).trim().split(/\s/);
  if (token !== undefined && token !== '') {
    const what = /^[a-zA-Z_]\w*$/.test(token) ? 'identifier ' : '';
    return new ParseError(error.from + 1, `unexpected ${what}${JSON.stringify(token)}`);
  }
  if (depth(text, '{', '}') > 0) return new ParseError(text.length + 1, 'unexpected end of input inside braces');
  if (depth(text, '(', ')') > 0) return new ParseError(text.length + 1, 'unclosed left parenthesis');
  return new ParseError(text.length + 1, 'unexpected end of input');
};

const parsed = (text: string): SyntaxNode => {
  if (text.trim() === '') throw new ParseError(null, 'no expression found in input');
  const tree = parser.parse(text).topNode;
  const error = firstError(tree);
  if (error !== null) throw describeError(text, error);
  const [root] = expressionsIn(tree);
  if (root === undefined) throw new ParseError(null, 'no expression found in input');
  return root;
};

const trees = new WeakMap<Samples, Map<string, SyntaxNode>>();

/** Every look asks the same as the one before. */
export const rootOf = (text: string, samples: Samples): SyntaxNode => {
  const before = trees.get(samples) ?? new Map<string, SyntaxNode>();
  trees.set(samples, before);
  const root = before.get(text) ?? parsed(text);
  before.set(text, root);
  return root;
};
