import { type RunScript, useRunner } from '../runner/child.ts';
import { type Chance, installChance } from './chance.ts';
import { installClock } from './clock.ts';
import { installFetch, warmUpFetch } from './fetching.ts';
import { installFiles } from './files.ts';
import { installProcess } from './process.ts';
import { type Program, runInside } from './run.ts';
import { createTime, type Time } from './time.ts';
import { installWire, type Wire } from './wire.ts';

/** The world in virtual time, for the rest of this process. */
export interface Virtual {
  /** Time passes while the work goes on, and only then. */
  during<Value>(work: () => Promise<Value>): Promise<Value>;
  /** The same start for all: the same seed gives the same release, to the byte, whatever ran before it. */
  restart(seed: number): Promise<void>;
  /** How long a piece of a request or an answer takes one way, in ms, until the next start. */
  latency(of: () => number): void;
  now(): number;
}

const START = Date.parse('2026-03-01T10:00:00Z');

interface Installed {
  readonly time: Time;
  readonly chance: Chance;
  readonly wire: Wire;
  readonly run: RunScript;
}

const install = async (program: Program): Promise<Installed> => {
  await warmUpFetch();
  const time = createTime(START);
  const chance = installChance(1);
  const wire = installWire(time);
  installFiles(time);
  installProcess();
  installFetch(wire.connect);
  installClock(time);
  return { time, chance, wire, run: runInside(time, program) };
};

const INSTALLED = Symbol.for('canary-rollout.virtual');
/** A test runner may load these modules anew for each file, but the process has only one time. */
const place = globalThis as { [INSTALLED]?: Promise<Installed> };

/**
 * Puts this process into virtual time: the sandbox and each run of the action (`program`) share it, on a clock that jumps
 * to the next timer as soon as nobody has anything left to do. Nothing leaves the process.
 */
export const startVirtual = async (program: Program): Promise<Virtual> => {
  place[INSTALLED] ??= install(program);
  const { time, chance, wire, run } = await place[INSTALLED];
  useRunner(run);
  return {
    during: time.during,
    restart: async (seed) => {
      time.restart(START);
      wire.restart();
      // What the last world still does when its connections are closed must not take any of the next one's luck or time.
      await time.settled();
      time.restart(START);
      chance.restart(seed);
    },
    latency: (of) => {
      wire.latency = of;
    },
    now: time.now,
  };
};
