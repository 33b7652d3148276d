import type { JournalEntry } from '../model/journal.ts';
import type { PodNote, RunOutcome } from '../model/outcome.ts';
import type { Rollout } from '../model/rollout.ts';

export type { PodNote };

/**
 * Shows a rollout's state and log to people. An exception from a reporter is logged as a warning, and never changes the
 * outcome.
 */
export interface Reporter {
  readonly name: string;
  /**
   * Reports progress, such as a new phase, step, command or wait. The rollout never waits for it. While a reporter is
   * busy, only the newest report of each rollout is kept.
   */
  report(rollout: Rollout, journal: readonly JournalEntry[]): Promise<void>;
  /**
   * Reports the outcome once, at the end of the command. The outcome may also be a plan, a rejection, or a rollout that
   * is left paused.
   */
  conclude(outcome: RunOutcome, journal: readonly JournalEntry[], pods: readonly PodNote[]): Promise<void>;
}
