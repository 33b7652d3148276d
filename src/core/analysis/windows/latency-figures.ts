// Formats one version's latency over the rollout, for the log and the reports.

import { LATENCY_SUM_KEY, REQUESTS_KEY, toSlowCountKey } from '../../../base/model/count-keys.ts';
import type { PlannedLatency } from '../../../base/model/planned-metric.ts';
import { listCountedBounds, type RouteCounts, sumOverRoutes } from '../../../base/model/readings.ts';
import { formatNumber } from '../../../base/util/format.ts';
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
