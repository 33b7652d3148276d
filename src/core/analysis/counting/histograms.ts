// What a latency metric's histogram can show.

import type { MetricState } from '../../../base/model/metric.ts';
import type { PlannedLatency, PlannedMetric } from '../../../base/model/planned-metric.ts';

/**
 * Returns the milliseconds per histogram unit, or null if neither `unit` nor the metric name reveals the unit.
 * https://prometheus.io/docs/practices/naming/
 */
export const getMsPerHistogramUnit = ({ unit, histogram }: PlannedLatency): number | null => {
  if (unit === 's' || unit === 'ms') return unit === 's' ? 1000 : 1;
  if (/_(?:milliseconds|millis|ms)_bucket\b/.test(histogram)) return 1;
  return /_(?:seconds|secs?|s)_bucket\b/.test(histogram) ? 1000 : null;
};

/** True for a latency metric without histogram buckets, of which only the means are compared. */
export const hasOnlyMeanLatency = (spec: PlannedMetric, { streams }: Pick<MetricState, 'streams'>): boolean =>
  spec.kind === 'latency' && streams[0]?.latencyBound === null;
