import { listSyntaxNodes, parseTreeWithPlaceholders } from '../../base/promql/tree.ts';
import type { MetricFields } from './metric-fields.ts';
import { findPromqlProblems, findSingleSelectorText, MAX_QUERY_LENGTH, type PromqlUse } from './syntax.ts';

/**
 * Matches the range variables of Grafana and Flagger, which are rewritten as `[{{window}}]`:
 * https://grafana.com/docs/grafana/latest/datasources/prometheus/template-variables/
 */
const FOREIGN_RANGE_VARIABLES =
  /\[\s*(?:\$__(?:rate_interval|interval|range)|\$\{__(?:rate_interval|interval|range)\}|\{\{\s*interval\s*\}\})\s*\]/g;
/**
 * `{{pods}}` expands to a regular expression. These patterns find it compared with `=` or `!=`, or written without
 * quotes.
 */
const PODS_WITH_EQUALITY_MATCHER = /(!?)=\s*(["'`])(\{\{\s*pods\s*\}\})\2/g;
const PODS_WITHOUT_QUOTES = /(=~|!~)\s*(\{\{\s*pods\s*\}\})/g;

const fixPlaceholderSyntax = (query: string): string =>
  query
    .replace(FOREIGN_RANGE_VARIABLES, '[{{window}}]')
    .replace(
      PODS_WITH_EQUALITY_MATCHER,
      (_, negation: string, quote: string, pods: string) => `${negation || '='}~${quote}${pods}${quote}`,
    )
    .replace(PODS_WITHOUT_QUOTES, '$1"$2"');

const COUNTER_WRAPPER_NODES = ['Sum', 'Rate', 'Irate', 'Increase'];
const VALUE_CHANGING_NODES = [
  'BinaryExpr',
  'UnaryExpr',
  'OffsetExpr',
  'StepInvariantExpr',
  'SubqueryExpr',
  'NumberDurationLiteral',
];

/**
 * A trailing `or vector(0)` can be dropped from a counter query, because a missing series already counts as 0 failures.
 */
const OR_VECTOR_ZERO_SUFFIX = /\s+or\s+(?:on\s*\(\s*\)\s*)?vector\(\s*0\s*\)\s*$/i;

/**
 * Unwraps a dashboard query such as `sum(rate(x[1m]))` to the selector `x`, because the analysis computes increases
 * from the raw counter.
 */
const unwrapCounterSelector = (text: string): string => {
  const query = text.replace(OR_VECTOR_ZERO_SUFFIX, '');
  const { top } = parseTreeWithPlaceholders(query);
  const isPlainCounterQuery = listSyntaxNodes(top).every(
    ({ name, firstChild, parent }) =>
      (!VALUE_CHANGING_NODES.includes(name) || parent?.name === 'MatrixSelector') &&
      (!['FunctionIdentifier', 'AggregateOp'].includes(name) || COUNTER_WRAPPER_NODES.includes(firstChild?.name ?? '')),
  );
  return (isPlainCounterQuery ? findSingleSelectorText(top, query) : null) ?? query;
};

/**
 * Matches a backslash escape. The first group captures an escape that PromQL supports, and the second captures any
 * other: https://prometheus.io/docs/prometheus/latest/querying/basics/#string-literals
 */
const ESCAPE_SEQUENCE = /\\(?:([abfnrtv\\"'0-7xuU])|(.))/gs;

/** Doubles the backslash of escapes that PromQL rejects, such as the `\d` in `code=~"5\d\d"`. */
const fixQueryStringEscapes = (query: string): string => {
  const literals = listSyntaxNodes(parseTreeWithPlaceholders(query).top).filter(
    ({ name, from }) => name === 'StringLiteral' && query.charAt(from) !== '`',
  );
  let text = query;
  // The query's string literals are rewritten from last to first, so that the offsets of the earlier ones stay valid.
  for (const { from, to } of literals.toReversed())
    text = text.slice(0, from) + doubleUnknownEscapes(text.slice(from, to)) + text.slice(to);
  return text;
};

const doubleUnknownEscapes = (literal: string): string =>
  literal.replace(ESCAPE_SEQUENCE, (sequence: string, _validEscape?: string, invalidEscape?: string) =>
    invalidEscape === undefined ? sequence : `\\\\${invalidEscape}`,
  );

/** Matches an `expr` copied from Grafana dashboard JSON, with escaped inner quotes and optional outer quotes. */
const JSON_ESCAPED_QUERY = /^"?((?:[^"\\]|\\["\\/nrt]|\\u[0-9a-f]{4})*?)(?:",?)?$/i;

const unescapeDashboardJson = (text: string): string => {
  const inner =
    /[=~]\s*\\"/.test(text) && text.length <= MAX_QUERY_LENGTH ? JSON_ESCAPED_QUERY.exec(text.trim())?.[1] : undefined;
  return inner === undefined ? text : String(JSON.parse(`"${inner.replace(/\p{Cc}/gu, ' ')}"`));
};

/**
 * Removes copy-and-paste artefacts from a query: JSON escapes, curly quotes, non-breaking spaces and a trailing `;`.
 */
const removeCopyPasteArtefacts = (text: string): string =>
  unescapeDashboardJson(text)
    .replace(/[“”„]/g, '"')
    .replace(/[‘’]/g, "'")
    .replaceAll('\u00a0', ' ')
    .trimEnd()
    .replace(/;$/, '');

/**
 * Corrects common mistakes in an invalid PromQL query, using the fewest corrections that make it valid. A valid query
 * is returned unchanged. If no correction helps, only string escapes are fixed, so that error positions still fit the
 * user's text.
 */
export const normalisePromql = (text: string, use: PromqlUse): string => {
  if (text.length > MAX_QUERY_LENGTH) return text;
  const query = fixQueryStringEscapes(text);
  if (findPromqlProblems(query, use).length === 0) return query;
  const candidates = [query, fixQueryStringEscapes(removeCopyPasteArtefacts(text))].map((candidate) =>
    use === 'expression' ? fixPlaceholderSyntax(candidate) : unwrapCounterSelector(fixPlaceholderSyntax(candidate)),
  );
  return candidates.find((candidate) => findPromqlProblems(candidate, use).length === 0) ?? query;
};

const MAX_SHOWN_QUERY_LENGTH = 300;

const PROMQL_USE_BY_KEY: Readonly<Record<string, PromqlUse>> = {
  query: 'expression',
  requests: 'counter',
  failures: 'counter',
  histogram: 'histogram',
};

/** Returns a warning for each query of a metric that had to be rewritten to be valid. */
export const listQueryRewriteWarnings = ({ readScalar }: MetricFields): readonly string[] => {
  const warnings: string[] = [];
  for (const [key, use] of Object.entries(PROMQL_USE_BY_KEY)) {
    const originalQuery = readScalar(key)?.text.trim() ?? '';
    const rewrittenQuery = normalisePromql(originalQuery, use).trim();
    if (rewrittenQuery === originalQuery) continue;
    const line = rewrittenQuery.replace(/[\s\p{Cc}\p{Cf}]+/gu, ' ');
    const displayText =
      line.length > MAX_SHOWN_QUERY_LENGTH || line.includes('`') ? 'shown by the `plan` command' : `\`${line}\``;
    warnings.push(
      `\`${key}\` is not valid as written, and was rewritten as ${displayText}. Use that form to remove this warning`,
    );
  }
  return warnings;
};
