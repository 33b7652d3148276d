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

const MAX_QUERY_LENGTH = 10_000;

/** Returns true if a metric is written in the query language of the `store` provider. */
export const isForVendor = (tree: MapTree): boolean => {
  const hasKey = (key: string): boolean => entryOf(tree, key) !== null;
  return ['requests', 'failures', 'query'].some(hasKey) && !['language', 'url', 'external'].some(hasKey);
};

const hasTargetGroupPlaceholder = (text: string): boolean =>
  placeholdersIn(text).some(({ name }) => name === TARGET_GROUP);

type QueryProblem = readonly [offset: number, message: string | null];

const LOOKS_LIKE_PROMQL = /^\s*\w+\{\s*\w+\s*(?:=~?|!=)\s*"/;
const USE_PROMQL_HINT = 'To use `prometheus` or `scrape`, add `language: promql` to the metric';

const findVendorQueryProblems = (kind: ProviderKind, query: ProviderQuery): readonly QueryProblem[] => {
  const { text, use } = query;
  if (text.trim() === '') return [[0, 'The query is empty']];
  if (text.length > MAX_QUERY_LENGTH) return [[0, `The query is longer than ${MAX_QUERY_LENGTH} characters`]];
  const validPlaceholders: readonly string[] = [
    ...PLACEHOLDERS,
    ...(kind.language.hasTargetGroups ? [TARGET_GROUP] : []),
  ];
  const placeholders = placeholdersOf(kind.language, text);
  const ignoresVersion =
    use === 'count' &&
    placeholders.every(({ name }) => validPlaceholders.includes(name)) &&
    !selectsByVersion(text) &&
    !hasTargetGroupPlaceholder(text);
  const problems: readonly QueryProblem[] = [
    ...unclosedOf(kind.language, text).map((offset): QueryProblem => [offset, 'The placeholder has no closing `}}`']),
    ...placeholders.map(
      (placeholder): QueryProblem => [
        placeholder.from,
        validPlaceholders.includes(placeholder.name)
          ? misplaced(kind.language, text, placeholder)
          : `Unknown placeholder ${quote(placeholder.name)}${suggestion(placeholder.name, validPlaceholders)}`,
      ],
    ),
    [0, kind.problemOf?.({ ...query, text: text.trim() }) ?? null],
    [
      0,
      ignoresVersion
        ? 'The query reads the same data for canary and stable, so it can never fail. Select by a placeholder such as `{{deployment}}`'
        : null,
    ],
  ];
  return LOOKS_LIKE_PROMQL.test(text) && problems.some(([, message]) => message !== null)
    ? [[0, `This is PromQL, but \`store\` is ${kind.title}. ${USE_PROMQL_HINT}`]]
    : problems;
};

const toProviderQuery = (key: string, text: string): ProviderQuery => ({
  text,
  use: key === 'query' ? 'value' : 'count',
  isFailures: key === 'failures',
});

/** Validates a query in the language of the `store` provider, and returns it without rewriting it. */
export const readVendorQuery = ({ scalar, report, tree }: MetricFields, key: string, kind: ProviderKind): string => {
  const node = scalar(key);
  if (node === null) return '';
  for (const [offset, message] of findVendorQueryProblems(kind, toProviderQuery(key, node.text)))
    if (message !== null) report(node.at(offset), message);
  const every = key === 'query' ? entryOf(tree, 'every') : null;
  if (every !== null)
    report(
      every.place,
      '`store` metrics are measured once per bucket. Remove `every`, or set `bucket` in `store-settings`',
    );
  return node.text.trim();
};

const listVendorQueries = (metric: AskedMetric): readonly ProviderQuery[] => {
  if (metric.store === undefined) return [];
  if (metric.kind === 'measured') return [toProviderQuery('query', metric.query)];
  return metric.kind === 'counted'
    ? [toProviderQuery('requests', metric.requests), toProviderQuery('failures', metric.failures)]
    : [];
};

/** Lists warnings about vendor queries that are valid but probably wrong. Each warning appears once for each metric. */
export const queryWarnings = (metrics: readonly AskedMetric[], kind: ProviderKind): readonly Warning[] => {
  const allQueries = metrics.flatMap(listVendorQueries);
  const listWarnings = (query: ProviderQuery): readonly (readonly [string | null, RuleId])[] => [
    [
      LOOKS_LIKE_PROMQL.test(query.text) ? `This looks like PromQL. ${USE_PROMQL_HINT}` : null,
      'vendor-query-is-promql',
    ],
    ...placeholdersOf(kind.language, query.text).map(
      (use) => [placeholderWarning(kind.language, query.text, use), 'vendor-query-placeholder'] as const,
    ),
    [kind.warningOf?.(query, allQueries) ?? null, 'vendor-query-suspect'],
  ];
  return metrics.flatMap((metric) =>
    [...new Map(listVendorQueries(metric).flatMap(listWarnings))].flatMap(([text, rule]): readonly Warning[] =>
      text === null ? [] : [[rule, `Metric ${quote(metric.name)}: ${text}`]],
    ),
  );
};

/**
 * Marks a metric as read from the `store` provider. The number of API requests depends on the other metrics, and is
 * added by `withProviderRequestCount`.
 */
export const asVendorMetric = (metric: AskedMetric, { kind, spec }: ProviderRead, warn: Warn): AskedMetric => {
  if (metric.kind === 'measured' && !selectsByVersion(metric.query) && !hasTargetGroupPlaceholder(metric.query))
    warn(
      'query-same-for-both-versions',
      `Metric ${quote(metric.name)} reads the same data for canary and stable. Select by a placeholder such as \`{{deployment}}\``,
    );
  const { name, bucketMs, delayMs } = spec ?? kind;
  return { ...metric, store: { name, bucketMs, delayMs, requests: 0 } };
};

/**
 * Adds to each vendor metric the number of API requests that one poll of all metrics needs. Each query counts twice,
 * for canary and stable.
 */
export const withCost = (metrics: readonly AskedMetric[], { kind }: ProviderRead): readonly AskedMetric[] => {
  const requests = inRequests(kind, [...metrics, ...metrics].flatMap(listVendorQueries)).length;
  return metrics.map((metric) =>
    metric.store === undefined ? metric : { ...metric, store: { ...metric.store, requests } },
  );
};

/**
 * Sets `readsTargetGroups` if any query has the target group placeholder, whose value must be looked up in the cluster.
 */
export const withNeeds = (spec: ProviderSpec, metrics: readonly AskedMetric[]): ProviderSpec =>
  metrics.flatMap(listVendorQueries).some(({ text }) => hasTargetGroupPlaceholder(text))
    ? { ...spec, readsTargetGroups: true }
    : spec;
