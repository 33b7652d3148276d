// A warm-up must end. These checks compare how the canary's latency has fallen with how the old version's did.

import type { MetricState } from '../../../base/model/metric.ts';
import type { PlannedCounter } from '../../../base/model/planned-metric.ts';
import { isComparedWithStable } from '../../../base/model/planned-metric.ts';
import type { Control } from '../../../base/model/recheck.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { getAgeAfterGroups } from '../../../base/model/warm-up.ts';
import type { Check } from '../comparison/check.ts';
import { measureRepairedShares } from '../comparison/repairs.ts';
import { compareMeanLatency, getMsPerHistogramUnit, RELEVANT_SLOWDOWN } from '../comparison/slowdown.ts';
import { computeSignificantFactor, getKnownWarmUp, measureWarmUp, sumExtraLatency } from './allowance.ts';

/** A pod is getting faster if its later requests take less than this share of the time of its earlier ones. */
const MAX_IMPROVED_SHARE = 0.9;
/** A rollback needs this many age groups, whose halves have 80 requests each. Fewer requests are too noisy. */
const MIN_AGE_GROUPS = 5;
/** The old version's latency must have fallen by this factor more than the canary's. */
const MIN_LAG = 1.25;

/** Returns the latency, as a multiple of stable's, in the first half of one number of age groups and the second half of another. */
const measureHalves = (extraLatency: readonly number[], earlyGroups: number, lateGroups: number) => {
  const [early, late] = [getAgeAfterGroups(earlyGroups) / 2, getAgeAfterGroups(lateGroups) / 2];
  const first = 1 + sumExtraLatency(extraLatency, 0, early) / early;
  const last = 1 + sumExtraLatency(extraLatency, late, late) / late;
  return { last, change: last / first };
};

/**
 * Returns the canary's latency as a multiple of stable's if it stays slow, although the old version got faster at the
 * same age. Otherwise returns null. `canary` is its extra latency by age group.
 */
const findMissedWarmUp = (canary: readonly number[], oldVersion: readonly number[]): number | null => {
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

/** Returns the canary's latency as a multiple of stable's if a warm-up excuses it, but shows no sign of ending. */
export const findEndlessWarmUp = (rollout: Rollout, spec: PlannedCounter, metric: MetricState): number | null => {
  const canary = measureWarmUp('latency', metric)?.extraLatency ?? [];
  if (canary.length < 3 || getKnownWarmUp(rollout).extraLatency.length === 0) return null;
  const { last, change } = measureHalves(canary, Math.min(MIN_AGE_GROUPS, canary.length), canary.length);
  // After a short cold start, a pod that stays slow is still faster than it was at first.
  const isFlat = Math.max(change, last / measureHalves(canary, 1, canary.length - 1).last) >= MAX_IMPROVED_SHARE;
  const isSlow = last / computeSignificantFactor(getAgeAfterGroups(canary.length) / 2) >= RELEVANT_SLOWDOWN.factor;
  return isSlow && isFlat && isRelevant(spec, metric, last) ? last : null;
};

/** True if a slowdown by this factor matters, and the mean is what the user asked to compare. */
const isRelevant = (spec: PlannedCounter, { latencyProfiles }: MetricState, factor: number): boolean => {
  if (spec.kind !== 'latency' || spec.bound !== null || !isComparedWithStable(spec)) return false;
  const stableMean = compareMeanLatency(latencyProfiles?.allCounts ?? {})?.referenceMean ?? 0;
  return (factor - 1) * stableMean * (getMsPerHistogramUnit(spec) ?? Infinity) >= RELEVANT_SLOWDOWN.ms;
};

/** Fails a canary whose slowness a warm-up excuses, if it lacks the improvement of that warm-up. */
export const checkWarmUpEnds: Check = (rollout, spec, metric) => {
  // All requests of one scrape get its mean latency, so one or two scrapes of a busy pod look flat.
  if (Object.values(metric.podHistory?.periodsByPod ?? {}).every((periods) => periods.length <= 2)) return null;
  const canary = measureWarmUp('latency', metric)?.extraLatency ?? [];
  const factor = findMissedWarmUp(canary, getKnownWarmUp(rollout).extraLatency);
  if (factor === null || !isRelevant(spec, metric, factor) || measureRepairedShares(rollout).size > 0) return null;
  const explanation = `the canary has ${factor.toFixed(1)}x stable's latency and is not getting faster, unlike new pods of the old version`;
  return { kind: 'failed', evidenceScore: null, explanation };
};
