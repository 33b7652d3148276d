// Renders a metric's queries so that they can be pasted into Prometheus.

import { isPromqlMetric } from '../base/model/metric-spec.ts';
import { getStaticPlaceholderValues } from '../base/model/placeholder-names.ts';
import { bindPlaceholders } from '../base/model/placeholders.ts';
import type { PlannedLatency, PlannedMetric } from '../base/model/planned-metric.ts';
import { findQueryGate } from '../base/model/planned-metric.ts';
import type { Target } from '../base/model/target.ts';
import {
  buildRangeQuery,
  toHistogramSumSelector,
  toNativeHistogramCount,
  unwrapNativeHistogramCount,
} from '../base/promql/selectors.ts';
import type { VersionRole } from '../base/util/units.ts';
import { toMarkdownCodeBlock } from './escape.ts';

const VERSION_ROLES: readonly VersionRole[] = ['canary', 'stable'];

/**
 * The window for `rate()` in the report's queries. It contains two samples at Prometheus's default scrape interval of
 * one minute.
 */
const RATE_WINDOW = '2m';

/** The API server truncates a generated name to this length before it appends five characters. */
const MAX_GENERATED_NAME_PREFIX = 58;
const MAX_TEMPLATE_HASH_LENGTH = 10;

/**
 * Builds a regex for the names of the canary's or stable's pods. The report's queries use it, because the canary's pods
 * are gone when the report is read. Stable's regex does not match the canary's pods.
 */
const buildPodNameRegex = (target: Target, version: VersionRole): string => {
  const name = version === 'canary' ? target.canaryDeployment : (target.revisions?.stable ?? target.deployment);
  // A Knative revision's Deployment is named `NAME-deployment`.
  const base = `${name}${target.revisions === undefined ? '' : '-deployment'}-`;
  const prefix = base.slice(0, MAX_GENERATED_NAME_PREFIX).replaceAll('.', '[.]');
  // A pod name that the API server truncated may have lost the dash after its template hash. The regex then matches any
  // ending without vowels. Hashes and random suffixes have none, so stable's pods match and `-canary-` pods do not.
  return base.length + MAX_TEMPLATE_HASH_LENGTH < MAX_GENERATED_NAME_PREFIX
    ? `${prefix}[a-z0-9]+-[a-z0-9]{5}`
    : `${prefix}[^aeiou]+`;
};

/** Returns a metric's queries as they are configured, keyed by their config key. */
export const getConfiguredQueries = (metric: PlannedMetric, version: VersionRole): Readonly<Record<string, string>> => {
  if (metric.kind === 'measured') return { query: metric.query };
  if (metric.judge !== 'comparison') return { query: metric.gate.query };
  if (metric.kind === 'latency')
    return { histogram: (version === 'canary' && metric.canaryHistogram) || metric.histogram };
  const { requests, failures } = (version === 'canary' && metric.canarySelectors) || metric;
  return { requests, failures };
};

const wrapInPromqlRate = (selector: string): string => {
  const rate = `rate(${buildRangeQuery(selector, RATE_WINDOW)})`;
  return unwrapNativeHistogramCount(selector) === selector ? rate : toNativeHistogramCount(rate);
};

const buildLatencyExpression = ({ form }: PlannedLatency, selector: string): string => {
  const rate = wrapInPromqlRate(selector);
  if (form === 'native') return `sum(histogram_sum(${rate}))\n/ sum(histogram_count(${rate}))`;
  if (form === 'summary')
    return `sum(${wrapInPromqlRate(toHistogramSumSelector(selector) ?? selector)})\n/ sum(${rate})`;
  return `histogram_quantile(0.99, sum by (le) (${rate}))`;
};

const buildGraphableExpression = (
  metric: PlannedMetric,
  version: VersionRole,
  bind: (query: string) => string,
): string => {
  const { query = '', histogram = '', requests = '', failures = '' } = getConfiguredQueries(metric, version);
  if (findQueryGate(metric) !== null) return bind(query);
  if (metric.kind === 'latency') return buildLatencyExpression(metric, bind(histogram));
  // A counter of failures usually has no series before the first failure, so `or vector(0)` supplies the zero.
  return `(sum(${wrapInPromqlRate(bind(failures))}) or vector(0))\n/ sum(${wrapInPromqlRate(bind(requests))})`;
};

const getQueryTitle = (metric: PlannedMetric): string => {
  if (findQueryGate(metric) !== null) return 'value';
  if (metric.kind !== 'latency') return 'error rate';
  return metric.form === undefined ? 'p99 latency' : 'mean latency';
};

/**
 * Builds a metric's queries for pasting into Prometheus: one each for canary and stable, or a single query if both are
 * the same.
 */
export const buildPastableQueries = (metric: PlannedMetric, target: Target): readonly string[] => {
  const [canary, stable] = VERSION_ROLES.map((version) => {
    const values = {
      ...getStaticPlaceholderValues(target, version),
      pods: buildPodNameRegex(target, version),
      window: RATE_WINDOW,
    };
    return buildGraphableExpression(metric, version, (query) => bindPlaceholders(query, values));
  });
  const title = getQueryTitle(metric);
  return canary === stable ? [`${canary}`] : [`# canary ${title}\n${canary}`, `# stable ${title}\n${stable}`];
};

const joinConfiguredQueries = (metric: PlannedMetric): string =>
  [...new Set(VERSION_ROLES.flatMap((version) => Object.values(getConfiguredQueries(metric, version))))].join('\n');

/**
 * Each query gets its own code block, and so its own copy button. Queries of providers other than Prometheus keep their
 * placeholders.
 */
export const renderQueryCodeBlocks = (metric: PlannedMetric, target: Target): readonly string[] => {
  if (metric.source === 'access-log') return [];
  if (!isPromqlMetric(metric)) return [toMarkdownCodeBlock(joinConfiguredQueries(metric), 'text')];
  try {
    return buildPastableQueries(metric, target).map((query) => toMarkdownCodeBlock(query, 'promql'));
  } catch {
    // Filling in a placeholder throws if the inserted name is unsafe at that position in the query. The report then
    // shows the query with its placeholders.
    return [toMarkdownCodeBlock(joinConfiguredQueries(metric), 'promql')];
  }
};
