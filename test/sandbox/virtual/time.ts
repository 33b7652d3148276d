import { type Agenda, createAgenda, type Entry } from './agenda.ts';
import { asNobody, owners } from './owner.ts';

export interface Busy {
  begin(): void;
  end(): void;
}

/** Time that passes only when nobody has anything left to do, and then at once to the next timer. */
export interface Time {
  /** Epoch ms. */
  now(): number;
  /** Belongs to whoever sets it: a dead run's timers do not come. */
  after(ms: number, act: () => void): Entry;
  /** Work that is under way without a timer: time waits for it. */
  readonly busy: Busy;
  /** Lets time pass until the work is done. */
  during<Value>(work: () => Promise<Value>): Promise<Value>;
  /** Begins anew at an instant, as if nothing had ever been planned. */
  restart(at: number): void;
  /** Whatever was under way in this process without a timer has come to its end. */
  settled(): Promise<void>;
}

/** The real one: Node does promises and `nextTick` to the end before each. */
const turn = globalThis.setImmediate;

/** Closing a connection takes some: each end tells the next. */
const QUIET_TURNS = 10;

const nextOf = (agenda: Agenda): Entry | undefined => {
  const next = agenda.next();
  return next?.cancelled === true ? nextOf(agenda) : next;
};

export const createTime = (start: number): Time => {
  const state = { now: start, order: 0, waiting: 0, busy: 0, passes: false, agenda: createAgenda() };

  /** One entry in each turn of the event loop, once all that the last one caused has been done. */
  const pass = (): void => {
    // Whoever ends the last work under way lets it go on: asking in every turn until then costs more than the work.
    state.passes = state.waiting > 0 && state.busy === 0;
    if (!state.passes) return;
    // Before anything is done: what throws is whoever's fault, and time goes on.
    turn(pass);
    const next = nextOf(state.agenda);
    if (next === undefined) return;
    state.now = Math.max(state.now, next.at);
    next.act();
  };
  const goOn = (): void => {
    if (state.passes || state.waiting === 0) return;
    state.passes = true;
    asNobody(() => turn(pass));
  };
  const busy: Busy = {
    begin: () => {
      state.busy += 1;
    },
    end: () => {
      state.busy -= 1;
      if (state.busy === 0) goOn();
    },
  };
  return {
    now: () => state.now,
    after: (ms, act) => {
      const owner = owners.getStore();
      const entry: Entry = {
        at: state.now + ms,
        order: state.order,
        act: () => owner?.isDead() !== true && act(),
        cancelled: false,
      };
      state.order += 1;
      state.agenda.add(entry);
      return entry;
    },
    busy,
    during: async (work) => {
      state.waiting += 1;
      goOn();
      try {
        return await work();
      } finally {
        state.waiting -= 1;
      }
    },
    restart: (at) => {
      Object.assign(state, { now: at, order: 0, agenda: createAgenda() });
    },
    settled: async () => {
      for (let quiet = 0; quiet < QUIET_TURNS; quiet = state.busy === 0 ? quiet + 1 : 0)
        await new Promise<void>((resolve) => turn(resolve));
    },
  };
};
