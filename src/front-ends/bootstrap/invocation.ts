// The types that the GitHub Action and the CLI pass to the code that they share.

import type { createClusterClient } from '../../adapters/cluster/cluster.ts';
import type { RunContext } from '../../adapters/github/context.ts';
import type { UnsentReports } from '../../adapters/github/outbox.ts';
import type { FindConversions } from '../../base/kube/manifests/read.ts';
import type { JournalEntry } from '../../base/model/journal.ts';
import type { JobResult } from '../../base/model/outcome.ts';
import type { Rollout } from '../../base/model/rollout.ts';
import type { EnvironmentVariables, Log, SavedRun } from '../../base/ports/host.ts';
import type { SecretMasker } from '../../config/secrets/masker.ts';

export interface InvocationInputs {
  /** The trimmed input values by name. Empty inputs are omitted. */
  readonly values: Readonly<Record<string, string>>;
  /**
   * The lowercase names that are not declared inputs. They are unknown `with:` keys, or `INPUT_*` environment variables
   * of the job.
   */
  readonly unknown: readonly string[];
}

export interface FrontEndLog extends Log {
  /** Prints a log line that is not part of the rollout's event log. */
  headline(text: string): void;
}

export interface Invocation {
  readonly env: EnvironmentVariables;
  readonly context: RunContext;
  readonly inputs: InvocationInputs;
  readonly log: FrontEndLog;
  readonly cancelSignal: AbortSignal;
  /** The secrets of this process, which `exits.ts` hides. */
  readonly secrets: SecretMasker;
  /** Masks secrets that are obtained at run time, such as exchanged OIDC tokens, in all further output. */
  readonly maskSecrets: (secrets: readonly string[]) => void;
  /**
   * Saves the state that the action's post step needs if this process is killed. Unset in the CLI, which has no post
   * step.
   */
  readonly postStepState?: {
    readonly saveRun: (saved: SavedRun) => void;
    readonly saveResult: (result: JobResult, journal: readonly JournalEntry[]) => void;
    readonly saveUnsent: (unsent: UnsentReports | null) => void;
  };
  /** The absolute paths that the user passed explicitly on the command line. They may be outside the workspace. */
  readonly commandLinePaths?: readonly string[];
  /**
   * Looks up the result of converting a manifest with kubectl or Helm, for a manifest that the built-in parser rejects.
   */
  readonly findConversions?: FindConversions;
  /** Replaces the default way to connect to the cluster, so that the CLI can apply kubectl's flags. */
  readonly connectToCluster?: typeof createClusterClient;
  /** If true, the job summary, pull request comment and commit status are skipped without a warning. */
  readonly skipsGitHub?: boolean;
  /** Called with every state update of a rollout that this process runs. */
  readonly onRolloutUpdate?: (rollout: Rollout) => void;
}
