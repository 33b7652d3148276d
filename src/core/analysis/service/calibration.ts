// Estimates the tolerance, dispersion and latency bounds of a metric from stable's history.

import type { RequestCounts, SickPod } from '../../../base/model/evidence.ts';
import type { Calibration } from '../../../base/model/plan.ts';
import type { PlannedCounter, PlannedMetric } from '../../../base/model/planned-metric.ts';
import { isCountingResponses } from '../../../base/model/planned-metric.ts';
import type { Sample } from '../../../base/model/sample.ts';
import { maxBy } from '../../../base/util/sums.ts';
import type { Ms } from '../../../base/util/units.ts';
import {
  findHistoryEnd,
  listPodIntervals,
  listPodLatencyIntervals,
  measureTimeSpan,
  type PodInterval,
} from '../counting/intervals.ts';
import { filterSeriesByPod } from '../counting/pod-filter.ts';
import { computeFailureRatio, sumRequestCounts } from '../statistics/evidence.ts';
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
  /** The sick pod that an error metric has found. */
  readonly failingPod?: SickPod | undefined;
}

/**
 * Calibrates a metric on stable's history, before the canary's first request. The result has the burst size and the
 * tolerance for the test, the latency bounds to analyse, and the service's usual traffic, failures and incidents. For
 * latency, the usual "failures" are the requests above the first bound. With a short history, `learnsDispersion` has
 * the burst size measured during the steps.
 *
 * A sick pod must not set the standard for the canary, so it counts only for the service's traffic and incidents.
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
  const sickPod = findPodToLeaveOut(metric, history, failingPod);
  const latencyBounds = selectLatencyBounds(metric, withoutPod(history, sickPod), withoutPod(current, sickPod));
  const streams = listStreams(metric, history, latencyBounds);
  // Any stream shows the request rate. A latency metric without a bound has none, so its plain requests are listed.
  const requestIntervals = streams[0] ?? (history === null ? [] : listPodIntervals(history, null));
  const summary = summariseHistory(requestIntervals, sickPod);
  const isHistoryShort = summary === null || summary.durationMs < MIN_FULL_HISTORY_MS;

  const healthyStreams = streams.map((stream) => listHealthyIntervals(stream, sickPod));
  const { dispersion, tolerance } = selectLargestEstimates(healthyStreams, canaryPods);
  // A metric that records the responses at each weight needs the earlier traffic, to see whether any go missing.
  const traffic = isCountingResponses(metric) ? measureRecentRequestRate(requestIntervals) : null;
  const recurringIncidentMs = maxBy(streams, measureRecurringIncidentMs);
  return {
    dispersion: isSticky ? estimateDispersionForStickySessions(dispersion, healthyStreams, isHistoryShort) : dispersion,
    tolerance,
    latencyBounds,
    history: summary,
    ...(traffic !== null && { traffic }),
    ...(sickPod !== null && { sickPod }),
    ...(recurringIncidentMs > 0 && { recurringIncidentMs }),
    ...(isHistoryShort && { learnsDispersion: true }),
  };
};

/** Returns the pod that is sick in this metric. A failure is often fast, so for latency a failing pod counts too. */
const findPodToLeaveOut = (metric: PlannedCounter, history: Sample | null, failingPod?: SickPod): SickPod | null => {
  const sickPod = history === null ? null : findRecentlySickPod(metric, history);
  if (sickPod !== null) return sickPod;
  return metric.kind === 'latency' && failingPod !== undefined ? failingPod : null;
};

const withoutPod = (sample: Sample | null, sickPod: SickPod | null): Sample | null =>
  sample && filterSeriesByPod(sample, (pod) => pod !== sickPod?.name);

const listHealthyIntervals = (intervals: readonly PodInterval[], sickPod: SickPod | null): readonly PodInterval[] =>
  intervals.filter(({ pod }) => pod !== sickPod?.name);

/** One calibration serves all streams, so it takes the largest of their estimates. Without any, the defaults apply. */
const selectLargestEstimates = (streams: readonly (readonly PodInterval[])[], canaryPods: number) => {
  const estimates = streams.map((stream) => estimateDispersionAndTolerance(stream, canaryPods));
  return {
    dispersion: Math.max(1, ...estimates.map(({ dispersion }) => dispersion)),
    tolerance: Math.max(DEFAULT_TOLERANCE, ...estimates.map(({ tolerance }) => tolerance)),
  };
};

/** Lists the scrape intervals of each stream that has any. An error metric has one stream, which has no bound. */
const listStreams = (metric: PlannedCounter, history: Sample | null, latencyBounds: readonly number[]) => {
  if (history === null) return [];
  const bounds = metric.kind === 'latency' ? latencyBounds : [null];
  return bounds.map((bound) => listPodIntervals(history, bound)).filter((intervals) => intervals.length > 0);
};

/** A longer period finds a pod with few requests, and a shorter one a pod that has only just fallen sick. */
const SICK_POD_SEARCH_MS = { long: 4 * 60_000, short: 60_000 } as const;

/** Returns a pod that kept failing or stayed slow at the end of stable's history, or null. */
const findRecentlySickPod = (metric: PlannedCounter, history: Sample): SickPod | null => {
  const intervals = metric.kind === 'counted' ? listPodIntervals(history, null) : listPodLatencyIntervals(history);
  const end = findHistoryEnd(intervals);
  const listLast = (ms: Ms) => intervals.filter(({ to }) => to > end - ms);
  const { long, short } = SICK_POD_SEARCH_MS;
  return findSickPod(metric, listLast(long)) ?? findSickPod(metric, listLast(short));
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
  isHistoryShort: boolean,
): number =>
  Math.max(isHistoryShort ? MAX_ASSUMED_BURST_SIZE : 1, dispersion, ...streams.map(estimateDispersionOverTime));

/** Returns the traffic of all pods and the failure ratio of the healthy ones, or null if there were no requests. */
const summariseHistory = (all: readonly PodInterval[], sickPod: SickPod | null): Calibration['history'] => {
  const { requests } = sumRequestCounts(all);
  const durationMs = measureTimeSpan(all);
  if (requests === 0 || durationMs === 0) return null;
  const failureRatio = computeFailureRatio(sumRequestCounts(listHealthyIntervals(all, sickPod)));
  const latestRequestsPerSecond = measureLatestRequestsPerSecond(all);
  return { durationMs, requestsPerSecond: (requests * 1_000) / durationMs, latestRequestsPerSecond, failureRatio };
};

// --- Latency bounds ---------------------------------------------------------------

/**
 * Selects the histogram bounds at which latency is analysed. Without a user's `bound`, these are the informative ones
 * in stable's history, or else the best in its `current` counters. If there is none, only the means are compared.
 */
const selectLatencyBounds = (
  spec: PlannedCounter,
  history: Sample | null,
  current: Sample | null,
): readonly number[] => {
  if (spec.kind !== 'latency') return [];
  const historyCounts = countSlowRequestsByBound(history, countSlowRequestsInHistory);
  const currentCounts = countSlowRequestsByBound(current, countSlowRequestsSincePodStart);
  if (spec.bound !== null) return selectBoundsWithUserBound(spec.bound, historyCounts, currentCounts);
  const historyBounds = selectInformativeLatencyBounds(historyCounts);
  return historyBounds.length > 0 ? historyBounds : selectBestAvailableBounds(currentCounts);
};

/**
 * Returns the user's bound, normally alone. If stable routinely exceeds it, a canary could get much slower without
 * exceeding it more often, so other bounds follow. `currentCounts` stand in for a history without requests.
 */
const selectBoundsWithUserBound = (
  userBound: number,
  historyCounts: readonly BoundCounts[],
  currentCounts: readonly BoundCounts[],
): readonly number[] => {
  const counts = historyCounts.some(({ requests }) => requests > 0) ? historyCounts : currentCounts;
  const atUserBound = counts.find(({ latencyBound }) => latencyBound === userBound);
  if (atUserBound === undefined || computeFailureRatio(atUserBound) <= INFORMATIVE_BOUNDS.maxShare) return [userBound];
  const atOtherBounds = historyCounts.filter(({ latencyBound }) => latencyBound !== userBound);
  const historyBounds = selectInformativeLatencyBounds(atOtherBounds);
  const otherBounds = historyBounds.length > 0 ? historyBounds : selectBestAvailableBounds(counts);
  return [...new Set([userBound, ...otherBounds])];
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

const countSlowRequestsInHistory = (sample: HistogramSample, bound: number): RequestCounts =>
  sumRequestCounts(listPodIntervals(sample, bound));

/** Counts the requests slower than `bound` since stable's pods started. A source without history has only these. */
const countSlowRequestsSincePodStart = ({ buckets }: HistogramSample, bound: number): RequestCounts => {
  const countRequestsUpTo = (limit: number): number =>
    buckets.filter((bucket) => bucket.bound === limit).reduce((sum, { points }) => sum + (points.at(-1)?.[1] ?? 0), 0);
  const requests = countRequestsUpTo(Number.POSITIVE_INFINITY);
  return { requests, failures: requests - countRequestsUpTo(bound) };
};

/**
 * Selects the informative bounds, or else one bound if all are exceeded too rarely or too often to be useful. If stable
 * is faster than every bound, the lowest is used. If it is slower than all of them, the highest is used.
 */
const selectBestAvailableBounds = (counts: readonly BoundCounts[]): readonly number[] => {
  const informative = selectInformativeLatencyBounds(counts);
  if (informative.length > 0) return informative;
  const nearest =
    counts.find((boundCounts) => computeFailureRatio(boundCounts) <= INFORMATIVE_BOUNDS.maxShare) ?? counts.at(-1);
  return nearest === undefined ? [] : [nearest.latencyBound];
};

/**
 * The requests above a bound are long-running if `minShareAbove` of them also exceed `factor` times that bound, and at
 * least `minShareBelow` of all requests stay within the bound.
 */
const LONG_RUNNING_GAP = { factor: 10, minShareAbove: 0.9, minShareBelow: 0.25 } as const;

/**
 * Returns the share of requests that are long polls or streams, or 0. It is 0.3 if 30% exceed 0.1 s and 29% exceed 1 s.
 * Such requests exceed every bound that is useful for the others, and so must not count towards `maxShare`.
 */
const findLongRunningShare = (counts: readonly BoundCounts[]): number => {
  for (const lower of counts) {
    const slowerShare = computeFailureRatio(lower);
    const upper = counts.find(({ latencyBound }) => latencyBound >= LONG_RUNNING_GAP.factor * lower.latencyBound);
    // Without a bound that far up, no request is known to be far slower.
    const farSlowerRequests = upper?.failures ?? 0;
    const areNearlyAllFarSlower = farSlowerRequests >= LONG_RUNNING_GAP.minShareAbove * lower.failures;
    const areEnoughFaster = slowerShare <= 1 - LONG_RUNNING_GAP.minShareBelow;
    if (areNearlyAllFarSlower && areEnoughFaster) return slowerShare;
  }
  return 0;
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
  return pickEvenly(informative, INFORMATIVE_BOUNDS.count).map(({ latencyBound }) => latencyBound);
};

/** Picks at most `count` evenly spaced items, including the first and the last. */
const pickEvenly = <Item>(items: readonly Item[], count: number): readonly Item[] => {
  const indexes = Array.from({ length: count }, (_, pick) => Math.round((pick * (items.length - 1)) / (count - 1)));
  return items.filter((_, index) => indexes.includes(index));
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
