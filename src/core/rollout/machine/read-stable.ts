// Implements the `read-stable` stage. When a promotion that has begun is resumed or aborted, the version that stable
// runs decides whether it is finished or undone.

import { findMissingPods, type Observation } from '../../../base/model/observation.ts';
import type { Reason } from '../../../base/model/reason.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { isStableOnOldVersion } from '../../../base/model/serving.ts';
import { updateRollout } from '../../../base/model/update-rollout.ts';
import type { Ms } from '../../../base/util/units.ts';
import { isStableDeployedByUser } from './phases/in-place.ts';
import { isStableUpdated } from './phases/promoting.ts';
import { findFreshObservation } from './phases/waits.ts';
import { enterStageByName } from './stage.ts';
import { endJobWithRolloutPaused, enterTerminalPhase } from './transitions.ts';
import { checkHoldExpired } from './waiting.ts';

export const finishOrUndoPromotionByStableVersion = (rollout: Rollout, now: Ms): Rollout => {
  const observation = findFreshObservation(rollout);
  if (observation === null || observation.progress === null) return rollout;
  if (isStableDeployedByUser(rollout)) return continuePromotionAfterUserDeploy(rollout, observation, now);
  return finishOrUndoHaltedPromotion(rollout, observation, now);
};

/**
 * True if the updated stable failed the analysis or runs a different build. It must then get no traffic again unless a
 * user requests that.
 */
const wasUpdatedStableRejected = ({ promotion: { haltReason } }: Rollout): boolean =>
  haltReason !== undefined && (haltReason.metric !== null || haltReason.code === 'image-moved');

/**
 * Decides how a halted promotion continues. `abort` undoes the promotion. A newer release finishes it if the updated
 * stable is ready, or if only a cancellation interrupted its update. Otherwise the newer release undoes it.
 */
const finishOrUndoHaltedPromotion = (rollout: Rollout, observation: Observation, now: Ms): Rollout => {
  const { reason, promotion } = rollout;
  if (reason === null) return finishPromotion(rollout, now);
  const wasInterrupted = observation.stable?.hasNewVersion === true && promotion.haltReason?.code === 'cancelled';
  const canFinish = (observation.progress?.kind === 'done' || wasInterrupted) && !wasUpdatedStableRejected(rollout);
  if (reason.code === 'superseded' && canFinish) return finishPromotion(rollout, now);
  return undoPromotion(rollout, reason, now);
};

/** Stable's missing pods may be about to fail, so they are not waited for after a failed update or a request to stop. */
const canAwaitLastPods = ({ reason, promotion }: Rollout): boolean =>
  reason === null ||
  (reason.code === 'superseded' && reason.isRevert !== true && promotion.haltReason?.code !== 'promote-failed');

/**
 * Decides how a rollout continues after `until: promotion`. The user's deploy step or GitOps controller updates stable,
 * and the action never does. The new version may already be committed to Git, so even a newer release waits for it to
 * be synced. Only a revert, `abort`, an expired `hold` or a halt ends that wait.
 */
const continuePromotionAfterUserDeploy = (rollout: Rollout, observation: Observation, now: Ms): Rollout => {
  const { reason } = rollout;
  const { haltReason } = rollout.promotion;
  const isUpdated = canAwaitLastPods(rollout) ? isStableUpdated(observation) : observation.progress?.kind === 'done';
  if (isUpdated && (reason === null || !wasUpdatedStableRejected(rollout))) return finishPromotion(rollout, now);
  const { stable } = observation;
  const runsOtherVersion = stable !== null && stable.hasNewVersion !== true;
  if (reason?.isRevert === true && runsOtherVersion) return undoPromotion(rollout, reason, now);
  const waitsForSync = reason?.code === 'superseded' && haltReason === undefined;
  const stopReason = (waitsForSync ? null : reason) ?? checkHoldExpired(rollout, now);
  if (stopReason === null) return waitForDeployStep(rollout, now);
  // If stable runs neither the old version nor the analysed one, the rollout halts first. Stable gets the traffic back
  // only if a user then asks again to undo the promotion.
  if (runsOtherVersion && (isStableOnOldVersion(rollout.plan, stable) || haltReason !== undefined))
    return undoPromotion(rollout, stopReason, now);
  if (stopReason.code === 'hold-expired' && stable?.hasNewVersion === true && !rollout.control.isSampleOnly)
    return waitForDeployStep(rollout, now);
  const missingPods = findMissingPods(observation.progress);
  const state = missingPods === null ? 'cannot take the traffic' : `lacks pods (${missingPods.text})`;
  const text = runsOtherVersion
    ? 'Stable runs neither the old version nor the analysed one, so traffic is unchanged. To send all traffic to that version, run the `abort` command'
    : `Stable ${state}, so traffic is unchanged. Deploy the old version or a fix to stable, then run the \`abort\` command`;
  return enterTerminalPhase(
    rollout,
    'halted',
    { ...stopReason, code: 'stable-not-updated', text: `${stopReason.text}. ${text}` },
    now,
  );
};

const finishPromotion = (rollout: Rollout, now: Ms): Rollout =>
  enterStageByName(updateRollout(rollout, { control: { paused: null }, reason: null }), 'stable-ready', now);

export const undoPromotion = (rollout: Rollout, reason: Reason, now: Ms): Rollout =>
  enterStageByName(
    updateRollout(rollout, { reason, control: { paused: null }, promotion: { isUndoing: true } }),
    'revert-stable',
    now,
  );

/**
 * Waits for the user's deploy step, which may still update stable. `sweep` leaves the rollout paused, and any other
 * command waits for stable.
 */
const waitForDeployStep = (rollout: Rollout, now: Ms): Rollout => {
  if (rollout.control.isSampleOnly && rollout.control.paused !== null) {
    const text = 'Waiting for the deploy step after `until: promotion` to update stable';
    return endJobWithRolloutPaused(rollout, rollout.control.paused.by, { code: 'paused', text, metric: null }, now);
  }
  return enterStageByName(updateRollout(rollout, { control: { paused: null }, reason: null }), 'await-stable', now);
};
