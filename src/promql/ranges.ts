// How far back a query reads, and how its value depends on that.
import { placeholdersIn } from '../rollout/model/placeholders.ts';
import { promqlDurationMs } from '../util/promql-duration.ts';
import type { Ms } from '../util/units.ts';
import { constantOf, filtered, linearOf } from './arithmetic.ts';
import { type Expression, isCall, isOperator, partsOf, type Range, selectorsOf, selectsVersion } from './expression.ts';
import { nodesNamed, nodesOf, readable, textOf, treeOf } from './tree.ts';

/** Functions of counters. Pods that are terminating still export their gauges, but count nothing any more. */
export const COUNTER_FUNCTIONS: readonly string[] = ['rate', 'irate', 'increase'];

/** The ranges of one version's selectors. */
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

/** A query's lookback: none, the `{{window}}` placeholder, or a fixed range. */
type Reach = 'nothing' | 'window' | 'range';

/** Uses the syntax tree, which has these nodes even for MetricsQL that is invalid PromQL. */
export const reachOf = (query: string): Reach => {
  const windows = placeholdersIn(query).filter(({ name }) => name === 'window');
  const reaches = nodesOf(readable(query).top).flatMap((node): readonly Reach[] => {
    if (node.name === 'OffsetExpr' || node.name === 'StepInvariantExpr') return ['range'];
    if (node.name !== 'MatrixSelector' && node.name !== 'SubqueryExpr') return [];
    return [windows.some(({ from }) => from === node.getChild('DurationExpr')?.from) ? 'window' : 'range'];
  });
  return reaches.includes('range') ? 'range' : (reaches[0] ?? 'nothing');
};

export interface Ranged {
  /** The function that it is given to. */
  readonly of: string;
  readonly selector: string;
  /** 0: `{{window}}`, which is always filled. */
  readonly ms: Ms;
  readonly at: Range['at'];
}

/** The range selectors of one version. None where subqueries, `offset` or `@` look back by themselves, whatever the range. */
export const rangedIn = (expression: Expression | null): readonly Ranged[] => {
  const parts = partsOf(expression);
  if (parts.some(({ kind }) => kind === 'subquery' || kind === 'shift')) return [];
  return parts
    .flatMap((call) => (call.kind === 'call' ? call.args.map((range) => ({ of: call.name, range })) : []))
    .flatMap(({ of, range }): readonly Ranged[] => {
      const [selector] = range.args;
      if (range.kind !== 'range' || range.duration === null || selector?.kind !== 'selector') return [];
      const ms = range.duration === 'window' ? 0 : range.duration;
      return selector.matchers.some(selectsVersion) ? [{ of, selector: selector.text, ms, at: range.at }] : [];
    })
    .sort((one, other) => one.at[0] - other.at[0]);
};

export const isCounted = ({ of }: Ranged): boolean => COUNTER_FUNCTIONS.includes(of);

/** Whether a shorter range gives the same number, but for chance. A peak or a sum would be less, and a good canary look worse. */
export const isAverage = (expression: Expression | null, ranged: readonly Ranged[]): boolean => {
  const isShare = partsOf(expression).some(
    (part) => isCall(part, 'histogram_quantile') || (isOperator(part, '/') && constantOf(part.args[1]) === null),
  );
  return ranged.every(({ of }) => ['rate', 'avg_over_time'].includes(of) || (of === 'increase' && isShare));
};

/** The shortest `[…]` behind a selector, without subqueries; null: there is none, or it is no plain duration. */
export const shortestRange = (query: string): { readonly text: string; readonly ms: Ms } | null =>
  nodesNamed(treeOf(query), 'MatrixSelector')
    .flatMap((node) => {
      const text = textOf(node.getChild('DurationExpr'), query).trim();
      const ms = promqlDurationMs(text);
      return ms === null ? [] : [{ text, ms }];
    })
    .sort((one, other) => one.ms - other.ms)[0] ?? null;
