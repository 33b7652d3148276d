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
  /** Reports progress after each step and each phase change. The rollout never waits for it. */
  report(rollout: Rollout, journal: readonly JournalEntry[]): Promise<void>;
  /** Reports the outcome once, when the rollout has ended. */
  conclude(outcome: RunOutcome, journal: readonly JournalEntry[], pods: readonly PodNote[]): Promise<void>;
}
