import { readObjects } from '../../../base/calls/read-objects.ts';
import { retryUntilOk } from '../../../base/calls/retry.ts';
import { ObjectCache } from '../../../base/kube/objects.ts';
import { buildStateObjectName } from '../../../base/kube/state-name.ts';
import type { RolloutCommand } from '../../../base/model/command.ts';
import { getStateOwner, listMembers } from '../../../base/model/group.ts';
import type { Observation } from '../../../base/model/observation.ts';
import type { Reason } from '../../../base/model/reason.ts';
import { isTerminalPhase, type Rollout } from '../../../base/model/rollout.ts';
import type { RolloutEvent } from '../../../base/model/rollout-events.ts';
import type { Until } from '../../../base/model/spec.ts';
import { updateRollout } from '../../../base/model/update-rollout.ts';
import { getWorkloadKind } from '../../../base/model/workload-kind.ts';
import type { StateStore } from '../../../base/ports/state-store.ts';
import { type Ms, ok, problem, type Result } from '../../../base/util/units.ts';
import { combineMembers } from '../machine/group/view.ts';
import type { Failover } from '../machine/phases/failover.ts';
import { reopenSavedRollout } from '../machine/reopen.ts';
import { isStableUnableToTakeTraffic, startFailover } from '../machine/transitions.ts';
import { getMemberContext, type JobDependencies, type ReconcileContext } from './context.ts';
import { isLockStillValid, releaseLock } from './lease.ts';
import { executeWriteIntent } from './write.ts';

/** The time limit for acquiring the lock. A dead run's Lease is watched for its whole duration before it is taken. */
const ACQUIRE_TIMEOUT_MS = 120_000;
const CLAIM_TIMEOUT_MS = 15_000;
const CLAIM_RETRIES = { tries: 3, pauseMs: 1_000 } as const;
const READ_TIMEOUT_MS = 10_000;

/** Describes how to continue a rollout that is taken over. It is decided once the saved state has been read. */
export interface TakeoverOptions {
  /** Why the rollout must not continue, or null if it may. */
  readonly stopReason: Reason | null;
  /** True if the rollout is opened only to sample its metrics once. */
  readonly isSampleOnly?: boolean;
  /** The command that this job was started to apply. */
  readonly command?: RolloutCommand | null;
  /** The point at which this job pauses the rollout. If null, the rollout's saved `until` applies. */
  readonly until?: Until | null;
  /**
   * The cause to record if the rollout is opened only to sample its metrics (`checks`), and must be paused for that.
   */
  readonly pauseCause?: string;
  /**
   * The stage that moves all traffic to the only version with ready pods. It is set if a halted rollout is reopened
   * only for that.
   */
  readonly failover?: { readonly deployment: string; readonly stage: Failover; readonly versions: VersionStatuses };
}

export interface LockHeldResult {
  readonly kind: 'held';
  readonly holder: string;
  readonly runUrl: string | null;
  readonly heldSince: string | null;
  readonly holderStep: string | null;
}

export interface SuccessfulTakeover {
  readonly kind: 'taken';
  readonly context: ReconcileContext;
  readonly rollout: Rollout;
  /** The events for pending commands, which the reconcile loop handles first. */
  readonly commandEvents: readonly RolloutEvent[];
}

export type TakeoverResult =
  | { readonly kind: 'none' }
  | LockHeldResult
  /** The takeover failed. `canRetry` is true if a later attempt may succeed. */
  | { readonly kind: 'failed'; readonly why: string; readonly canRetry: boolean }
  /** The rollout was deliberately not reopened, and is unchanged. */
  | { readonly kind: 'declined'; readonly why: string }
  | SuccessfulTakeover;

/** The decision to leave a rollout alone after reading its state, with the reason. */
export interface TakeoverRefusal {
  readonly declineReason: string;
}

type TakeoverInput = Pick<JobDependencies, 'holder' | 'clock'> & { readonly store: StateStore };

/**
 * Takes over a rollout that another run left open. It acquires the lock, loads the state, and marks all of the
 * rollout's objects as this run's before any other write. The state is untrusted until the state store has validated
 * it.
 */
export const takeOverRollout = async <Input extends TakeoverInput>(
  input: Input,
  decideOptions: (saved: Rollout) => TakeoverOptions | TakeoverRefusal,
  connect: (input: Input, saved: Rollout, token: string) => ReconcileContext | null,
): Promise<TakeoverResult> => {
  const acquired = await input.store.acquire(input.holder, AbortSignal.timeout(ACQUIRE_TIMEOUT_MS));
  if (acquired.kind === 'held') return acquired;
  if (acquired.kind === 'failed') return { kind: 'failed', why: acquired.problem.message, canRetry: true };
  const saved = acquired.rollout;
  // Releasing the lock is tried only once, because the action's post step has little time and retries the whole
  // takeover.
  const releaseLockOnce = (state: 'keep' | 'delete'): Promise<unknown> => releaseLock(input, state, 1);
  if (saved === null) {
    await releaseLockOnce('delete');
    return { kind: 'none' };
  }
  if (saved.kind === 'reserved') {
    await releaseLockOnce('keep');
    return { kind: 'held', holder: `the release of ${saved.owner}`, runUrl: null, heldSince: null, holderStep: null };
  }
  if (saved.kind === 'unreadable') {
    await releaseLockOnce('keep');
    return { kind: 'failed', why: `The state of an earlier rollout is unusable: ${saved.why}`, canRetry: false };
  }
  const { rollout } = saved;
  const decision = decideOptions(rollout);
  if ('declineReason' in decision) {
    await releaseLockOnce('keep');
    return { kind: 'declined', why: decision.declineReason };
  }
  const context = connect(input, rollout, acquired.token);
  if (context === null || hasEndedForGood(rollout)) {
    await releaseLockOnce('keep');
    return { kind: 'failed', why: describeUnusableRollout(rollout), canRetry: false };
  }
  for (const member of listMembers(rollout)) {
    if (!(await wouldRollBackToMissingStable(context, member, decision))) continue;
    await releaseLockOnce('keep');
    return { kind: 'declined', why: describeMissingStable(member) };
  }
  const result = await reopenAndClaimRollout(context, rollout, decision);
  if (result.ok) return result.value;
  // The lock is released, so that the next run need not wait for this run's Lease to expire.
  await releaseLockOnce('keep');
  return { kind: 'failed', why: `Could not take over an earlier rollout: ${result.problem}`, canRetry: true };
};

/**
 * True if taking over would roll back although stable is gone, which would take users off the last working pods. Stable
 * may have disappeared while the rollout was paused. This needs a separate check, because the rollback patch is sent
 * without a prior read.
 */
const wouldRollBackToMissingStable = async (
  context: ReconcileContext,
  saved: Rollout,
  { stopReason, command }: TakeoverOptions,
): Promise<boolean> => {
  const isForward =
    saved.promotion.committedAt === null &&
    saved.control.phaseOnReopen !== null &&
    saved.control.phaseOnReopen !== 'rolling-back';
  if (
    !isForward ||
    (stopReason === null && command?.name !== 'abort') ||
    !getWorkloadKind(saved.plan.target).updatesStable
  )
    return false;
  return isStableUnableToTakeTraffic(saved, await readVersionStatuses(context, saved));
};

const describeMissingStable = ({ plan: { target } }: Rollout): string =>
  `Deployment ${target.deployment} has no pods to take the traffic, so the canary keeps serving. Restore stable, then run the \`abort\` command`;

const reopenAndClaimRollout = async (
  context: ReconcileContext,
  saved: Rollout,
  options: TakeoverOptions,
): Promise<Result<SuccessfulTakeover, string>> => {
  const { clock, store } = context;
  // A command that was sent while no job was running is applied before anything else.
  const pending = await store.takePendingCommand(AbortSignal.timeout(READ_TIMEOUT_MS)).catch(() => null);
  const commands: RolloutCommand[] = [];
  if (pending?.kind === 'ok' && pending.value !== null) commands.push(pending.value);
  if (options.command != null) commands.push(options.command);
  const members = listMembers(saved).map((member) => applyTakeoverOptions(member, options, clock.now()));
  for (const member of members.filter(({ phase }) => !isTerminalPhase(phase))) {
    const claim = await takeOwnershipOfRolloutObjects(getMemberContext(context, member), member);
    if (!claim.ok) return claim;
  }
  const rollout = combineMembers(members);
  const now = clock.now();
  const commandEvents = commands.map((command): RolloutEvent => ({ kind: 'commanded', now, command }));
  return ok({ kind: 'taken', context, rollout, commandEvents });
};

const hasEndedForGood = ({ phase, control }: Rollout): boolean =>
  isTerminalPhase(phase) && control.phaseOnReopen === null;

const applyTakeoverOptions = (
  saved: Rollout,
  { stopReason, isSampleOnly = false, until, pauseCause, failover }: TakeoverOptions,
  now: Ms,
): Rollout => {
  const isFailoverOfOtherMember = failover !== undefined && failover.deployment !== saved.plan.target.deployment;
  if (hasEndedForGood(saved) || isFailoverOfOtherMember) return saved;
  const reopenedRollout = reopenSavedRollout(saved, stopReason, now);
  const paused = reopenedRollout.control.paused ?? (pauseCause === undefined ? null : { by: pauseCause, since: now });
  const rollout = updateRollout(reopenedRollout, { control: { isSampleOnly, paused } });
  if (failover !== undefined) return startFailover(rollout, failover.stage, failover.versions, now);
  return until == null ? rollout : withUntilGate(rollout, until);
};

const withUntilGate = (rollout: Rollout, until: Until): Rollout =>
  updateRollout(rollout, {
    plan: { ...rollout.plan, policy: { ...rollout.plan.policy, until } },
    control: { isUntilReached: false },
  });

/**
 * Marks the rollout's objects as this run's, with an annotation or label. The write is retried, because traffic may
 * still be on the canary and one lost request must not end the takeover.
 */
const takeOwnershipOfRolloutObjects = async (
  context: ReconcileContext,
  rollout: Rollout,
): Promise<Result<null, string>> => {
  const intent = rollout.promotion.committedAt === null ? 'claim' : 'hold';
  // Each attempt returns two nested results. The outer one decides whether to retry, and the inner one says whether
  // this run now owns the objects.
  const result = await retryUntilOk<Result<null, string>>(context.clock, CLAIM_RETRIES, async (isRetry) => {
    const signal = AbortSignal.timeout(CLAIM_TIMEOUT_MS);
    // The Lease is renewed before a retry, because three attempts can outlast it. A patch sent after the Lease expired
    // could take the objects from a run that has taken over since.
    const renewal = isRetry ? await context.store.renew(signal) : null;
    if (renewal?.kind === 'lost') return ok(problem(renewal.how));
    const options = { signal, updateCache: () => undefined, shouldContinue: () => isLockStillValid(context) };
    const outcome = await executeWriteIntent(context, rollout, { kind: intent }, ObjectCache.EMPTY, options);
    if (outcome.kind === 'done') return ok(ok(null));
    return outcome.kind === 'refused' && outcome.final ? ok(problem(outcome.reason)) : problem(outcome.reason);
  });
  return result.ok ? result.value : result;
};

const describeUnusableRollout = ({ phase, plan }: Rollout): string =>
  isTerminalPhase(phase)
    ? `An earlier rollout ended (${phase}) and left its state behind. Delete ConfigMap ${buildStateObjectName(getStateOwner(plan.target))}`
    : 'An earlier rollout uses a router that this version of the action does not support';

// The status of stable and the canary, as read without the lock for a rollout that no run controls.

type VersionStatuses = Pick<Observation, 'stable' | 'canary'>;

/** Reads the status of stable and the canary. Returns null if the cluster cannot be read. */
export const readVersionStatuses = async (
  { cluster, workload }: Pick<ReconcileContext, 'cluster' | 'workload'>,
  { plan: { target } }: Rollout,
): Promise<VersionStatuses | null> => {
  const read = await readObjects(cluster, workload.listReads(target, true), AbortSignal.timeout(READ_TIMEOUT_MS));
  return read.kind === 'read' ? workload.observe(read.cache, target) : null;
};
