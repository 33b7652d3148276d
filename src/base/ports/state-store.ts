import type { RolloutCommand } from '../model/command.ts';
import type { Rollout } from '../model/rollout.ts';
import type { Ms } from '../util/units.ts';
import type { CallProblem, CallResult } from './cluster.ts';

/**
 * The identity of the run that holds the lock. The id is random, so the action's post step can use it as proof that its
 * own run took the lock.
 */
export interface LockHolder {
  readonly id: string;
  readonly runUrl: string | null;
}

export type AcquireLockResult =
  | {
      readonly kind: 'acquired';
      /**
       * A value that identifies this lock holder and changes with every takeover. Writes are conditional on it, so that
       * a former holder's writes fail.
       */
      readonly token: string;
      readonly rollout: SavedRollout | null;
    }
  | {
      readonly kind: 'held';
      readonly holder: string;
      readonly runUrl: string | null;
      readonly heldSince: string | null;
      readonly holderStep: string | null;
    }
  | { readonly kind: 'failed'; readonly problem: CallProblem };

/** A rollout read back from its ConfigMap. The saved state is untrusted until every field has been validated. */
export type SavedRollout =
  | { readonly kind: 'rollout'; readonly rollout: Rollout }
  /** The Deployment is part of an open release of several, whose state and lock are those of `owner`. */
  | { readonly kind: 'reserved'; readonly owner: string }
  | { readonly kind: 'unreadable'; readonly why: string };

export type StateWriteResult =
  | { readonly kind: 'saved' }
  /** The lock was lost. `how` is a clause for messages, such as `https://… took over the Lease`. */
  | { readonly kind: 'lost'; readonly how: string }
  /** With `isTooLarge`, the state was not sent, and a retry cannot succeed. */
  | { readonly kind: 'failed'; readonly problem: CallProblem; readonly isTooLarge?: true };

export type { RolloutCommand };

/** A Deployment that has rollout state or a Lease in the cluster, because a rollout is in progress or was orphaned. */
export interface OpenRollout {
  readonly namespace: string;
  readonly deployment: string;
  /**
   * True if there is a Lease but no state ConfigMap. Its holder has just started, or died before the first save or
   * after finishing the rollout.
   */
  readonly hasOnlyLease?: boolean;
  /** True if the ConfigMap only points to the state of a release of several Deployments. */
  readonly isReservation?: true;
}

/**
 * Lists the unfinished rollouts in a namespace. If `namespace` is null, it covers the whole cluster, which needs the
 * cluster-wide permission to list ConfigMaps. It returns only names, so each rollout must be loaded through its own
 * state store.
 */
export type ListOpenRollouts = (
  namespace: string | null,
  signal: AbortSignal,
) => Promise<CallResult<readonly OpenRollout[]>>;

/** Keeps a rollout's state in a ConfigMap and its lock in a Lease. Both are named `canary-rollout-<deployment>`. */
export interface StateStore {
  /** Loads the unfinished rollout, if there is one, without taking the lock. */
  load(signal: AbortSignal): Promise<
    /**
     * The rollout has no saved state. If `lock` is set, its holder has just started, or died before the first save or
     * after finishing the rollout.
     */
    | { readonly kind: 'none'; readonly lock: (AcquireLockResult & { kind: 'held' }) | null }
    | {
        readonly kind: 'open';
        readonly saved: SavedRollout;
        /** Set if the lock looks expired. That compares two machines' clocks, so it may only raise a warning. */
        readonly leaseUnrenewedMs?: Ms;
        readonly lock: (AcquireLockResult & { kind: 'held' }) | null;
      }
    | { readonly kind: 'failed'; readonly problem: CallProblem }
  >;
  acquire(holder: LockHolder, signal: AbortSignal): Promise<AcquireLockResult>;
  /**
   * Renews the Lease. A deleted Lease is recreated if the state ConfigMap still has this run's token. Returns `lost` if
   * another run holds the Lease or has held it in the meantime, or if both objects are gone.
   */
  renew(signal: AbortSignal): Promise<StateWriteResult>;
  /**
   * Returns the time until which no other run can take the lock, or null if the lock is not held or was lost. That time
   * is one Lease duration after the last successful renewal was sent. After it, no write that advances the rollout may
   * be sent until a renewal succeeds. If a person deletes the Lease, only the ownership markers that each patch tests
   * prevent concurrent writes.
   */
  heldUntil(): Ms | null;
  /** Saves the rollout state. This run must hold the lock. */
  save(rollout: Rollout, signal: AbortSignal): Promise<StateWriteResult>;
  /** Returns a message if a rollout that has not started yet is too large to be saved until its end, or else null. */
  findSizeProblem(rollout: Rollout, holder: LockHolder): string | null;
  /** Marks this Deployment as part of the release whose lock is that of `owner`. This run must hold both locks. */
  saveReservation(owner: string, signal: AbortSignal): Promise<StateWriteResult>;
  /** Opens the store of another Deployment in the same namespace. */
  openOther(deployment: string): StateStore;
  /**
   * Releases the lock. If `keepState` is false, the state ConfigMap and the Lease are deleted. The deletes carry
   * preconditions, so that they cannot remove another run's objects.
   */
  release(keepState: boolean, signal: AbortSignal): Promise<StateWriteResult>;
  /**
   * Yields each command, such as `pause` or `abort`, once. It watches the state ConfigMap, and polls it every 4 seconds
   * while the watch is forbidden or failing. Ends when the signal is aborted.
   */
  watchCommands(signal: AbortSignal): AsyncIterable<RolloutCommand>;
  /**
   * Returns the pending control command, and marks it as received in the cluster. The value is null if there is no
   * valid command.
   */
  takePendingCommand(signal: AbortSignal): Promise<CallResult<RolloutCommand | null>>;
  /**
   * Stores a command, such as `pause`, for the run that holds the lock. It overwrites any pending command. Returns
   * `missing` if there is no state ConfigMap.
   */
  submitCommand(
    command: Omit<RolloutCommand, 'annotationValue'>,
    signal: AbortSignal,
  ): Promise<CallResult<RolloutCommand>>;
  acknowledge(command: RolloutCommand, signal: AbortSignal): Promise<StateWriteResult>;
}
