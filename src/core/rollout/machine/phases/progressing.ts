import { hasMatchStep } from '../../../../base/model/matched-users.ts';
import { getNewVersionReplicas, type PlannedStep } from '../../../../base/model/plan.ts';
import type { Rollout, WriteIntent } from '../../../../base/model/rollout.ts';
import { doesCanaryGetAllTraffic, isSplitByRouter } from '../../../../base/model/serving.ts';
import { isStepIntervalOver } from '../../../../base/model/step-interval.ts';
import { ALL_TRAFFIC, type Ms } from '../../../../base/util/units.ts';
import { isScaledByPods } from '../../../analysis/samples.ts';
import { shouldSkipStep } from '../broken-stable.ts';
import { describeWaitForProblemToReturn } from '../open-finding.ts';
import { needsFinalPodPoll } from '../pods.ts';
import {
  hasSuspectMetric,
  isAwaitingEndOfStepData,
  isStepClockStopped,
  isZeroWeightStep,
  listReasonsStepMustWait,
  wasCanaryAnalysed,
} from '../step-gate.ts';
import { controlStages } from './control.ts';
import { disruptionStage } from './disruption.ts';
import { getFullCanarySize } from './in-place.ts';
import { describeFirstLoadAnalysisWait, describeLoadTestWait } from './load.ts';
import { endMatchStage } from './match.ts';
import { recheckStage } from './recheck.ts';
import { smokeStage } from './smoke.ts';
import { buildDesiredTraffic, defineStage, hasCanaryAutoscaler, type StageDefinition } from './stage-definition.ts';
import { trickleStages } from './trickle.ts';
import { describeCanaryPodsWait, describeWeightWait, describeWriteWait } from './waits.ts';
import { describePendingWorkflowCheck } from './workflows.ts';

/** Returns the current step, or the first one if none has started. Every plan has at least one step. */
export const getCurrentPlannedStep = (rollout: Rollout): PlannedStep => {
  const step = rollout.plan.steps[Math.max(0, rollout.step)];
  if (step === undefined) throw new Error(`the plan has no step ${rollout.step}`);
  return step;
};

/**
 * Returns the number of canary pods that the current weight needs. It is based on stable's initial replicas, or on its
 * ready pods if stable has been scaled up since.
 */
export const getCurrentStepReplicas = (rollout: Rollout): number =>
  computeStepReplicas(rollout, getCurrentPlannedStep(rollout));

const computeStepReplicas = (
  { plan, observation }: Rollout,
  { weight, canaryReplicas, isFixedSize }: PlannedStep,
): number => {
  if (isFixedSize) return canaryReplicas;
  const readyStablePods = observation?.stable?.ready ?? 0;
  return Math.max(canaryReplicas, Math.ceil((weight * Math.max(plan.stableReplicas, readyStablePods)) / ALL_TRAFFIC));
};

/** The canary's pods for the next weight start this long before the current step ends. */
const PRESCALE_LEAD_MS: Ms = 30_000;

/**
 * True if the given step needs more canary pods than the previous one. An index past the last step stands for the
 * promotion.
 */
const needsMorePodsThanPreviousStep = ({ plan }: Rollout, step: number): boolean =>
  (plan.steps[step]?.canaryReplicas ?? getNewVersionReplicas(plan)) > (plan.steps[step - 1]?.canaryReplicas ?? 0);

/**
 * True if the weight is about to rise. The current step must be nearly over, need no approval, have no suspicious
 * metric, and not end the job because of `until`.
 */
const isWeightAboutToRise = (rollout: Rollout): boolean => {
  const { intervalMs, needsApproval, configuredWeight } = getCurrentPlannedStep(rollout);
  const { until } = rollout.plan.policy;
  const pausesHere = until?.kind === 'weight' && !rollout.control.isUntilReached && configuredWeight >= until.weight;
  const isNearEnd = rollout.stage.heldMs >= intervalMs - PRESCALE_LEAD_MS;
  const isHealthy =
    !isStepClockStopped(rollout) && !hasSuspectMetric(rollout) && describePendingWorkflowCheck(rollout) === null;
  return isNearEnd && !needsApproval && !pausesHere && !rollout.control.isSampleOnly && isHealthy;
};

/**
 * Returns the write that scales the canary up for the next weight while the current one is still analysed. Returns null
 * if none is due.
 */
const buildScaleUpForNextWeightIntent = (rollout: Rollout): WriteIntent | null => {
  const { plan, step, observation } = rollout;
  if (!isSplitByRouter(rollout) || !needsMorePodsThanPreviousStep(rollout, step + 1) || !isWeightAboutToRise(rollout))
    return null;
  if (plan.metrics.some(isScaledByPods)) return null;
  const nextStep = plan.steps[step + 1];
  if (nextStep === undefined && !doesCanaryGetAllTraffic(plan)) return null;
  const replicas = nextStep === undefined ? getFullCanarySize(rollout) : computeStepReplicas(rollout, nextStep);
  return (observation?.canary?.replicas ?? replicas) < replicas
    ? { kind: 'workload', stage: { kind: 'canary', replicas } }
    : null;
};

const describeTrafficShiftWait = (rollout: Rollout, now: Ms): string | null => {
  if (isSplitByRouter(rollout)) return describeWeightWait(rollout, now);
  // With `route: replicas`, a weight takes effect when the canary's new pods are ready. The wait for those pods is
  // therefore reported first, with the reason why they are not ready.
  return (
    describeWriteWait(rollout) ??
    describeCanaryPodsWait(rollout, getCurrentPlannedStep(rollout).canaryReplicas) ??
    describeWeightWait(rollout, now)
  );
};

/** Describes why the current step must hold its weight for longer, or returns null once the step may end. */
const describeStepWait = (rollout: Rollout, now: Ms): string | null => {
  if (rollout.control.skipsSteps) {
    const loadWait = describeFirstLoadAnalysisWait(rollout);
    if (loadWait !== null) return loadWait;
    return wasCanaryAnalysed(rollout) || isZeroWeightStep(rollout) ? null : 'the first canary analysis';
  }
  if (shouldSkipStep(rollout)) return describePendingWorkflowCheck(rollout);
  if (!isStepIntervalOver(rollout)) return 'the step interval';
  const why =
    listReasonsStepMustWait(rollout)[0]?.why ??
    describeWaitForProblemToReturn(rollout) ??
    describePendingWorkflowCheck(rollout) ??
    describeLoadTestWait(rollout, rollout.stage.countedUntil, now);
  if (why !== null) return why;
  return isAwaitingEndOfStepData(rollout) || needsFinalPodPoll(rollout) ? 'metrics for the end of the step' : null;
};

/** The stages of one step: scale the canary, shift the weight, then hold and analyse it. */
export const progressingStages: readonly StageDefinition[] = [
  defineStage('scale', 'canary-not-ready', {
    shouldRun: (rollout) =>
      isSplitByRouter(rollout) &&
      (hasCanaryAutoscaler(rollout) ||
        // With `match`, the watchdog may have pointed the canary's Service at stable. This stage therefore always runs,
        // because its write points the Service at the canary again.
        hasMatchStep(rollout.plan.target) ||
        (rollout.step > 0 && needsMorePodsThanPreviousStep(rollout, rollout.step)) ||
        (rollout.observation?.canary?.replicas ?? 0) < getCurrentStepReplicas(rollout)),
    intent: (rollout) => ({ kind: 'workload', stage: { kind: 'canary', replicas: getCurrentStepReplicas(rollout) } }),
    getPolledOperation: (rollout) => ({ kind: 'canary', replicas: getCurrentStepReplicas(rollout) }),
    waitingFor: (rollout) =>
      describeWriteWait(rollout) ?? describeCanaryPodsWait(rollout, getCurrentStepReplicas(rollout)),
    deadlineMs: ({ timings }) => timings.readyTimeoutMs,
  }),
  endMatchStage,
  ...trickleStages,
  defineStage('shift', 'weight-not-confirmed', {
    desiredTraffic: (rollout) =>
      buildDesiredTraffic(rollout, getCurrentPlannedStep(rollout).weight, getCurrentPlannedStep(rollout).mirror),
    intent: ({ traffic }) => ({ kind: 'traffic', desired: traffic.desired }),
    // With `route: replicas` the pods start here, so a missing image must fail this stage before its deadline.
    getPolledOperation: (rollout) =>
      isSplitByRouter(rollout) ? null : { kind: 'canary', replicas: getCurrentPlannedStep(rollout).canaryReplicas },
    waitingFor: describeTrafficShiftWait,
    // With `route: replicas`, a new pod must become ready before the weight takes effect.
    deadlineMs: ({ capabilities, timings }) =>
      capabilities.splitUnit === 'pods' ? timings.readyTimeoutMs : timings.verifyTimeoutMs,
  }),
  smokeStage,
  defineStage('bake', 'metric-no-data', {
    intent: buildScaleUpForNextWeightIntent,
    waitingFor: describeStepWait,
    deadlineMs: () => Number.POSITIVE_INFINITY,
  }),
  recheckStage,
  disruptionStage,
  ...controlStages,
];
