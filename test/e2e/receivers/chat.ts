// Renders the messages that were sent to Slack as HTML, block by block.
import type { MessageThread } from '../../sandbox/notification-targets.ts';

interface SlackElement {
  readonly type: string;
  readonly text?: string;
  readonly range?: string;
  readonly style?: { readonly bold?: boolean; readonly code?: boolean };
  readonly elements?: readonly SlackElement[];
}

export const escapeForHtml = (text: string): string =>
  text.replace(/[&<>]/g, (character) => `&#${character.charCodeAt(0)};`);

const renderSlackElement = ({ type, text = '', range, style, elements }: SlackElement): string => {
  const inner = elements?.map(renderSlackElement).join('') ?? escapeForHtml(range === undefined ? text : `@${range}`);
  return `<span class="${type} ${style?.bold ? 'bold' : ''} ${style?.code ? 'code' : ''}">${inner}</span>`;
};

const STYLE = `body { font: 14px/1.45 sans-serif; color: #1d1c1d; margin: 14px }
  article { margin-bottom: 14px } article + article { border-top: 1px solid #ddd; padding-top: 10px }
  .reply { margin-left: 20px; border-left: 3px solid #ddd; padding-left: 10px } small { color: #666 }
  .rich_text { display: block; margin: 5px 0; white-space: pre-wrap } .bold { font-weight: bold } .link { color: #1264a3 }
  .code, .rich_text_preformatted { font: 12px monospace; color: #c01343; background: #f4f4f4; padding: 1px 3px }
  .broadcast { background: #fdf0c4; font-weight: bold }`;

const renderSlackMessage = (body: MessageThread['versions'][number] | undefined, note: string): string =>
  `<b>Canary Rollout</b> <small>${note}</small>${((body?.['blocks'] ?? []) as readonly SlackElement[]).map(renderSlackElement).join('')}`;

export const renderSlackThreadsHtml = (threads: readonly MessageThread[]): string => {
  const articles = threads.map(({ versions, replies }) => {
    const replyHtml = replies.map((reply) => `<div class="reply">${renderSlackMessage(reply, 'reply')}</div>`);
    return `<article>${renderSlackMessage(versions.at(-1), `edited ${versions.length - 1} times`)}${replyHtml.join('')}</article>`;
  });
  return `<meta charset="utf-8"><style>${STYLE}</style>${articles.join('')}`;
};
