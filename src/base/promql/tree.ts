// Parses a PromQL query into a syntax tree. No other file calls the parser.
import type { SyntaxNode } from '@lezer/common';
import { parser } from '@prometheus-io/lezer-promql';
import { findPlaceholders } from '../model/placeholders.ts';

export type { SyntaxNode };

/**
 * Parses any text into a syntax tree. Parts that are not valid PromQL become error nodes.
 *
 * So does a dot or a non-ASCII letter in an unquoted name. The parser allows those, but Prometheus does so only since
 * 3.17 (CHANGELOG.md, #20169). Quoted names work in every 3.x release.
 */
export const parseSyntaxTree = (query: string): SyntaxNode => {
  const top = parser.parse(query).topNode;
  let text = query;
  top.cursor().iterate(({ name, from, to }) => {
    if (name !== 'Identifier' && name !== 'LabelName') return;
    text = text.slice(0, from) + text.slice(from, to).replaceAll(/[^\w:]/g, '?') + text.slice(to);
  });
  return text === query ? top : parser.parse(text).topNode;
};

/** Replaces each placeholder with a valid token of the same length, so that offsets still match the user's query. */
const replacePlaceholdersWithTokens = (query: string): string => {
  let text = query;
  for (const { name, startOffset, endOffset } of findPlaceholders(query)) {
    const token = name === 'window' ? '5m'.padEnd(endOffset - startOffset) : 'x'.repeat(endOffset - startOffset);
    text = text.slice(0, startOffset) + token + text.slice(endOffset);
  }
  return text;
};

/** Parses a query that may have placeholders. Returns the syntax tree and the text that was actually parsed. */
export const parseTreeWithPlaceholders = (query: string): { readonly top: SyntaxNode; readonly text: string } => {
  const text = replacePlaceholdersWithTokens(query);
  return { top: parseSyntaxTree(text), text };
};

/** Lists a syntax node and all of its descendants. */
export const listSyntaxNodes = (top: SyntaxNode): readonly SyntaxNode[] => {
  const nodes: SyntaxNode[] = [];
  top.cursor().iterate((node) => {
    nodes.push(node.node);
  });
  return nodes;
};

/** Lists the children of a syntax node, skipping comments, which may appear between any two tokens. */
export const listChildSyntaxNodes = (parent: SyntaxNode | null): readonly SyntaxNode[] => {
  const children: SyntaxNode[] = [];
  for (let node = parent?.firstChild ?? null; node !== null; node = node.nextSibling)
    if (node.name !== 'LineComment') children.push(node);
  return children;
};

export const hasSyntaxError = (top: SyntaxNode): boolean => listSyntaxNodes(top).some(({ type }) => type.isError);

/** Finds all syntax nodes with the given name, in source order. */
export const findSyntaxNodesByName = (top: SyntaxNode, name: string): readonly SyntaxNode[] =>
  listSyntaxNodes(top).filter((node) => node.name === name);

export const getSyntaxNodeSourceText = (node: SyntaxNode | null | undefined, query: string): string =>
  node == null ? '' : query.slice(node.from, node.to);

/** Returns the grammar's name for the function that a node calls, such as `AbsentOverTime`. */
export const getCalledFunctionName = (node: SyntaxNode | null): string | undefined =>
  node?.getChild('FunctionIdentifier')?.firstChild?.name;
