// A warm-up must end. Compares how the canary's latency has fallen with how the old version's did.

import type { Control } from '../../../../base/model/recheck.ts';
import { getAgeAfterGroups } from '../../../../base/model/warm-up.ts';
import { RELEVANT_SLOWDOWN } from '../../statistics/tolerances.ts';
import { computeSignificantFactor, sumExtraLatency } from '../../windows/warm-up.ts';

/** A pod is getting faster if its later requests take less than this share of the time of its earlier ones. */
export const MAX_IMPROVED_SHARE = 0.9;

/** A rollback needs this many age groups, whose halves have 80 requests each. Fewer requests are too noisy. */
export const MIN_AGE_GROUPS = 5;

/** The old version's latency must have fallen by this factor more than the canary's. */
const MIN_LAG = 1.25;

/** Returns the latency, as a multiple of stable's, in the first half of one number of age groups and the second half of another. */
export const measureHalves = (extraLatency: readonly number[], earlyGroups: number, lateGroups: number) => {
  const [early, late] = [getAgeAfterGroups(earlyGroups) / 2, getAgeAfterGroups(lateGroups) / 2];
  const first = 1 + sumExtraLatency(extraLatency, 0, early) / early;
  const last = 1 + sumExtraLatency(extraLatency, late, late) / late;
  return { last, change: last / first };
};

/**
 * Returns the canary's latency as a multiple of stable's if it stays slow, although the old version got faster at the
 * same age. Otherwise returns null. `canary` is its extra latency by age group.
 */
export const findMissedWarmUp = (canary: readonly number[], oldVersion: readonly number[]): number | null => {
  const groups = Math.min(canary.length, oldVersion.length);
  if (groups < MIN_AGE_GROUPS) return null;
  const own = measureHalves(canary, groups, canary.length);
  const hasOldVersionImproved =
    MIN_LAG * measureHalves(oldVersion, groups, groups).change <= Math.min(1.05, own.change);
  // Equal pods differ in speed, so the relevant factor must remain after the sampling error is taken off.
  const error = computeSignificantFactor(getAgeAfterGroups(canary.length) / 2, getAgeAfterGroups(groups) / 2);
  const isSlower = own.last / error >= RELEVANT_SLOWDOWN.factor * measureHalves(oldVersion, groups, canary.length).last;
  return own.change >= MAX_IMPROVED_SHARE && hasOldVersionImproved && isSlower ? own.last : null;
};

export const hasCanaryMissedWarmUp = ({ canaryExtraLatency = [], warmUp }: Control): boolean =>
  findMissedWarmUp(canaryExtraLatency, warmUp?.extraLatency ?? []) !== null;
