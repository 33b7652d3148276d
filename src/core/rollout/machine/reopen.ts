import { doesCanaryServeUsers } from '../../../base/model/matched-users.ts';
import type { Reason } from '../../../base/model/reason.ts';
import { isTerminalPhase, type OpenPhase, type Rollout, type UnanalysedPeriod } from '../../../base/model/rollout.ts';
import { isSplitByRouter } from '../../../base/model/serving.ts';
import { getStageProperties, hasStageFlag } from '../../../base/model/stages.ts';
import { updateRollout } from '../../../base/model/update-rollout.ts';
import type { Ms } from '../../../base/util/units.ts';
import { withoutRecentScrapes, withUncountedGap } from '../../analysis/samples.ts';
import { canUndoPromotion } from './commands.ts';
import { withInterruptedControl } from './control.ts';
import { disableKeepingFailedCanary } from './held-canary.ts';
import { isStableDeployedByUser } from './phases/in-place.ts';
import { extendCheckDeadlines } from './phases/workflows.ts';
import { createStageState, enterPhase, enterStageByName } from './stage.ts';
import { startRollback } from './transitions.ts';

/**
 * Prepares a saved rollout to run again. No effects are open, and the stage restarts with a new poll of the cluster.
 * The evidence and the step's clock are kept. A rollout that cannot be reopened is returned unchanged.
 *
 * `stopReason` is set if the rollout must not continue. The rollout is then rolled back, unless its promotion has
 * begun. In that case the promotion is finished, or undone if it had halted.
 */
export const reopenSavedRollout = (saved: Rollout, stopReason: Reason | null, now: Ms): Rollout => {
  const phase = findPhaseToResume(saved);
  if (phase === null) return saved;
  const { analysis, control, effects, traffic } = saved;
  const { credentialFailure: _ofEarlierRun, ...record } = saved.record;
  const pausedMs = saved.phase === 'left' ? Math.max(0, now - (record.finishedAt ?? now)) : 0;
  const metrics = analysis.metrics.map((metric) => ({
    ...withUncountedGap(saved, withoutRecentScrapes(metric)),
    cursors: {},
    nextQueryAt: now,
  }));
  let rollout = updateRollout(withHaltReason({ ...saved, record }), {
    phase,
    stage: createStageState(saved.stage.name, now),
    reason: shouldKeepSavedReason(saved, phase) ? saved.reason : null,
    // The state is saved before a weight is written, so it may not record yet that the canary has had traffic. If the
    // saved desired split gives the canary users, it is assumed to have had them.
    traffic: { firstTrafficAt: traffic.firstTrafficAt ?? (doesCanaryServeUsers(saved, traffic.desired) ? now : null) },
    observation: null,
    analysis: { metrics, unanalysedPeriods: [...analysis.unanalysedPeriods, ...findUnanalysedPeriod(saved, now)] },
    control: { phaseOnReopen: null, pausedBetweenJobsMs: control.pausedBetweenJobsMs + pausedMs, waits: [] },
    record: { finishedAt: null },
    effects: { polledAt: 0, pending: [], savedRevision: effects.revision - 1, savedAt: now },
  });
  rollout = extendCheckDeadlines(rollout, Math.max(0, now - effects.savedAt), now);
  if (phase === 'rolling-back') rollout = disableKeepingFailedCanary(rollout);
  if (phase === 'passing') return stopReason === null ? rollout : startRollback(rollout, stopReason, now);
  const isForward =
    phase !== 'rolling-back' && saved.promotion.committedAt === null && !hasStageFlag(saved.stage, 'isPointOfNoReturn');
  if (!isForward) return resumePromotionOrRollback(rollout, stopReason, now);
  if (stopReason !== null)
    return enterPhase(updateRollout(rollout, { reason: stopReason, control: { paused: null } }), 'rolling-back', now);
  return resumeRolloutBeforePromotion(withInterruptedControl(rollout), now);
};

const withHaltReason = (saved: Rollout): Rollout => {
  const { phase, reason } = saved;
  const { haltReason: earlier, ...promotion } = saved.promotion;
  if (phase !== 'halted' || promotion.committedAt === null || reason === null) return { ...saved, promotion };
  // A run that only read stable and halted again must not make a later one forget why stable was rejected.
  const haltReason = saved.stage.name === 'read-stable' ? (earlier ?? reason) : reason;
  return { ...saved, promotion: { ...promotion, haltReason } };
};

/**
 * True if the rollout is still rolling back, being undone or falling back to the canary, so that its saved reason still
 * applies. A rollout that moves forward again starts without a reason.
 */
const shouldKeepSavedReason = ({ promotion, stage }: Rollout, phase: OpenPhase): boolean =>
  phase === 'rolling-back' || promotion.isUndoing || hasStageFlag(stage, 'isFallbackToCanary');

const findPhaseToResume = ({ phase, control }: Rollout): OpenPhase | null =>
  isTerminalPhase(phase) ? control.phaseOnReopen : phase;

/** Returns the period since the last save, in which no job analysed the metrics, so that the report can show it. */
const findUnanalysedPeriod = ({ effects, record, control }: Rollout, now: Ms): readonly UnanalysedPeriod[] => {
  if (control.keptCanary != null) return [];
  const from = Math.max(effects.savedAt, record.finishedAt ?? 0);
  return record.steps.length > 0 && now - from > MAX_IGNORED_GAP_MS ? [{ from, to: now }] : [];
};

/** The state is saved every ten seconds, so a gap of up to two save intervals is not reported as unanalysed. */
const MAX_IGNORED_GAP_MS: Ms = 20_000;

/**
 * Resumes a rollout from an earlier stage, because pods and weights may have changed while no job was running. The
 * canary's pods are verified first, then its weight, and then the step's clock continues.
 */
const resumeRolloutBeforePromotion = (rollout: Rollout, now: Ms): Rollout => {
  const resumeStage = rollout.phase === 'preparing' ? undefined : getStageProperties(rollout.stage).resumesAt;
  if (resumeStage === undefined) return rollout;
  if (resumeStage === 'control-drain') return enterStageByName(rollout, resumeStage, now);
  const name = resumeStage === 'scale' && !isSplitByRouter(rollout) ? 'shift' : resumeStage;
  return { ...rollout, stage: createStageState(name, now) };
};

/**
 * True if updating stable was left to the user's deploy step. How the rollout can end then depends on the version that
 * stable runs.
 */
const isAwaitingUserDeploy = (rollout: Rollout): boolean =>
  isStableDeployedByUser(rollout) &&
  (hasStageFlag(rollout.stage, 'isPointOfNoReturn') || hasStageFlag(rollout.stage, 'awaitsUserDeploy'));

const resumePromotionOrRollback = (rollout: Rollout, stopReason: Reason | null, now: Ms): Rollout => {
  if (rollout.phase === 'rolling-back') return rollout;
  // The takeover has annotated the objects again.
  if (rollout.stage.name === 'verify-stable') return enterStageByName(rollout, 'unclaim', now);
  // The stage that moves all traffic to the only version with ready pods runs again, because its saved weight may not
  // have been written yet.
  if (hasStageFlag(rollout.stage, 'isFailover')) {
    const willReadStable = isStableDeployedByUser(rollout) || rollout.promotion.haltReason !== undefined;
    return { ...rollout, reason: rollout.reason ?? (willReadStable ? stopReason : null) };
  }
  if (rollout.promotion.isUndoing && canUndoPromotion(rollout)) return enterStageByName(rollout, 'revert-stable', now);
  const mayUndo = rollout.promotion.haltReason !== undefined && stopReason !== null && canUndoPromotion(rollout);
  if (mayUndo || (rollout.promotion.committedAt !== null && isAwaitingUserDeploy(rollout)))
    return enterStageByName({ ...rollout, reason: stopReason }, 'read-stable', now);
  // Stable's readiness is checked again before it gets more traffic.
  if (rollout.promotion.committedAt !== null && hasStageFlag(rollout.stage, 'isTrafficReturn'))
    return enterStageByName(rollout, 'stable-ready', now);
  // The return of traffic to the updated stable is tried again unless a metric failed. Other causes, such as a
  // cancellation, a timeout or a rejected write, say nothing about the new version.
  if (hasStageFlag(rollout.stage, 'isFallbackToCanary') && rollout.reason !== null && rollout.reason.metric === null)
    return enterStageByName({ ...rollout, reason: null }, 'stable-ready', now);
  // A run that died during the `commit` stage may already have begun the promotion, which rules out an automatic
  // rollback.
  if (hasStageFlag(rollout.stage, 'isPointOfNoReturn'))
    return updateRollout(rollout, { promotion: { committedAt: rollout.promotion.committedAt ?? now } });
  return rollout;
};
