// A release of several Deployments holds only the lock of the first. It reserves each of the others with a pointer to
// that lock, so that a run or command for any of them finds the release.

import type { StateStore } from '../../../base/ports/state-store.ts';
import type { Ms } from '../../../base/util/units.ts';
import type { JobDependencies } from './context.ts';
import { releaseLock } from './lease.ts';

type ReservationInput = Pick<JobDependencies, 'holder' | 'clock'> & { readonly store: StateStore };

const STATE_LOAD_TIMEOUT_MS: Ms = 30_000;
const RESERVATION_TIMEOUT_MS: Ms = 60_000;

/** Writes or deletes one reservation. Returns why that failed, or null. Another release's state is never touched. */
const writeReservation = async (
  input: ReservationInput,
  owner: string,
  isReserved: boolean,
): Promise<string | null> => {
  const signal = AbortSignal.timeout(RESERVATION_TIMEOUT_MS);
  const lock = await input.store.acquire(input.holder, signal);
  if (lock.kind === 'failed') return lock.problem.message;
  if (lock.kind === 'held') return `another run holds its lock (${lock.runUrl ?? lock.holder})`;
  const isFree = lock.rollout === null || (lock.rollout.kind === 'reserved' && lock.rollout.owner === owner);
  if (!isFree) {
    await releaseLock(input, 'keep');
    return 'another rollout of it is unfinished';
  }
  if (!isReserved) return releaseLock(input, 'delete');
  const saved = await input.store.saveReservation(owner, signal);
  if (saved.kind === 'saved') return releaseLock(input, 'keep');
  await releaseLock(input, 'delete');
  return saved.kind === 'lost' ? saved.how : saved.problem.message;
};

/** Deletes a group's reservations. One that remains has no effect once the state is gone, and `sweep` deletes it. */
export const removeReservations = async (
  input: ReservationInput,
  [owner = '', ...others]: readonly string[],
): Promise<void> => {
  for (const name of others) await writeReservation({ ...input, store: input.store.openOther(name) }, owner, false);
};

/** Reserves a group's Deployments, or none of them. Returns why that failed, or null. */
export const reserveDeployments = async (
  input: ReservationInput,
  [owner = '', ...others]: readonly string[],
): Promise<string | null> => {
  for (const [index, name] of others.entries()) {
    const why = await writeReservation({ ...input, store: input.store.openOther(name) }, owner, true);
    if (why === null) continue;
    await removeReservations(input, [owner, ...others.slice(0, index)]);
    return `Could not lock Deployment ${name}: ${why}`;
  }
  return null;
};

export interface ReleaseState {
  /** The Deployment that has the state, or null if it is the one that was asked for. */
  readonly ownerDeployment: string | null;
  readonly store: StateStore;
  readonly state: Awaited<ReturnType<StateStore['load']>>;
}

/** Loads a Deployment's state. For a reserved Deployment, that is the state of the release that reserved it. */
export const loadReleaseState = async (ownStore: StateStore): Promise<ReleaseState> => {
  const state = await ownStore.load(AbortSignal.timeout(STATE_LOAD_TIMEOUT_MS));
  if (state.kind !== 'open' || state.saved.kind !== 'reserved')
    return { ownerDeployment: null, store: ownStore, state };
  const { owner } = state.saved;
  const store = ownStore.openOther(owner);
  return { ownerDeployment: owner, store, state: await store.load(AbortSignal.timeout(STATE_LOAD_TIMEOUT_MS)) };
};
