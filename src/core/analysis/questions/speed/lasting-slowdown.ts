// Decides what a canary that is still slow in the last step needs before it may be promoted. Any slowness looks like a
// warm-up on young pods, so only older pods, and an old version of the same age, can tell the two apart.

import type { SymptomLevel } from '../../../../base/model/recheck.ts';
import { FIRST_REQUESTS, type PodPeriod } from '../../../../base/model/warm-up.ts';
import { sumBy } from '../../../../base/util/sums.ts';
import { RELEVANT_SLOWDOWN } from '../../statistics/tolerances.ts';
import { sumPeriods } from '../../windows/pod-history.ts';
import { computeSignificantFactor } from '../../windows/warm-up.ts';
import { MAX_IMPROVED_SHARE } from './warm-up-end.ts';

/** A pod that warms up, even a JVM, has clearly become faster after this many requests and this much time. */
const MATURE_AGE = { requests: 640, ms: 120_000 } as const;
/** With fewer requests in the whole rollout, a few more minutes cannot tell a warm-up from a slowdown. */
const MIN_ROLLOUT_REQUESTS = 320;
/** A pod with fewer requests in the later half of its life may look fast by chance. */
const MIN_POD_REQUESTS = 2 * FIRST_REQUESTS;
/** A slowdown of every request shows in at least this many scrapes, which hold this share of the requests. */
const MIN_SLOW_SCRAPES = 5;
const MIN_SLOW_SHARE = 0.9;

type PodHistories = readonly (readonly PodPeriod[])[];

const getAge = (periods: readonly PodPeriod[]): number => (periods[0]?.age ?? 0) + sumPeriods(periods, 'requests');

/** Returns the pods' latency as a multiple of stable's, between two shares of each pod's age, or 1 without data. */
const measurePartOfLife = (pods: PodHistories, from: number, to: number): SymptomLevel => {
  let requests = 0;
  let latency = 0;
  for (const periods of pods) {
    const age = getAge(periods);
    for (const period of periods) {
      const overlap = Math.min(period.age + period.requests, to * age) - Math.max(period.age, from * age);
      if (overlap <= 0) continue;
      requests += overlap;
      latency += (overlap * period.relativeLatency) / period.requests;
    }
  }
  return { level: requests === 0 ? 1 : latency / requests, requests };
};

/** Returns the pods' latency as a multiple of stable's, in the later half of each pod's requests. */
export const measureLaterHalf = (pods: PodHistories): SymptomLevel => measurePartOfLife(pods, 1 / 2, 1);

export const countPodRequests = (pods: PodHistories): number => sumBy(pods, getAge);

/** True if one latency is at least `factor` times another, and chance does not explain that. */
export const isClearlySlower = (slow: SymptomLevel, fast: SymptomLevel, factor: number): boolean =>
  slow.level >= fast.level * Math.max(factor, computeSignificantFactor(slow.requests, fast.requests));

/** True if most of the pods' requests were in slow scrapes. A few long requests raise the mean of only a few. */
export const areMostScrapesSlow = (pods: PodHistories): boolean => {
  const periods = pods.flat();
  const slow = periods.filter(
    ({ relativeLatency, requests }) => relativeLatency >= RELEVANT_SLOWDOWN.factor * requests,
  );
  return (
    slow.length >= MIN_SLOW_SCRAPES && sumPeriods(slow, 'requests') >= MIN_SLOW_SHARE * sumPeriods(periods, 'requests')
  );
};

/** One fast pod shows that the version can be fast. The others are then still cold, or on slow nodes. */
const isPodFast = (periods: readonly PodPeriod[]): boolean => {
  const { level, requests } = measureLaterHalf([periods]);
  return requests >= MIN_POD_REQUESTS && level < RELEVANT_SLOWDOWN.factor;
};

const isPodYoung = (periods: readonly PodPeriod[]): boolean => {
  const observedMs = (periods.at(-1)?.to ?? 0) - (periods[0]?.from ?? 0);
  return getAge(periods) < MATURE_AGE.requests || observedMs < MATURE_AGE.ms;
};

/** The first quarter is left out, because a pod that stays slow after a cold start is also faster than it was then. */
const arePodsGettingFaster = (pods: PodHistories): boolean =>
  isClearlySlower(measurePartOfLife(pods, 1 / 4, 1 / 2), measureLaterHalf(pods), 1 / MAX_IMPROVED_SHARE);

/** The state of a canary whose mean latency exceeds stable's by more than the tolerances. */
export interface SlowCanary {
  readonly pods: PodHistories;
  /** The canary's requests in the whole rollout, including those of pods that have been replaced. */
  readonly rolloutRequests: number;
  /** True if the measured warm-up of the old version allows for this much. */
  readonly isWithinWarmUp: boolean;
  readonly canHoldLonger: boolean;
}

/**
 * Returns the experiment that must come next, or null if the slowness is no reason for doubt. A `hold` lets pods age
 * that may still get faster. Once they cannot, or the time is up, a `control` shows whether the old version is as slow.
 */
export const chooseSlowdownExperiment = (canary: SlowCanary): 'hold' | 'control' | null => {
  const { pods, rolloutRequests, isWithinWarmUp, canHoldLonger } = canary;
  if (pods.some(isPodFast)) return null;
  const isGettingFaster = arePodsGettingFaster(pods);
  if (isWithinWarmUp && (isGettingFaster || rolloutRequests < MIN_ROLLOUT_REQUESTS)) return null;
  return canHoldLonger && (pods.some(isPodYoung) || isGettingFaster) ? 'hold' : 'control';
};
