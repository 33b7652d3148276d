import { constantOf, filtered, linearOf } from './arithmetic.ts';
import { type Expression, isCall, isOperator, partsOf, selectorsOf, selectsVersion } from './expression.ts';

/** Functions of counters. Pods that are terminating still export their gauges, but count nothing any more. */
export const COUNTER_FUNCTIONS: readonly string[] = ['rate', 'irate', 'increase'];

/** Of the selectors of one version. */
const durationsOf = (expression: Expression): string => {
  const durations = partsOf(expression).flatMap((part) =>
    part.kind === 'range' && selectorsOf(part).some(({ matchers }) => matchers.some(selectsVersion))
      ? [part.duration]
      : [],
  );
  return [...new Set(durations)].sort().join();
};

/** `rate(x[1m]) - rate(x[30m])` measures the difference between its ranges: with equal ones it would be constant. */
export const comparesRanges = (expression: Expression | null): boolean =>
  partsOf(expression).some((part) => {
    if (part.kind !== 'binary' || isOperator(part, '+', 'and', 'or', 'unless')) return false;
    return new Set(part.args.map(durationsOf).filter((durations) => durations !== '')).size > 1;
  });

const KEEP_AMOUNTS = ['sum', 'avg', 'max', 'min', 'topk', 'bottomk', 'abs', 'round', 'ceil', 'floor'];

/** Whether the value grows in proportion to the events that are counted: sums of rates or increases, and their multiples. */
export const isAmount = (expression: Expression | null | undefined): boolean => {
  if (expression == null) return false;
  const { offset, factor, of } = linearOf(expression);
  if (offset !== 0 || factor <= 0) return false;
  if (isCall(of, ...COUNTER_FUNCTIONS)) return true;
  if (isCall(of, ...KEEP_AMOUNTS)) return of.args.some(isAmount);
  if (isOperator(of, '+', 'or')) return of.args.every((one) => constantOf(one) === 0 || isAmount(one));
  return isAmount(filtered(of));
};
