// Formats one version's latency over the rollout, for the log and the reports.

import { LATENCY_SUM_KEY, REQUESTS_KEY, toSlowCountKey } from '../../../base/model/count-keys.ts';
import type { UserCounts } from '../../../base/model/evidence.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import type { PlannedLatency } from '../../../base/model/planned-metric.ts';
import { listCountedBounds, type RouteCounts, sumOverRoutes } from '../../../base/model/readings.ts';
import { getReportedRouteCounts } from '../../../base/model/reported-counts.ts';
import { formatNumber } from '../../../base/util/format.ts';
import type { VersionRole } from '../../../base/util/units.ts';
import { getMsPerHistogramUnit } from '../counting/histograms.ts';

/** Prometheus's default buckets are up to 2.5 times apart. Traefik's are 3 to 4 times apart. */
const MAX_INTERPOLATED_BUCKET_RATIO = 2.6;

/**
 * Formats a quantile, where a `rank` of 0.99 is the p99. It is interpolated as `histogram_quantile` does, as in "180
 * ms". In the first and last bucket only one end is known, which gives "under 5 ms" or "over 500 ms". In a wide bucket,
 * an estimate could be several times too high, so the result is a range such as "100–300 ms". The counts must
 * have buckets.
 */
const formatHistogramQuantile = (counts: RouteCounts, rank: number, unitMs: number): string => {
  const requestsAboveQuantile = (1 - rank) * sumOverRoutes(counts, REQUESTS_KEY);
  const bounds = listCountedBounds(counts).map((bound) => ({
    bound: bound * unitMs,
    above: sumOverRoutes(counts, toSlowCountKey(bound)),
  }));
  const index = bounds.findIndex(({ above }) => above <= requestsAboveQuantile);
  const upper = bounds[index];
  if (upper === undefined) return `over ${formatNumber(Math.max(...bounds.map(({ bound }) => bound)), 'ms')}`;
  const lower = bounds[index - 1];
  if (lower === undefined) return `under ${formatNumber(upper.bound, 'ms')}`;
  if (upper.bound > MAX_INTERPOLATED_BUCKET_RATIO * lower.bound)
    return `${formatNumber(lower.bound, '')}–${formatNumber(upper.bound, 'ms')}`;
  const fraction = (lower.above - requestsAboveQuantile) / (lower.above - upper.above);
  return formatNumber(Number((lower.bound + fraction * (upper.bound - lower.bound)).toPrecision(2)), 'ms');
};

const hasBuckets = (counts: RouteCounts): boolean => listCountedBounds(counts).length > 0;

/**
 * Formats one version's latency quantile over the rollout. Returns null if it had no requests, or if the histogram
 * has no buckets or no known unit.
 */
export const formatLatencyQuantile = (spec: PlannedLatency, counts: RouteCounts, rank: number): string | null => {
  const unitMs = getMsPerHistogramUnit(spec);
  return unitMs === null || sumOverRoutes(counts, REQUESTS_KEY) === 0 || !hasBuckets(counts)
    ? null
    : formatHistogramQuantile(counts, rank, unitMs);
};

/** Returns the mean over all routes, in the histogram's unit. It is 0 without `_sum`, and NaN without requests. */
export const computeMeanLatency = (counts: RouteCounts): number =>
  sumOverRoutes(counts, LATENCY_SUM_KEY) / sumOverRoutes(counts, REQUESTS_KEY);

/** Returns null if the version had no requests, or if the histogram has no sum or no known unit. */
export const formatMeanLatency = (spec: PlannedLatency, counts: RouteCounts): string | null => {
  const meanMs = computeMeanLatency(counts) * (getMsPerHistogramUnit(spec) ?? 0);
  return meanMs > 0 && Number.isFinite(meanMs) ? formatNumber(Number(meanMs.toPrecision(2)), 'ms') : null;
};

/**
 * Counts the requests that put the canary's p99 far above stable's, for the report. They are those above the first
 * bound that is at least twice the bound of stable's p99. Returns 0 if there is no such bound, or if they are too few
 * to be the canary's p99. A fractional count is rounded up.
 */
export const countLatencyOutliers = ({ canary, stable }: Readonly<Record<VersionRole, RouteCounts>>): number => {
  const countAbove = (counts: RouteCounts, bound: number): number => sumOverRoutes(counts, toSlowCountKey(bound));
  const isP99Within = (counts: RouteCounts, bound: number): boolean =>
    countAbove(counts, bound) <= 0.01 * sumOverRoutes(counts, REQUESTS_KEY);
  // If stable's p99 is beyond its last bound, no request can be shown to be far above it.
  const stableBound = listCountedBounds(stable).find((bound) => isP99Within(stable, bound)) ?? Infinity;
  const outlierBound = listCountedBounds(canary).find((bound) => bound >= 2 * stableBound);
  if (outlierBound === undefined || isP99Within(canary, outlierBound)) return 0;
  return Math.ceil(countAbove(canary, outlierBound));
};

/** Probes are subtracted at their expected rate, which can leave this share of them, or this many if that is more. */
const LEFTOVER_PROBES = { share: 0.1, requests: 2 } as const;

/**
 * True if a version has no more requests than subtracting its probes can leave, so that its latency should not be
 * shown. False if any request was slow (`failures`), because a verdict may rest on it.
 */
export const mayBeOnlyProbeLatency = ({ requests, failures, assumedProbes }: UserCounts): boolean => {
  if (assumedProbes === undefined || assumedProbes.requests === 0) return requests === 0;
  const hasSlowRequests = failures + assumedProbes.failures > 0;
  return (
    !hasSlowRequests && requests <= Math.max(LEFTOVER_PROBES.requests, LEFTOVER_PROBES.share * assumedProbes.requests)
  );
};

/**
 * Returns the counts from which the reports take each version's latency over the rollout. They include the assumed
 * probes, which may have been users. They are empty for a version that may have had only probes.
 */
export const getReportedLatencyCounts = (metric: MetricState): MetricState['counts'] => {
  const counts = getReportedRouteCounts(metric);
  if (counts === undefined || metric.assumedProbeCounts === undefined) return counts;
  const select = (version: VersionRole): RouteCounts =>
    mayBeOnlyProbeLatency(metric.total[version]) ? {} : counts[version];
  return { canary: select('canary'), stable: select('stable') };
};
