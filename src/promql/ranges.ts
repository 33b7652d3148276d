// Determines how far back a PromQL query reads, and how its value depends on the length of that range.
import { placeholdersIn } from '../rollout/model/placeholders.ts';
import { promqlDurationMs } from '../util/promql-duration.ts';
import type { Ms } from '../util/units.ts';
import { constantOf, filtered, linearOf } from './arithmetic.ts';
import { type Expression, isCall, isOperator, partsOf, type Range, selectorsOf, selectsVersion } from './expression.ts';
import { nodesNamed, nodesOf, readable, textOf, treeOf } from './tree.ts';

/**
 * The PromQL functions that read counters. A terminating pod still exports its gauges, but its counters stop rising.
 */
export const COUNTER_FUNCTIONS: readonly string[] = ['rate', 'irate', 'increase'];

/**
 * Returns the distinct range durations of the selectors that select one version, joined into a string for comparison.
 */
const joinVersionRangeDurations = (expression: Expression): string => {
  const durations = partsOf(expression).flatMap((part) =>
    part.kind === 'range' && selectorsOf(part).some(({ matchers }) => matchers.some(selectsVersion))
      ? [part.duration]
      : [],
  );
  return [...new Set(durations)].sort().join();
};

/**
 * True for a query such as `rate(x[1m]) - rate(x[30m])`, which measures the difference between two ranges. With equal
 * ranges, its value would be constant.
 */
export const comparesRanges = (expression: Expression | null): boolean =>
  partsOf(expression).some((part) => {
    if (part.kind !== 'binary' || isOperator(part, '+', 'and', 'or', 'unless')) return false;
    return new Set(part.args.map(joinVersionRangeDurations).filter((durations) => durations !== '')).size > 1;
  });

const PROPORTIONAL_FUNCTIONS = ['sum', 'avg', 'max', 'min', 'topk', 'bottomk', 'abs', 'round', 'ceil', 'floor'];

/**
 * True if the query's value grows in proportion to the counted events, as sums of rates or increases and their
 * multiples do.
 */
export const isAmount = (expression: Expression | null | undefined): boolean => {
  if (expression == null) return false;
  const { offset, factor, of } = linearOf(expression);
  if (offset !== 0 || factor <= 0) return false;
  if (isCall(of, ...COUNTER_FUNCTIONS)) return true;
  if (isCall(of, ...PROPORTIONAL_FUNCTIONS)) return of.args.some(isAmount);
  if (isOperator(of, '+', 'or')) return of.args.every((operand) => constantOf(operand) === 0 || isAmount(operand));
  return isAmount(filtered(of));
};

/** How far a query looks back: not at all, by the `{{window}}` placeholder, or by a fixed range. */
type LookbackKind = 'nothing' | 'window' | 'range';

/**
 * Classifies a query's lookback from the raw syntax tree, which has range and offset nodes even for MetricsQL that is
 * invalid PromQL.
 */
export const reachOf = (query: string): LookbackKind => {
  const windows = placeholdersIn(query).filter(({ name }) => name === 'window');
  const lookbacks = nodesOf(readable(query).top).flatMap((node): readonly LookbackKind[] => {
    if (node.name === 'OffsetExpr' || node.name === 'StepInvariantExpr') return ['range'];
    if (node.name !== 'MatrixSelector' && node.name !== 'SubqueryExpr') return [];
    return [windows.some(({ from }) => from === node.getChild('DurationExpr')?.from) ? 'window' : 'range'];
  });
  return lookbacks.includes('range') ? 'range' : (lookbacks[0] ?? 'nothing');
};

export interface Ranged {
  /** The name of the PromQL function that the range is passed to, such as `rate`. */
  readonly of: string;
  readonly selector: string;
  /** The length of the range. It is 0 for `{{window}}`, which never has to be shortened or prorated. */
  readonly ms: Ms;
  readonly at: Range['at'];
}

/**
 * Lists the range selectors that select one version. Returns none if the query has a subquery, `offset` or `@`, because
 * those look back regardless of the range.
 */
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
    .sort((a, b) => a.at[0] - b.at[0]);
};

export const isCounted = ({ of }: Ranged): boolean => COUNTER_FUNCTIONS.includes(of);

/**
 * True if a shorter range gives the same value apart from noise. A peak or a sum would shrink with the range, which
 * could make a healthy canary look worse.
 */
export const isAverage = (expression: Expression | null, rangeSelectors: readonly Ranged[]): boolean => {
  const isRatio = partsOf(expression).some(
    (part) => isCall(part, 'histogram_quantile') || (isOperator(part, '/') && constantOf(part.args[1]) === null),
  );
  return rangeSelectors.every(({ of }) => ['rate', 'avg_over_time'].includes(of) || (of === 'increase' && isRatio));
};

/**
 * Finds the shortest range that follows a selector, ignoring subqueries. Returns null if no range is a plain duration.
 */
export const shortestRange = (query: string): { readonly text: string; readonly ms: Ms } | null =>
  nodesNamed(treeOf(query), 'MatrixSelector')
    .flatMap((node) => {
      const text = textOf(node.getChild('DurationExpr'), query).trim();
      const ms = promqlDurationMs(text);
      return ms === null ? [] : [{ text, ms }];
    })
    .sort((a, b) => a.ms - b.ms)[0] ?? null;
