// Infers from a PromQL query's syntax tree whether it returns a single series, returns a total, or depends on its
// range.

import { listSyntaxNodes, parseTreeWithPlaceholders } from '../../base/promql/tree.ts';
import { getRootExpressionNode } from '../../config/metrics/syntax.ts';
import {
  getSyntaxNodeText,
  listLabelMatcherNodes,
  parseLabelMatcherNode,
  type QuerySyntaxNode,
} from './version-selectors.ts';

export const parseRootExpression = (query: string): QuerySyntaxNode | null =>
  getRootExpressionNode(parseTreeWithPlaceholders(query).top);
const getFunctionName = (node: QuerySyntaxNode | null | undefined, query: string): string =>
  getSyntaxNodeText(node?.firstChild, query).toLowerCase();

export const listExpressionOperands = (node: QuerySyntaxNode): readonly QuerySyntaxNode[] => {
  if (node.name === 'BinaryExpr') return [node.firstChild, node.lastChild].filter((operand) => operand !== null);
  if (node.name === 'ParenExpr' || node.name === 'UnaryExpr') return node.lastChild === null ? [] : [node.lastChild];
  return node.getChild('FunctionCallBody')?.getChildren('Expr') ?? [];
};

const isRangeVectorNode = ({ name }: QuerySyntaxNode): boolean => name === 'MatrixSelector' || name === 'SubqueryExpr';
const isNumberLiteralNode = ({ name }: QuerySyntaxNode): boolean => name === 'NumberDurationLiteral';

/**
 * True if the expression returns at most one series. `removedLabels` are the labels that an enclosing function removes.
 */
const isSingleSeriesExpression = (
  node: QuerySyntaxNode,
  query: string,
  removedLabels: readonly string[] = [],
): boolean => {
  const name = getFunctionName(node, query);
  if (isNumberLiteralNode(node) || node.name === 'StringLiteral') return true;
  if (node.name === 'FunctionCall' && name === 'scalar') return true;
  if (node.name === 'AggregateExpr') {
    const modifier = node.getChild('AggregateModifier');
    if (modifier === null) return !['topk', 'bottomk', 'count_values'].includes(name);
    const fixedLabels = listLabelMatcherNodes(node)
      .map((matcherNode) => parseLabelMatcherNode(matcherNode, query))
      .filter(({ operator }) => operator === '=')
      .map(({ label }) => label);
    const labels = modifier.getChild('GroupingLabels')?.getChildren('LabelName') ?? [];
    return (
      getFunctionName(modifier, query) === 'by' &&
      labels.every((label) => [...removedLabels, ...fixedLabels].includes(getSyntaxNodeText(label, query)))
    );
  }
  if (!['FunctionCall', 'BinaryExpr', 'ParenExpr', 'UnaryExpr'].includes(node.name)) return false;
  return listExpressionOperands(node).every((operand) =>
    isSingleSeriesExpression(operand, query, name === 'histogram_quantile' ? ['le'] : removedLabels),
  );
};

/** True if the query returns at most one series, however many pods there are. */
export const isSingleSeriesQuery = (query: string): boolean => {
  const root = parseRootExpression(query);
  // A range vector is treated as a single series, so that it is not wrapped in `min()` or `max()`. Metric validation
  // later rejects the query.
  return root === null || isRangeVectorNode(root) || isSingleSeriesExpression(root, query);
};

/**
 * Returns the exponent n for which a PromQL expression's value is proportional to traffic^n. It is 1 for a sum, count
 * or rate, and 0 for a ratio of two sums.
 */
const computeTrafficScalingExponent = (node: QuerySyntaxNode, query: string): number => {
  const name = getFunctionName(node, query);
  if (node.name === 'AggregateExpr' && (name === 'sum' || name === 'count')) return 1;
  if (node.name === 'FunctionCall' && name.startsWith('histogram_')) return name === 'histogram_count' ? 1 : 0;
  if (node.name === 'FunctionCall' && ['rate', 'irate', 'increase'].includes(name)) return 1;
  const exponents = listExpressionOperands(node).map((operand) => computeTrafficScalingExponent(operand, query));
  const isRatio = node.name === 'BinaryExpr' && node.getChild('Div') !== null;
  return isRatio ? (exponents[0] ?? 0) - (exponents[1] ?? 0) : Math.max(0, ...exponents);
};

/** True if the query's value is a total, which is lower for a version that gets less of the traffic. */
export const isTrafficDependentTotal = (query: string): boolean => {
  const root = parseRootExpression(query);
  return root !== null && computeTrafficScalingExponent(root, query) > 0;
};

/**
 * True if a longer range may change the scale of the query's value, as with `increase` or `max_over_time`. Only `rate`
 * and `irate` count as unaffected, because they are per second.
 */
export const isRangeSensitiveQuery = (query: string): boolean =>
  listSyntaxNodes(parseTreeWithPlaceholders(query).top)
    .filter(isRangeVectorNode)
    .some((range) => !['rate', 'irate'].includes(getFunctionName(range.parent?.parent, query)));
