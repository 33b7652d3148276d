import { isBaselineStep, usesStableBaseline } from '../../analysis/baseline.ts';
import { computeMinStepDuration, getMinRateWindowMs } from '../../analysis/query-windows.ts';
import { hasCanaryUsers } from '../../model/cohort.ts';
import { type Effect, type MetricState, RETRY_NEVER, type Rollout, type WriteIntent } from '../../model/rollout.ts';
import type { SampleRequest } from '../../model/sample.ts';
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
import { findStageDefinition, getStageChangeTime, isTerminalPhase } from './stage.ts';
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
  let current = rollout;
  for (const schedule of schedulers) current = schedule(current, now);
  return current;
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
  const dueAt = savedRevision < revision ? 0 : savedAt + SAVE_INTERVAL_MS;
  if (hasStageFlag(stage, 'rollsBackTraffic')) return Math.max(dueAt, savedAt + SAVE_RETRY_MS);
  return stage.retryAt === RETRY_NEVER ? dueAt : Math.max(dueAt, stage.retryAt);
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

const scheduleAutoscalerResize = (rollout: Rollout, now: Ms): Rollout => {
  if (now < getAutoscalerResizeDueTime(rollout) || hasOpenEffect(rollout, 'resize')) return rollout;
  return addEffect(rollout, { kind: 'resize', replicas: getReplicasForFullLoad(rollout.plan) }, now);
};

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
  const stage = findStageDefinition(rollout)?.watchedStage(rollout) ?? null;
  return addEffect(rollout, { kind: 'observe', want: rollout.traffic.wanted, stage, depth }, now);
};

const scheduleSmokeTests = (rollout: Rollout, now: Ms): Rollout => {
  if (rollout.stage.name !== 'smoke' || findSmokeTestResult(rollout) !== null) return rollout;
  if (now < rollout.stage.retryAt || hasOpenEffect(rollout, 'smoke')) return rollout;
  return addEffect(rollout, { kind: 'smoke' }, now);
};

/** Opens the next round of generated requests, or drops the open one if no more requests must be sent. */
const scheduleLoadRound = (rollout: Rollout, now: Ms): Rollout => {
  if (!shouldSendLoad(rollout)) return { ...rollout, open: rollout.open.filter(({ kind }) => kind !== 'load') };
  if (hasOpenEffect(rollout, 'load')) return rollout;
  return addEffect(rollout, { kind: 'load', share: computeCanaryLoadShare(rollout) }, now);
};

const scheduleWorkflowChecks = (rollout: Rollout, now: Ms): Rollout => {
  let current = withDueChecksRequested(rollout, now);
  for (const request of listDueCheckRequests(current, now)) current = addEffect(current, request, now);
  return current;
};

const scheduleMetricsQuery = (rollout: Rollout, now: Ms): Rollout => {
  if (hasOpenEffect(rollout, 'query')) return rollout;
  const query = findDueMetricsQuery(rollout, now);
  return query === null ? rollout : addEffect(rollout, { kind: 'query', ...query }, now);
};

// --- queries ----------------------------------------------------------------

/** The time at which a metric must next be queried. */
interface MetricDueTime {
  readonly name: string;
  readonly dueAt: Ms;
}

const getMetricDueTime = (rollout: Rollout, spec: MetricSpec, state: MetricState): Ms => {
  if (spec.kind !== 'measured')
    return lacksEndOfStepSample(rollout, state) ? Math.min(state.nextAt, rollout.stage.countedUntil) : state.nextAt;
  if (shouldReadDrainCounters(rollout)) return Math.max(state.nextAt, getDrainQueryDueTime(rollout));
  const { verifiedAt } = rollout.stage;
  if (verifiedAt === null || !hasStageFlag(rollout.stage, 'hasConstantWeight')) return Number.POSITIVE_INFINITY;
  return Math.max(state.nextAt, getMeasurementDueTime(rollout, spec, state, verifiedAt));
};

/** Returns, for each `query` metric, when to check which pods the provider has scraped at the new weight. */
const listScrapeTimeQueryDueTimes = (rollout: Rollout): readonly MetricDueTime[] => {
  const { stage, observation } = rollout;
  if (stage.verifiedAt === null || !hasStageFlag(stage, 'hasConstantWeight') || observation === null) return [];
  if (isBaselineStep(rollout) || listBypassMetrics(rollout).length > 0) return [];
  const dueTimes: MetricDueTime[] = [];
  for (const spec of rollout.plan.metrics) {
    const state = rollout.metrics.find(({ name }) => name === spec.name);
    if (spec.kind !== 'measured' || state === undefined) continue;
    dueTimes.push({ name: spec.name, dueAt: getScrapeTimeQueryDueTime(rollout, spec, state, stage.verifiedAt) });
  }
  return dueTimes;
};

const listMetricDueTimes = (rollout: Rollout): readonly MetricDueTime[] => {
  // Queries need a poll that lists the pods. Right after a takeover, there has been none.
  if (rollout.observation === null) return [];
  const hasHadRequests = rollout.traffic.firstAt !== null || rollout.traffic.wanted.mirror > 0;
  if (!hasHadRequests && !isBaselineStep(rollout)) return [];
  const bypassMetrics = listBypassMetrics(rollout);
  if (bypassMetrics.length === 0 && getStageFlags(rollout.stage).metrics === 'off') return [];

  const dueTimes: MetricDueTime[] = [];
  for (const spec of rollout.plan.metrics) {
    const state = rollout.metrics.find(({ name }) => name === spec.name);
    if (state === undefined || (isBaselineStep(rollout) && !usesStableBaseline(rollout, spec))) continue;
    if (bypassMetrics.length === 0) dueTimes.push({ name: spec.name, dueAt: getMetricDueTime(rollout, spec, state) });
    else if (bypassMetrics.includes(spec.name))
      dueTimes.push({ name: spec.name, dueAt: Math.max(state.nextAt, getBypassQueryDueTime(rollout)) });
  }
  return dueTimes;
};

/** Lists every time at which a query for a metric's values, or for its scrape times, is due. */
export const listQueryWakeUpTimes = (rollout: Rollout): readonly Ms[] =>
  [...listMetricDueTimes(rollout), ...listScrapeTimeQueryDueTimes(rollout)].map(({ dueAt }) => dueAt);

const selectDueMetrics = (dueTimes: readonly MetricDueTime[], now: Ms): readonly string[] =>
  dueTimes.filter(({ dueAt }) => dueAt <= now).map(({ name }) => name);

const findDueScrapeTimeQuery = (rollout: Rollout, now: Ms): SampleRequest | null => {
  const metrics = selectDueMetrics(listScrapeTimeQueryDueTimes(rollout), now);
  if (metrics.length === 0) return null;
  const { minWindowMs } = rollout.plan.timings;
  return { metrics, windowMs: minWindowMs, from: getScrapeTimeQueryRangeStart(rollout, now), points: true };
};

/** Returns the query to send now, or null if none is due. A metric's values take priority over its scrape times. */
export const findDueMetricsQuery = (rollout: Rollout, now: Ms): SampleRequest | null => {
  const metrics = selectDueMetrics(listMetricDueTimes(rollout), now);
  if (metrics.length === 0) return findDueScrapeTimeQuery(rollout, now);
  const { minWindowMs } = rollout.plan.timings;
  if (listBypassMetrics(rollout).length > 0)
    return { metrics, windowMs: minWindowMs, from: getBypassQueryRangeStart(rollout, now) };
  if (shouldReadDrainCounters(rollout))
    return { metrics, windowMs: minWindowMs, from: getDrainQueryRangeStart(rollout) };

  const interval = rollout.step >= 0 ? getCurrentPlannedStep(rollout).intervalMs : minWindowMs;
  const weightAgeMs = now - (rollout.stage.verifiedAt ?? now);
  const needsCurrentWeightOnly = rollout.plan.metrics.some(
    (spec) => metrics.includes(spec.name) && needsCurrentWeightOnlyWindow(rollout, spec),
  );
  const shortestWindowMs = needsCurrentWeightOnly ? 0 : getMinRateWindowMs(rollout.plan);
  const windowMs = Math.min(Math.max(weightAgeMs, shortestWindowMs), Math.max(interval, minWindowMs));
  const sampleTimes = rollout.metrics
    .filter(({ name }) => metrics.includes(name))
    .map(({ sampledAt }) => sampledAt ?? rollout.stage.since);
  return { metrics, windowMs, from: Math.min(...sampleTimes) - minWindowMs };
};

// --- the timer --------------------------------------------------------------

/**
 * Lists every time at which a deadline or an interval expires, so that the state machine must run again without any
 * other event.
 */
const listWakeUpTimes = (rollout: Rollout, now: Ms): readonly Ms[] => {
  const { stage, plan, paused, approval } = rollout;
  const { timings, conduct } = plan;
  const stageTimeoutMs = findStageDefinition(rollout)?.deadlineMs(plan) ?? 0;
  const changedAt = getStageChangeTime(stage);
  const verifiedAt = stage.verifiedAt ?? stage.since;
  const times = [
    rollout.startedAt + rollout.leftMs + timings.timeoutMs,
    stage.since + stageTimeoutMs,
    changedAt + stageTimeoutMs,
    stage.retryAt,
    stage.since + timings.settleMs,
    changedAt + timings.settleMs,
    stage.since + timings.standMs,
    verifiedAt + timings.returnMs,
    verifiedAt + computeMinStepDuration(plan, 'return'),
    getDrainDeadline(rollout),
    getAutoscalerResizeDueTime(rollout),
    ...listCheckWakeUpTimes(rollout),
  ];
  if (paused !== null) times.push(paused.since + conduct.holdMs);
  if (approval !== null) times.push(approval.since + conduct.approval.timeoutMs);
  if (rollout.checks) times.push(now + timings.minWindowMs);

  if (!hasOpenEffect(rollout, 'save')) times.push(getStateSaveDueTime(rollout));
  if (!hasOpenEffect(rollout, 'observe') && needsClusterPoll(rollout)) times.push(getPollDueTime(rollout, now));
  if (!hasOpenEffect(rollout, 'query')) times.push(...listQueryWakeUpTimes(rollout));

  if (hasStageFlag(stage, 'holdsStep')) {
    // A paused step, or one without metric data, needs no timer for its end, because its clock is stopped.
    if (!isStepClockStopped(rollout)) times.push(now + getCurrentPlannedStep(rollout).intervalMs - stage.heldMs);
    times.push(getEarliestAnalysisTime(rollout) + timings.noDataMs);
  }
  for (const { noDataSince } of rollout.metrics) {
    if (noDataSince !== null) times.push(noDataSince + timings.noDataMs, noDataSince + timings.minWindowMs);
  }
  return times;
};

const scheduleWakeUpTimer = (rollout: Rollout, now: Ms): Rollout => {
  const at = Math.min(...listWakeUpTimes(rollout, now).filter((instant) => instant > now));
  if (!Number.isFinite(at)) return rollout;
  const isSet = rollout.open.some((effect) => effect.kind === 'wake' && effect.at === at);
  const keptEffects = rollout.open.filter((effect) => effect.kind !== 'wake' || effect.at === at);
  if (isSet) return { ...rollout, open: keptEffects };
  return addEffect({ ...rollout, open: keptEffects }, { kind: 'wake', at }, now);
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
  if (age < 5_000) return 200;
  if (age < 30_000) return 500;
  return age < 60_000 ? 2_000 : 5_000;
};

/**
 * Returns the poll interval while a route change settles, which takes minutes on some routers. No poll can shorten this
 * wait. One poll comes early, because a controller that reverts the change usually does so soon. Another falls in the
 * last second, so that the next stage starts from fresh data.
 */
const getSettlingPollIntervalMs = ({ stage, lookedAt, plan: { timings } }: Rollout): Ms => {
  const from = getStageChangeTime(stage);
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
  const changedAt = getStageChangeTime(rollout.stage);
  const isChangeExpected = !hasStageFlag(rollout.stage, 'holdsStep') || rollout.stage.write.kind === 'done';
  const isFirstPollAfterChange =
    findFreshObservation(rollout) === null && rollout.lookedAt <= changedAt && isChangeExpected;
  const settledAt = rollout.stage.since + rollout.plan.timings.standMs;
  // The `settle` stage ends with the first poll after its wait, so that poll is sent at once.
  const isFinalSettlePoll = rollout.stage.name === 'settle' && now >= settledAt && rollout.lookedAt <= settledAt;
  if (isFirstPollAfterChange || isFinalSettlePoll || needsFinalPodPoll(rollout)) return now;
  return rollout.lookedAt + getPollIntervalMs(rollout, now);
};

const selectPollDepth = (rollout: Rollout, now: Ms): Extract<Effect, { kind: 'observe' }>['depth'] => {
  const { stage } = rollout;
  const needsPods =
    hasSuspectedCounterReset(rollout) ||
    isPodPollDue(rollout, now) ||
    hasStageFlag(stage, 'readsPods') ||
    (hasStageFlag(stage, 'readsPodsIfSplitByPods') && rollout.plan.abilities.unit === 'pods');
  if (needsPods) return 'pods';
  return hasStageFlag(stage, 'holdsStep') && !needsFullPollForBackend(rollout) ? 'light' : 'full';
};
