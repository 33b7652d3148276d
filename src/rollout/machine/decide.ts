import { formatObjectRef } from '../../kube/objects/objects.ts';
import type { ExistingCanary, PinnedAutoscaler, Target } from '../../model/plan.ts';
import type { Reason } from '../../model/reason.ts';
import type { Observation, Rollout, RolloutEvent, Wait } from '../../model/rollout.ts';
import { describeStableRequirement, findUnmetStableRequirement } from '../../model/serving.ts';
import { getStageFlags, hasStageFlag } from '../../model/stage-flags.ts';
import { ALL_TRAFFIC, type Ms } from '../../util/units.ts';
import { describeBypassTraffic, formatAllTrafficPhrase } from './bypass-traffic.ts';
import { findReachedUntilGate, handleRolloutCommand, requestApproval, skipRemainingSteps } from './commands.ts';
import { withDueEffects } from './effects.ts';
import { findRolloutFailure } from './failure.ts';
import { shouldKeepFailedCanary, withFailedCanaryKept } from './held-canary.ts';
import { withUnusedCohortWarning } from './phases/cohort.ts';
import { findFailoverDuringStableWait } from './phases/failover.ts';
import {
  isStableDeployedByUser,
  isStableOnOldVersion,
  needsMoreCanaryPods,
  shouldPauseAtPromotion,
} from './phases/in-place.ts';
import { getCurrentPlannedStep, getCurrentStepReplicas } from './phases/progressing.ts';
import { describeMissingStableData } from './phases/promoting.ts';
import { findFreshObservation, isTrafficSplitByRouter, type StageDefinition } from './phases/stage-definition.ts';
import { recordRolloutEvent } from './record.ts';
import {
  enterPhase,
  enterStage,
  enterStageByName,
  findNextStageDefinition,
  findStageDefinition,
  isTerminalPhase,
} from './stage.ts';
import {
  hasSuspectMetric,
  isStepClockStopped,
  isZeroWeightStep,
  listReasonsStepMustWait,
  listSuspectMetricWaits,
  wereAllMetricsQueriedInStage,
} from './step-gate.ts';
import { updateStepRecord } from './steps.ts';
import { withUncomparedDigestWarnings } from './tag-drift.ts';
import {
  endJobWithRolloutPaused,
  enterTerminalPhase,
  handleCancellation,
  rollBackOrHalt,
  startFailover,
} from './transitions.ts';
import { checkHoldExpired, isAwaitingApproval } from './waiting.ts';

// The rollout's state machine. `applyRolloutEvent` records an event, decides the next state, and opens the effects that
// this state needs.

/**
 * Computes the rollout's next state from one event. The function is pure: it records the event, then derives everything
 * else from the state and the event's `now`. It is level-triggered, so a resumed rollout needs no special handling.
 *
 * The result's `open` field lists the effects that should be running. The caller starts the new ones, drops the reads
 * and timers that are gone, and feeds each result back as an event with the effect's id.
 */
export const applyRolloutEvent = (rollout: Rollout, event: RolloutEvent): Rollout => {
  if (isTerminalPhase(rollout.phase) || isStaleEvent(rollout, event)) return rollout;
  const { now } = event;
  let current = recordRolloutEvent(rollout, event);
  if (event.kind === 'lock-lost') {
    const text = `Lost the lock: ${event.how}. This run makes no further changes`;
    return enterTerminalPhase(current, 'halted', { code: 'lock-lost', text, metric: null }, now);
  }

  current = withStableOutageWarning(current);
  // The clock advances before a command is applied, so that the time before a `resume` still counts as paused.
  current = advanceStepClock(current, now);
  if (event.kind === 'cancel-requested') current = handleCancellation(current, now);
  if (event.kind === 'commanded') current = handleRolloutCommand(current, event.command, now);
  current = updateStepRecord(current, now);

  let next = makeOneTransition(current, now);
  while (next !== current) {
    current = next;
    next = makeOneTransition(current, now);
  }
  return withDueEffects({ ...current, waits: listActiveWaits(current, now) }, now);
};

const isStaleEvent = (rollout: Rollout, event: RolloutEvent): boolean =>
  'effect' in event && !rollout.open.some(({ id }) => id === event.effect);

/**
 * Adds a warning if stable has no ready pod and the router needs one. An outage that ends before the rollout does would
 * otherwise leave no trace in a successful report.
 */
const withStableOutageWarning = (rollout: Rollout): Rollout => {
  const requirement = findUnmetStableRequirement(rollout);
  if (requirement === null) return rollout;
  const warning = `Stable lost all ready pods. ${describeStableRequirement(requirement)}`;
  return rollout.warnings.includes(warning) ? rollout : { ...rollout, warnings: [...rollout.warnings, warning] };
};

/**
 * True while it is too early to report missing data. A metrics provider needs a few scrapes to discover new pods and to
 * reflect a new weight.
 */
const isAwaitingFirstScrapes = ({ stage, plan }: Rollout, now: Ms): boolean =>
  now < (stage.verifiedAt ?? stage.since) + plan.timings.minWindowMs;

const listMetricWaits = (rollout: Rollout, now: Ms): readonly Wait[] => {
  if (!hasStageFlag(rollout.stage, 'holdsStep'))
    return isBlockedBySuspectMetric(rollout) ? listSuspectMetricWaits(rollout) : [];
  return listReasonsStepMustWait(rollout).filter(
    ({ kind }) => hasStepIntervalElapsed(rollout) || (kind === 'no-data' && !isAwaitingFirstScrapes(rollout, now)),
  );
};

/** Lists the reasons why the rollout is waiting at the moment, for the log and the reports. */
export const listActiveWaits = (rollout: Rollout, now: Ms): readonly Wait[] => {
  if (isTerminalPhase(rollout.phase)) return [];
  const { paused, approval } = rollout;
  const waits = [...listMetricWaits(rollout, now)];
  if (paused !== null) waits.push({ kind: 'paused', ...paused });
  if (approval !== null && isAwaitingApproval(rollout)) waits.push({ kind: 'approval', since: approval.since });
  return waits;
};

const hasStepIntervalElapsed = (rollout: Rollout): boolean =>
  rollout.stage.heldMs >= getCurrentPlannedStep(rollout).intervalMs;

/**
 * Advances the step's clock. It runs only while the weight is held, the rollout is not paused and no metric lacks data.
 */
const advanceStepClock = (rollout: Rollout, now: Ms): Rollout => {
  const { stage } = rollout;
  if (isBlockedBySuspectMetric(rollout)) return advanceSuspicionClock(rollout, now);
  if (!hasStageFlag(stage, 'holdsStep')) return rollout;
  if (hasStepIntervalElapsed(rollout)) return advanceSuspicionClock(rollout, now);
  const elapsedMs = isStepClockStopped(rollout) ? 0 : Math.max(0, now - stage.countedUntil);
  const heldMs = Math.min(getCurrentPlannedStep(rollout).intervalMs, stage.heldMs + elapsedMs);
  return {
    ...rollout,
    suspectedUntil: now,
    stage: { ...stage, heldMs, countedUntil: Math.max(now, stage.countedUntil) },
  };
};

/**
 * True if a metric became suspicious after its step ended, while the canary was scaling up or getting all traffic. The
 * rollout does not advance until the suspicion clears.
 */
const isBlockedBySuspectMetric = (rollout: Rollout): boolean =>
  hasStageFlag(rollout.stage, 'blocksOnSuspectMetric') && !rollout.skipsSteps && hasSuspectMetric(rollout);

/**
 * Adds up the time that a step is extended only because a metric is suspicious. All steps share one budget for this
 * time.
 */
const advanceSuspicionClock = (rollout: Rollout, now: Ms): Rollout => {
  // Time in which no job was running does not count, because no evidence was collected then.
  const since = Math.max(rollout.suspectedUntil, rollout.stage.since);
  const blockedMs = hasSuspectMetric(rollout) && rollout.paused === null ? Math.max(0, now - since) : 0;
  return { ...rollout, suspectedMs: rollout.suspectedMs + blockedMs, suspectedUntil: now };
};

/**
 * Makes at most one transition, such as handling a failure or entering the next stage. Returns the same object if
 * nothing changes, which ends the loop in `applyRolloutEvent`.
 */
const makeOneTransition = (rollout: Rollout, now: Ms): Rollout => {
  const definition = findStageDefinition(rollout);
  if (definition === null || isTerminalPhase(rollout.phase)) return rollout;
  const failover = findFailoverDuringStableWait(rollout);
  if (failover !== null) return startFailover(rollout, failover, rollout.observation, now);
  const failure = findRolloutFailure(rollout, now);
  if (failure !== null) return handleStageFailure(rollout, definition.onFailure, failure, now);
  if (rollout.stage.name === 'read-stable') return decideFromStableVersion(rollout, now);
  if (hasCanaryBackendReappeared(rollout)) return restoreRouteAgain(rollout, now);
  if (isCanaryUndersized(rollout)) return enterStageByName(rollout, 'scale', now);
  if (hasSweepSampledMetrics(rollout, now)) return stayPaused(rollout, now);
  if (definition.waitingFor(rollout, now) !== null || isBlockedBySuspectMetric(rollout)) return rollout;
  if (rollout.paused === null || !wouldRaiseWeightNext(rollout)) return enterNextStage(rollout, now);
  if (rollout.stage.name === 'all-traffic' && !wereAllMetricsQueriedInStage(rollout, now)) return rollout;
  return stayPaused(rollout, now);
};

/**
 * Returns to the stage that a failover interrupted. A halted rollout that a sweep reopened only for the failover halts
 * again.
 */
const continueAfterFailover = (rollout: Rollout, now: Ms): Rollout => {
  if (rollout.checks && rollout.haltedBy !== undefined && rollout.paused === null)
    return enterTerminalPhase(rollout, 'halted', rollout.haltedBy, now);
  if (rollout.undoes) return enterStageByName(rollout, 'revert-stable', now);
  const mustReadStable = isStableDeployedByUser(rollout) || rollout.reason !== null;
  return enterStageByName(rollout, mustReadStable ? 'read-stable' : 'stable-ready', now);
};

const handleStageFailure = (
  rollout: Rollout,
  onFailure: StageDefinition['onFailure'],
  reason: Reason,
  now: Ms,
): Rollout => {
  if (onFailure !== 'go-on') return rollBackOrHalt(rollout, reason, now);
  const warning = describeIncompleteCleanup(rollout, reason);
  return enterNextStage({ ...rollout, warnings: [...rollout.warnings, warning] }, now);
};

/**
 * Builds the warning for a cleanup stage that failed. It includes the original values for a manual restore, because the
 * state that holds them is deleted at the end.
 */
const describeIncompleteCleanup = ({ stage, plan: { target } }: Rollout, reason: Reason): string => {
  const text = `Cleanup is incomplete (${stage.name}). ${reason.text}`;
  if (stage.name === 'release-autoscaler' && target.autoscaler !== null)
    return `${text}. ${describePinnedAutoscaler(target.autoscaler)}`;
  if (stage.name === 'give-back' && target.pair !== null)
    return `${text}. ${describeOriginalCanaryDeployment(target, target.pair)}`;
  return text;
};

/** True if the canary has too few pods for its weight, as happens when stable is scaled up during a step. */
const isCanaryUndersized = (rollout: Rollout): boolean =>
  hasStageFlag(rollout.stage, 'holdsStep') &&
  isTrafficSplitByRouter(rollout) &&
  findFreshObservation(rollout)?.canary != null &&
  (rollout.observation?.canary?.replicas ?? 0) < getCurrentStepReplicas(rollout);

/**
 * True if the canary's backend is in the route again after cleanup. A write whose response was lost can land after the
 * route was restored, and a poll detects that before the Service is deleted.
 */
const hasCanaryBackendReappeared = (rollout: Rollout): boolean =>
  hasStageFlag(rollout.stage, 'needsRestoredRoute') &&
  isTrafficSplitByRouter(rollout) &&
  findFreshObservation(rollout)?.restored === false &&
  !rollout.restoredAgain;

/**
 * The warning for a route that had to be restored a second time. There is no third attempt, so that a client which
 * keeps rewriting the route cannot keep the rollout from ending.
 */
const BACKEND_REAPPEARED_WARNING = 'The canary backend reappeared in the route after cleanup, and was removed again';

const restoreRouteAgain = (rollout: Rollout, now: Ms): Rollout =>
  enterStageByName(
    { ...rollout, restoredAgain: true, warnings: [...rollout.warnings, BACKEND_REAPPEARED_WARNING] },
    'restore-route',
    now,
  );

/**
 * True if the next stage would send more traffic to the canary, which a pause prevents. Restoring a weight that the
 * canary already had is allowed.
 */
const wouldRaiseWeightNext = (rollout: Rollout): boolean => {
  const { phase, stage, steps, step, traffic } = rollout;
  if (phase === 'preparing') return findNextStageDefinition(rollout) === null;
  const { stopsIfPaused } = getStageFlags(stage);
  if (stopsIfPaused === 'before-new-step') return steps[step] === undefined;
  if (stopsIfPaused === 'below-all-traffic') return traffic.wanted.canary < ALL_TRAFFIC;
  return stopsIfPaused === 'always';
};

/**
 * Keeps a paused rollout where it is. If a sweep opened it only to sample the metrics, the job ends and leaves it
 * paused.
 */
const stayPaused = (rollout: Rollout, now: Ms): Rollout => {
  if (!rollout.checks || rollout.paused === null) return rollout;
  const { by } = rollout.paused;
  const text = `The rollout is still paused (${by})`;
  return endJobWithRolloutPaused(rollout, by, { code: 'paused', text, metric: null }, now);
};

/** True once a sweep has sampled every metric of a paused step, however much of the step's interval is left. */
const hasSweepSampledMetrics = (rollout: Rollout, now: Ms): boolean =>
  rollout.checks &&
  rollout.paused !== null &&
  hasStageFlag(rollout.stage, 'holdsStep') &&
  wereAllMetricsQueriedInStage(rollout, now);

const enterNextStage = (rollout: Rollout, now: Ms): Rollout => {
  if (hasStageFlag(rollout.stage, 'isFallbackToCanary')) return continueFallbackToCanary(rollout, now);
  if (hasStageFlag(rollout.stage, 'isFailover')) return continueAfterFailover(rollout, now);
  if (rollout.stage.name === 'hold-canary' && shouldKeepFailedCanary(rollout))
    return withFailedCanaryKept(enterTerminalPhase(rollout, 'rolled-back', rollout.reason, now), now);
  if (shouldPauseAtPromotion(rollout)) return pauseAtUntilGate(rollout, 'until: promotion', now);
  const definition = findNextStageDefinition(rollout);
  if (definition !== null)
    return enterStage(
      withPromotionWarnings(withUncomparedDigestWarnings(withUnusedCohortWarning(rollout))),
      definition,
      now,
    );
  switch (rollout.phase) {
    case 'preparing':
      return enterPhase({ ...rollout, step: 0 }, 'progressing', now);
    case 'progressing':
      return finishStep(rollout, now);
    case 'promoting':
      if (rollout.undoes) return enterTerminalPhase(rollout, 'rolled-back', rollout.reason, now);
      if (rollout.application?.failure !== undefined)
        return enterTerminalPhase(rollout, 'halted', rollout.application.failure, now);
      return enterTerminalPhase(rollout, 'promoted', buildCompletedReason(rollout), now);
    default:
      return enterTerminalPhase(rollout, 'rolled-back', rollout.reason, now);
  }
};

/**
 * Continues moving traffic back to the canary after a failed promotion. The canary first gets the weight that its pods
 * can serve, then more pods, then the remaining traffic. After that, the rollout halts.
 */
const continueFallbackToCanary = (rollout: Rollout, now: Ms): Rollout => {
  if (rollout.stage.name === 'keep-capacity' && rollout.traffic.wanted.canary < ALL_TRAFFIC)
    return enterStageByName(rollout, 'keep-canary', now);
  if (rollout.stage.name === 'keep-canary' && needsMoreCanaryPods(rollout))
    return enterStageByName(rollout, 'keep-capacity', now);
  return enterTerminalPhase(rollout, 'halted', rollout.reason, now);
};

const buildCompletedReason = (rollout: Rollout): Reason => ({
  code: 'completed',
  text: `The new version serves ${formatAllTrafficPhrase(rollout)}`,
  metric: null,
});

/** Ends the job at the `until` gate and leaves the rollout paused. When it is resumed, it continues past the gate. */
const pauseAtUntilGate = (rollout: Rollout, until: string, now: Ms): Rollout =>
  endJobWithRolloutPaused(
    { ...rollout, untilReached: true },
    until,
    { code: 'paused', text: `Reached \`${until}\``, metric: null },
    now,
  );

/** Adds a warning if traffic bypassed the route, or if the updated stable could not be analysed. */
const withPromotionWarnings = (rollout: Rollout): Rollout => {
  const { stage, plan, undoes, warnings } = rollout;
  if (undoes) return rollout;
  if (hasStageFlag(stage, 'awaitsUpdatedStable')) {
    const bypassWarning = describeBypassTraffic(rollout);
    if (bypassWarning !== null && !warnings.includes(bypassWarning))
      return { ...rollout, warnings: [...warnings, bypassWarning] };
  }
  // Without a router, no traffic shifts back to stable, so no metric data is expected.
  if (!hasStageFlag(stage, 'isTrafficReturn') || !plan.abilities.allTraffic) return rollout;
  const missingData = describeMissingStableData(rollout);
  if (missingData === null) return rollout;
  const trafficText = hasStageFlag(stage, 'isFirstTrafficReturn') ? 'with part of the traffic' : 'with all traffic';
  return { ...rollout, warnings: [...warnings, `The updated stable was not analysed ${trafficText} (${missingData})`] };
};

const finishStep = (rollout: Rollout, now: Ms): Rollout => {
  // `promote` skips the remaining steps but not the analysis, and a step at weight 0 has no traffic to analyse.
  if (rollout.skipsSteps && !isZeroWeightStep(rollout)) return skipRemainingSteps(rollout, now);
  const isApproved = rollout.approval?.step === rollout.step && rollout.approval.by !== null;
  if (getCurrentPlannedStep(rollout).approval && !isApproved && !rollout.skipsSteps)
    return requestApproval(rollout, now);
  const until = findReachedUntilGate(rollout);
  if (until !== null) return pauseAtUntilGate(rollout, until, now);
  const passedRollout = updateStepRecord(rollout, now, 'passed');
  const nextStep = passedRollout.step + 1;
  if (nextStep >= passedRollout.plan.steps.length) return enterPhase(passedRollout, 'promoting', now);
  return enterPhase({ ...passedRollout, step: nextStep }, 'progressing', now);
};

// --- restore hints ------------------------------------------------------------

const getJsonPointerLastKey = (path: string): string =>
  (path.split('/').at(-1) ?? path).replaceAll('~1', '/').replaceAll('~0', '~');

/** Describes the autoscaler fields that the user must restore by hand if the rollout could not. */
const describePinnedAutoscaler = (autoscaler: PinnedAutoscaler): string => {
  const values = autoscaler.fields.map(({ path, was, held }) => {
    const originalValue = was === null ? 'absent' : JSON.stringify(was);
    return `${getJsonPointerLastKey(path)} set to ${JSON.stringify(held)} (${originalValue} before the rollout)`;
  });
  return `${formatObjectRef(autoscaler.ref)} may still have ${values.join(', and ')}`;
};

/** Describes the original replicas and images of the user's own canary Deployment. */
const describeOriginalCanaryDeployment = ({ namespace, canaryDeployment }: Target, pair: ExistingCanary): string => {
  const images = pair.images.map(({ container, image }) => `${container}=${image}`).join(', ');
  return `Before the rollout, Deployment ${namespace}/${canaryDeployment} had ${pair.replicas} replicas and ${images}`;
};

// The functions below implement the `read-stable` stage. Past the point of no return, the version that stable runs
// decides whether the promotion is finished or undone.

const decideFromStableVersion = (rollout: Rollout, now: Ms): Rollout => {
  const observation = findFreshObservation(rollout);
  if (observation === null || observation.progress === null) return rollout;
  if (isStableDeployedByUser(rollout)) return decideAfterDeployStep(rollout, observation, now);
  return decideAfterHalt(rollout, observation, now);
};

/**
 * True if the updated stable failed the analysis or runs a different build. It must then get no traffic again unless a
 * user requests that.
 */
const wasUpdatedStableRejected = ({ haltedBy }: Rollout): boolean =>
  haltedBy !== undefined && (haltedBy.metric !== null || haltedBy.code === 'image-moved');

/**
 * Decides how a halted promotion continues. `abort` undoes it. A newer release finishes it if stable is ready or was
 * only interrupted, and undoes it otherwise.
 */
const decideAfterHalt = (rollout: Rollout, observation: Observation, now: Ms): Rollout => {
  const { reason, haltedBy } = rollout;
  if (reason === null) return finishPromotion(rollout, now);
  const wasInterrupted = observation.stable?.isReleased === true && haltedBy?.code === 'cancelled';
  const canFinish = (observation.progress?.kind === 'done' || wasInterrupted) && !wasUpdatedStableRejected(rollout);
  if (reason.code === 'superseded' && canFinish) return finishPromotion(rollout, now);
  return undoPromotion(rollout, reason, now);
};

/**
 * Decides how a rollout continues after `until: promotion`. The user's deploy step or GitOps controller updates stable,
 * and the action never writes it. The commit may already be in Git, so a newer release waits for the sync. Only a
 * revert, `abort`, an expired `hold` or a halt ends that wait.
 */
const decideAfterDeployStep = (rollout: Rollout, observation: Observation, now: Ms): Rollout => {
  const { reason, haltedBy } = rollout;
  if (observation.progress?.kind === 'done' && (reason === null || !wasUpdatedStableRejected(rollout)))
    return finishPromotion(rollout, now);
  const { stable } = observation;
  const runsOtherVersion = stable !== null && stable.isReleased !== true;
  if (reason?.isRevert === true && runsOtherVersion) return undoPromotion(rollout, reason, now);
  const waitsForSync = reason?.code === 'superseded' && haltedBy === undefined;
  const stopReason = (waitsForSync ? null : reason) ?? checkHoldExpired(rollout, now);
  if (stopReason === null) return waitForDeployStep(rollout, now);
  // A version that was never analysed gets traffic only after the rollout has halted and a user has repeated the
  // request.
  if (runsOtherVersion && (isStableOnOldVersion(rollout.plan, stable) || haltedBy !== undefined))
    return undoPromotion(rollout, stopReason, now);
  if (stopReason.code === 'hold-expired' && stable?.isReleased === true && !rollout.checks)
    return waitForDeployStep(rollout, now);
  const text = runsOtherVersion
    ? 'Stable runs neither the old version nor the analysed one, so traffic is unchanged. To send all traffic to that version, run `command: abort`'
    : 'Stable cannot take the traffic, so traffic is unchanged. Deploy the old version or a fix to stable, then run `command: abort`';
  return enterTerminalPhase(
    rollout,
    'halted',
    { ...stopReason, code: 'stable-not-updated', text: `${stopReason.text}. ${text}` },
    now,
  );
};

const finishPromotion = (rollout: Rollout, now: Ms): Rollout =>
  enterStageByName({ ...rollout, paused: null, reason: null }, 'stable-ready', now);

const undoPromotion = (rollout: Rollout, reason: Reason, now: Ms): Rollout =>
  enterStageByName({ ...rollout, reason, paused: null, undoes: true }, 'revert-stable', now);

/**
 * Waits for the user's deploy step, which may still update stable. A sweep leaves the rollout paused, and any other job
 * waits for stable.
 */
const waitForDeployStep = (rollout: Rollout, now: Ms): Rollout => {
  if (rollout.checks && rollout.paused !== null) {
    const text = 'Waiting for the deploy step after `until: promotion` to update stable';
    return endJobWithRolloutPaused(rollout, rollout.paused.by, { code: 'paused', text, metric: null }, now);
  }
  return enterStageByName({ ...rollout, paused: null, reason: null }, 'await-stable', now);
};
