import type { Entry } from '../rollout/model/journal.ts';
import type { Outcome, PodNote } from '../rollout/model/outcome.ts';
import type { Rollout } from '../rollout/model/rollout.ts';

export type { PodNote };

/**
 * Shows a rollout's state and journal to people. An exception from a reporter is logged as a warning, and never changes
 * the outcome.
 */
export interface Reporter {
  readonly name: string;
  /** Reports progress after each step and each phase change. The rollout never waits for it. */
  report(rollout: Rollout, journal: readonly Entry[]): Promise<void>;
  /** Reports the outcome once, when the rollout has ended. */
  conclude(outcome: Outcome, journal: readonly Entry[], pods: readonly PodNote[]): Promise<void>;
}
