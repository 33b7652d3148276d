// Builds the `Invocation` of a command line.
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { DEFAULT_CONFIG_PATHS } from '../config/text/path.ts';
import type { FrontEndLog, Invocation } from '../frontend/invocation.ts';
import { type RunContext, readContext } from '../github/context.ts';
import { connect } from '../kube/client/cluster.ts';
import type { Environment } from '../ports/host.ts';
import { consoleLines } from '../report/console.ts';
import { safeUrl } from '../report/escape.ts';
import type { Entry } from '../rollout/model/journal.ts';
import type { Flags, Parsed } from './flags.ts';
import type { Style, Terminal } from './terminal.ts';
import { forTerminal } from './wording.ts';

/** The nearest directory with a config file or a repository. Without one it is `start`. */
export const workspaceOf = (start: string, folder = start): string => {
  if ([...DEFAULT_CONFIG_PATHS, '.git'].some((path) => existsSync(join(folder, path)))) return folder;
  return dirname(folder) === folder ? start : workspaceOf(start, dirname(folder));
};

const STYLES: Partial<Record<Entry['level'], Style>> = { debug: 'dim', warning: 'yellow', error: 'red' };

/** `run` reads the configuration for its plan too, and `status --watch` for each poll: their notices are printed once. */
const logTo = ({ err }: Terminal, name: string, isVerbose: boolean): FrontEndLog => {
  const printed = new Set<string>();
  const once = (text: string, style: Style): void => {
    if (!printed.has(text)) err(forTerminal(text, name), style);
    printed.add(text);
  };
  return {
    entry: (entry) => {
      if (entry.level !== 'debug' || isVerbose)
        err(forTerminal(consoleLines(entry).join('\n'), name), STYLES[entry.level]);
    },
    warning: (text) => once(`Warning: ${text}`, 'yellow'),
    headline: (text) => once(text, 'dim'),
  };
};

/** One connection for the whole process: a release goes to the cluster of its plan, even if the current context changes. */
const connectOnce = (parsed: Parsed, isInteractive: boolean): typeof connect => {
  const { as, asGroup, asUid } = parsed;
  const impersonate = {
    ...(typeof as === 'string' && { as }),
    ...(Array.isArray(asGroup) && { 'as-groups': asGroup.map(String) }),
    ...(typeof asUid === 'string' && { 'as-uid': asUid }),
  };
  let connected: ReturnType<typeof connect> | null = null;
  return (options) => {
    connected ??= connect({ ...options, impersonate, isInteractive });
    return connected;
  };
};

/** The variables with a job's URL and number in GitLab CI, Jenkins, CircleCI and Buildkite. */
const CI_JOBS = [
  ['CI_JOB_URL', 'CI_JOB_ID'],
  ['BUILD_URL', 'BUILD_NUMBER'],
  ['CIRCLE_BUILD_URL', 'CIRCLE_BUILD_NUM'],
  ['BUILDKITE_BUILD_URL', 'BUILDKITE_BUILD_NUMBER'],
] as const;

const jobOf = (environment: Environment): Partial<RunContext> => {
  const found = CI_JOBS.find(([url]) => safeUrl(environment[url] ?? '') !== null);
  return found === undefined ? {} : { runUrl: environment[found[0]] ?? null, runId: environment[found[1]] ?? '' };
};

/**
 * In a GitHub workflow the CLI has the action's context. Elsewhere the actor is the local user, under a name that no
 * GitHub login can have, so that it never matches `approvers`.
 */
const contextOf = (environment: Environment, workspace: string): RunContext => {
  const context = readContext(environment);
  const user = environment['USER'] || environment['USERNAME'];
  return {
    ...context,
    ...(context.runUrl === null && jobOf(environment)),
    workspace,
    actor: context.actor ?? (user ? `${user} (CLI)` : 'the CLI'),
  };
};

interface Parts {
  readonly name: string;
  readonly command: string;
  readonly parsed: Parsed;
  readonly flags: Flags;
  readonly workspace: string;
  readonly environment: Environment;
  readonly terminal: Terminal;
  readonly cancelled: AbortSignal;
}

export const invocationOf = (parts: Parts): Invocation => {
  const { command, parsed, flags, workspace, environment, terminal, cancelled } = parts;
  const { values, namedPaths } = flags;
  return {
    environment,
    context: contextOf(environment, workspace),
    inputs: { values: { ...values, command }, unknown: [] },
    log: logTo(terminal, parts.name, parsed['verbose'] === true),
    cancelled,
    mask: terminal.mask,
    namedPaths,
    connect: connectOnce(parsed, terminal.isInteractive),
    skipsGitHub: !('github-token' in values) && values['comment'] !== 'true' && values['commit-status'] !== 'true',
  };
};

/** The same invocation with other inputs, such as another `command`. */
export const withValues = (run: Invocation, values: Readonly<Record<string, string>>): Invocation => ({
  ...run,
  inputs: { ...run.inputs, values: { ...run.inputs.values, ...values } },
});
