// Reads vector selectors from the syntax tree of a PromQL query.
import { type Ms, ok, problem, type Result } from '../util/units.ts';
import { type Matcher, matcherOf, unquote } from './matcher.ts';
import { childrenOf, functionOf, hasError, nodesNamed, nodesOf, type SyntaxNode, textOf, treeOf } from './tree.ts';

/** A vector selector without its range, `offset` or `@`. These fields can be read even from an invalid query. */
export interface SelectorText {
  /** The selector as it is written in the query, such as `http_requests_total{code=~"5.."}`. */
  readonly text: string;
  /** The metric name. Null if the selector does not name exactly one metric. */
  readonly metric: string | null;
  /** The names of the labels that the selector matches on, excluding `__name__`. */
  readonly labels: readonly string[];
}

/** A selector with compiled matchers, which can be tested against a series. */
export interface Selector extends SelectorText {
  /** The selector's label matchers, excluding those on the metric name. */
  readonly matchers: readonly Matcher[];
  readonly matchesName: (name: string) => boolean;
  /** Tests a series' labels against the selector. A missing label counts as an empty string, as in Prometheus. */
  readonly matchesLabels: (labels: ReadonlyMap<string, string>) => boolean;
}

/**
 * One series of a query result. Its points have the metrics provider's timestamps in epoch milliseconds, oldest first.
 */
export interface LabelledSeries {
  readonly labels: Readonly<Record<string, string>>;
  readonly points: readonly (readonly [at: Ms, value: number])[];
}

const METRIC_NAME_LABEL = '__name__';

/**
 * Reads a metric or label name. Prometheus 3 accepts any name in quotes:
 * https://prometheus.io/docs/guides/utf8/#querying
 */
export const nameOf = (node: SyntaxNode | null | undefined, query: string): string =>
  node?.name === 'QuotedLabelName' ? unquote(textOf(node, query)) : textOf(node, query);

/**
 * Parses a selector node. In the result, `name` is the metric name written before or inside the braces, `terms` are the
 * uncompiled matchers, and `naming` is the first `__name__="…"` matcher.
 */
export const selectorAt = (node: SyntaxNode, query: string) => {
  const block = node.getChild('LabelMatchers');
  const name = nameOf(node.getChild('Identifier') ?? block?.getChild('QuotedLabelName'), query);
  const terms = childrenOf(block)
    .filter((item) => item.name.endsWith('LabelMatcher'))
    .map((item) => ({
      text: textOf(item, query),
      label: nameOf(item.getChild('LabelName') ?? item.getChild('QuotedLabelName'), query),
      operator: textOf(item.getChild('MatchOp'), query),
      value: unquote(textOf(item.getChild('StringLiteral'), query)),
    }));
  const naming = terms.find(({ label, operator }) => label === METRIC_NAME_LABEL && operator === '=');
  const labels = terms.map(({ label }) => label).filter((label) => label !== METRIC_NAME_LABEL);
  const selector: SelectorText = { text: textOf(node, query), metric: name || naming?.value || null, labels };
  return { selector, name, terms, naming };
};

/** Lists the distinct vector selectors of a query, in source order. */
export const selectorsIn = (query: string): readonly SelectorText[] => {
  const selectors = nodesNamed(treeOf(query), 'VectorSelector').map((node) => selectorAt(node, query).selector);
  return [...new Map(selectors.map((selector) => [selector.text, selector])).values()];
};

/**
 * Compiles a selector the way Prometheus would, ignoring parentheses and comments around it. On failure, the problem is
 * a clause for use in a message.
 */
export const readSelector = (text: string): Result<Selector, string> => {
  const top = treeOf(text);
  let [node] = childrenOf(top);
  while (node?.name === 'ParenExpr') [node] = childrenOf(node);
  if (node?.name !== 'VectorSelector' || hasError(top))
    return problem('it is not a plain selector such as `http_requests_total{…}`');
  const { selector, name, terms } = selectorAt(node, text);
  try {
    const allMatchers = terms.map(matcherOf);
    const nameMatchers = allMatchers.filter(({ label }) => label === METRIC_NAME_LABEL);
    const matchers = allMatchers.filter(({ label }) => label !== METRIC_NAME_LABEL);
    return ok({
      ...selector,
      matchers,
      matchesName: (metricName) =>
        (name === '' || metricName === name) && nameMatchers.every(({ matches }) => matches(metricName)),
      matchesLabels: (labels) => matchers.every(({ label, matches }) => matches(labels.get(label) ?? '')),
    });
  } catch (error) {
    return problem(error instanceof Error ? error.message : 'it cannot be parsed');
  }
};

/**
 * Builds the query for a selector's raw samples over a duration. Comments and parentheses around the selector are
 * dropped.
 */
export const rangeOf = (selector: string, duration: string): string =>
  `${selectorsIn(selector)[0]?.text ?? selector}[${duration}]`;

/**
 * Returns the `_sum` selector of a classic histogram. Returns null if the selector does not name a `_bucket` metric, or
 * selects only some buckets.
 */
export const sumOfHistogram = (histogram: string): string | null => {
  const [selector] = selectorsIn(histogram);
  if (selector?.metric?.endsWith('_bucket') !== true || selector.labels.includes('le')) return null;
  return selector.text.replace(selector.metric, () => `${selector.metric?.slice(0, -'_bucket'.length)}_sum`);
};

/** Lists the argument of each `scalar(…)` call in a query. */
export const scalarsIn = (query: string): readonly string[] =>
  nodesOf(treeOf(query))
    .flatMap((node) => (functionOf(node) === 'Scalar' ? (node.getChild('FunctionCallBody') ?? []) : []))
    .map((body) => textOf(body, query));
