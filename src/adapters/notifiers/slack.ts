/**
 * Sends notifications to Slack. Messages are edited with https://api.slack.com/methods/chat.update, and their blocks
 * follow @slack/types 3.2.0, block-kit/block-elements.d.ts.
 */

import { type NotificationBlock, type TextSpan, toPlainTextLine } from '../../base/model/notification.ts';
import type { NotificationOutbox, NotificationTarget } from '../../base/ports/notification-target.ts';
import { asString, parseJsonObject, type UnknownRecord } from '../../base/util/shape.ts';
import { DEFAULT_SLACK_API_URL } from '../../config/inputs/notifier-inputs.ts';
import { createTextSpan } from '../../report/notification/blocks.ts';
import { appendUrlPath } from './shared/address.ts';
import {
  buildBoundedPayload,
  type ChatClient,
  type ChatMessage,
  createChatNotifier,
  mergeAdjacentTextSpans,
} from './shared/chat.ts';
import { escapeHtmlText } from './shared/html.ts';
import { DeliveryError } from './shared/outbox.ts';

const MAX_PAYLOAD_BYTES = 12_000;

/** Slack does not parse markup in `rich_text` elements, so their text cannot create mentions or links. */
const toSlackTextElement = ({ text, isBold, isCode, url }: TextSpan): object => ({
  ...(url === null ? { type: 'text' } : { type: 'link', url }),
  text,
  ...(isBold || isCode ? { style: { bold: isBold, code: isCode } } : {}),
});

const toSlackMention = (mentionId: string): object => {
  if (mentionId === 'here' || mentionId === 'channel') return { type: 'broadcast', range: mentionId };
  return mentionId.startsWith('S')
    ? { type: 'usergroup', usergroup_id: mentionId }
    : { type: 'user', user_id: mentionId };
};

const buildRichTextBlock = (type: string, elements: readonly object[]): object => ({
  type: 'rich_text',
  elements: [{ type, elements }],
});

const toSlackBlock = (block: NotificationBlock): object => {
  if (block.kind === 'code')
    return buildRichTextBlock('rich_text_preformatted', [toSlackTextElement(createTextSpan(block.text))]);
  const spans = block.lines.flatMap((line) => [createTextSpan('\n'), ...line]).slice(1);
  return buildRichTextBlock('rich_text_section', mergeAdjacentTextSpans(spans).map(toSlackTextElement));
};

const MAX_BLOCKS = 50;

const buildSlackPayload = (message: ChatMessage, mention: string | undefined): object =>
  buildBoundedPayload(message, MAX_PAYLOAD_BYTES, ({ headline, blocks, needsAttention }) => {
    const mentions = (needsAttention ? (mention?.split(' ') ?? []) : []).flatMap((mentionId) => [
      toSlackTextElement(createTextSpan(' ')),
      toSlackMention(mentionId),
    ]);
    const headlineBlock = buildRichTextBlock('rich_text_section', [
      ...headline.map((span) => toSlackTextElement({ ...span, isBold: true })),
      ...mentions,
    ]);
    return {
      // Slack shows `text` in push notifications. `parse` is set explicitly, because Slack's default for it differs
      // between `chat.postMessage` and `chat.update`.
      text: escapeHtmlText(toPlainTextLine(headline)),
      parse: 'none',
      blocks: [headlineBlock, ...blocks.map(toSlackBlock)].slice(0, MAX_BLOCKS),
    };
  });

const NO_LINK_PREVIEWS = { unfurl_links: false, unfurl_media: false } as const;
const TOKEN_ADVICE = 'Set `slack-token` to the Bot User OAuth Token of an installed app';
const ADVICE_BY_ERROR: readonly (readonly [errors: RegExp, next: string])[] = [
  [/^not_in_channel$/, 'Invite the app to the channel: `/invite @APP`'],
  [
    /^(?:channel_not_found|is_archived)$/,
    'Set `slack-channel` to the ID of an active channel, and invite the app to it',
  ],
  [/^missing_scope$/, 'Add the scope `chat:write` to the app, and reinstall it'],
  [/auth|token|account/, TOKEN_ADVICE],
];
const TRANSIENT_ERROR_PATTERN = /^(?:rate_?limited|service_unavailable|internal_error|fatal_error|request_timeout)$/;
const UNEDITABLE_ERROR_PATTERN = /^(?:message_not_found|edit_window_closed|cant_update_message)$/;

/** Slack's API reports errors with HTTP status 200, so the body's `ok` field is checked. */
const assertSlackResponseOk = (response: UnknownRecord): UnknownRecord => {
  if (response['ok'] === true) return response;
  const error = /^[a-z_]{1,50}$/.exec(asString(response['error']) ?? '')?.[0];
  if (error === undefined)
    throw new DeliveryError('the response is not from the Slack API. Check `slack-url`', 'refused');
  const advice = ADVICE_BY_ERROR.find(([errors]) => errors.test(error))?.[1];
  const message = `the API returned \`${error}\`${advice === undefined ? '' : `. ${advice}`}`;
  throw new DeliveryError(message, TRANSIENT_ERROR_PATTERN.test(error) ? 'passing' : 'refused');
};

const createSlackBotClient = (
  api: string,
  token: string,
  targetChannel: string,
  mention: string | undefined,
): ChatClient => {
  const headers = [['authorization', `Bearer ${token}`]] as const;
  const callApi = async (
    outbox: NotificationOutbox,
    method: string,
    message: ChatMessage,
    extraFields: object,
  ): Promise<UnknownRecord> =>
    parseJsonObject(
      await outbox.post(
        appendUrlPath(api, method),
        { ...buildSlackPayload(message, mention), ...extraFields },
        { headers },
      ),
    );
  return {
    signingSecret: token,
    // The channel ID from the response is saved, because `chat.postMessage` accepts a channel name but `chat.update`
    // needs the ID.
    post: async (message, outbox) => {
      const { channel, ts } = assertSlackResponseOk(
        await callApi(outbox, 'chat.postMessage', message, { channel: targetChannel, ...NO_LINK_PREVIEWS }),
      );
      return /^\w{1,40} [\d.]{1,40}$/.exec(`${asString(channel) ?? ''} ${asString(ts) ?? ''}`)?.[0] ?? null;
    },
    edit: async (messageId, message, outbox) => {
      const [channel, ts] = messageId.split(' ');
      const response = await callApi(outbox, 'chat.update', message, { channel, ts });
      if (UNEDITABLE_ERROR_PATTERN.test(asString(response['error']) ?? '')) return false;
      assertSlackResponseOk(response);
      return true;
    },
    reply: async (messageId, message, outbox) => {
      const [channel, ts] = messageId.split(' ');
      // The reply is also broadcast to the channel, because users do not follow a bot's thread.
      const threadFields = { channel, thread_ts: ts, reply_broadcast: true, ...NO_LINK_PREVIEWS };
      assertSlackResponseOk(await callApi(outbox, 'chat.postMessage', message, threadFields));
    },
  };
};

export const slackBotTarget: NotificationTarget = {
  name: 'slack',
  title: 'Slack',
  advice: TOKEN_ADVICE,
  open: ({ values }) => {
    const { 'slack-token': token, 'slack-channel': channel, 'slack-url': api = DEFAULT_SLACK_API_URL } = values;
    if (token === undefined || channel === undefined) return null;
    return createChatNotifier(createSlackBotClient(api, token, channel, values['slack-mention']));
  },
};

export const slackWebhookTarget: NotificationTarget = {
  name: 'slack-webhook',
  title: 'the Slack webhook',
  advice: 'Check that the incoming webhook in `slack-webhook` still exists, and that its channel is not archived',
  open: ({ values: { 'slack-webhook': url, 'slack-mention': mention } }) => {
    if (url === undefined) return null;
    return createChatNotifier({
      signingSecret: url,
      post: (message, outbox) =>
        outbox.post(url, { ...buildSlackPayload(message, mention), ...NO_LINK_PREVIEWS }).then(() => null),
    });
  },
};
