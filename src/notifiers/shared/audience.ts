import type { Clock } from '../../ports/clock.ts';
import type { Http } from '../../ports/http.ts';
import type { Notify, Receiver } from '../../ports/receiver.ts';
import { advanced, type Timeline } from '../../report/notification/timeline.ts';
import type { Activity, Notification } from '../../rollout/model/notification.ts';
import type { Ms } from '../../util/units.ts';
import { createDeliveryQueue } from './delivery-queue.ts';
import { createOutbox } from './outbox.ts';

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
