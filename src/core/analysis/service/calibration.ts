// Estimates the tolerance, dispersion and latency bounds of a metric from stable's history.

import type { RequestCounts, SickPod } from '../../../base/model/evidence.ts';
import type { Calibration } from '../../../base/model/plan.ts';
import type { PlannedCounter, PlannedLatency, PlannedMetric } from '../../../base/model/planned-metric.ts';
import { isCountingResponses } from '../../../base/model/planned-metric.ts';
import type { Sample } from '../../../base/model/sample.ts';
import type { Ms } from '../../../base/util/units.ts';
import {
  findHistoryEnd,
  listPodIntervals,
  listPodLatencyIntervals,
  measureTimeSpan,
  type PodInterval,
} from '../counting/intervals.ts';
import { filterSeriesByPod } from '../counting/pod-filter.ts';
import { computeFailureRatio, sumRequestCounts, ZERO_COUNTS } from '../statistics/evidence.ts';
import { measureRecurringIncidentMs } from './incidents.ts';
import { MAX_ASSUMED_BURST_SIZE } from './overdispersion.ts';
import {
  DEFAULT_TOLERANCE,
  estimateDispersionAndTolerance,
  estimateDispersionOverTime,
} from './overdispersion-estimate.ts';
import { measureLatestRequestsPerSecond, measureRecentRequestRate } from './request-rate.ts';
import { findSickPod } from './sick-pods.ts';

/**
 * A histogram bound is useful for comparing latency if the share of requests above it lies between `minShare` and
 * `maxShare`. At most `count` bounds are analysed.
 */
const INFORMATIVE_BOUNDS = { minShare: 1e-4, maxShare: 0.25, count: 6 } as const;

/**
 * Stable's metric history counts as complete at this length. It is the 15 minutes that are queried, minus a scrape
 * interval of up to a minute at each end.
 */
const MIN_FULL_HISTORY_MS: Ms = 13 * 60_000;

interface CalibrationOptions {
  readonly isSticky?: boolean;
  /** The sick pod that an error metric has found. A latency metric without a slow pod leaves it out too. */
  readonly failingPod?: SickPod | undefined;
}

/**
 * Estimates a metric's tolerance, burst size and latency bounds from stable's history, before the canary's first
 * request. With a short history, the burst size is learned during the rollout. For a latency metric without any bound,
 * only the means are compared.
 *
 * `canaryPods` is the pod count of the first step. `current` is a sample of stable's counters, used if the history
 * yields no latency bound.
 */
export const calibrateMetric = (
  metric: PlannedCounter,
  history: Sample | null,
  canaryPods: number,
  current: Sample | null = null,
  { isSticky = false, failingPod }: CalibrationOptions = {},
): Omit<Calibration, 'evidenceWeight'> => {
  const ownSickPod = history === null ? null : findRecentlySickPod(metric, history);
  const sickPod = metric.kind === 'latency' ? (ownSickPod ?? failingPod ?? null) : ownSickPod;
  const [healthyHistory = null, healthyCurrent = null] = [history, current].map(
    (sample) => sample && filterSeriesByPod(sample, (pod) => pod !== sickPod?.name),
  );
  const latencyBounds = metric.kind === 'counted' ? [] : selectLatencyBounds(metric, healthyHistory, healthyCurrent);
  const streams = (metric.kind === 'counted' ? [null] : latencyBounds).map((bound) =>
    history === null ? [] : listPodIntervals(history, bound),
  );
  const nonEmptyStreams = streams.filter((ticks) => ticks.length > 0);
  const [firstStream = history === null ? [] : listPodIntervals(history, null)] = nonEmptyStreams;
  const withoutSickPod = (ticks: readonly PodInterval[]) => ticks.filter(({ pod }) => pod !== sickPod?.name);
  const estimates = nonEmptyStreams.map((ticks) => estimateDispersionAndTolerance(withoutSickPod(ticks), canaryPods));
  const historySummary = summariseHistory(firstStream, withoutSickPod(firstStream));
  const recurringIncidentMs = Math.max(0, ...nonEmptyStreams.map(measureRecurringIncidentMs));
  const shouldLearn = (historySummary?.durationMs ?? 0) < MIN_FULL_HISTORY_MS;
  const traffic = isCountingResponses(metric) ? measureRecentRequestRate(firstStream) : null;
  const dispersion = Math.max(1, ...estimates.map((estimate) => estimate.dispersion));
  return {
    dispersion: isSticky ? estimateDispersionForStickySessions(dispersion, nonEmptyStreams, shouldLearn) : dispersion,
    tolerance: Math.max(DEFAULT_TOLERANCE, ...estimates.map(({ tolerance }) => tolerance)),
    latencyBounds,
    history: historySummary,
    ...(traffic !== null && { traffic }),
    ...(sickPod !== null && { sickPod }),
    ...(recurringIncidentMs > 0 && { recurringIncidentMs }),
    ...(shouldLearn && { learnsDispersion: shouldLearn }),
  };
};

const findRecentlySickPod = (metric: PlannedCounter, history: Sample): SickPod | null => {
  const intervals = metric.kind === 'counted' ? listPodIntervals(history, null) : listPodLatencyIntervals(history);
  const end = findHistoryEnd(intervals);
  const listLast = (ms: Ms) => intervals.filter(({ to }) => to > end - ms);
  // A longer period finds a pod with few requests, and a shorter one a pod that has only just fallen sick.
  return findSickPod(metric, listLast(4 * 60_000)) ?? findSickPod(metric, listLast(60_000));
};

/**
 * Estimates the dispersion factor (phi) for sticky sessions, where all failures of one client hit one version. In
 * stable's history, one client's failures were spread over the pods. Comparing pods would miss them, so the variation
 * over time is used too. With a short history phi is at least `MAX_ASSUMED_BURST_SIZE`, because the estimate that is
 * learned during the rollout also compares pods.
 */
const estimateDispersionForStickySessions = (
  dispersion: number,
  streams: readonly (readonly PodInterval[])[],
  shouldLearn: boolean,
): number => Math.max(shouldLearn ? MAX_ASSUMED_BURST_SIZE : 1, dispersion, ...streams.map(estimateDispersionOverTime));

const summariseHistory = (all: readonly PodInterval[], healthy: readonly PodInterval[]): Calibration['history'] => {
  const [{ requests }, durationMs] = [sumRequestCounts(all), measureTimeSpan(all)];
  if (requests === 0 || durationMs === 0) return null;
  const failureRatio = computeFailureRatio(sumRequestCounts(healthy));
  const latestRequestsPerSecond = measureLatestRequestsPerSecond(all);
  return { durationMs, requestsPerSecond: (requests * 1_000) / durationMs, latestRequestsPerSecond, failureRatio };
};

// --- Latency bounds ---------------------------------------------------------------

/** Selects the histogram bounds at which latency is analysed. The user's `bound` comes first. */
const selectLatencyBounds = (
  { bound }: PlannedLatency,
  history: Sample | null,
  current: Sample | null,
): readonly number[] => {
  const userBounds = bound === null ? [] : [bound];
  const historyCounts = countSlowRequestsByBound(history, (sample, at) =>
    sumRequestCounts(listPodIntervals(sample, at)),
  );
  const historyBounds = selectInformativeLatencyBounds(
    historyCounts.filter(({ latencyBound }) => latencyBound !== bound),
  );
  const currentCounts = countSlowRequestsByBound(current, countSlowRequestsSincePodStart);
  // Normally only the user's bound is analysed. If stable routinely exceeds it, a canary could get much slower without
  // exceeding it more often, so other bounds are added.
  const availableCounts = historyCounts.some(({ requests }) => requests > 0) ? historyCounts : currentCounts;
  const atUserBound = availableCounts.find(({ latencyBound }) => latencyBound === bound) ?? ZERO_COUNTS;
  if (bound !== null && computeFailureRatio(atUserBound) <= INFORMATIVE_BOUNDS.maxShare) return userBounds;
  if (historyBounds.length > 0) return [...new Set([...userBounds, ...historyBounds])];
  const counts = bound === null ? currentCounts : availableCounts;
  const informative = selectInformativeLatencyBounds(counts);
  return [...new Set([...userBounds, ...(informative.length > 0 ? informative : selectFallbackLatencyBound(counts))])];
};

type HistogramSample = Extract<Sample, { kind: 'buckets' }>;

/** The request count at one histogram bound. `failures` holds the requests that were slower than the bound. */
interface BoundCounts extends RequestCounts {
  readonly latencyBound: number;
}

/** Counts the slow requests at each finite histogram bound, in ascending order. */
const countSlowRequestsByBound = (
  sample: Sample | null,
  count: (buckets: HistogramSample, bound: number) => RequestCounts,
): readonly BoundCounts[] => {
  if (sample?.kind !== 'buckets') return [];
  const bounds = [...new Set(sample.buckets.map(({ bound }) => bound))].filter(Number.isFinite).sort((a, b) => a - b);
  return bounds.map((latencyBound) => ({ latencyBound, ...count(sample, latencyBound) }));
};

/**
 * Counts the requests slower than `bound` since stable's pods started. A metrics source without history can provide
 * only these cumulative counters.
 */
const countSlowRequestsSincePodStart = ({ buckets }: HistogramSample, bound: number): RequestCounts => {
  const countRequestsUpTo = (limit: number): number =>
    buckets.filter((bucket) => bucket.bound === limit).reduce((sum, { points }) => sum + (points.at(-1)?.[1] ?? 0), 0);
  const requests = countRequestsUpTo(Number.POSITIVE_INFINITY);
  return { requests, failures: requests - countRequestsUpTo(bound) };
};

/**
 * Selects a fallback latency bound, for when every histogram bound is exceeded too rarely or too often to be useful. If
 * stable is faster than every bound, the lowest is used. If it is slower than all of them, the highest is used.
 */
const selectFallbackLatencyBound = (counts: readonly BoundCounts[]): readonly number[] => {
  const nearest =
    counts.find((boundCounts) => computeFailureRatio(boundCounts) <= INFORMATIVE_BOUNDS.maxShare) ?? counts.at(-1);
  return nearest === undefined ? [] : [nearest.latencyBound];
};

/** A group of requests counts as long-running if hardly any request has a latency in the tenfold range below it. */
const LONG_RUNNING_GAP = { factor: 10, minShareAbove: 0.9 } as const;

/**
 * Returns the share of requests that are long polls or streams. They exceed every bound that is useful for the other
 * requests, and so must not count towards `maxShare`.
 */
const findLongRunningShare = (counts: readonly BoundCounts[]): number => {
  const gapStart = counts.find((lower) => {
    const upper = counts.find(({ latencyBound }) => latencyBound >= LONG_RUNNING_GAP.factor * lower.latencyBound);
    return (
      computeFailureRatio(lower) <= 1 - INFORMATIVE_BOUNDS.maxShare &&
      (upper?.failures ?? 0) >= LONG_RUNNING_GAP.minShareAbove * lower.failures
    );
  });
  return gapStart === undefined ? 0 : computeFailureRatio(gapStart);
};

/**
 * Selects the latency bounds that a useful share of stable's requests exceeded, in ascending order. A bound is skipped
 * if exactly the same requests exceeded the previous one. If too many bounds remain, the selection is spread over their
 * whole range.
 */
const selectInformativeLatencyBounds = (counts: readonly BoundCounts[]): readonly number[] => {
  const maxShare = INFORMATIVE_BOUNDS.maxShare + findLongRunningShare(counts);
  const informative: BoundCounts[] = [];
  for (const boundCounts of counts) {
    const share = computeFailureRatio(boundCounts);
    const isUseful = share >= INFORMATIVE_BOUNDS.minShare && share <= maxShare;
    if (isUseful && informative.at(-1)?.failures !== boundCounts.failures) informative.push(boundCounts);
  }
  const count = Math.min(INFORMATIVE_BOUNDS.count, informative.length);
  return Array.from({ length: count }, (_, index) =>
    Math.round((index * (informative.length - 1)) / Math.max(1, count - 1)),
  ).flatMap((index) => informative[index]?.latencyBound ?? []);
};

// --- Metric weights ---------------------------------------------------------------

const ERROR_METRICS_WEIGHT = 2 / 3;

/**
 * Returns each metric's weight in the combined evidence score, by metric name. The error metrics together weigh twice
 * as much as the latency metrics, and metrics of one kind weigh the same. A dry-run metric is scored on its own, with
 * weight 1.
 */
export const computeMetricWeights = (metrics: readonly PlannedMetric[]): Readonly<Record<string, number>> => {
  const analysed = metrics.filter((metric) => metric.judge === 'comparison');
  const countMetricsOfKind = (kind: PlannedMetric['kind']): number =>
    analysed.filter((metric) => metric.kind === kind && !metric.dryRun).length;
  const [errors, latencies] = [countMetricsOfKind('counted'), countMetricsOfKind('latency')];
  const errorWeight = latencies === 0 ? 1 : ERROR_METRICS_WEIGHT;
  const latencyWeight = errors === 0 ? 1 : 1 - ERROR_METRICS_WEIGHT;
  const computeWeight = ({ kind, dryRun }: PlannedMetric): number => {
    if (dryRun) return 1;
    return kind === 'counted' ? errorWeight / errors : latencyWeight / latencies;
  };
  return Object.fromEntries(analysed.map((metric) => [metric.name, computeWeight(metric)]));
};
