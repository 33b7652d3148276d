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
/** A rise of the canary's latency counts as at most this factor, so that the old version's must still have fallen. */
const MAX_COUNTED_RISE = 1.05;

/** Returns the latency as a multiple of stable's, for the requests between two ages of a pod. */
const measureLevel = (extraLatency: readonly number[], from: number, to: number): number =>
  1 + sumExtraLatency(extraLatency, from, to - from) / (to - from);

/**
 * Returns the canary's latency as a multiple of stable's if it stays slow, although the old version got faster at the
 * same age. Otherwise returns null. Both arguments are extra latencies by age group, where 0.5 is 1.5 times stable's.
 *
 * For example, the old version was measured for 160 requests and the canary for 320. Both have level 4 in their first
 * 80. The old version falls to 2 in its next 80, and is expected at 1.5 from 160 to 320. A canary still at 4 gives 4.
 */
export const findMissedWarmUp = (canary: readonly number[], oldVersion: readonly number[]): number | null => {
  const sharedGroups = Math.min(canary.length, oldVersion.length);
  if (sharedGroups < MIN_AGE_GROUPS) return null;
  const sharedAge = getAgeAfterGroups(sharedGroups);
  const canaryAge = getAgeAfterGroups(canary.length);

  // The early levels cover the same ages. The canary's late level is its newest, so it gets all its time to improve.
  const canaryEarlyLevel = measureLevel(canary, 0, sharedAge / 2);
  const canaryLateLevel = measureLevel(canary, canaryAge / 2, canaryAge);
  const oldEarlyLevel = measureLevel(oldVersion, 0, sharedAge / 2);
  const oldLateLevel = measureLevel(oldVersion, sharedAge / 2, sharedAge);
  // If the canary is older, this level is extrapolated: the old version's extra latency halves with each further group.
  const oldLevelAtCanaryAge = measureLevel(oldVersion, canaryAge / 2, canaryAge);

  // A change of 0.5 means twice as fast.
  const canaryChange = canaryLateLevel / canaryEarlyLevel;
  const oldChange = oldLateLevel / oldEarlyLevel;
  const isCanaryGettingFaster = canaryChange < MAX_IMPROVED_SHARE;
  const didOldVersionStaySlowToo = MIN_LAG * oldChange > Math.min(MAX_COUNTED_RISE, canaryChange);
  if (isCanaryGettingFaster || didOldVersionStaySlowToo) return null;

  // The relevant factor must remain after taking off what chance explains, given the requests in both late levels.
  const chanceFactor = computeSignificantFactor(canaryAge / 2, sharedAge / 2);
  return canaryLateLevel / chanceFactor >= RELEVANT_SLOWDOWN.factor * oldLevelAtCanaryAge ? canaryLateLevel : null;
};

export const hasCanaryMissedWarmUp = ({ canaryExtraLatency = [], warmUp }: Control): boolean =>
  findMissedWarmUp(canaryExtraLatency, warmUp?.extraLatency ?? []) !== null;
