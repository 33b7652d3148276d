// Converts a line of a report into styled text spans, which each chat notifier renders in its own format.
import type { NotificationLine, TextSpan } from '../../base/model/notification.ts';
import { toSafeLinkUrl } from '../escape.ts';
import { type InlineText, toPlainText } from '../inline.ts';

export const createTextSpan = (text: string, style: Partial<TextSpan> = {}): TextSpan => ({
  text,
  isBold: false,
  isCode: false,
  url: null,
  ...style,
});

export const toNotificationLine = ({ parts }: InlineText): NotificationLine =>
  parts.flatMap((part): NotificationLine => {
    if (part.kind === 'strong') return toNotificationLine(part.inner).map((span) => ({ ...span, isBold: true }));
    const text = toPlainText({ kind: 'inline', parts: [part] });
    if (text === '') return [];
    return [
      createTextSpan(text, {
        isCode: part.kind === 'code',
        url: part.kind === 'link' ? toSafeLinkUrl(part.url) : null,
      }),
    ];
  });
