// A CronJob that sweeps holds the lock of a paused rollout for a part of every minute. Other jobs wait for it, instead
// of being refused as if a release were running.

import type { StateStore } from '../../base/ports/state-store.ts';
import type { Ms } from '../../base/util/units.ts';
import { type JobDependencies, loadReleaseState } from '../../core/rollout/run.ts';

const MAX_SWEEP_WAIT_MS: Ms = 60_000;
const POLL_INTERVAL_MS: Ms = 1_000;

const isSweepRunning = async (store: StateStore): Promise<boolean> => {
  const { state } = await loadReleaseState(store);
  if (state.kind !== 'open' || state.lock === null || state.saved.kind !== 'rollout') return false;
  // The saved phase is `left` in the moments after the sweep has taken the lock, and before it releases it.
  return state.saved.rollout.control.isSampleOnly || state.saved.rollout.phase === 'left';
};

/** Returns true if a sweep was analysing the paused rollout, and has stopped since. */
export const waitForRunningSweep = async (
  { clock, cancelSignal, log }: Pick<JobDependencies, 'clock' | 'cancelSignal' | 'log'>,
  store: StateStore,
): Promise<boolean> => {
  if (!(await isSweepRunning(store))) return false;
  log({
    at: clock.now(),
    group: 'Lock',
    level: 'info',
    text: 'Waiting up to 1m for a sweep that is analysing the paused canary',
  });
  const giveUpAt = clock.now() + MAX_SWEEP_WAIT_MS;
  while (clock.now() < giveUpAt && !cancelSignal.aborted) {
    await clock.sleepUntil(clock.now() + POLL_INTERVAL_MS, cancelSignal).catch(() => undefined);
    if (!(await isSweepRunning(store))) return true;
  }
  return false;
};
