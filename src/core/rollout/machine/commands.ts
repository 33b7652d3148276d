import type { RolloutCommand } from '../../../base/model/command.ts';
import { createAbortReason } from '../../../base/model/reason.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { updateRollout } from '../../../base/model/update-rollout.ts';
import { getWorkloadKind } from '../../../base/model/workload-kind.ts';
import type { Ms } from '../../../base/util/units.ts';
import { withoutEvidence } from '../../analysis/samples.ts';
import { formatUntilGate } from './gates.ts';
import { isStableDeployedByUser } from './phases/in-place.ts';
import { getCurrentPlannedStep } from './phases/progressing.ts';
import { enterStageByName } from './stage.ts';
import { wasCanaryAnalysed } from './step-gate.ts';
import { updateStepRecord } from './steps.ts';
import { dropCancellableEffects, enterPhaseAfterSteps, rollBackOrHalt } from './transitions.ts';
import { checkApprovalTimeout, checkHoldExpired, isAwaitingApproval } from './waiting.ts';

/**
 * Applies a command exactly once, whichever run reads it. Every command is recorded, with the reason if it was
 * rejected. The state is saved before the command's annotation is removed.
 */
export const handleRolloutCommand = (rollout: Rollout, command: RolloutCommand, now: Ms): Rollout => {
  if (isCommandRecorded(rollout, command)) return rollout;
  const rejection = findCommandRejection(rollout, command);
  const recordedRollout: Rollout = updateRollout(rollout, {
    control: { commands: [...rollout.control.commands, { ...command, at: now, rejection, isAcknowledged: false }] },
    effects: { revision: rollout.effects.revision + 1 },
  });
  return rejection === null ? applyCommand(recordedRollout, command, now) : recordedRollout;
};

/**
 * True if the command has already been handled. A hand-written command has no id, so the same text counts as a new
 * command once the earlier annotation has been removed.
 */
export const isCommandRecorded = ({ control }: Rollout, { id, annotationValue }: RolloutCommand): boolean =>
  control.commands.some((recorded) =>
    id === null ? recorded.annotationValue === annotationValue && !recorded.isAcknowledged : recorded.id === id,
  );

/** Returns why a command cannot be applied in the rollout's current state, or null if it can. */
export const findCommandRejection = (rollout: Rollout, command: RolloutCommand): string | null => {
  const { rolloutId } = rollout.plan.target;
  if (command.rolloutId !== null && command.rolloutId !== rolloutId)
    return `the command is for rollout ${command.rolloutId}, but the current rollout is ${rolloutId}`;
  if (rollout.phase === 'rolling-back' || rollout.promotion.isUndoing) return 'the rollout is already rolling back';
  if (rollout.phase === 'passing' && command.name !== 'abort') return 'the canary has passed, and is being removed';
  switch (command.name) {
    case 'pause':
      if (rollout.promotion.committedAt !== null)
        return 'stable is already being updated, so pausing would not be safer';
      return rollout.control.paused === null ? null : `the rollout is already paused (${rollout.control.paused.by})`;
    case 'resume':
      if (isAwaitingApproval(rollout)) return findApproverProblem(rollout, command.sender);
      if (rollout.control.paused !== null || isAtUserDeployStep(rollout)) return null;
      return 'the rollout is neither paused nor waiting for approval';
    case 'promote':
      if (
        rollout.plan.stableOwner !== undefined &&
        isAtUserDeployStep(rollout) &&
        rollout.promotion.haltReason === undefined
      )
        return `${rollout.plan.stableOwner} manages stable, and would undo an update by this action. Commit the new version, then run the \`resume\` command`;
      if (rollout.promotion.committedAt !== null && !isPromotionStopped(rollout))
        return 'the rollout is already being promoted';
      return findApproverProblem(rollout, command.sender);
    case 'abort':
      if (
        rollout.promotion.committedAt === null ||
        isAtUserDeployStep(rollout) ||
        canUndoHaltedPromotionAfterTakeover(rollout)
      )
        return null;
      if (rollout.promotion.haltReason !== undefined && isMovedPortUnderTraffic(rollout))
        return 'stable serves all traffic on its new port, so going back now would lose requests. Finish the release with the `promote` command. After that, the `rollback` command releases the previous version';
      return rollout.promotion.haltReason === undefined || canUndoPromotion(rollout)
        ? 'stable is already being updated. When the promotion has finished, run the `rollback` command to restore the previous version'
        : 'the new version serves all traffic, and only the cleanup is left. Finish it with the `promote` command. After that, the `rollback` command releases the previous version';
  }
};

/** True if the user's own deploy step is about to update stable, or has just done so. */
export const isAtUserDeployStep = ({ stage }: Rollout): boolean => hasStageFlag(stage, 'awaitsUserDeploy');

/**
 * True if a run has just taken over a halted promotion, has not polled the cluster yet, and can still undo the
 * promotion.
 */
const canUndoHaltedPromotionAfterTakeover = (rollout: Rollout): boolean =>
  rollout.promotion.haltReason !== undefined && rollout.observation === null && canUndoPromotion(rollout);

/** True while the canary is out of the route for Helm, so that moving a port back would lose requests. */
export const isMovedPortUnderTraffic = ({ plan, stage }: Rollout): boolean =>
  hasStageFlag(stage, 'isHelmHandover') && plan.target.wholeRelease?.helm?.movesPort === true;

/**
 * True if a promotion can still be undone. That is impossible if the canary becomes the next stable, or once the
 * cleanup has begun.
 */
export const canUndoPromotion = (rollout: Rollout): boolean =>
  getWorkloadKind(rollout.plan.target).updatesStable &&
  !hasStageFlag(rollout.stage, 'isCleanup') &&
  !isMovedPortUnderTraffic(rollout);

/**
 * True if a promotion is not advancing. Either a run has only just taken it over, or it is waiting for the user's
 * deploy step or for a person.
 */
const isPromotionStopped = (rollout: Rollout): boolean =>
  rollout.observation === null || isAtUserDeployStep(rollout) || hasStageFlag(rollout.stage, 'isFallbackToCanary');

const findApproverProblem = ({ plan }: Rollout, by: string | null): string | null => {
  const { approvers, selfApproval } = plan.policy.approval;
  const login = by?.toLowerCase() ?? null;
  if (approvers.length > 0 && (login === null || !approvers.includes(login)))
    return `${by ?? 'an anonymous sender'} is not an approver (${approvers.join(', ')})`;
  if (selfApproval) return null;
  if (login === null)
    return 'self-approval is disabled, and an anonymous sender could be the user who started the rollout';
  return login === plan.run.actor?.toLowerCase() ? `${by} started the rollout, and self-approval is disabled` : null;
};

const applyCommand = (rollout: Rollout, command: RolloutCommand, now: Ms): Rollout => {
  const by = command.sender ?? 'a cluster user';
  // If `hold` or the approval timeout expired while no job was running, any command other than `abort` fails the
  // rollout with that reason.
  if (rollout.promotion.committedAt === null && command.name !== 'abort') {
    const expiryReason = checkHoldExpired(rollout, now) ?? checkApprovalTimeout(rollout, now);
    if (expiryReason !== null) return rollBackOrHalt(rollout, expiryReason, now);
  }
  switch (command.name) {
    case 'pause':
      return updateRollout(rollout, { control: { paused: { by, since: now } } });
    case 'resume':
      return resumeRollout(rollout, by, now);
    case 'promote': {
      const isUntilReached = rollout.plan.stableOwner === undefined || rollout.promotion.committedAt !== null;
      return promoteRollout(
        updateRollout(rollout, { control: { paused: null, approval: null, skipsSteps: true, isUntilReached } }),
        now,
      );
    }
    case 'abort':
      return abortRollout(rollout, by, now);
  }
};

const resumeRollout = (rollout: Rollout, by: string, now: Ms): Rollout => {
  const approval =
    isAwaitingApproval(rollout) && rollout.control.approval !== null
      ? { ...rollout.control.approval, by }
      : rollout.control.approval;
  // At `until: promotion`, `resume` does nothing once `hold` has expired. The expiry is handled later, when it is
  // known which version stable runs.
  if (checkHoldExpired(rollout, now) !== null) return rollout;
  const resumedRollout = updateRollout(rollout, { control: { paused: null, approval } });
  if (rollout.stage.name !== 'read-stable') return resumedRollout;
  return enterStageByName({ ...resumedRollout, reason: null }, 'await-stable', now);
};

/**
 * Handles `promote`. The remaining steps are skipped once the canary has been analysed at the first weight. Every later
 * stage is verified and analysed as usual.
 */
const promoteRollout = (rollout: Rollout, now: Ms): Rollout => {
  // Starting the promotion again would put the canary's Service back into the route, although it may be deleted.
  if (hasStageFlag(rollout.stage, 'isCleanup')) return { ...rollout, reason: null };
  if (rollout.promotion.committedAt !== null) {
    const resetRollout = updateRollout(rollout, {
      reason: null,
      analysis: { metrics: rollout.analysis.metrics.map(withoutEvidence) },
    });
    const stage = isStableDeployedByUser(rollout) ? 'await-stable' : 'update-stable';
    return enterStageByName(dropCancellableEffects(resetRollout), stage, now);
  }
  if (rollout.phase !== 'progressing' || !wasCanaryAnalysed(rollout)) return rollout;
  return skipRemainingSteps(rollout, now);
};

/** Marks the current step as skipped, and continues as after the last step. */
export const skipRemainingSteps = (rollout: Rollout, now: Ms): Rollout =>
  enterPhaseAfterSteps(dropCancellableEffects(updateStepRecord(rollout, now, 'skipped')), now);

const abortRollout = (rollout: Rollout, by: string, now: Ms): Rollout => {
  const reason = createAbortReason(by);
  if (rollout.promotion.committedAt === null) return rollBackOrHalt(rollout, reason, now);
  // Once the promotion has begun, the effect of `abort` depends on the version that stable runs, so the stable
  // Deployment is read first.
  return enterStageByName(
    updateRollout(dropCancellableEffects(rollout), { reason, control: { paused: null } }),
    'read-stable',
    now,
  );
};

/** Starts waiting for the approval of the current step, unless the approval has already been requested. */
export const requestApproval = (rollout: Rollout, now: Ms): Rollout => {
  if (rollout.control.approval?.step === rollout.step) return rollout;
  return updateRollout(rollout, {
    control: { approval: { step: rollout.step, since: now, by: null } },
    effects: { revision: rollout.effects.revision + 1 },
  });
};

/**
 * Returns the text of the `until` gate, such as `until: 20%`, if the job must end after the current step. That is the
 * first step at or above the gate's weight. Returns null otherwise.
 */
export const findReachedUntilGate = (rollout: Rollout): string | null => {
  const { until } = rollout.plan.policy;
  if (until?.kind !== 'weight' || rollout.control.isUntilReached || rollout.control.skipsSteps) return null;
  // The step that mirrors traffic is not one of the weights that the user configured, so `until` does not stop there.
  if (getCurrentPlannedStep(rollout).mirror !== undefined) return null;
  return getCurrentPlannedStep(rollout).configuredWeight >= until.weight ? formatUntilGate(until) : null;
};
