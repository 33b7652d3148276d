// A warm-up must end. These checks compare how the canary's latency has fallen with how the old version's did.

import type { Concern } from '../../../base/model/concern.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import type { PlannedCounter } from '../../../base/model/planned-metric.ts';
import { isComparedWithStable } from '../../../base/model/planned-metric.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { getAgeAfterGroups } from '../../../base/model/warm-up.ts';
import { getMsPerHistogramUnit } from '../counting/histograms.ts';
import { compareMeanLatency } from '../questions/speed/mean-latency.ts';
import { findOverallSlowdown } from '../questions/speed/slowdown.ts';
import { findMissedWarmUp, MAX_IMPROVED_SHARE, MIN_AGE_GROUPS, measureHalves } from '../questions/speed/warm-up-end.ts';
import { RELEVANT_SLOWDOWN } from '../statistics/tolerances.ts';
import { measureRepairedShares } from '../windows/repairs.ts';
import { computeSignificantFactor, getKnownWarmUp, measureWarmUp } from '../windows/warm-up.ts';
import type { Check } from './check.ts';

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
export const askSpeed: Check = (rollout, spec, metric) => {
  // All requests of one scrape get its mean latency, so one or two scrapes of a busy pod look flat.
  if (Object.values(metric.podHistory?.periodsByPod ?? {}).every((periods) => periods.length <= 2)) return null;
  const canary = measureWarmUp('latency', metric)?.extraLatency ?? [];
  const factor = findMissedWarmUp(canary, getKnownWarmUp(rollout).extraLatency);
  if (factor === null || !isRelevant(spec, metric, factor) || measureRepairedShares(rollout).size > 0) return null;
  const explanation = `the canary has ${factor.toFixed(1)}x stable's latency and is not getting faster, unlike new pods of the old version`;
  return { kind: 'failed', evidenceScore: null, explanation };
};

/** Reports a slowdown that was too short, or too close to the start of new pods, to cause a rollback. */
export const findUnconfirmedSlowdown = (rollout: Rollout, metric: MetricState): Concern | null => {
  const { latencyProfiles } = metric;
  const spec = rollout.plan.metrics.find(({ name }) => name === metric.name);
  if (spec?.kind !== 'latency' || spec.bound !== null || spec.dryRun || latencyProfiles === undefined) return null;
  if (!isComparedWithStable(spec)) return null;
  const factor = findEndlessWarmUp(rollout, spec, metric);
  if (factor !== null)
    return {
      kind: 'slower',
      text: `The canary still had ${factor.toFixed(1)}x stable's latency at the end, and was not getting faster. New pods of the old version were slow too, so the cause may be a long warm-up or the nodes. Check that the latency falls`,
    };
  const slowdown = findOverallSlowdown(spec, latencyProfiles.settledCounts, measureRepairedShares(rollout));
  if (slowdown?.kind !== 'mean') return null;
  return {
    kind: 'slower',
    text: `The canary's mean latency was ${(slowdown.testedMean / slowdown.referenceMean).toFixed(1)}x stable's. The analysis could not confirm that this lasts. Watch the latency, and lengthen \`interval\` to find out before a promotion`,
  };
};
