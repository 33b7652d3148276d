// Everything by which Node tells or awaits time, on a virtual one. Microtasks, `nextTick` and the event loop stay real.
import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers';
import timersPromises from 'node:timers/promises';
import type { Entry } from './agenda.ts';
import { as, owners } from './owner.ts';
import type { Time } from './time.ts';

type Callback = (...values: readonly unknown[]) => void;

/** Node overflows beyond this, and fires at once. */
const LONGEST_MS = 2_147_483_647;

const delayOf = (ms: unknown): number => {
  const delay = Math.trunc(Number(ms)) || 0;
  return delay < 1 || delay > LONGEST_MS ? 1 : delay;
};

/** What `setTimeout` and `setInterval` return, as far as libraries use it. */
interface Timer {
  refresh(): Timer;
  close(): Timer;
  ref(): Timer;
  unref(): Timer;
  hasRef(): boolean;
  [Symbol.toPrimitive](): number;
  [Symbol.dispose](): void;
}

const timerOf = (set: () => Entry): Timer => {
  let entry = set();
  const timer: Timer = {
    refresh: () => {
      entry.cancelled = true;
      entry = set();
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

const timersOn = (time: Time) => {
  const setTimeout = (callback: Callback, ms?: number, ...values: readonly unknown[]): Timer => {
    const owner = owners.getStore();
    return timerOf(() => time.after(delayOf(ms), () => as(owner, () => callback(...values))));
  };
  const setInterval = (callback: Callback, ms?: number, ...values: readonly unknown[]): Timer => {
    const owner = owners.getStore();
    const timer = timerOf(() =>
      time.after(delayOf(ms), () => {
        // Before the callback, which may clear it.
        timer.refresh();
        as(owner, () => callback(...values));
      }),
    );
    return timer;
  };
  const clear = (timer: Partial<Timer> | null | undefined): void => void timer?.close?.();
  return { setTimeout, setInterval, clearTimeout: clear, clearInterval: clear };
};

/** Work that is due in the next turn of the event loop must be done before time goes on. */
const immediateOn = ({ busy }: Time) => {
  const real = globalThis.setImmediate;
  const pending = new WeakSet<object>();
  const done = (immediate: object): void => {
    if (pending.delete(immediate)) busy.end();
  };
  const setImmediate = (callback: Callback, ...values: readonly unknown[]): NodeJS.Immediate => {
    busy.begin();
    const immediate = real(() => {
      done(immediate);
      callback(...values);
    });
    pending.add(immediate);
    return immediate;
  };
  const clear = globalThis.clearImmediate;
  const clearImmediate = (immediate: NodeJS.Immediate | undefined): void => {
    if (immediate !== undefined && immediate !== null) done(immediate);
    clear(immediate);
  };
  return { setImmediate, clearImmediate };
};

const aborted = (signal: AbortSignal): Error =>
  Object.assign(new Error('The operation was aborted', { cause: signal.reason }), {
    name: 'AbortError',
    code: 'ABORT_ERR',
  });

/** `setTimeout` of `node:timers/promises`. */
const sleepOn =
  (time: Time) =>
  <Value>(ms?: number, value?: Value, { signal }: { readonly signal?: AbortSignal } = {}): Promise<Value | undefined> =>
    new Promise((resolve, reject) => {
      if (signal?.aborted) return reject(aborted(signal));
      const stop = (): void => {
        entry.cancelled = true;
        if (signal !== undefined) reject(aborted(signal));
      };
      const entry = time.after(delayOf(ms), () => {
        signal?.removeEventListener('abort', stop);
        resolve(value);
      });
      signal?.addEventListener('abort', stop, { once: true });
    });

/** One for all: most deadlines pass when what they were for has long been done, and its stack would cost more than all else here. */
const TIMED_OUT = new DOMException('The operation was aborted due to timeout', 'TimeoutError');
/** The same of whatever is given up: each effect of a release is, once it has its answer. */
const GIVEN_UP = new DOMException('This operation was aborted', 'AbortError');

const deadlineOn =
  (time: Time) =>
  (ms: number): AbortSignal => {
    const control = new AbortController();
    time.after(delayOf(ms), () => control.abort(TIMED_OUT));
    return control.signal;
  };

const giveUpCheaply = (): void => {
  const { abort } = AbortController.prototype;
  AbortController.prototype.abort = function (this: AbortController, reason: unknown = GIVEN_UP): void {
    abort.call(this, reason);
  };
};

const dateOn = (time: Time): DateConstructor => {
  const RealDate = globalThis.Date;
  const construct = (given: readonly unknown[]): Date =>
    Reflect.construct(RealDate, given.length === 0 ? [time.now()] : given);
  // Called by `new`, so that it is no arrow function.
  function VirtualDate(...given: readonly unknown[]): Date {
    return construct(given);
  }
  Object.setPrototypeOf(VirtualDate, RealDate);
  return Object.assign(VirtualDate, { prototype: RealDate.prototype, now: time.now }) as unknown as DateConstructor;
};

/** For the whole process, and for good. */
export const installClock = (time: Time): void => {
  const own = { ...timersOn(time), ...immediateOn(time) };
  Object.assign(globalThis, own, { Date: dateOn(time) });
  Object.assign(timers, own);
  Object.assign(timersPromises, { setTimeout: sleepOn(time) });
  Object.assign(AbortSignal, { timeout: deadlineOn(time) });
  giveUpCheaply();
  const { timeOrigin } = performance;
  performance.now = () => time.now() - timeOrigin;
  syncBuiltinESMExports();
};
