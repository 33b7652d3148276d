import { ALL_TRAFFIC, type Ms } from '../../../util/units.ts';
import { hasMatch } from '../../model/cohort.ts';
import type { PlannedStep } from '../../model/plan.ts';
import type { Intent, Rollout } from '../../model/rollout.ts';
import { missesPods } from '../pods.ts';
import { bakeWaits, clockStands, endUnseen, isSuspected, isUnmet, wasAnalysed } from '../step-gate.ts';
import { endCohort } from './cohort.ts';
import { fullReplicas, isInPlace } from './in-place.ts';
import { loadPending, loadUnanalysed } from './load.ts';
import {
  canaryScalesItself,
  notWritten,
  podsMissing,
  type StageRule,
  splitsRequests,
  stage,
  trafficWith,
  unverified,
} from './rule.ts';
import { smoke } from './smoke.ts';
import { untested } from './workflows.ts';

/** Returns the current step, or the first one if none has started. Every plan has at least one step. */
export const currentStep = (rollout: Rollout): PlannedStep => {
  const step = rollout.plan.steps[Math.max(0, rollout.step)];
  if (step === undefined) throw new Error(`the plan has no step ${rollout.step}`);
  return step;
};

/**
 * Returns the number of canary pods that the current weight needs. It is based on stable's initial replicas, or on its
 * ready pods if stable has been scaled up since.
 */
export const stepReplicas = (rollout: Rollout): number => computeStepReplicas(rollout, currentStep(rollout));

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
  (plan.steps[step]?.canaryReplicas ?? plan.stableReplicas) > (plan.steps[step - 1]?.canaryReplicas ?? 0);

/**
 * True if the weight is about to rise: the step is nearly over, needs no approval, has no suspicious metric, and is not
 * where the job ends.
 */
const isWeightAboutToRise = (rollout: Rollout): boolean => {
  const { intervalMs, approval, asked } = currentStep(rollout);
  const { until } = rollout.plan.conduct;
  const pausesHere = until?.kind === 'weight' && !rollout.untilReached && asked >= until.weight;
  const isNearEnd = rollout.stage.heldMs >= intervalMs - PRESCALE_LEAD_MS;
  const isHealthy = !clockStands(rollout) && !isSuspected(rollout) && untested(rollout) === null;
  return isNearEnd && !approval && !pausesHere && !rollout.checks && isHealthy;
};

/**
 * Returns the write that scales the canary up for the next weight while the current one is still analysed. Returns null
 * if none is due.
 */
const buildPrescaleIntent = (rollout: Rollout): Intent | null => {
  const { plan, step, observation } = rollout;
  if (!splitsRequests(rollout) || !needsMorePodsThanPreviousStep(rollout, step + 1) || !isWeightAboutToRise(rollout))
    return null;
  const nextStep = plan.steps[step + 1];
  if (nextStep === undefined && isInPlace(plan)) return null;
  const replicas = nextStep === undefined ? fullReplicas(rollout) : computeStepReplicas(rollout, nextStep);
  return (observation?.canary?.replicas ?? replicas) < replicas
    ? { kind: 'workload', stage: { kind: 'canary', replicas } }
    : null;
};

/** The stages of one step: scale the canary, shift the weight, then hold and analyse it. */
export const progressing: readonly StageRule[] = [
  stage('scale', 'canary-not-ready', {
    applies: (rollout) =>
      splitsRequests(rollout) &&
      (canaryScalesItself(rollout) ||
        // With `match`, the watchdog may have pointed the canary's Service at stable, and this stage's write restores
        // it.
        hasMatch(rollout.plan.target) ||
        (rollout.step > 0 && needsMorePodsThanPreviousStep(rollout, rollout.step)) ||
        (rollout.observation?.canary?.replicas ?? 0) < stepReplicas(rollout)),
    intent: (rollout) => ({ kind: 'workload', stage: { kind: 'canary', replicas: stepReplicas(rollout) } }),
    watches: (rollout) => ({ kind: 'canary', replicas: stepReplicas(rollout) }),
    waitingFor: (rollout) => notWritten(rollout) ?? podsMissing(rollout, stepReplicas(rollout)),
    deadlineMs: ({ timings }) => timings.readyMs,
  }),
  endCohort,
  stage('shift', 'weight-not-confirmed', {
    wants: (rollout) => trafficWith(rollout, currentStep(rollout).weight, currentStep(rollout).mirror),
    intent: ({ traffic }) => ({ kind: 'traffic', want: traffic.wanted }),
    // With `route: replicas`, the shift waits for canary pods, so their problem is the one to report.
    waitingFor: (rollout, now) =>
      (splitsRequests(rollout)
        ? null
        : (notWritten(rollout) ?? podsMissing(rollout, currentStep(rollout).canaryReplicas))) ??
      unverified(rollout, now),
    // With `route: replicas`, a new pod must become ready before the weight takes effect.
    deadlineMs: ({ abilities, timings }) => (abilities.unit === 'pods' ? timings.readyMs : timings.verifyMs),
  }),
  smoke,
  stage('bake', 'metric-no-data', {
    intent: buildPrescaleIntent,
    waitingFor: (rollout, now) => {
      if (rollout.skipsSteps)
        return (
          loadUnanalysed(rollout) ?? (wasAnalysed(rollout) || isUnmet(rollout) ? null : 'the first canary analysis')
        );
      const remainingMs = currentStep(rollout).intervalMs - rollout.stage.heldMs;
      if (remainingMs > 0) return 'the step interval';
      const why =
        bakeWaits(rollout)[0]?.why ?? untested(rollout) ?? loadPending(rollout, rollout.stage.countedUntil, now);
      return why ?? (endUnseen(rollout) || missesPods(rollout) ? 'metrics for the end of the step' : null);
    },
    deadlineMs: () => Number.POSITIVE_INFINITY,
  }),
];
