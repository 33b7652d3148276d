import { type ChildProcess, spawn } from 'node:child_process';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parse } from 'yaml';
import type { RecordedRun } from '../../audit/record.ts';
import { BIN } from '../stack/settings.ts';
import { getStringAtPath, getValueAtPath } from './json.ts';
import { startRecordingRun } from './suite-audit.ts';

const ROOT = join(import.meta.dirname, '../../..');
/** The bundle under test: the shipped one, unless `CANARY_E2E_BUNDLE` names another. */
export const BUNDLE = process.env['CANARY_E2E_BUNDLE'] ?? join(ROOT, 'dist/index.js');
const POST_BUNDLE = join(BUNDLE, '../post.js');
/** GitHub's runner starts the action with an older Node.js than the project uses. */
export const RUNNER_NODE = join(BIN, 'runnernode/bin/node');

export type ActionInputs = Readonly<Record<string, string>>;

export interface ActionRun {
  readonly exitCode: number;
  readonly outputs: Readonly<Record<string, string>>;
  /** The state that the step saved for its post step. */
  readonly state: Readonly<Record<string, string>>;
  /** The parsed `result` output. */
  readonly result: unknown;
  /** Standard output and standard error, interleaved in order of arrival. */
  readonly log: string;
  readonly summary: string;
  /** The start time in epoch ms. */
  readonly startedAt: number;
  readonly endedAt: number;
  /** The time from the start of the process to its first log line, in ms. */
  readonly firstLineMs: number;
}

/** The delays in ms from SIGINT to SIGTERM, and from SIGTERM to SIGKILL. */
export type SignalDelays = readonly [term: number, kill: number];

export interface RunningAction {
  readonly done: Promise<ActionRun>;
  kill(signal: NodeJS.Signals): void;
  /** Cancels the step as the runner does, optionally with shorter delays. Resolves when the process has exited. */
  cancel(signalDelays?: SignalDelays): Promise<ActionRun>;
}

/** Reads the input defaults from action.yml, which the runner would pass to the step. */
const readDefaultInputs = (): ActionInputs => {
  const action: unknown = parse(fs.readFileSync(join(BUNDLE, '../../action.yml'), 'utf8'));
  const inputs = Object.entries((getValueAtPath(action, 'inputs') ?? {}) as Record<string, unknown>);
  return Object.fromEntries(
    inputs.map(([name, input]) => [
      name,
      getStringAtPath(input, 'default').replace(/\$\{\{ *github\.token *\}\}/, 'e2e-token'),
    ]),
  );
};

/**
 * Parses `name=value` lines and `name<<delimiter` blocks, as the runner does for `GITHUB_OUTPUT` and `GITHUB_STATE`.
 */
export const parseCommandFile = (text: string): Readonly<Record<string, string>> => {
  const values: Record<string, string> = {};
  const lines = text.split('\n');
  for (let index = 0; index < lines.length; index += 1) {
    const [, name, delimiter] = /^([^=<]+)<<(.+)$/.exec(lines[index] ?? '') ?? [];
    if (name !== undefined && delimiter !== undefined) {
      const end = lines.indexOf(delimiter, index + 1);
      values[name] = lines.slice(index + 1, end).join('\n');
      index = end;
      continue;
    }
    const [, key, value] = /^([^=]+)=(.*)$/.exec(lines[index] ?? '') ?? [];
    if (key !== undefined) values[key] = value ?? '';
  }
  return values;
};

interface StepFiles {
  readonly folder: string;
  readonly env: Readonly<Record<string, string>>;
  read(name: string): string;
}

/** Creates the files and environment variables that a GitHub runner gives to a step. */
const createStepFiles = (github: string): StepFiles => {
  const folder = fs.mkdtempSync(join(tmpdir(), 'canary-rollout-step-'));
  const writeFile = (name: string, content: string): string => {
    fs.writeFileSync(join(folder, name), content);
    return join(folder, name);
  };
  fs.mkdirSync(join(folder, 'workspace'));
  fs.mkdirSync(join(folder, 'temp'));
  const env = {
    GITHUB_ACTIONS: 'true',
    GITHUB_OUTPUT: writeFile('output', ''),
    GITHUB_STATE: writeFile('state', ''),
    GITHUB_ENV: writeFile('env', ''),
    GITHUB_PATH: writeFile('path', ''),
    GITHUB_STEP_SUMMARY: writeFile('summary', ''),
    GITHUB_EVENT_PATH: writeFile('event', JSON.stringify({ ref: 'refs/heads/main', repository: { private: true } })),
    GITHUB_EVENT_NAME: 'push',
    GITHUB_REPOSITORY: 'acme/checkout',
    GITHUB_REPOSITORY_OWNER: 'acme',
    GITHUB_SHA: '0123456789abcdef0123456789abcdef01234567',
    GITHUB_REF: 'refs/heads/main',
    GITHUB_ACTOR: 'octocat',
    GITHUB_RUN_ID: '42',
    GITHUB_RUN_ATTEMPT: '1',
    GITHUB_WORKFLOW: 'release',
    GITHUB_JOB: 'release',
    GITHUB_API_URL: github,
    GITHUB_SERVER_URL: 'https://github.example',
    GITHUB_WORKSPACE: join(folder, 'workspace'),
    RUNNER_TEMP: join(folder, 'temp'),
    RUNNER_OS: 'Linux',
  };
  return { folder, env, read: (name) => fs.readFileSync(join(folder, name), 'utf8') };
};

const parseResultOutput = (text: string | undefined): unknown => {
  try {
    return JSON.parse(text ?? 'null');
  } catch {
    return null;
  }
};

const readStepResults = (files: StepFiles): Pick<ActionRun, 'outputs' | 'state' | 'result' | 'summary'> => {
  const outputs = parseCommandFile(files.read('output'));
  const state = parseCommandFile(files.read('state'));
  return { outputs, state, result: parseResultOutput(outputs['result']), summary: files.read('summary') };
};

const spawnStep = (
  files: StepFiles,
  stepInputs: ActionInputs,
  state: Readonly<Record<string, string>> | null,
  environment: Readonly<Record<string, string>>,
  hasOwnSession: boolean,
): ChildProcess => {
  const inputs = Object.entries({ ...readDefaultInputs(), ...stepInputs });
  return spawn(RUNNER_NODE, [state === null ? BUNDLE : POST_BUNDLE], {
    cwd: join(files.folder, 'workspace'),
    // Linux shares CPU time among sessions first. A separate session keeps the action from starving the load generator
    // in this one.
    detached: hasOwnSession,
    env: {
      PATH: process.env['PATH'],
      HOME: files.folder,
      ...files.env,
      ...environment,
      ...Object.fromEntries(inputs.map(([name, value]) => [`INPUT_${name.toUpperCase()}`, value])),
      ...Object.fromEntries(Object.entries(state ?? {}).map(([name, value]) => [`STATE_${name}`, value])),
    },
  });
};

/** How long the runner waits after SIGINT, and then after SIGTERM (actions/runner, ProcessInvoker.cs). */
const RUNNER_SIGNAL_DELAYS_MS: SignalDelays = [7500, 2500];

const cancelStep = async (
  child: ChildProcess,
  done: Promise<ActionRun>,
  [term, kill] = RUNNER_SIGNAL_DELAYS_MS,
): Promise<ActionRun> => {
  const timers = [setTimeout(() => child.kill('SIGTERM'), term), setTimeout(() => child.kill('SIGKILL'), term + kill)];
  child.kill('SIGINT');
  try {
    return await done;
  } finally {
    timers.forEach(clearTimeout);
  }
};

/**
 * Starts the shipped bundle as a workflow step. If `state` is set, it runs the post step with that state. `environment`
 * adds variables such as another GITHUB_RUN_ID, and `workspace` adds files by name.
 */
export const startAction = (
  stepInputs: ActionInputs,
  github: string,
  state: Readonly<Record<string, string>> | null = null,
  environment: Readonly<Record<string, string>> = {},
  workspace: Readonly<Record<string, string>> = {},
  { hasOwnSession = true } = {},
): RunningAction => {
  const files = createStepFiles(github);
  for (const [name, text] of Object.entries(workspace)) {
    fs.mkdirSync(join(files.folder, 'workspace', name, '..'), { recursive: true });
    fs.writeFileSync(join(files.folder, 'workspace', name), text);
  }
  const startedAt = Date.now();
  const child = spawnStep(files, stepInputs, state, environment, hasOwnSession);
  let log = '';
  let firstLineMs = 0;
  const lines: RecordedRun['log'][number][] = [];
  const recordRun = startRecordingRun();
  const onData = (chunk: Buffer): void => {
    const lineStart = log.lastIndexOf('\n') + 1;
    log += chunk.toString();
    for (const text of log.slice(lineStart).split('\n').slice(0, -1)) lines.push({ at: Date.now(), text });
    if (firstLineMs === 0 && log.includes('\n')) firstLineMs = Date.now() - startedAt;
  };
  child.stdout?.on('data', onData);
  child.stderr?.on('data', onData);
  const done = new Promise<ActionRun>((resolve, reject) => {
    child.on('error', reject);
    child.on('close', (code) => {
      const stepResults = readStepResults(files);
      fs.rmSync(files.folder, { recursive: true, force: true });
      const run = { exitCode: code ?? -1, ...stepResults, log, startedAt, endedAt: Date.now(), firstLineMs };
      const texts = [log.replaceAll(/^::add-mask::.*$/gm, ''), run.summary, ...Object.values(run.outputs)];
      recordRun({ ...run, inputs: stepInputs, log: lines, unmaskedText: texts.join('\n') }).then(
        () => resolve(run),
        reject,
      );
    });
  });
  return {
    done,
    kill: (signal) => void child.kill(signal),
    cancel: (signalDelays) => cancelStep(child, done, signalDelays),
  };
};

/** Formats the last 12 log lines as one line, for the message of a failed assertion. */
export const formatLogTail = (run: ActionRun): string =>
  run.log
    .trimEnd()
    .split('\n')
    .filter((line) => !/^::(add-mask|debug)::/.test(line))
    .slice(-12)
    .join(' ⏎ ');
