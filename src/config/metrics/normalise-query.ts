import { nodesOf, readable } from '../../promql/tree.ts';
import type { MetricFields } from './metric-fields.ts';
import { LONGEST_QUERY, onlySelector, type PromqlUse, promqlProblems } from './syntax.ts';

/** The time that a dashboard or Flagger looks at: https://grafana.com/docs/grafana/latest/datasources/prometheus/template-variables/ */
const OTHER_WINDOWS =
  /\[\s*(?:\$__(?:rate_interval|interval|range)|\$\{__(?:rate_interval|interval|range)\}|\{\{\s*interval\s*\}\})\s*\]/g;
/** Compared as a text, or without its quotes. */
const PODS_AS_TEXT = /(!?)=\s*(["'`])(\{\{\s*pods\s*\}\})\2/g;
const PODS_WITHOUT_QUOTES = /(=~|!~)\s*(\{\{\s*pods\s*\}\})/g;

const spelt = (query: string): string =>
  query
    .replace(OTHER_WINDOWS, '[{{window}}]')
    .replace(PODS_AS_TEXT, (_, not: string, quote: string, pods: string) => `${not || '='}~${quote}${pods}${quote}`)
    .replace(PODS_WITHOUT_QUOTES, '$1"$2"');

const OF_COUNTERS = ['Sum', 'Rate', 'Irate', 'Increase'];
const OTHERWISE = [
  'BinaryExpr',
  'UnaryExpr',
  'OffsetExpr',
  'StepInvariantExpr',
  'SubqueryExpr',
  'NumberDurationLiteral',
];

/** Where nothing has failed yet, nothing is counted as 0 anyway. */
const FILLED_IN = /\s+or\s+(?:on\s*\(\s*\)\s*)?vector\(\s*0\s*\)\s*$/i;

/** Unwraps a dashboard's `sum(rate(x[1m]))` to `x`, whose increase is computed anyway. */
const counterIn = (text: string): string => {
  const query = text.replace(FILLED_IN, '');
  const { top } = readable(query);
  const isOfCounter = nodesOf(top).every(
    ({ name, firstChild, parent }) =>
      (!OTHERWISE.includes(name) || parent?.name === 'MatrixSelector') &&
      (!['FunctionIdentifier', 'AggregateOp'].includes(name) || OF_COUNTERS.includes(firstChild?.name ?? '')),
  );
  return (isOfCounter ? onlySelector(top, query) : null) ?? query;
};

/** Those that PromQL knows: https://prometheus.io/docs/prometheus/latest/querying/basics/#string-literals */
const UNKNOWN_ESCAPE = /\\(?:([abfnrtv\\"'0-7xuU])|(.))/gs;

/** PromQL rejects the `\d` in `code=~"5\d\d"`: it needs a second backslash. */
const escaped = (query: string): string =>
  nodesOf(readable(query).top)
    .filter(({ name, from }) => name === 'StringLiteral' && query.charAt(from) !== '`')
    .reduceRight(
      (text, { from, to }) => text.slice(0, from) + withEscapes(text.slice(from, to)) + text.slice(to),
      query,
    );

const withEscapes = (literal: string): string =>
  literal.replace(UNKNOWN_ESCAPE, (whole: string, _known?: string, other?: string) =>
    other === undefined ? whole : `\\\\${other}`,
  );

/** An `expr` copied from dashboard JSON, with escaped inner quotes and optional outer quotes. */
const IN_JSON = /^"?((?:[^"\\]|\\["\\/nrt]|\\u[0-9a-f]{4})*?)(?:",?)?$/i;

const fromJson = (text: string): string => {
  const inner = /[=~]\s*\\"/.test(text) && text.length <= LONGEST_QUERY ? IN_JSON.exec(text.trim())?.[1] : undefined;
  return inner === undefined ? text : String(JSON.parse(`"${inner.replace(/\p{Cc}/gu, ' ')}"`));
};

/** Without what the place that it was copied from has done to it: JSON's escapes, the quotes and spaces of a page, a `;`. */
const uncopied = (text: string): string =>
  fromJson(text).replace(/[“”„]/g, '"').replace(/[‘’]/g, "'").replaceAll('\u00a0', ' ').trimEnd().replace(/;$/, '');

/**
 * A valid query is returned as it is. An invalid one is returned with the fewest corrections that make it valid, or else as it
 * was written, so that errors point to the right place.
 */
export const normalisedQuery = (text: string, use: PromqlUse): string => {
  if (text.length > LONGEST_QUERY) return text;
  const query = escaped(text);
  if (promqlProblems(query, use).length === 0) return query;
  const corrected = [query, escaped(uncopied(text))].map((one) =>
    use === 'expression' ? spelt(one) : counterIn(spelt(one)),
  );
  return corrected.find((one) => promqlProblems(one, use).length === 0) ?? query;
};

const LONGEST_SHOWN = 300;

const USES: Readonly<Record<string, PromqlUse>> = {
  query: 'expression',
  requests: 'counter',
  failures: 'counter',
  histogram: 'histogram',
};

/** One warning for each query that is not sent as it was written. */
export const corrections = ({ scalar }: MetricFields): readonly string[] =>
  Object.entries(USES).flatMap(([key, use]) => {
    const written = scalar(key)?.text.trim() ?? '';
    const intended = normalisedQuery(written, use).trim();
    if (intended === written) return [];
    const line = intended.replace(/[\s\p{Cc}\p{Cf}]+/gu, ' ');
    const shown = line.length > LONGEST_SHOWN || line.includes('`') ? 'shown by `command: plan`' : `\`${line}\``;
    return [`\`${key}\` is not valid as written, and was rewritten as ${shown}. Use that form to remove this warning`];
  });
