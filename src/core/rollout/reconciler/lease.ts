// Holds the rollout's lock: renews its Lease, detects its loss, and releases it.

import { retryUntilOk } from '../../../base/calls/retry.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { type Ms, ok, problem } from '../../../base/util/units.ts';
import type { ReconcileContext } from './context.ts';

const RENEW_INTERVAL_MS: Ms = 10_000;
const RENEW_RETRY_MS: Ms = 2_000;
const REQUEST_TIMEOUT_MS: Ms = 10_000;
const RELEASE_TIMEOUT_MS: Ms = 20_000;
/**
 * A running reconcile loop handles events at shorter intervals than this. A longer gap means that the runner was
 * suspended.
 */
const MIN_SUSPENSION_MS: Ms = 30_000;

type LockContext = Pick<ReconcileContext, 'store' | 'clock'>;

/** Renews the Lease until the signal fires. If the lock is lost, it calls `onLost` with the reason and stops. */
export const renewLeaseUntilAborted = async (
  { store, clock }: LockContext,
  signal: AbortSignal,
  onLost: (how: string) => void,
): Promise<void> => {
  let pauseMs = RENEW_INTERVAL_MS;
  while (!signal.aborted) {
    const isAborted = await clock.sleepUntil(clock.now() + pauseMs, signal).then(
      () => false,
      () => true,
    );
    if (isAborted) return;
    // A failed renewal is retried soon. The Lease lasts for three renewal intervals, and once it may have expired, no
    // write that advances the rollout is sent.
    const callSignal = AbortSignal.any([signal, AbortSignal.timeout(REQUEST_TIMEOUT_MS)]);
    const renewal = await store.renew(callSignal).catch(() => null);
    if (renewal?.kind === 'lost') return onLost(renewal.how);
    pauseMs = renewal?.kind === 'saved' ? RENEW_INTERVAL_MS : RENEW_RETRY_MS;
  }
};

/**
 * Returns how the lock was lost while the runner was suspended, or null. This check comes before any other decision.
 * After a suspension every deadline has passed, and this run must not fail a rollout that another run has taken over.
 */
export const checkLockAfterSuspension = async ({ store, clock }: LockContext, awakeAt: Ms): Promise<string | null> => {
  const now = clock.now();
  if (now - awakeAt < MIN_SUSPENSION_MS || now < (store.heldUntil() ?? now)) return null;
  const renewal = await store.renew(AbortSignal.timeout(REQUEST_TIMEOUT_MS)).catch(() => null);
  return renewal?.kind === 'lost' ? renewal.how : null;
};

/**
 * True while this run's Lease cannot have expired. Writes that advance the rollout are sent only while this is true.
 */
export const isLockStillValid = ({ store, clock }: LockContext): boolean => clock.now() < (store.heldUntil() ?? 0);

/**
 * Releases the lock, and keeps or deletes the saved state. If `state` is a rollout, it is saved first and kept. Returns
 * null on success, and otherwise the error message.
 */
export const releaseLock = async (
  { store, clock }: LockContext,
  state: 'keep' | 'delete' | Rollout,
  tries = 4,
): Promise<string | null> => {
  const result = await retryUntilOk(clock, { tries, pauseMs: 2_000 }, async () => {
    const saveResult =
      typeof state === 'string' ? null : await store.save(state, AbortSignal.timeout(REQUEST_TIMEOUT_MS));
    if (saveResult?.kind === 'failed') return problem(saveResult.problem.message);
    const releaseResult = await store.release(state !== 'delete', AbortSignal.timeout(RELEASE_TIMEOUT_MS));
    return releaseResult.kind === 'failed' ? problem(releaseResult.problem.message) : ok(null);
  });
  return result.ok ? null : result.problem;
};

/** Returns how the lock was lost, or null if this run still holds it. */
export type LockLossCheck = () => Promise<string | null>;

/**
 * Runs work that saves no state, and renews the already acquired Lease meanwhile. The lock is released afterwards,
 * unless it was lost.
 */
export const runWhileHoldingLease = async <Value>(
  context: LockContext,
  work: (checkLockLoss: LockLossCheck) => Promise<Value>,
): Promise<Value> => {
  const stopRenewal = new AbortController();
  let lossReason: string | null = null;
  let awakeAt = context.clock.now();
  const renewalLoop = renewLeaseUntilAborted(context, stopRenewal.signal, (how) => {
    lossReason = how;
  });
  const value = await work(async () => {
    const detectedLoss = lossReason ?? (await checkLockAfterSuspension(context, awakeAt));
    awakeAt = context.clock.now();
    lossReason ??= detectedLoss;
    return lossReason;
  }).finally(() => stopRenewal.abort());
  await renewalLoop;
  if (lossReason === null) await releaseLock(context, 'delete');
  return value;
};
