// Records a metric's values over time, for the report's charts and its table of steps.

import { LATENCY_SUM_KEY, toCountKey } from '../../../base/model/count-keys.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import type { PlannedCounter, PlannedMetric, PlannedQuery } from '../../../base/model/planned-metric.ts';
import { mergeRoutes, type ScrapeReading } from '../../../base/model/readings.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { addToTimeline, type MetricTimeline } from '../../../base/model/timeline.ts';
import type { Ms, VersionRole } from '../../../base/util/units.ts';
import { withAssumedProbesAsUsers, withAssumedProbesInTotals } from './assumed-probes.ts';

/** Prometheus's default scrape interval: https://prometheus.io/docs/prometheus/latest/configuration/configuration/ */
const DEFAULT_SCRAPE_INTERVAL_MS: Ms = 60_000;
const LATENCY_SUM_PREFIX = toCountKey(LATENCY_SUM_KEY, '');

/** Returns a scrape's total latency. It runs for every scrape, so it does not parse each key like `sumOverRoutes`. */
const sumLatency = ({ counts }: ScrapeReading): number => {
  let sum = 0;
  for (const key in counts) if (key.startsWith(LATENCY_SUM_PREFIX)) sum += counts[key] ?? 0;
  return sum;
};

/**
 * Returns the chart with these scrapes added, and for a latency metric the step's histogram too. A metric with
 * thresholds gets neither, because it charts its query's values.
 */
export const recordReportFigures = (
  rollout: Rollout,
  spec: PlannedCounter,
  metric: MetricState,
  version: VersionRole,
  readings: readonly ScrapeReading[],
): Pick<MetricState, 'timeline' | 'stepHistogram'> => {
  if (spec.judge !== 'comparison') return {};
  const timeline = addScrapesToTimeline(rollout, spec, metric, version, readings);
  if (spec.kind !== 'latency' || readings.length === 0) return { timeline };
  const before = metric.stepHistogram ?? { canary: {}, stable: {} };
  // The latency sum includes the assumed probes, so the request counts must include them too.
  const added = readings.map((reading) => withAssumedProbesAsUsers(reading, spec.kind).counts);
  return { timeline, stepHistogram: { ...before, [version]: mergeRoutes([before[version], ...added]) } };
};

/** The chart drops a period without a length. */
const MIN_PERIOD_MS: Ms = 1;

/** Adds one version's scrapes to the metric's chart. A histogram's failures are those slower than its first bound. */
export const addScrapesToTimeline = (
  { plan }: Rollout,
  spec: PlannedMetric,
  { timeline, step }: MetricState,
  version: VersionRole,
  readings: readonly ScrapeReading[],
): MetricTimeline => {
  // The first increase after a scrape outage spans the whole outage, which must remain a gap in the chart.
  const maxIntervalMs =
    spec.provider?.bucketMs ?? Math.max(DEFAULT_SCRAPE_INTERVAL_MS, 2 * plan.timings.counterIntervalMs);
  // Like every reported rate, the chart keeps the assumed probes unless the version has no users.
  const shownReadings = step[version].requests === 0 ? readings : readings.map(withAssumedProbesInTotals);
  const periods = shownReadings.map((reading) => ({
    from: Math.min(reading.to - MIN_PERIOD_MS, Math.max(reading.from, reading.to - maxIntervalMs)),
    to: reading.to,
    count: reading.requests,
    failures: reading.failures[0] ?? 0,
    sum: sumLatency(reading),
  }));
  return addToTimeline(timeline, version, periods);
};

/**
 * Charts a `query` metric's values for the time since its previous measurement. If that is over two intervals ago, they
 * cover only one interval and leave a gap.
 */
export const addMeasurementToTimeline = (
  { intervalMs: everyMs, provider }: PlannedQuery,
  { timeline, sampledAt }: MetricState,
  values: MetricState['lastValues'],
  now: Ms,
): MetricTimeline => {
  // A vendor has a new value only once in each of its time buckets.
  const intervalMs = Math.max(everyMs, provider?.bucketMs ?? 0);
  const isConsecutive = sampledAt !== null && now - sampledAt <= 2 * intervalMs;
  const from = isConsecutive ? Math.min(sampledAt, now - MIN_PERIOD_MS) : now - intervalMs;
  return addValuesToTimeline(timeline, values, from, now);
};

/** Charts each version's value as the mean of a single observation. A version without a value gets a gap. */
export const addValuesToTimeline = (
  timeline: MetricTimeline | undefined,
  values: MetricState['lastValues'],
  from: Ms,
  to: Ms,
): MetricTimeline => {
  const toPeriods = (sum: number | null) => (sum === null ? [] : [{ from, to, count: 1, failures: 0, sum }]);
  const withCanary = addToTimeline(timeline, 'canary', toPeriods(values.canary));
  return addToTimeline(withCanary, 'stable', toPeriods(values.stable));
};
