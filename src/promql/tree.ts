// The syntax tree of a query. No other file calls the parser.
import type { SyntaxNode } from '@lezer/common';
import { parser } from '@prometheus-io/lezer-promql';
import { placeholdersIn } from '../rollout/model/placeholders.ts';

export type { SyntaxNode };

/** The tree of any text: what is not PromQL becomes error nodes. */
export const treeOf = (query: string): SyntaxNode => parser.parse(query).topNode;

/** Each placeholder becomes a token of the same length and kind, so that offsets stay those of the user's text. */
const parseable = (query: string): string =>
  placeholdersIn(query).reduce((text, { name, from, to }) => {
    const token = name === 'window' ? '5m'.padEnd(to - from) : 'x'.repeat(to - from);
    return text.slice(0, from) + token + text.slice(to);
  }, query);

/** The parser's syntax tree of a query that may have placeholders, and the text that was parsed. */
export const readable = (query: string): { readonly top: SyntaxNode; readonly text: string } => {
  const text = parseable(query);
  return { top: treeOf(text), text };
};

/** The node itself and all below it. */
export const nodesOf = (top: SyntaxNode): readonly SyntaxNode[] => {
  const nodes: SyntaxNode[] = [];
  top.cursor().iterate((node) => {
    nodes.push(node.node);
  });
  return nodes;
};

/** Without comments, which may appear between any two tokens. */
export const childrenOf = (parent: SyntaxNode | null): readonly SyntaxNode[] => {
  const children: SyntaxNode[] = [];
  for (let node = parent?.firstChild ?? null; node !== null; node = node.nextSibling)
    if (node.name !== 'LineComment') children.push(node);
  return children;
};

export const hasError = (top: SyntaxNode): boolean => nodesOf(top).some(({ type }) => type.isError);

/** In the order of the text. */
export const nodesNamed = (top: SyntaxNode, name: string): readonly SyntaxNode[] =>
  nodesOf(top).filter((node) => node.name === name);

export const textOf = (node: SyntaxNode | null | undefined, query: string): string =>
  node == null ? '' : query.slice(node.from, node.to);

/** The function that a node calls, as the grammar names it: `AbsentOverTime`. */
export const functionOf = (node: SyntaxNode | null): string | undefined =>
  node?.getChild('FunctionIdentifier')?.firstChild?.name;
