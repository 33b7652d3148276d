// Records events in the rollout's state, without making any decisions.

import type { SmokeOutcome } from '../../../base/model/checks.ts';
import { doesCanaryServeUsers } from '../../../base/model/matched-users.ts';
import type { Observation } from '../../../base/model/observation.ts';
import { type Effect, RETRY_NEVER, type Rollout, type Stage } from '../../../base/model/rollout.ts';
import type { RolloutEvent, WriteOutcome } from '../../../base/model/rollout-events.ts';
import { isSplitByRouter } from '../../../base/model/serving.ts';
import { getStageProperties, hasStageFlag } from '../../../base/model/stages.ts';
import { addWeightChange } from '../../../base/model/timeline.ts';
import { isWithdrawingCanary } from '../../../base/model/until-verdict.ts';
import { updateRollout, withWarnings } from '../../../base/model/update-rollout.ts';
import { ALL_TRAFFIC, type Ms } from '../../../base/util/units.ts';
import { listBypassMetrics, recordBypassTraffic } from './bypass-traffic.ts';
import { recordDrainCounters, shouldReadDrainCounters } from './drain-counters.ts';
import { recordLogsReading } from './logs.ts';
import { recordMetricSamples, recordPodRestarts } from './metrics.ts';
import { getFullCanarySize } from './phases/in-place.ts';
import { recordLoadRounds } from './phases/load.ts';
import { getCurrentStepReplicas } from './phases/progressing.ts';
import { describeLingeringPodsWarning, needsRollbackByServiceSelector } from './phases/rolling-back.ts';
import { describeWeightWait, findFreshObservation } from './phases/waits.ts';
import { recordCheckOutcome } from './phases/workflows.ts';
import { recordObservedPods, withPodPollDue } from './pods.ts';
import { recordScrapeTimes } from './scrapes.ts';
import { recordAutoscalerResize, withMinReplicasForLoad } from './sizing.ts';
import { findStageDefinition, markWriteSuperseded } from './stage.ts';
import { addGapToEndedStep } from './steps.ts';
import { recordAnalysedDigests } from './tag-drift.ts';
import { recordWholeReleaseProgress } from './whole-release.ts';

/** The delays between attempts of a rejected or failed write. */
const WRITE_RETRY_DELAYS_MS: readonly Ms[] = [200, 500, 1_000, 2_000, 5_000];

/** The delay before a failed save of the state is retried. */
export const SAVE_RETRY_MS: Ms = 1_000;

/** The delay before smoke tests that could not be sent are retried. */
const SMOKE_RETRY_MS: Ms = 1_000;

type EffectResultEvent = Extract<RolloutEvent, { effect: number }>;

/** Records an event in the rollout's state. The result of an effect that is not open any more is ignored. */
export const recordRolloutEvent = (rollout: Rollout, event: RolloutEvent): Rollout => {
  if (event.kind === 'cancel-requested') return event.rollbackSent ? recordRollbackSent(rollout, event.now) : rollout;
  if (event.kind === 'pods-lost') return forceImmediatePoll(withPodPollDue(rollout));
  if (!('effect' in event)) return rollout;
  const effect = rollout.effects.pending.find(({ id }) => id === event.effect);
  if (effect === undefined) return rollout;
  const withoutEffect = updateRollout(rollout, {
    effects: { pending: rollout.effects.pending.filter(({ id }) => id !== effect.id) },
  });
  return recordTrafficVerified(recordEffectResult(recordClusterAccess(withoutEffect, event), effect, event), event.now);
};

const recordClusterAccess = (rollout: Rollout, event: EffectResultEvent): Rollout => {
  const firstAt = rollout.record.credentialFailure?.firstAt;
  if ('credentialError' in event) {
    const credentialFailure = { firstAt: firstAt ?? event.now, lastAt: event.now, reason: event.credentialError };
    return updateRollout(rollout, { record: { credentialFailure } });
  }
  if (firstAt === undefined || (event.kind !== 'observed' && event.kind !== 'saved')) return rollout;
  const { credentialFailure: _ended, ...record } = rollout.record;
  return { ...rollout, record };
};

const recordEffectResult = (rollout: Rollout, effect: Effect, event: EffectResultEvent): Rollout => {
  switch (event.kind) {
    case 'observed':
      return recordClusterPoll(rollout, event.observation, event.now);
    case 'observe-failed':
      return updateRollout(rollout, {
        effects: { polledAt: event.now },
        stage: { ...rollout.stage, problem: event.reason, problemCode: event.code },
      });
    case 'written':
      if (effect.kind === 'resize') return recordAutoscalerResize(rollout, effect.replicas, event.outcome, event.now);
      return effect.kind === 'write' ? recordWriteOutcome(rollout, effect, event.outcome, event.now) : rollout;
    case 'acknowledged':
      if (effect.kind !== 'acknowledge' || !event.done) return rollout;
      return markCommandAcknowledged(rollout, effect.command.annotationValue);
    case 'saved':
      return updateRollout(rollout, {
        effects: { savedRevision: Math.max(rollout.effects.savedRevision, event.revision), savedAt: event.now },
      });
    case 'save-failed':
      return effect.kind === 'save' ? recordFailedSave(rollout, effect.revision, event) : rollout;
    case 'sampled':
      if (listBypassMetrics(rollout).length > 0) return recordBypassTraffic(rollout, event.samples, event.now);
      if (effect.kind !== 'query') return rollout;
      if (effect.readsScrapeTimes === true) return recordScrapeTimes(rollout, effect.metrics, event.samples, event.now);
      if (shouldReadDrainCounters(rollout))
        return recordDrainCounters(rollout, effect.metrics, event.samples, event.now);
      return addGapToEndedStep(
        recordMetricSamples(rollout, effect.metrics, event.samples, event.now, effect.since),
        rollout.analysis.metrics,
      );
    case 'logs-read':
      return recordLogsReading(rollout, event.reading, event.now);
    case 'new-log-errors-read':
      return updateRollout(rollout, { analysis: { newLogErrors: { readAt: event.now, counts: event.counts } } });
    case 'smoked':
      return recordSmokeTestOutcome(rollout, event.outcome, event.now);
    case 'loaded':
      return recordLoadRounds(rollout, event.rounds);
    case 'workflow-seen':
      return effect.kind === 'workflow' ? recordCheckOutcome(rollout, effect, event.outcome, event.now) : rollout;
    case 'woke':
      return rollout;
  }
};

const recordFailedSave = (
  rollout: Rollout,
  revision: number,
  { now, reason, code, isPermanent }: Extract<RolloutEvent, { kind: 'save-failed' }>,
): Rollout => {
  const { stage, effects } = rollout;
  // A rollout that has changed since may be smaller, as after the start of its rollback.
  let retryAt = isPermanent && revision === effects.revision ? RETRY_NEVER : now + SAVE_RETRY_MS;
  // A failed save must not delay the rollback's write.
  if (hasStageFlag(stage, 'rollsBackTraffic')) retryAt = stage.retryAt;
  return updateRollout(rollout, {
    effects: { savedAt: now },
    stage: { ...stage, problem: `could not save the rollout state: ${reason}`, problemCode: code ?? null, retryAt },
  });
};

const recordSmokeTestOutcome = (rollout: Rollout, outcome: SmokeOutcome, now: Ms): Rollout => {
  const { stage } = rollout;
  if (outcome.kind !== 'unasked')
    return updateRollout(rollout, {
      checks: { smokeTestResult: { at: now, why: outcome.kind === 'failed' ? outcome.why : null } },
    });
  const { why, code } = outcome;
  return { ...rollout, stage: { ...stage, problem: why, problemCode: code, retryAt: now + SMOKE_RETRY_MS } };
};

/**
 * Makes the next poll happen at once if the canary has users. A poll in flight is dropped, because it may have started
 * before the canary's pods changed.
 */
const forceImmediatePoll = (rollout: Rollout): Rollout => {
  if (!doesCanaryServeUsers(rollout, rollout.traffic.desired)) return rollout;
  return updateRollout(rollout, {
    effects: { polledAt: 0, pending: rollout.effects.pending.filter(({ kind }) => kind !== 'observe') },
  });
};

/** Another client may give the canary a weight before the first step does, and its users belong in the report too. */
const recordForeignFirstTraffic = (rollout: Rollout, { observedTraffic, polledAt }: Observation): Rollout => {
  if (rollout.traffic.firstTrafficAt !== null || !isSplitByRouter(rollout) || !observedTraffic?.canary) return rollout;
  const uncountedSince = { canary: rollout.stage.since, stable: rollout.stage.since };
  const metrics = rollout.analysis.metrics.map((metric) =>
    metric.streams.length === 0 ? metric : { ...metric, uncountedSince },
  );
  return updateRollout(rollout, { traffic: { firstTrafficAt: polledAt }, analysis: { metrics } });
};

const recordClusterPoll = (rollout: Rollout, observation: Observation, now: Ms): Rollout => {
  let current: Rollout = updateRollout(recordObservedPods(recordAnalysedDigests(rollout, observation), observation), {
    stage: { ...rollout.stage, wasPolled: true },
    effects: { polledAt: now },
    analysis: { metrics: recordPodRestarts(rollout.analysis.metrics, observation) },
  });
  current = withMinReplicasForLoad(current, now);
  current = recordForeignFirstTraffic(current, observation);
  current = clearPollError(current);
  current = repeatWriteIfUndone(current, now);
  return withLingeringPodsWarning(current);
};

const withLingeringPodsWarning = (rollout: Rollout): Rollout => {
  const text = describeLingeringPodsWarning(rollout);
  if (text === null || rollout.record.warnings.includes(text)) return rollout;
  return withWarnings(rollout, text);
};

const markCommandAcknowledged = (rollout: Rollout, raw: string): Rollout =>
  updateRollout(rollout, {
    control: {
      commands: rollout.control.commands.map((command) =>
        command.annotationValue === raw ? { ...command, isAcknowledged: true } : command,
      ),
    },
  });

type WriteEffect = Extract<Effect, { kind: 'write' }>;

const recordWriteOutcome = (rollout: Rollout, effect: WriteEffect, outcome: WriteOutcome, now: Ms): Rollout => {
  // This write was still in flight when its stage ended. If a rollback has started since, the rollback patch is sent
  // again whatever the write's result, because the write may have overwritten it.
  if (effect.isSuperseded) return repeatRollbackWrite(rollout, now);
  if (outcome.kind === 'done' && outcome.advanced !== undefined)
    return recordWholeReleaseProgress(rollout, outcome.advanced, outcome.notes, now);
  const { stage } = rollout;
  if (outcome.kind === 'done') {
    const write = { kind: 'done', at: now } as const;
    const updatedStage: Stage = { ...stage, write, wasPolled: false, problem: null, problemCode: null };
    // A poll that is in flight started before this write, so it is dropped.
    const pending = rollout.effects.pending.filter(({ kind }) => kind !== 'observe');
    const updatedRollout = updateRollout(rollout, {
      stage: updatedStage,
      effects: { pending },
      record: { warnings: [...rollout.record.warnings, ...outcome.notes] },
    });
    if (effect.lane === 'forward') return updatedRollout;
    return { ...updatedRollout, traffic: { ...updatedRollout.traffic, rollbackDoneAt: now } };
  }
  const refusals = effect.intent.kind === 'rollback' && outcome.kind === 'refused' ? 1 : 0;
  // If the last check before the promotion finds that stable cannot be updated, stable has not been changed yet, and
  // the rollout can still roll back.
  const wasCommitAborted = effect.intent.kind === 'commit' && outcome.code === 'stable-changed';
  return updateRollout(rollout, {
    promotion: { committedAt: wasCommitAborted ? null : rollout.promotion.committedAt },
    stage: {
      ...stage,
      problem: outcome.reason,
      problemCode: outcome.code,
      writeRetries: stage.writeRetries + 1,
      retryAt: isPermanentRejection(rollout, outcome) ? RETRY_NEVER : now + getWriteRetryDelayMs(stage),
    },
    traffic: { rollbackRejections: rollout.traffic.rollbackRejections + refusals },
  });
};

/**
 * True if a rejected write must not be retried. A rollback gives up at once only if the lock is lost, because any other
 * rejection may be temporary.
 */
const isPermanentRejection = ({ phase }: Rollout, outcome: Exclude<WriteOutcome, { kind: 'done' }>): boolean =>
  outcome.kind === 'refused' && outcome.final && (!isWithdrawingCanary({ phase }) || outcome.code === 'lock-lost');

const getWriteRetryDelayMs = ({ writeRetries }: Stage): Ms =>
  WRITE_RETRY_DELAYS_MS[Math.min(writeRetries, WRITE_RETRY_DELAYS_MS.length - 1)] ?? 0;

/**
 * Schedules the rollback patch again. A rollback patch that is already in flight is not enough, because it may have
 * been applied before the write that it must undo.
 */
const repeatRollbackWrite = (rollout: Rollout, now: Ms): Rollout => {
  if (!hasStageFlag(rollout.stage, 'rollsBackTraffic')) return rollout;
  return updateRollout(rollout, {
    stage: { ...rollout.stage, write: { kind: 'none' }, verifiedAt: null, retryAt: now },
    effects: { pending: rollout.effects.pending.map(markWriteSuperseded) },
  });
};

/** Clears a read error after a successful poll. The error of a write that is still pending stays. */
const clearPollError = (rollout: Rollout): Rollout => {
  const { stage } = rollout;
  const isWritePending = stage.write.kind === 'none' && findStageDefinition(rollout)?.intent(rollout) !== null;
  return isWritePending ? rollout : { ...rollout, stage: { ...stage, problem: null, problemCode: null } };
};

/**
 * Repeats the stage's write if a later poll shows that it is not in effect. A late write or another client may have
 * undone the traffic shift or the restored route. The canary may also need more pods because stable was scaled up.
 *
 * A rollback that points the canary Service at stable is not repeated, because it never changes the weights.
 */
const repeatWriteIfUndone = (rollout: Rollout, now: Ms): Rollout => {
  const { stage } = rollout;
  const observation = findFreshObservation(rollout);
  if (stage.write.kind === 'none' || observation === null || needsRollbackByServiceSelector(rollout)) return rollout;
  const isHealthy = hasStageFlag(stage, 'rollsBackTraffic') || (observation.canary?.ready ?? 0) > 0;
  const isUndone = hasStageFlag(stage, 'resendsRevertedSplit') && !observation.hasDesiredTraffic && isHealthy;
  const isRouteUnrestored = stage.name === 'restore-route' && !observation.isRouteRestored;
  const isCanaryUndersized = (observation.canary?.replicas ?? 0) < getStageCanaryReplicas(rollout);
  if (!isUndone && !isRouteUnrestored && !isCanaryUndersized) return rollout;
  const retryStage: Stage = {
    ...stage,
    write: { kind: 'none' },
    verifiedAt: null,
    writeRetries: stage.writeRetries + 1,
    retryAt: now + getWriteRetryDelayMs(stage),
  };
  return { ...rollout, stage: retryStage };
};

const getStageCanaryReplicas = (rollout: Rollout): number => {
  const { scalesCanaryFor } = getStageProperties(rollout.stage);
  if (scalesCanaryFor === 'all-traffic') return getFullCanarySize(rollout);
  return scalesCanaryFor === 'step' ? getCurrentStepReplicas(rollout) : 0;
};

const recordRollbackSent = (rollout: Rollout, now: Ms): Rollout => ({
  ...rollout,
  traffic: { ...rollout.traffic, rollbackSentAt: rollout.traffic.rollbackSentAt ?? now },
});

/** Marks the desired traffic split as verified, the first time that it is confirmed. */
const recordTrafficVerified = (rollout: Rollout, now: Ms): Rollout => {
  const definition = findStageDefinition(rollout);
  const shiftsTraffic = definition !== null && definition.desiredTraffic(rollout) !== null;
  if (!shiftsTraffic || rollout.stage.verifiedAt !== null || describeWeightWait(rollout, now) !== null) return rollout;
  const verification = rollout.observation?.verification;
  const verificationLevel = verification?.kind === 'reached' ? verification.level : rollout.traffic.verificationLevel;
  // With `route: replicas`, traffic is back on stable when the canary's pods are gone, not when the write was accepted.
  const isRollbackDone = hasStageFlag(rollout.stage, 'rollsBackTraffic') && !isSplitByRouter(rollout);
  const rollbackDoneAt = isRollbackDone ? now : rollout.traffic.rollbackDoneAt;
  const { desired } = rollout.traffic;
  const newVersionWeight = hasStageFlag(rollout.stage, 'isControl') ? 0 : desired.canary;
  return updateRollout(rollout, {
    stage: { ...rollout.stage, verifiedAt: now },
    traffic: { verified: desired, verificationLevel, rollbackDoneAt },
    analysis: markWeightRestored(rollout, now),
    promotion: desired.canary === ALL_TRAFFIC ? { hadAllTraffic: true } : {},
    record: { weightChanges: addWeightChange(rollout.record.weightChanges, newVersionWeight, now) },
  });
};

const markWeightRestored = (rollout: Rollout, now: Ms): Partial<Rollout['analysis']> => {
  const { rechecks, disruptions } = rollout.analysis;
  if (!doesCanaryServeUsers(rollout, rollout.traffic.desired) || hasStageFlag(rollout.stage, 'isControl')) return {};
  const restore = <Period extends { readonly restoredAt: Ms | null }>(period: Period): Period => ({
    ...period,
    restoredAt: period.restoredAt ?? now,
  });
  return {
    ...(rechecks && { rechecks: rechecks.map(restore) }),
    ...(disruptions && { disruptions: disruptions.map(restore) }),
  };
};
