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
 * Interpolates a quantile as `histogram_quantile` does. In the first and last bucket only one end is known, so the
 * result is "under" or "over" that bound. In a wide bucket, an estimate could be several times too high, so the result
 * is the bucket's range.
 */
const formatHistogramQuantile = (counts: RouteCounts, rank: number, unitMs: number): string => {
  const slowerRequests = (1 - rank) * sumOverRoutes(counts, REQUESTS_KEY);
  const bounds = listCountedBounds(counts).map((bound) => ({
    bound: bound * unitMs,
    above: sumOverRoutes(counts, toSlowCountKey(bound)),
  }));
  const index = bounds.findIndex(({ above }) => above <= slowerRequests);
  const [lower, upper] = index < 0 ? [bounds.at(-1), undefined] : [bounds[index - 1], bounds[index]];
  if (upper === undefined) return `over ${formatNumber(lower?.bound ?? 0, 'ms')}`;
  if (lower === undefined) return `under ${formatNumber(upper.bound, 'ms')}`;
  if (upper.bound > MAX_INTERPOLATED_BUCKET_RATIO * lower.bound)
    return `${formatNumber(lower.bound, '')}–${formatNumber(upper.bound, 'ms')}`;
  const fraction = (lower.above - slowerRequests) / (lower.above - upper.above);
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

export const computeMeanLatency = (counts: RouteCounts): number =>
  sumOverRoutes(counts, LATENCY_SUM_KEY) / sumOverRoutes(counts, REQUESTS_KEY);

/** Returns null if the version had no requests, or if the histogram has no sum or no known unit. */
export const formatMeanLatency = (spec: PlannedLatency, counts: RouteCounts): string | null => {
  const meanMs = computeMeanLatency(counts) * (getMsPerHistogramUnit(spec) ?? 0);
  return meanMs > 0 && Number.isFinite(meanMs) ? formatNumber(Number(meanMs.toPrecision(2)), 'ms') : null;
};

/**
 * Counts the canary's requests that took over twice as long as the bucket of stable's p99. Returns 0 if they are too
 * few to be the canary's p99.
 */
export const countLatencyOutliers = ({ canary, stable }: Readonly<Record<VersionRole, RouteCounts>>): number => {
  const countAbove = (counts: RouteCounts, bound: number): number => sumOverRoutes(counts, toSlowCountKey(bound));
  const isAboveP99 = (counts: RouteCounts, bound: number): boolean =>
    countAbove(counts, bound) <= 0.01 * sumOverRoutes(counts, REQUESTS_KEY);
  const stableBound = listCountedBounds(stable).find((bound) => isAboveP99(stable, bound)) ?? Infinity;
  const outlierBound = listCountedBounds(canary).find((bound) => bound >= 2 * stableBound);
  if (outlierBound === undefined || isAboveP99(canary, outlierBound)) return 0;
  return Math.ceil(countAbove(canary, outlierBound));
};

/** Probes are subtracted at their expected rate, which can leave this share of them, and at least two. */
const LEFTOVER_PROBE_SHARE = 0.1;

/** True if a version's latency may be that of its probes alone. Slow requests are shown, because a verdict may rest on them. */
export const mayBeOnlyProbeLatency = ({ requests, failures, assumedProbes }: UserCounts): boolean => {
  if (assumedProbes === undefined || assumedProbes.requests === 0) return requests === 0;
  const hasSlowRequests = failures + assumedProbes.failures > 0;
  return !hasSlowRequests && requests <= Math.max(2, LEFTOVER_PROBE_SHARE * assumedProbes.requests);
};

/** Returns a latency metric's counts over the rollout. They are empty for a version that may have had only probes. */
export const getUserLatencyCounts = (metric: MetricState): MetricState['counts'] => {
  const counts = getReportedRouteCounts(metric);
  if (counts === undefined || metric.assumedProbeCounts === undefined) return counts;
  const select = (version: VersionRole): RouteCounts =>
    mayBeOnlyProbeLatency(metric.total[version]) ? {} : counts[version];
  return { canary: select('canary'), stable: select('stable') };
};
