// The rollout's state machine. `applyRolloutEvent` records an event, decides the next state, and lists the effects that
// this state needs: writes, polls, metric queries, saves and timers.

import type { Reason } from '../../../base/model/reason.ts';
import { isTerminalPhase, type Rollout } from '../../../base/model/rollout.ts';
import type { RolloutEvent } from '../../../base/model/rollout-events.ts';
import { describeStableRequirement, findUnmetRequirement, isSplitByRouter } from '../../../base/model/serving.ts';
import { getStageProperties, hasStageFlag } from '../../../base/model/stages.ts';
import { updateRollout, withWarnings } from '../../../base/model/update-rollout.ts';
import { describeOutOfService } from '../../../base/model/whole-release.ts';
import { ALL_TRAFFIC, type Ms } from '../../../base/util/units.ts';
import { findWhyNotAnalysed } from './analysed.ts';
import { shouldSkipStep } from './broken-stable.ts';
import { describeBypassTraffic, formatAllTrafficPhrase } from './bypass-traffic.ts';
import { findReachedUntilGate, handleRolloutCommand, requestApproval, skipRemainingSteps } from './commands.ts';
import { withConcern, withNewConcerns } from './concerns.ts';
import {
  abandonControl,
  advanceControl,
  findControlProblem,
  startControlOrRecheck,
  withControlResultInReason,
} from './control.ts';
import {
  findBlockedDisruptionReason,
  finishDisruption,
  repeatDisruptedCheck,
  startDisruption,
  withClusterBlame,
} from './disruption.ts';
import { withDueEffects } from './effects.ts';
import { findRolloutFailure } from './failure.ts';
import { describeMissingData } from './first-scrape.ts';
import { shouldKeepFailedCanary, withFailedCanaryKept } from './held-canary.ts';
import { describeIncompleteCleanup } from './incomplete-cleanup.ts';
import { describeLateErrors } from './late-errors.ts';
import { findFailoverDuringStableWait } from './phases/failover.ts';
import { isStableDeployedByUser, needsMoreCanaryPods, shouldPauseAtPromotion } from './phases/in-place.ts';
import { withUnusedMatchWarning } from './phases/match.ts';
import { getCurrentPlannedStep, getCurrentStepReplicas } from './phases/progressing.ts';
import { withMissingPodsWarning, withUntestedChangesWarning } from './phases/promoting.ts';
import type { StageDefinition } from './phases/stage-definition.ts';
import { findFailureAfterPromotion } from './phases/verify-stable.ts';
import { findFreshObservation } from './phases/waits.ts';
import { finishOrUndoPromotionByStableVersion } from './read-stable.ts';
import { findBlockedRecheckReason, finishRecheck } from './recheck.ts';
import { recheckUpdatedStable } from './recheck-stable.ts';
import { recordRolloutEvent } from './record.ts';
import { describeSlowStable } from './slow-start.ts';
import { enterPhase, enterStage, enterStageByName, findNextStageDefinition, findStageDefinition } from './stage.ts';
import { advanceStepClock, isBlockedBySuspectMetric, listActiveWaits } from './step-clock.ts';
import { findQueryBeyondThreshold, isZeroWeightStep, wereAllMetricsQueriedInStage } from './step-gate.ts';
import { updateStepRecord } from './steps.ts';
import { withUncomparedDigestWarnings } from './tag-drift.ts';
import { listRolloutTrafficWarnings } from './traffic-warnings.ts';
import {
  endJobWithRolloutPaused,
  enterPhaseAfterSteps,
  enterTerminalPhase,
  haltRollout,
  handleCancellation,
  rollBackOrHalt,
  startFailover,
} from './transitions.ts';

/**
 * Computes the rollout's next state from one event. The function is pure: it records the event, then derives everything
 * else from the state and the event's `now`. It is level-triggered, so a resumed rollout needs no special handling.
 *
 * The result's `effects.pending` field lists the effects that should be running. The caller starts the new ones, drops
 * the reads and timers that are gone, and feeds each result back as an event with the effect's id.
 *
 * Recording metric samples is costly, so a caller that also logs them can pass the `recorded` state.
 */
export const applyRolloutEvent = (
  rollout: Rollout,
  event: RolloutEvent,
  recorded: Rollout = recordRolloutEvent(rollout, event),
): Rollout => {
  if (isIgnoredEvent(rollout, event)) return rollout;
  let current = handleRolloutEvent(rollout, event, recorded);
  let next = makeNextStateTransition(current, event.now);
  while (next !== current) {
    current = next;
    next = makeNextStateTransition(current, event.now);
  }
  return withWaitsAndEffects(current, event.now);
};

/** Records an event, and carries out a command or a cancellation. It does not advance to the next stage. */
export const handleRolloutEvent = (
  rollout: Rollout,
  event: RolloutEvent,
  recorded: Rollout = recordRolloutEvent(rollout, event),
): Rollout => {
  if (isIgnoredEvent(rollout, event)) return rollout;
  const { now } = event;
  let current = recorded;
  if (event.kind === 'lock-lost') {
    const text = `Lost the lock: ${event.how}. This run makes no further changes`;
    return enterTerminalPhase(current, 'halted', { code: 'lock-lost', text, metric: null }, now);
  }

  current = withStableOutageWarning(current);
  // The step's clock is updated before a command is applied, so that the time before a `resume` still counts as paused.
  current = advanceStepClock(current, now);
  if (event.kind === 'cancel-requested') current = handleCancellation(current, now);
  if (event.kind === 'commanded') current = handleRolloutCommand(current, event.command, now);
  // The result is always a new object, by which a group recognises the members that need their effects updated.
  return { ...updateStepRecord(current, now) };
};

export const withWaitsAndEffects = (rollout: Rollout, now: Ms): Rollout =>
  withDueEffects(updateRollout(rollout, { control: { waits: listActiveWaits(rollout, now) } }), now);

/** True if the rollout has ended, or if the event is the late result of an effect that was dropped. */
const isIgnoredEvent = (rollout: Rollout, event: RolloutEvent): boolean =>
  isTerminalPhase(rollout.phase) ||
  ('effect' in event && !rollout.effects.pending.some(({ id }) => id === event.effect));

/**
 * Adds a warning if stable has no ready pod and the router needs one. An outage that ends before the rollout does would
 * otherwise leave no trace in a successful report.
 */
const withStableOutageWarning = (rollout: Rollout): Rollout => {
  const requirement = findUnmetRequirement(rollout);
  if (requirement === null) return rollout;
  const warning = `Stable lost all ready pods. ${describeStableRequirement(requirement)}`;
  return rollout.record.warnings.includes(warning) ? rollout : withWarnings(rollout, warning);
};

/**
 * Makes at most one transition, such as handling a failure or entering the next stage. Returns the same object if
 * nothing changes, which ends the loop in `applyRolloutEvent`.
 */
export const makeNextStateTransition = (rollout: Rollout, now: Ms): Rollout => {
  const definition = findStageDefinition(rollout);
  if (definition === null || isTerminalPhase(rollout.phase)) return rollout;
  const failover = findFailoverDuringStableWait(rollout);
  if (failover !== null) return startFailover(rollout, failover, rollout.observation, now);
  const blockedRecheck = hasStageFlag(rollout.stage, 'awaitsReplacedPods')
    ? findBlockedDisruptionReason(rollout)
    : findBlockedRecheckReason(rollout);
  if (blockedRecheck !== null) return rollBackOrHalt(rollout, blockedRecheck, now);
  const failure = findRolloutFailure(rollout, now);
  const controlProblem = findControlProblem(rollout, failure);
  if (controlProblem !== null) return abandonControl(rollout, controlProblem, now);
  if (failure !== null) return handleStageFailure(rollout, definition.onFailure, failure, now);
  if (rollout.stage.name === 'read-stable') return finishOrUndoPromotionByStableVersion(rollout, now);
  if (hasCanaryBackendReappeared(rollout)) return restoreRouteAgain(rollout, now);
  if (isCanaryUndersized(rollout)) return enterStageByName(rollout, 'scale', now);
  if (hasSweepSampledMetrics(rollout, now)) return keepRolloutPaused(rollout, now);
  if (definition.waitingFor(rollout, now) !== null || isBlockedBySuspectMetric(rollout)) return rollout;
  if (rollout.control.paused === null || !wouldRaiseWeightNext(rollout)) return enterNextStage(rollout, now);
  const hasAllTraffic = rollout.stage.name === 'all-traffic' || hasStageFlag(rollout.stage, 'isFullLoad');
  if (hasAllTraffic && !wereAllMetricsQueriedInStage(rollout, now)) return rollout;
  return keepRolloutPaused(rollout, now);
};

/**
 * Continues the promotion after all traffic was moved to the only version that still has ready pods. If `sweep`
 * reopened a halted rollout only to move that traffic, the rollout halts again.
 */
const continueAfterFailover = (rollout: Rollout, now: Ms): Rollout => {
  if (rollout.control.isSampleOnly && rollout.promotion.haltReason !== undefined && rollout.control.paused === null)
    return enterTerminalPhase(rollout, 'halted', rollout.promotion.haltReason, now);
  if (rollout.promotion.isUndoing) return enterStageByName(rollout, 'revert-stable', now);
  const mustReadStable = isStableDeployedByUser(rollout) || rollout.reason !== null;
  return enterStageByName(rollout, mustReadStable ? 'read-stable' : 'stable-ready', now);
};

const handleStageFailure = (
  rollout: Rollout,
  onFailure: StageDefinition['onFailure'],
  failure: Reason,
  now: Ms,
): Rollout => {
  if (rollout.phase === 'passing' && onFailure !== 'go-on')
    return haltRollout({ ...rollout, phase: 'rolling-back' }, failure, now);
  const investigating =
    startDisruption(rollout, failure, now) ??
    repeatDisruptedCheck(rollout, failure, now) ??
    startControlOrRecheck(rollout, failure, now) ??
    recheckUpdatedStable(rollout, failure, now);
  if (investigating !== null) return investigating;
  const reason = withClusterBlame(rollout, withControlResultInReason(rollout, failure), now);
  if (onFailure !== 'go-on') return rollBackOrHalt(rollout, reason, now);
  const warning = describeIncompleteCleanup(rollout, reason);
  return enterNextStage(withWarnings(rollout, warning), now);
};

/** True if the canary has too few pods for its weight, as happens when stable is scaled up during a step. */
const isCanaryUndersized = (rollout: Rollout): boolean =>
  hasStageFlag(rollout.stage, 'holdsStep') &&
  isSplitByRouter(rollout) &&
  findFreshObservation(rollout)?.canary != null &&
  (rollout.observation?.canary?.replicas ?? 0) < getCurrentStepReplicas(rollout);

/**
 * True if the canary's backend is in the route again after cleanup removed it. An earlier write whose response was lost
 * can take effect after the route was restored. A poll checks for that before the canary Service is deleted.
 */
const hasCanaryBackendReappeared = (rollout: Rollout): boolean =>
  hasStageFlag(rollout.stage, 'needsRestoredRoute') &&
  isSplitByRouter(rollout) &&
  findFreshObservation(rollout)?.isRouteRestored === false &&
  !rollout.effects.wasRouteRestoredTwice;

/**
 * The warning for a route that had to be restored a second time. There is no third attempt, so that a client which
 * keeps rewriting the route cannot keep the rollout from ending.
 */
const BACKEND_REAPPEARED_WARNING = 'The canary backend reappeared in the route after cleanup, and was removed again';

const restoreRouteAgain = (rollout: Rollout, now: Ms): Rollout =>
  enterStageByName(
    updateRollout(rollout, {
      effects: { wasRouteRestoredTwice: true },
      record: { warnings: [...rollout.record.warnings, BACKEND_REAPPEARED_WARNING] },
    }),
    'restore-route',
    now,
  );

/**
 * True if the next stage would send more traffic to the canary, which a pause prevents. Restoring a weight that the
 * canary already had is allowed.
 */
const wouldRaiseWeightNext = (rollout: Rollout): boolean => {
  const { phase, stage, record, step, traffic } = rollout;
  if (phase === 'preparing') return findNextStageDefinition(rollout) === null;
  const { stopsIfPaused } = getStageProperties(stage);
  if (stopsIfPaused === 'before-new-step') return record.steps[step] === undefined;
  if (stopsIfPaused === 'below-all-traffic') return traffic.desired.canary < ALL_TRAFFIC;
  return stopsIfPaused === 'always';
};

/**
 * Keeps a paused rollout in its current stage. If `sweep` reopened the rollout only to sample its metrics, the job ends
 * and the rollout stays paused.
 */
const keepRolloutPaused = (rollout: Rollout, now: Ms): Rollout => {
  if (!rollout.control.isSampleOnly || rollout.control.paused === null) return rollout;
  const { by } = rollout.control.paused;
  const text = `The rollout is still paused (${by})`;
  return endJobWithRolloutPaused(rollout, by, { code: 'paused', text, metric: null }, now);
};

/** True once `sweep` has sampled every metric of a paused step, however much of the step's interval is left. */
const hasSweepSampledMetrics = (rollout: Rollout, now: Ms): boolean =>
  rollout.control.isSampleOnly &&
  rollout.control.paused !== null &&
  hasStageFlag(rollout.stage, 'holdsStep') &&
  wereAllMetricsQueriedInStage(rollout, now);

const enterNextStage = (ended: Rollout, now: Ms): Rollout => {
  const rollout = withUntestedChangesWarning(withMissingPodsWarning(withNewConcerns(ended)));
  if (hasStageFlag(rollout.stage, 'awaitsReplacedPods')) return finishDisruption(rollout, now);
  if (hasStageFlag(rollout.stage, 'isControl')) return advanceControl(rollout, now);
  if (hasStageFlag(rollout.stage, 'isRecheck')) return finishRecheck(rollout, now);
  if (hasStageFlag(rollout.stage, 'isFallbackToCanary')) return continueFallbackToCanary(rollout, now);
  if (hasStageFlag(rollout.stage, 'isFailover')) return continueAfterFailover(rollout, now);
  if (rollout.stage.name === 'hold-canary' && shouldKeepFailedCanary(rollout))
    return withFailedCanaryKept(enterTerminalPhase(rollout, 'rolled-back', rollout.reason, now), now);
  if (shouldPauseAtPromotion(rollout)) return pauseAtUntilGate(rollout, 'until: promotion', now);
  const definition = findNextStageDefinition(rollout);
  if (definition !== null)
    return enterStage(
      withPromotionWarnings(withUncomparedDigestWarnings(withUnusedMatchWarning(rollout))),
      definition,
      now,
    );
  switch (rollout.phase) {
    case 'preparing':
      return enterPhase({ ...rollout, step: 0 }, 'progressing', now);
    case 'progressing':
      return finishStep(rollout, now);
    case 'promoting': {
      if (rollout.promotion.isUndoing) return enterTerminalPhase(rollout, 'rolled-back', rollout.reason, now);
      const failure = findFailureAfterPromotion(rollout);
      if (failure !== null) return enterTerminalPhase(rollout, 'halted', failure, now);
      return enterTerminalPhase(rollout, 'promoted', buildCompletedReason(rollout), now);
    }
    case 'passing':
      return enterTerminalPhase(rollout, 'passed', buildPassedReason(rollout), now);
    default:
      return enterTerminalPhase(rollout, 'rolled-back', rollout.reason, now);
  }
};

/**
 * Continues moving traffic back to the canary after a failed promotion. The canary first gets the weight that its pods
 * can serve, then more pods, then the remaining traffic. After that, the rollout halts.
 */
const continueFallbackToCanary = (rollout: Rollout, now: Ms): Rollout => {
  if (rollout.stage.name === 'keep-capacity' && rollout.traffic.desired.canary < ALL_TRAFFIC)
    return enterStageByName(rollout, 'keep-canary', now);
  if (rollout.stage.name === 'keep-canary' && needsMoreCanaryPods(rollout))
    return enterStageByName(rollout, 'keep-capacity', now);
  return enterTerminalPhase(rollout, 'halted', rollout.reason, now);
};

const buildPassedReason = (rollout: Rollout): Reason => ({
  code: 'canary-passed',
  text: `The canary ${findWhyNotAnalysed(rollout) === null ? 'passed' : 'ran without analysis'}, and stable has all traffic again. The new version is not deployed yet`,
  metric: null,
});

const buildCompletedReason = (rollout: Rollout): Reason => {
  const outOfService = describeOutOfService(rollout.plan.target.wholeRelease);
  const [warning] = listRolloutTrafficWarnings(rollout);
  let state = `serves ${formatAllTrafficPhrase(rollout)}`;
  if (outOfService !== null) state = `is released, and ${outOfService}`;
  else if (warning !== undefined) state = `is released, but requests to ${warning.where} may fail`;
  return { code: 'completed', text: `The new version ${state}`, metric: null };
};

/** Ends the job at the `until` gate and leaves the rollout paused. When it is resumed, it continues past the gate. */
const pauseAtUntilGate = (rollout: Rollout, until: string, now: Ms): Rollout =>
  endJobWithRolloutPaused(
    updateRollout(rollout, { control: { isUntilReached: true } }),
    until,
    { code: 'paused', text: `Reached \`${until}\``, metric: null },
    now,
  );

/** Adds a warning if traffic bypassed the route, or if the promotion had errors, slowness or no analysis. */
const withPromotionWarnings = (rollout: Rollout): Rollout => {
  const { stage, plan, promotion } = rollout;
  const { warnings } = rollout.record;
  if (promotion.isUndoing) return rollout;
  if (hasStageFlag(stage, 'awaitsUpdatedStable')) {
    const bypassWarning = describeBypassTraffic(rollout);
    if (bypassWarning !== null && !warnings.includes(bypassWarning)) return withWarnings(rollout, bypassWarning);
  }
  const missingFullLoadData = hasStageFlag(stage, 'isFullLoad') ? describeMissingData(rollout) : null;
  if (missingFullLoadData !== null)
    return withWarnings(rollout, `The canary was not analysed at full load (${missingFullLoadData})`);
  // Without a router, no traffic is shifted back to the updated stable, so there is no reason to warn of missing metric
  // data.
  if (!hasStageFlag(stage, 'isTrafficReturn') || !plan.capabilities.supportsAllTraffic) return rollout;
  const hasAllTraffic = rollout.traffic.desired.canary === 0;
  if (!hasAllTraffic && !hasStageFlag(stage, 'isFirstTrafficReturn')) return rollout;
  const lateErrors = hasAllTraffic ? describeLateErrors(rollout, rollout.analysis.metrics) : null;
  if (lateErrors !== null) return withConcern(rollout, { kind: 'late-errors', text: lateErrors });
  const breach = hasAllTraffic ? findQueryBeyondThreshold(rollout) : undefined;
  if (breach !== undefined)
    return withWarnings(
      rollout,
      `The updated stable was last measured outside a threshold. ${breach.name}: ${breach.verdict.explanation}`,
    );
  const missingData = describeMissingData(rollout);
  if (missingData !== null) {
    const trafficText = hasAllTraffic ? 'with all traffic' : 'with part of the traffic';
    const warning = `The updated stable was not analysed ${trafficText} (${missingData})`;
    return warnings.includes(warning) ? rollout : withWarnings(rollout, warning);
  }
  const slowness = hasAllTraffic ? describeSlowStable(rollout) : null;
  return slowness === null ? rollout : withConcern(rollout, { kind: 'stable-slow', text: slowness });
};

const finishStep = (rollout: Rollout, now: Ms): Rollout => {
  // `promote` skips the remaining steps only once the canary has been analysed. A step at weight 0 has no traffic to
  // analyse, so the rollout first goes on to the next step.
  if (rollout.control.skipsSteps && !isZeroWeightStep(rollout)) return skipRemainingSteps(rollout, now);
  const isApproved = rollout.control.approval?.step === rollout.step && rollout.control.approval.by !== null;
  if (getCurrentPlannedStep(rollout).needsApproval && !isApproved && !rollout.control.skipsSteps)
    return requestApproval(rollout, now);
  const until = findReachedUntilGate(rollout);
  if (until !== null) return pauseAtUntilGate(rollout, until, now);
  const passedRollout = updateStepRecord(rollout, now, shouldSkipStep(rollout) ? 'skipped' : 'passed');
  const nextStep = passedRollout.step + 1;
  if (nextStep >= passedRollout.plan.steps.length) return enterPhaseAfterSteps(passedRollout, now);
  return enterPhase({ ...passedRollout, step: nextStep }, 'progressing', now);
};
