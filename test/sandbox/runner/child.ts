import type { ChildProcess } from 'node:child_process';
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';

export interface ChildSignals {
  readonly cancel: AbortSignal | undefined;
  readonly die: AbortSignal | undefined;
  readonly timeoutMs: number;
}

export interface ChildResult {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly stdout: string;
  readonly firstLineMs: number | null;
  readonly durationMs: number;
  readonly timedOut: boolean;
}

// The runner's `_sigintTimeout` and `_sigtermTimeout`, from src/Runner.Sdk/ProcessInvoker.cs.
export const SIGTERM_AFTER_MS = 7500;
export const SIGKILL_AFTER_MS = 2500;

export const onAbortSignal = (signal: AbortSignal | undefined, action: () => void): void => {
  if (signal === undefined) return;
  if (signal.aborted) action();
  else signal.addEventListener('abort', action, { once: true });
};

/** Sends SIGINT, then SIGTERM, then SIGKILL, as the runner does. The timers are cleared when the process exits. */
const sendCancelSignals = (child: ChildProcess, timers: Set<NodeJS.Timeout>): void => {
  child.kill('SIGINT');
  timers.add(setTimeout(() => child.kill('SIGTERM'), SIGTERM_AFTER_MS));
  timers.add(setTimeout(() => child.kill('SIGKILL'), SIGTERM_AFTER_MS + SIGKILL_AFTER_MS));
};

/** Runs a script with only the given environment. Its stdout and stderr are merged into one log. */
export type RunScript = (
  script: string,
  env: Readonly<Record<string, string>>,
  signals: ChildSignals,
  onLine: (line: string) => void,
) => Promise<ChildResult>;

/** Runs the script as a child process of the current Node binary. */
const runInChildProcess: RunScript = async (script, env, signals, onLine) => {
  const startedAt = performance.now();
  const child = spawn(process.execPath, [script], { env, stdio: ['ignore', 'pipe', 'pipe'] });
  const lines: string[] = [];
  const result = { firstLineMs: null as number | null, timedOut: false };
  const readLine = (line: string): void => {
    result.firstLineMs ??= performance.now() - startedAt;
    lines.push(line);
    onLine(line);
  };
  const readers = [child.stdout, child.stderr].map((input) =>
    createInterface({ input, crlfDelay: Number.POSITIVE_INFINITY }),
  );
  const drained = readers.map(
    (reader) => new Promise<void>((resolve) => reader.on('line', readLine).on('close', resolve)),
  );
  const timers = new Set<NodeJS.Timeout>();
  timers.add(
    setTimeout(() => {
      result.timedOut = true;
      child.kill('SIGKILL');
    }, signals.timeoutMs),
  );
  onAbortSignal(signals.cancel, () => sendCancelSignals(child, timers));
  onAbortSignal(signals.die, () => child.kill('SIGKILL'));
  const exit = await new Promise<{ code: number | null; signal: NodeJS.Signals | null }>((resolve, reject) => {
    child.on('error', reject);
    child.on('close', (code, signal) => resolve({ code, signal }));
  });
  for (const timer of timers) clearTimeout(timer);
  await Promise.all(drained);
  return { ...exit, ...result, stdout: lines.join('\n'), durationMs: performance.now() - startedAt };
};

const runner = { run: runInChildProcess };

/**
 * Replaces the way in which all later scripts are run. In virtual time, a run is not a separate process
 * (`../virtual/`).
 */
export const setScriptRunner = (run: RunScript): void => {
  runner.run = run;
};

export const runScript: RunScript = (...args) => runner.run(...args);
