import { setImmediate as turn } from 'node:timers/promises';
import type { Clock } from '../../../../src/base/ports/clock.ts';

/** A simulated timeline shared by several machines, each with its own skewed clock. */
export interface TimeSimulation {
  /** Returns the milliseconds since the simulation started. */
  now(): number;
  sleep(ms: number, signal?: AbortSignal): Promise<void>;
  /** Returns a machine's clock. It is skewed by `offset`, and its sleeps do not end while the machine is paused. */
  clock(machine: SimulatedMachine): Clock;
  /** Advances simulated time up to `until`, and calls `check` after every step. */
  run(until: number, check: () => void): Promise<void>;
}

export interface SimulatedMachine {
  readonly offset: number;
  pausedUntil: number;
}

interface Sleeper {
  readonly at: number;
  readonly wake: () => void;
}

/** Lets pending tasks finish without advancing simulated time. Two event loop turns are enough for a call. */
const flushPendingTasks = async (): Promise<void> => {
  for (let turns = 0; turns < 2; turns += 1) await turn();
};

export const createTimeSimulation = (): TimeSimulation => {
  let now = 0;
  const sleepers = new Set<Sleeper>();
  const sleepUntilTime = (at: number, signal?: AbortSignal): Promise<void> =>
    new Promise((resolve, reject) => {
      const onAbort = (): void => {
        sleepers.delete(sleeper);
        reject(signal?.reason);
      };
      const wake = (): void => {
        signal?.removeEventListener('abort', onAbort);
        resolve();
      };
      const sleeper = { at, wake };
      sleepers.add(sleeper);
      signal?.addEventListener('abort', onAbort);
    });
  return {
    now: () => now,
    sleep: (ms, signal) => sleepUntilTime(now + ms, signal),
    clock: (machine) => ({
      now: () => now + machine.offset,
      sleepUntil: async (at, signal) => {
        signal.throwIfAborted();
        await sleepUntilTime(at - machine.offset, signal);
        // A paused machine wakes up late, and its clock is already correct again by then.
        while (now < machine.pausedUntil) await sleepUntilTime(machine.pausedUntil, signal);
      },
    }),
    run: async (until, check) => {
      while (now < until) {
        await flushPendingTasks();
        check();
        const next = [...sleepers].reduce<Sleeper | null>((a, b) => (a === null || b.at < a.at ? b : a), null);
        if (next === null) return;
        sleepers.delete(next);
        now = Math.max(now, next.at);
        next.wake();
      }
    },
  };
};

/** Creates a seeded pseudo-random generator (mulberry32) of numbers from 0 to 1. */
export const createSimulationRandom = (seed: number): (() => number) => {
  let state = seed;
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 4294967296;
  };
};
