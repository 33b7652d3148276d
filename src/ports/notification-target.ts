import type { Notification, NotifierSettings, TimelineSpan } from '../model/notification.ts';
import type { Rollout } from '../model/rollout.ts';
import type { HttpOptions } from './http.ts';
import type { StateStore } from './state-store.ts';

/**
 * A service outside GitHub that is notified of releases, such as Slack. Its adapter only decides what to send. Shared
 * code handles waiting, retries and warnings.
 */
export interface NotificationTarget {
  /** The key under which this target's memos are saved in the rollout state. It must never change. */
  readonly name: string;
  /** The target's name for use in messages, such as `Slack`. */
  readonly title: string;
  /** Advice for the user if the service rejects the URL or the credentials. */
  readonly advice: string;
  /** Creates the function that sends this target's notifications. Returns null if the target is not configured. */
  open(context: NotificationTargetContext): Notify | null;
}

export interface NotificationTargetContext extends NotifierSettings {
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Warns about invalid environment variables, which input validation does not cover. */
  readonly warn: (text: string) => void;
}

/**
 * Sends the latest notification to a target. Calls for one release never overlap, and a call is repeated after a
 * transient error. `timeline` lists all spans that ended during this job, oldest first.
 */
export type Notify = (
  notification: Notification,
  outbox: NotificationOutbox,
  timeline: readonly TimelineSpan[],
) => Promise<void>;

/** Sends the requests of one notification target for one release, and records which were delivered. */
export interface NotificationOutbox {
  /** Sends a POST and returns the body of a 2xx response, or throws. An object is sent as JSON. */
  post(url: string, body: object | Uint8Array, options?: PostOptions): Promise<string>;
  /**
   * Calls `send`, unless this job or an earlier one already did for this key. A permanent failure logs a warning and
   * does not block other notifications.
   */
  sendOnce(key: string, send: () => Promise<unknown>): Promise<void>;
  /**
   * Values that are saved in the rollout state, which others can edit. Never store a secret here, and treat the values
   * as untrusted.
   */
  readonly memos: Map<string, string>;
  /** Values that are kept in memory for this job only. */
  readonly notes: Map<string, string>;
}

export interface PostOptions extends Partial<Pick<HttpOptions, 'headers' | 'ca' | 'timeoutMs'>> {
  /** The content type of the body, unless a header sets another. The default is JSON. */
  readonly type?: string;
  /** The HTTP statuses that are retried. The default is 408, 429 and all 5xx. */
  readonly retryableStatuses?: readonly number[];
}

/** The hooks into a rollout that notification targets need in addition to its reports. */
export interface Notifier {
  /** Called after every rollout event, because reports are too infrequent to measure how long a wait took. */
  onRolloutEvent(rollout: Rollout): void;
  /** Wraps the state store so that the notification targets' memos are saved with the rollout state. */
  withMemos(store: StateStore): StateStore;
  /** Returns the notification targets' memos, for a release that has no state store. */
  memos(rollout: Rollout): NonNullable<Rollout['memos']>;
  /**
   * Sends a report, and waits up to a few seconds until its delivery is recorded in the memos. The promise never
   * rejects.
   */
  reportAndFlush(rollout: Rollout): Promise<void>;
}
