// A canary that is still slow in its last step is in doubt. The step is held, and then a last control runs for as many
// requests as the canary had.

import { REQUESTS_KEY, toCountKey, WARM_UP_KEY } from '../../../base/model/count-keys.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import { isComparedWithStable, type PlannedCounter } from '../../../base/model/planned-metric.ts';
import { sumOverRoutes } from '../../../base/model/readings.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { ALL_TRAFFIC } from '../../../base/util/units.ts';
import { getMsPerHistogramUnit } from '../counting/histograms.ts';
import { areMostScrapesSlow, chooseSlowdownExperiment, measureLaterHalf } from '../questions/speed/lasting-slowdown.ts';
import { compareMeanLatency } from '../questions/speed/mean-latency.ts';
import { findOverallSlowdown } from '../questions/speed/slowdown.ts';
import { RELEVANT_SLOWDOWN } from '../statistics/tolerances.ts';
import { listPodHistories } from '../windows/pod-history.ts';
import { measureRepairedShares } from '../windows/repairs.ts';

/** True if a slowdown by this factor exceeds the tolerances, and the mean is what the user asked to compare. */
export const isSlowdownRelevant = (spec: PlannedCounter, { latencyProfiles }: MetricState, factor: number): boolean => {
  if (spec.kind !== 'latency' || spec.bound !== null || !isComparedWithStable(spec)) return false;
  const means = compareMeanLatency(latencyProfiles?.allCounts ?? {});
  if (means === null) return false;
  // If the histogram's unit is unknown, any increase is large enough, and the factor decides alone.
  const msPerUnit = getMsPerHistogramUnit(spec) ?? Infinity;
  const increaseMs = (factor - 1) * means.referenceMean * msPerUnit;
  return factor >= RELEVANT_SLOWDOWN.factor && increaseMs >= RELEVANT_SLOWDOWN.ms;
};

/** True from the last step on in which stable still has users to compare with. */
const isInLastSteps = ({ phase, stage, plan, step }: Rollout): boolean =>
  phase === 'progressing' &&
  hasStageFlag(stage, 'holdsStep') &&
  plan.steps.slice(step + 1).every(({ weight }) => weight === ALL_TRAFFIC);

/** The hold has a `no-data-timeout` of its own, because a warm-up may have used up the one that all steps share. */
const canHoldLonger = ({ stage, plan, step }: Rollout, { sampledAt }: MetricState): boolean => {
  const elapsedMs = (sampledAt ?? 0) - (stage.verifiedAt ?? stage.since);
  return elapsedMs < (plan.steps[step]?.intervalMs ?? 0) + plan.timings.noDataTimeoutMs;
};

/** True if the last control, which alone records `laterHalf`, was as slow as the canary. */
const wasOldVersionAsSlow = ({ analysis: { rechecks = [] } }: Rollout): boolean =>
  rechecks.some(({ control, outcome }) => control?.laterHalf !== undefined && outcome === 'continued');

export interface SlowdownDoubt {
  readonly experiment: 'hold' | 'control';
  /** The canary's recent latency as a multiple of stable's. */
  readonly factor: number;
}

/** Returns the next experiment for a canary that is slow in its last step, or null if it is fast or excused. */
export const findSlowdownDoubt = (
  rollout: Rollout,
  spec: PlannedCounter,
  metric: MetricState,
): SlowdownDoubt | null => {
  if (spec.kind !== 'latency' || spec.dryRun || rollout.plan.analysis.mode === 'dry-run') return null;
  if (!isInLastSteps(rollout) || wasOldVersionAsSlow(rollout)) return null;
  const pods = listPodHistories(metric);
  const factor = measureLaterHalf(pods).level;
  if (!isSlowdownRelevant(spec, metric, factor)) return null;

  const profile = metric.latencyProfiles?.settledCounts ?? {};
  const withoutWarmUpAllowance = { ...profile, [toCountKey(WARM_UP_KEY, '')]: 0 };
  const repairedShares = measureRepairedShares(rollout);
  // The profile's buckets tell a slowdown from a few long requests. But at a high weight, stable's few requests make it
  // uncertain, so scrapes that are nearly all slow count too, unless a repaired route may explain them.
  const isSlowThroughout = repairedShares.size === 0 && areMostScrapesSlow(pods);
  if (!isSlowThroughout && findOverallSlowdown(spec, withoutWarmUpAllowance, repairedShares) === null) return null;

  const experiment = chooseSlowdownExperiment({
    pods,
    rolloutRequests: sumOverRoutes(metric.counts?.canary ?? {}, REQUESTS_KEY),
    isWithinWarmUp: findOverallSlowdown(spec, profile, repairedShares) === null,
    canHoldLonger: canHoldLonger(rollout, metric),
  });
  return experiment === null ? null : { experiment, factor };
};
