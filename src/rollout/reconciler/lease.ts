// Holding the lock: renewing its Lease, noticing its loss, and giving it back.
import { type Ms, ok, problem } from '../../util/units.ts';
import type { Rollout } from '../model/rollout.ts';
import type { ReconcileContext } from './context.ts';
import { retry } from './retry.ts';

const RENEW_EVERY_MS: Ms = 10_000;
const RENEW_AGAIN_MS: Ms = 2_000;
const CALL_MS: Ms = 10_000;
const RELEASE_MS: Ms = 20_000;
/** A loop that runs has something to do more often; one that did not was suspended with its machine. */
const ASLEEP_MS: Ms = 30_000;

type Holding = Pick<ReconcileContext, 'store' | 'clock'>;

/** Renews the lock until the signal fires, or tells how it was lost. */
export const keepLease = async (
  { store, clock }: Holding,
  signal: AbortSignal,
  lost: (how: string) => void,
): Promise<void> => {
  let pauseMs = RENEW_EVERY_MS;
  while (!signal.aborted) {
    const isOver = await clock.sleepUntil(clock.now() + pauseMs, signal).then(
      () => false,
      () => true,
    );
    if (isOver) return;
    // One that fails is tried again soon: the lease lasts for three, and nothing goes forward once it may have run out.
    const limit = AbortSignal.any([signal, AbortSignal.timeout(CALL_MS)]);
    const renewed = await store.renew(limit).catch(() => null);
    if (renewed?.kind === 'lost') return lost(renewed.how);
    pauseMs = renewed?.kind === 'saved' ? RENEW_EVERY_MS : RENEW_AGAIN_MS;
  }
};

/**
 * How the lock was lost while the machine slept, or null. Asked before anything else is decided: every deadline has passed
 * by then, and a rollout that another run has taken over is not this one's to call failed.
 */
export const lostAsleep = async ({ store, clock }: Holding, awakeAt: Ms): Promise<string | null> => {
  const now = clock.now();
  if (now - awakeAt < ASLEEP_MS || now < (store.heldUntil() ?? now)) return null;
  const renewed = await store.renew(AbortSignal.timeout(CALL_MS)).catch(() => null);
  return renewed?.kind === 'lost' ? renewed.how : null;
};

/** While the lock may be another's by now, no forward write is sent. */
export const holdsLock = ({ store, clock }: Holding): boolean => clock.now() < (store.heldUntil() ?? 0);

/** Gives the lock back, and keeps or deletes the saved state; a rollout is saved first, and kept. null: done, else why not. */
export const releaseLock = async (
  { store, clock }: Holding,
  state: 'keep' | 'delete' | Rollout,
  tries = 4,
): Promise<string | null> => {
  const result = await retry(clock, { tries, pauseMs: 2_000 }, async () => {
    const saved = typeof state === 'string' ? null : await store.save(state, AbortSignal.timeout(CALL_MS));
    if (saved?.kind === 'failed') return problem(saved.problem.message);
    const released = await store.release(state !== 'delete', AbortSignal.timeout(RELEASE_MS));
    return released.kind === 'failed' ? problem(released.problem.message) : ok(null);
  });
  return result.ok ? null : result.problem;
};

/** How the lock was lost; null: it was not. */
export type LockLoss = () => Promise<string | null>;

/** For work that saves no state: renews a lock that is held while `work` runs, then gives it back unless it was lost. */
export const withLease = async <Value>(
  holding: Holding,
  work: (lockLoss: LockLoss) => Promise<Value>,
): Promise<Value> => {
  const over = new AbortController();
  let lost: string | null = null;
  let awakeAt = holding.clock.now();
  const keeper = keepLease(holding, over.signal, (how) => {
    lost = how;
  });
  const value = await work(async () => {
    const asleep = lost ?? (await lostAsleep(holding, awakeAt));
    awakeAt = holding.clock.now();
    lost ??= asleep;
    return lost;
  }).finally(() => over.abort());
  await keeper;
  if (lost === null) await releaseLock(holding, 'delete');
  return value;
};
