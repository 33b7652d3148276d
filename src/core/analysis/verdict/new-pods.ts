// Decides what the latency of the newest pods means for a slowdown.

import type { MetricState } from '../../../base/model/metric.ts';
import type { PlannedLatency } from '../../../base/model/planned-metric.ts';
import type { Control, SymptomLevel } from '../../../base/model/recheck.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { FIRST_REQUESTS, type PodPeriod } from '../../../base/model/warm-up.ts';
import { sumBy } from '../../../base/util/sums.ts';
import { computeUnexplainedSlowdown } from '../experiments/control-tests.ts';
import { canRunControl, findControlBeforePods } from '../experiments/plan-control.ts';
import type { NewPodAssessment } from '../questions/scored-metric.ts';
import { RELEVANT_SLOWDOWN } from '../statistics/tolerances.ts';
import { listPodHistories, sumPeriods } from '../windows/pod-history.ts';
import {
  computeRelativeLatency,
  hasPodWarmedUp,
  haveFastPodsSlowedDown,
  listRecentPeriods,
  MAX_WARM_UP_WAIT_MS,
  measureNewPods,
} from '../windows/pod-trend.ts';
import { computeLatencyAllowance, computeSignificantFactor, getKnownWarmUp } from '../windows/warm-up.ts';
import { hasReachedMaxHold } from './check.ts';

/** Returns the recent latency of stable's new pods as a multiple of the canary's, or 1 unless it is clearly higher. */
export const measureSlowdownOfUpdatedStable = (metric: MetricState): number => {
  const periods = metric.versionUnderTest === 'stable' ? listRecentPeriods(metric) : [];
  const requests = sumPeriods(periods, 'requests');
  if (requests < FIRST_REQUESTS) return 1;
  const factor = computeRelativeLatency(periods);
  return factor >= computeSignificantFactor(requests) ? factor : 1;
};

/** Lists the pods' periods since the weight returned after a recheck, in which a dismissed finding must show again. */
const listPeriodsSinceRecheck = ({ analysis }: Rollout, metric: MetricState): readonly PodPeriod[] => {
  const recheck = analysis.rechecks?.findLast(({ outcome, control }) => outcome !== null && control === undefined);
  // Without a recheck all periods count, and until the weight has returned none does.
  const since = recheck === undefined ? 0 : (recheck.restoredAt ?? Infinity);
  return listPodHistories(metric).flatMap((periods) => periods.filter(({ from }) => from >= since));
};

/**
 * Returns the latency from which pods are slow like those before a control, as a multiple of stable's. If the warm-up
 * allows 1 and the first pods had 4, the new ones need at least 2.
 */
const computeMinRepeatedLevel = (control: Control, allowedLevel: number, requests: number): number => {
  // A warm-up is measured on the control's few requests, which adds to the error. Infinity adds none, and 0 makes any
  // slowdown insignificant.
  const warmUpRequests = control.warmUp === undefined ? Number.POSITIVE_INFINITY : (control.measured?.requests ?? 0);
  const factorBeyondChance = computeSignificantFactor(requests, warmUpRequests);
  const factorHalfwayToFirstPods = Math.sqrt(control.canary.level / allowedLevel);
  return allowedLevel * Math.max(factorBeyondChance, RELEVANT_SLOWDOWN.factor, factorHalfwayToFirstPods);
};

/** Returns the latency of the pods that followed a control, as a multiple of stable's, if they are slow again. */
const findRepeatedSlowdown = (rollout: Rollout, metric: MetricState, control: Control): SymptomLevel | null => {
  // This test uses few requests, so it runs only if the control did not explain the first pods' slowdown.
  if (computeUnexplainedSlowdown(control) < RELEVANT_SLOWDOWN.factor) return null;
  const periods = listPeriodsSinceRecheck(rollout, metric);
  const requests = sumPeriods(periods, 'requests');
  if (requests < FIRST_REQUESTS) return null;
  const warmUp = getKnownWarmUp(rollout);
  const allowedExtraPerRequest = sumBy(periods, (period) => computeLatencyAllowance(warmUp, period)) / requests;
  const level = computeRelativeLatency(periods);
  return level >= computeMinRepeatedLevel(control, 1 + allowedExtraPerRequest, requests) ? { level, requests } : null;
};

const NO_EXCUSE: NewPodAssessment = { mayWarmUp: false, areSlow: false };

/** Says whether a slowdown of the updated stable may still be a warm-up, and so may only hold the weight. */
const assessUpdatedStable = ({ stage }: Rollout, metric: MetricState): NewPodAssessment => {
  const hasNewPods = measureNewPods(metric) !== null;
  // The updated stable runs the canary's image, so its new pods get the whole time at each weight.
  const isWeightNew = (metric.sampledAt ?? 0) - stage.since < MAX_WARM_UP_WAIT_MS;
  // A Deployment that has passed must not fail only because another one in its group takes longer.
  const hasPassed = stage.waitedForGroupAt !== undefined;
  return { mayWarmUp: hasNewPods || isWeightNew || hasPassed, areSlow: false };
};

/** Without a control yet, pods that `mayWarmUp` only hold the weight, and those that `areSlow` start a control. */
const assessCanaryPods = (rollout: Rollout, spec: PlannedLatency, metric: MetricState): NewPodAssessment => {
  const pods = measureNewPods(metric);
  // Age is no excuse once no pod is new, or if pods that used to be fast have become slow.
  if (pods === null || haveFastPodsSlowedDown(metric)) return NO_EXCUSE;
  // A pod that has warmed up speaks for those that follow it, whose own trend a router's counts would hide.
  if (hasPodWarmedUp(metric)) return { mayWarmUp: true, areSlow: false };

  // Without a control, a finding is a rollback at once, so only a gross slowdown cuts the wait short.
  const isControlPossible = canRunControl(rollout, spec, 'slowness');
  const staysSlow = pods.trend === 'flat' && (isControlPossible || pods.factor >= RELEVANT_SLOWDOWN.gross);
  return {
    mayWarmUp: !staysSlow && !hasReachedMaxHold(rollout),
    areSlow: isControlPossible && pods.factor >= RELEVANT_SLOWDOWN.factor,
  };
};

/** Says whether the pods' age excuses a slowdown. After a control it does not, and they may confirm the slowdown. */
export const assessNewPods = (
  rollout: Rollout,
  spec: PlannedLatency,
  metric: MetricState,
  hasRepairs: boolean,
): NewPodAssessment => {
  if (metric.versionUnderTest === 'stable') return assessUpdatedStable(rollout, metric);
  const control = findControlBeforePods(rollout, 'slowness');
  if (control === null) return assessCanaryPods(rollout, spec, metric);
  // A higher mean does not count below the user's `bound`, nor if the canary serves requests that stable fails.
  if (spec.bound !== null || hasRepairs) return NO_EXCUSE;
  const repeatedSlowdown = findRepeatedSlowdown(rollout, metric, control);
  return repeatedSlowdown === null ? NO_EXCUSE : { ...NO_EXCUSE, repeatedSlowdown };
};
