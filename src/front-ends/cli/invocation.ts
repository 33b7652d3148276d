// Builds the `Invocation` (inputs, context, log and cluster connection) for a CLI command.
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createClusterClient } from '../../adapters/cluster/cluster.ts';
import { type RunContext, readRunContext } from '../../adapters/github/context.ts';
import type { JournalEntry } from '../../base/model/journal.ts';
import type { EnvironmentVariables } from '../../base/ports/host.ts';
import { DEFAULT_CONFIG_PATHS } from '../../config/text/path.ts';
import { formatJournalEntryLines } from '../../report/console.ts';
import { toSafeLinkUrl } from '../../report/escape.ts';
import { withMaskedLog } from '../bootstrap/exits.ts';
import type { FrontEndLog, Invocation } from '../bootstrap/invocation.ts';
import type { FlagInputs, ParsedOptions } from './flags.ts';
import type { Terminal, TerminalStyle } from './terminal.ts';

/** Returns the nearest directory at or above `start` that has a config file or `.git`. Falls back to `start`. */
export const findWorkspaceRoot = (start: string, folder = start): string => {
  if ([...DEFAULT_CONFIG_PATHS, '.git'].some((path) => existsSync(join(folder, path)))) return folder;
  return dirname(folder) === folder ? start : findWorkspaceRoot(start, dirname(folder));
};

const STYLES_BY_LOG_LEVEL: Partial<Record<JournalEntry['level'], TerminalStyle>> = {
  debug: 'dim',
  warning: 'yellow',
  error: 'red',
};

/**
 * Creates the CLI's log, which prints each warning and one-line notice only once. They would otherwise repeat, because
 * `run` also reads the configuration for its plan, and `status --watch` reads it on every poll.
 */
const createTerminalLog = ({ writeMessage }: Terminal, isVerbose: boolean): FrontEndLog => {
  const printedTexts = new Set<string>();
  const printOnce = (text: string, style: TerminalStyle): void => {
    if (!printedTexts.has(text)) writeMessage(text, style);
    printedTexts.add(text);
  };
  return {
    entry: (entry) => {
      if (entry.level === 'debug' && !isVerbose) return;
      const text = formatJournalEntryLines(entry).join('\n');
      writeMessage(text, STYLES_BY_LOG_LEVEL[entry.level]);
    },
    warning: (text) => printOnce(`Warning: ${text}`, 'yellow'),
    headline: (text) => printOnce(text, 'dim'),
  };
};

/**
 * The CLI connects to the cluster only once. A release then goes to the cluster that it was planned for, even if the
 * kubeconfig's current context changes.
 */
const createCachedClusterConnector = (
  parsedOptions: ParsedOptions,
  { isInteractive, pauseProgress }: Terminal,
): typeof createClusterClient => {
  const { as, asGroup, asUid } = parsedOptions;
  const impersonate = {
    ...(typeof as === 'string' && { as }),
    ...(Array.isArray(asGroup) && { 'as-groups': asGroup.map(String) }),
    ...(typeof asUid === 'string' && { 'as-uid': asUid }),
  };
  let connection: ReturnType<typeof createClusterClient> | null = null;
  return (options) => {
    if (connection !== null) return connection;
    // A credential plugin may prompt for a login during this call.
    const resumeProgress = pauseProgress();
    connection = createClusterClient({ ...options, impersonate, isInteractive });
    resumeProgress();
    return connection;
  };
};

/** The environment variables that hold a job's URL and number in GitLab CI, Jenkins, CircleCI and Buildkite. */
const CI_JOB_VARIABLES = [
  ['CI_JOB_URL', 'CI_JOB_ID'],
  ['BUILD_URL', 'BUILD_NUMBER'],
  ['CIRCLE_BUILD_URL', 'CIRCLE_BUILD_NUM'],
  ['BUILDKITE_BUILD_URL', 'BUILDKITE_BUILD_NUMBER'],
] as const;

const readCiJobDetails = (environment: EnvironmentVariables): Partial<RunContext> => {
  const variables = CI_JOB_VARIABLES.find(([url]) => toSafeLinkUrl(environment[url] ?? '') !== null);
  return variables === undefined
    ? {}
    : { runUrl: environment[variables[0]] ?? null, runId: environment[variables[1]] ?? '' };
};

/**
 * In a GitHub workflow, the CLI has the same run context as the action. Elsewhere the actor is the local user. That
 * actor's name is not a valid GitHub login, so that it never matches `approvers`.
 */
const buildCliRunContext = (environment: EnvironmentVariables, workspace: string): RunContext => {
  const context = readRunContext(environment);
  const user = environment['USER'] || environment['USERNAME'];
  return {
    ...context,
    ...(context.runUrl === null && readCiJobDetails(environment)),
    workspace,
    actor: context.actor ?? (user ? `${user} (CLI)` : 'the CLI'),
  };
};

interface InvocationOptions {
  readonly programName: string;
  readonly command: string;
  readonly parsedOptions: ParsedOptions;
  readonly flags: FlagInputs;
  readonly workspace: string;
  readonly env: EnvironmentVariables;
  readonly terminal: Terminal;
  readonly secrets: Invocation['secrets'];
  readonly cancelSignal: AbortSignal;
}

export const createCliInvocation = (options: InvocationOptions): Invocation => {
  const { command, parsedOptions, flags, workspace, env, terminal, secrets, cancelSignal } = options;
  const { values, commandLinePaths } = flags;
  return withMaskedLog({
    env,
    context: buildCliRunContext(env, workspace),
    inputs: { values: { ...values, command }, unknown: [] },
    log: createTerminalLog(terminal, parsedOptions['verbose'] === true),
    cancelSignal,
    secrets,
    maskSecrets: terminal.maskSecrets,
    commandLinePaths,
    connectToCluster: createCachedClusterConnector(parsedOptions, terminal),
    skipsGitHub: !('github-token' in values) && values['comment'] !== 'true' && values['commit-status'] !== 'true',
  });
};

/** Returns a copy of the invocation with some inputs overridden, such as `command`. */
export const withInputValues = (run: Invocation, values: Readonly<Record<string, string>>): Invocation => ({
  ...run,
  inputs: { ...run.inputs, values: { ...run.inputs.values, ...values } },
});
