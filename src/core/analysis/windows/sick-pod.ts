// Records which pod of stable is left out of a metric's comparison, and forgets what was learned from that pod.

import { LATENCY_SUM_KEY } from '../../../base/model/count-keys.ts';
import type { EvidenceStream, SickPod } from '../../../base/model/evidence.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import type { PlannedCounter } from '../../../base/model/planned-metric.ts';
import { addRouteCounts, type ScrapeReading, sumOverRoutes } from '../../../base/model/readings.ts';
import { isControlDeployed } from '../../../base/model/recheck.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { getMetricCalibration } from '../counting/calibration.ts';
import { findSickPod } from '../service/sick-pods.ts';

/**
 * Returns the pod of stable to leave out, or null. The first choice is the one that this metric or its pre-flight
 * calibration has found, then for latency one that fails in another metric, and then one that the recent scrapes show.
 */
const findSickStablePod = (
  { plan, analysis }: Pick<Rollout, 'plan' | 'analysis'>,
  spec: PlannedCounter,
  metric: MetricState,
  stableReadings: readonly ScrapeReading[],
): SickPod | null => {
  const getKnownPod = ({ name, sickPod }: MetricState): SickPod | undefined =>
    sickPod ?? getMetricCalibration(plan.analysis, name).sickPod;
  const knownPod = getKnownPod(metric);
  if (knownPod !== undefined) return knownPod;
  // A pod that fails is no standard for latency either, because a failure is often faster than the real work.
  const failingPod = analysis.metrics.map(getKnownPod).find((pod) => pod?.symptom === 'errors');
  if (spec.kind === 'latency' && failingPod !== undefined) return failingPod;
  const intervals = stableReadings.map((reading) => toPodInterval(spec, reading));
  return findSickPod(spec, intervals);
};

/**
 * Converts a scrape for `findSickPod`, which reads a latency metric's summed latency from the field `failures`. Scrapes
 * that name no pod become one pod, which alone has no other to be compared with.
 */
const toPodInterval = (spec: PlannedCounter, { pod, from, to, requests, failures, counts }: ScrapeReading) => {
  const failuresOrLatency = spec.kind === 'latency' ? sumOverRoutes(counts, LATENCY_SUM_KEY) : (failures[0] ?? 0);
  return { pod: pod ?? '', from, to, requests, failures: failuresOrLatency };
};

/** Records a sick pod of stable if the metric has none yet, and restarts the estimates that included that pod. */
export const recordSickPod = (
  rollout: Rollout,
  spec: PlannedCounter,
  metric: MetricState,
  stableReadings: readonly ScrapeReading[],
): MetricState => {
  if (metric.sickPod !== undefined) return metric;
  const sickPod = findSickStablePod(rollout, spec, metric, stableReadings);
  if (sickPod === null) return metric;
  // Bursts are measured by comparing stable's pods, so the sick pod has looked like one long burst.
  const restartBurstEstimate = (stream: EvidenceStream): EvidenceStream =>
    stream.overdispersion === undefined
      ? stream
      : { ...stream, overdispersion: { ...stream.overdispersion, groupings: [] } };
  const updated = { ...metric, sickPod, streams: metric.streams.map(restartBurstEstimate) };
  if (spec.kind !== 'latency') return updated;

  // Stable's usual latency, and all that was measured against it, included the sick pod.
  const healthyCounts = stableReadings.filter(({ pod }) => pod !== sickPod.name).map(({ counts }) => counts);
  return {
    ...updated,
    counts: { canary: metric.counts?.canary ?? {}, stable: addRouteCounts(healthyCounts) },
    latencyProfiles: undefined,
    // A control keeps its history, because it has no second start.
    podHistory: isControlDeployed(rollout.analysis) ? metric.podHistory : undefined,
  };
};
