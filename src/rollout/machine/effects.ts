import { isBaselineStep, usesStableBaseline } from '../../analysis/baseline.ts';
import { computeMinStepDuration, getMinRateWindowMs } from '../../analysis/query-windows.ts';
import { hasCanaryUsers } from '../../model/cohort.ts';
import { type Effect, type MetricState, RETRY_NEVER, type Rollout, type WriteIntent } from '../../model/rollout.ts';
import type { MetricSpec } from '../../model/spec.ts';
import { getStageFlags, hasStageFlag } from '../../model/stage-flags.ts';
import type { Ms } from '../../util/units.ts';
import { getBypassQueryDueTime, getBypassQueryRangeStart, listBypassMetrics } from './bypass-traffic.ts';
import { getDrainDeadline } from './drain.ts';
import { getDrainQueryDueTime, getDrainQueryRangeStart, shouldReadDrainCounters } from './drain-counters.ts';
import { computeCanaryLoadShare, shouldSendLoad } from './phases/load.ts';
import { getCurrentPlannedStep } from './phases/progressing.ts';
import { findSmokeTestResult } from './phases/smoke.ts';
import { findFreshObservation, isRouteChangeSettling, isTrafficSplitByRouter } from './phases/stage-definition.ts';
import { listCheckWakeUpTimes, listDueCheckRequests, withDueChecksRequested } from './phases/workflows.ts';
import { isPodPollDue, needsFinalPodPoll } from './pods.ts';
import { SAVE_RETRY_MS } from './record.ts';
import {
  getMeasurementDueTime,
  getScrapeTimeQueryDueTime,
  getScrapeTimeQueryRangeStart,
  needsCurrentWeightOnlyWindow,
} from './scrapes.ts';
import { getAutoscalerResizeDueTime, getReplicasForFullLoad } from './sizing.ts';
import { findStageDefinition, isTerminalPhase } from './stage.ts';
import { getEarliestAnalysisTime, isStepClockStopped, lacksEndOfStepSample } from './step-gate.ts';

// Decides which effects a rollout needs at the moment: writes, polls, metric queries, saves and timers.

/** The state, including the request counts, is saved at least this often. */
const SAVE_INTERVAL_MS: Ms = 10_000;

type NewEffect<Kind extends Effect['kind']> = Omit<Extract<Effect, { kind: Kind }>, 'id' | 'since'>;

/**
 * Opens the effects that are due. At most one forward write, rollback write, poll, query, save and timer is open at a
 * time.
 */
export const withDueEffects = (rollout: Rollout, now: Ms): Rollout => {
  if (isTerminalPhase(rollout.phase)) return { ...rollout, open: [] };
  const schedulers = [
    scheduleStateSave,
    scheduleStageWrite,
    scheduleAutoscalerResize,
    scheduleCommandAcknowledgement,
    scheduleClusterPoll,
    scheduleSmokeTests,
    scheduleLoadRound,
    scheduleWorkflowChecks,
    scheduleMetricsQuery,
    scheduleWakeUpTimer,
  ];
  return schedulers.reduce((current, schedule) => schedule(current, now), rollout);
};

const addEffect = (
  rollout: Rollout,
  effect: { [Kind in Effect['kind']]: NewEffect<Kind> }[Effect['kind']],
  now: Ms,
): Rollout => ({
  ...rollout,
  open: [...rollout.open, { ...effect, id: rollout.nextEffect, since: now } as Effect],
  nextEffect: rollout.nextEffect + 1,
});

const hasOpenEffect = (rollout: Rollout, kind: Effect['kind']): boolean =>
  rollout.open.some((effect) => effect.kind === kind);

/**
 * Returns when the state must next be saved. A failed save shares the stage's retry time with the writes. While a
 * rollback returns traffic, the save has its own retry delay, so that it never delays the rollback.
 */
const getStateSaveDueTime = ({ stage, revision, savedRevision, savedAt }: Rollout): Ms => {
  const retryAt = hasStageFlag(stage, 'rollsBackTraffic')
    ? savedAt + SAVE_RETRY_MS
    : stage.retryAt === RETRY_NEVER
      ? 0
      : stage.retryAt;
  return Math.max(retryAt, savedRevision < revision ? 0 : savedAt + SAVE_INTERVAL_MS);
};

const scheduleStateSave = (rollout: Rollout, now: Ms): Rollout => {
  if (now < getStateSaveDueTime(rollout) || hasOpenEffect(rollout, 'save')) return rollout;
  return addEffect(rollout, { kind: 'save', revision: rollout.revision }, now);
};

export const isRollbackWrite = (intent: WriteIntent): boolean =>
  intent.kind === 'way-back' || intent.kind === 'last-resort';

const scheduleStageWrite = (rollout: Rollout, now: Ms): Rollout => {
  const intent = findStageDefinition(rollout)?.intent(rollout) ?? null;
  const { stage, open } = rollout;
  if (intent === null || stage.write.kind === 'done' || now < stage.retryAt) return rollout;
  const lane = isRollbackWrite(intent) ? 'way-back' : 'forward';
  if (open.some((effect) => effect.kind === 'write' && (effect.lane === lane || !effect.superseded))) return rollout;
  // The autoscaler's original `minReplicas` is restored only when no write that raises it can land afterwards.
  if (hasStageFlag(stage, 'awaitsAutoscalerResize') && hasOpenEffect(rollout, 'resize')) return rollout;
  // A forward write waits until the state is saved. A rollback never does.
  if (lane === 'forward' && rollout.savedRevision < rollout.revision) return rollout;
  return addEffect(recordWriteSent(rollout, intent, now), { kind: 'write', intent, lane, superseded: false }, now);
};

const scheduleAutoscalerResize = (rollout: Rollout, now: Ms): Rollout =>
  now < getAutoscalerResizeDueTime(rollout) || hasOpenEffect(rollout, 'resize')
    ? rollout
    : addEffect(rollout, { kind: 'resize', replicas: getReplicasForFullLoad(rollout.plan) }, now);

/**
 * Records the timestamps that hold as soon as a write is sent, because the write may take effect whatever its response
 * is.
 */
const recordWriteSent = (rollout: Rollout, intent: WriteIntent, now: Ms): Rollout => {
  const { traffic } = rollout;
  if (intent.kind === 'commit') return { ...rollout, committedAt: rollout.committedAt ?? now };
  if (intent.kind === 'traffic' && hasCanaryUsers(rollout, intent.want))
    return { ...rollout, traffic: { ...traffic, firstAt: traffic.firstAt ?? now } };
  if (isRollbackWrite(intent))
    return { ...rollout, traffic: { ...traffic, wayBackSentAt: traffic.wayBackSentAt ?? now } };
  return rollout;
};

/**
 * Schedules the removal of a command's annotation once the saved state records the command. No later run can then apply
 * it twice.
 */
const scheduleCommandAcknowledgement = (rollout: Rollout, now: Ms): Rollout => {
  const command = rollout.asked.find(({ acknowledged }) => !acknowledged);
  if (command === undefined || rollout.savedRevision < rollout.revision || hasOpenEffect(rollout, 'acknowledge'))
    return rollout;
  const { name, rolloutId, by, id, raw } = command;
  return addEffect(rollout, { kind: 'acknowledge', command: { name, rolloutId, by, id, raw } }, now);
};

const scheduleClusterPoll = (rollout: Rollout, now: Ms): Rollout => {
  if (hasOpenEffect(rollout, 'observe') || !needsClusterPoll(rollout) || now < getPollDueTime(rollout, now))
    return rollout;
  const depth = selectPollDepth(rollout, now);
  return addEffect(
    rollout,
    {
      kind: 'observe',
      want: rollout.traffic.wanted,
      stage: findStageDefinition(rollout)?.watchedStage(rollout) ?? null,
      depth,
    },
    now,
  );
};

const scheduleSmokeTests = (rollout: Rollout, now: Ms): Rollout =>
  rollout.stage.name !== 'smoke' ||
  findSmokeTestResult(rollout) !== null ||
  now < rollout.stage.retryAt ||
  hasOpenEffect(rollout, 'smoke')
    ? rollout
    : addEffect(rollout, { kind: 'smoke' }, now);

const scheduleLoadRound = (rollout: Rollout, now: Ms): Rollout => {
  if (shouldSendLoad(rollout))
    return hasOpenEffect(rollout, 'load')
      ? rollout
      : addEffect(rollout, { kind: 'load', share: computeCanaryLoadShare(rollout) }, now);
  return hasOpenEffect(rollout, 'load')
    ? { ...rollout, open: rollout.open.filter(({ kind }) => kind !== 'load') }
    : rollout;
};

const scheduleWorkflowChecks = (rollout: Rollout, now: Ms): Rollout => {
  const updatedRollout = withDueChecksRequested(rollout, now);
  return listDueCheckRequests(updatedRollout, now).reduce(
    (current, request) => addEffect(current, request, now),
    updatedRollout,
  );
};

// --- queries ----------------------------------------------------------------

const getMetricDueTime = (rollout: Rollout, spec: MetricSpec, state: MetricState): Ms => {
  if (spec.kind !== 'measured')
    return lacksEndOfStepSample(rollout, state) ? Math.min(state.nextAt, rollout.stage.countedUntil) : state.nextAt;
  if (shouldReadDrainCounters(rollout)) return Math.max(state.nextAt, getDrainQueryDueTime(rollout));
  const { verifiedAt } = rollout.stage;
  if (verifiedAt === null || !hasStageFlag(rollout.stage, 'hasConstantWeight')) return Number.POSITIVE_INFINITY;
  return Math.max(state.nextAt, getMeasurementDueTime(rollout, spec, state, verifiedAt));
};

/** Returns, for each `query` metric, when to check which pods the provider has scraped at the new weight. */
const listScrapeTimeQueryDueTimes = (rollout: Rollout): readonly (readonly [name: string, due: Ms])[] => {
  const { verifiedAt } = rollout.stage;
  if (
    verifiedAt === null ||
    !hasStageFlag(rollout.stage, 'hasConstantWeight') ||
    rollout.observation === null ||
    isBaselineStep(rollout)
  )
    return [];
  return rollout.plan.metrics.flatMap((spec) => {
    const state = rollout.metrics.find((metric) => metric.name === spec.name);
    const isMeasured = spec.kind === 'measured' && state !== undefined && listBypassMetrics(rollout).length === 0;
    return isMeasured ? [[spec.name, getScrapeTimeQueryDueTime(rollout, spec, state, verifiedAt)] as const] : [];
  });
};

const listMetricDueTimes = (rollout: Rollout): readonly (readonly [name: string, due: Ms])[] => {
  // Queries need a poll that lists the pods. Right after a takeover, there has been none.
  const hasHadRequests = rollout.traffic.firstAt !== null || rollout.traffic.wanted.mirror > 0;
  const canQuery = (hasHadRequests || isBaselineStep(rollout)) && rollout.observation !== null;
  const bypassMetrics = listBypassMetrics(rollout);
  if (!canQuery || (bypassMetrics.length === 0 && getStageFlags(rollout.stage).metrics === 'off')) return [];
  return rollout.plan.metrics.flatMap((spec) => {
    if (bypassMetrics.length > 0 && !bypassMetrics.includes(spec.name)) return [];
    const state = rollout.metrics.find(({ name }) => name === spec.name);
    if (state === undefined || (isBaselineStep(rollout) && !usesStableBaseline(rollout, spec))) return [];
    const due =
      bypassMetrics.length > 0
        ? Math.max(state.nextAt, getBypassQueryDueTime(rollout))
        : getMetricDueTime(rollout, spec, state);
    return [[spec.name, due] as const];
  });
};

const scheduleScrapeTimeQuery = (rollout: Rollout, now: Ms): Rollout => {
  const metrics = listScrapeTimeQueryDueTimes(rollout).flatMap(([name, due]) => (due <= now ? [name] : []));
  const { minWindowMs } = rollout.plan.timings;
  return metrics.length === 0
    ? rollout
    : addEffect(
        rollout,
        {
          kind: 'query',
          metrics,
          windowMs: minWindowMs,
          from: getScrapeTimeQueryRangeStart(rollout, now),
          points: true,
        },
        now,
      );
};

const scheduleMetricsQuery = (rollout: Rollout, now: Ms): Rollout => {
  const metrics = listMetricDueTimes(rollout).flatMap(([name, due]) => (due <= now ? [name] : []));
  if (hasOpenEffect(rollout, 'query')) return rollout;
  const { minWindowMs } = rollout.plan.timings;
  if (metrics.length === 0) return scheduleScrapeTimeQuery(rollout, now);
  if (listBypassMetrics(rollout).length > 0)
    return addEffect(
      rollout,
      { kind: 'query', metrics, windowMs: minWindowMs, from: getBypassQueryRangeStart(rollout, now) },
      now,
    );
  if (shouldReadDrainCounters(rollout))
    return addEffect(
      rollout,
      { kind: 'query', metrics, windowMs: minWindowMs, from: getDrainQueryRangeStart(rollout) },
      now,
    );
  const interval = rollout.step >= 0 ? getCurrentPlannedStep(rollout).intervalMs : minWindowMs;
  const weightAgeMs = now - (rollout.stage.verifiedAt ?? now);
  const shortestWindowMs = rollout.plan.metrics.some(
    (spec) => metrics.includes(spec.name) && needsCurrentWeightOnlyWindow(rollout, spec),
  )
    ? 0
    : getMinRateWindowMs(rollout.plan);
  const windowMs = Math.min(Math.max(weightAgeMs, shortestWindowMs), Math.max(interval, minWindowMs));
  const sampleTimes = rollout.metrics
    .filter(({ name }) => metrics.includes(name))
    .map(({ sampledAt }) => sampledAt ?? rollout.stage.since);
  return addEffect(rollout, { kind: 'query', metrics, windowMs, from: Math.min(...sampleTimes) - minWindowMs }, now);
};

// --- the timer --------------------------------------------------------------

/**
 * Lists every time at which a deadline or an interval expires, so that the state machine must run again without any
 * other event.
 */
const listWakeUpTimes = (rollout: Rollout, now: Ms): readonly Ms[] => {
  const { stage, plan } = rollout;
  const { timings } = plan;
  const noDataDeadlines = rollout.metrics.flatMap(({ noDataSince }) =>
    noDataSince === null ? [] : [noDataSince + timings.noDataMs, noDataSince + timings.minWindowMs],
  );
  return [
    rollout.startedAt + rollout.leftMs + timings.timeoutMs,
    rollout.paused === null ? Number.POSITIVE_INFINITY : rollout.paused.since + plan.conduct.holdMs,
    rollout.approval === null ? Number.POSITIVE_INFINITY : rollout.approval.since + plan.conduct.approval.timeoutMs,
    stage.since + (findStageDefinition(rollout)?.deadlineMs(plan) ?? 0),
    (stage.write.kind === 'done' ? stage.write.at : stage.since) +
      (findStageDefinition(rollout)?.deadlineMs(plan) ?? 0),
    stage.retryAt,
    getAutoscalerResizeDueTime(rollout),
    ...listCheckWakeUpTimes(rollout),
    hasOpenEffect(rollout, 'save') ? Number.POSITIVE_INFINITY : getStateSaveDueTime(rollout),
    needsClusterPoll(rollout) && !hasOpenEffect(rollout, 'observe')
      ? getPollDueTime(rollout, now)
      : Number.POSITIVE_INFINITY,
    ...(hasOpenEffect(rollout, 'query')
      ? []
      : [...listMetricDueTimes(rollout), ...listScrapeTimeQueryDueTimes(rollout)].map(([, due]) => due)),
    ...(hasStageFlag(stage, 'holdsStep')
      ? [
          // A paused step, or one without metric data, needs no timer for its end, because its clock is stopped.
          isStepClockStopped(rollout)
            ? Number.POSITIVE_INFINITY
            : now + getCurrentPlannedStep(rollout).intervalMs - stage.heldMs,
          getEarliestAnalysisTime(rollout) + timings.noDataMs,
        ]
      : []),
    ...noDataDeadlines,
    stage.since + timings.settleMs,
    stage.since + timings.standMs,
    ...(rollout.checks ? [now + timings.minWindowMs] : []),
    (stage.write.kind === 'done' ? stage.write.at : stage.since) + timings.settleMs,
    getDrainDeadline(rollout),
    (stage.verifiedAt ?? stage.since) + timings.returnMs,
    (stage.verifiedAt ?? stage.since) + computeMinStepDuration(plan, 'return'),
  ];
};

const scheduleWakeUpTimer = (rollout: Rollout, now: Ms): Rollout => {
  const at = Math.min(...listWakeUpTimes(rollout, now).filter((instant) => instant > now));
  if (!Number.isFinite(at)) return rollout;
  const isSet = rollout.open.some((effect) => effect.kind === 'wake' && effect.at === at);
  const keptEffects = rollout.open.filter((effect) => effect.kind !== 'wake' || effect.at === at);
  return isSet
    ? { ...rollout, open: keptEffects }
    : addEffect({ ...rollout, open: keptEffects }, { kind: 'wake', at }, now);
};

// The functions below decide when the cluster is polled, and how much of it is read.

const needsClusterPoll = (rollout: Rollout): boolean => {
  const hasWrite = findStageDefinition(rollout)?.intent(rollout) !== null;
  return !hasWrite || rollout.stage.write.kind === 'done' || hasStageFlag(rollout.stage, 'holdsStep');
};

/**
 * Returns the time between two polls of the cluster. Polls are frequent at the start of a stage and then back off.
 * During a step, they are as frequent as the API request budget allows.
 */
const getPollIntervalMs = (rollout: Rollout, now: Ms): Ms => {
  const { stage } = rollout;
  if (needsFullPollForBackend(rollout)) return 200;
  if (hasSuspectedCounterReset(rollout)) return 1_000;
  if (stage.name === 'settle' || isRouteChangeSettling(rollout, now)) return getSettlingPollIntervalMs(rollout);
  if (hasStageFlag(stage, 'pollsSlowly') || (stage.name === 'drain' && isTrafficSplitByRouter(rollout)))
    return rollout.plan.timings.observeMs;
  const age = now - stage.since;
  if (age < 30_000 && hasStageFlag(stage, 'isTrafficReturn') && stage.verifiedAt !== null) return 500;
  if (age < 1_000 && hasStageFlag(stage, 'pollsQuicklyAtStart')) return 100;
  return age < 5_000 ? 200 : age < 30_000 ? 500 : age < 60_000 ? 2_000 : 5_000;
};

/**
 * Returns the poll interval while a route change settles, which takes minutes on some routers. No poll can shorten this
 * wait. One poll comes early, because a controller that reverts the change usually does so soon. Another falls in the
 * last second, so that the next stage starts from fresh data.
 */
const getSettlingPollIntervalMs = ({ stage, lookedAt, plan: { timings } }: Rollout): Ms => {
  const from = stage.write.kind === 'done' ? stage.write.at : stage.since;
  const leftMs = from + (stage.name === 'settle' ? timings.standMs : timings.settleMs) - lookedAt;
  return lookedAt - from < 1_000 ? 1_000 : Math.max(1_000, Math.min(timings.observeMs, leftMs - 900));
};

/**
 * True if the router reports a problem with a backend, and the last light poll cannot show which Service is affected.
 */
const needsFullPollForBackend = ({ stage, observation }: Rollout): boolean =>
  hasStageFlag(stage, 'holdsStep') &&
  observation?.verification?.kind === 'pending' &&
  observation.verification.taken === true &&
  observation.canary?.endpoints === null;

/** True if a counter decreased, and a poll must check whether its pod restarted. */
const hasSuspectedCounterReset = ({ metrics }: Rollout): boolean => metrics.some(({ doubts }) => doubts.length > 0);

const getPollDueTime = (rollout: Rollout, now: Ms): Ms => {
  const changedAt = rollout.stage.write.kind === 'done' ? rollout.stage.write.at : rollout.stage.since;
  const isChangeExpected = !hasStageFlag(rollout.stage, 'holdsStep') || rollout.stage.write.kind === 'done';
  const isFirstPollAfterChange =
    findFreshObservation(rollout) === null && rollout.lookedAt <= changedAt && isChangeExpected;
  const settledAt = rollout.stage.since + rollout.plan.timings.standMs;
  // The `settle` stage ends with the first poll after its wait, so that poll is sent at once.
  const isFinalSettlePoll = rollout.stage.name === 'settle' && now >= settledAt && rollout.lookedAt <= settledAt;
  return isFirstPollAfterChange || isFinalSettlePoll || needsFinalPodPoll(rollout)
    ? now
    : rollout.lookedAt + getPollIntervalMs(rollout, now);
};

const selectPollDepth = (rollout: Rollout, now: Ms): Extract<Effect, { kind: 'observe' }>['depth'] => {
  const { stage } = rollout;
  const needsPods =
    hasSuspectedCounterReset(rollout) ||
    isPodPollDue(rollout, now) ||
    hasStageFlag(stage, 'readsPods') ||
    (hasStageFlag(stage, 'readsPodsIfSplitByPods') && rollout.plan.abilities.unit === 'pods');
  return needsPods ? 'pods' : hasStageFlag(stage, 'holdsStep') && !needsFullPollForBackend(rollout) ? 'light' : 'full';
};
