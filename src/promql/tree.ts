import type { SyntaxNode } from '@lezer/common';
import { parser } from '@prometheus-io/lezer-promql';
import { placeholdersIn } from '../rollout/model/placeholders.ts';

/** Each placeholder becomes a token of the same length and kind, so that offsets stay those of the user's text. */
const parseable = (query: string): string =>
  placeholdersIn(query).reduce((text, { name, from, to }) => {
    const token = name === 'window' ? '5m'.padEnd(to - from) : 'x'.repeat(to - from);
    return text.slice(0, from) + token + text.slice(to);
  }, query);

/** The parser's syntax tree of a query that may have placeholders, and the text that was parsed. */
export const readable = (query: string): { readonly top: SyntaxNode; readonly text: string } => {
  const text = parseable(query);
  return { top: parser.parse(text).topNode, text };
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
