import type { Clock } from '../../ports/clock.ts';
import type { Http } from '../../ports/http.ts';
import type { Notify, Receiver } from '../../ports/receiver.ts';
import { advanced, type Timeline } from '../../report/notification/timeline.ts';
import type { Activity, Notification } from '../../rollout/model/notification.ts';
import type { Ms } from '../../util/units.ts';
import { createOutbox, DeliveryError } from './outbox.ts';

/** `RECEIVER/KEY` to value. */
export type NotifierState = Readonly<Record<string, string>>;

/** All receivers of one release. */
export interface Audience {
  doing(activities: readonly Activity[]): void;
  notify(notification: Notification): void;
  memos(): NotifierState;
  /** Until all is delivered, its time after the last notification is over, or the signal fires. */
  settled(impatient: AbortSignal): Promise<void>;
  /** Nothing is sent any more; what was not delivered is warned of. */
  close(): void;
}

export interface Reach {
  readonly receivers: readonly { readonly receiver: Receiver; readonly notify: Notify }[];
  readonly http: Http<string | Buffer>;
  readonly clock: Clock;
  readonly complain: (receiver: Receiver, why: string) => void;
}

/** What all receivers together may add to a job. */
const LAST_WORD_MS: Ms = 5_000;

const seatsOf = ({ receivers, http, clock, ...reach }: Reach, saved: NotifierState, signal: AbortSignal) =>
  receivers.map(({ receiver, notify }) => {
    const prefix = `${receiver.name}/`;
    const own = Object.entries(saved).filter(([key]) => key.startsWith(prefix));
    const memos = new Map(own.map(([key, value]) => [key.slice(prefix.length), value]));
    const complain = (why: string): void => reach.complain(receiver, why);
    const outbox = createOutbox(receiver, memos, { http, signal, complain });
    return { prefix, notify, outbox, complain, queue: createDeliveryQueue(clock, signal, complain) };
  });

export const createAudience = (reach: Reach, saved: NotifierState, start: Timeline): Audience => {
  const { clock } = reach;
  const stop = new AbortController();
  const seats = seatsOf(reach, saved, stop.signal);
  let timeline = start;
  let until: Ms | null = null;
  return {
    doing: (activities) => {
      timeline = advanced(timeline, activities, clock.now());
    },
    notify: (notification) => {
      const isLast = notification.facts.status !== 'running';
      // The end is reported, and then concluded.
      if (isLast && until !== null) return;
      until = isLast ? clock.now() + LAST_WORD_MS : null;
      const { over } = timeline;
      for (const { queue, notify, outbox } of seats) queue.hand(() => notify(notification, outbox, over), until);
    },
    memos: () => {
      const own = seats.flatMap(({ prefix, outbox }) => [...outbox.memos].map(([key, value]) => [prefix + key, value]));
      return { ...saved, ...Object.fromEntries(own) };
    },
    settled: async (impatient) => {
      const done = new AbortController();
      void Promise.all(seats.map(({ queue }) => queue.idle())).then(() => done.abort());
      const signal = AbortSignal.any([done.signal, impatient]);
      await clock.sleepUntil(until ?? clock.now() + LAST_WORD_MS, signal).catch(() => undefined);
    },
    close: () => {
      for (const { queue, complain } of stop.signal.aborted ? [] : seats) {
        const why = queue.behind();
        if (why !== null) complain(why);
      }
      stop.abort();
    },
  };
};

/** Delivers to one receiver, one thing at a time; what is newer takes the place of what still waits. */
interface DeliveryQueue {
  /** `until`: the job ends then, and nothing is tried later. */
  hand(deliver: () => Promise<void>, until: Ms | null): void;
  /** Never rejects. */
  idle(): Promise<void>;
  /** Why something is still to be delivered; null: nothing is. */
  behind(): string | null;
}

/** Slack takes one message a second in a channel. */
const PACE_MS: Ms = 1_000;
/** The last holds for as long as the job runs: a call for an approval must arrive although nothing follows it. */
const PAUSES_MS: readonly Ms[] = [1_000, 2_000, 8_000, 30_000, 60_000];
const QUIET_TRIES = 3;

interface State {
  next: (() => Promise<void>) | null;
  until: Ms | null;
  /** Our own pause, which the end of the job cuts short, and the receiver's, which nothing does. */
  pausedUntil: Ms;
  barredUntil: Ms;
  failures: number;
  why: string | null;
  wake: AbortController;
  running: Promise<void> | null;
}

const attempt = async (
  state: State,
  deliver: () => Promise<void>,
  clock: Clock,
  complain: (why: string) => void,
): Promise<void> => {
  state.next = null;
  try {
    await deliver();
    state.failures = 0;
    state.why = null;
    state.pausedUntil = state.until === null ? clock.now() + PACE_MS : 0;
  } catch (error) {
    if (!(error instanceof DeliveryError)) return complain('the message could not be built. Please report this bug');
    if (error.trouble === 'refused') return complain(error.message);
    state.next ??= deliver;
    state.why = error.message;
    state.barredUntil = clock.now() + error.retryAfterMs;
    state.pausedUntil = clock.now() + (PAUSES_MS[Math.min(state.failures, PAUSES_MS.length - 1)] ?? 0);
    state.failures += 1;
    if (state.failures > QUIET_TRIES) complain(error.message);
  }
};

const createDeliveryQueue = (clock: Clock, stopped: AbortSignal, complain: (why: string) => void): DeliveryQueue => {
  const wake = new AbortController();
  const state: State = {
    next: null,
    until: null,
    pausedUntil: 0,
    barredUntil: 0,
    failures: 0,
    why: null,
    wake,
    running: null,
  };
  const run = async (): Promise<void> => {
    while (state.next !== null && !stopped.aborted) {
      const at = Math.max(state.pausedUntil, state.barredUntil);
      if (state.until !== null && at >= state.until) break;
      state.wake = new AbortController();
      if (at <= clock.now()) await attempt(state, state.next, clock, complain);
      else await clock.sleepUntil(at, AbortSignal.any([stopped, state.wake.signal])).catch(() => undefined);
    }
    state.running = null;
  };
  return {
    hand: (deliver, until) => {
      if (until !== null && state.until === null) Object.assign(state, { pausedUntil: 0, failures: 0 });
      state.next = deliver;
      state.until = until;
      state.wake.abort();
      state.running ??= Promise.resolve().then(run);
    },
    idle: async () => state.running ?? undefined,
    behind: () =>
      state.next === null && state.running === null ? null : (state.why ?? 'no response before the job ended'),
  };
};
