import pLimit from 'p-limit';
import { listMembers } from '../../base/model/group.ts';
import type { VersionStatus } from '../../base/model/observation.ts';
import { hasOpenFinding } from '../../base/model/open-finding.ts';
import { type JobResult, type RolloutEntry, toJobResult } from '../../base/model/outcome.ts';
import type { Reason } from '../../base/model/reason.ts';
import type { Rollout } from '../../base/model/rollout.ts';
import { isStableOnOldVersion } from '../../base/model/serving.ts';
import type { OpenRollout, StateStore } from '../../base/ports/state-store.ts';
import { formatTime } from '../../base/util/format.ts';
import {
  createContextForRollout,
  findNeededFailover,
  findWorkloadAdapter,
  loadReleaseState,
  readVersionStatuses,
  runRolloutToEnd,
  type TakeoverOptions,
  type TakeoverRefusal,
  takeOverRollout,
} from '../../core/rollout/run.ts';
import {
  canUndoPromotion,
  findCommandRejection,
  getFailedCanaryExpiry,
  reopenSavedRollout,
} from '../../core/rollout/status.ts';
import type { ControlInput } from './control.ts';
import { logImpactOfRecoveredRollout, ORPHANED_ROLLOUT_REASON } from './recovery.ts';
import { listMemberEntries, listTargetRollouts, loadRolloutEntry } from './status.ts';

/**
 * Rollouts are swept concurrently because each may watch a Lease for 30s. The limit avoids reconciling a whole large
 * cluster at once.
 */
const MAX_CONCURRENT_SWEEPS = 8;

/**
 * Implements `command: sweep`, which recovers orphaned rollouts.
 *
 * If the runner died, the rollout is rolled back, or finished if it is past the point of no return. A paused rollout is
 * analysed over the time since its last poll, and ends when the `hold` input expires. A rollout that a run
 * controls is left alone, as is a halted rollout that still serves its users.
 *
 * A sweep never sends a Kubernetes API request that it read from the saved state. It builds every write again from the
 * saved names and kinds.
 */
export const runSweepCommand = async (input: ControlInput): Promise<JobResult> => {
  const targets = await listTargetRollouts(input);
  if (!targets.ok) return targets.problem;
  const entries: RolloutEntry[] = [];
  await pLimit(MAX_CONCURRENT_SWEEPS).map(targets.value, async (target) => {
    const entry = await recoverRolloutIfOrphaned(input, target);
    if (entry !== null) entries.push(entry);
  });
  // A reservation is stale only once its release has been swept.
  for (const target of targets.value.filter(({ isReservation }) => isReservation)) {
    const { ownerDeployment, state } = await loadReleaseState(input.openStateStore(target));
    if (ownerDeployment === null && state.kind === 'none') await removeLockIfStale(input, target);
  }
  const reason = summarizeSweep(entries);
  const rollouts = entries.flatMap(listMemberEntries);
  return toJobResult({ kind: 'accepted', reason, rollouts, failed: reason.code === 'sweep-failed' });
};

const summarizeSweep = (entries: readonly RolloutEntry[]): Reason => {
  const failedCount = entries.filter(({ failed }) => failed).length;
  if (failedCount > 0) {
    const text = `${failedCount} of ${entries.length} rollouts could not be recovered`;
    return { code: 'sweep-failed', text, metric: null };
  }
  if (entries.length === 0) return { code: 'swept', text: 'No rollout is in progress', metric: null };
  const text = entries.length === 1 ? 'Checked 1 rollout' : `Checked ${entries.length} rollouts`;
  return { code: 'swept', text, metric: null };
};

const recoverRolloutIfOrphaned = async (input: ControlInput, target: OpenRollout): Promise<RolloutEntry | null> => {
  if (target.hasOnlyLease === true) return removeLockIfStale(input, target);
  const initialEntry = await loadRolloutEntry(input, target);
  if (initialEntry?.rollout == null) return initialEntry;
  const log = createRolloutPrefixedLog(input, initialEntry.rollout);
  const deps = { ...input, store: input.openStateStore(target), log };
  const holdEndsAt = getFailedCanaryExpiry(initialEntry.rollout);
  if (holdEndsAt !== null && input.clock.now() < holdEndsAt && !(await hasPendingAbort(deps.store)))
    return { ...initialEntry, note: `The failed canary is kept for debugging until ${formatTime(holdEndsAt)}` };

  let chooseAction = chooseSweepAction;
  if (needsManualAction(initialEntry.rollout)) {
    const { record } = initialEntry.rollout;
    const haltedAction = await findHaltedRolloutAction(deps, initialEntry.rollout);
    if (haltedAction === null) return { ...initialEntry, ...HALTED_ENTRY_FIELDS };
    // The recovery that was chosen for the halted rollout applies only if no other run has changed that rollout in the
    // meantime.
    chooseAction = (saved) => (saved.record.finishedAt === record.finishedAt ? haltedAction : chooseSweepAction(saved));
  }

  const takeover = await takeOverRollout(deps, chooseAction, createContextForRollout);
  if (takeover.kind === 'none') return null;
  if (takeover.kind === 'held')
    return { ...initialEntry, lock: 'held', runUrl: takeover.runUrl, note: 'A run controls it' };
  if (takeover.kind !== 'taken') return { ...initialEntry, lock: 'free', note: takeover.why, failed: true };
  const onlySamples = takeover.rollout.control.isSampleOnly && takeover.commandEvents.length === 0;
  const context = onlySamples
    ? { ...takeover.context, ...buildSamplingOverrides(takeover.context.store) }
    : takeover.context;
  const result = await runRolloutToEnd(deps, context, takeover.rollout, takeover.commandEvents);
  logImpactOfRecoveredRollout(deps, result);
  const { outcome } = result;
  const finalRollout = outcome.kind === 'finished' ? outcome.rollout : takeover.rollout;
  return {
    ...initialEntry,
    rollout: finalRollout,
    isTakenOver: true,
    lock: 'free',
    note: describeSweptRollout(finalRollout),
    failed: finalRollout.phase === 'halted',
  };
};

/**
 * A sweep that only samples a paused rollout soon ends by itself. It ignores a cancellation, because its pod's eviction
 * must not roll back a healthy canary. It leaves a new `resume` or `promote` pending, so that the sender takes over,
 * which has the release's files and reports to GitHub.
 */
const buildSamplingOverrides = (store: StateStore): { cancelSignal: AbortSignal; store: StateStore } => ({
  cancelSignal: new AbortController().signal,
  store: {
    ...store,
    async *watchCommands(signal) {
      for await (const command of store.watchCommands(signal))
        if (command.name !== 'resume' && command.name !== 'promote') yield command;
    },
  },
});

/** A lock that has no rollout state is taken over and deleted once it stops being renewed. */
const removeLockIfStale = async (
  input: ControlInput,
  { namespace, deployment }: OpenRollout,
): Promise<RolloutEntry> => {
  const deps = { ...input, store: input.openStateStore({ namespace, deployment }) };
  const takeover = await takeOverRollout(
    deps,
    () => ({ declineReason: 'A run has just started' }),
    createContextForRollout,
  );
  const entry = { namespace, deployment, rollout: null, runUrl: null, failed: false } as const;
  if (takeover.kind === 'held')
    return { ...entry, lock: 'held', runUrl: takeover.runUrl, note: 'A run has just started' };
  if (takeover.kind === 'failed') return { ...entry, lock: 'free', note: takeover.why, failed: true };
  if (takeover.kind !== 'none')
    return { ...entry, lock: 'free', note: 'A rollout has just started. Run the sweep again' };
  return { ...entry, lock: 'free', note: 'Removed the stale lock of a run that ended before its rollout started' };
};

/**
 * A sweep reconciles several rollouts concurrently, so each log line names its namespace and Deployment. The lines of a
 * release of several already name their Deployment.
 */
const createRolloutPrefixedLog = ({ log }: ControlInput, { plan, members }: Rollout): ControlInput['log'] => {
  const { namespace, deployment } = plan.target;
  const prefix = members === undefined ? `${namespace}/${deployment}` : namespace;
  return (entry) => log({ ...entry, group: 'Sweep', text: `${prefix}: ${entry.text}` });
};

/**
 * True if a rollout halted after stable's update had begun. The healthy version is then serving the users, and an
 * automatic retry would send them to the unhealthy version again.
 */
const needsManualAction = ({ phase, promotion }: Rollout): boolean =>
  phase === 'halted' && promotion.committedAt !== null;

/** Every sweep reports a halted rollout as failed until a person resolves it. */
const HALTED_ENTRY_FIELDS = { note: 'Halted. Manual action is required', failed: true } as const;

const COMMAND_READ_TIMEOUT_MS = 10_000;

const hasPendingAbort = async (store: StateStore): Promise<boolean> => {
  const pendingCommand = await store.takePendingCommand(AbortSignal.timeout(COMMAND_READ_TIMEOUT_MS));
  return pendingCommand.kind === 'ok' && pendingCommand.value?.name === 'abort';
};

const HOTFIX_REASON: Reason = {
  code: 'stable-changed',
  text: 'Another version was deployed to stable after the halt',
  metric: null,
};

/**
 * True if stable is ready with a version other than the old one, the released one, or the one it had when the rollout
 * halted.
 */
const isStableRunningHotfix = ({ plan, observation }: Rollout, stable: VersionStatus | null): boolean => {
  if (stable === null || !stable.rolledOut || stable.ready === 0 || stable.hasNewVersion === true) return false;
  const stableAtHalt = observation?.stable;
  return (
    !isStableOnOldVersion(plan, stable) &&
    (stableAtHalt?.restartFreeHash ?? stableAtHalt?.templateHash) !== (stable.restartFreeHash ?? stable.templateHash)
  );
};

/**
 * Chooses what a sweep does with a rollout that halted during its promotion. Returns null unless a command is pending,
 * stable got a hotfix, or the version that serves the users has no ready pods.
 */
const findHaltedRolloutAction = async (
  input: ControlInput & { readonly store: StateStore },
  haltedRollout: Rollout,
): Promise<TakeoverOptions | null> => {
  const pendingCommand = await input.store.takePendingCommand(AbortSignal.timeout(COMMAND_READ_TIMEOUT_MS));
  const command = pendingCommand.kind === 'ok' ? pendingCommand.value : null;
  if (
    command !== null &&
    findCommandRejection(reopenSavedRollout(haltedRollout, null, input.clock.now()), command) === null
  )
    return { stopReason: null };
  const workload = findWorkloadAdapter(input, haltedRollout.plan);
  if (workload === null || !canUndoPromotion(haltedRollout)) return null;
  const members = listMembers(haltedRollout);
  for (const member of members) {
    const versions = await readVersionStatuses({ cluster: input.cluster, workload }, member);
    if (versions === null) continue;
    // A hotfix of one Deployment does not show whether the others should go back, so a person decides that.
    if (members.length === 1 && isStableRunningHotfix(member, versions.stable)) return { stopReason: HOTFIX_REASON };
    const stage = findNeededFailover(member, versions);
    const { deployment } = member.plan.target;
    if (stage !== null) return { stopReason: null, isSampleOnly: true, failover: { deployment, stage, versions } };
  }
  return null;
};

const chooseSweepAction = (saved: Rollout): TakeoverOptions | TakeoverRefusal => {
  if (needsManualAction(saved)) return { declineReason: HALTED_ENTRY_FIELDS.note };
  const isPaused = saved.phase === 'left' || saved.control.paused !== null;
  return isPaused ? { stopReason: null, isSampleOnly: true } : { stopReason: ORPHANED_ROLLOUT_REASON };
};

const describeSweptRollout = (rollout: Rollout): string => {
  const { phase, reason, analysis, promotion, traffic } = rollout;
  switch (phase) {
    case 'promoted':
      return 'Promotion finished';
    case 'passed':
      return 'The canary passed, and was removed';
    case 'rolled-back':
      return `Rolled back: ${reason?.text ?? ''}`;
    case 'left':
      if (promotion.committedAt !== null && traffic.desired.canary === 0)
        return 'Waiting for the deploy step. The canary had no ready pods, so stable has all traffic';
      if (analysis.metrics.some(({ noDataSince }) => noDataSince !== null))
        return 'Paused. There was no data to analyse';
      return hasOpenFinding(rollout) ? 'Paused. A finding against the canary is open' : 'Paused. The canary is healthy';
    default:
      if (reason?.code === 'release-incomplete') return `Stable has the new version and all traffic. ${reason.text}`;
      return `Could not be recovered: ${reason?.text ?? ''}`;
  }
};
