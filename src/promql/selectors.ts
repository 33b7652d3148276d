// Vector selectors, read from the syntax tree.
import { type Ms, ok, problem, type Result } from '../util/units.ts';
import { type Matcher, matcherOf, unquote } from './matcher.ts';
import { childrenOf, functionOf, hasError, nodesNamed, nodesOf, type SyntaxNode, textOf, treeOf } from './tree.ts';

/** A vector selector without range, offset or @. This much can be read even of an invalid query. */
export interface SelectorText {
  /** As written: `http_requests_total{code=~"5.."}`. */
  readonly text: string;
  /** null: it does not name a single metric. */
  readonly metric: string | null;
  /** Names of the labels it matches on, without `__name__`. */
  readonly labels: readonly string[];
}

/** A selector that can be run on series. */
export interface Selector extends SelectorText {
  /** Label matchers, excluding the metric name. */
  readonly matchers: readonly Matcher[];
  readonly matchesName: (name: string) => boolean;
  /** A label that is not there has the value ''. */
  readonly matchesLabels: (labels: ReadonlyMap<string, string>) => boolean;
}

/** One series of a query's result: its labels, and points with the provider's timestamps (epoch ms), oldest first. */
export interface LabelledSeries {
  readonly labels: Readonly<Record<string, string>>;
  readonly points: readonly (readonly [at: Ms, value: number])[];
}

const NAME = '__name__';

/** Prometheus 3 takes any name in quotes: https://prometheus.io/docs/guides/utf8/#querying */
export const nameOf = (node: SyntaxNode | null | undefined, query: string): string =>
  node?.name === 'QuotedLabelName' ? unquote(textOf(node, query)) : textOf(node, query);

/** `name`: written before or inside the braces. `terms`: all matchers, not compiled. `naming`: the first `__name__="…"`. */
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
  const naming = terms.find(({ label, operator }) => label === NAME && operator === '=');
  const labels = terms.map(({ label }) => label).filter((label) => label !== NAME);
  const selector: SelectorText = { text: textOf(node, query), metric: name || naming?.value || null, labels };
  return { selector, name, terms, naming };
};

/** Every vector selector of a query, in order, each once. */
export const selectorsIn = (query: string): readonly SelectorText[] => {
  const all = nodesNamed(treeOf(query), 'VectorSelector').map((node) => selectorAt(node, query).selector);
  return [...new Map(all.map((selector) => [selector.text, selector])).values()];
};

/** Reads a selector as Prometheus would. Parentheses and comments around it are left out; a problem is a clause. */
export const readSelector = (text: string): Result<Selector, string> => {
  const top = treeOf(text);
  let [node] = childrenOf(top);
  while (node?.name === 'ParenExpr') [node] = childrenOf(node);
  if (node?.name !== 'VectorSelector' || hasError(top))
    return problem('it is not a plain selector such as `http_requests_total{…}`');
  const { selector, name, terms } = selectorAt(node, text);
  try {
    const all = terms.map(matcherOf);
    const onName = all.filter(({ label }) => label === NAME);
    const matchers = all.filter(({ label }) => label !== NAME);
    return ok({
      ...selector,
      matchers,
      matchesName: (one) => (name === '' || one === name) && onName.every(({ matches }) => matches(one)),
      matchesLabels: (labels) => matchers.every(({ label, matches }) => matches(labels.get(label) ?? '')),
    });
  } catch (error) {
    return problem(error instanceof Error ? error.message : 'it cannot be parsed');
  }
};

/** The raw points of a selector over a duration. A comment or a parenthesis around the selector is left out. */
export const rangeOf = (selector: string, duration: string): string =>
  `${selectorsIn(selector)[0]?.text ?? selector}[${duration}]`;

/** The selector of a classic histogram's `_sum`; null: it does not name a `_bucket` metric, or selects some buckets only. */
export const sumOfHistogram = (histogram: string): string | null => {
  const [selector] = selectorsIn(histogram);
  if (selector?.metric?.endsWith('_bucket') !== true || selector.labels.includes('le')) return null;
  return selector.text.replace(selector.metric, () => `${selector.metric?.slice(0, -'_bucket'.length)}_sum`);
};

/** The argument of each `scalar(…)` in a query. */
export const scalarsIn = (query: string): readonly string[] =>
  nodesOf(treeOf(query))
    .flatMap((node) => (functionOf(node) === 'Scalar' ? (node.getChild('FunctionCallBody') ?? []) : []))
    .map((body) => textOf(body, query));
