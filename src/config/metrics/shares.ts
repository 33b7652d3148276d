import { constantOf, linearOf, rounded } from '../../promql/arithmetic.ts';
import { type Expression, isCall, isOperator, type Selector } from '../../promql/expression.ts';
import type { Matcher } from '../../promql/matcher.ts';
import { COUNTER_FUNCTIONS } from '../../promql/ranges.ts';
import { type Outcome, outcomeOf } from '../../promql/statuses.ts';

/** A query that provably divides some series of a counter by all of them. */
export interface Share {
  /** Its value when the numerator selects no request, and when it selects all. */
  readonly ends: readonly [none: number, all: number];
  /** What the numerator selects, going by its status matchers: a guess. */
  readonly selects: Outcome | null;
  /** Numerator and denominator are the same. */
  readonly isConstant: boolean;
  /** The only label that narrows the numerator is kept by `by (…)`, so that each group is divided by itself. */
  readonly keptLabel: string | null;
}

/** `a / b` with any arithmetic on numbers round it: `100 * a / b`, `(1 - a / b) * 100`. null: it may be anything. */
export const shareOf = (expression: Expression | null): Share | null => {
  if (expression === null) return null;
  const { offset, factor, of } = linearOf(expression);
  const share = isOperator(of, '/') ? quotientOf(of) : guardedShare(of);
  if (share === null) return null;
  const [none, all] = share.ends;
  return { ...share, ends: [rounded(offset + factor * none), rounded(offset + factor * all)] };
};

/** The value for all requests of a fraction (1) or a percentage (100); null: the share is scaled in another way. */
export const wholeOf = ({ ends }: Share): 1 | 100 | null => {
  const most = Math.max(...ends);
  return Math.min(...ends) === 0 && (most === 1 || most === 100) ? most : null;
};

/** The responses with which the value rises. */
export const risesWith = ({ ends: [none, all], selects }: Share): Outcome | null => {
  if (selects === null || all > none) return selects;
  return selects === 'failures' ? 'successes' : 'failures';
};

/** `x > 0` and `x or vector(N)` handle missing data or traffic. `value`: that N. */
const guardOf = (expression: Expression): { readonly of: Expression; readonly value: number | null } | null => {
  const [of, right] = expression.args;
  const number = constantOf(right);
  if (expression.kind !== 'binary' || expression.isBool || of === undefined || number === null) return null;
  if (expression.operator === 'or') return { of, value: number };
  return expression.operator === '>' && number === 0 ? { of, value: null } : null;
};

const guardedShare = (expression: Expression): Share | null => {
  const guard = guardOf(expression);
  const share = shareOf(guard?.of ?? null);
  if (share === null || guard?.value == null) return share;
  return Math.min(...share.ends) <= guard.value && guard.value <= Math.max(...share.ends) ? share : null;
};

interface Counter {
  readonly factor: number;
  readonly selector: Selector;
  /** The functions and the range round the selector, outermost first. */
  readonly around: readonly Expression[];
}

/** A multiple of one selector's sum, rate or increase. `defaults`: the values that `or vector(…)` may put in its place. */
const counterOf = (expression: Expression | undefined, defaults: readonly number[]): Counter | null => {
  if (expression === undefined) return null;
  const { offset, factor, of } = linearOf(expression);
  if (offset !== 0) return null;
  if (of.kind === 'selector') return { factor, selector: of, around: [] };
  const guard = guardOf(of);
  const isGuard = guard !== null && (guard.value === null || defaults.includes(guard.value));
  const isCounting = isCall(of, 'sum', ...COUNTER_FUNCTIONS) || (of.kind === 'range' && of.duration !== null);
  const inner = isGuard || isCounting ? counterOf(of.args[0], defaults) : null;
  return inner && { ...inner, factor: factor * inner.factor, around: isGuard ? inner.around : [of, ...inner.around] };
};

/** An increase over a longer range may be above that over a shorter one. */
const shapeOf = ({ around, selector }: Counter): string =>
  JSON.stringify([
    selector.metric,
    around.map((part) =>
      part.kind === 'call'
        ? [part.name, part.grouping?.isExcluding, part.grouping?.labels.toSorted()]
        : part.kind === 'range' && part.duration,
    ),
  ]);

const lacking = (matchers: readonly Matcher[], from: Selector): readonly Matcher[] =>
  matchers.filter(
    ({ label, operator, value }) =>
      !from.matchers.some((one) => one.label === label && one.operator === operator && one.value === value),
  );

const quotientOf = ({ args }: Expression): Share | null => {
  const [part, all] = [counterOf(args[0], [0]), counterOf(args[1], [0, 1])];
  if (part === null || all === null || part.selector.metric === null || shapeOf(part) !== shapeOf(all)) return null;
  if (lacking(all.selector.matchers, part.selector).length > 0) return null;
  const own = lacking(part.selector.matchers, all.selector);
  const [outcome = null, ...others] = new Set(own.flatMap((matcher) => outcomeOf(matcher) ?? []));
  const selects = others.length === 0 ? outcome : null;
  const kept = keptLabelOf(part, own);
  // A group of failures only exists while there are some, so its presence says something.
  const keptLabel = selects === 'successes' || kept === 'le' ? kept : null;
  return { ends: [0, part.factor / all.factor], selects, isConstant: own.length === 0, keptLabel };
};

const keptLabelOf = ({ around }: Counter, own: readonly Matcher[]): string | null => {
  const [sum, ...others] = around.filter((part) => isCall(part, 'sum'));
  const by = sum?.kind === 'call' && others.length === 0 && sum.grouping?.isExcluding === false ? sum.grouping : null;
  return by !== null && own.every(({ label }) => by.labels.includes(label)) ? (own[0]?.label ?? null) : null;
};
