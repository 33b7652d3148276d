import { setScriptRunner } from '../runner/child.ts';
import { installVirtualClock } from './clock.ts';
import { installInMemoryFetch, warmUpFetch } from './fetching.ts';
import { installSynchronousFileIo } from './files.ts';
import { installVirtualNetwork, type VirtualNetwork } from './network.ts';
import { installVirtualProcess } from './process.ts';
import { installSeededRandomness, type SeededRandomness } from './randomness.ts';
import { createInProcessRunner, type ProgramMain } from './run.ts';
import { createVirtualTime, type VirtualTime } from './time.ts';

/** Controls virtual time, which stays installed for the rest of this process. */
export interface VirtualEnvironment {
  /** Advances virtual time while `work` runs. Outside such a call, time stands still. */
  during<Value>(work: () => Promise<Value>): Promise<Value>;
  /**
   * Resets time, network and randomness. The same seed then gives the same release byte for byte, whatever ran before.
   */
  restart(seed: number): Promise<void>;
  /** Sets the one-way network latency in ms of each part of a request or response, until the next restart. */
  latency(getLatencyMs: () => number): void;
  now(): number;
}

const START_TIME = Date.parse('2026-03-01T10:00:00Z');

interface VirtualRuntime {
  readonly time: VirtualTime;
  readonly chance: SeededRandomness;
  readonly wire: VirtualNetwork;
}

const installVirtualRuntime = async (): Promise<VirtualRuntime> => {
  await warmUpFetch();
  const time = createVirtualTime(START_TIME);
  const chance = installSeededRandomness(1);
  const wire = installVirtualNetwork(time);
  installSynchronousFileIo(time);
  installVirtualProcess();
  installInMemoryFetch(wire.connect);
  installVirtualClock(time);
  return { time, chance, wire };
};

const RUNTIME_KEY = Symbol.for('canary-rollout.virtual');
/**
 * The runtime is stored globally, because a test runner may reload these modules for each file but the process has only
 * one clock.
 */
const globalSlot = globalThis as { [RUNTIME_KEY]?: Promise<VirtualRuntime> };

/**
 * Puts this process into virtual time, shared by the sandbox and each run of the action (`program`). The clock jumps to
 * the next timer as soon as no work is pending. No network traffic leaves the process. A later call replaces the program.
 */
export const startVirtualTime = async (program: ProgramMain): Promise<VirtualEnvironment> => {
  globalSlot[RUNTIME_KEY] ??= installVirtualRuntime();
  const { time, chance, wire } = await globalSlot[RUNTIME_KEY];
  setScriptRunner(createInProcessRunner(time, program));
  return {
    during: time.during,
    restart: async (seed) => {
      time.restart(START_TIME);
      wire.restart();
      // Lets the previous sandbox finish closing its connections, so that it uses none of the next one's random numbers
      // or time.
      await time.settled();
      time.restart(START_TIME);
      chance.restart(seed);
    },
    latency: (getLatencyMs) => {
      wire.latency = getLatencyMs;
    },
    now: time.now,
  };
};
