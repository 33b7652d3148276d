import type { Option } from 'commander';
import type { Invocation } from '../frontend/invocation.ts';
import type { Terminal } from './terminal.ts';

/** What a subcommand works with. */
export interface Cli {
  /** `canary-rollout`, or `kubectl canary-rollout`, for commands in messages. */
  readonly name: string;
  /** Inputs from flags, files and the environment, and a connection that applies kubectl's flags. */
  readonly run: Invocation;
  /** The repository root, or the current directory outside of a repository. */
  readonly workspace: string;
  /** The subcommand's own options, by their camel-case name. */
  readonly options: Readonly<Record<string, unknown>>;
  readonly terminal: Terminal;
  /** Cancels, as Ctrl-C does. */
  readonly interrupt: () => void;
}

export interface Subcommand {
  readonly name: string;
  /** One line for the list of commands. */
  readonly summary: string;
  /** Further sentences for its own help. */
  readonly details?: string;
  /** The arguments follow the subcommand's name. */
  readonly examples: readonly (readonly [comment: string, args: string])[];
  /** The inputs that its help lists. Every subcommand accepts every input, as the action does. */
  readonly inputs: readonly string[] | 'all';
  /** Flags that are not inputs. */
  readonly options?: readonly Option[];
  /** Resolves to the exit code. */
  readonly run: (cli: Cli) => Promise<number>;
}
