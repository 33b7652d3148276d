import type { ChildResult, RunScript } from '../runner/child.ts';
import { SIGKILL_AFTER_MS, SIGTERM_AFTER_MS, whenAborted } from '../runner/child.ts';
import { as, asNobody } from './owner.ts';
import { createSignals, type Inside, outputTo } from './process.ts';
import type { Time } from './time.ts';

/** What a process does from its start to its exit. */
export type Program = () => Promise<void>;

type End = Pick<ChildResult, 'code' | 'signal'>;

/** Node starts and ends in about this time; users go on meanwhile. */
const START_MS = 300;
const END_MS = 100;

const NOTHING: Readonly<Record<string, string>> = {};

interface Running {
  readonly run: Inside;
  readonly ended: Promise<End>;
}

const begin = (script: string, env: Readonly<Record<string, string>>, print: (text: string) => void): Running => {
  const { promise: ended, resolve } = Promise.withResolvers<End>();
  const state = { isDead: false };
  const connections: Inside['connections'] = new Set();
  const run: Inside = {
    // What a dead run still does between two waits finds none of the runner's files.
    get env() {
      return state.isDead ? NOTHING : env;
    },
    argv: [process.execPath, script],
    signals: createSignals(),
    output: outputTo((text) => state.isDead || print(text)),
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

const send = (run: Inside, signal: NodeJS.Signals): void => {
  if (run.isDead()) return;
  if (signal === 'SIGKILL' || run.signals.listenerCount(signal) === 0) run.exit(null, signal);
  else as(run, () => run.signals.emit(signal, signal));
};

/** Lines as they are complete; the rest at the end. */
const lineReader = (onLine: (line: string) => void) => {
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

/** As `runChild`, with the program in this process instead of one of its own. */
export const runInside =
  (time: Time, program: Program): RunScript =>
  (script, env, signals, onLine) => {
    const sleep = (ms: number): Promise<void> => asNobody(() => new Promise((resolve) => time.after(ms, resolve)));
    const work = async (): Promise<ChildResult> => {
      const startedAt = time.now();
      const lines: string[] = [];
      const result = { firstLineMs: null as number | null, timedOut: false };
      const reader = lineReader((line) => {
        result.firstLineMs ??= time.now() - startedAt;
        lines.push(line);
        asNobody(() => onLine(line));
      });
      const { run, ended } = begin(script, env, reader.read);
      const limit = time.after(signals.timeoutMs, () => {
        result.timedOut = !run.isDead();
        send(run, 'SIGKILL');
      });
      whenAborted(signals.cancel, () => {
        send(run, 'SIGINT');
        asNobody(() => {
          time.after(SIGTERM_AFTER_MS, () => send(run, 'SIGTERM'));
          time.after(SIGTERM_AFTER_MS + SIGKILL_AFTER_MS, () => send(run, 'SIGKILL'));
        });
      });
      whenAborted(signals.die, () => send(run, 'SIGKILL'));
      await sleep(START_MS);
      if (!run.isDead())
        as(run, () => {
          program().catch((error: unknown) => {
            reader.read(`${error instanceof Error ? error.stack : String(error)}\n`);
            run.exit(1, null);
          });
        });
      const end = await ended;
      limit.cancelled = true;
      await sleep(END_MS);
      reader.end();
      return { ...end, ...result, stdout: lines.join('\n'), durationMs: time.now() - startedAt };
    };
    return time.during(() => asNobody(work));
  };
