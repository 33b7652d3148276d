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

/** The step that runs; the plan has at least one. */
export const currentStep = (rollout: Rollout): PlannedStep => {
  const step = rollout.plan.steps[Math.max(0, rollout.step)];
  if (step === undefined) throw new Error(`the plan has no step ${rollout.step}`);
  return step;
};

/** Pods that the step's weight needs: of what stable had at the start, or has ready now when somebody scaled it up. */
export const stepReplicas = (rollout: Rollout): number => replicasFor(rollout, currentStep(rollout));

const replicasFor = ({ plan, observation }: Rollout, { weight, canaryReplicas, isFixedSize }: PlannedStep): number => {
  if (isFixedSize) return canaryReplicas;
  const ready = observation?.stable?.ready ?? 0;
  return Math.max(canaryReplicas, Math.ceil((weight * Math.max(plan.stableReplicas, ready)) / ALL_TRAFFIC));
};

/** Pods for the next weight start this long before the current step ends. */
const AHEAD_MS: Ms = 30_000;

/** What comes next needs more pods than this step does: whether they are there already has to be seen. */
const needsMore = ({ plan }: Rollout, step: number): boolean =>
  (plan.steps[step]?.canaryReplicas ?? plan.stableReplicas) > (plan.steps[step - 1]?.canaryReplicas ?? 0);

/** Whether the weight is about to rise: no approval is needed, no metric is suspicious, and the job does not end here. */
const risesSoon = (rollout: Rollout): boolean => {
  const { intervalMs, approval, asked } = currentStep(rollout);
  const { until } = rollout.plan.conduct;
  const ends = until?.kind === 'weight' && !rollout.untilReached && asked >= until.weight;
  const isNear = rollout.stage.heldMs >= intervalMs - AHEAD_MS;
  const isWell = !clockStands(rollout) && !isSuspected(rollout) && untested(rollout) === null;
  return isNear && !approval && !ends && !rollout.checks && isWell;
};

/** Capacity for the next weight, while this one is still analysed. */
const capacityAhead = (rollout: Rollout): Intent | null => {
  const { plan, step, observation } = rollout;
  if (!splitsRequests(rollout) || !needsMore(rollout, step + 1) || !risesSoon(rollout)) return null;
  const next = plan.steps[step + 1];
  if (next === undefined && isInPlace(plan)) return null;
  const replicas = next === undefined ? fullReplicas(rollout) : replicasFor(rollout, next);
  return (observation?.canary?.replicas ?? replicas) < replicas
    ? { kind: 'workload', stage: { kind: 'canary', replicas } }
    : null;
};

/** One step: scale up, shift the weight, then hold and analyse it. */
export const progressing: readonly StageRule[] = [
  stage('scale', 'canary-not-ready', {
    applies: (rollout) =>
      splitsRequests(rollout) &&
      (canaryScalesItself(rollout) ||
        // Its watchdog may have pointed the canary's Service away.
        hasMatch(rollout.plan.target) ||
        (rollout.step > 0 && needsMore(rollout, rollout.step)) ||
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
    // Where pods are the weight, it is they who keep it waiting, and their problem is what to tell.
    waitingFor: (rollout, now) =>
      (splitsRequests(rollout)
        ? null
        : (notWritten(rollout) ?? podsMissing(rollout, currentStep(rollout).canaryReplicas))) ??
      unverified(rollout, now),
    // Where pods are the weight, a new one has to become ready first.
    deadlineMs: ({ abilities, timings }) => (abilities.unit === 'pods' ? timings.readyMs : timings.verifyMs),
  }),
  smoke,
  stage('bake', 'metric-no-data', {
    intent: capacityAhead,
    waitingFor: (rollout, now) => {
      if (rollout.skipsSteps)
        return (
          loadUnanalysed(rollout) ?? (wasAnalysed(rollout) || isUnmet(rollout) ? null : 'the first canary analysis')
        );
      const left = currentStep(rollout).intervalMs - rollout.stage.heldMs;
      if (left > 0) return 'the step interval';
      const why =
        bakeWaits(rollout)[0]?.why ?? untested(rollout) ?? loadPending(rollout, rollout.stage.countedUntil, now);
      return why ?? (endUnseen(rollout) || missesPods(rollout) ? 'metrics for the end of the step' : null);
    },
    deadlineMs: () => Number.POSITIVE_INFINITY,
  }),
];
