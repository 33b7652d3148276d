import { NOT_ANALYSED_TEXTS } from '../../../base/model/not-analysed.ts';
import type { Observation } from '../../../base/model/observation.ts';
import type { Reason } from '../../../base/model/reason.ts';
import type { Effect, OpenPhase, Rollout, TerminalPhase } from '../../../base/model/rollout.ts';
import { isTerminalPhase } from '../../../base/model/rollout.ts';
import { findStableRequirement, isStableUpdatedInPlace } from '../../../base/model/serving.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { endsAtVerdict } from '../../../base/model/until-verdict.ts';
import { updateRollout, withWarnings } from '../../../base/model/update-rollout.ts';
import type { Ms } from '../../../base/util/units.ts';
import { findWhyNotAnalysed } from './analysed.ts';
import { withNewConcerns } from './concerns.ts';
import { type Failover, formatFailoverWarning } from './phases/failover.ts';
import { isCanaryDownAndStableUp, isUpdatedStableAtFault } from './phases/in-place.ts';
import { hasHaltedAfterCleanup } from './phases/verify-stable.ts';
import { isHelmUpgradeInProgress } from './phases/whole-release.ts';
import { enterPhase, enterStageByName } from './stage.ts';
import { updateStepRecord } from './steps.ts';

/**
 * True for an effect that must run to its end when its stage is abandoned, unlike a read or a timer. A save must finish
 * before the next one starts, or the older state may overwrite the newer. A request for a workflow check must finish
 * because only its response shows which run to cancel.
 */
const mustAwaitEffect = ({ kind }: Effect): boolean =>
  ['write', 'resize', 'save', 'acknowledge', 'workflow'].includes(kind);

/** Drops the reads and timers of a stage that is being abandoned. */
export const dropCancellableEffects = (rollout: Rollout): Rollout =>
  updateRollout(rollout, { effects: { pending: rollout.effects.pending.filter(mustAwaitEffect) } });

/**
 * Handles a failure by rolling back. Once the promotion has begun, or during a rollback, the rollout halts instead,
 * with traffic on the healthy version.
 */
export const rollBackOrHalt = (rollout: Rollout, reason: Reason, now: Ms): Rollout => {
  if (rollout.phase === 'rolling-back' || rollout.promotion.committedAt !== null)
    return haltRollout(rollout, reason, now);
  return startRollback(rollout, reason, now);
};

/**
 * Starts the rollback. A write that is in flight cannot be cancelled, so the rollback patch is sent again after that
 * write has ended.
 */
export const startRollback = (rollout: Rollout, reason: Reason, now: Ms): Rollout => {
  // A canary that has passed is already being removed. Only the outcome changes, so that no deploy step follows.
  if (rollout.phase === 'passing')
    return updateRollout(rollout, {
      phase: 'rolling-back',
      reason,
      effects: { revision: rollout.effects.revision + 1 },
    });
  const followsOtherDeployment = reason.deployment !== undefined;
  const isAbort = followsOtherDeployment || ['cancelled', 'aborted-by-user', 'superseded'].includes(reason.code);
  if (isStableUnableToTakeTraffic(rollout, rollout.observation))
    return enterTerminalPhase(rollout, 'halted', withCanaryKeepsServingNote(rollout, reason), now);
  const withClosedStep = updateStepRecord(rollout, now, isAbort ? 'aborted' : 'failed');
  return enterPhase(
    dropCancellableEffects(updateRollout(withClosedStep, { reason, control: { paused: null, approval: null } })),
    'rolling-back',
    now,
  );
};

/** Starts what follows the last step: the promotion, or with `until: verdict` the removal of the canary. */
export const enterPhaseAfterSteps = (rollout: Rollout, now: Ms): Rollout => {
  const cause = rollout.plan.policy.analysis === 'required' ? findWhyNotAnalysed(rollout) : null;
  if (cause !== null) {
    const text = `\`require-analysis\` is set, and the canary was not analysed (${NOT_ANALYSED_TEXTS[cause]})`;
    return startRollback(rollout, { code: 'metric-no-data', text, metric: null }, now);
  }
  if (!endsAtVerdict(rollout.plan)) return enterPhase(rollout, 'promoting', now);
  if (isStableUnableToTakeTraffic(rollout, rollout.observation))
    return startRollback(rollout, { code: 'stable-not-healthy', text: 'Stable has no ready pod', metric: null }, now);
  return enterPhase(dropCancellableEffects(withNewConcerns({ ...rollout, phase: 'passing' })), 'passing', now);
};

/**
 * True if stable was deleted, scaled to zero or lost its Service, so that a rollback would take users off the last
 * working pods.
 *
 * Always false if the router needs a ready stable pod to reach either version. The canary then serves no users either,
 * and is rolled back so that it does not get traffic again when stable recovers.
 */
export const isStableUnableToTakeTraffic = (
  { plan, traffic }: Rollout,
  observation: Pick<Observation, 'stable' | 'canary'> | null,
): boolean =>
  observation !== null &&
  findStableRequirement(plan) === null &&
  ((observation.stable?.replicas ?? 0) === 0 || observation.stable?.readyEndpoints === 0) &&
  traffic.desired.canary > 0 &&
  (observation.canary?.ready ?? 0) > 0;

const withCanaryKeepsServingNote = ({ plan }: Rollout, reason: Reason): Reason => ({
  ...reason,
  text: `${reason.text}. Stable cannot take traffic, so the canary ${plan.target.canaryDeployment} keeps serving`,
});

/**
 * Moves all traffic to the version that has pods. `versions` is the poll result which shows that the other has none.
 */
export const startFailover = (
  rollout: Rollout,
  failover: Failover,
  versions: Pick<Observation, 'stable' | 'canary'> | null,
  now: Ms,
): Rollout =>
  enterStageByName(withWarnings(rollout, formatFailoverWarning(rollout, failover, versions)), failover, now);

/**
 * Halts the rollout after a failure during its promotion, or when a rollback cannot continue. Traffic stays on the
 * healthy version until a person intervenes.
 */
export const haltRollout = (rollout: Rollout, reason: Reason, now: Ms): Rollout => {
  const haltingRollout = { ...rollout, reason: appendFollowUpFailure(rollout.reason, reason) };
  const { plan, phase, stage, observation } = rollout;
  // Traffic falls back to the canary only if it is known to have a ready pod.
  const canFallBackToCanary = plan.capabilities.supportsAllTraffic && (observation?.canary?.ready ?? 0) > 0;
  if (
    phase === 'promoting' &&
    canFallBackToCanary &&
    (hasStageFlag(stage, 'isTrafficReturn') || isStableBrokenByInPlaceUpdate(haltingRollout))
  )
    return enterStageByName(dropCancellableEffects(haltingRollout), 'keep-canary', now);
  return enterTerminalPhase(haltingRollout, 'halted', haltingRollout.reason, now);
};

/**
 * True if stable's update with `promote-at: last-step` left it faulty, so that traffic must move away from it. If
 * stable merely cannot finish the update, it keeps its users, as in any rolling update.
 */
const isStableBrokenByInPlaceUpdate = (rollout: Rollout): boolean =>
  isStableUpdatedInPlace(rollout.plan) &&
  hasStageFlag(rollout.stage, 'awaitsUpdatedStable') &&
  isUpdatedStableAtFault(rollout, rollout.reason);

/** Appends a later failure to the text of the original reason, which keeps its code. */
const appendFollowUpFailure = (originalReason: Reason | null, laterFailure: Reason): Reason =>
  originalReason === null
    ? laterFailure
    : { ...originalReason, text: `${originalReason.text}. Then: ${laterFailure.text}` };

/**
 * True if a cancellation changes nothing, because the rollout is already backing out, or because finishing it is safer
 * than stopping.
 */
const shouldIgnoreCancellation = (rollout: Rollout): boolean => {
  const { phase, stage } = rollout;
  if (phase === 'rolling-back' || hasStageFlag(stage, 'isFallbackToCanary') || rollout.promotion.isUndoing) return true;
  if (phase !== 'promoting' || rollout.promotion.committedAt === null) return false;
  if (hasStageFlag(stage, 'isFailover') || isHelmUpgradeInProgress(rollout)) return true;
  return hasStageFlag(stage, 'isTrafficReturn') ? isCanaryDownAndStableUp(rollout) : hasStageFlag(stage, 'isCleanup');
};

/**
 * Handles the cancellation of the workflow run. All traffic returns to stable at once, or the rollout is paused with
 * `on-cancel: keep`. Once the promotion has begun, the rollout halts instead, unless finishing is safer.
 */
export const handleCancellation = (rollout: Rollout, now: Ms): Rollout => {
  if (shouldIgnoreCancellation(rollout)) return rollout;
  const reason: Reason = { code: 'cancelled', text: 'The run was cancelled', metric: null };
  if (rollout.plan.policy.onCancel === 'keep' && rollout.promotion.committedAt === null)
    return endJobWithRolloutPaused(rollout, 'the cancelled run', reason, now);
  return rollBackOrHalt(rollout, reason, now);
};

/**
 * Ends the job on purpose and leaves the rollout paused at its weight. The `hold` period starts, unless the rollout was
 * already paused.
 */
export const endJobWithRolloutPaused = (rollout: Rollout, by: string, reason: Reason, now: Ms): Rollout =>
  enterTerminalPhase(
    updateRollout(rollout, { control: { paused: rollout.control.paused ?? { by, since: now } } }),
    'left',
    reason,
    now,
  );

const STEP_VERDICT_BY_PHASE = {
  promoted: 'passed',
  passed: 'passed',
  left: 'running',
  'rolled-back': 'failed',
  halted: 'failed',
} as const;

/** Returns the phase in which a rollout that is about to end can be reopened, or null if that is not possible. */
const findPhaseForReopeningRollout = (rollout: Rollout, terminalPhase: TerminalPhase): OpenPhase | null => {
  if (terminalPhase === 'promoted' || terminalPhase === 'passed' || terminalPhase === 'rolled-back') return null;
  if (hasHaltedAfterCleanup({ ...rollout, phase: terminalPhase })) return null;
  return isTerminalPhase(rollout.phase) ? null : rollout.phase;
};

export const enterTerminalPhase = (rollout: Rollout, phase: TerminalPhase, reason: Reason | null, now: Ms): Rollout =>
  updateRollout(updateStepRecord(rollout, now, STEP_VERDICT_BY_PHASE[phase]), {
    phase,
    reason,
    control: {
      phaseOnReopen: findPhaseForReopeningRollout({ ...rollout, reason }, phase),
      isSampleOnly: false,
      waits: [],
    },
    record: { finishedAt: phase === 'rolled-back' ? (rollout.control.keptCanary?.since ?? now) : now },
    effects: { pending: [] },
  });
