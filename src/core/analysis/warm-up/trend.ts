// Measures whether new pods are still getting faster. A release may bring a warm-up of its own, which no control shows.

import type { MetricState } from '../../../base/model/metric.ts';
import { FIRST_REQUESTS, type PodPeriod } from '../../../base/model/warm-up.ts';
import type { Ms } from '../../../base/util/units.ts';
import { RELEVANT_SLOWDOWN } from '../comparison/slowdown.ts';
import { isUnnamedPod, sumPeriods } from './pod-history.ts';

/** A pod that is getting faster may hold the weight for this long. So may any new pod if no control is possible. */
const MAX_WARM_UP_WAIT_MS: Ms = 120_000;
/**
 * A trend compares the two halves of the pods' requests. With this much data, a pod whose extra latency halves in 30s is
 * told from one that stays slow in about 19 of 20 cases.
 */
const MIN_TREND = { ms: 45_000, requests: 100 } as const;
/** Pods are getting faster if their latency in the second half is below this share of that in the first. */
const MAX_REMAINING_LATENCY = 0.88;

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

/** Returns null if no pod is new any more. */
export const measureNewPods = ({
  podAges,
  podHistory,
}: Pick<MetricState, 'podAges' | 'podHistory'>): NewPodLatency | null => {
  const newPods: (readonly PodPeriod[])[] = [];
  const latestScrapeAt = Math.max(
    0,
    ...Object.values(podHistory?.periodsByPod ?? {}).map((periods) => periods.at(-1)?.to ?? 0),
  );
  for (const [name, { since }] of Object.entries(podAges?.progressByPod ?? {})) {
    const periods = podHistory?.periodsByPod[name] ?? [];
    const last = periods.at(-1);
    const isNew = last === undefined || last.age < 2 * FIRST_REQUESTS || last.from - since < MAX_WARM_UP_WAIT_MS;
    // A pod that was deleted while it was new gets no more scrapes.
    if (isNew && latestScrapeAt - (last?.to ?? since) < MAX_WARM_UP_WAIT_MS) newPods.push(periods);
  }
  if (newPods.length === 0) return null;

  const halves = newPods.map(splitInHalves);
  const [earlier, later] = [halves.flatMap(([first]) => first), halves.flatMap(([, second]) => second)];
  const smallerHalf = Math.min(sumPeriods(earlier, 'requests'), sumPeriods(later, 'requests'));
  const observedMs = Math.max(...newPods.map((periods) => (periods.at(-1)?.to ?? 0) - (periods[0]?.from ?? 0)));
  const factor = Math.min(...[earlier, later].filter((half) => half.length > 0).map(computeRelativeLatency));
  if (observedMs < MIN_TREND.ms || smallerHalf < FIRST_REQUESTS) return { trend: 'unknown', factor };
  if (computeRelativeLatency(later) < MAX_REMAINING_LATENCY * computeRelativeLatency(earlier))
    return { trend: 'improving', factor };
  const hasEnoughRequests =
    sumPeriods([...earlier, ...later], 'requests') >= MIN_TREND.requests && smallerHalf >= MIN_TREND.requests / 4;
  return { trend: hasEnoughRequests || factor >= RELEVANT_SLOWDOWN.gross ? 'flat' : 'unknown', factor };
};

/**
 * True if a pod that was about as fast as stable has become slow, beside other slow pods. That is neither a warm-up nor
 * one slow node. A router's counts show it only if no pod was added in between.
 */
export const haveFastPodsSlowedDown = ({ podHistory }: Pick<MetricState, 'podHistory'>): boolean => {
  const entries = Object.entries(podHistory?.periodsByPod ?? {});
  const newestAt = Math.max(...entries.map(([, periods]) => periods.at(-1)?.to ?? 0));
  const isSlow = (periods: readonly PodPeriod[]): boolean =>
    computeRelativeLatency(periods.slice(-1)) >= RELEVANT_SLOWDOWN.factor &&
    newestAt - (periods.at(-1)?.to ?? 0) < MAX_WARM_UP_WAIT_MS;
  const wasFast = (periods: readonly PodPeriod[]): boolean => {
    const [earlier] = splitInHalves(periods);
    return (
      sumPeriods(earlier, 'requests') >= MIN_TREND.requests / 2 &&
      computeRelativeLatency(earlier) * MAX_REMAINING_LATENCY < 1
    );
  };
  const slowPods = entries.filter(([, periods]) => isSlow(periods));
  if (slowPods.length < 2) return false;
  return slowPods.some(([name]) => isUnnamedPod(name))
    ? slowPods.every(([, periods]) => wasFast(periods))
    : slowPods.some(([, periods]) => wasFast(periods));
};
