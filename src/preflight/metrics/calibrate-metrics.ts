// Reads stable's metrics from before the rollout, and calibrates the canary analysis with them.

import type { ReportFinding } from '../../base/findings/finding.ts';
import { formatMetricLocation } from '../../base/model/metric-label.ts';
import type { EvidenceSpec, MetricSpec } from '../../base/model/metric-spec.ts';
import type { PlannedCounter, PlannedLatency } from '../../base/model/planned-metric.ts';
import { isFromPreset } from '../../base/model/planned-metric.ts';
import type { BoundQuery, Sample } from '../../base/model/sample.ts';
import { parseSeriesLabels } from '../../base/model/sample.ts';
import type { MetricsProvider } from '../../base/ports/metrics-provider.ts';
import type { Ms } from '../../base/util/units.ts';
import {
  calibrateMetric,
  computeRequestRate,
  filterSeriesByPod,
  listRequestSeries,
  withoutProbesInHistory,
} from '../../core/analysis/history.ts';
import type { PlanInputs } from '../../core/rollout/plan.ts';
import type { SeriesLabels } from '../queries/scope.ts';
import { readMetricHistory } from './history.ts';
import { withStableBaselineFailureRatio } from './preset-signals.ts';

/**
 * How far back stable's metrics are read before a rollout. The period is long enough to show whether errors come in
 * bursts.
 */
export const CALIBRATION_HISTORY_MS: Ms = 15 * 60_000;

/** Stable's metric samples from before the rollout starts. */
export interface StableSamples {
  readonly history: readonly Sample[];
  /** The current counter values. They are read for latency metrics, and for metrics without history. */
  readonly current: readonly Sample[];
}

export const findMetricSample = (samples: readonly Sample[], { name }: Pick<MetricSpec, 'name'>): Sample | null =>
  samples.find(({ metric }) => metric === name) ?? null;

export const getStableSamplesForMetric = (
  { history, current }: StableSamples,
  metric: Pick<MetricSpec, 'name'>,
): Readonly<Record<keyof StableSamples, Sample | null>> => ({
  history: findMetricSample(history, metric),
  current: findMetricSample(current, metric),
});

export const listStableSeriesLabels = (samples: StableSamples, metric: EvidenceSpec): readonly SeriesLabels[] => {
  const { history, current } = getStableSamplesForMetric(samples, metric);
  return [history, current].flatMap(listRequestSeries).map(({ id }) => parseSeriesLabels(id));
};

export const withoutProbeTraffic = (
  { history, current }: StableSamples,
  metrics: readonly PlannedCounter[],
): StableSamples => {
  const keepUserTraffic = (sample: Sample): Sample =>
    withoutProbesInHistory(sample, metrics.find(({ name }) => name === sample.metric)?.signals);
  return { history: history.map(keepUserTraffic), current: current.map(keepUserTraffic) };
};

export const readStableSamples = async (
  { now, signal }: { readonly now: Ms; readonly signal: AbortSignal },
  provider: MetricsProvider,
  queries: readonly BoundQuery[],
): Promise<StableSamples> => {
  const historyQueries = queries.filter(({ kind }) => kind !== 'measured');
  if (historyQueries.length === 0) return { history: [], current: [] };
  const history = await readMetricHistory(provider, historyQueries, now - CALIBRATION_HISTORY_MS, now, signal);
  const hasHistory = ({ metric }: BoundQuery): boolean =>
    history.some((sample) => sample.metric === metric && sample.kind === 'counters');
  const currentQueries = historyQueries.filter((query) => query.kind === 'latency' || !hasHistory(query));
  return { history, current: await provider.sample(currentQueries, now - 60_000, now, signal) };
};

export const calibrateMetrics = (
  metrics: readonly PlannedCounter[],
  { history, current }: StableSamples,
  canaryPods: number,
  isSticky: boolean,
  report: ReportFinding,
): Pick<PlanInputs, 'calibrations'> & { readonly metrics: readonly PlannedCounter[] } => {
  const calibratedMetrics: PlannedCounter[] = [];
  const calibrations = new Map<string, PlanInputs['calibrations'][string]>();
  for (const metric of metrics) {
    const historySample = findMetricSample(history, metric);
    const failingPod = [...calibrations.values()].find(({ sickPod }) => sickPod?.symptom === 'errors')?.sickPod;
    const options = { isSticky, failingPod };
    const calibration = calibrateMetric(metric, historySample, canaryPods, findMetricSample(current, metric), options);
    const bounds = metric.kind === 'counted' ? [null] : calibration.latencyBounds;
    const healthyHistory =
      historySample && filterSeriesByPod(historySample, (pod) => pod !== calibration.sickPod?.name);
    calibratedMetrics.push(withStableBaselineFailureRatio(metric, healthyHistory, bounds));
    calibrations.set(metric.name, calibration);
    if (metric.origin === 'query' || metric.origin === 'added') continue;
    if (calibration.history === null && !hasOnlyProbeTraffic(metric, history)) reportNoHistory(metric, report);
    if (metric.kind === 'latency' && calibration.latencyBounds.length === 0 && !hasMeanLatency(metric, current))
      reportMissingBuckets(metric, findMetricSample(current, metric), report);
  }
  return { metrics: calibratedMetrics, calibrations: Object.fromEntries(calibrations) };
};

/** True if a preset's latency can be compared by its mean, which needs no bucket. */
const hasMeanLatency = (metric: PlannedLatency, current: StableSamples['current']): boolean => {
  const sample = findMetricSample(current, metric);
  return metric.form !== undefined || (isFromPreset(metric) && sample?.kind === 'buckets' && sample.sums !== undefined);
};

/**
 * True if all requests in stable's history for a preset's metric are health probes. The finding about missing history
 * is then omitted, because the low-traffic check already warns.
 */
const hasOnlyProbeTraffic = (metric: PlannedCounter, history: StableSamples['history']): boolean =>
  metric.signals !== undefined && computeRequestRate(findMetricSample(history, metric)) === 0;

const reportNoHistory = ({ name }: PlannedCounter, report: ReportFinding): void =>
  report('metrics-no-history', {
    where: formatMetricLocation(name),
    message:
      'The metrics provider has no history for stable. Whether its errors come in bursts will be measured during the steps.',
    advice:
      'Until stable has had a few errors, a rollback needs a few more failed requests. 15 minutes of history avoids this.',
  });

const reportMissingBuckets = ({ name }: PlannedCounter, current: Sample | null, report: ReportFinding): void => {
  const where = formatMetricLocation(name);
  if (current?.kind === 'error') {
    const message = `Stable's histogram could not be read: ${current.message}`;
    const advice = 'Check the load on the metrics provider, and run the release again.';
    report('metrics-provider-unreachable', { where, message, advice });
  } else {
    const message = "Stable's histogram has no finite bucket to compare latency on.";
    const advice = 'Check that `histogram` selects the `_bucket` series.';
    report('histogram-missing-buckets', { where, message, advice });
  }
};
