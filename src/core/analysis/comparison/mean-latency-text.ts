// Chooses and formats the mean latencies that a verdict shows.

import { formatNumber, quoteRouteLabel } from '../../../base/util/format.ts';
import type { AnalysisContext, ScoredMetric } from './scored-metric.ts';
import { compareMeanLatency, findRouteBehindSlowdown, getMsPerHistogramUnit, type MeanLatencies } from './slowdown.ts';

const findMeanSlowdown = ({ slowdown, newPods, repairedShares, state }: ScoredMetric): MeanLatencies | null => {
  const finding = slowdown === null || slowdown.kind === 'none' ? null : slowdown.slowdown;
  if (finding === null && newPods?.repeatedSlowdown === undefined) return null;
  const means = finding?.kind === 'mean' ? finding : null;
  if (means !== null && means.route !== '') return means;
  // After a control, all routes together can fail the analysis before the slow one has enough requests to do so.
  const slowRoute = findRouteBehindSlowdown(state.latencyProfiles?.settledCounts ?? {});
  // A route that the canary repairs is slower because stable fails fast on it.
  return slowRoute === null || repairedShares?.has(slowRoute.route) ? means : slowRoute;
};

/**
 * Formats the means of the slow route, or else the recent means of all routes: " on `/cart`: canary 80 ms, stable 40
 * ms".
 */
export const formatMeanLatencies = (metric: ScoredMetric, { versionUnderTest }: AnalysisContext): string => {
  const { spec, state } = metric;
  const means = findMeanSlowdown(metric) ?? compareMeanLatency(state.latencyProfiles?.decayedCounts ?? {});
  if (spec.kind !== 'latency' || means === null) return ': not measured yet';
  const ms = getMsPerHistogramUnit(spec);
  const formatLatency = (value: number): string =>
    ms === null ? formatNumber(value, spec.unit ?? '') : formatNumber(value * ms, 'ms');
  const where = means.route === '' ? '' : ` on ${quoteRouteLabel(means.route)}`;
  const [canary, stable] =
    versionUnderTest === 'canary' ? [means.testedMean, means.referenceMean] : [means.referenceMean, means.testedMean];
  return `${where}: canary ${formatLatency(canary)}, stable ${formatLatency(stable)}`;
};

/** Returns a sentence to append to the rates of slow requests, if the mean is also higher. */
export const describeMeanLatency = (metric: ScoredMetric, context: AnalysisContext): string =>
  metric.isMeanLatencyStrongest || findMeanSlowdown(metric) === null
    ? ''
    : `. Mean latency${formatMeanLatencies(metric, context)}`;

/** Returns a sentence to append if the slowdown is on one route. */
export const describeSlowRoute = (metric: ScoredMetric, context: AnalysisContext): string =>
  findMeanSlowdown(metric)?.route ? `. Mean latency${formatMeanLatencies(metric, context)}` : '';
