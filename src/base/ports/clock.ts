import type { Ms } from '../util/units.ts';

export interface Clock {
  /** Returns the current time in milliseconds since the Unix epoch. */
  now(): Ms;
  /**
   * Resolves at the given time, or immediately if that time has passed. Rejects if the signal is aborted. The error may
   * be an `AbortError` instead of the signal's reason.
   */
  sleepUntil(at: Ms, signal: AbortSignal): Promise<void>;
}
