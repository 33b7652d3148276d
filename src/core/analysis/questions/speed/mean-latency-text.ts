// Chooses and formats the mean latencies that a verdict shows.

import type { PlannedLatency } from '../../../../base/model/planned-metric.ts';
import { formatCount, formatNumber, quoteRouteLabel } from '../../../../base/util/format.ts';
import { sumBy } from '../../../../base/util/sums.ts';
import { getMsPerHistogramUnit } from '../../counting/histograms.ts';
import { RELEVANT_SLOWDOWN } from '../../statistics/tolerances.ts';
import { computeAddedLatency, listRouteLatencies, type RouteLatency } from '../../windows/route-latencies.ts';
import type { AnalysisContext, ScoredMetric } from '../scored-metric.ts';
import { ALL_ROUTES, compareMeanLatency } from './mean-latency.ts';
import { getMeanSlowdown, MIN_SLOWDOWN_REQUESTS } from './slowdown.ts';

/** Formats a latency that is in the histogram's unit, as milliseconds if that unit is known. */
const formatLatency = (spec: PlannedLatency, value: number): string => {
  const ms = getMsPerHistogramUnit(spec);
  return ms === null ? formatNumber(value, spec.unit ?? '') : formatNumber(value * ms, 'ms');
};

/**
 * Returns the text that follows "mean latency", such as " on `/cart`: canary 80 ms, stable 40 ms". It has the means of
 * the slowdown, or else the recent means of all routes. Without any means, it is ": not measured yet".
 */
export const formatMeanLatencies = (metric: ScoredMetric, { versionUnderTest }: AnalysisContext): string => {
  const { spec, state } = metric;
  const means = getMeanSlowdown(metric.slowdown) ?? compareMeanLatency(state.latencyProfiles?.decayedCounts ?? {});
  if (spec.kind !== 'latency' || means === null) return ': not measured yet';
  const where = means.route === ALL_ROUTES ? '' : ` on ${quoteRouteLabel(means.route)}`;
  const [canary, stable] =
    versionUnderTest === 'canary' ? [means.testedMean, means.referenceMean] : [means.referenceMean, means.testedMean];
  return `${where}: canary ${formatLatency(spec, canary)}, stable ${formatLatency(spec, stable)}`;
};

/** Returns `Mean latency: canary…` if the mean is higher, unless the verdict already begins with it. Else null. */
export const describeMeanLatency = (metric: ScoredMetric, context: AnalysisContext): string | null =>
  metric.isMeanLatencyStrongest || getMeanSlowdown(metric.slowdown) === null
    ? null
    : `Mean latency${formatMeanLatencies(metric, context)}`;

const computeSlowdownFactor = ({ canaryMean, stableMean }: RouteLatency): number => canaryMean / stableMean;

/**
 * Returns the one of several routes that has slowed down far more than the others and adds most of the latency, or
 * null. Beside a route at 1.5 times stable's mean, it needs 6 times. Faster routes count as unchanged, so it needs 4.
 */
const findSlowRoute = (routes: readonly RouteLatency[]): RouteLatency | null => {
  const [slowest, ...others] = routes.toSorted((a, b) => computeSlowdownFactor(b) - computeSlowdownFactor(a));
  if (slowest === undefined || slowest.route === ALL_ROUTES || others.length === 0) return null;
  const minFactor = RELEVANT_SLOWDOWN.gross * Math.max(1, ...others.map(computeSlowdownFactor));
  const addedByOthers = sumBy(others, (route) => computeAddedLatency(route));
  return computeSlowdownFactor(slowest) >= minFactor && computeAddedLatency(slowest) > addedByOthers ? slowest : null;
};

/**
 * Returns "Mean latency on `/cart` in this rollout: canary 900 ms (8 requests), stable 90 ms" if one route stands out,
 * or null. It uses the counts of the whole rollout, because the pods after a control can fail the analysis before they
 * have served that route often enough.
 */
export const describeSlowRoute = (metric: ScoredMetric, { versionUnderTest }: AnalysisContext): string | null => {
  const { spec, state, repairedShares } = metric;
  if (spec.kind !== 'latency' || versionUnderTest !== 'canary' || state.counts === undefined) return null;
  // A route that the canary repairs is slower only because stable fails fast on it.
  const routes = listRouteLatencies(state.counts, MIN_SLOWDOWN_REQUESTS);
  const slowRoute = findSlowRoute(routes.filter(({ route }) => !repairedShares?.has(route)));
  if (slowRoute === null) return null;
  const { route, canaryRequests, canaryMean, stableMean } = slowRoute;
  const canaryText = `${formatLatency(spec, canaryMean)} (${formatCount(canaryRequests)} requests)`;
  const stableText = formatLatency(spec, stableMean);
  return `Mean latency on ${quoteRouteLabel(route)} in this rollout: canary ${canaryText}, stable ${stableText}`;
};
