import { formatObjectRef } from '../../base/kube/refs.ts';
import { isControllerReleaseOver } from '../../base/model/controller.ts';
import { HEARTBEAT_INTERVAL_MS, type JournalEntry } from '../../base/model/journal.ts';
import type { JobResult, PodNote } from '../../base/model/outcome.ts';
import type { PodDiagnostics } from '../../base/model/pod-diagnostics.ts';
import type { Reason } from '../../base/model/reason.ts';
import type { Rollout } from '../../base/model/rollout.ts';
import type { Until } from '../../base/model/spec.ts';
import { updateRollout } from '../../base/model/update-rollout.ts';
import type { CallProblem } from '../../base/ports/cluster.ts';
import { formatDuration, formatWeight } from '../../base/util/format.ts';
import type { Ms } from '../../base/util/units.ts';
import { bindMetricQueries } from '../../core/rollout/rehearsal.ts';
import { describeAllMetrics } from '../../core/rollout/status.ts';
import { readFailedPodStatesAndLogs, readPodDiagnostics, recordMetricSamples } from '../../core/rollout/watch.ts';
import { buildExternalControllerLogEntries, describeControllerStatus } from '../../report/controllers/describe.ts';
import { createOutcomeReason } from './adapters/shared.ts';
import {
  type ControllerContext,
  type ControllerPoll,
  createJobTimeout,
  sleepUnlessCancelled,
  type TrackedRelease,
} from './context.ts';
import { buildDueSampleRequest, describeUnanalysedMetrics, findAbortReason } from './machine/analysis.ts';
import { getReleaseStatusKey, updateCurrentStepRecord } from './machine/apply-status.ts';
import {
  createWorkloadFromControllerPods,
  listControllerVersionPods,
  markSnapshotStale,
  pollController,
  withControllerObjectNames,
} from './observe.ts';
import { readReleaseNote } from './release-note.ts';
import { getControllerStatus, updateTrackedRelease, withReleaseWarnings } from './track.ts';
import {
  abortControllerRelease,
  cleanUpControllerObject,
  handleCommandAnnotation,
  saveControllerReleaseNote,
  saveNotifierState,
  sendFinalNotificationOfJob,
  sendPendingAbort,
} from './write.ts';

/** Determines when a job stops monitoring a Flagger or Argo Rollouts release, and how it reacts to a cancellation. */
export interface WatchLimits {
  readonly until: Until | null;
  readonly endsAt: Ms;
  readonly onCancel: 'rollback' | 'keep';
  /**
   * True if this job only watches the release, while another job reports it and updates its annotation on the Canary or
   * Rollout.
   */
  readonly isWatchOnly?: true;
}

export const CONTROLLER_POLL_MS: Ms = 2_000;
/** The job tolerates an unreachable API server for this long, because replacing a control plane takes minutes. */
const MAX_API_OUTAGE_MS: Ms = 10 * 60_000;
/**
 * How long a release must stay stuck before it is reported as halted. The delay gives Flagger or Argo Rollouts time to
 * abort the release by itself after an exceeded progress deadline.
 */
const STUCK_GRACE_MS: Ms = 15_000;
/** If only details change, progress reports such as the pull request comment are updated at most this often. */
const DETAIL_REPORT_INTERVAL_MS: Ms = 60_000;

const CANCELLED_REASON = createOutcomeReason('cancelled', 'The run was cancelled');

/** Samples the metrics that are due, for the pods in `snapshot`. */
const sampleReleaseMetrics = async (
  input: ControllerContext,
  release: TrackedRelease,
  snapshot: ControllerPoll,
  isFinalSample = false,
): Promise<TrackedRelease> => {
  const { rollout } = release;
  const queriedAt = input.clock.now();
  const sampleRequest = buildDueSampleRequest(rollout, queriedAt, isFinalSample);
  if (sampleRequest === null || input.provider === null || input.cancelSignal.aborted) return release;
  const metrics = rollout.plan.metrics.filter(({ name }) => sampleRequest.metrics.includes(name));
  const target = withControllerObjectNames(rollout.plan.target, snapshot);
  const samplingContext = { rollout, now: queriedAt, hasJoinedLate: release.note.revision.wasAlreadyApplied };
  const queries = bindMetricQueries(
    metrics,
    createWorkloadFromControllerPods(input.workload, snapshot),
    snapshot.cache,
    target,
    { ...sampleRequest, samplingContext },
  );
  const samples = await input.provider.sample(queries, sampleRequest.from, queriedAt, createJobTimeout(input));
  const now = input.clock.now();
  const updatedRollout = updateCurrentStepRecord(
    recordMetricSamples(rollout, sampleRequest.metrics, samples, now, queriedAt),
    now,
    'running',
  );
  // If a metric's counter decreased, only the pods' restart counts can show whether a restart reset it. The snapshot is
  // marked as stale, so that the next poll re-reads the pods.
  const hasUnexplainedCounterDrop = updatedRollout.analysis.metrics.some(
    ({ suspectedResets }) => suspectedResets.length > 0,
  );
  return {
    ...release,
    rollout: updatedRollout,
    snapshot: hasUnexplainedCounterDrop ? markSnapshotStale(release.snapshot) : release.snapshot,
  };
};

const handleCommandsAndMetrics = async (
  input: ControllerContext,
  polledRelease: TrackedRelease,
  limits: WatchLimits,
): Promise<TrackedRelease> => {
  if (isControllerReleaseOver(getControllerStatus(polledRelease))) return polledRelease;
  let release = await handleCommandAnnotation(input, polledRelease);
  release = await sendPendingAbort(input, release);
  release = await sampleReleaseMetrics(input, release, polledRelease.snapshot);
  if (release.note.abortReason !== null) return release;
  const isCancelled = input.cancelSignal.aborted && limits.onCancel === 'rollback';
  const abortReason = isCancelled ? CANCELLED_REASON : findAbortReason(release.rollout, input.clock.now());
  return abortReason === null ? release : abortControllerRelease(input, release, abortReason);
};

/**
 * Returns the reason why this job should end while Flagger or Argo Rollouts continues the release: cancellation,
 * `timeout` or `until`. Returns null if the job keeps monitoring.
 */
const findReasonToStopFollowing = (
  input: ControllerContext,
  release: TrackedRelease,
  { until, endsAt, onCancel }: WatchLimits,
): string | null => {
  const { phase, stepIndex } = getControllerStatus(release);
  if (input.cancelSignal.aborted && onCancel === 'keep') return 'The run was cancelled';
  if (input.clock.now() >= endsAt) return 'The run reached its `timeout`';
  // After `abort` or `promote`, the job does not stop at `until`. It must keep resending the abort until the controller
  // acts, or undo the spec change made by `promote` when the release ends.
  if (until === null || release.rollout.phase === 'rolling-back' || release.rollout.control.skipsSteps) return null;
  const weight = release.rollout.plan.steps[stepIndex]?.weight ?? -1;
  const isUntilReached = phase === 'promoting' || (until.kind === 'weight' && weight >= until.weight);
  if (!isUntilReached) return null;
  return `The run ends at ${until.kind === 'weight' ? formatWeight(until.weight) : 'the promotion'} (\`until\`)`;
};

/**
 * Returns the reason why the release needs manual action, or null. `unchangedMs` is the time since the controller's
 * status last changed.
 */
export const findHaltReason = (release: TrackedRelease, unchangedMs: Ms): Reason | null => {
  const { snapshot, note, rollout } = release;
  const { phase, reason, wait } = getControllerStatus(release);
  if (release.abortDeniedMessage !== undefined)
    return createOutcomeReason(
      'forbidden',
      `The release continues, because the run lacks RBAC permissions to abort it: ${release.abortDeniedMessage}`,
    );
  if (phase === 'stuck' && unchangedMs >= STUCK_GRACE_MS) return reason;
  if (wait !== null || unchangedMs < note.timings.readyTimeoutMs + 2 * snapshot.controller.minPollIntervalMs(snapshot))
    return null;
  if (phase === 'starting' && rollout.plan.steps.length === 0 && rollout.observation?.canary?.rolledOut === true)
    return createOutcomeReason(
      'engine-failed',
      `${formatObjectRef(snapshot.ref)} has no steps, so ${snapshot.controller.title} does not advance it`,
    );
  if (phase !== 'unnoticed') return null;
  return createOutcomeReason(
    'engine-failed',
    `${snapshot.controller.title} has not detected the new version after ${formatDuration(unchangedMs)}. Check that the controller is running`,
  );
};

/**
 * Returns a warning if a Flagger or Argo Rollouts step takes far longer than planned. A crashed controller shows no
 * error, and only leaves its status unchanged.
 */
const describeOverdueStep = (release: TrackedRelease, unchangedMs: Ms): string | null => {
  const { snapshot, rollout } = release;
  const { phase, stepIndex, wait, activity } = getControllerStatus(release);
  const dueMs =
    (rollout.plan.steps[stepIndex]?.intervalMs ?? 0) +
    2 * snapshot.controller.minPollIntervalMs(snapshot) +
    rollout.plan.timings.readyTimeoutMs;
  const isOverdue = phase === 'stepping' && wait === null && activity === null && unchangedMs > dueMs;
  if (!isOverdue) return null;
  return `${snapshot.controller.title} has been at step ${stepIndex + 1} much longer than planned. Check that the controller is running`;
};

const explainPollFailure = (
  { snapshot, rollout }: TrackedRelease,
  { kind, message }: CallProblem,
  now: Ms,
): Reason | null => {
  if (kind === 'missing') return createOutcomeReason('stable-changed', `${formatObjectRef(snapshot.ref)} was deleted`);
  if (now - rollout.effects.polledAt < MAX_API_OUTAGE_MS) return null;
  return createOutcomeReason('cluster-unreachable', `Could not read the status of the release: ${message}`);
};

/**
 * Builds the final state for a job that ends before the release does. If a requested abort has not taken effect, the
 * rollout is halted and needs manual action.
 */
export const toUnfinishedRollout = ({ rollout, snapshot }: TrackedRelease, cause: Reason, now: Ms): Rollout => {
  const stop = rollout.phase === 'rolling-back' ? rollout.reason : null;
  const reason =
    stop !== null && cause.code === 'paused'
      ? { ...stop, text: `${stop.text}. ${snapshot.controller.title} has not rolled it back yet` }
      : cause;
  return updateRollout(rollout, {
    phase: reason.code === 'paused' ? 'left' : 'halted',
    reason,
    record: { finishedAt: now },
  });
};

const stopFollowingRelease = async (
  input: ControllerContext,
  release: TrackedRelease,
  cause: Reason,
  limits: WatchLimits,
): Promise<Rollout> => {
  const now = input.clock.now();
  const rollout = toUnfinishedRollout(release, cause, now);
  let saveProblem: CallProblem | null = null;
  if (!limits.isWatchOnly) {
    const note = {
      ...release.note,
      lastWatchedAt: now,
      steps: release.rollout.record.steps,
      reportedFingerprint: getReleaseStatusKey(rollout),
    };
    saveProblem = await saveControllerReleaseNote(input, { ...release, note });
    await sendFinalNotificationOfJob(input, { ...release, rollout });
  }
  const warnings: string[] = [];
  if (saveProblem !== null)
    warnings.push(`Could not annotate the release, so a sweep may not report its result: ${saveProblem.message}`);
  return withReleaseWarnings({ ...release, rollout }, ...warnings).rollout;
};

/**
 * Adds warnings to a promoted release if a metric was never analysed, or if an abort came too late. If a failed metric
 * caused that abort, the release is marked as halted instead.
 */
export const withWarningsAboutUnverifiedPromotion = (release: TrackedRelease): TrackedRelease => {
  if (release.rollout.phase !== 'promoted') return release;
  const { abortReason } = release.note;
  if (abortReason === null) return withReleaseWarnings(release, ...describeUnanalysedMetrics(release.rollout));
  const text = `${abortReason.text}. ${release.snapshot.controller.title} promoted the release before the abort took effect`;
  if (abortReason.metric === null) return withReleaseWarnings(release, text);
  // If a metric failed but the version was promoted anyway, the rollout is halted rather than successful.
  return { ...release, rollout: { ...release.rollout, phase: 'halted', reason: { ...abortReason, text } } };
};

/** Formats the controller's status, with the action's own metrics while it analyses them. */
const formatHeartbeat = (rollout: Rollout, now: Ms, endsAt: Ms): string => {
  const metrics = rollout.phase === 'progressing' ? describeAllMetrics(rollout, now) : '';
  const status = `${describeControllerStatus(rollout)}. This run follows it for up to ${formatDuration(endsAt - now)} more`;
  return metrics === '' ? status : `${status}. ${metrics}`;
};

/**
 * Creates a function that logs a release's changes, plus a heartbeat once a minute. It also updates progress reports,
 * such as the pull request comment, when the status changes.
 */
const createProgressReporter = (
  { log, onMilestone, onRolloutUpdate, clock }: ControllerContext,
  { endsAt }: WatchLimits,
): ((rollout: Rollout) => void) => {
  let previousRollout: Rollout | null = null;
  let lastEntry: JournalEntry | null = null;
  let lastReport = { turn: '', details: '', at: 0 };
  return (rollout) => {
    const now = clock.now();
    const entries = [...buildExternalControllerLogEntries(previousRollout, rollout)];
    if (entries.length === 0 && lastEntry !== null && now - lastEntry.at >= HEARTBEAT_INTERVAL_MS)
      entries.push({ at: now, group: lastEntry.group, level: 'info', text: formatHeartbeat(rollout, now, endsAt) });
    for (const entry of entries) log(entry);
    lastEntry = entries.at(-1) ?? lastEntry;
    previousRollout = rollout;
    onRolloutUpdate?.(rollout);
    const verdicts = rollout.record.steps.at(-1)?.metrics.map(({ verdict }) => verdict);
    const details = JSON.stringify([rollout.controllerState?.status.activity, verdicts, rollout.record.warnings]);
    const currentReport = { turn: getReleaseStatusKey(rollout), details, at: now };
    const shouldReport =
      currentReport.turn !== lastReport.turn ||
      (details !== lastReport.details && currentReport.at - lastReport.at >= DETAIL_REPORT_INTERVAL_MS);
    if (!shouldReport || rollout.record.finishedAt !== null) return;
    onMilestone(rollout);
    lastReport = currentReport;
  };
};

const readCanaryPodFailureDetails = async (
  input: ControllerContext,
  snapshot: ControllerPoll,
  { phase, reason }: Rollout,
): Promise<readonly PodNote[]> => {
  if (phase === 'left' || reason === null || reason.code === 'superseded' || input.cancelSignal.aborted) return [];
  return readFailedPodStatesAndLogs(input, listControllerVersionPods(snapshot, 'canary'), AbortSignal.timeout(5_000));
};

/**
 * Reads pod diagnostics as soon as a rollback or promotion starts, because the controller deletes pods without notice.
 */
const startPodDiagnostics = (
  input: ControllerContext,
  snapshot: ControllerPoll,
  rollout: Rollout,
): Promise<PodDiagnostics> | null => {
  if (input.cancelSignal.aborted || !['rolling-back', 'rolled-back', 'promoting'].includes(rollout.phase)) return null;
  const workload = createWorkloadFromControllerPods(input.workload, snapshot);
  return readPodDiagnostics({ ...input, workload }, rollout, snapshot.cache, createJobTimeout(input));
};

/**
 * Returns the delay until the next poll of Flagger or Argo Rollouts. It is halved before the first step and when a
 * metric is nearly due, so that metrics are sampled as often as in the action's own rollouts.
 */
const getNextPollDelayMs = ({ rollout }: TrackedRelease, now: Ms): Ms => {
  const isSampleDueSoon = buildDueSampleRequest(rollout, now + CONTROLLER_POLL_MS / 2) !== null;
  const isBeforeFirstStep = rollout.analysis.metrics.length > 0 && rollout.step < 0;
  return isSampleDueSoon || isBeforeFirstStep ? CONTROLLER_POLL_MS / 2 : CONTROLLER_POLL_MS;
};

/**
 * Monitors a Flagger or Argo Rollouts release: polls its status, analyses metrics, forwards commands and reports
 * progress. The release continues even if this loop stops, because the controller holds its state.
 */
export const followControllerRelease = async (
  input: ControllerContext,
  initialRelease: TrackedRelease,
  limits: WatchLimits,
): Promise<JobResult> => {
  const reportProgress = createProgressReporter(input, limits);
  let release = initialRelease;
  let lastSnapshotWithPods = initialRelease.snapshot;
  let statusChangedAt = input.clock.now();
  let diagnostics: Promise<PodDiagnostics> | null = null;
  const finishFollowing = async (rollout: Rollout): Promise<JobResult> => {
    reportProgress(rollout);
    return {
      outcome: { kind: 'finished', rollout, ...(diagnostics && { diagnostics: await diagnostics }) },
      failedPods: await readCanaryPodFailureDetails(input, lastSnapshotWithPods, rollout),
    };
  };
  for (;;) {
    const previousStatusKey = getReleaseStatusKey(release.rollout);
    const pollResponse = await pollController(input, release.snapshot);
    if (pollResponse.kind === 'ok')
      release = await handleCommandsAndMetrics(input, updateTrackedRelease(input, release, pollResponse.value), limits);
    else if (!input.cancelSignal.aborted)
      release = withReleaseWarnings(
        release,
        `Some reads of ${formatObjectRef(release.snapshot.ref)} failed (${pollResponse.kind})`,
      );
    diagnostics ??= startPodDiagnostics(input, lastSnapshotWithPods, release.rollout);
    if (isControllerReleaseOver(getControllerStatus(release))) {
      release = await sampleReleaseMetrics(
        input,
        release,
        lastSnapshotWithPods,
        release.rollout.phase === 'rolled-back',
      );
      const keepsNote = limits.isWatchOnly === true && release.note.run.repository !== null;
      release = await cleanUpControllerObject(input, withWarningsAboutUnverifiedPromotion(release), keepsNote);
      return finishFollowing(release.rollout);
    }

    const now = input.clock.now();
    if (getReleaseStatusKey(release.rollout) !== previousStatusKey) statusChangedAt = now;
    const overdueWarning = describeOverdueStep(release, now - statusChangedAt);
    if (overdueWarning !== null) release = withReleaseWarnings(release, overdueWarning);
    if (listControllerVersionPods(release.snapshot, 'canary').length > 0) lastSnapshotWithPods = release.snapshot;

    const failure =
      pollResponse.kind === 'ok'
        ? findHaltReason(release, now - statusChangedAt)
        : explainPollFailure(release, pollResponse, now);
    if (failure !== null) return finishFollowing(await stopFollowingRelease(input, release, failure, limits));
    const stopReason = findReasonToStopFollowing(input, release, limits);
    if (stopReason !== null) {
      const cause = createOutcomeReason(
        'paused',
        `${stopReason}. ${release.snapshot.controller.title} continues the release`,
      );
      return finishFollowing(await stopFollowingRelease(input, release, cause, limits));
    }

    reportProgress(release.rollout);
    if (!limits.isWatchOnly && readReleaseNote(release.snapshot.object)?.id === release.note.id)
      await saveNotifierState(input, release);
    await sleepUnlessCancelled(input, getNextPollDelayMs(release, now));
  }
};
