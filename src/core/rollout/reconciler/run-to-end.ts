// Runs the reconcile loop to its end, reports progress, and cleans up.

import type { RequestedCheck } from '../../../base/model/checks.ts';
import { listMembers } from '../../../base/model/group.ts';
import { findLostAccess } from '../../../base/model/lost-access.ts';
import { type JobResult, toJobResult } from '../../../base/model/outcome.ts';
import { isControlDeployed } from '../../../base/model/recheck.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { RolloutEvent } from '../../../base/model/rollout-events.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { updateRollout } from '../../../base/model/update-rollout.ts';
import type { LockHolder, StateStore } from '../../../base/ports/state-store.ts';
import { withMessagesOfAllMembers } from '../machine/group/view.ts';
import { getFailedCanaryExpiry } from '../machine/held-canary.ts';
import { hasHaltedAfterCleanup } from '../machine/phases/verify-stable.ts';
import { getMemberContext, type JobDependencies, type ReconcileContext } from './context.ts';
import { releaseLock } from './lease.ts';
import { collectPodReport, type PodReport } from './pod-diagnostics.ts';
import { runReconcileLoop } from './reconcile.ts';
import { removeReservations } from './reservations.ts';
import { removeWatchdog } from './watchdog.ts';

/**
 * Runs the rollout until this job's part is over. It reports each milestone, collects the pods' logs if the rollout
 * rolls back, and releases the lock at the end.
 */
export const runRolloutToEnd = async (
  input: Pick<JobDependencies, 'onMilestone' | 'onRolloutUpdate' | 'onRolloutEnded' | 'notifier' | 'holder'> & {
    readonly store: StateStore;
  },
  context: ReconcileContext,
  initialRollout: Rollout,
  initialEvents: readonly RolloutEvent[] = [],
): Promise<JobResult> => {
  const withNotifierState = (store: StateStore): StateStore => input.notifier?.withNotifierState(store) ?? store;
  let rollout = initialRollout;
  let rollbackPodReport: Promise<PodReport> | null = null;
  let finalStepPodReport: Promise<PodReport> | null = null;
  let replacedPodReport: Promise<PodReport> = Promise.resolve({ pods: [] });
  let lastReported = { milestone: '', details: '', at: 0 };
  for await (const next of runReconcileLoop(
    { ...context, store: withNotifierState(context.store) },
    initialRollout,
    initialEvents,
  )) {
    if (rollout.phase === 'progressing' && ['promoting', 'passing', 'left'].includes(next.phase))
      finalStepPodReport ??= collectPodReport(getMemberContext(context, next), next);
    // A control deletes the canary's pods, so their logs are read before it.
    if (hasStageFlag(next.stage, 'isControl') && !hasStageFlag(rollout.stage, 'isControl'))
      replacedPodReport = collectPodReport(getMemberContext(context, next), next);
    rollout = next;
    input.onRolloutUpdate?.(next);
    input.notifier?.onRolloutEvent(next);
    if (next.phase === 'rolling-back')
      rollbackPodReport ??= isControlDeployed(next.analysis)
        ? replacedPodReport
        : collectPodReport(getMemberContext(context, next), next);
    const milestone = buildProgressReportChangeKey(next);
    const details = JSON.stringify(listMembers(next).map(listReportedDetails));
    const now = context.clock.now();
    const shouldReport =
      milestone !== lastReported.milestone ||
      (details !== lastReported.details && now - lastReported.at >= DETAIL_REPORT_INTERVAL_MS);
    if (!shouldReport) continue;
    input.onMilestone(withMessagesOfAllMembers(next));
    lastReported = { milestone, details, at: now };
  }
  // With the record of sent notifications, the post step edits the same chat message and repeats no earlier event.
  const notifierState = input.notifier?.notifierState(rollout) ?? {};
  const endedRollout = updateRollout(withMessagesOfAllMembers(rollout), { record: { notifierState } });
  input.onRolloutEnded?.(toJobResult({ kind: 'finished', rollout: endedRollout }));
  const cleanupWarning = await cleanUpStateAndLock(withNotifierState(input.store), input.holder, context, rollout);
  rollout = withMessagesOfAllMembers(rollout);
  const warnings = cleanupWarning === null ? rollout.record.warnings : [...rollout.record.warnings, cleanupWarning];
  const { pods, ...diagnostics } = (await (rollbackPodReport ?? finalStepPodReport)) ?? { pods: [] };
  return {
    outcome: { kind: 'finished', rollout: updateRollout(rollout, { record: { warnings } }), ...diagnostics },
    failedPods: pods,
  };
};

/**
 * A change in the details is reported at most this often. Flapping data must not edit a pull request comment every few
 * seconds, and GitHub accepts only 1000 statuses for a commit.
 */
const DETAIL_REPORT_INTERVAL_MS = 60_000;

/** Lists what the rollout waits for, and how far its promotion is. With cold pods, that takes many minutes. */
const listReportedDetails = (rollout: Rollout): readonly unknown[] => {
  const waits = rollout.control.waits.map(({ kind }) => kind);
  return rollout.phase === 'promoting' ? [waits, rollout.stage.name, rollout.traffic.verified?.canary] : waits;
};

/**
 * Builds a key that changes whenever progress must be reported at once: for a new phase, step or held weight, a
 * command, a pause, a workflow run, or the loss of canary pods or cluster access.
 */
const buildProgressReportChangeKey = ({ phase, step, stage, control, checks, record, analysis }: Rollout): string =>
  JSON.stringify([
    phase,
    step,
    hasStageFlag(stage, 'holdsStep'),
    hasStageFlag(stage, 'isControl'),
    control.commands.length,
    control.paused?.since,
    control.approval,
    analysis.disruptions,
    findLostAccess(record)?.firstAt,
    checks.workflows?.map(getCheckStateAndRunId),
  ]);

const getCheckStateAndRunId = ({ state, run }: RequestedCheck): readonly unknown[] => [state, run?.id];

const WATCHDOG_REMOVAL_TIMEOUT_MS = 20_000;

/**
 * Releases the lock, and deletes the state unless a later job needs it. Returns a warning if that fails, and otherwise
 * null. The next run removes any leftovers.
 */
const cleanUpStateAndLock = async (
  store: StateStore,
  holder: LockHolder,
  context: ReconcileContext,
  rollout: Rollout,
): Promise<string | null> => {
  // A run that has lost the lock must make no further writes.
  if (rollout.reason?.code === 'lock-lost') return null;
  const isOpen = (rollout.phase === 'halted' && !hasHaltedAfterCleanup(rollout)) || rollout.phase === 'left';
  if (!isOpen) {
    const signal = AbortSignal.timeout(WATCHDOG_REMOVAL_TIMEOUT_MS);
    for (const { plan } of listMembers(rollout)) await removeWatchdog(context, plan, signal);
  }
  const keepsState = isOpen || getFailedCanaryExpiry(rollout) !== null;
  if (!keepsState) await removeReservations({ ...context, store, holder }, rollout.plan.target.groupDeployments ?? []);
  const error = await releaseLock({ ...context, store }, keepsState ? rollout : 'delete');
  return error === null ? null : `Could not clean up the state ConfigMap and the Lease: ${error}`;
};
