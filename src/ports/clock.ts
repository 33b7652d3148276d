import type { Ms } from '../util/units.ts';

export interface Clock {
  /** Returns the current time in milliseconds since the Unix epoch. */
  now(): Ms;
  /**
   * Resolves at the given time, or immediately if that time has passed. Rejects with the signal's reason if it is
   * aborted.
   */
  sleepUntil(at: Ms, signal: AbortSignal): Promise<void>;
}
