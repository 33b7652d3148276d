/** https://learn.microsoft.com/en-us/connectors/teams/: a flow can post, update and reply with a card of about 28 KB. */

import type { Outbox, Receiver } from '../ports/receiver.ts';
import { words } from '../report/notification/blocks.ts';
import { type Block, type Line, plainLine, type Words } from '../rollout/model/notification.ts';
import { jsonFields } from '../util/shape.ts';
import { fitted, inOneMessage, type Message, merged } from './shared/chat.ts';

const LARGEST_BYTES = 20_000;

/** A `TextRun` knows no Markdown. It does know `{{DATE(…)}}`, and a flow makes a mention of `<at>`. */
const inert = (text: string): string => text.replace(/\{(?=\{)|<(?=\/?at\b)/gi, '$&\u200b');

const runOf = ({ text, isBold, isCode, url }: Words): object => ({
  type: 'TextRun',
  text: inert(text),
  ...(isBold ? { weight: 'Bolder' } : {}),
  ...(isCode ? { fontType: 'Monospace' } : {}),
  ...(url === null ? {} : { color: 'Accent', selectAction: { type: 'Action.OpenUrl', url } }),
});

const linesOf = (block: Block): readonly Line[] =>
  block.kind === 'lines' ? block.lines : block.text.split(/\n+/).map((text) => [words(text, { isCode: true })]);

const paragraph = (lines: readonly Line[]): readonly object[] =>
  lines.map((line, index) => ({
    type: 'RichTextBlock',
    spacing: index === 0 ? 'Default' : 'None',
    inlines: merged(line).map(runOf),
  }));

const cardOf = ({ headline, blocks }: Message): object => ({
  type: 'AdaptiveCard',
  version: '1.4',
  speak: inert(plainLine(headline)),
  msteams: { width: 'Full' },
  body: [[headline.map((one) => ({ ...one, isBold: true }))], ...blocks.map(linesOf)].flatMap(paragraph),
});

export const teams: Receiver = {
  name: 'teams',
  title: 'Teams',
  advice: 'Check that the flow is turned on, that anyone can trigger it, and that `teams-webhook` is its full URL',
  open: ({ values: { 'teams-webhook': url } }) => {
    if (url === undefined) return null;
    const send = async (outbox: Outbox, message: Message, action: string, messageId?: string): Promise<string> => {
      const content = fitted(message, LARGEST_BYTES, cardOf);
      const attachments = [{ contentType: 'application/vnd.microsoft.card.adaptive', contentUrl: null, content }];
      return outbox.post(url, { type: 'message', attachments, action, messageId });
    };
    return inOneMessage({
      secret: url,
      // The template of Teams answers nothing. A flow that names its message says by that that it can change it.
      post: async (message, outbox) => {
        const { messageId = '' } = jsonFields(await send(outbox, message, 'post'));
        return /^\d{1,40}$/.exec(String(messageId))?.[0] ?? null;
      },
      edit: (place, message, outbox) => send(outbox, message, 'update', place).then(() => true),
      reply: (place, message, outbox) => send(outbox, message, 'reply', place),
    });
  },
};
