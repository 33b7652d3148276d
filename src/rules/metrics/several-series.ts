import { constantOf } from '../../promql/arithmetic.ts';
import { isCall, isOperator, parseQuery, partsOf } from '../../promql/expression.ts';

/**
 * How a query of several series gives one number. A sum round all of it mostly gives a wrong one: percentiles and shares do not
 * add up, and a sum of memory grows with the pods, of which the canary has fewer.
 */
export const towardsOneNumber = (query: string): string => {
  const parts = partsOf(parseQuery(query));
  const isGrouped = parts.some((part) => part.kind === 'call' && part.grouping !== null);
  if (parts.some((part) => isCall(part, 'histogram_quantile')))
    return 'Aggregate the buckets by `le` only: histogram_quantile(0.99, sum by (le) (rate(…)))';
  if (parts.some((part) => isOperator(part, '/') && constantOf(part.args[1]) === null))
    return `Sum each side before dividing${isGrouped ? ', without `by`' : ''}: sum(…) / sum(…)`;
  return 'Aggregate with max(…) or min(…) for the worst series, or sum(…) for the total of all pods';
};
