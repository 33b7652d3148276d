import {
  type ControllerCheck,
  type ExternalReleaseStatus,
  type FollowedReleaseState,
  isControllerReleaseOver,
  type ReleaseCommands,
} from '../../../base/model/external.ts';
import type { Reason } from '../../../base/model/reason.ts';
import type { Phase, Rollout, StepMetric, StepRecord, Wait } from '../../../base/model/rollout.ts';
import { addWeightChange } from '../../../base/model/timeline.ts';
import { buildTrafficSplitFromWeight } from '../../../base/model/traffic.ts';
import type { Ms } from '../../../base/util/units.ts';
import {
  createMetricState,
  listAnalysedLatencyBounds,
  resetMetricForNewStep,
} from '../../../core/analysis/metric-state.ts';
import { createStageState } from '../../../core/rollout/machine/stage.ts';
import { updateStepRecord } from '../../../core/rollout/machine/steps.ts';

const ROLLOUT_PHASE_BY_CONTROLLER_PHASE: Readonly<Record<ExternalReleaseStatus['phase'], Phase>> = {
  unnoticed: 'preparing',
  starting: 'preparing',
  stepping: 'progressing',
  promoting: 'promoting',
  returning: 'rolling-back',
  promoted: 'promoted',
  'rolled-back': 'rolled-back',
  superseded: 'rolled-back',
  // A stuck release may still recover, so it counts as progressing here. The job that monitors it decides when to
  // report it as halted.
  stuck: 'progressing',
};

/** If two polls are further apart than this, a step may have run unobserved between them. */
const MAX_POLL_GAP_MS: Ms = 30_000;

/** Applies the external controller's status to the `Rollout` from which reports and outputs are built. */
export const applyControllerStatus = (
  previous: Rollout,
  { standing, commands }: Omit<FollowedReleaseState, 'wasWatched'>,
  { asked, stop }: ReleaseCommands,
  now: Ms,
): Rollout => {
  const wasWatched = previous.followed !== undefined && now - previous.lookedAt <= MAX_POLL_GAP_MS;
  const skipsSteps = asked.some(({ name, refused }) => name === 'promote' && refused === null);
  const reason = selectOutcomeReason(previous, standing, stop);
  const updated = { ...previous, followed: { standing, commands, wasWatched }, asked, reason, skipsSteps };
  const withUpdatedSteps = syncStepsWithController(updated, standing, now);
  const waits = computePauseOrApprovalWaits(updated, standing, now);
  const isStopping = stop !== null && !isControllerReleaseOver(standing) && standing.phase !== 'promoting';
  return {
    ...withUpdatedSteps,
    phase: isStopping ? 'rolling-back' : ROLLOUT_PHASE_BY_CONTROLLER_PHASE[standing.phase],
    traffic: computeTrafficState(withUpdatedSteps, standing, now),
    ...(standing.weight !== null &&
      standing.phase !== 'promoted' && {
        weightChanges: addWeightChange(previous.weightChanges, standing.weight, now),
      }),
    waits,
    paused: waits[0]?.kind === 'paused' ? { by: waits[0].by, since: waits[0].since } : null,
    finishedAt: isControllerReleaseOver(standing) ? now : null,
    lookedAt: now,
    savedAt: now,
  };
};

/**
 * Chooses the reason to report for the outcome of a Flagger or Argo Rollouts release. If this action aborted it, the
 * action's reason wins, because the controller does not know it. If the controller clears its reason while traffic
 * returns to stable, the previous poll's reason is kept.
 */
const selectOutcomeReason = (
  previous: Rollout,
  { phase, reason }: ExternalReleaseStatus,
  stop: Reason | null,
): Reason | null => {
  if (phase === 'promoted') return null;
  if (phase === 'superseded' || phase === 'stuck') return reason;
  const keepsPreviousReason = previous.followed?.standing.phase === 'returning' && reason?.code === 'aborted-by-user';
  return stop ?? (keepsPreviousReason ? previous.reason : reason);
};

const computePauseOrApprovalWaits = (
  { waits, asked }: Rollout,
  { wait }: ExternalReleaseStatus,
  now: Ms,
): readonly Wait[] => {
  if (wait === null) return [];
  if (waits[0]?.kind === wait) return waits;
  if (wait !== 'paused') return [{ kind: wait, since: now }];
  const lastCommand = asked.findLast(({ refused }) => refused === null);
  const pausedBy = lastCommand?.name === 'pause' ? lastCommand.by : null;
  return [{ kind: wait, by: pausedBy ?? 'a cluster user', since: now }];
};

const computeTrafficState = (
  { traffic, steps }: Rollout,
  status: ExternalReleaseStatus,
  now: Ms,
): Rollout['traffic'] => {
  const verified = status.weight === null ? null : buildTrafficSplitFromWeight(status.weight);
  // A finished release is assumed to have had canary traffic, because it may have run entirely between two polls.
  const mayHaveHadTraffic = steps.length > 0 || status.weight !== 0 || isControllerReleaseOver(status);
  return {
    ...traffic,
    wanted: verified ?? traffic.wanted,
    verified,
    firstAt: traffic.firstAt ?? (mayHaveHadTraffic ? now : null),
    wayBackDoneAt: status.phase === 'rolled-back' ? now : null,
  };
};

const syncStepsWithController = (rollout: Rollout, { phase, step }: ExternalReleaseStatus, now: Ms): Rollout => {
  switch (phase) {
    case 'unnoticed':
      return rollout;
    case 'starting':
      return rollout.step < 0 ? rollout : resetStepsAndMetrics(rollout);
    case 'stuck':
      return updateCurrentStepRecord(rollout, now, 'running');
    case 'stepping': {
      const hasRestarted = step < rollout.step;
      const rolloutAtStep = advanceToStep(hasRestarted ? resetStepsAndMetrics(rollout) : rollout, step, now);
      return updateCurrentStepRecord(rolloutAtStep, now, 'running');
    }
    case 'promoting':
    case 'promoted':
      return markEarlierStepsFinished(rollout, rollout.plan.steps.length, now);
    default:
      return updateCurrentStepRecord(rollout, now, didReleaseFailWhileMonitored(rollout) ? 'failed' : 'aborted');
  }
};

const didReleaseFailWhileMonitored = ({ reason, followed }: Rollout): boolean =>
  followed?.wasWatched === true && !['cancelled', 'aborted-by-user', 'superseded'].includes(reason?.code ?? '');

/**
 * Discards the recorded steps and metrics after Flagger or Argo Rollouts has restarted a release, which they do when
 * its configuration or steps change. The metrics collected so far belong to the previous pods.
 */
const resetStepsAndMetrics = (rollout: Rollout): Rollout => ({
  ...rollout,
  step: -1,
  steps: [],
  metrics: rollout.plan.metrics.map((spec) =>
    createMetricState(spec.name, listAnalysedLatencyBounds(spec, rollout.plan.judgement)),
  ),
});

const createStepRecord = ({ plan }: Rollout, index: number, startedAt: Ms): StepRecord => ({
  weight: plan.steps[index]?.weight ?? 0,
  intervalMs: plan.steps[index]?.intervalMs ?? 0,
  startedAt,
  verifiedAt: null,
  endedAt: null,
  heldMs: 0,
  verification: null,
  observedShare: null,
  verdict: 'running',
  metrics: [],
});

/**
 * Marks the steps before `index` as finished. A step that fell entirely between two polls counts as passed if there was
 * enough time for it to run, and otherwise as skipped.
 */
const markEarlierStepsFinished = (rollout: Rollout, index: number, now: Ms): Rollout => {
  const withClosedStep = updateCurrentStepRecord(rollout, now, rollout.skipsSteps ? 'skipped' : 'passed');
  const firstUnobservedIndex = withClosedStep.steps.length;
  const unobservedSteps = rollout.plan.steps
    .slice(firstUnobservedIndex, index)
    .map(({ intervalMs }, offset): StepRecord => {
      const wasFollowed = rollout.followed?.wasWatched === true || firstUnobservedIndex > 0;
      const isSkipped = rollout.skipsSteps || (wasFollowed && intervalMs > now - rollout.lookedAt);
      return {
        ...createStepRecord(rollout, firstUnobservedIndex + offset, now),
        endedAt: now,
        verdict: isSkipped ? 'skipped' : 'passed',
      };
    });
  return { ...withClosedStep, steps: [...withClosedStep.steps, ...unobservedSteps], step: index - 1 };
};

const advanceToStep = (rollout: Rollout, step: number, now: Ms): Rollout => {
  if (step === rollout.step) return rollout;
  const withClosedSteps = markEarlierStepsFinished(rollout, step, now);
  // The controller changed the weight at some time since the previous poll. The new step is dated from that poll, so
  // that it includes the first failed requests at the new weight.
  const since = rollout.followed?.wasWatched === true ? rollout.lookedAt : now;
  return {
    ...withClosedSteps,
    step,
    stage: createStageState('bake', since, now),
    steps: [...withClosedSteps.steps, createStepRecord(rollout, step, since)],
    // The timer for missing metric data is not reset at a new step, because Flagger and Argo Rollouts advance to the
    // next step without waiting for that data.
    metrics: withClosedSteps.metrics.map((metric) => ({
      ...resetMetricForNewStep(metric, now),
      noDataSince: metric.noDataSince,
      noDataWhy: metric.noDataWhy,
    })),
  };
};

const toStepMetric = ({ name, verdict, value, explanation }: ControllerCheck): StepMetric => ({
  name,
  verdict,
  canary: value,
  stable: null,
  unit: null,
  requests: null,
  failures: null,
  odds: null,
  explanation,
});

/** Updates the record of the running step with the action's own metrics and the controller's checks. */
export const updateCurrentStepRecord = (rollout: Rollout, now: Ms, verdict: StepRecord['verdict']): Rollout => {
  const openStep = rollout.steps.at(-1);
  if (openStep === undefined || openStep.endedAt !== null) return rollout;
  const { wasWatched = false, standing } = rollout.followed ?? {};
  const refreshedStep = updateStepRecord(rollout, now, verdict).steps.at(-1) ?? openStep;
  // If this job has not sampled a metric yet, the step keeps the value that an earlier job recorded for it.
  const actionMetrics = refreshedStep.metrics.map((metric, index) =>
    rollout.metrics[index]?.sampledAt === null
      ? (openStep.metrics.find(({ name }) => name === metric.name) ?? metric)
      : metric,
  );
  const metrics = [...actionMetrics, ...(standing?.checks ?? []).map(toStepMetric)];
  const record =
    wasWatched || verdict === 'running'
      ? { ...refreshedStep, heldMs: now - (refreshedStep.verifiedAt ?? now), metrics }
      : { ...openStep, verdict, endedAt: now, verifiedAt: null };
  return { ...rollout, steps: [...rollout.steps.slice(0, -1), record] };
};

/** Returns a key for the parts of a release's status whose changes are reported immediately. */
export const getReleaseStatusKey = ({ followed, step, asked, reason }: Rollout): string =>
  JSON.stringify([followed?.standing.phase, step, followed?.standing.wait, asked.length, reason?.code]);
