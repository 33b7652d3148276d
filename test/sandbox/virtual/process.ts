// Gives each in-process run its own environment, arguments, output, signals and exit. Runs are identified by their
// async context, and all other code sees the real process.
import { EventEmitter } from 'node:events';
import { Writable } from 'node:stream';
import { ownerStorage, type RunOwner } from './owner.ts';

export interface VirtualProcess extends RunOwner {
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly argv: readonly string[];
  readonly signals: EventEmitter;
  readonly output: Writable;
  readonly exit: (code: number | null, signal: NodeJS.Signals | null) => void;
}

const SIGNALS: ReadonlySet<unknown> = new Set(['SIGINT', 'SIGTERM', 'SIGHUP']);

/** Creates the stream that receives both stdout and stderr of a run. */
export const createOutputStream = (print: (text: string) => void): Writable =>
  new Writable({
    decodeStrings: false,
    write: (chunk: string | Buffer, _encoding, done) => {
      print(String(chunk));
      done();
    },
  });

const getCurrentVirtualProcess = (): VirtualProcess | undefined =>
  ownerStorage.getStore() as VirtualProcess | undefined;

/** Redefines a property of `process`, so that a run sees its own value and other code sees the real one. */
const definePerRunProperty = (
  name: 'env' | 'argv' | 'stdout' | 'stderr',
  getValue: (run: VirtualProcess) => unknown,
): void => {
  const real = process[name];
  Object.defineProperty(process, name, {
    configurable: true,
    enumerable: true,
    get: () => {
      const run = getCurrentVirtualProcess();
      return run === undefined ? real : getValue(run);
    },
  });
};

type ListenerMethod = (event: string, handler: (...values: readonly unknown[]) => void) => unknown;

export const installVirtualProcess = (): void => {
  definePerRunProperty('env', ({ env }) => env);
  definePerRunProperty('argv', ({ argv }) => argv);
  definePerRunProperty('stdout', ({ output }) => output);
  definePerRunProperty('stderr', ({ output }) => output);
  const { exit } = process;
  Object.assign(process, {
    exit: (code?: number) => {
      const run = getCurrentVirtualProcess();
      if (run === undefined) return exit.call(process, code);
      run.exit(code ?? 0, null);
    },
  });
  for (const name of ['on', 'off'] as const) {
    const real = process[name].bind(process) as ListenerMethod;
    const listen: ListenerMethod = (event, handler) => {
      const run = getCurrentVirtualProcess();
      if (run === undefined || !SIGNALS.has(event)) return real(event, handler);
      run.signals[name](event, handler);
      return process;
    };
    Object.assign(process, { [name]: listen });
  }
};

export const createSignalEmitter = (): EventEmitter => new EventEmitter();
