import { parser } from '@prometheus-io/lezer-promql';
import { type Matcher, readSelector } from './scrape-selector.ts';
import { FIXED } from './status-matchers.ts';
import { selectsGrpcErrors } from './statuses.ts';

type Node = ReturnType<typeof parser.parse>['topNode'];

export interface Filled {
  readonly query: string;
  /** The selectors that nothing has to match any more. */
  readonly selectors: readonly string[];
  /** The same for reports: `r{code=~"5.."}`, without what selects the version. */
  readonly shown: readonly string[];
}

const FAILURES = [
  '400',
  '404',
  '429',
  '500',
  '503',
  '5xx',
  '5XX',
  'error',
  'ERROR',
  'failure',
  'SERVER_ERROR',
  'Internal',
];
const SUCCESSES = ['200', '2xx', '2XX', '0', 'OK', 'ok', 'success', 'SUCCESS'];

/** What gives 0 where there is nothing but zeros. */
const KEEP_ZERO = ['Sum', 'Avg', 'Max', 'Min', 'Rate', 'Irate', 'Increase', 'Round', 'Ceil', 'Floor'];
const TRANSPARENT = ['ParenExpr', 'MatrixSelector', 'OffsetExpr', 'StepInvariantExpr', 'FunctionCallBody'];
const ARITHMETIC = ['Add', 'Sub', 'Mul', 'Div'];

/**
 * A series of failures begins with the first one, so `sum(rate(r{code=~"5.."}[1m])) / sum(rate(r[1m]))` gives nothing for a
 * version that never failed, and nothing for one that is not scraped. What tells them apart is the same expression without
 * the failing codes: where it has data, with that label, there were requests and none of them failed. So each part that
 * counts failures becomes `(PART or 0 * PART of all codes)`, which is empty as before where there is no data at all. Labels
 * are matched as PromQL does. null: no part counts failures only, or something fills it in already.
 */
export const withoutFailures = (query: string): Filled | null => {
  const edits: {
    readonly from: number;
    readonly to: number;
    readonly text: string;
    readonly selector: string;
    readonly shown: string;
  }[] = [];
  let isUnread = false;
  parser.parse(query).iterate({
    enter: ({ name, node, from, to, type }) => {
      // MetricsQL, perhaps: what the parts are is not known.
      if (type.isError) isUnread = true;
      if (name !== 'VectorSelector') return;
      const selector = query.slice(from, to);
      const all = ofAllCodes(selector);
      const part = all === null ? null : countingPart(node);
      if (all === null || part === null) return;
      const [before, after] = [query.slice(part.from, from), query.slice(to, part.to)];
      const text = `((${query.slice(part.from, part.to)}) or 0 * (${before}${all.text}${after}))`;
      edits.push({ from: part.from, to: part.to, text, selector, shown: all.shown });
    },
  });
  if (edits.length === 0 || isUnread) return null;
  const filled = edits.reduceRight((text, edit) => text.slice(0, edit.from) + edit.text + text.slice(edit.to), query);
  const each = (of: (edit: (typeof edits)[number]) => string): readonly string[] => [...new Set(edits.map(of))];
  return { query: filled, selectors: each(({ selector }) => selector), shown: each(({ shown }) => shown) };
};

/** What leaves any success out by `!=` or `!~` takes the words for it that the label does not have. */
const asksForFailures = (matcher: Matcher): boolean => {
  const { label, operator, matches } = matcher;
  if (selectsGrpcErrors(matcher)) return true;
  const taken = SUCCESSES.filter(matches).length;
  const isWithoutSuccess = operator.startsWith('!') ? taken < SUCCESSES.length : taken === 0;
  return !FIXED.includes(label) && isWithoutSuccess && FAILURES.some(matches);
};

/** `r{code=~"5.."}` as `r{code!=""}`; null: it does not ask for failures only. */
const ofAllCodes = (text: string): { readonly text: string; readonly shown: string } | null => {
  const selector = readSelector(text);
  if (!selector.ok) return null;
  const failing = selector.value.matchers.filter(asksForFailures);
  const labelOf = (matcher: string): string => /^(?:"(?:[^"\\]|\\.)*"|\w+)/.exec(matcher)?.[0] ?? '';
  if (failing.length === 0) return null;
  return {
    text: failing.reduce((all, matcher) => all.replace(matcher.text, () => `${labelOf(matcher.text)}!=""`), text),
    shown: `${selector.value.metric ?? ''}{${failing.map((matcher) => matcher.text).join(', ')}}`,
  };
};

/** All round a selector up to the first arithmetic, or the whole. null: there 0 would not be what no failures give. */
const countingPart = (selector: Node): Node | null => {
  let node = selector;
  for (let { parent } = node; parent?.parent != null; { parent } = parent) {
    if (parent.name === 'BinaryExpr') return isArithmetic(parent) || isFilledInVain(parent, node) ? node : null;
    if (!TRANSPARENT.includes(parent.name) && !keepsZero(parent)) return null;
    if (parent.name !== 'FunctionCallBody') node = parent;
  }
  return node;
};

/** A comparison with `bool` gives a number as they do. */
const isArithmetic = (node: Node): boolean =>
  [...ARITHMETIC, 'BoolModifier'].some((name) => node.getChild(name) !== null);

/** `(sum by (namespace) (…) or vector(0)) / sum by (namespace) (…)`: that zero has no labels, and finds no divisor. */
const isFilledInVain = (either: Node, part: Node): boolean => {
  const isZero = either.lastChild?.getChild('FunctionIdentifier')?.firstChild?.name === 'Vector';
  const isGrouped = part.getChild('AggregateModifier') !== null;
  const isDivided = either.parent?.name === 'ParenExpr' && either.parent.parent?.getChild('Div') != null;
  return either.getChild('Or') !== null && isZero && isGrouped && isDivided;
};

const keepsZero = (node: Node): boolean => {
  const called = node.getChild('FunctionIdentifier') ?? node.getChild('AggregateOp');
  return KEEP_ZERO.includes(called?.firstChild?.name ?? '');
};
