/** https://api.slack.com/methods/chat.update; the blocks: @slack/types 3.2.0, block-kit/block-elements.d.ts. */

import type { Outbox, Receiver } from '../ports/receiver.ts';
import { words } from '../report/notification/blocks.ts';
import { type Block, plainLine, type Words } from '../rollout/model/notification.ts';
import { type Fields, jsonFields, textOf } from '../util/shape.ts';
import { below } from './shared/address.ts';
import { type Chat, fitted, inOneMessage, type Message, merged } from './shared/chat.ts';
import { htmlText } from './shared/html.ts';
import { DeliveryError } from './shared/outbox.ts';

const LARGEST_BYTES = 12_000;

/** In `rich_text` a text is never markup: nothing in it can mention or link. */
const element = ({ text, isBold, isCode, url }: Words): object => ({
  ...(url === null ? { type: 'text' } : { type: 'link', url }),
  text,
  ...(isBold || isCode ? { style: { bold: isBold, code: isCode } } : {}),
});

const mentioned = (who: string): object => {
  if (who === 'here' || who === 'channel') return { type: 'broadcast', range: who };
  return who.startsWith('S') ? { type: 'usergroup', usergroup_id: who } : { type: 'user', user_id: who };
};

const richText = (type: string, elements: readonly object[]): object => ({
  type: 'rich_text',
  elements: [{ type, elements }],
});

const blockOf = (block: Block): object =>
  block.kind === 'code'
    ? richText('rich_text_preformatted', [element(words(block.text))])
    : richText(
        'rich_text_section',
        merged(block.lines.flatMap((line) => [words('\n'), ...line]).slice(1)).map(element),
      );

const MOST_BLOCKS = 50;

const payloadOf = (whole: Message, mention: string | undefined): object =>
  fitted(whole, LARGEST_BYTES, ({ headline, blocks, calls }) => {
    const people = (calls ? (mention?.split(' ') ?? []) : []).flatMap((who) => [element(words(' ')), mentioned(who)]);
    const first = richText('rich_text_section', [
      ...headline.map((one) => element({ ...one, isBold: true })),
      ...people,
    ]);
    return {
      // For notifications. `parse` has another default in an update than in a post.
      text: htmlText(plainLine(headline)),
      parse: 'none',
      blocks: [first, ...blocks.map(blockOf)].slice(0, MOST_BLOCKS),
    };
  });

const NO_PREVIEWS = { unfurl_links: false, unfurl_media: false } as const;
const TOKEN_ADVICE = 'Set `slack-token` to the Bot User OAuth Token of an installed app';
const ADVICE: readonly (readonly [errors: RegExp, next: string])[] = [
  [/^not_in_channel$/, 'Invite the app to the channel: `/invite @APP`'],
  [
    /^(?:channel_not_found|is_archived)$/,
    'Set `slack-channel` to the ID of an active channel, and invite the app to it',
  ],
  [/^missing_scope$/, 'Add the scope `chat:write` to the app, and reinstall it'],
  [/auth|token|account/, TOKEN_ADVICE],
];
const PASSING = /^(?:rate_?limited|service_unavailable|internal_error|fatal_error|request_timeout)$/;
const UNCHANGEABLE = /^(?:message_not_found|edit_window_closed|cant_update_message)$/;

/** A failure has the status 200. */
const accepted = (answer: Fields): Fields => {
  if (answer['ok'] === true) return answer;
  const error = /^[a-z_]{1,50}$/.exec(textOf(answer['error']) ?? '')?.[0];
  if (error === undefined)
    throw new DeliveryError('the response is not from the Slack API. Check `slack-url`', 'refused');
  const next = ADVICE.find(([errors]) => errors.test(error))?.[1];
  const message = `the API returned \`${error}\`${next === undefined ? '' : `. ${next}`}`;
  throw new DeliveryError(message, PASSING.test(error) ? 'passing' : 'refused');
};

const botChat = (api: string, token: string, wanted: string, mention: string | undefined): Chat => {
  const headers = [['authorization', `Bearer ${token}`]] as const;
  const call = async (outbox: Outbox, method: string, message: Message, more: object): Promise<Fields> =>
    jsonFields(await outbox.post(below(api, method), { ...payloadOf(message, mention), ...more }, { headers }));
  return {
    secret: token,
    // A post takes the name of a channel too, an update only its ID.
    post: async (message, outbox) => {
      const { channel, ts } = accepted(
        await call(outbox, 'chat.postMessage', message, { channel: wanted, ...NO_PREVIEWS }),
      );
      return /^\w{1,40} [\d.]{1,40}$/.exec(`${textOf(channel) ?? ''} ${textOf(ts) ?? ''}`)?.[0] ?? null;
    },
    edit: async (place, message, outbox) => {
      const [channel, ts] = place.split(' ');
      const answer = await call(outbox, 'chat.update', message, { channel, ts });
      if (UNCHANGEABLE.test(textOf(answer['error']) ?? '')) return false;
      accepted(answer);
      return true;
    },
    reply: async (place, message, outbox) => {
      const [channel, ts] = place.split(' ');
      // Nobody follows the thread of a bot: the channel has to see it too.
      const where = { channel, thread_ts: ts, reply_broadcast: true, ...NO_PREVIEWS };
      accepted(await call(outbox, 'chat.postMessage', message, where));
    },
  };
};

export const slack: Receiver = {
  name: 'slack',
  title: 'Slack',
  advice: TOKEN_ADVICE,
  open: ({ values }) => {
    const { 'slack-token': token, 'slack-channel': channel, 'slack-url': api = 'https://slack.com/api' } = values;
    if (token === undefined || channel === undefined) return null;
    return inOneMessage(botChat(api, token, channel, values['slack-mention']));
  },
};

export const slackWebhook: Receiver = {
  name: 'slack-webhook',
  title: 'the Slack webhook',
  advice: 'Check that the incoming webhook in `slack-webhook` still exists, and that its channel is not archived',
  open: ({ values: { 'slack-webhook': url, 'slack-mention': mention } }) => {
    if (url === undefined) return null;
    return inOneMessage({
      secret: url,
      post: (message, outbox) => outbox.post(url, { ...payloadOf(message, mention), ...NO_PREVIEWS }).then(() => null),
    });
  },
};
