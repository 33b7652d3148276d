import type { Ms } from '../../util/units.ts';
import { latestOnly } from '../latest-only.ts';

export interface Paced<Value> {
  /** Written at once, in place of whatever waits. */
  now(value: Value): void;
  /** Written after the pause, unless something newer has come by then. */
  soon(value: Value): void;
  /** Until nothing is being written. */
  idle(): Promise<void>;
}

export const paced = <Value>(write: (value: Value) => Promise<void>, pauseMs: Ms): Paced<Value> => {
  const submit = latestOnly(write);
  let busy = Promise.resolve();
  let waiting: { value: Value; readonly timer: NodeJS.Timeout } | null = null;
  const now = (value: Value): void => {
    clearTimeout(waiting?.timer);
    waiting = null;
    busy = submit(value);
    // Nobody waits for it yet, and what is thrown unheard ends the process.
    busy.catch(() => undefined);
  };
  return {
    now,
    soon: (value) => {
      waiting ??= { value, timer: setTimeout(() => waiting !== null && now(waiting.value), pauseMs).unref() };
      waiting.value = value;
    },
    idle: () => busy,
  };
};
