import { evaluateConstantExpression } from '../../../base/promql/arithmetic.ts';
import { isBinaryOperation, isFunctionCall, listSubexpressions, parsePromql } from '../../../base/promql/expression.ts';

/**
 * Suggests how to reduce a query with several series to one number. An outer `sum` is usually wrong: percentiles and
 * ratios do not add up, and total memory grows with the pod count, which is lower for the canary.
 */
export const suggestQueryAggregation = (query: string): string => {
  const parts = listSubexpressions(parsePromql(query));
  const isGrouped = parts.some((part) => part.kind === 'call' && part.grouping !== null);
  if (parts.some((part) => isFunctionCall(part, 'histogram_quantile')))
    return 'Aggregate the buckets by `le` only: histogram_quantile(0.99, sum by (le) (rate(…)))';
  if (parts.some((part) => isBinaryOperation(part, '/') && evaluateConstantExpression(part.args[1]) === null))
    return `Sum each side before dividing${isGrouped ? ', without `by`' : ''}: sum(…) / sum(…)${isGrouped ? '. For the worst group, wrap the query in max(…) or min(…)' : ''}`;
  return 'Aggregate with max(…) or min(…) for the worst series, or sum(…) for the total of all pods';
};
