import type { Ms } from '../../util/units.ts';
import type { ReconcileContext } from './context.ts';

const RENEW_EVERY_MS: Ms = 10_000;
const RENEW_AGAIN_MS: Ms = 2_000;
const CALL_MS: Ms = 10_000;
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
