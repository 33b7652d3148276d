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

/** True if a canary pod has served more requests than a control that was still warming up when it ended. */
const havePodsOutlivedControl = ({ analysis }: Rollout, { warmUp, measured, pods }: Control): boolean => {
  const ages = analysis.metrics.flatMap(({ podAges }) => Object.values(podAges?.progressByPod ?? {}));
  // An extra latency of 0.5 in the control's last age group means that it ended at 1.5 times stable's latency.
  const wasWarmingUp = 1 + (warmUp?.extraLatency.at(-1) ?? 0) >= RELEVANT_SLOWDOWN.factor;
  const requestsPerControlPod = (measured?.requests ?? 0) / pods;
  return wasWarmingUp && ages.some(({ requests }) => requests > requestsPerControlPod);
};

/** Returns the control for a symptom if the canary's pods have replaced it, and are still comparable with it. */
export const findControlBeforePods = (rollout: Rollout, symptom: Control['symptom']): Control | null => {
  const control = listControls(rollout).findLast((candidate) => candidate.symptom === symptom);
  if (control === undefined || control.problem !== undefined || rollout.promotion.committedAt !== null) return null;
  const hasMorePods = (rollout.observation?.canary?.ready ?? 0) > control.pods;
  return hasMorePods || havePodsOutlivedControl(rollout, control) ? null : control;
};

/**
 * True if the old version can take the canary's place. The canary Deployment must be the rollout's own, and its Service
 * must have the old version's ports. A running check would test the wrong version.
 */
const canReplaceCanary = (rollout: Rollout, spec: PlannedCounter): boolean => {
  const { target } = rollout.plan;
  return (
    canRecheckMetric(rollout, spec) &&
    getWorkloadKind(target).canarySource === 'created' &&
    (target.wholeRelease?.portChanges ?? []).length === 0 &&
    (rollout.checks.workflows ?? []).every(({ state }) => state === 'passed') &&
    listControls(rollout).every(({ problem }) => problem === undefined)
  );
};

/** True if a control is possible, and earlier ones have not already answered for this symptom. */
export const canRunControl = (rollout: Rollout, spec: PlannedCounter, symptom: Control['symptom']): boolean =>
  canReplaceCanary(rollout, spec) &&
  listControls(rollout).filter((control) => control.symptom === symptom).length < MAX_CONTROLS &&
  findControlBeforePods(rollout, symptom) === null;

/** True if a control must settle a slowdown in the last step. Earlier controls were too short for that. */
const needsLastControl = (rollout: Rollout, spec: PlannedCounter, metric: MetricState): boolean => {
  const doubt = findSlowdownDoubt(rollout, spec, metric);
  if (doubt === null || !canReplaceCanary(rollout, spec)) return false;
  // Only the last control records `laterHalf`.
  const hasLastControlRun = listControls(rollout).some(({ laterHalf }) => laterHalf !== undefined);
  if (hasLastControlRun) return false;
  const comparableControl = findControlBeforePods(rollout, 'slowness');
  // A hold makes the pods older than any control was. If no ordinary control is left, that must not cause a rollback.
  if (comparableControl === null) return doubt.experiment === 'control' || !canRunControl(rollout, spec, 'slowness');
  // A longer control cannot explain more than one that was already too fast.
  return doubt.experiment === 'control' && computeUnexplainedSlowdown(comparableControl) < RELEVANT_SLOWDOWN.factor;
};

/** Returns what a control must measure, or null. A verdict has no `cause` if the error rate or latency failed it. */
const findControlledSymptom = (
  { stage }: Rollout,
  { kind, judge }: PlannedCounter,
  { verdict: { cause, evidenceScore, recheckCause } }: MetricState,
): Control['symptom'] | null => {
  if (stage.name === 'trickle' && ['no-users', 'unanswered', 'client-errors'].includes(cause ?? '')) return 'silence';
  // A query's threshold applies whatever the cause. Its breach has neither an evidence score nor a doubt.
  const isThresholdBreach = judge !== 'comparison' && evidenceScore === null && recheckCause === undefined;
  if (isThresholdBreach) return null;
  if (cause === 'unanswered') return 'missing-responses';
  if (cause !== undefined && cause !== 'per-route') return null;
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
