import type { Notification, ReceiverSettings, TimelineSpan } from '../rollout/model/notification.ts';
import type { Rollout } from '../rollout/model/rollout.ts';
import type { HttpOptions } from './http.ts';
import type { StateStore } from './state-store.ts';

/** A service outside of GitHub that is told of releases. It says what to send; it neither waits, repeats nor warns. */
export interface Receiver {
  /** Its memos are saved under it: never changed. */
  readonly name: string;
  /** In a sentence: `Slack`. */
  readonly title: string;
  /** What to do when it refuses the address or the credentials. */
  readonly advice: string;
  /** null: it is not asked for. */
  open(given: Given): Notify | null;
}

export interface Given extends ReceiverSettings {
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** For mistakes in the environment, which no reader of inputs has seen. */
  readonly warn: (text: string) => void;
}

/**
 * Brings the receiver up to date. It gets the newest notification only, one call at a time for each release, and is called again
 * after trouble that may pass. `stretches`: all that this job has seen end, oldest first.
 */
export type Notify = (notification: Notification, outbox: Outbox, timeline: readonly TimelineSpan[]) => Promise<void>;

/** Of one receiver and one release. */
export interface Outbox {
  /** The body of a 2xx; throws otherwise. An object is sent as JSON. */
  post(url: string, body: object | Uint8Array, options?: PostOptions): Promise<string>;
  /** Unless this job or an earlier one did. What is refused for good is warned of, and keeps nothing else from being sent. */
  once(key: string, send: () => Promise<unknown>): Promise<void>;
  /** Saved with the rollout, where others can write: never a secret, and hostile when read. */
  readonly memos: Map<string, string>;
  /** For this job alone. */
  readonly notes: Map<string, string>;
}

export interface PostOptions extends Partial<Pick<HttpOptions, 'headers' | 'ca' | 'timeoutMs'>> {
  /** Of the content, unless a header says another; absent: JSON. */
  readonly type?: string;
  /** The statuses that are worth another try; absent: 408, 429 and 5xx. */
  readonly passing?: readonly number[];
}

/** What receivers need of a rollout beyond its reports. */
export interface Notifier {
  /** After every event: reports are too rare to time a wait by. */
  turned(rollout: Rollout): void;
  /** The same store, saving the receivers' memos with the state. */
  withMemos(store: StateStore): StateStore;
  /** For a release without a store. */
  memos(rollout: Rollout): NonNullable<Rollout['memos']>;
  /** Reports, and waits a few seconds at most until that is in the memos. Never rejects. */
  parting(rollout: Rollout): Promise<void>;
}
