// The interfaces that the GitHub Action and the CLI each implement, so that both can run the same commands.
import type { JournalEntry } from '../model/journal.ts';
import type { JobResult } from '../model/outcome.ts';
import type { RunInfo } from '../model/plan.ts';
import type { Rollout } from '../model/rollout.ts';
import type { ControlSpec, Spec } from '../model/spec.ts';
import type { Notifier } from './notification-target.ts';
import type { LockHolder } from './state-store.ts';

export type EnvironmentVariables = Readonly<Record<string, string | undefined>>;

export interface Log {
  entry(entry: JournalEntry): void;
  /** Logs a warning without adding it to the rollout log that reports include. */
  warning(text: string): void;
}

/** The record that a process saves so that a later process can finish the rollout if the first is killed. */
export interface SavedRun {
  readonly target: { readonly namespace: string; readonly deployment: string };
  readonly rolloutId: string;
  readonly holder: string;
  readonly finished: boolean;
}

/** The person or job that sent a command, such as `pause` or `abort`, to a rollout in progress. */
export interface CommandSender {
  readonly login: string | null;
  readonly commandId: string;
  /** The rollout that the command is for. If null, the command applies to whichever rollout is in progress. */
  readonly rolloutId: string | null;
  /**
   * Explains why the sender may not control this rollout, or returns null if they may. A command in a comment only
   * applies to the rollout of its pull request.
   */
  readonly explainRejection: (rollout: Rollout) => string | null;
}

export interface Host {
  readonly log: Log;
  readonly cancelSignal: AbortSignal;
  readonly files: {
    /**
     * Parses the configuration again, for a release that Flagger or Argo Rollouts runs. Returns null if it is invalid
     * for those controllers.
     */
    readonly readForController: () => Spec | ControlSpec | null;
    readonly saveRun: (savedRun: SavedRun) => void;
  };
  readonly identity: {
    readonly run: RunInfo;
    readonly holder: LockHolder;
    /**
     * The id for a rollout that this process starts. A rollout that it takes over keeps its own id. In the post step,
     * this is the id that the main step saved.
     */
    readonly rolloutId: string;
  };
  readonly reporters: {
    /** Reports progress, such as a new phase, step, command or wait. The rollout never waits for it. */
    readonly reportProgress: (rollout: Rollout) => void;
    readonly onRolloutUpdate?: (rollout: Rollout) => void;
    readonly onRolloutEnded?: (result: JobResult) => void;
    /**
     * Reports a release that another process started to GitHub. It does not write the job summary or send
     * notifications. Resolves to false if part of the report was not delivered, or if this process does not report to
     * GitHub.
     */
    readonly reportForeignRollout: (rollout: Rollout) => Promise<boolean>;
    readonly notifier: Notifier | null;
  };
}
