import type { Notification, NotifierSettings, TimelineSpan } from '../model/notification.ts';
import type { Rollout } from '../model/rollout.ts';
import type { HttpOptions } from './http.ts';
import type { StateStore } from './state-store.ts';

/**
 * A service outside GitHub that is notified of releases, such as Slack. Its adapter only decides what to send. Shared
 * code handles waiting, retries and warnings.
 */
export interface NotificationTarget {
  /**
   * The key under which this notification target's state is saved with the rollout. The key must never change, or a
   * later workflow job would not find the state, such as a chat message's id.
   */
  readonly name: string;
  /** The target's name for use in messages, such as `Slack`. */
  readonly title: string;
  /** Advice for the user if the service rejects the URL or the credentials. */
  readonly advice: string;
  /** Creates the function that sends this target's notifications. Returns null if the target is not configured. */
  open(context: NotificationTargetContext): Notify | null;
}

export interface NotificationTargetContext extends NotifierSettings {
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Warns about invalid environment variables, which input validation does not cover. */
  readonly warn: (text: string) => void;
}

/**
 * Sends a release's latest notification to a service such as Slack. Calls for one release never overlap, and a call is
 * repeated after a transient error. `timeline` lists the phases, steps and other activities that ended during this job,
 * oldest first.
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
   * Calls `send`, unless this job or an earlier one already sent the notification with this key. A permanent failure
   * logs a warning and does not block other notifications.
   */
  sendOnce(key: string, send: () => Promise<unknown>): Promise<void>;
  /**
   * Values that a notification target keeps for later jobs, such as the id of its chat message. They are saved in the
   * rollout state, which others can edit. Never store a secret here, and treat the values as untrusted.
   */
  readonly notifierState: Map<string, string>;
  /** Values that are kept in memory for this job only. */
  readonly jobState: Map<string, string>;
}

export interface PostOptions extends Partial<Pick<HttpOptions, 'headers' | 'ca' | 'timeoutMs'>> {
  /** The content type of the body, unless a header sets another. The default is JSON. */
  readonly type?: string;
  /** The HTTP statuses that are retried. The default is 408, 429 and all 5xx. */
  readonly retryableStatuses?: readonly number[];
}

/**
 * The hooks through which notification targets, such as Slack, receive a rollout's events and save their state with the
 * rollout. They are needed in addition to the progress reports.
 */
export interface Notifier {
  /**
   * Records the rollout's current phase, step and waits on the notifications' timeline. It is called after every
   * rollout event, because progress reports are too infrequent to measure how long a wait took. It is not called for a
   * release that Flagger or Argo Rollouts runs.
   */
  onRolloutEvent(rollout: Rollout): void;
  /**
   * Wraps the state store so that the notification targets' own state (what was sent, and each message's id) is saved
   * with the rollout.
   */
  withNotifierState(store: StateStore): StateStore;
  /**
   * Returns the notification targets' own state (what was sent, and each message's id), for a release that has no state
   * store to save it.
   */
  notifierState(rollout: Rollout): NonNullable<Rollout['record']['notifierState']>;
  /**
   * Sends a progress notification, and waits up to a few seconds for its delivery, so that `notifierState` records it
   * as sent. The promise never rejects.
   */
  reportAndFlush(rollout: Rollout): Promise<void>;
}
