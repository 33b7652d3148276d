import type { SyntaxNode } from '@lezer/common';
import { parser } from '@prometheus-io/lezer-promql';
import { PROMQL_FUNCTIONS } from './functions.ts';
import type { SeriesStore } from './samples.ts';
import { ParseError } from './values.ts';

const EXPRESSION_NODE_NAMES = new Set([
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

const childrenCache = new WeakMap<SyntaxNode, readonly SyntaxNode[]>();

/** Returns the same node objects on every call, so that caches keyed by node keep working. */
export const getCachedChildNodes = (node: SyntaxNode): readonly SyntaxNode[] => {
  const cached = childrenCache.get(node);
  if (cached !== undefined) return cached;
  const nodes: SyntaxNode[] = [];
  for (let child = node.firstChild; child !== null; child = child.nextSibling) nodes.push(child);
  childrenCache.set(node, nodes);
  return nodes;
};

export const findChildNode = (node: SyntaxNode | null, name: string): SyntaxNode | null =>
  node === null ? null : (getCachedChildNodes(node).find((child) => child.name === name) ?? null);

export const findDescendantNodes = (node: SyntaxNode, name: string): SyntaxNode[] =>
  getCachedChildNodes(node).flatMap((child) => (child.name === name ? [child] : findDescendantNodes(child, name)));

export const listChildExpressions = (node: SyntaxNode | null): SyntaxNode[] =>
  node === null ? [] : getCachedChildNodes(node).filter(({ name }) => EXPRESSION_NODE_NAMES.has(name));

const findFirstErrorNode = (node: SyntaxNode): SyntaxNode | null => {
  if (node.type.isError) return node;
  for (const child of getCachedChildNodes(node)) {
    const errorNode = findFirstErrorNode(child);
    if (errorNode !== null) return errorNode;
  }
  return null;
};

export const countUnclosedBrackets = (text: string, open: string, close: string): number =>
  text.split(open).length - text.split(close).length;

/** Reports the most common syntax errors with the wording and position of Prometheus' own parser. */
const buildParseError = (text: string, error: SyntaxNode): ParseError => {
  const functionName = /([a-zA-Z_]\w*)\s*\($/.exec(text.slice(0, text.indexOf('(', error.from) + 1))?.[1];
  if (
    functionName !== undefined &&
    PROMQL_FUNCTIONS[functionName] === undefined &&
    error.from <= text.indexOf(`${functionName}`) + functionName.length
  )
    return new ParseError(text.indexOf(functionName) + 1, `unknown function with name "${functionName}"`);
  const [token] = text.slice(error.from).trim().split(/\s/);
  if (token !== undefined && token !== '') {
    const tokenKind = /^[a-zA-Z_]\w*$/.test(token) ? 'identifier ' : '';
    return new ParseError(error.from + 1, `unexpected ${tokenKind}${JSON.stringify(token)}`);
  }
  if (countUnclosedBrackets(text, '{', '}') > 0)
    return new ParseError(text.length + 1, 'unexpected end of input inside braces');
  if (countUnclosedBrackets(text, '(', ')') > 0) return new ParseError(text.length + 1, 'unclosed left parenthesis');
  return new ParseError(text.length + 1, 'unexpected end of input');
};

const parseQueryText = (text: string): SyntaxNode => {
  if (text.trim() === '') throw new ParseError(null, 'no expression found in input');
  const tree = parser.parse(text).topNode;
  const error = findFirstErrorNode(tree);
  if (error !== null) throw buildParseError(text, error);
  const [root] = listChildExpressions(tree);
  if (root === undefined) throw new ParseError(null, 'no expression found in input');
  return root;
};

const syntaxTreeCache = new WeakMap<SeriesStore, Map<string, SyntaxNode>>();

/** Caches the parsed query, because every poll repeats the same queries. */
export const getCachedSyntaxTree = (text: string, samples: SeriesStore): SyntaxNode => {
  const treesByQuery = syntaxTreeCache.get(samples) ?? new Map<string, SyntaxNode>();
  syntaxTreeCache.set(samples, treesByQuery);
  const root = treesByQuery.get(text) ?? parseQueryText(text);
  treesByQuery.set(text, root);
  return root;
};
