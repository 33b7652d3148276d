// Queries whose series of failures do not exist before the first failure.
import { readSelector } from './selectors.ts';
import { selectsErrors } from './statuses.ts';
import { functionOf, hasError, nodesNamed, type SyntaxNode, textOf, treeOf } from './tree.ts';

export interface Filled {
  readonly query: string;
  /** The selectors that nothing has to match any more. */
  readonly selectors: readonly string[];
  /** The same for reports: `r{code=~"5.."}`, without what selects the version. */
  readonly shown: readonly string[];
}

/** Functions that return 0 when all inputs are 0. */
const KEEP_ZERO = ['Sum', 'Avg', 'Max', 'Min', 'Rate', 'Irate', 'Increase', 'Round', 'Ceil', 'Floor'];
const TRANSPARENT = ['ParenExpr', 'MatrixSelector', 'OffsetExpr', 'StepInvariantExpr', 'FunctionCallBody'];
const ARITHMETIC = ['Add', 'Sub', 'Mul', 'Div'];

/**
 * A series of failures begins with the first one, so `sum(rate(r{code=~"5.."}[1m])) / sum(rate(r[1m]))` is empty both
 * for a version that never failed and for one that is not scraped. The same expression without the failing codes
 * distinguishes them. If it has data, with that label, there were requests and none of them failed. So each part that
 * counts failures becomes `(PART or 0 * PART of all codes)`, which is empty as before where there is no data at all.
 * Labels are matched as PromQL does. null: no part counts failures only, or something fills it in already.
 */
export const withoutFailures = (query: string): Filled | null => {
  const top = treeOf(query);
  // MetricsQL, perhaps: what the parts are is not known.
  if (hasError(top)) return null;
  const edits = nodesNamed(top, 'VectorSelector').flatMap((node) => {
    const selector = textOf(node, query);
    const all = ofAllCodes(selector);
    const part = all === null ? null : countingPart(node);
    if (all === null || part === null) return [];
    const [before, after] = [query.slice(part.from, node.from), query.slice(node.to, part.to)];
    const text = `((${textOf(part, query)}) or 0 * (${before}${all.text}${after}))`;
    return [{ from: part.from, to: part.to, text, selector, shown: all.shown }];
  });
  if (edits.length === 0) return null;
  const filled = edits.reduceRight((text, edit) => text.slice(0, edit.from) + edit.text + text.slice(edit.to), query);
  const each = (of: (edit: (typeof edits)[number]) => string): readonly string[] => [...new Set(edits.map(of))];
  return { query: filled, selectors: each(({ selector }) => selector), shown: each(({ shown }) => shown) };
};

/** `r{code=~"5.."}` as `r{code!=""}`; null: it does not ask for failures only. */
const ofAllCodes = (text: string): { readonly text: string; readonly shown: string } | null => {
  const selector = readSelector(text);
  if (!selector.ok) return null;
  const failing = selector.value.matchers.filter(selectsErrors);
  const labelOf = (matcher: string): string => /^(?:"(?:[^"\\]|\\.)*"|\w+)/.exec(matcher)?.[0] ?? '';
  if (failing.length === 0) return null;
  return {
    text: failing.reduce((all, matcher) => all.replace(matcher.text, () => `${labelOf(matcher.text)}!=""`), text),
    shown: `${selector.value.metric ?? ''}{${failing.map((matcher) => matcher.text).join(', ')}}`,
  };
};

/** All round a selector up to the first arithmetic, or the whole. null: there 0 would not be what no failures give. */
const countingPart = (selector: SyntaxNode): SyntaxNode | null => {
  let node = selector;
  for (let { parent } = node; parent?.parent != null; { parent } = parent) {
    if (parent.name === 'BinaryExpr') return isArithmetic(parent) || hasUnmatchedZero(parent, node) ? node : null;
    if (!TRANSPARENT.includes(parent.name) && !keepsZero(parent)) return null;
    if (parent.name !== 'FunctionCallBody') node = parent;
  }
  return node;
};

/** A comparison with `bool` gives a number as they do. */
const isArithmetic = (node: SyntaxNode): boolean =>
  [...ARITHMETIC, 'BoolModifier'].some((name) => node.getChild(name) !== null);

/** `(sum by (namespace) (…) or vector(0)) / sum by (namespace) (…)`: that zero has no labels, and finds no divisor. */
const hasUnmatchedZero = (either: SyntaxNode, part: SyntaxNode): boolean => {
  const isZero = functionOf(either.lastChild) === 'Vector';
  const isGrouped = part.getChild('AggregateModifier') !== null;
  const isDivided = either.parent?.name === 'ParenExpr' && either.parent.parent?.getChild('Div') != null;
  return either.getChild('Or') !== null && isZero && isGrouped && isDivided;
};

const keepsZero = (node: SyntaxNode): boolean =>
  KEEP_ZERO.includes(functionOf(node) ?? node.getChild('AggregateOp')?.firstChild?.name ?? '');

/** Whether a query is made for a selector that finds nothing: it has a fallback, or the selector's absence is asked for. */
export const mayBeEmpty = (query: string, selector: string, isFallback: (text: string) => boolean): boolean =>
  nodesNamed(treeOf(query), 'VectorSelector').every((place) => {
    if (textOf(place, query) !== selector) return true;
    for (let node = place; node.parent !== null; node = node.parent) {
      const { parent } = node;
      if (['Absent', 'AbsentOverTime'].includes(functionOf(parent) ?? '')) return true;
      const [left, right] = [parent.firstChild, parent.lastChild];
      const other = left !== null && left.from === node.from ? right : left;
      if (parent.getChild('Unless') !== null && other === left) return true;
      if (parent.getChild('Or') !== null && other !== null && isFallback(textOf(other, query))) return true;
    }
    return false;
  });
