import type { Option } from 'commander';
import type { Invocation } from '../bootstrap/invocation.ts';
import type { Terminal } from './terminal.ts';

/** The inputs, options and terminal that a subcommand runs with. */
export interface CliContext {
  /** The program's name for commands in messages, either `canary-rollout` or `kubectl canary-rollout`. */
  readonly programName: string;
  /** The inputs from flags, files and the environment, and a cluster connection that applies kubectl's flags. */
  readonly run: Invocation;
  /** Lists the repository's other apps, if the command names no Deployment. */
  readonly listOtherApps: () => Promise<readonly Invocation[]>;
  /**
   * The nearest directory, at or above the current one, that has a config file or `.git`. Falls back to the current
   * directory.
   */
  readonly workspace: string;
  /** The subcommand's parsed options, keyed by their camel-case names. */
  readonly options: Readonly<Record<string, unknown>>;
  readonly terminal: Terminal;
  /** Cancels the command, as Ctrl-C does. */
  readonly interrupt: () => void;
}

export interface Subcommand {
  readonly name: string;
  /** A one-line description for the list of commands. */
  readonly summary: string;
  /** The text of the progress line. Null if the subcommand waits only for its standard input. */
  readonly activity: string | null;
  /** Further description for the subcommand's own help page. */
  readonly details?: string;
  /** Examples for the help page. Each has a comment, and the arguments that follow the subcommand's name. */
  readonly examples: readonly (readonly [comment: string, args: string])[];
  /** The inputs that `--help` lists. Every subcommand accepts every input, as the action does. */
  readonly inputsInHelp: readonly string[];
  /** The subcommand's additional flags, which are not inputs of the action. */
  readonly options?: readonly Option[];
  /** Runs the subcommand, and returns its exit code. */
  readonly run: (cli: CliContext) => Promise<number>;
}
