import type { RuleId } from '../../base/findings/catalog/index.ts';
import type { ConfiguredMetric } from '../../base/model/metric-spec.ts';
import { findPlaceholders } from '../../base/model/placeholders.ts';
import { batchProviderQueries, type ProviderKind, type ProviderQuery } from '../../base/model/provider-kind.ts';
import type { ProviderSpec } from '../../base/model/providers-spec.ts';
import {
  findPlaceholderError,
  findPlaceholderWarning,
  findQueryPlaceholders,
  findUnclosedQueryPlaceholders,
  TARGET_GROUP_PLACEHOLDER,
} from '../../base/model/query-language.ts';
import { PLACEHOLDERS } from '../../base/model/spec.ts';
import type { MetricFields } from '../metrics/metric-fields.ts';
import { hasPerVersionPlaceholder } from '../metrics/syntax.ts';
import type { ReportWarning } from '../text/reporter.ts';
import { findMapEntry, type MapTree } from '../text/tree.ts';
import { quoteUserValue, suggestClosestName } from '../text/words.ts';
import type { ParsedVendorConfig } from './vendor.ts';

/** Returns true if a metric is written in the query language of the `store` provider. */
export const usesVendorQueryLanguage = (tree: MapTree): boolean => {
  const hasKey = (key: string): boolean => findMapEntry(tree, key) !== null;
  return ['requests', 'failures', 'query'].some(hasKey) && !['language', 'url', 'external'].some(hasKey);
};

const hasTargetGroupPlaceholder = (text: string): boolean =>
  findPlaceholders(text).some(({ name }) => name === TARGET_GROUP_PLACEHOLDER);

type QueryProblem = readonly [offset: number, message: string];

const LOOKS_LIKE_PROMQL = /^\s*\w+\{\s*\w+\s*(?:=~?|!=)\s*"/;
const USE_PROMQL_HINT = 'To use `prometheus` or `scrape`, add `language: promql` to the metric';

const findVendorQueryProblems = (kind: ProviderKind, query: ProviderQuery): readonly QueryProblem[] => {
  const { text, use } = query;
  if (text.trim() === '') return [[0, 'The query is empty']];

  const validPlaceholders: string[] = [...PLACEHOLDERS];
  if (kind.language.hasTargetGroups) validPlaceholders.push(TARGET_GROUP_PLACEHOLDER);
  const placeholders = findQueryPlaceholders(kind.language, text);
  const ignoresVersion =
    use === 'count' &&
    placeholders.every(({ name }) => validPlaceholders.includes(name)) &&
    !hasPerVersionPlaceholder(text) &&
    !hasTargetGroupPlaceholder(text);

  const problems: QueryProblem[] = [];
  for (const offset of findUnclosedQueryPlaceholders(kind.language, text))
    problems.push([offset, 'The placeholder has no closing `}}`']);
  for (const placeholder of placeholders) {
    const { name, startOffset } = placeholder;
    const message = validPlaceholders.includes(name)
      ? findPlaceholderError(kind.language, text, placeholder)
      : `Unknown placeholder ${quoteUserValue(name)}${suggestClosestName(name, validPlaceholders)}`;
    if (message !== null) problems.push([startOffset, message]);
  }
  const vendorProblem = kind.findQueryError?.({ ...query, text: text.trim() }) ?? null;
  if (vendorProblem !== null) problems.push([0, vendorProblem]);
  if (ignoresVersion)
    problems.push([
      0,
      'The query reads the same data for canary and stable, so it can never fail. Select by a placeholder such as `{{deployment}}`',
    ]);

  if (problems.length > 0 && LOOKS_LIKE_PROMQL.test(text))
    return [[0, `This is PromQL, but \`store\` is ${kind.title}. ${USE_PROMQL_HINT}`]];
  return problems;
};

const toProviderQuery = (key: string, text: string): ProviderQuery => ({
  text,
  use: key === 'query' ? 'value' : 'count',
  isFailures: key === 'failures',
});

/** Validates a query in the language of the `store` provider, and returns it without rewriting it. */
export const readVendorQuery = (
  { readScalar, report, tree }: MetricFields,
  key: string,
  kind: ProviderKind,
): string => {
  const node = readScalar(key);
  if (node === null) return '';
  for (const [offset, message] of findVendorQueryProblems(kind, toProviderQuery(key, node.text)))
    report(node.locateOffset(offset), message);
  const every = key === 'query' ? findMapEntry(tree, 'every') : null;
  if (every !== null)
    report(
      every.place,
      '`store` metrics are measured once per bucket. Remove `every`, or set `bucket` in `store-settings`',
    );
  return node.text.trim();
};

const listVendorQueries = (metric: ConfiguredMetric): readonly ProviderQuery[] => {
  if (metric.provider === undefined) return [];
  if (metric.kind === 'measured') return [toProviderQuery('query', metric.query)];
  return metric.kind === 'counted'
    ? [toProviderQuery('requests', metric.requests), toProviderQuery('failures', metric.failures)]
    : [];
};

/** Warns about vendor queries that are valid but probably wrong. Each warning appears once for each metric. */
export const warnOfSuspectVendorQueries = (
  metrics: readonly ConfiguredMetric[],
  kind: ProviderKind,
  warn: ReportWarning,
): void => {
  const allQueries = metrics.flatMap(listVendorQueries);
  for (const metric of metrics) {
    const ruleByMessage = new Map<string, RuleId>();
    for (const query of listVendorQueries(metric)) {
      if (LOOKS_LIKE_PROMQL.test(query.text))
        ruleByMessage.set(`This looks like PromQL. ${USE_PROMQL_HINT}`, 'vendor-query-is-promql');
      for (const placeholder of findQueryPlaceholders(kind.language, query.text)) {
        const message = findPlaceholderWarning(kind.language, query.text, placeholder);
        if (message !== null) ruleByMessage.set(message, 'vendor-query-placeholder');
      }
      const vendorWarning = kind.findQueryWarning?.(query, allQueries) ?? null;
      if (vendorWarning !== null) ruleByMessage.set(vendorWarning, 'vendor-query-suspect');
    }
    for (const [message, rule] of ruleByMessage) warn(rule, `Metric ${quoteUserValue(metric.name)}: ${message}`);
  }
};

/**
 * Marks a metric as read from the `store` provider. The number of API requests depends on the other metrics, and is
 * added by `withVendorApiCallCount`.
 */
export const toVendorMetric = (
  metric: ConfiguredMetric,
  { kind, spec }: ParsedVendorConfig,
  warn: ReportWarning,
): ConfiguredMetric => {
  if (metric.kind === 'measured' && !hasPerVersionPlaceholder(metric.query) && !hasTargetGroupPlaceholder(metric.query))
    warn(
      'query-same-for-both-versions',
      `Metric ${quoteUserValue(metric.name)} reads the same data for canary and stable. Select by a placeholder such as \`{{deployment}}\``,
    );
  const { name, bucketMs, delayMs } = spec ?? kind;
  return { ...metric, provider: { name, bucketMs, delayMs, apiRequestsPerPoll: 0 } };
};

/**
 * Adds to each vendor metric the number of API requests that one poll of all metrics needs. Each query counts twice,
 * for canary and stable.
 */
export const withVendorApiCallCount = (
  metrics: readonly ConfiguredMetric[],
  { kind }: ParsedVendorConfig,
): readonly ConfiguredMetric[] => {
  const apiRequestsPerPoll = batchProviderQueries(kind, [...metrics, ...metrics].flatMap(listVendorQueries)).length;
  return metrics.map((metric) =>
    metric.provider === undefined ? metric : { ...metric, provider: { ...metric.provider, apiRequestsPerPoll } },
  );
};

/**
 * Sets `readsTargetGroups` if any query has the placeholder for an AWS load balancer target group, whose value must be
 * looked up in the cluster.
 */
export const withTargetGroupLookup = (spec: ProviderSpec, metrics: readonly ConfiguredMetric[]): ProviderSpec =>
  metrics.flatMap(listVendorQueries).some(({ text }) => hasTargetGroupPlaceholder(text))
    ? { ...spec, readsTargetGroups: true }
    : spec;
