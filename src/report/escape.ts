/**
 * Makes untrusted text safe to display, such as names, images, metric values, pod logs and messages from other systems.
 * All text in a report passes through this module, so that callers cannot forget to escape it.
 */
import { truncateWithEllipsis } from '../base/util/shorten.ts';

export { truncateWithEllipsis };

/**
 * Matches invisible Unicode characters: control, bidirectional, zero-width, tag and filler characters, and line
 * separators. Newline and tab are excluded because they are handled separately, and the emoji variation selector
 * because it is harmless.
 */
const INVISIBLE_CHARACTERS = /(?![\n\t])(?!\ufe0f)[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}]/gu;

/** Terminal colour codes (ESC [ … m) carry no information in a report, so they are removed. */
const ANSI_COLOUR_CODES = new RegExp(`${String.fromCharCode(27)}\\[[0-9;]*m`, 'g');

const MAX_INLINE_LENGTH = 400;

const formatCodePoint = (character: string): string =>
  `⟨U+${(character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0')}⟩`;

/**
 * Replaces invisible characters with a label such as `⟨U+202E⟩`, and lone surrogates with U+FFFD. Newlines and tabs are
 * kept.
 */
export const revealInvisibleCharacters = (text: string): string =>
  text
    .toWellFormed()
    .replace(ANSI_COLOUR_CODES, '')
    .replace(/\r\n?/g, '\n')
    .replace(INVISIBLE_CHARACTERS, formatCodePoint);

/**
 * Makes a text a single, bounded line without invisible characters, for places without markup such as commit statuses,
 * the console and titles.
 */
export const toSafeSingleLine = (text: string, limit = MAX_INLINE_LENGTH): string =>
  truncateWithEllipsis(revealInvisibleCharacters(text).replace(/\s+/g, ' ').trim(), limit);

const toHtmlEntity = (character: string): string => `&#${character.codePointAt(0) ?? 0};`;

/**
 * Escapes a text as one line of Markdown that renders literally, in paragraphs and in table cells. HTML entities are
 * used because they never form Markdown structure (CommonMark 0.31 §2.5).
 *
 * GitHub finds mentions and issue numbers after rendering, when escapes are gone. A zero-width space is therefore added
 * to `@`, `#` and `://`, which prevents pings and links.
 */
export const escapeMarkdownText = (text: string, limit = MAX_INLINE_LENGTH): string =>
  toSafeSingleLine(text, limit).replace(MARKDOWN_SPECIAL_PATTERN, (match) => {
    if (/^[&<>\\`*_[\]|~$]$/.test(match)) return toHtmlEntity(match);
    if (match === '://') return ':&#8203;//';
    return /^(@|#|gh-)$/i.test(match) ? `${match}&#8203;` : `&#8203;${match}`;
  });

/**
 * Matches Markdown syntax, mentions, issue references, URLs and block markers. A single pattern is used so that no
 * replacement is escaped a second time.
 */
const MARKDOWN_SPECIAL_PATTERN =
  /[&<>\\`*_[\]|~$]|@(?=[\p{L}\p{N}_-])|#(?=\d)|\bgh-(?=\d)|:\/\/|\bwww\.|^(?:[-+=]|#+|\d+[.)])(?=\s|$)|^={2,}|^-{3,}/giu;

/**
 * Renders inline code for paragraphs and table cells. Text that contains a backtick or a pipe uses `<code>` with
 * entities instead of backticks.
 */
export const toMarkdownInlineCode = (text: string, limit = MAX_INLINE_LENGTH): string => {
  const line = toSafeSingleLine(text, limit);
  if (line === '') return '';
  if (!/[`|]/.test(line)) return `\`${line}\``;
  return `<code>${line.replace(/[^\p{L}\p{N} .,/=-]/gu, toHtmlEntity)}</code>`;
};

/**
 * Renders a fenced code block whose fence is longer than any run of backticks inside it. `language` is not escaped, so
 * it must be trusted.
 */
export const toMarkdownCodeBlock = (text: string, language = ''): string => {
  const body = revealInvisibleCharacters(text).replace(/\n+$/, '');
  const longestBacktickRun = Math.max(0, ...(body.match(/`+/g) ?? []).map((run) => run.length));
  const fence = '`'.repeat(Math.max(3, longestBacktickRun + 1));
  return `${fence}${language}\n${body}\n${fence}`;
};

/** Returns an http or https URL encoded for use in a Markdown link, or null for anything else. */
export const toSafeLinkUrl = (url: string): string | null => {
  if (!URL.canParse(url)) return null;
  const parsedUrl = new URL(url);
  if (parsedUrl.protocol !== 'https:' && parsedUrl.protocol !== 'http:') return null;
  return parsedUrl.href.replace(/[()<>|`\\\s[\]*_~]/g, (character) =>
    character === '_' ? '_' : `%${(character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(2, '0')}`,
  );
};

/**
 * Escapes a text for the hidden HTML comment that identifies a report on GitHub. Only the characters of Kubernetes
 * names and paths are left unencoded.
 */
export const escapeCommentMarkerText = (text: string): string =>
  text
    .replace(/[^A-Za-z0-9./_]/g, (character) =>
      character === '-' ? '-' : `.${(character.codePointAt(0) ?? 0).toString(16)}.`,
    )
    .replace(/-(?=-|$)/g, '.2d.');
