import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { parse } from 'yaml';
import { createScratchFolder } from '../scratch.ts';
import type { ChildResult } from './child.ts';
import { runScript } from './child.ts';
import type { StepAnnotation } from './commands.ts';
import { createLineReader, parseFileCommands } from './commands.ts';
import { maskSecretLines } from './secrets.ts';

export interface RunEvent {
  readonly name: string;
  readonly payload: object;
  readonly sha?: string;
  readonly ref?: string;
}

export interface ActionBundleOptions {
  /** The path of `dist/index.js`. Its `action.yml` is one folder up, unless `actionFile` is set. */
  readonly bundle: string;
  readonly actionFile?: string;
  readonly inputs: Readonly<Record<string, string>>;
  readonly env?: Readonly<Record<string, string>>;
  readonly event?: RunEvent;
  /** The GitHub server that the run uses. `url` becomes `GITHUB_API_URL`. */
  readonly github?: {
    readonly url: string;
    readonly serverUrl: string;
    readonly token: string;
    readonly repository: string;
  };
  readonly workspace?: string;
  /** The job's repository secrets, which are masked in the log and the summary. */
  readonly secrets?: readonly string[];
  /**
   * Cancels the run as GitHub does, with SIGINT, SIGTERM 7.5 s later, and SIGKILL 2.5 s after that. The post step then
   * runs.
   */
  readonly cancel?: AbortSignal;
  /** Simulates a lost runner. The process is killed at once, and the post step does not run. */
  readonly die?: AbortSignal;
  /** Kills only the main step's process. The runner survives, and runs the post step. */
  readonly crash?: AbortSignal;
  /** Skips the post step, which halves the time of a run whose post step has nothing to do. */
  readonly skipPost?: boolean;
  readonly onLine?: (line: string) => void;
  /** The step is killed after this time, and the run fails. Defaults to 120 s. */
  readonly timeoutMs?: number;
}

export interface StepResult {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly stdout: string;
  readonly shown: readonly string[];
  readonly outputs: Readonly<Record<string, string>>;
  readonly state: Readonly<Record<string, string>>;
  readonly exported: Readonly<Record<string, string>>;
  readonly summary: string;
  readonly annotations: readonly StepAnnotation[];
  readonly masks: readonly string[];
  /**
   * The places where a masked value appeared: a raw line, `output NAME` or `summary`. Tests expect this to be empty.
   */
  readonly leaks: readonly string[];
  /** The time from the start of the process to its first line of output. */
  readonly firstLineMs: number | null;
  readonly durationMs: number;
  readonly timedOut: boolean;
}

export interface RunResult extends StepResult {
  readonly post: StepResult | null;
  readonly workspace: string;
  readonly temp: string;
}

interface ActionMetadata {
  readonly inputs?: Readonly<Record<string, { readonly default?: unknown } | null>>;
  /** The entry points, as paths relative to the action's folder. */
  readonly runs?: { readonly post?: string };
}

const COMMAND_FILES = {
  GITHUB_OUTPUT: 'output',
  GITHUB_STATE: 'state',
  GITHUB_STEP_SUMMARY: 'summary.md',
  GITHUB_ENV: 'env',
  GITHUB_PATH: 'path',
};

const actionMetadataCache = new Map<string, ActionMetadata>();

const readActionMetadata = (options: ActionBundleOptions): ActionMetadata => {
  const file = options.actionFile ?? resolve(dirname(options.bundle), '..', 'action.yml');
  const text = readFileSync(file, 'utf8');
  const action = actionMetadataCache.get(text) ?? (parse(text) as ActionMetadata);
  actionMetadataCache.set(text, action);
  return action;
};

const toInputEnvName = (name: string): string => `INPUT_${name.replaceAll(' ', '_').toUpperCase()}`;

/**
 * Evaluates an input's `default:`. The only supported expression is `github.token`, which is all that this action uses.
 */
const evaluateInputDefault = (value: unknown, options: ActionBundleOptions): string =>
  String(value ?? '').replaceAll(/\$\{\{\s*github\.token\s*\}\}/g, options.github?.token ?? '');

const buildInputEnv = (action: ActionMetadata, options: ActionBundleOptions): Record<string, string> => {
  const defaults = Object.entries(action.inputs ?? {}).map(
    ([name, input]) => [name, evaluateInputDefault(input?.default, options)] as const,
  );
  const inputs = { ...Object.fromEntries(defaults), ...options.inputs };
  // Like the real runner, this passes the values of `with:` on without trimming them.
  return Object.fromEntries(Object.entries(inputs).map(([name, value]) => [toInputEnvName(name), value]));
};

const RUNNER_OS_BY_PLATFORM: Partial<Record<NodeJS.Platform, string>> = { win32: 'Windows', darwin: 'macOS' };

const DEFAULT_EVENT: RunEvent = { name: 'workflow_dispatch', payload: { inputs: {} } };
const DEFAULT_SHA = 'f3a91c2b7d4e5f60718293a4b5c6d7e8f9012345';

const buildGitHubEnv = (options: ActionBundleOptions, workspace: string, temp: string): Record<string, string> => {
  const event = options.event ?? DEFAULT_EVENT;
  const repository = options.github?.repository ?? 'acme/checkout';
  const server = options.github?.serverUrl ?? 'http://127.0.0.1:9';
  return {
    CI: 'true',
    GITHUB_ACTIONS: 'true',
    GITHUB_ACTION: '__run',
    GITHUB_ACTION_PATH: resolve(dirname(options.bundle), '..'),
    GITHUB_ACTOR: 'octocat',
    GITHUB_TRIGGERING_ACTOR: 'octocat',
    GITHUB_API_URL: options.github?.url ?? 'http://127.0.0.1:9',
    GITHUB_GRAPHQL_URL: `${options.github?.url ?? 'http://127.0.0.1:9'}/graphql`,
    GITHUB_SERVER_URL: server,
    GITHUB_EVENT_NAME: event.name,
    GITHUB_JOB: 'release',
    GITHUB_WORKFLOW: 'Release',
    GITHUB_REF: event.ref ?? 'refs/heads/main',
    GITHUB_REF_NAME: (event.ref ?? 'refs/heads/main').replace(/^refs\/(heads|tags|pull)\//, ''),
    GITHUB_REPOSITORY: repository,
    GITHUB_REPOSITORY_OWNER: repository.split('/')[0] ?? '',
    GITHUB_RUN_ID: '4711',
    GITHUB_RUN_NUMBER: '42',
    GITHUB_RUN_ATTEMPT: '1',
    GITHUB_SHA: event.sha ?? DEFAULT_SHA,
    GITHUB_WORKSPACE: workspace,
    RUNNER_OS: RUNNER_OS_BY_PLATFORM[process.platform] ?? 'Linux',
    RUNNER_ARCH: process.arch.toUpperCase(),
    RUNNER_TEMP: temp,
    RUNNER_TOOL_CACHE: join(temp, 'tools'),
    RUNNER_NAME: 'sandbox',
  };
};

/**
 * Inherits only a few environment variables, and replaces HOME, so that a run cannot find a real cluster's kubeconfig.
 */
const buildSystemEnv = (temp: string): Record<string, string> => {
  const inheritedNames = ['PATH', 'SystemRoot', 'TEMP', 'TMP', 'TMPDIR', 'LANG'];
  const inherited = Object.fromEntries(
    inheritedNames.flatMap((name) => (process.env[name] === undefined ? [] : [[name, process.env[name]]])),
  );
  return { ...inherited, HOME: temp, USERPROFILE: temp };
};

const readTextFile = (file: string): string => readFileSync(file, 'utf8');

const createCommandFiles = (temp: string, step: string): Record<keyof typeof COMMAND_FILES, string> => {
  mkdirSync(join(temp, step), { recursive: true });
  const paths = Object.entries(COMMAND_FILES).map(([name, file]) => [name, join(temp, step, file)] as const);
  for (const [, path] of paths) writeFileSync(path, '');
  return Object.fromEntries(paths) as Record<keyof typeof COMMAND_FILES, string>;
};

const findSecretLeaks = (textsByLocation: Readonly<Record<string, string>>, masks: readonly string[]): string[] =>
  Object.entries(textsByLocation).flatMap(([location, text]) =>
    masks.some((mask) => text.includes(mask)) ? [location] : [],
  );

const runActionStep = async (
  options: ActionBundleOptions,
  step: 'main' | 'post',
  script: string,
  env: Readonly<Record<string, string>>,
  temp: string,
  cancel: AbortSignal | undefined,
): Promise<StepResult> => {
  const files = createCommandFiles(temp, step);
  const token = options.github?.token;
  const reader = createLineReader(token === undefined || token === '' ? [] : [token]);
  const onLine = (line: string): void => {
    const before = reader.shown.length;
    reader.read(line);
    for (const shown of reader.shown.slice(before)) options.onLine?.(shown);
  };
  const signals = { cancel, die: options.die, timeoutMs: options.timeoutMs ?? 120_000 };
  const child: ChildResult = await runScript(script, { ...env, ...files }, signals, onLine);
  const outputs = parseFileCommands(readTextFile(files.GITHUB_OUTPUT));
  const summary = readTextFile(files.GITHUB_STEP_SUMMARY);
  const textsByLocation = Object.fromEntries(Object.entries(outputs).map(([name, value]) => [`output ${name}`, value]));
  return {
    ...child,
    shown: reader.shown.map((line) => maskSecretLines(line, options.secrets ?? [])),
    outputs,
    state: parseFileCommands(readTextFile(files.GITHUB_STATE)),
    exported: parseFileCommands(readTextFile(files.GITHUB_ENV)),
    summary: maskSecretLines(summary, options.secrets ?? []),
    annotations: reader.annotations,
    masks: reader.masks,
    leaks: [...reader.leaks, ...findSecretLeaks({ ...textsByLocation, summary }, reader.masks)],
  };
};

const buildStateEnv = (state: Readonly<Record<string, string>>): Record<string, string> =>
  Object.fromEntries(Object.entries(state).map(([name, value]) => [`STATE_${name}`, value]));

/**
 * Runs the bundle's main and post steps as the GitHub runner does, with its inputs, command files, workflow commands
 * and signals.
 */
export const runActionBundle = async (options: ActionBundleOptions): Promise<RunResult> => {
  const temp = createScratchFolder('canary-sandbox-run-');
  const workspace = options.workspace ?? join(temp, 'workspace');
  mkdirSync(workspace, { recursive: true });
  const eventPath = join(temp, 'event.json');
  writeFileSync(eventPath, JSON.stringify((options.event ?? DEFAULT_EVENT).payload));
  const action = readActionMetadata(options);
  const env = {
    ...buildSystemEnv(temp),
    ...buildGitHubEnv(options, workspace, temp),
    GITHUB_EVENT_PATH: eventPath,
    ...options.env,
    // Every declared input replaces the job's variable of the same name: actions/runner 02523b9, Handler.cs.
    ...buildInputEnv(action, options),
  };
  const killSignals = [options.die, options.crash].filter((signal) => signal !== undefined);
  const mainOptions = { ...options, ...(killSignals.length > 0 && { die: AbortSignal.any(killSignals) }) };
  const main = await runActionStep(mainOptions, 'main', options.bundle, env, temp, options.cancel);
  const hasPost = options.die?.aborted !== true && options.skipPost !== true;
  const script = hasPost ? action.runs?.post : undefined;
  const post =
    script === undefined
      ? null
      : await runActionStep(
          options,
          'post',
          join(dirname(options.bundle), basename(script)),
          { ...env, ...buildStateEnv(main.state) },
          temp,
          undefined,
        );
  return { ...main, post, workspace, temp };
};
