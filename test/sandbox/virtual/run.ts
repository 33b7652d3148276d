import type { ChildResult, RunScript } from '../runner/child.ts';
import { onAbortSignal, SIGKILL_AFTER_MS, SIGTERM_AFTER_MS } from '../runner/child.ts';
import { runAsOwner, runWithoutOwner } from './owner.ts';
import { createOutputStream, createSignalEmitter, type VirtualProcess } from './process.ts';
import type { VirtualTime } from './time.ts';

/** The entry point of a process, which runs from its start to its exit. */
export type ProgramMain = () => Promise<void>;

type ExitStatus = Pick<ChildResult, 'code' | 'signal'>;

/** The approximate times that Node takes to start and to exit. User traffic continues during them. */
const NODE_STARTUP_MS = 300;
const NODE_SHUTDOWN_MS = 100;

const EMPTY_ENV: Readonly<Record<string, string>> = {};

interface StartedProcess {
  readonly run: VirtualProcess;
  readonly ended: Promise<ExitStatus>;
}

const createVirtualProcess = (
  script: string,
  env: Readonly<Record<string, string>>,
  print: (text: string) => void,
): StartedProcess => {
  const { promise: ended, resolve } = Promise.withResolvers<ExitStatus>();
  const state = { isDead: false };
  const connections: VirtualProcess['connections'] = new Set();
  const run: VirtualProcess = {
    // A killed run gets an empty environment, so that code that is still executing cannot find the runner's files.
    get env() {
      return state.isDead ? EMPTY_ENV : env;
    },
    argv: [process.execPath, script],
    signals: createSignalEmitter(),
    output: createOutputStream((text) => state.isDead || print(text)),
    connections,
    isDead: () => state.isDead,
    exit: (code, signal) => {
      if (state.isDead) return;
      state.isDead = true;
      for (const connection of connections) connection.destroy();
      resolve({ code, signal });
    },
  };
  return { run, ended };
};

const sendSignal = (run: VirtualProcess, signal: NodeJS.Signals): void => {
  if (run.isDead()) return;
  if (signal === 'SIGKILL' || run.signals.listenerCount(signal) === 0) run.exit(null, signal);
  else runAsOwner(run, () => run.signals.emit(signal, signal));
};

/** Emits each line once it is complete, and any unterminated text at the end. */
const createLineSplitter = (onLine: (line: string) => void) => {
  const state = { rest: '' };
  return {
    read: (text: string): void => {
      const lines = (state.rest + text).split(/\r?\n/);
      state.rest = lines.pop() ?? '';
      for (const line of lines) onLine(line);
    },
    end: (): void => {
      if (state.rest !== '') onLine(state.rest);
    },
  };
};

/** Runs scripts like `runInChildProcess`, but executes `program` in this process. */
export const createInProcessRunner =
  (time: VirtualTime, program: ProgramMain): RunScript =>
  (script, env, signals, onLine) => {
    const sleep = (ms: number): Promise<void> =>
      runWithoutOwner(() => new Promise((resolve) => time.after(ms, resolve)));
    const runToExit = async (): Promise<ChildResult> => {
      const startedAt = time.now();
      const lines: string[] = [];
      const result = { firstLineMs: null as number | null, timedOut: false };
      const reader = createLineSplitter((line) => {
        result.firstLineMs ??= time.now() - startedAt;
        lines.push(line);
        runWithoutOwner(() => onLine(line));
      });
      const { run, ended } = createVirtualProcess(script, env, reader.read);
      const timeout = time.after(signals.timeoutMs, () => {
        result.timedOut = !run.isDead();
        sendSignal(run, 'SIGKILL');
      });
      onAbortSignal(signals.cancel, () => {
        sendSignal(run, 'SIGINT');
        runWithoutOwner(() => {
          time.after(SIGTERM_AFTER_MS, () => sendSignal(run, 'SIGTERM'));
          time.after(SIGTERM_AFTER_MS + SIGKILL_AFTER_MS, () => sendSignal(run, 'SIGKILL'));
        });
      });
      onAbortSignal(signals.die, () => sendSignal(run, 'SIGKILL'));
      await sleep(NODE_STARTUP_MS);
      if (!run.isDead())
        runAsOwner(run, () => {
          program().catch((error: unknown) => {
            reader.read(`${error instanceof Error ? error.stack : String(error)}\n`);
            run.exit(1, null);
          });
        });
      const exitStatus = await ended;
      timeout.cancelled = true;
      await sleep(NODE_SHUTDOWN_MS);
      reader.end();
      return { ...exitStatus, ...result, stdout: lines.join('\n'), durationMs: time.now() - startedAt };
    };
    return time.during(() => runWithoutOwner(runToExit));
  };
