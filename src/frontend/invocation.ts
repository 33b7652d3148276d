// What a front end, the GitHub Action or the CLI, passes to the code that both share.
import type { RunContext } from '../github/context.ts';
import type { Unsent } from '../github/outbox.ts';
import type { connect } from '../kube/client/cluster.ts';
import type { FindConversions } from '../kube/manifests/read.ts';
import type { Environment, Log, SavedRun } from '../ports/host.ts';
import type { Rollout } from '../rollout/model/rollout.ts';

export interface Inputs {
  /** Trimmed values by input name. Empty inputs are left out. */
  readonly values: Readonly<Record<string, string>>;
  /** Names that are not inputs, in lower case: keys of `with:`, or variables of the job. */
  readonly unknown: readonly string[];
}

export interface FrontEndLog extends Log {
  /** A line outside of the rollout's event log. */
  headline(text: string): void;
}

export interface Invocation {
  readonly environment: Environment;
  readonly context: RunContext;
  readonly inputs: Inputs;
  readonly log: FrontEndLog;
  readonly cancelled: AbortSignal;
  /** Hides secrets that are found later, such as exchanged tokens, from all further output. */
  readonly mask: (secrets: readonly string[]) => void;
  /** Saves what a post step needs if this process is killed. Absent: there is no post step. */
  readonly post?: {
    readonly saveRun: (saved: SavedRun) => void;
    readonly saveUnsent: (unsent: Unsent | null) => void;
  };
  /** Absolute paths that the user typed. They may be outside the workspace. */
  readonly namedPaths?: readonly string[];
  /** Looks up what kubectl or Helm made of a manifest that the config layer cannot read. */
  readonly findConversions?: FindConversions;
  /** Replaces the default connection, to add kubectl's flags. */
  readonly connect?: typeof connect;
  /** No job summary, comment or commit status is written, and none is missed. */
  readonly skipsGitHub?: boolean;
  /** Receives every state of a rollout that this process runs. */
  readonly watch?: (rollout: Rollout) => void;
}
