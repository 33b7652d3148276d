import type { RuleId } from '../../findings/catalog/index.ts';
import { placeholdersIn } from '../../rollout/model/placeholders.ts';
import { inRequests, type ProviderKind, type ProviderQuery } from '../../rollout/model/provider-kind.ts';
import type { ProviderSpec } from '../../rollout/model/providers-spec.ts';
import {
  misplaced,
  placeholdersOf,
  placeholderWarning,
  TARGET_GROUP,
  unclosedOf,
} from '../../rollout/model/query-language.ts';
import { type AskedMetric, PLACEHOLDERS } from '../../rollout/model/spec.ts';
import type { MetricFields } from '../metrics/metric-fields.ts';
import { selectsByVersion } from '../metrics/syntax.ts';
import { entryOf, type MapTree, type Warn, type Warning } from '../text/tree.ts';
import { quote, suggestion } from '../text/words.ts';
import type { ProviderRead } from './vendor.ts';

const LONGEST_QUERY = 10_000;

/** Whether a metric uses the query language of `store`. */
export const isForVendor = (tree: MapTree): boolean => {
  const has = (key: string): boolean => entryOf(tree, key) !== null;
  return ['requests', 'failures', 'query'].some(has) && !['language', 'url', 'external'].some(has);
};

const hasTargetGroup = (text: string): boolean => placeholdersIn(text).some(({ name }) => name === TARGET_GROUP);

type Problem = readonly [offset: number, message: string | null];

const LOOKS_LIKE_PROMQL = /^\s*\w+\{\s*\w+\s*(?:=~?|!=)\s*"/;
const AS_PROMQL = 'To use `prometheus` or `scrape`, add `language: promql` to the metric';

const problemsOf = (kind: ProviderKind, query: ProviderQuery): readonly Problem[] => {
  const { text, use } = query;
  if (text.trim() === '') return [[0, 'The query is empty']];
  if (text.length > LONGEST_QUERY) return [[0, `The query is longer than ${LONGEST_QUERY} characters`]];
  const known: readonly string[] = [...PLACEHOLDERS, ...(kind.language.hasTargetGroups ? [TARGET_GROUP] : [])];
  const uses = placeholdersOf(kind.language, text);
  const isBlind =
    use === 'count' &&
    uses.every(({ name }) => known.includes(name)) &&
    !selectsByVersion(text) &&
    !hasTargetGroup(text);
  const problems: readonly Problem[] = [
    ...unclosedOf(kind.language, text).map((offset): Problem => [offset, 'The placeholder has no closing `}}`']),
    ...uses.map(
      (one): Problem => [
        one.from,
        known.includes(one.name)
          ? misplaced(kind.language, text, one)
          : `Unknown placeholder ${quote(one.name)}${suggestion(one.name, known)}`,
      ],
    ),
    [0, kind.problemOf?.({ ...query, text: text.trim() }) ?? null],
    [
      0,
      isBlind
        ? 'The query reads the same data for canary and stable, so it can never fail. Select by a placeholder such as `{{deployment}}`'
        : null,
    ],
  ];
  return LOOKS_LIKE_PROMQL.test(text) && problems.some(([, message]) => message !== null)
    ? [[0, `This is PromQL, but \`store\` is ${kind.title}. ${AS_PROMQL}`]]
    : problems;
};

const queryOf = (key: string, text: string): ProviderQuery => ({
  text,
  use: key === 'query' ? 'value' : 'count',
  isFailures: key === 'failures',
});

/** Validates a query in the provider's language, and returns it unchanged. */
export const readVendorQuery = ({ scalar, report, tree }: MetricFields, key: string, kind: ProviderKind): string => {
  const given = scalar(key);
  if (given === null) return '';
  for (const [offset, message] of problemsOf(kind, queryOf(key, given.text)))
    if (message !== null) report(given.at(offset), message);
  const every = key === 'query' ? entryOf(tree, 'every') : null;
  if (every !== null)
    report(
      every.place,
      '`store` metrics are measured once per bucket. Remove `every`, or set `bucket` in `store-settings`',
    );
  return given.text.trim();
};

const queriesOf = (metric: AskedMetric): readonly ProviderQuery[] => {
  if (metric.store === undefined) return [];
  if (metric.kind === 'measured') return [queryOf('query', metric.query)];
  return metric.kind === 'counted' ? [queryOf('requests', metric.requests), queryOf('failures', metric.failures)] : [];
};

/** Guesses about valid queries. Each metric gets each warning once. */
export const queryWarnings = (metrics: readonly AskedMetric[], kind: ProviderKind): readonly Warning[] => {
  const all = metrics.flatMap(queriesOf);
  const warningsOf = (query: ProviderQuery): readonly (readonly [string | null, RuleId])[] => [
    [LOOKS_LIKE_PROMQL.test(query.text) ? `This looks like PromQL. ${AS_PROMQL}` : null, 'vendor-query-is-promql'],
    ...placeholdersOf(kind.language, query.text).map(
      (use) => [placeholderWarning(kind.language, query.text, use), 'vendor-query-placeholder'] as const,
    ),
    [kind.warningOf?.(query, all) ?? null, 'vendor-query-suspect'],
  ];
  return metrics.flatMap((metric) =>
    [...new Map(queriesOf(metric).flatMap(warningsOf))].flatMap(([text, rule]): readonly Warning[] =>
      text === null ? [] : [[rule, `Metric ${quote(metric.name)}: ${text}`]],
    ),
  );
};

/** Converts a metric for `store`. Its cost depends on the other metrics, and is added by `withCost`. */
export const asVendorMetric = (metric: AskedMetric, { kind, spec }: ProviderRead, warn: Warn): AskedMetric => {
  if (metric.kind === 'measured' && !selectsByVersion(metric.query) && !hasTargetGroup(metric.query))
    warn(
      'query-same-for-both-versions',
      `Metric ${quote(metric.name)} reads the same data for canary and stable. Select by a placeholder such as \`{{deployment}}\``,
    );
  const { name, bucketMs, delayMs } = spec ?? kind;
  return { ...metric, store: { name, bucketMs, delayMs, requests: 0 } };
};

/** Each query runs for both versions. */
export const withCost = (metrics: readonly AskedMetric[], { kind }: ProviderRead): readonly AskedMetric[] => {
  const requests = inRequests(kind, [...metrics, ...metrics].flatMap(queriesOf)).length;
  return metrics.map((metric) =>
    metric.store === undefined ? metric : { ...metric, store: { ...metric.store, requests } },
  );
};

/** With what its queries need in the cluster. */
export const withNeeds = (spec: ProviderSpec, metrics: readonly AskedMetric[]): ProviderSpec =>
  metrics.flatMap(queriesOf).some(({ text }) => hasTargetGroup(text)) ? { ...spec, readsTargetGroups: true } : spec;
