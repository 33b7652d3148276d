// Computes and formats the value of a `query` metric.

import { type Advice, toYamlSnippet } from '../findings/finding.ts';
import { listExpressionSelectors, parsePromql } from '../promql/expression.ts';
import type { LabelMatcher } from '../promql/matcher.ts';
import { isStatusLabel } from '../promql/statuses.ts';
import { formatBytes, formatNumber } from '../util/format.ts';
import { FAILED_KEY, LATENCY_SUM_KEY, REQUESTS_KEY, toSlowCountKey } from './count-keys.ts';
import type { MetricState } from './metric.ts';
import { getCountQuality } from './metric.ts';
import type { MetricSpec } from './metric-spec.ts';
import type { PlannedMetric } from './planned-metric.ts';
import { isFromPreset } from './planned-metric.ts';
import type { QueryFormula, QueryGate } from './query-gate.ts';
import { listCountedBounds, type RouteCounts, sumOverRoutes } from './readings.ts';
import type { Rollout } from './rollout.ts';

/**
 * Interpolates as Prometheus does. The first bucket starts at 0, and a quantile in the `+Inf` bucket is the highest
 * finite bound: https://prometheus.io/docs/prometheus/latest/querying/functions/#histogram_quantile
 */
export const computeHistogramQuantile = (counts: RouteCounts, rank: number): number => {
  const bounds = listCountedBounds(counts);
  let lower = { bound: 0, above: sumOverRoutes(counts, REQUESTS_KEY) };
  const slowerRequests = lower.above - rank * lower.above;
  for (const bound of bounds) {
    const above = sumOverRoutes(counts, toSlowCountKey(bound));
    if (above <= slowerRequests && above < lower.above)
      return lower.bound + ((bound - lower.bound) * (lower.above - slowerRequests)) / (lower.above - above);
    lower = { bound, above };
  }
  return bounds.at(-1) ?? Number.NaN;
};

export const computeStatistic = ({ statistic, rank = 1, bound = 0 }: QueryFormula, counts: RouteCounts): number => {
  if (statistic === 'quantile') return computeHistogramQuantile(counts, rank);
  const requests = sumOverRoutes(counts, REQUESTS_KEY);
  if (statistic === 'mean') return sumOverRoutes(counts, LATENCY_SUM_KEY) / requests;
  if (statistic === 'slow-ratio')
    return listCountedBounds(counts).includes(bound)
      ? sumOverRoutes(counts, toSlowCountKey(bound)) / requests
      : Number.NaN;
  // Failures are queried apart from requests, and can be a scrape ahead.
  return Math.min(1, sumOverRoutes(counts, FAILED_KEY) / requests);
};

/** The result is rounded, so that 1 failure in 100 requests is exactly at a threshold of 99%. */
export const scaleStatistic = ({ offset, factor }: QueryFormula, statistic: number): number =>
  Number((offset + factor * statistic).toPrecision(12));

/** Returns a recognised query's value for these requests, or null if there are none. */
export const computeQueryValue = (formula: QueryFormula, counts: RouteCounts): number | null => {
  if (sumOverRoutes(counts, REQUESTS_KEY) <= 0) return null;
  const value = scaleStatistic(formula, computeStatistic(formula, counts));
  return Number.isFinite(value) ? value : null;
};

/** A success rate keeps the digits that tell 99.96% from 100%. */
const formatPercent = (percent: number): string => {
  if (percent <= 99 || percent >= 100) return formatNumber(percent, '%');
  return `${Number((100 - Number((100 - percent).toPrecision(2))).toPrecision(12))}%`;
};

const formatMilliseconds = (ms: number): string => {
  if (ms >= 1_000) return formatNumber(ms / 1_000, 's');
  return formatNumber(ms < 20 ? ms : Math.round(ms), 'ms');
};

/** Formats a query's value or threshold as a dashboard would, such as `21.2%` or `49 ms`. */
export const formatQueryValue = ({ unit, valueUnit }: Pick<QueryGate, 'unit' | 'valueUnit'>, value: number): string => {
  switch (valueUnit) {
    case 'ratio':
      return formatPercent(100 * value);
    case 'percent':
      return formatPercent(value);
    case 'seconds':
      return formatMilliseconds(1_000 * value);
    case 'milliseconds':
      return formatMilliseconds(value);
    case 'bytes':
      return formatBytes(value);
    default:
      return formatNumber(value, valueUnit ?? unit ?? '');
  }
};

/**
 * Whose value a metric reports. Only with `per-version` may a value be labelled as the canary's. The other scopes have
 * one value, which is recorded as stable's.
 * - `service-wide`: the query reads the canary's series among others, or a value that both versions share.
 * - `without-canary`: none of its series has been the canary's so far.
 * - `unknown`: its provider does not show the series behind a value.
 */
export type QueryScope = 'per-version' | 'service-wide' | 'without-canary' | 'unknown';

export const getQueryScope = (
  spec: PlannedMetric | undefined,
  state: Pick<MetricState, 'readsCanary'> | undefined,
): QueryScope => {
  if (spec === undefined || spec.judge === 'comparison') return 'per-version';
  if (spec.kind !== 'measured') return spec.gate.isServiceWide ? 'service-wide' : 'per-version';
  if (!spec.isSameForBothVersions) return 'per-version';
  if (spec.source === 'vendor' || spec.source === 'endpoint') return 'unknown';
  return state?.readsCanary || spec.isSharedValue ? 'service-wide' : 'without-canary';
};

/** Says what is wrong with a gate as it is written, and what to write instead. Returns null if it has no flaw. */
export const describeQueryFlaw = (spec: MetricSpec): (Advice & { readonly message: string }) | null => {
  const flaw = spec.kind === 'measured' ? spec.flaw : spec.gate?.flaw;
  if (flaw === undefined) return null;
  const state = flaw.kind === 'cannot-fail' ? 'cannot fail as it is written' : 'reads only stable';
  const effect =
    spec.kind === 'measured' ? 'it cannot stop a bad version' : 'canary and stable are compared on its counters';
  const message = `Metric "${spec.name}" ${state}, so ${effect}.`;
  if (flaw.correction === null && flaw.kind === 'reads-only-stable')
    return { message, advice: 'Select by `{{pods}}`.' };
  if (flaw.correction === null) return { message, advice: 'Give it a `min` or `max` that a bad canary would break.' };
  return { message, advice: 'Write it like this:', snippet: toYamlSnippet(flaw.correction) };
};

/** False for counters that several workers share. No step waits for them, and no report shows a figure from them. */
export const isMetricInUse = ({ analysis }: Rollout, name: string): boolean =>
  !analysis.metrics.some((metric) => metric.name === name && getCountQuality(metric) === 'unusable');

const listRequestMatchers = (spec: PlannedMetric | undefined): readonly LabelMatcher[] => {
  if (spec === undefined || spec.kind === 'measured' || isFromPreset(spec)) return [];
  const [selector] = listExpressionSelectors(parsePromql(spec.kind === 'counted' ? spec.requests : spec.histogram));
  return selector?.matchers.filter(({ value }) => !/^\/?\.[*+]$/.test(value)) ?? [];
};

/** True for a query that names its routes or methods. One that excludes routes usually excludes the probes. */
export const selectsSomeRoutes = (spec: PlannedMetric | undefined): boolean => {
  const routeLabels = spec?.kind === 'measured' ? [] : (spec?.signals?.routeLabels ?? []);
  return listRequestMatchers(spec).some(
    ({ label, operator }) =>
      !operator.startsWith('!') &&
      (routeLabels.includes(label) || /^(?:(?:\w+_)?method|handler|path|uri)$/.test(label)),
  );
};

/** True for a query about some routes, methods or statuses, which does not count the canary's other requests. */
export const countsOnlySomeRequests = (spec: PlannedMetric | undefined): boolean =>
  selectsSomeRoutes(spec) ||
  listRequestMatchers(spec).some(({ label }) => isStatusLabel(label) || label.endsWith('method'));
