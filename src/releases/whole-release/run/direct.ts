// Runs a release without a canary, because it needs none or none can be placed. No state is saved.
// If the run is killed, the next run applies the remaining differences.

import { sleepUncancelled } from '../../../base/calls/retry.ts';
import type { Snippet } from '../../../base/findings/finding.ts';
import { HEARTBEAT_INTERVAL_MS } from '../../../base/model/journal.ts';
import type { Reason } from '../../../base/model/reason.ts';
import {
  NO_WHOLE_RELEASE_PROGRESS,
  type WholeReleaseProgress,
  type WholeReleaseStep,
} from '../../../base/model/whole-release.ts';
import { formatDuration } from '../../../base/util/format.ts';
import type { UnknownRecord } from '../../../base/util/shape.ts';
import type { Ms } from '../../../base/util/units.ts';
import type { LockLossCheck } from '../../../core/rollout/run.ts';
import { listPodTemplateTasks } from '../tasks/pod-template.ts';
import { buildWriteReleaseRecordTask } from '../tasks/release-record.ts';
import type { Task } from '../tasks/result.ts';
import { listTasksForReleasePhase } from '../tasks/steps.ts';
import { runTasksUntilBlocked, type TaskContext } from '../tasks/task.ts';
import { appendUnfinishedTasksToFailureReason } from './driver.ts';

export interface DirectReleaseOptions {
  readonly cancelSignal: AbortSignal;
  readonly checkLockLoss: LockLossCheck;
  readonly timeoutMs: Ms;
  readonly warn: (text: string, snippet?: Snippet) => void;
  /** Set if only stable's pod template is released. */
  readonly podTemplate?: UnknownRecord | undefined;
}

const POLL_INTERVAL_MS: Ms = 1_000;
const FIRST_HEARTBEAT_DELAY_MS: Ms = 5_000;
const API_OUTAGE_TIMEOUT_MS: Ms = 60_000;

interface PhaseResult {
  /** Why the phase stopped, or null if it completed. */
  readonly stopReason: Reason | null;
  readonly progress: WholeReleaseProgress;
}

/** Runs the tasks of one phase of a release without a canary, such as `prepare` or `promote`. */
const runReleaseTasksUntilDone = async (
  context: TaskContext,
  tasks: readonly Task[],
  options: DirectReleaseOptions,
  giveUpAt: Ms,
): Promise<PhaseResult> => {
  const { clock } = context.wholeRelease;
  let progress: WholeReleaseProgress = NO_WHOLE_RELEASE_PROGRESS;
  let lastResponseAt = clock.now();
  let heartbeatAt = clock.now() + FIRST_HEARTBEAT_DELAY_MS;
  const isCancelled = (): boolean => options.cancelSignal.aborted;
  const stop = (code: Reason['code'], text: string, remainingTasks: readonly Task[] = []): PhaseResult => ({
    stopReason: appendUnfinishedTasksToFailureReason({ code, text, metric: null }, remainingTasks),
    progress,
  });
  for (;;) {
    const lockLossMessage = await options.checkLockLoss();
    if (lockLossMessage !== null) return stop('lock-lost', lockLossMessage);
    const { result, remainingTasks, ...taskRun } = await runTasksUntilBlocked(
      context,
      tasks,
      progress,
      () => !isCancelled(),
    );
    progress = taskRun.progress;
    if (result.kind === 'failed')
      return { stopReason: appendUnfinishedTasksToFailureReason(result.reason, remainingTasks), progress };
    if (result.kind === 'done' && result.note !== undefined) options.warn(result.note, result.snippet);
    if (remainingTasks.length === 0) return { stopReason: null, progress };
    if (isCancelled()) return stop('cancelled', 'The run was cancelled', remainingTasks);
    if (result.kind === 'done') continue;
    if (result.kind === 'waiting') lastResponseAt = clock.now();
    if (clock.now() - lastResponseAt >= API_OUTAGE_TIMEOUT_MS)
      return stop('cluster-unreachable', result.why, remainingTasks);
    if (clock.now() >= giveUpAt)
      return stop('timeout', `\`timeout\` expired while waiting for ${result.why}`, remainingTasks);
    if (result.kind === 'waiting' && clock.now() >= heartbeatAt) {
      const remainingMs = Math.min(giveUpAt - clock.now(), result.remainingMs ?? Number.POSITIVE_INFINITY);
      const limit = Number.isFinite(remainingMs) ? ` up to ${formatDuration(remainingMs)}` : '';
      context.log(`Waiting${limit} for ${result.why}`);
      heartbeatAt = clock.now() + HEARTBEAT_INTERVAL_MS;
    }
    await sleepUncancelled(clock, POLL_INTERVAL_MS);
  }
};

/**
 * Applies a release directly, without a canary. Returns null if everything is applied and ready, and otherwise the
 * reason for the failure. `isRolledBack` is true if the release failed while preparing, before it changed any existing
 * object. It is never true for a first release.
 */
export const applyWithoutCanary = async (
  context: TaskContext,
  options: DirectReleaseOptions,
): Promise<{ readonly reason: Reason; readonly isRolledBack: boolean } | null> => {
  const giveUpAt = context.wholeRelease.clock.now() + options.timeoutMs;
  if (options.podTemplate !== undefined) {
    const tasks = listPodTemplateTasks(context, options.podTemplate);
    const { stopReason } = await runReleaseTasksUntilDone(context, tasks, options, giveUpAt);
    return stopReason && { reason: stopReason, isRolledBack: false };
  }

  // The clean-up depends on which tasks have started, such as a migration or Helm.
  let startTimes: WholeReleaseProgress['startTimes'] = {};
  const runPhase = async (step: WholeReleaseStep): Promise<Reason | null> => {
    const tasks = listTasksForReleasePhase(context, step, NO_WHOLE_RELEASE_PROGRESS, false);
    const { stopReason, progress } = await runReleaseTasksUntilDone(context, tasks, options, giveUpAt);
    startTimes = { ...startTimes, ...progress.startTimes };
    // An announced record has no pod template, and would hold for whatever another tool deploys next.
    const { finishedTasks } = progress;
    if (finishedTasks.includes('announce') && !finishedTasks.includes('record') && stopReason?.code !== 'lock-lost')
      await buildWriteReleaseRecordTask(context, 'record').run(0);
    return stopReason;
  };
  const prepareFailure = await runPhase('prepare');
  let reason = prepareFailure;
  if (prepareFailure === null) {
    reason = await runPhase('promote');
    if (reason === null) {
      reason = await runPhase('finish');
      // `migration-failed` would say that nothing was released, but this Job ran last.
      if (reason?.code === 'migration-failed') reason = { ...reason, code: 'release-incomplete' };
    } else if (reason.code !== 'lock-lost') {
      // Records the failure, so that the next release does not use a failed first install as its stable baseline.
      await buildWriteReleaseRecordTask(context, 'record').run(0);
    }
  }

  // The objects of a failed first release are kept, because they may hold data that its migration wrote.
  const isRolledBack = prepareFailure !== null && context.plan.isFirst !== true;
  // A cancellation does not stop the clean-up.
  const { stopReason: cleanUpFailure } = await runReleaseTasksUntilDone(
    context,
    listTasksForReleasePhase(context, 'clean-up', { ...NO_WHOLE_RELEASE_PROGRESS, startTimes }, isRolledBack),
    { ...options, cancelSignal: new AbortController().signal },
    Number.POSITIVE_INFINITY,
  );
  if (cleanUpFailure !== null) options.warn(`Could not clean up. ${cleanUpFailure.text}`);
  return reason === null ? null : { reason, isRolledBack };
};
