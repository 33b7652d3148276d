// Reads vector selectors from the syntax tree of a PromQL query.
import { type Ms, ok, problem, type Result } from '../util/units.ts';
import { compileLabelMatcher, type LabelMatcher, unquotePromqlString } from './matcher.ts';
import {
  findSyntaxNodesByName,
  getCalledFunctionName,
  getSyntaxNodeSourceText,
  hasSyntaxError,
  listChildSyntaxNodes,
  listSyntaxNodes,
  parseSyntaxTree,
  type SyntaxNode,
} from './tree.ts';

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
export interface CompiledSelector extends SelectorText {
  /** The selector's label matchers, excluding those on the metric name. */
  readonly matchers: readonly LabelMatcher[];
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
export const readPromqlIdentifier = (node: SyntaxNode | null | undefined, query: string): string =>
  node?.name === 'QuotedLabelName'
    ? unquotePromqlString(getSyntaxNodeSourceText(node, query))
    : getSyntaxNodeSourceText(node, query);

/**
 * Parses a PromQL selector node. In the result, `name` is the metric name written before or inside the braces. `terms`
 * are the uncompiled label matchers, and `naming` is the first `__name__="…"` matcher.
 */
export const parseSelectorNode = (node: SyntaxNode, query: string) => {
  const block = node.getChild('LabelMatchers');
  const name = readPromqlIdentifier(node.getChild('Identifier') ?? block?.getChild('QuotedLabelName'), query);
  const terms = listChildSyntaxNodes(block)
    .filter((item) => item.name.endsWith('LabelMatcher'))
    .map((item) => ({
      text: getSyntaxNodeSourceText(item, query),
      label: readPromqlIdentifier(item.getChild('LabelName') ?? item.getChild('QuotedLabelName'), query),
      operator: getSyntaxNodeSourceText(item.getChild('MatchOp'), query),
      value: unquotePromqlString(getSyntaxNodeSourceText(item.getChild('StringLiteral'), query)),
    }));
  const naming = terms.find(({ label, operator }) => label === METRIC_NAME_LABEL && operator === '=');
  const labels = terms.map(({ label }) => label).filter((label) => label !== METRIC_NAME_LABEL);
  const selector: SelectorText = {
    text: getSyntaxNodeSourceText(node, query),
    metric: name || naming?.value || null,
    labels,
  };
  return { selector, name, terms, naming };
};

/** Lists the distinct vector selectors of a query, in source order. */
export const listQuerySelectors = (query: string): readonly SelectorText[] => {
  const selectors = findSyntaxNodesByName(parseSyntaxTree(query), 'VectorSelector').map(
    (node) => parseSelectorNode(node, query).selector,
  );
  return [...new Map(selectors.map((selector) => [selector.text, selector])).values()];
};

/**
 * Compiles a PromQL selector the way Prometheus would, ignoring parentheses and comments around it. On failure, returns
 * the reason as a clause for an error message.
 */
export const compileSelector = (text: string): Result<CompiledSelector, string> => {
  const top = parseSyntaxTree(text);
  let [node] = listChildSyntaxNodes(top);
  while (node?.name === 'ParenExpr') [node] = listChildSyntaxNodes(node);
  if (node?.name !== 'VectorSelector' || hasSyntaxError(top))
    return problem('it is not a plain selector such as `http_requests_total{…}`');
  const { selector, name, terms } = parseSelectorNode(node, text);
  try {
    const allMatchers = terms.map(compileLabelMatcher);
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
export const buildRangeQuery = (selector: string, duration: string): string =>
  `${listQuerySelectors(selector)[0]?.text ?? selector}[${duration}]`;

/** Adds label matchers to a selector. Comments and parentheses around the selector are dropped. */
export const addSelectorMatchers = (selector: string, matchers: readonly string[]): string => {
  const text = listQuerySelectors(selector)[0]?.text ?? selector;
  if (matchers.length === 0) return text;
  const added = matchers.join(', ');
  return text.includes('{') ? text.replace('{', () => `{${added}, `) : `${text}{${added}}`;
};

/**
 * Returns the `_sum` selector that belongs to a `_bucket` or `_count` selector. Returns null for any other metric, or
 * if only some buckets are selected.
 */
export const toHistogramSumSelector = (histogram: string): string | null => {
  const [selector] = listQuerySelectors(histogram);
  const metric = selector?.metric ?? '';
  if (selector === undefined || !/_(?:bucket|count)$/.test(metric) || selector.labels.includes('le')) return null;
  return selector.text.replace(metric, () => metric.replace(/_[a-z]+$/, '_sum'));
};

/** Builds a preset's `requests` or `failures` for a native histogram, which has no `_count` series. */
export const toNativeHistogramCount = (selector: string): string => `histogram_count(${selector})`;

/** Returns the selector inside `histogram_count(…)`. Any other text is returned as it is. */
export const unwrapNativeHistogramCount = (text: string): string =>
  /^histogram_count\((.*)\)$/s.exec(text)?.[1] ?? text;

/** Lists the argument of each `scalar(…)` call in a query. */
export const listScalarArguments = (query: string): readonly string[] =>
  listSyntaxNodes(parseSyntaxTree(query))
    .filter((node) => getCalledFunctionName(node) === 'Scalar')
    .flatMap((node) => node.getChild('FunctionCallBody') ?? [])
    .map((body) => getSyntaxNodeSourceText(body, query));
