// What the syntax tree of a PromQL query says about its result.

import { expressionOf } from '../../config/metrics/syntax.ts';
import { nodesOf, readable } from '../../promql/tree.ts';
import { matcherNodes, matcherOf, type Node, sliceOf } from './arms.ts';

const rootOf = (query: string): Node | null => expressionOf(readable(query).top);
const nameOf = (node: Node | null | undefined, query: string): string => sliceOf(node?.firstChild, query).toLowerCase();

const operandsOf = (node: Node): readonly Node[] => {
  if (node.name === 'BinaryExpr') return [node.firstChild, node.lastChild].filter((one) => one !== null);
  if (node.name === 'ParenExpr' || node.name === 'UnaryExpr') return node.lastChild === null ? [] : [node.lastChild];
  return node.getChild('FunctionCallBody')?.getChildren('Expr') ?? [];
};

const isRange = ({ name }: Node): boolean => name === 'MatrixSelector' || name === 'SubqueryExpr';
const isNumber = ({ name }: Node): boolean => name === 'NumberDurationLiteral';

/** `gone`: labels that an enclosing function removes. */
const isSingle = (node: Node, query: string, gone: readonly string[] = []): boolean => {
  const name = nameOf(node, query);
  if (isNumber(node) || node.name === 'StringLiteral') return true;
  if (node.name === 'FunctionCall' && name === 'scalar') return true;
  if (node.name === 'AggregateExpr') {
    const modifier = node.getChild('AggregateModifier');
    if (modifier === null) return !['topk', 'bottomk', 'count_values'].includes(name);
    const fixed = matcherNodes(node)
      .map((one) => matcherOf(one, query))
      .flatMap(({ label, operator }) => (operator === '=' ? [label] : []));
    const labels = modifier.getChild('GroupingLabels')?.getChildren('LabelName') ?? [];
    return nameOf(modifier, query) === 'by' && labels.every((one) => [...gone, ...fixed].includes(sliceOf(one, query)));
  }
  if (!['FunctionCall', 'BinaryExpr', 'ParenExpr', 'UnaryExpr'].includes(node.name)) return false;
  return operandsOf(node).every((one) => isSingle(one, query, name === 'histogram_quantile' ? ['le'] : gone));
};

/** Whether the query gives at most one series, however many pods there are. */
export const givesOneSeries = (query: string): boolean => {
  const root = rootOf(query);
  // A range is no number at all, which the check of the metric reports.
  return root === null || isRange(root) || isSingle(root, query);
};

/** The power to which the value grows with traffic or pods: 1 for a sum, 0 for a ratio of sums or an average. */
const degreeOf = (node: Node, query: string): number => {
  const name = nameOf(node, query);
  if (node.name === 'AggregateExpr' && (name === 'sum' || name === 'count')) return 1;
  if (node.name === 'FunctionCall' && name.startsWith('histogram_')) return name === 'histogram_count' ? 1 : 0;
  if (node.name === 'FunctionCall' && ['rate', 'irate', 'increase'].includes(name)) return 1;
  const degrees = operandsOf(node).map((one) => degreeOf(one, query));
  const isRatio = node.name === 'BinaryExpr' && node.getChild('Div') !== null;
  return isRatio ? (degrees[0] ?? 0) - (degrees[1] ?? 0) : Math.max(0, ...degrees);
};

/** Whether the value is a total, which is lower for a version that has less of the traffic. */
export const isTotal = (query: string): boolean => {
  const root = rootOf(query);
  return root !== null && degreeOf(root, query) > 0;
};

/** Whether a longer range changes the value's scale, as with `increase` or `max_over_time`; a rate is per second. */
export const dependsOnRange = (query: string): boolean =>
  nodesOf(readable(query).top)
    .filter(isRange)
    .some((range) => !['rate', 'irate'].includes(nameOf(range.parent?.parent, query)));
