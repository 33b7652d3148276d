import { withoutFullStop } from '../base/findings/sentence.ts';
import { isLongMessage, shortenMessage } from '../base/util/shorten.ts';
import type { Ms } from '../base/util/units.ts';
import { escapeMarkdownText, toMarkdownInlineCode, toSafeLinkUrl, toSafeSingleLine } from './escape.ts';
import { formatUtcTimeToMinute } from './numbers.ts';

/**
 * A line of report text that is independent of the output format, so that the same sentence can be rendered as
 * Markdown, a commit status or console text.
 */
export interface InlineText {
  readonly kind: 'inline';
  readonly parts: readonly InlinePart[];
}

/**
 * One part of a line of report text. A part of kind `ours` is a string literal in this repository's code, and contains
 * no markup. All other text is untrusted and gets escaped.
 */
type InlinePart =
  | { readonly kind: 'ours'; readonly text: string }
  | { readonly kind: 'text'; readonly text: string; readonly limit?: number }
  | { readonly kind: 'code'; readonly text: string }
  | { readonly kind: 'strong'; readonly inner: InlineText }
  | { readonly kind: 'shortened'; readonly inner: InlineText; readonly whole: InlineText }
  | { readonly kind: 'link'; readonly text: string; readonly url: string };

const createInlineText = (parts: readonly InlinePart[]): InlineText => ({ kind: 'inline', parts });

/** A template tag for report text. The template itself is trusted, and interpolated strings are escaped. */
export const inlineText = (
  strings: TemplateStringsArray,
  ...values: readonly (string | number | InlineText)[]
): InlineText =>
  createInlineText(
    strings.flatMap((text, index): readonly InlinePart[] => {
      const value = values[index];
      const trustedPart: InlinePart = { kind: 'ours', text };
      if (value === undefined) return [trustedPart];
      return [
        trustedPart,
        ...(typeof value === 'object' ? value.parts : [{ kind: 'text', text: String(value) } as const]),
      ];
    }),
  );

export const EMPTY_INLINE_TEXT: InlineText = createInlineText([]);
export const inlineCode = (text: string): InlineText => createInlineText([{ kind: 'code', text }]);
export const boldText = (inner: InlineText): InlineText => createInlineText([{ kind: 'strong', inner }]);
export const inlineLink = (text: string, url: string): InlineText => createInlineText([{ kind: 'link', text, url }]);

export const joinInline = (parts: readonly InlineText[], separator: string): InlineText =>
  createInlineText(
    parts.flatMap((part, index) => (index === 0 ? part.parts : [{ kind: 'ours', text: separator }, ...part.parts])),
  );

/** Converts a message in which backticks mark code. `limit` caps the length of each stretch of plain text. */
export const inlineMessage = (message: string, limit?: number): InlineText =>
  parseBacktickCode(message, (text) => [{ kind: 'text', text, ...(limit !== undefined && { limit }) }]);

const parseBacktickCode = (message: string, parseText: (text: string) => readonly InlinePart[]): InlineText => {
  const pieces = message.split('`');
  if (pieces.length % 2 === 0) return createInlineText(parseText(message));
  return createInlineText(
    pieces.flatMap((text, index): readonly InlinePart[] => {
      if (text === '') return [];
      return index % 2 === 1 ? [{ kind: 'code', text }] : parseText(text);
    }),
  );
};

/** Matches the URL of a GitHub workflow run, or a timestamp in the Kubernetes API server's format. */
const RUN_URL_OR_TIMESTAMP =
  /(https:\/\/[A-Za-z0-9.:-]+\/[\w.-]+\/[\w.-]+\/actions\/runs\/(\d{1,20})(?:\/attempts\/\d{1,6})?(?![^\s,.;)]))|\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?Z/g;

/**
 * Converts a message to report text in which workflow run URLs become links. Other URLs do not, because the text comes
 * from the cluster. Timestamps are shortened to the minute.
 */
export const linkWorkflowRuns = (message: string, now: Ms): InlineText =>
  parseBacktickCode(message, (text) => parseRunUrlsAndTimestamps(text, now));

/** The most characters of an error to show. A halt's reason can hold a metric's verdict and the error that followed. */
export const MAX_MESSAGE_LENGTH = 1_200;

/** Converts a message to a clause of a headline. If it is shortened, `findShortenedMessage` returns the whole. */
export const toHeadlineClause = (text: string, now: Ms, images: readonly string[] = []): InlineText => {
  const message = withoutFullStop(text);
  const { parts } = linkWorkflowRuns(message, now);
  const whole = createInlineText(
    parts.map((part) => (part.kind === 'text' ? { ...part, limit: MAX_MESSAGE_LENGTH } : part)),
  );
  // A message may be long only because of a URL, which becomes a short link.
  if (!isLongMessage(toPlainText(whole))) return whole;
  const inner = linkWorkflowRuns(shortenMessage(message, images), now);
  return createInlineText([{ kind: 'shortened', inner, whole }]);
};

export const findShortenedMessage = ({ parts }: InlineText): InlineText | null =>
  parts.find((part) => part.kind === 'shortened')?.whole ?? null;

const parseRunUrlsAndTimestamps = (message: string, now: Ms): readonly InlinePart[] => {
  const parts: InlinePart[] = [];
  let end = 0;
  for (const match of message.matchAll(RUN_URL_OR_TIMESTAMP)) {
    const [matchedText, url, run] = match;
    if (match.index > end) parts.push({ kind: 'text', text: message.slice(end, match.index) });
    parts.push(
      url === undefined
        ? { kind: 'text', text: formatUtcTimeToMinute(Date.parse(matchedText), now) }
        : { kind: 'link', text: `run ${run}`, url },
    );
    end = match.index + matchedText.length;
  }
  if (end < message.length) parts.push({ kind: 'text', text: message.slice(end) });
  return parts;
};

/** Builds a link labelled with the workflow run's number. Returns null if the URL is not that of a run. */
export const buildWorkflowRunLink = (url: string): InlineText | null => {
  const run = /\/actions\/runs\/(\d{1,20})(?:\/attempts\/\d{1,6})?$/.exec(url)?.[1];
  return run === undefined || toSafeLinkUrl(url) === null ? null : inlineLink(`run ${run}`, url);
};

const renderKeepingOuterSpaces = (text: string, render: (text: string) => string): string => {
  const [, before = '', core = '', after = ''] = /^(\s*)([\s\S]*?)(\s*)$/.exec(text) ?? [];
  return `${before === '' ? '' : ' '}${render(core)}${after === '' || core === '' ? '' : ' '}`;
};

export const toMarkdown = (line: InlineText): string => line.parts.map(inlinePartToMarkdown).join('');

const inlinePartToMarkdown = (part: InlinePart): string => {
  switch (part.kind) {
    case 'ours':
      return part.text;
    case 'text':
      return renderKeepingOuterSpaces(part.text, (text) => escapeMarkdownText(text, part.limit));
    case 'code':
      return toMarkdownInlineCode(part.text);
    case 'shortened':
      return toMarkdown(part.inner);
    case 'strong':
      return `**${toMarkdown(part.inner)}**`;
    case 'link': {
      const url = toSafeLinkUrl(part.url);
      return url === null ? escapeMarkdownText(part.text) : `[${escapeMarkdownText(part.text)}](${url})`;
    }
  }
};

export const toPlainText = (line: InlineText): string => line.parts.map(inlinePartToPlain).join('');

const inlinePartToPlain = (part: InlinePart): string => {
  switch (part.kind) {
    case 'ours':
      return part.text;
    case 'shortened':
    case 'strong':
      return toPlainText(part.inner);
    case 'text':
      return renderKeepingOuterSpaces(part.text, (text) => toSafeSingleLine(text, part.limit));
    case 'code':
    case 'link':
      return renderKeepingOuterSpaces(part.text, toSafeSingleLine);
  }
};
