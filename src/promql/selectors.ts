import { parser } from '@prometheus-io/lezer-promql';
import { promqlDurationMs } from '../util/promql-duration.ts';
import type { Ms } from '../util/units.ts';
import { linearOf } from './arithmetic.ts';
import { isCall, parseQuery } from './expression.ts';

/** A vector selector of an expression, without range, offset or @. */
export interface Selector {
  /** As written: `http_requests_total{code=~"5.."}`. */
  readonly text: string;
  /** null when the selector names no single metric. */
  readonly metric: string | null;
  /** Names of the labels it matches on, `__name__` left out. */
  readonly labels: readonly string[];
}

/** The raw points of a selector over a duration. A comment or a parenthesis around the selector is left out. */
export const rangeOf = (selector: string, duration: string): string =>
  `${selectorsIn(selector)[0]?.text ?? selector}[${duration}]`;

/** The selector of a classic histogram's `_sum`; null: it does not name a `_bucket` metric, or selects some buckets only. */
export const sumOfHistogram = (histogram: string): string | null => {
  const [selector] = selectorsIn(histogram);
  if (selector?.metric?.endsWith('_bucket') !== true || selector.labels.includes('le')) return null;
  return selector.text.replace(selector.metric, () => `${selector.metric?.slice(0, -'_bucket'.length)}_sum`);
};

type Node = ReturnType<typeof parser.parse>['topNode'];

/** Every vector selector of a PromQL expression, in order, each once. An expression that is wrong gives what can be read of it. */
export const selectorsIn = (expression: string): readonly Selector[] => {
  const found = new Map<string, Selector>();
  parser.parse(expression).iterate({
    enter: ({ name, node }) => {
      if (name !== 'VectorSelector') return true;
      const selector = toSelector(node, expression);
      found.set(selector.text, selector);
      return false;
    },
  });
  return [...found.values()];
};

const toSelector = (node: Node, expression: string): Selector => {
  const textOf = (part: Node | null): string | null => (part === null ? null : expression.slice(part.from, part.to));
  const matchers = node.getChild('LabelMatchers');
  // Prometheus 3 takes any name in quotes: https://prometheus.io/docs/guides/utf8/#querying
  const quotedIn = (parent: Node | null): string | null =>
    textOf(parent?.getChild('QuotedLabelName') ?? null)?.slice(1, -1) ?? null;
  const pairs = ['UnquotedLabelMatcher', 'QuotedLabelMatcher']
    .flatMap((type) => matchers?.getChildren(type) ?? [])
    .map((matcher) => ({
      label: textOf(matcher.getChild('LabelName')) ?? quotedIn(matcher) ?? '',
      isEqual: textOf(matcher.getChild('MatchOp')) === '=',
      value: unquote(textOf(matcher.getChild('StringLiteral')) ?? ''),
    }));
  const named = pairs.find((pair) => pair.label === '__name__' && pair.isEqual);
  return {
    text: expression.slice(node.from, node.to),
    metric: textOf(node.getChild('Identifier')) ?? quotedIn(matchers) ?? named?.value ?? null,
    labels: pairs.map((pair) => pair.label).filter((label) => label !== '__name__'),
  };
};

const unquote = (literal: string): string => literal.slice(1, -1);

/** What a query multiplies a `histogram_quantile` by; null: it is something else than that and numbers. */
export const quantileFactor = (query: string): number | null => {
  const expression = parseQuery(query);
  if (expression === null) return null;
  const { offset, factor, of } = linearOf(expression);
  return offset === 0 && factor > 0 && isCall(of, 'histogram_quantile') ? factor : null;
};

/** The shortest `[…]` behind a selector, without subqueries; null: there is none, or it is no plain duration. */
export const shortestRange = (expression: string): { readonly text: string; readonly ms: Ms } | null => {
  const found: { readonly text: string; readonly ms: Ms }[] = [];
  parser.parse(expression).iterate({
    enter: ({ name, node }) => {
      const duration = name === 'MatrixSelector' ? node.getChild('DurationExpr') : null;
      if (duration === null) return;
      const text = expression.slice(duration.from, duration.to).trim();
      const ms = promqlDurationMs(text);
      if (ms !== null) found.push({ text, ms });
    },
  });
  return found.sort((one, other) => one.ms - other.ms)[0] ?? null;
};

/** What each `scalar(…)` of an expression is given. */
export const scalarsIn = (expression: string): readonly string[] => {
  const found: string[] = [];
  parser.parse(expression).iterate({
    enter: ({ node }) => {
      const isScalar = node.getChild('FunctionIdentifier')?.firstChild?.name === 'Scalar';
      const body = isScalar ? node.getChild('FunctionCallBody') : null;
      if (body !== null) found.push(expression.slice(body.from, body.to));
    },
  });
  return found;
};
