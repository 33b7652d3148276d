// Rewrites queries whose error series do not exist until the first failure, so that they return 0 instead of no data.
import { compileSelector } from './selectors.ts';
import { selectsOnlyErrors } from './statuses.ts';
import {
  findSyntaxNodesByName,
  getCalledFunctionName,
  getSyntaxNodeSourceText,
  hasSyntaxError,
  parseSyntaxTree,
  type SyntaxNode,
} from './tree.ts';

export interface ZeroFilledQuery {
  readonly query: string;
  /** The selectors for failed requests that the rewritten query treats as 0 if they match no series. */
  readonly selectors: readonly string[];
  /**
   * The selectors for failed requests, shortened for reports to the matchers that select errors, such as
   * `r{code=~"5.."}`.
   */
  readonly displaySelectors: readonly string[];
}

/** The PromQL functions that return 0 when all of their inputs are 0. */
const ZERO_PRESERVING_FUNCTIONS = ['Sum', 'Avg', 'Max', 'Min', 'Rate', 'Irate', 'Increase', 'Round', 'Ceil', 'Floor'];
const WRAPPER_NODES = ['ParenExpr', 'MatrixSelector', 'OffsetExpr', 'StepInvariantExpr', 'FunctionCallBody'];
const ARITHMETIC_NODES = ['Add', 'Sub', 'Mul', 'Div'];

/**
 * Rewrites a query so that it returns 0 for a canary or stable that has requests but no failures. Returns null if no
 * part of the query counts only failures, or if it already has a fallback.
 *
 * An error series only appears with the first failure. `sum(rate(r{code=~"5.."}[1m])) / sum(rate(r[1m]))` is therefore
 * empty both when nothing failed and when the pods are not scraped. The same expression over all status codes
 * distinguishes the two cases.
 *
 * Each part that counts failures becomes `(PART or 0 * PART over all codes)`, which is still empty if there is no data
 * at all. Labels are matched by PromQL's rules.
 */
export const zeroFillErrorSeries = (query: string): ZeroFilledQuery | null => {
  const top = parseSyntaxTree(query);
  // A query with a syntax error may be valid MetricsQL. Its structure is then unknown, so it is not rewritten.
  if (hasSyntaxError(top)) return null;
  const edits: { from: number; to: number; text: string }[] = [];
  const selectors = new Set<string>();
  const displaySelectors = new Set<string>();
  for (const node of findSyntaxNodesByName(top, 'VectorSelector')) {
    const selector = getSyntaxNodeSourceText(node, query);
    const anyStatus = toAnyStatusSelector(selector);
    if (anyStatus === null) continue;
    const part = findErrorCountExpression(node);
    if (part === null) continue;
    const before = query.slice(part.from, node.from);
    const after = query.slice(node.to, part.to);
    const text = `((${getSyntaxNodeSourceText(part, query)}) or 0 * (${before}${anyStatus.text}${after}))`;
    edits.push({ from: part.from, to: part.to, text });
    selectors.add(selector);
    displaySelectors.add(anyStatus.displaySelector);
  }
  if (edits.length === 0) return null;

  // The last edit is applied first, so that the offsets of the earlier ones stay valid.
  let filledQuery = query;
  for (const { from, to, text } of edits.toReversed())
    filledQuery = filledQuery.slice(0, from) + text + filledQuery.slice(to);
  return { query: filledQuery, selectors: [...selectors], displaySelectors: [...displaySelectors] };
};

/** Turns `r{code=~"5.."}` into `r{code!=""}`. Returns null if the selector does not select only failures. */
const toAnyStatusSelector = (text: string): { readonly text: string; readonly displaySelector: string } | null => {
  const selector = compileSelector(text);
  if (!selector.ok) return null;
  const errorMatchers = selector.value.matchers.filter(selectsOnlyErrors);
  const getLabelName = (matcher: string): string => /^(?:"(?:[^"\\]|\\.)*"|\w+)/.exec(matcher)?.[0] ?? '';
  if (errorMatchers.length === 0) return null;
  let anyStatusText = text;
  for (const matcher of errorMatchers) {
    anyStatusText = anyStatusText.replace(matcher.text, () => `${getLabelName(matcher.text)}!=""`);
  }
  return {
    text: anyStatusText,
    displaySelector: `${selector.value.metric ?? ''}{${errorMatchers.map((matcher) => matcher.text).join(', ')}}`,
  };
};

/**
 * Finds the part of a query that counts failures, such as `sum(rate(…))`. It walks up from a selector for failed
 * requests to the first arithmetic operator, or to the whole query. Returns null if that part would not be 0 when
 * nothing fails.
 */
const findErrorCountExpression = (selector: SyntaxNode): SyntaxNode | null => {
  let node = selector;
  for (let { parent } = node; parent?.parent != null; { parent } = parent) {
    if (parent.name === 'BinaryExpr')
      return isArithmeticNode(parent) || hasUnmatchedZeroFallback(parent, node) ? node : null;
    if (!WRAPPER_NODES.includes(parent.name) && !isZeroPreservingCall(parent)) return null;
    if (parent.name !== 'FunctionCallBody') node = parent;
  }
  return node;
};

/** True for an arithmetic operator. A comparison with `bool` counts as one, because it also returns a number. */
const isArithmeticNode = (node: SyntaxNode): boolean =>
  [...ARITHMETIC_NODES, 'BoolModifier'].some((name) => node.getChild(name) !== null);

/**
 * Detects an ineffective fallback such as `(sum by (namespace) (…) or vector(0)) / sum by (namespace) (…)`. The
 * `vector(0)` has no labels, so it matches no series of the divisor, and the result is still empty.
 */
const hasUnmatchedZeroFallback = (orNode: SyntaxNode, part: SyntaxNode): boolean => {
  const isZero = getCalledFunctionName(orNode.lastChild) === 'Vector';
  const isGrouped = part.getChild('AggregateModifier') !== null;
  const isDivided = orNode.parent?.name === 'ParenExpr' && orNode.parent.parent?.getChild('Div') != null;
  return orNode.getChild('Or') !== null && isZero && isGrouped && isDivided;
};

const isZeroPreservingCall = (node: SyntaxNode): boolean =>
  ZERO_PRESERVING_FUNCTIONS.includes(
    getCalledFunctionName(node) ?? node.getChild('AggregateOp')?.firstChild?.name ?? '',
  );

/**
 * True if a query can handle the selector matching no series, because it has a fallback or tests for the selector's
 * absence.
 */
export const toleratesEmptySelector = (
  query: string,
  selector: string,
  isFallback: (text: string) => boolean,
): boolean =>
  findSyntaxNodesByName(parseSyntaxTree(query), 'VectorSelector').every((occurrence) => {
    if (getSyntaxNodeSourceText(occurrence, query) !== selector) return true;
    for (let node = occurrence; node.parent !== null; node = node.parent) {
      const { parent } = node;
      if (['Absent', 'AbsentOverTime'].includes(getCalledFunctionName(parent) ?? '')) return true;
      const [left, right] = [parent.firstChild, parent.lastChild];
      const otherOperand = left !== null && left.from === node.from ? right : left;
      if (parent.getChild('Unless') !== null && otherOperand === left) return true;
      if (
        parent.getChild('Or') !== null &&
        otherOperand !== null &&
        isFallback(getSyntaxNodeSourceText(otherOperand, query))
      )
        return true;
    }
    return false;
  });
