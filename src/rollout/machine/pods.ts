import { findPodHealthRollbackReason, INITIAL_PODS_STATE, updatePodHealthEvidence } from '../../analysis/pods/pods.ts';
import { PODS_METRIC_NAME } from '../../model/pod-health.ts';
import type { Reason } from '../../model/reason.ts';
import type { Observation, Rollout } from '../../model/rollout.ts';
import { isStableUpdatedUnderTraffic } from '../../model/serving.ts';
import { hasStageFlag } from '../../model/stage-flags.ts';
import { ALL_TRAFFIC, type Ms } from '../../util/units.ts';

/**
 * How often pods are read during a step. Restart counts are cumulative, so no restart is missed between two polls. Most
 * restarts also show at once as a pod that is not ready.
 */
const POD_POLL_INTERVAL_MS = { allReady: 60_000, someUnready: 10_000 } as const;

const isPodAnalysisActive = ({ plan, phase, committedAt }: Rollout): boolean =>
  plan.judgement.pods !== undefined && phase !== 'rolling-back' && committedAt === null;

export const withPodPollDue = (rollout: Rollout): Rollout =>
  rollout.pods === undefined ? rollout : { ...rollout, pods: { ...rollout.pods, isDue: true } };

/** Stores a poll's result, and adds its pods' restarts and readiness failures to the counts. */
export const recordObservedPods = (rollout: Rollout, { health, ...observation }: Observation): Rollout => {
  const updatedRollout = { ...rollout, observation };
  if (!isPodAnalysisActive(rollout)) return updatedRollout;
  if (health === undefined) {
    const hasReadyCountChanged = observation.canary?.ready !== rollout.observation?.canary?.ready;
    return hasReadyCountChanged ? withPodPollDue(updatedRollout) : updatedRollout;
  }
  const share = rollout.traffic.wanted.canary / ALL_TRAFFIC;
  return {
    ...updatedRollout,
    pods: updatePodHealthEvidence(rollout.pods ?? INITIAL_PODS_STATE, health, share, observation.at),
  };
};

/**
 * True if the pods must be read once more at the end of the last step. Without a scale-up after that step, nothing else
 * reads them before the promotion begins.
 */
export const needsFinalPodPoll = (rollout: Rollout): boolean => {
  const { pods, plan, step, stage } = rollout;
  if (
    pods === undefined ||
    !hasStageFlag(stage, 'holdsStep') ||
    stage.trouble !== null ||
    !isPodAnalysisActive(rollout)
  )
    return false;
  const isLastStepOver = step === plan.steps.length - 1 && stage.heldMs >= (plan.steps[step]?.intervalMs ?? 0);
  return isLastStepOver && pods.at < stage.countedUntil && isStableUpdatedUnderTraffic(plan);
};

/** True if the next poll during a step must also read the pods. */
export const isPodPollDue = (rollout: Rollout, now: Ms): boolean => {
  const { pods, stage } = rollout;
  if (pods === undefined || !hasStageFlag(stage, 'holdsStep') || !isPodAnalysisActive(rollout)) return false;
  const hasUnreadyPod = pods.canary.pods.some(({ isReady }) => !isReady);
  return (
    pods.isDue ||
    needsFinalPodPoll(rollout) ||
    now - pods.at >= POD_POLL_INTERVAL_MS[hasUnreadyPod ? 'someUnready' : 'allReady']
  );
};

export const checkPodAnalysis = (rollout: Rollout): Reason | null => {
  const { pods, plan } = rollout;
  const canFailRollout = pods !== undefined && isPodAnalysisActive(rollout) && plan.judgement.pods === 'decide';
  const why = canFailRollout ? findPodHealthRollbackReason(pods, plan.judgement) : null;
  return why === null ? null : { code: 'metric-failed', metric: PODS_METRIC_NAME, text: `${PODS_METRIC_NAME}: ${why}` };
};
