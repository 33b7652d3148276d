/**
 * Sends notifications to Microsoft Teams through a Power Automate flow. A flow can post, update and reply with a card
 * of up to about 28 KB: https://learn.microsoft.com/en-us/connectors/teams/
 */

import {
  type NotificationBlock,
  type NotificationLine,
  type TextSpan,
  toPlainTextLine,
} from '../../base/model/notification.ts';
import type { NotificationOutbox, NotificationTarget } from '../../base/ports/notification-target.ts';
import { parseJsonObject } from '../../base/util/shape.ts';
import { createTextSpan } from '../../report/notification/blocks.ts';
import { buildBoundedPayload, type ChatMessage, createChatNotifier, mergeAdjacentTextSpans } from './shared/chat.ts';

const MAX_CARD_BYTES = 20_000;

/**
 * Escapes text for a Teams card, by inserting a zero-width space into `{{` and `<at>`. A `TextRun` ignores Markdown,
 * but expands `{{DATE(…)}}`. The Power Automate flow that posts the card turns `<at>` into a mention.
 */
const escapeTeamsMarkup = (text: string): string => text.replace(/\{(?=\{)|<(?=\/?at\b)/gi, '$&\u200b');

const toTeamsTextRun = ({ text, isBold, isCode, url }: TextSpan): object => ({
  type: 'TextRun',
  text: escapeTeamsMarkup(text),
  ...(isBold ? { weight: 'Bolder' } : {}),
  ...(isCode ? { fontType: 'Monospace' } : {}),
  ...(url === null ? {} : { color: 'Accent', selectAction: { type: 'Action.OpenUrl', url } }),
});

const getNotificationBlockLines = (block: NotificationBlock): readonly NotificationLine[] =>
  block.kind === 'lines'
    ? block.lines
    : block.text.split(/\n+/).map((text) => [createTextSpan(text, { isCode: true })]);

const toRichTextBlocks = (lines: readonly NotificationLine[]): readonly object[] =>
  lines.map((line, index) => ({
    type: 'RichTextBlock',
    spacing: index === 0 ? 'Default' : 'None',
    inlines: mergeAdjacentTextSpans(line).map(toTeamsTextRun),
  }));

const buildAdaptiveCard = ({ headline, blocks }: ChatMessage): object => ({
  type: 'AdaptiveCard',
  version: '1.4',
  speak: escapeTeamsMarkup(toPlainTextLine(headline)),
  msteams: { width: 'Full' },
  body: [[headline.map((span) => ({ ...span, isBold: true }))], ...blocks.map(getNotificationBlockLines)].flatMap(
    toRichTextBlocks,
  ),
});

export const teamsTarget: NotificationTarget = {
  name: 'teams',
  title: 'Teams',
  advice: 'Check that the flow is turned on, that anyone can trigger it, and that `teams-webhook` is its full URL',
  open: ({ values: { 'teams-webhook': url } }) => {
    if (url === undefined) return null;
    const send = async (
      outbox: NotificationOutbox,
      message: ChatMessage,
      action: string,
      messageId?: string,
    ): Promise<string> => {
      const content = buildBoundedPayload(message, MAX_CARD_BYTES, buildAdaptiveCard);
      const attachments = [{ contentType: 'application/vnd.microsoft.card.adaptive', contentUrl: null, content }];
      return outbox.post(url, { type: 'message', attachments, action, messageId });
    };
    return createChatNotifier({
      signingSecret: url,
      // The default Power Automate flow for Teams webhooks returns no body, so its messages cannot be edited. A flow
      // that returns a message id is assumed to support edits.
      post: async (message, outbox) => {
        const { messageId = '' } = parseJsonObject(await send(outbox, message, 'post'));
        return /^\d{1,40}$/.exec(String(messageId))?.[0] ?? null;
      },
      edit: (messageId, message, outbox) => send(outbox, message, 'update', messageId).then(() => true),
      reply: (messageId, message, outbox) => send(outbox, message, 'reply', messageId),
    });
  },
};
