import { createHmac } from 'node:crypto';
import {
  isFinalReleaseEvent,
  type Notification,
  type NotificationBlock,
  type NotificationLine,
  type TextSpan,
} from '../../../base/model/notification.ts';
import type { NotificationOutbox, Notify } from '../../../base/ports/notification-target.ts';
import { createTextSpan } from '../../../report/notification/blocks.ts';

export interface ChatMessage {
  readonly headline: NotificationLine;
  readonly blocks: readonly NotificationBlock[];
  /** True if the message needs attention, so that people should be notified of it. */
  readonly needsAttention: boolean;
}

/** A chat service such as Slack or Teams. A `messageId` identifies a message in that service's own format. */
export interface ChatClient {
  /**
   * A secret that only this workflow has. It is used to sign the chat message's id, because others could edit that id
   * in the saved rollout state.
   */
  readonly signingSecret: string;
  /**
   * Posts a message and returns its id. Returns null if the chat service returns no id, in which case the message
   * cannot be edited.
   */
  post(message: ChatMessage, outbox: NotificationOutbox): Promise<string | null>;
  /** Edits a message. Returns false if it was deleted or is too old to edit. */
  edit?(messageId: string, message: ChatMessage, outbox: NotificationOutbox): Promise<boolean>;
  reply?(messageId: string, message: ChatMessage, outbox: NotificationOutbox): Promise<unknown>;
}

const MESSAGE_STATE_KEY = 'message';
const SIGNATURE_LENGTH = 32;

/**
 * Signs a chat message's id before it is saved. Otherwise anyone who can edit the rollout state could make the action
 * overwrite another message or post to another channel.
 */
const signMessageId = ({ signingSecret }: ChatClient, { facts }: Notification, messageId: string): string => {
  const payload = JSON.stringify([facts.namespace, facts.deployment, facts.id, messageId]);
  return createHmac('sha256', signingSecret).update(payload).digest('hex').slice(0, SIGNATURE_LENGTH) + messageId;
};

const buildThreadReply = ({ headline, facts }: Notification): ChatMessage => ({
  headline:
    facts.runUrl === null
      ? headline
      : [...headline, createTextSpan(' · '), createTextSpan('Report', { url: facts.runUrl })],
  blocks: [],
  needsAttention: true,
});

const editChatMessageIfChanged = async (
  chat: ChatClient,
  messageId: string,
  { headline, blocks }: Notification,
  outbox: NotificationOutbox,
): Promise<void> => {
  const text = JSON.stringify([headline, blocks]);
  if (outbox.jobState.get(MESSAGE_STATE_KEY) === text) return;
  if (await chat.edit?.(messageId, { headline, blocks, needsAttention: false }, outbox))
    outbox.jobState.set(MESSAGE_STATE_KEY, text);
  else outbox.notifierState.set(MESSAGE_STATE_KEY, '');
};

/**
 * Keeps one chat message about the release up to date, and replies to it for events that need attention. If editing is
 * not possible, the start, the end and each event that needs attention get a new message. Steps do not.
 */
export const createChatNotifier =
  (chat: ChatClient): Notify =>
  async (notification, outbox) => {
    const latestEvent = notification.events.findLast(
      (event) => event.kind === 'started' || event.needsAttention || isFinalReleaseEvent(event),
    );
    if (latestEvent === undefined) return;
    const saved = outbox.notifierState.get(MESSAGE_STATE_KEY) ?? '';
    const messageId = saved.slice(SIGNATURE_LENGTH);
    if (saved === signMessageId(chat, notification, messageId)) {
      const sendReply = async (): Promise<unknown> => chat.reply?.(messageId, buildThreadReply(notification), outbox);
      // The chat message's edit and the reply are sent concurrently, because an ending job has no time for two slow
      // responses in a row. A failure of one request must not prevent the other.
      const requests = [
        editChatMessageIfChanged(chat, messageId, notification, outbox),
        latestEvent.needsAttention ? outbox.sendOnce(latestEvent.key, sendReply) : null,
      ];
      await Promise.allSettled(requests);
      await Promise.all(requests);
      if (outbox.notifierState.get(MESSAGE_STATE_KEY) === saved) return;
    }
    await outbox.sendOnce(latestEvent.key, async () => {
      const postedId = await chat.post({ ...notification, needsAttention: latestEvent.needsAttention }, outbox);
      outbox.notifierState.set(MESSAGE_STATE_KEY, postedId === null ? '' : signMessageId(chat, notification, postedId));
      outbox.notifierState.set('started', '');
    });
  };

const TRUNCATION_NOTICE: NotificationBlock = {
  kind: 'lines',
  lines: [[createTextSpan('See the job summary for the rest.')]],
};

/** Builds a payload of at most `maxBytes`, by removing lines from the end of the message until it fits. */
export const buildBoundedPayload = <Payload>(
  message: ChatMessage,
  maxBytes: number,
  buildPayload: (message: ChatMessage) => Payload,
): Payload => {
  const blocks = [...message.blocks];
  let payload = buildPayload(message);
  while (blocks.length > 0 && Buffer.byteLength(JSON.stringify(payload)) > maxBytes) {
    const last = blocks.pop();
    if (last?.kind === 'lines' && last.lines.length > 1)
      blocks.push({ kind: 'lines', lines: last.lines.slice(0, Math.floor(last.lines.length * 0.9)) });
    payload = buildPayload({ ...message, blocks: [...blocks, TRUNCATION_NOTICE] });
  }
  return payload;
};

const getTextStyleKey = ({ isBold, isCode, url }: TextSpan): string => `${isBold} ${isCode} ${url}`;

/**
 * Merges adjacent text spans that have the same style, because the JSON around a span is usually larger than its text.
 */
export const mergeAdjacentTextSpans = (line: NotificationLine): NotificationLine => {
  const spans: TextSpan[] = [];
  for (const span of line) {
    const last = spans.at(-1);
    if (last !== undefined && getTextStyleKey(last) === getTextStyleKey(span))
      spans.splice(-1, 1, { ...last, text: last.text + span.text });
    else spans.push(span);
  }
  return spans;
};
