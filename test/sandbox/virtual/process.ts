// What a program sees of its process: environment, arguments, output, signals and exit, each run its own. Runs are told
// apart by their asynchronous context; everybody else sees the real process.
import { EventEmitter } from 'node:events';
import { Writable } from 'node:stream';
import { type Owner, owners } from './owner.ts';

export interface Inside extends Owner {
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly argv: readonly string[];
  readonly signals: EventEmitter;
  readonly output: Writable;
  readonly exit: (code: number | null, signal: NodeJS.Signals | null) => void;
}

const SIGNALS: ReadonlySet<unknown> = new Set(['SIGINT', 'SIGTERM', 'SIGHUP']);

/** Both streams of a process, as one log. */
export const outputTo = (print: (text: string) => void): Writable =>
  new Writable({
    decodeStrings: false,
    write: (chunk: string | Buffer, _encoding, done) => {
      print(String(chunk));
      done();
    },
  });

const inside = (): Inside | undefined => owners.getStore() as Inside | undefined;

/** The property as `own` has it for whoever runs inside, and as it was for the others. */
const perRun = (name: 'env' | 'argv' | 'stdout' | 'stderr', own: (run: Inside) => unknown): void => {
  const real = process[name];
  Object.defineProperty(process, name, {
    configurable: true,
    enumerable: true,
    get: () => {
      const run = inside();
      return run === undefined ? real : own(run);
    },
  });
};

type Listen = (event: string, handler: (...values: readonly unknown[]) => void) => unknown;

export const installProcess = (): void => {
  perRun('env', ({ env }) => env);
  perRun('argv', ({ argv }) => argv);
  perRun('stdout', ({ output }) => output);
  perRun('stderr', ({ output }) => output);
  const { exit } = process;
  Object.assign(process, {
    exit: (code?: number) => {
      const run = inside();
      if (run === undefined) return exit.call(process, code);
      run.exit(code ?? 0, null);
    },
  });
  for (const name of ['on', 'off'] as const) {
    const real = process[name].bind(process) as Listen;
    const listen: Listen = (event, handler) => {
      const run = inside();
      if (run === undefined || !SIGNALS.has(event)) return real(event, handler);
      run.signals[name](event, handler);
      return process;
    };
    Object.assign(process, { [name]: listen });
  }
};

export const createSignals = (): EventEmitter => new EventEmitter();
