// A warm-up must end. Compares how the canary's latency has fallen with how the old version's did.

import type { Control } from '../../../../base/model/recheck.ts';
import { getAgeAfterGroups } from '../../../../base/model/warm-up.ts';
import { RELEVANT_SLOWDOWN } from '../../statistics/tolerances.ts';
import { computeSignificantFactor, sumExtraLatency } from '../../windows/warm-up.ts';

/** A pod is getting faster if its later requests take less than this share of the time of its earlier ones. */
export const MAX_IMPROVED_SHARE = 0.9;

/** A rollback needs this many age groups, whose halves have 80 requests each. Fewer requests are too noisy. */
const MIN_AGE_GROUPS = 5;

/** The old version's latency must have fallen by this factor more than the canary's. */
const MIN_LAG = 1.25;
/** A canary whose latency has risen counts as if it had risen by this factor, so the old version's must still fall. */
const MAX_COUNTED_RISE = 1.05;

/** Returns the latency as a multiple of stable's, for the requests between two ages of a pod. */
const measureLevel = (extraLatency: readonly number[], from: number, to: number): number =>
  1 + sumExtraLatency(extraLatency, from, to - from) / (to - from);

/**
 * Returns the canary's latency as a multiple of stable's if it stays slow, although the old version got faster at the
 * same age. Otherwise returns null. Both arguments are extra latencies by age group, where 0.5 is 1.5 times stable's.
 */
export const findMissedWarmUp = (canary: readonly number[], oldVersion: readonly number[]): number | null => {
  const sharedGroups = Math.min(canary.length, oldVersion.length);
  if (sharedGroups < MIN_AGE_GROUPS) return null;
  const sharedAge = getAgeAfterGroups(sharedGroups);
  const canaryAge = getAgeAfterGroups(canary.length);

  // A change is the latency in the later half of a life over that in the earlier half, so 0.5 means twice as fast.
  const canaryLevel = measureLevel(canary, canaryAge / 2, canaryAge);
  const canaryChange = canaryLevel / measureLevel(canary, 0, sharedAge / 2);
  const isCanaryGettingFaster = canaryChange < MAX_IMPROVED_SHARE;
  if (isCanaryGettingFaster) return null;

  const oldChange = measureLevel(oldVersion, sharedAge / 2, sharedAge) / measureLevel(oldVersion, 0, sharedAge / 2);
  const didOldVersionStaySlowToo = MIN_LAG * oldChange > Math.min(MAX_COUNTED_RISE, canaryChange);
  if (didOldVersionStaySlowToo) return null;

  // Equal pods differ in speed, so the relevant factor must remain after the sampling error is taken off.
  const samplingError = computeSignificantFactor(canaryAge / 2, sharedAge / 2);
  const oldLevel = measureLevel(oldVersion, canaryAge / 2, canaryAge);
  return canaryLevel / samplingError >= RELEVANT_SLOWDOWN.factor * oldLevel ? canaryLevel : null;
};

export const hasCanaryMissedWarmUp = ({ canaryExtraLatency = [], warmUp }: Control): boolean =>
  findMissedWarmUp(canaryExtraLatency, warmUp?.extraLatency ?? []) !== null;
