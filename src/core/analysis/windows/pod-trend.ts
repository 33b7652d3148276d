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
 * A trend compares the two halves of the pods' requests, once they cover `ms` and `requests`. The pods are getting
 * faster if the second half's latency is below `factor` of the first's. That factor applies once for each `ms`, so that
 * an early difference by chance does not last.
 */
const TREND = { ms: 40_000, requests: 100, factor: 0.88 } as const;
/** Halves end at scrapes, so they are uneven. A pod may have at most this many times the requests of either half. */
const MAX_WHOLE_TO_HALF_RATIO = 5;
/** For n requests whose latency varies by 2/3 of its mean, half a standard error of `sumLogMargins` is this × √n. */
const MIN_FLAT_MARGIN = 2 / 3;
/** A pod counts as deleted if its last requests were this long before those of another pod. */
const MAX_POD_SILENCE_MS: Ms = 120_000;
/** A pod's first two age groups count as its start, however long they take. */
const START_REQUESTS = 2 * FIRST_REQUESTS;
/** A pod shows that it is warm in a run of this many requests. */
const WARM_RUN_REQUESTS = 100;

/** The latency of the pods that are still new. */
export interface NewPodLatency {
  /** The trend is `unknown` while the pods have too few requests. */
  readonly trend: 'unknown' | 'improving' | 'flat';
  /** The latency in the faster half of the pods' requests, as a multiple of stable's. One outlier cannot raise it. */
  readonly factor: number;
}

/** Returns the mean latency of these periods as a multiple of stable's, so 1 is as fast as stable. */
export const computeRelativeLatency = (periods: readonly PodPeriod[]): number =>
  sumPeriods(periods, 'relativeLatency') / sumPeriods(periods, 'requests');

/** Splits a pod's periods at the scrape that is nearest to half of its requests. */
const splitInHalves = (periods: readonly PodPeriod[]): readonly [readonly PodPeriod[], readonly PodPeriod[]] => {
  const middle = (periods[0]?.age ?? 0) + sumPeriods(periods, 'requests') / 2;
  const index = periods.findIndex(({ age, requests }) => age + requests / 2 > middle);
  return index === -1 ? [periods, []] : [periods.slice(0, index), periods.slice(index)];
};

type LivePod = { readonly name: string; readonly periods: readonly PodPeriod[] };

/** Lists the history of each pod that still gets requests. */
const listLivePods = ({ podHistory }: Pick<MetricState, 'podHistory'>): readonly LivePod[] => {
  const pods = Object.entries(podHistory?.periodsByPod ?? {}).map(([name, periods]) => ({ name, periods }));
  const newestAt = Math.max(...pods.map(({ periods }) => periods.at(-1)?.to ?? 0));
  return pods.filter(({ periods }) => newestAt - (periods.at(-1)?.to ?? 0) < MAX_POD_SILENCE_MS);
};

/** Lists the periods that hold the later half of each live pod's requests. */
export const listRecentPeriods = (metric: Pick<MetricState, 'podHistory'>): readonly PodPeriod[] =>
  listLivePods(metric).flatMap(({ periods }) => splitInHalves(periods).findLast((half) => half.length > 0) ?? []);

interface PodTrend {
  /** The number of requests that the pod counts for among the others. Uneven halves reduce it if they were compared. */
  readonly weight: number;
  /** The latency in the faster half, as a multiple of stable's. */
  readonly factor: number;
  /** The result of `computeLogMargin`, which is negative if the pod is getting faster. Null with too little data. */
  readonly logMargin: number | null;
}

const getObservedMs = (periods: readonly PodPeriod[]): Ms => (periods.at(-1)?.to ?? 0) - (periods[0]?.from ?? 0);

/** Returns the time at which the average request of these periods was served. */
const computeMeanRequestTime = (periods: readonly PodPeriod[]): Ms =>
  sumBy(periods, ({ from, to, requests }) => (requests * (from + to)) / 2) / sumPeriods(periods, 'requests');

/** Returns how many requests in two equal halves would measure a change as precisely. Halves of 20 and 80 give 64. */
const countEffectiveRequests = (halves: readonly (readonly PodPeriod[])[]): number =>
  4 / sumBy(halves, (half) => 1 / sumPeriods(half, 'requests'));

const canCompareHalves = (periods: readonly PodPeriod[]): boolean => {
  const minHalfRequests = Math.max(FIRST_REQUESTS, sumPeriods(periods, 'requests') / MAX_WHOLE_TO_HALF_RATIO);
  const hasTwoHalves = splitInHalves(periods).every((half) => sumPeriods(half, 'requests') >= minHalfRequests);
  return hasTwoHalves && getObservedMs(periods) >= TREND.ms;
};

/**
 * Returns by how much a pod misses the fall that `TREND` requires, as a logarithm. After 80 s of even traffic, the
 * later half's latency must be below 0.88² = 0.77 of the earlier one's. At 0.7, the margin is log(0.7 / 0.77) = -0.1.
 */
const computeLogMargin = (periods: readonly PodPeriod[]): number => {
  const [earlier, later] = splitInHalves(periods);
  // With even traffic the halves lie half of the observed time apart. After a trickle they are closer, so less is due.
  const msBetweenHalves = computeMeanRequestTime(later) - computeMeanRequestTime(earlier);
  // The required fall stops growing after the longest wait for a warm-up.
  const msToImprove = Math.min(getObservedMs(periods), 2 * msBetweenHalves, MAX_WARM_UP_WAIT_MS);
  const requiredLogChange = (Math.log(TREND.factor) * msToImprove) / TREND.ms;
  return Math.log(computeRelativeLatency(later) / computeRelativeLatency(earlier)) - requiredLogChange;
};

/** Returns how slow a pod is, and whether it is getting faster. The pod must have at least one period. */
const measurePodTrend = (periods: readonly PodPeriod[]): PodTrend => {
  const halves = splitInHalves(periods).filter((half) => half.length > 0);
  const factor = Math.min(...halves.map(computeRelativeLatency));
  const withoutTrend = { weight: sumPeriods(periods, 'requests'), factor, logMargin: null };
  if (!canCompareHalves(periods)) return withoutTrend;
  const logMargin = computeLogMargin(periods);
  // A half whose latency is 0 has no logarithm.
  return Number.isFinite(logMargin) ? { weight: countEffectiveRequests(halves), factor, logMargin } : withoutTrend;
};

/** Sums the pods' weighted margins. The sum is negative if they are getting faster on average. */
const sumLogMargins = (trends: readonly PodTrend[]): number =>
  sumBy(trends, ({ weight, logMargin }) => weight * (logMargin ?? 0));

const sumWeights = (trends: readonly PodTrend[]): number => sumBy(trends, ({ weight }) => weight);
const computeMeanFactor = (trends: readonly PodTrend[]): number =>
  sumBy(trends, ({ weight, factor }) => weight * factor) / sumWeights(trends);

/**
 * Warm-ups tend to be larger than lasting slowdowns, so slower pods need more proof, which errs towards waiting. Up to
 * twice stable's latency they need 100 requests, and at three times 225.
 */
const hasRequestsForFlatTrend = (trends: readonly PodTrend[]): boolean =>
  sumWeights(trends) >= TREND.requests * Math.max(1, (computeMeanFactor(trends) / 2) ** 2);

/** True if the mean margin is at least half a standard error. Pods with a smaller one may well be getting faster. */
const isClearlyNotImproving = (trends: readonly PodTrend[]): boolean =>
  sumLogMargins(trends) >= MIN_FLAT_MARGIN * Math.sqrt(sumWeights(trends));

/** True if the pods with a `measured` trend, which is not improving, show that the new pods will stay as they are. */
const isTrendFlat = (measured: readonly PodTrend[], newPodCount: number): boolean => {
  if (measured.length === 0) return false;
  const factor = computeMeanFactor(measured);
  // A gross slowdown is not worth the wait for more proof.
  if (factor >= RELEVANT_SLOWDOWN.gross) return true;
  // Pods that are fast say nothing about younger ones that are slow.
  const speaksForAll = measured.length === newPodCount || factor >= RELEVANT_SLOWDOWN.factor;
  return speaksForAll && hasRequestsForFlatTrend(measured) && isClearlyNotImproving(measured);
};

/** True if a pod's latest period began within its start, or within `MAX_WARM_UP_WAIT_MS` of its first user. */
const isPodNew = ({ name, periods }: LivePod, podAges: MetricState['podAges']): boolean => {
  const { age = 0, from = 0 } = periods.at(-1) ?? {};
  const firstUserAt = podAges?.progressByPod[name]?.since ?? 0;
  return age < START_REQUESTS || from - firstUserAt < MAX_WARM_UP_WAIT_MS;
};

/** True while scrapes wait for a reference. Their pods are new but have no periods, and count as being as fast. */
const hasUnratedScrapes = ({ podHistory }: Pick<MetricState, 'podHistory'>): boolean =>
  podHistory !== undefined && podHistory.unrated.length > 0;

/** Returns whether the new pods are getting faster, and how slow they are. Returns null if no pod is new any more. */
export const measureNewPods = (metric: Pick<MetricState, 'podAges' | 'podHistory'>): NewPodLatency | null => {
  const newPods = listLivePods(metric).filter((pod) => isPodNew(pod, metric.podAges));
  if (newPods.length === 0) return hasUnratedScrapes(metric) ? { trend: 'unknown', factor: 1 } : null;
  const trends = newPods.map(({ periods }) => measurePodTrend(periods));
  const measured = trends.filter(({ logMargin }) => logMargin !== null);
  if (sumLogMargins(measured) < 0) return { trend: 'improving', factor: computeMeanFactor(trends) };
  // A flat trend's factor is the slowness that stays, which pods without a trend cannot show yet.
  if (isTrendFlat(measured, trends.length)) return { trend: 'flat', factor: computeMeanFactor(measured) };
  return { trend: 'unknown', factor: computeMeanFactor(trends) };
};

/** Returns the relative latency of the first periods that hold this many requests, or Infinity if there are fewer. */
const measureFirstRequests = (periods: readonly PodPeriod[], requests: number): number => {
  const last = periods.findIndex((period) => period.age + period.requests - (periods[0]?.age ?? 0) >= requests);
  return last === -1 ? Number.POSITIVE_INFINITY : computeRelativeLatency(periods.slice(0, last + 1));
};

/**
 * True if some pod has had a run of `WARM_RUN_REQUESTS` consecutive requests within the tolerated slowdown, and its
 * start was relevantly slower than its fastest run. A pod with fewer requests has no run, and so has not warmed up.
 */
export const hasPodWarmedUp = (metric: Pick<MetricState, 'podHistory'>): boolean =>
  listLivePods(metric).some(({ periods }) => {
    const fastestRun = Math.min(...periods.map((_, i) => measureFirstRequests(periods.slice(i), WARM_RUN_REQUESTS)));
    const start = measureFirstRequests(periods, START_REQUESTS);
    return fastestRun < RELEVANT_SLOWDOWN.factor && start >= RELEVANT_SLOWDOWN.factor * fastestRun;
  });

/** A pod is about as fast as stable if, over at least `requests`, stable's latency is above `share` of the pod's. */
const ABOUT_AS_FAST = { requests: 50, share: 0.88 } as const;

const isAboutAsFastAsStable = (periods: readonly PodPeriod[]): boolean =>
  sumPeriods(periods, 'requests') >= ABOUT_AS_FAST.requests &&
  computeRelativeLatency(periods) * ABOUT_AS_FAST.share < 1;

/** True if a pod was about as fast as stable from its start until some time before its latest period. */
const wasPodFast = ({ periods }: LivePod): boolean =>
  periods.some((_, count) => isAboutAsFastAsStable(periods.slice(0, count)));

/** True if several pods are slow now, and one of them used to be fast. That is neither a warm-up nor one slow node. */
export const haveFastPodsSlowedDown = (metric: Pick<MetricState, 'podHistory'>): boolean => {
  const slowPods = listLivePods(metric).filter(
    ({ periods }) => computeRelativeLatency(periods.slice(-1)) >= RELEVANT_SLOWDOWN.factor,
  );
  if (slowPods.length < 2) return false;
  // A router's counts are divided evenly, so one added cold pod makes all look slow. Its own entry was never fast.
  return slowPods.some(({ name }) => isUnnamedPod(name)) ? slowPods.every(wasPodFast) : slowPods.some(wasPodFast);
};
