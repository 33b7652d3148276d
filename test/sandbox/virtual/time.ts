import { ownerStorage, runWithoutOwner } from './owner.ts';
import { createTimerQueue, type TimerEntry, type TimerQueue } from './timer-queue.ts';

export interface PendingWorkCounter {
  begin(): void;
  end(): void;
}

/** A clock that only advances when no work is pending, and then jumps straight to the next timer. */
export interface VirtualTime {
  /** Returns the virtual time in epoch ms. */
  now(): number;
  /** Sets a timer that belongs to the current run. A dead run's timers never fire. */
  after(ms: number, callback: () => void): TimerEntry;
  /** Counts pending work that has no timer. The clock does not advance until that work is done. */
  readonly busy: PendingWorkCounter;
  /** Advances virtual time until `work` is done. */
  during<Value>(work: () => Promise<Value>): Promise<Value>;
  /** Sets the clock to this instant, and discards all timers. */
  restart(at: number): void;
  /** Resolves once all pending work without a timer has finished. */
  settled(): Promise<void>;
}

/** The real `setImmediate`. Node drains all promise and `nextTick` callbacks before it runs each immediate. */
const realSetImmediate = globalThis.setImmediate;

/** Closing a connection takes several turns of the event loop, because each end notifies the other. */
const QUIET_TURNS = 10;

const takeNextActiveTimer = (agenda: TimerQueue): TimerEntry | undefined => {
  const next = agenda.next();
  return next?.cancelled === true ? takeNextActiveTimer(agenda) : next;
};

export const createVirtualTime = (start: number): VirtualTime => {
  const state = { now: start, order: 0, waiting: 0, busy: 0, passes: false, agenda: createTimerQueue() };

  /** Fires one timer per turn of the event loop, once all the work that the previous timer caused is done. */
  const fireNextTimer = (): void => {
    // Stops while work is pending, and resumes when the last of it ends. Polling in every turn would cost more than the
    // work.
    state.passes = state.waiting > 0 && state.busy === 0;
    if (!state.passes) return;
    // Schedules the next turn first, so that time goes on even if the timer's callback throws.
    realSetImmediate(fireNextTimer);
    const next = takeNextActiveTimer(state.agenda);
    if (next === undefined) return;
    state.now = Math.max(state.now, next.at);
    next.callback();
  };
  const resumeClock = (): void => {
    if (state.passes || state.waiting === 0) return;
    state.passes = true;
    runWithoutOwner(() => realSetImmediate(fireNextTimer));
  };
  const busy: PendingWorkCounter = {
    begin: () => {
      state.busy += 1;
    },
    end: () => {
      state.busy -= 1;
      if (state.busy === 0) resumeClock();
    },
  };
  return {
    now: () => state.now,
    after: (ms, callback) => {
      const owner = ownerStorage.getStore();
      const entry: TimerEntry = {
        at: state.now + ms,
        order: state.order,
        callback: () => owner?.isDead() !== true && callback(),
        cancelled: false,
      };
      state.order += 1;
      state.agenda.add(entry);
      return entry;
    },
    busy,
    during: async (work) => {
      state.waiting += 1;
      resumeClock();
      try {
        return await work();
      } finally {
        state.waiting -= 1;
      }
    },
    restart: (at) => {
      Object.assign(state, { now: at, order: 0, agenda: createTimerQueue() });
    },
    settled: async () => {
      for (let quietTurns = 0; quietTurns < QUIET_TURNS; quietTurns = state.busy === 0 ? quietTurns + 1 : 0)
        await new Promise<void>((resolve) => realSetImmediate(resolve));
    },
  };
};
