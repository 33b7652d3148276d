// Decides what the latency of the newest pods means for a slowdown.

import type { MetricState } from '../../../base/model/metric.ts';
import type { PlannedLatency } from '../../../base/model/planned-metric.ts';
import type { Control, SymptomLevel } from '../../../base/model/recheck.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { FIRST_REQUESTS } from '../../../base/model/warm-up.ts';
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

/** Returns the recent latency of stable's new pods as a multiple of the canary's, or 1 unless it is clearly higher. */
export const measureSlowdownOfUpdatedStable = (metric: MetricState): number => {
  const periods = metric.versionUnderTest === 'stable' ? listRecentPeriods(metric) : [];
  const requests = sumPeriods(periods, 'requests');
  if (requests < FIRST_REQUESTS) return 1;
  const factor = computeRelativeLatency(periods);
  return factor >= computeSignificantFactor(requests) ? factor : 1;
};

const findRepeatedSlowdown = (rollout: Rollout, metric: MetricState, control: Control): SymptomLevel | null => {
  // A finding that a recheck has dismissed must return in requests that came after the weight did.
  const recheck = rollout.analysis.rechecks?.findLast((each) => each.outcome !== null && each.control === undefined);
  const since = recheck === undefined ? 0 : (recheck.restoredAt ?? Infinity);
  const periods = listPodHistories(metric).flatMap((history) => history.filter(({ from }) => from >= since));
  const requests = sumPeriods(periods, 'requests');
  if (requests < FIRST_REQUESTS) return null;
  const warmUp = getKnownWarmUp(rollout);
  const allowed = 1 + sumBy(periods, (period) => computeLatencyAllowance(warmUp, period)) / requests;
  // A warm-up is measured on few requests too, which adds to the error.
  const warmUpRequests = control.warmUp === undefined ? Number.POSITIVE_INFINITY : (control.measured?.requests ?? 0);
  const minFactor = Math.max(computeSignificantFactor(requests, warmUpRequests), RELEVANT_SLOWDOWN.factor);
  // The pods must also be nearer to the first ones than to the allowed latency.
  const minLevel = allowed * Math.max(minFactor, Math.sqrt(control.canary.level / allowed));
  const level = computeRelativeLatency(periods);
  return level >= minLevel ? { level, requests } : null;
};

export const assessNewPods = (
  rollout: Rollout,
  spec: PlannedLatency,
  metric: MetricState,
  hasRepairs: boolean,
): NewPodAssessment => {
  const control = findControlBeforePods(rollout, 'slowness');
  if (control !== null) {
    // This test uses few requests, so it runs only if the control did not explain the first pods' slowdown.
    const wereFirstPodsSlow = computeUnexplainedSlowdown(control) >= RELEVANT_SLOWDOWN.factor;
    // A higher mean does not count below the user's `bound`, nor if the canary serves requests that stable fails.
    const isMeanAtIssue = wereFirstPodsSlow && spec.bound === null && !hasRepairs;
    const repeatedSlowdown = isMeanAtIssue ? findRepeatedSlowdown(rollout, metric, control) : null;
    return { mayWarmUp: false, areSlow: false, ...(repeatedSlowdown && { repeatedSlowdown }) };
  }
  const pods = measureNewPods(metric);
  if (metric.versionUnderTest === 'stable') {
    // The updated stable runs the canary's image, so its new pods get the whole time at each weight.
    const isWeightNew = (metric.sampledAt ?? 0) - rollout.stage.since < MAX_WARM_UP_WAIT_MS;
    // A Deployment that has passed must not fail only because another one in its group takes longer.
    const hasPassed = rollout.stage.waitedForGroupAt !== undefined;
    return { mayWarmUp: pods !== null || isWeightNew || hasPassed, areSlow: false };
  }
  if (pods === null || haveFastPodsSlowedDown(metric)) return { mayWarmUp: false, areSlow: false };
  // A pod that has warmed up speaks for those that follow it, whose own trend a router's counts would hide.
  if (hasPodWarmedUp(metric)) return { mayWarmUp: true, areSlow: false };
  const hasControl = canRunControl(rollout, spec, 'slowness');
  const staysSlow = pods.trend === 'flat' && (hasControl || pods.factor >= RELEVANT_SLOWDOWN.gross);
  const isTimeUp = rollout.analysis.stepExtensionMs >= rollout.plan.timings.noDataTimeoutMs;
  return { mayWarmUp: !staysSlow && !isTimeUp, areSlow: hasControl && pods.factor >= RELEVANT_SLOWDOWN.factor };
};
