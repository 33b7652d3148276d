// Converts a line of a report into styled text spans, which each chat notifier renders in its own format.
import type { Line, Words } from '../../rollout/model/notification.ts';
import { safeUrl } from '../escape.ts';
import { type Inline, toPlain } from '../inline.ts';

export const words = (text: string, style: Partial<Words> = {}): Words => ({
  text,
  isBold: false,
  isCode: false,
  url: null,
  ...style,
});

export const lineOf = ({ parts }: Inline): Line =>
  parts.flatMap((part): Line => {
    if (part.kind === 'strong') return lineOf(part.inner).map((span) => ({ ...span, isBold: true }));
    const text = toPlain({ kind: 'inline', parts: [part] });
    if (text === '') return [];
    return [words(text, { isCode: part.kind === 'code', url: part.kind === 'link' ? safeUrl(part.url) : null })];
  });
