// Puts Node's timers and clocks on virtual time. Microtasks, `nextTick` and the event loop stay real.
import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers';
import timersPromises from 'node:timers/promises';
import { ownerStorage, runAsOwner } from './owner.ts';
import type { VirtualTime } from './time.ts';
import type { TimerEntry } from './timer-queue.ts';

type Callback = (...values: readonly unknown[]) => void;

/** A longer delay overflows in Node, and the timer fires at once. */
const MAX_TIMER_DELAY_MS = 2_147_483_647;

const normaliseDelay = (ms: unknown): number => {
  const delay = Math.trunc(Number(ms)) || 0;
  return delay < 1 || delay > MAX_TIMER_DELAY_MS ? 1 : delay;
};

/** The parts of Node's Timeout object that libraries use. */
interface Timer {
  refresh(): Timer;
  close(): Timer;
  ref(): Timer;
  unref(): Timer;
  hasRef(): boolean;
  [Symbol.toPrimitive](): number;
  [Symbol.dispose](): void;
}

const createTimerHandle = (schedule: () => TimerEntry): Timer => {
  let entry = schedule();
  const timer: Timer = {
    refresh: () => {
      entry.cancelled = true;
      entry = schedule();
      return timer;
    },
    close: () => {
      entry.cancelled = true;
      return timer;
    },
    ref: () => timer,
    unref: () => timer,
    hasRef: () => true,
    [Symbol.toPrimitive]: () => entry.order,
    [Symbol.dispose]: () => void timer.close(),
  };
  return timer;
};

const createVirtualTimers = (time: VirtualTime) => {
  const setTimeout = (callback: Callback, ms?: number, ...values: readonly unknown[]): Timer => {
    const owner = ownerStorage.getStore();
    return createTimerHandle(() => time.after(normaliseDelay(ms), () => runAsOwner(owner, () => callback(...values))));
  };
  const setInterval = (callback: Callback, ms?: number, ...values: readonly unknown[]): Timer => {
    const owner = ownerStorage.getStore();
    const timer = createTimerHandle(() =>
      time.after(normaliseDelay(ms), () => {
        // Reschedules the timer before the callback, because the callback may clear it.
        timer.refresh();
        runAsOwner(owner, () => callback(...values));
      }),
    );
    return timer;
  };
  const clear = (timer: Partial<Timer> | null | undefined): void => void timer?.close?.();
  return { setTimeout, setInterval, clearTimeout: clear, clearInterval: clear };
};

/** Tracks `setImmediate` callbacks, so that virtual time does not advance until they have run. */
const createTrackedImmediates = ({ busy }: VirtualTime) => {
  const realSetImmediate = globalThis.setImmediate;
  const pending = new WeakSet<object>();
  const markDone = (immediate: object): void => {
    if (pending.delete(immediate)) busy.end();
  };
  const setImmediate = (callback: Callback, ...values: readonly unknown[]): NodeJS.Immediate => {
    busy.begin();
    const immediate = realSetImmediate(() => {
      markDone(immediate);
      callback(...values);
    });
    pending.add(immediate);
    return immediate;
  };
  const clear = globalThis.clearImmediate;
  const clearImmediate = (immediate: NodeJS.Immediate | undefined): void => {
    if (immediate !== undefined && immediate !== null) markDone(immediate);
    clear(immediate);
  };
  return { setImmediate, clearImmediate };
};

const buildAbortError = (signal: AbortSignal): Error =>
  Object.assign(new Error('The operation was aborted', { cause: signal.reason }), {
    name: 'AbortError',
    code: 'ABORT_ERR',
  });

/** Creates a virtual replacement for the `setTimeout` of `node:timers/promises`. */
const createVirtualSleep =
  (time: VirtualTime) =>
  <Value>(ms?: number, value?: Value, { signal }: { readonly signal?: AbortSignal } = {}): Promise<Value | undefined> =>
    new Promise((resolve, reject) => {
      if (signal?.aborted) return reject(buildAbortError(signal));
      const onAbort = (): void => {
        entry.cancelled = true;
        if (signal !== undefined) reject(buildAbortError(signal));
      };
      const entry = time.after(normaliseDelay(ms), () => {
        signal?.removeEventListener('abort', onAbort);
        resolve(value);
      });
      signal?.addEventListener('abort', onAbort, { once: true });
    });

/**
 * All timeouts share one error. Most expire long after their work is done, and capturing a stack for each would be the
 * clock's largest cost.
 */
const TIMEOUT_REASON = new DOMException('The operation was aborted due to timeout', 'TimeoutError');
/** All aborts share one error too, because every effect of a release is aborted once it has its response. */
const DEFAULT_ABORT_REASON = new DOMException('This operation was aborted', 'AbortError');

const createVirtualSignalTimeout =
  (time: VirtualTime) =>
  (ms: number): AbortSignal => {
    const control = new AbortController();
    time.after(normaliseDelay(ms), () => control.abort(TIMEOUT_REASON));
    return control.signal;
  };

const installSharedAbortReason = (): void => {
  const { abort } = AbortController.prototype;
  AbortController.prototype.abort = function (this: AbortController, reason: unknown = DEFAULT_ABORT_REASON): void {
    abort.call(this, reason);
  };
};

const createVirtualDateClass = (time: VirtualTime): DateConstructor => {
  const RealDate = globalThis.Date;
  const construct = (args: readonly unknown[]): Date =>
    Reflect.construct(RealDate, args.length === 0 ? [time.now()] : args);
  // This is not an arrow function, because it is called with `new`.
  function VirtualDate(...args: readonly unknown[]): Date {
    return construct(args);
  }
  Object.setPrototypeOf(VirtualDate, RealDate);
  return Object.assign(VirtualDate, { prototype: RealDate.prototype, now: time.now }) as unknown as DateConstructor;
};

/** Permanently puts the whole process on virtual time. */
export const installVirtualClock = (time: VirtualTime): void => {
  const virtualTimers = { ...createVirtualTimers(time), ...createTrackedImmediates(time) };
  Object.assign(globalThis, virtualTimers, { Date: createVirtualDateClass(time) });
  Object.assign(timers, virtualTimers);
  Object.assign(timersPromises, { setTimeout: createVirtualSleep(time) });
  Object.assign(AbortSignal, { timeout: createVirtualSignalTimeout(time) });
  installSharedAbortReason();
  const { timeOrigin } = performance;
  performance.now = () => time.now() - timeOrigin;
  syncBuiltinESMExports();
};
