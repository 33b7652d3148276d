// Decides whether a finding needs a control. A control is a fresh pod of the old version that takes the canary's place,
// at the same weight.

import type { MetricState } from '../../../base/model/metric.ts';
import type { PlannedCounter } from '../../../base/model/planned-metric.ts';
import type { Control } from '../../../base/model/recheck.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { getWorkloadKind } from '../../../base/model/workload-kind.ts';
import { countPodRequests, measureLaterHalf } from '../questions/speed/lasting-slowdown.ts';
import { RELEVANT_SLOWDOWN } from '../statistics/tolerances.ts';
import { listPodHistories } from '../windows/pod-history.ts';
import { measureRequestsPerSecond } from './control-harm.ts';
import { CONTROL_TESTS, computeUnexplainedSlowdown } from './control-tests.ts';
import { canRecheckMetric } from './doubt.ts';
import { findSlowdownDoubt } from './slowdown-doubt.ts';

/** A warm-up can differ with the load, so a later step may have a second control. */
const MAX_CONTROLS = 2;

const listControls = ({ analysis: { rechecks = [] } }: Rollout): readonly Control[] =>
  rechecks.flatMap(({ control }) => (control === undefined || control.wasInterrupted ? [] : control));

/** True if a control could not be measured, as when the old version did not start or harmed its users. */
const wasAbandoned = ({ problem }: Control): boolean => problem !== undefined;

/** True if a canary pod has served more requests than a control that was still warming up when it ended. */
const havePodsOutlivedControl = ({ analysis }: Rollout, { warmUp, measured, pods }: Control): boolean => {
  const lastExtraLatency = warmUp?.extraLatency.at(-1);
  if (lastExtraLatency === undefined || measured === undefined) return false;
  // An extra latency of 0.5 in the control's last age group means that it ended at 1.5 times stable's latency.
  const wasWarmingUp = 1 + lastExtraLatency >= RELEVANT_SLOWDOWN.factor;
  const ages = analysis.metrics.flatMap(({ podAges }) => Object.values(podAges?.progressByPod ?? {}));
  const requestsPerControlPod = measured.requests / pods;
  return wasWarmingUp && ages.some(({ requests }) => requests > requestsPerControlPod);
};

/**
 * Returns the latest control for a symptom if it was measured, and still stands for the pods under test. It does not
 * once the canary has more pods or older ones than the control had, or once stable is updated. Otherwise returns null.
 */
export const findControlBeforePods = (rollout: Rollout, symptom: Control['symptom']): Control | null => {
  const control = listControls(rollout).findLast((candidate) => candidate.symptom === symptom);
  if (control === undefined || wasAbandoned(control) || rollout.promotion.committedAt !== null) return null;
  const hasMorePods = (rollout.observation?.canary?.ready ?? 0) > control.pods;
  return hasMorePods || havePodsOutlivedControl(rollout, control) ? null : control;
};

/**
 * True if the old version can take the canary's place. The canary Deployment must be the rollout's own, and its Service
 * must have the old version's ports. A running check would test the wrong version. An abandoned control is not
 * tried again.
 */
const canReplaceCanary = (rollout: Rollout, spec: PlannedCounter): boolean => {
  const { target } = rollout.plan;
  return (
    canRecheckMetric(rollout, spec) &&
    getWorkloadKind(target).canarySource === 'created' &&
    (target.wholeRelease?.portChanges ?? []).length === 0 &&
    (rollout.checks.workflows ?? []).every(({ state }) => state === 'passed') &&
    !listControls(rollout).some(wasAbandoned)
  );
};

/** True if a control is possible, and earlier ones have not already answered for this symptom. */
export const canRunControl = (rollout: Rollout, spec: PlannedCounter, symptom: Control['symptom']): boolean =>
  canReplaceCanary(rollout, spec) &&
  listControls(rollout).filter((control) => control.symptom === symptom).length < MAX_CONTROLS &&
  findControlBeforePods(rollout, symptom) === null;

/** The last control serves as many requests as all canary pods had, and is the only one that records `laterHalf`. */
const hasLastControlRun = (rollout: Rollout): boolean =>
  listControls(rollout).some(({ laterHalf }) => laterHalf !== undefined);

/**
 * True if a failed latency metric gets the last control. An ordinary control is short, and shows only young pods. The
 * last one runs once, and shows whether old pods of the old version are as slow as the canary is in its last step.
 */
const needsLastControl = (rollout: Rollout, spec: PlannedCounter, metric: MetricState): boolean => {
  const doubt = findSlowdownDoubt(rollout, spec, metric);
  if (doubt === null || !canReplaceCanary(rollout, spec) || hasLastControlRun(rollout)) return false;
  const earlierControl = findControlBeforePods(rollout, 'slowness');
  if (doubt.experiment === 'hold') {
    // Another test has failed the canary during the hold, which ages its pods beyond what any control has shown. That
    // must not cause a rollback, so the last control steps in if no ordinary one is left.
    return earlierControl === null && !canRunControl(rollout, spec, 'slowness');
  }
  // The doubt asks for a control. But a longer one cannot explain more than a comparable one that was already too fast.
  return earlierControl === null || computeUnexplainedSlowdown(earlierControl) < RELEVANT_SLOWDOWN.factor;
};

/** Each of these findings means that hardly any request of a trickle has succeeded. */
const SILENT_TRICKLE_CAUSES: readonly (string | undefined)[] = ['no-users', 'unanswered', 'client-errors'];

/** Returns what a control must measure for a failed verdict, or null if no control can excuse the finding. */
const findControlledSymptom = (
  { stage, plan }: Rollout,
  { kind, judge }: PlannedCounter,
  { verdict: { cause, evidenceScore, recheckCause } }: MetricState,
): Control['symptom'] | null => {
  if (stage.name === 'trickle' && SILENT_TRICKLE_CAUSES.includes(cause)) return 'silence';
  // A query's threshold applies whatever the cause. Its breach has neither an evidence score nor a doubt.
  const isThresholdBreach = judge !== 'comparison' && evidenceScore === null && recheckCause === undefined;
  if (isThresholdBreach) return null;
  // Without a router, chance decides whether a few connections come to a pod. A control that gets one proves nothing
  // against an idle canary, which is the only such doubt without a score.
  const isIdleWithoutRouter =
    plan.capabilities.splitUnit === 'pods' && evidenceScore === null && recheckCause !== undefined;
  if (cause === 'unanswered') return isIdleWithoutRouter ? null : 'missing-responses';
  // A verdict has no `cause` if the overall error rate or latency failed it. A warm-up can also affect just one route.
  const mayBeWarmUp = cause === undefined || cause === 'per-route';
  if (!mayBeWarmUp) return null;
  return kind === 'latency' ? 'slowness' : 'first-failures';
};

/** Returns the control for a metric's failed verdict, or null if a control cannot show another cause. */
export const planControl = (rollout: Rollout, spec: PlannedCounter, metric: MetricState): Control | null => {
  const symptom = findControlledSymptom(rollout, spec, metric);
  if (symptom === null) return null;
  const isLastControl = symptom === 'slowness' && needsLastControl(rollout, spec, metric);
  if (!isLastControl && !canRunControl(rollout, spec, symptom)) return null;
  const canary = CONTROL_TESTS[symptom].measureCanary(rollout, spec, metric);
  if (canary === null) return null;
  // The control gets as many pods as the canary has, and at least one.
  const pods = Math.max(1, rollout.observation?.canary?.replicas ?? 1);
  const histories = listPodHistories(metric);
  return {
    symptom,
    pods,
    weight: rollout.traffic.desired.canary,
    canary,
    requestsPerSecond: measureRequestsPerSecond(metric.recentScrapes?.readings.canary ?? []),
    ...(isLastControl && { laterHalf: { requests: countPodRequests(histories), canary: measureLaterHalf(histories) } }),
  };
};
