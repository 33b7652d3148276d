// Measures whether new pods are still getting faster. A release may bring a warm-up of its own, which no control shows.

import type { MetricState } from '../../../base/model/metric.ts';
import { FIRST_REQUESTS, type PodPeriod } from '../../../base/model/warm-up.ts';
import { sumBy } from '../../../base/util/sums.ts';
import type { Ms } from '../../../base/util/units.ts';
import { RELEVANT_SLOWDOWN } from '../statistics/tolerances.ts';
import { isUnnamedPod, sumPeriods } from './pod-history.ts';

/** A pod that is getting faster may hold the weight for this long. So may any new pod if no control is possible. */
export const MAX_WARM_UP_WAIT_MS: Ms = 120_000;
/**
 * A trend compares the two halves of the pods' requests, once they cover `ms` and `requests`. The pods are getting faster
 * if the second half's latency is below `factor` of the first's. That factor applies once for each `ms`, so that an
 * early difference by chance does not last.
 */
const TREND = { ms: 40_000, requests: 100, factor: 0.88 } as const;
/** This is half a standard error of the change between the halves, times the square root of their requests. */
const MIN_FLAT_MARGIN = 2 / 3;

/** The latency of the pods that are still new. */
export interface NewPodLatency {
  /** The trend is `unknown` while the pods have too few requests. */
  readonly trend: 'unknown' | 'improving' | 'flat';
  /** The latency in the faster half of the pods' requests, as a multiple of stable's. One outlier cannot raise it. */
  readonly factor: number;
}

export const computeRelativeLatency = (periods: readonly PodPeriod[]): number =>
  sumPeriods(periods, 'relativeLatency') / sumPeriods(periods, 'requests');

/** Splits a pod's periods at the scrape that is nearest to half of its requests. */
const splitInHalves = (periods: readonly PodPeriod[]): readonly [readonly PodPeriod[], readonly PodPeriod[]] => {
  const middle = (periods[0]?.age ?? 0) + sumPeriods(periods, 'requests') / 2;
  const index = periods.findIndex(({ age, requests }) => age + requests / 2 > middle);
  return index === -1 ? [periods, []] : [periods.slice(0, index), periods.slice(index)];
};

/** Lists the history of each pod that still gets scrapes. */
const listLivePods = ({
  podHistory,
}: Pick<MetricState, 'podHistory'>): readonly (readonly [string, readonly PodPeriod[]])[] => {
  const pods = Object.entries(podHistory?.periodsByPod ?? {});
  const newestAt = Math.max(...pods.map(([, periods]) => periods.at(-1)?.to ?? 0));
  return pods.filter(([, periods]) => newestAt - (periods.at(-1)?.to ?? 0) < MAX_WARM_UP_WAIT_MS);
};

/** Lists the periods that hold the later half of each live pod's requests. */
export const listRecentPeriods = (metric: Pick<MetricState, 'podHistory'>): readonly PodPeriod[] =>
  listLivePods(metric).flatMap(([, periods]) => splitInHalves(periods).findLast((half) => half.length > 0) ?? []);

interface PodTrend {
  /** The requests that would measure the change as precisely if both halves had equally many. */
  readonly requests: number;
  readonly factor: number;
  /** The logarithm of the second half's latency over the highest that counts as faster. Null with too little data. */
  readonly logChange: number | null;
}

const computeMeanRequestTime = (periods: readonly PodPeriod[]): number =>
  sumBy(periods, ({ from, to, requests }) => (requests * (from + to)) / 2) / sumPeriods(periods, 'requests');

const measurePodTrend = (periods: readonly PodPeriod[]): PodTrend => {
  const halves = splitInHalves(periods).filter((half) => half.length > 0);
  const [earlier = 1, later = earlier] = halves.map(computeRelativeLatency);
  const requests = sumPeriods(periods, 'requests');
  const observedMs = Math.min(MAX_WARM_UP_WAIT_MS, (periods.at(-1)?.to ?? 0) - (periods[0]?.from ?? 0));
  const hasTwoHalves =
    halves.filter((half) => sumPeriods(half, 'requests') >= Math.max(FIRST_REQUESTS, requests / 5)).length === 2;
  // After a trickle, most requests of the first half are late ones, so less time lies between the halves.
  const [earlierAt = 0, laterAt = 0] = halves.map(computeMeanRequestTime);
  const spanMs = Math.min(observedMs, 2 * (laterAt - earlierAt));
  const logChange = Math.log(later / earlier) - (Math.log(TREND.factor) * spanMs) / TREND.ms;
  const isMeasured = hasTwoHalves && observedMs >= TREND.ms && Number.isFinite(logChange);
  const factor = Math.min(earlier, later);
  if (!isMeasured) return { requests, factor, logChange: null };
  return { requests: 4 / sumBy(halves, (half) => 1 / sumPeriods(half, 'requests')), factor, logChange };
};

/** Returns null if no pod is new any more. */
export const measureNewPods = (metric: Pick<MetricState, 'podAges' | 'podHistory'>): NewPodLatency | null => {
  const newPods = listLivePods(metric).filter(([name, periods]) => {
    const { age = 0, from = 0 } = periods.at(-1) ?? {};
    return age < 2 * FIRST_REQUESTS || from - (metric.podAges?.progressByPod[name]?.since ?? 0) < MAX_WARM_UP_WAIT_MS;
  });
  if (newPods.length === 0)
    return (metric.podHistory?.unrated.length ?? 0) > 0 ? { trend: 'unknown', factor: 1 } : null;

  const trends = newPods.map(([, periods]) => measurePodTrend(periods));
  const measured = trends.filter(({ logChange }) => logChange !== null);
  const sumRequests = (pods: readonly PodTrend[], getValue = (_: PodTrend): number => 1): number =>
    sumBy(pods, (pod) => pod.requests * getValue(pod));
  const computeFactor = (pods: readonly PodTrend[]): number =>
    sumRequests(pods, ({ factor }) => factor) / sumRequests(pods);
  const logChangeSum = sumRequests(measured, ({ logChange }) => logChange ?? 0);
  if (logChangeSum < 0) return { trend: 'improving', factor: computeFactor(trends) };
  const factor = computeFactor(measured);
  // Pods that are fast say nothing about younger ones that are slow.
  const speaksForAll = measured.length === trends.length || factor >= RELEVANT_SLOWDOWN.factor;
  // Warm-ups tend to be larger than lasting slowdowns, so above twice stable's latency a flat trend needs more proof.
  const hasEnoughRequests = sumRequests(measured) >= TREND.requests * Math.max(1, (factor / 2) ** 2);
  // Pods that only just miss the trend may well be getting faster, and the next scrape tells.
  const isClear = logChangeSum >= MIN_FLAT_MARGIN * Math.sqrt(sumRequests(measured));
  const isFlat = speaksForAll && ((hasEnoughRequests && isClear) || factor >= RELEVANT_SLOWDOWN.gross);
  return isFlat ? { trend: 'flat', factor } : { trend: 'unknown', factor: computeFactor(trends) };
};

const isAboutAsFastAsStable = (periods: readonly PodPeriod[]): boolean =>
  sumPeriods(periods, 'requests') >= TREND.requests / 2 && computeRelativeLatency(periods) * TREND.factor < 1;

/** Returns the latency of the first periods that hold this many requests, or Infinity if all together hold fewer. */
const measureFirstRequests = (periods: readonly PodPeriod[], requests: number): number => {
  const last = periods.findIndex((period) => period.age + period.requests - (periods[0]?.age ?? 0) >= requests);
  return last === -1 ? Number.POSITIVE_INFINITY : computeRelativeLatency(periods.slice(0, last + 1));
};

/** True if a pod was slow at first, and has since been no slower than a release may be. */
export const hasPodWarmedUp = (metric: Pick<MetricState, 'podHistory'>): boolean =>
  listLivePods(metric).some(([, periods]) => {
    const lowest = Math.min(...periods.map((_, index) => measureFirstRequests(periods.slice(index), TREND.requests)));
    const first = measureFirstRequests(periods, 2 * FIRST_REQUESTS);
    return lowest < RELEVANT_SLOWDOWN.factor && first >= RELEVANT_SLOWDOWN.factor * lowest;
  });

/**
 * True if a pod that was about as fast as stable has become slow, beside other slow pods. That is neither a warm-up nor
 * one slow node. A router's counts show it only if no pod was added in between.
 */
export const haveFastPodsSlowedDown = (metric: Pick<MetricState, 'podHistory'>): boolean => {
  const slowPods = listLivePods(metric).filter(
    ([, periods]) => computeRelativeLatency(periods.slice(-1)) >= RELEVANT_SLOWDOWN.factor,
  );
  const wasFast = ([, periods]: (typeof slowPods)[number]): boolean =>
    periods.some((_, count) => isAboutAsFastAsStable(periods.slice(0, count)));
  if (slowPods.length < 2) return false;
  return slowPods.some(([name]) => isUnnamedPod(name)) ? slowPods.every(wasFast) : slowPods.some(wasFast);
};
