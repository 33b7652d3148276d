// Corrects a ratio without `sum`. PromQL matches the two sides by their labels, so `rate(r{code="200"}[1m]) /
// rate(r[1m])` divides each series by itself, and a bucket finds no `_count` series at all:
// https://prometheus.io/docs/prometheus/latest/querying/operators/#vector-matching
import { evaluateConstantExpression } from './arithmetic.ts';
import {
  type Expression,
  isBinaryOperation,
  isFunctionCall,
  keepsLabel,
  listExpressionSelectors,
  listSubexpressions,
  parsePromql,
  type SourceSpan,
} from './expression.ts';
import { listMatchersMissingFromSelector } from './matcher.ts';
import { COUNTER_FUNCTIONS } from './ranges.ts';

/** A counter or its rate. `outer` also covers a `sum` around it. */
interface Term {
  readonly inner: Expression & SourceSpan;
  readonly outer: SourceSpan;
}

const PER_SERIES_FUNCTIONS = ['clamp', 'clamp_min', 'clamp_max', 'round', 'ceil', 'floor', 'abs'];
/** The names of counters, and of recording rules for their rates. */
const COUNTER_NAME = /_(?:total|count|bucket)$|:(?:sum_)?(?:i?rate|increase)/;

/** Lists the terms of a division, with a null for each part that is anything else. */
const listTerms = (part: Expression): readonly (Term | null)[] => {
  if (evaluateConstantExpression(part) !== null) return [];
  if (part.kind === 'selector') return [COUNTER_NAME.test(part.metric ?? '') ? { inner: part, outer: part } : null];
  if (part.kind === 'binary' || isFunctionCall(part, ...PER_SERIES_FUNCTIONS)) return part.args.flatMap(listTerms);
  const [argument] = part.args;
  if (part.kind !== 'call' || argument === undefined) return [null];
  if (COUNTER_FUNCTIONS.includes(part.name) && argument.kind === 'range') return [{ inner: part, outer: part }];
  const [term] = part.name === 'sum' && part.grouping !== null ? listTerms(argument) : [];
  return [term?.inner === argument ? { inner: term.inner, outer: part } : null];
};

/** Returns the terms of a division that matches series by the very labels in which its selectors differ. */
const findUnsummedTerms = (division: Expression): readonly Term[] => {
  const sides = division.args.map(listTerms);
  const terms = sides.flat().filter((term) => term !== null);
  if (sides.some((side) => side.length === 0 || side.includes(null))) return [];
  const [parts, selectors] = [listSubexpressions(division), listExpressionSelectors(division)];
  const counters = new Set(selectors.map(({ metric }) => metric?.replace(/_bucket$/, '_count')));
  const ranges = new Set(parts.flatMap((part) => (part.kind === 'range' ? [part.duration] : [])));
  if (counters.size > 1 || counters.has(undefined) || ranges.size > 1) return [];
  const filters = selectors.flatMap((a) => selectors.flatMap((b) => listMatchersMissingFromSelector(a.matchers, b)));
  const keepsFilters = (part: Expression): boolean =>
    !('grouping' in part) ||
    isBinaryOperation(part, 'or') ||
    filters.every(({ label }) => part.grouping === null || keepsLabel(part.grouping, label));
  return filters.length > 0 && parts.every(keepsFilters) ? terms : [];
};

const listUnsummedTerms = (part: Expression): readonly Term[] => {
  // A count of such series is not meant as a ratio.
  if (isFunctionCall(part, 'count', 'count_values')) return [];
  const terms = isBinaryOperation(part, '/') ? findUnsummedTerms(part) : [];
  return terms.length > 0 ? terms : part.args.flatMap(listUnsummedTerms);
};

/** Sums both sides of each ratio that lacks `sum`, whatever wraps it. Any other query is returned as it is. */
export const sumUnsummedRatios = (query: string): string => {
  const expression = parsePromql(query);
  let text = query;
  for (const { inner, outer } of expression === null ? [] : listUnsummedTerms(expression).toReversed()) {
    let term = query.slice(inner.from, inner.to);
    const [selector] = listExpressionSelectors(inner);
    // A sum of all buckets would count each request several times.
    if (selector?.metric?.endsWith('_bucket') && !selector.labels.includes('le'))
      term = term.replace(selector.metric, selector.metric.replace(/_bucket$/, '_count'));
    text = `${text.slice(0, outer.from)}sum(${term})${text.slice(outer.to)}`;
  }
  return text;
};
