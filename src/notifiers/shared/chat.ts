import { createHmac } from 'node:crypto';
import type { Notify, Outbox } from '../../ports/receiver.ts';
import { words } from '../../report/notification/blocks.ts';
import { type Block, isFinal, type Line, type Notification, type Words } from '../../rollout/model/notification.ts';

export interface Message {
  readonly headline: Line;
  readonly blocks: readonly Block[];
  /** People are to be notified of it. */
  readonly calls: boolean;
}

/** A `place` names a message, in the chat's own form. */
export interface Chat {
  /** What only this workflow knows: it signs the place. */
  readonly secret: string;
  /** Its place; null: the chat does not tell, so it cannot be changed. */
  post(message: Message, outbox: Outbox): Promise<string | null>;
  /** false: it is gone, or too old to be changed. */
  edit?(place: string, message: Message, outbox: Outbox): Promise<boolean>;
  reply?(place: string, message: Message, outbox: Outbox): Promise<unknown>;
}

const PLACE = 'message';
const SEAL_LENGTH = 32;

/** Who can write the state must not be able to have another message overwritten, or another channel written to. */
const sealed = ({ secret }: Chat, { facts }: Notification, place: string): string => {
  const signed = JSON.stringify([facts.namespace, facts.deployment, facts.id, place]);
  return createHmac('sha256', secret).update(signed).digest('hex').slice(0, SEAL_LENGTH) + place;
};

const replyOf = ({ headline, facts }: Notification): Message => ({
  headline: facts.runUrl === null ? headline : [...headline, words(' · '), words('Report', { url: facts.runUrl })],
  blocks: [],
  calls: true,
});

const edit = async (chat: Chat, place: string, { headline, blocks }: Notification, outbox: Outbox): Promise<void> => {
  const text = JSON.stringify([headline, blocks]);
  if (outbox.notes.get(PLACE) === text) return;
  if (await chat.edit?.(place, { headline, blocks, calls: false }, outbox)) outbox.notes.set(PLACE, text);
  else outbox.memos.set(PLACE, '');
};

/**
 * One message that changes, and a reply for what calls. Where there is none to change, a new one is posted for the start,
 * each call and the end, and none for steps.
 */
export const inOneMessage =
  (chat: Chat): Notify =>
  async (notification, outbox) => {
    const news = notification.moments.findLast((event) => event.kind === 'started' || event.calls || isFinal(event));
    if (news === undefined) return;
    const memo = outbox.memos.get(PLACE) ?? '';
    const place = memo.slice(SEAL_LENGTH);
    if (memo === sealed(chat, notification, place)) {
      const reply = async (): Promise<unknown> => chat.reply?.(place, replyOf(notification), outbox);
      // Side by side: the end of a job has no time for two slow answers, and trouble of one must not cost the other.
      const both = [edit(chat, place, notification, outbox), news.calls ? outbox.once(news.key, reply) : null];
      await Promise.allSettled(both);
      await Promise.all(both);
      if (outbox.memos.get(PLACE) === memo) return;
    }
    await outbox.once(news.key, async () => {
      const posted = await chat.post({ ...notification, calls: news.calls }, outbox);
      outbox.memos.set(PLACE, posted === null ? '' : sealed(chat, notification, posted));
      outbox.memos.set('started', '');
    });
  };

const SHORTENED: Block = { kind: 'lines', lines: [[words('See the job summary for the rest.')]] };

/** The payload of as much of a message as fits: its end goes first, line by line. */
export const fitted = <Payload>(message: Message, bytes: number, payloadOf: (message: Message) => Payload): Payload => {
  const blocks = [...message.blocks];
  let payload = payloadOf(message);
  while (blocks.length > 0 && Buffer.byteLength(JSON.stringify(payload)) > bytes) {
    const last = blocks.pop();
    if (last?.kind === 'lines' && last.lines.length > 1)
      blocks.push({ kind: 'lines', lines: last.lines.slice(0, Math.floor(last.lines.length * 0.9)) });
    payload = payloadOf({ ...message, blocks: [...blocks, SHORTENED] });
  }
  return payload;
};

const styleOf = ({ isBold, isCode, url }: Words): string => `${isBold} ${isCode} ${url}`;

/** Neighbours of one style as one: each costs more bytes than most have text. */
export const merged = (line: Line): Line => {
  const done: Words[] = [];
  for (const next of line) {
    const last = done.at(-1);
    if (last !== undefined && styleOf(last) === styleOf(next))
      done.splice(-1, 1, { ...last, text: last.text + next.text });
    else done.push(next);
  }
  return done;
};
