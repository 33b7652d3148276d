import type { Activity, Notification } from '../../../base/model/notification.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Http } from '../../../base/ports/http.ts';
import type { NotificationTarget, Notify } from '../../../base/ports/notification-target.ts';
import type { Ms } from '../../../base/util/units.ts';
import { advanceReleaseTimeline, type ReleaseTimeline } from '../../../report/notification/timeline.ts';
import { createNotificationOutbox, DeliveryError } from './outbox.ts';

/**
 * The saved record of which notifications were sent, and of their message ids. Each key has the form `TARGET/KEY`,
 * where TARGET is the notification target's name.
 */
export type NotifierState = Readonly<Record<string, string>>;

/** Delivers one release's notifications to all notification targets. */
export interface NotificationDispatcher {
  recordActivities(activities: readonly Activity[]): void;
  notify(notification: Notification): void;
  notifierState(): NotifierState;
  /**
   * Waits until all notifications are delivered. Gives up when the signal aborts, or when the time limit for the job's
   * final notification has passed.
   */
  waitForDelivery(giveUpSignal: AbortSignal): Promise<void>;
  /** Stops all deliveries, and logs a warning for each target with an undelivered notification. */
  close(): void;
}

export interface DeliveryContext {
  readonly targets: readonly { readonly receiver: NotificationTarget; readonly notify: Notify }[];
  readonly http: Http<string | Buffer>;
  readonly clock: Clock;
  readonly reportFailure: (receiver: NotificationTarget, reason: string) => void;
}

/** The maximum time that the final notifications of all targets may add to a job. */
const FINAL_DELIVERY_TIMEOUT_MS: Ms = 5_000;

const createQueuePerNotificationTarget = (
  { targets, http, clock, ...context }: DeliveryContext,
  savedState: NotifierState,
  signal: AbortSignal,
) =>
  targets.map(({ receiver, notify }) => {
    const prefix = `${receiver.name}/`;
    const savedEntries = Object.entries(savedState).filter(([key]) => key.startsWith(prefix));
    const notifierState = new Map(savedEntries.map(([key, value]) => [key.slice(prefix.length), value]));
    const warnUndelivered = (reason: string): void => context.reportFailure(receiver, reason);
    const outbox = createNotificationOutbox(receiver, notifierState, { http, signal, reportFailure: warnUndelivered });
    return {
      prefix,
      notify,
      outbox,
      reportFailure: warnUndelivered,
      queue: createNotificationQueue(clock, signal, warnUndelivered),
    };
  });

export const createNotificationDispatcher = (
  context: DeliveryContext,
  savedState: NotifierState,
  initialTimeline: ReleaseTimeline,
): NotificationDispatcher => {
  const { clock } = context;
  const stopController = new AbortController();
  const channels = createQueuePerNotificationTarget(context, savedState, stopController.signal);
  let timeline = initialTimeline;
  let deadline: Ms | null = null;
  return {
    recordActivities: (activities) => {
      timeline = advanceReleaseTimeline(timeline, activities, clock.now());
    },
    notify: (notification) => {
      const isLast = notification.facts.status !== 'running';
      // The final notification is passed in twice, by the reporter's `report` and `conclude` methods. Only the first is
      // sent.
      if (isLast && deadline !== null) return;
      deadline = isLast ? clock.now() + FINAL_DELIVERY_TIMEOUT_MS : null;
      const { endedSpans } = timeline;
      for (const { queue, notify, outbox } of channels)
        queue.enqueue(() => notify(notification, outbox, endedSpans), deadline);
    },
    notifierState: () => {
      const entries = channels.flatMap(({ prefix, outbox }) =>
        [...outbox.notifierState].map(([key, value]) => [prefix + key, value]),
      );
      return { ...savedState, ...Object.fromEntries(entries) };
    },
    waitForDelivery: async (giveUpSignal) => {
      const idleController = new AbortController();
      void Promise.all(channels.map(({ queue }) => queue.waitUntilIdle())).then(() => idleController.abort());
      const signal = AbortSignal.any([idleController.signal, giveUpSignal]);
      await clock.sleepUntil(deadline ?? clock.now() + FINAL_DELIVERY_TIMEOUT_MS, signal).catch(() => undefined);
    },
    close: () => {
      for (const { queue, reportFailure } of stopController.signal.aborted ? [] : channels) {
        const reason = queue.getUndeliveredReason();
        if (reason !== null) reportFailure(reason);
      }
      stopController.abort();
    },
  };
};

/**
 * Delivers to one notification target, one notification at a time. A newer notification replaces one that is still
 * waiting.
 */
interface DeliveryQueue {
  /** Queues a delivery. If `deadline` is set, the job ends at that time and no later attempt is made. */
  enqueue(deliver: () => Promise<void>, deadline: Ms | null): void;
  /** Resolves when the queue has stopped delivering. Never rejects. */
  waitUntilIdle(): Promise<void>;
  /** Returns the reason why a notification is still undelivered, or null if none is. */
  getUndeliveredReason(): string | null;
}

/** Slack accepts one message per second in a channel. */
const MIN_DELIVERY_INTERVAL_MS: Ms = 1_000;
/**
 * The delays between attempts to deliver a notification. The last delay repeats until the job ends, because an approval
 * request must arrive even if no later notification follows.
 */
const RETRY_DELAYS_MS: readonly Ms[] = [1_000, 2_000, 8_000, 30_000, 60_000];
const MAX_FAILURES_BEFORE_WARNING = 3;

interface QueueState {
  next: (() => Promise<void>) | null;
  deadline: Ms | null;
  /**
   * When the delivery queue's self-imposed pause between two deliveries ends. The job's final notification skips this
   * pause.
   */
  pausedUntil: Ms;
  /** The end of the wait that the target requested with Retry-After. This wait is never shortened. */
  rateLimitedUntil: Ms;
  failures: number;
  lastError: string | null;
  wake: AbortController;
  running: Promise<void> | null;
}

const attemptNotificationDelivery = async (
  state: QueueState,
  deliver: () => Promise<void>,
  clock: Clock,
  warnUndelivered: (reason: string) => void,
): Promise<void> => {
  state.next = null;
  try {
    await deliver();
    state.failures = 0;
    state.lastError = null;
    state.pausedUntil = state.deadline === null ? clock.now() + MIN_DELIVERY_INTERVAL_MS : 0;
  } catch (error) {
    if (!(error instanceof DeliveryError))
      return warnUndelivered('the message could not be built. Please report this bug');
    if (error.problem === 'refused') return warnUndelivered(error.message);
    state.next ??= deliver;
    state.lastError = error.message;
    state.rateLimitedUntil = clock.now() + error.retryAfterMs;
    state.pausedUntil = clock.now() + (RETRY_DELAYS_MS[Math.min(state.failures, RETRY_DELAYS_MS.length - 1)] ?? 0);
    state.failures += 1;
    if (state.failures > MAX_FAILURES_BEFORE_WARNING) warnUndelivered(error.message);
  }
};

const createNotificationQueue = (
  clock: Clock,
  stopSignal: AbortSignal,
  warnUndelivered: (reason: string) => void,
): DeliveryQueue => {
  const wake = new AbortController();
  const state: QueueState = {
    next: null,
    deadline: null,
    pausedUntil: 0,
    rateLimitedUntil: 0,
    failures: 0,
    lastError: null,
    wake,
    running: null,
  };
  const processQueue = async (): Promise<void> => {
    while (state.next !== null && !stopSignal.aborted) {
      const nextAttemptAt = Math.max(state.pausedUntil, state.rateLimitedUntil);
      if (state.deadline !== null && nextAttemptAt >= state.deadline) break;
      state.wake = new AbortController();
      if (nextAttemptAt <= clock.now()) await attemptNotificationDelivery(state, state.next, clock, warnUndelivered);
      else
        await clock.sleepUntil(nextAttemptAt, AbortSignal.any([stopSignal, state.wake.signal])).catch(() => undefined);
    }
    state.running = null;
  };
  return {
    enqueue: (deliver, deadline) => {
      if (deadline !== null && state.deadline === null) Object.assign(state, { pausedUntil: 0, failures: 0 });
      state.next = deliver;
      state.deadline = deadline;
      state.wake.abort();
      state.running ??= Promise.resolve().then(processQueue);
    },
    waitUntilIdle: async () => state.running ?? undefined,
    getUndeliveredReason: () =>
      state.next === null && state.running === null ? null : (state.lastError ?? 'no response before the run ended'),
  };
};
