/**
 * Converts a Markdown report to plain text for the job log and the terminal. Markup is removed first, and HTML entities
 * are decoded afterwards. Untrusted text is encoded as entities (escape.ts), so it is never mistaken for markup.
 */

import { formatTextTable, wrapText } from './text-layout.ts';

const NO_BREAK_SPACE = '\u00a0';

/** Inline code gets no-break spaces until the text is wrapped, so that a command stays on one line. */
const stripInlineMarkdown = (markdown: string): string =>
  decodeHtmlEntities(
    markdown
      .replace(/&nbsp;|\u00a0|<br>/g, ' ')
      .replace(/`[^`]*`|<code>.*?<\/code>/g, (code) => code.replaceAll(' ', NO_BREAK_SPACE))
      .replaceAll('`', '')
      .replace(/<\/?(?:sub|code|summary|details)>/g, '')
      .replace(/\[([^\]]*)\]\(([^)\s]+)\)/g, (_, text: string, url: string) => `${text} (${url})`)
      .replace(/\*\*/g, ''),
  );

export const decodeHtmlEntities = (text: string): string =>
  text
    .replaceAll('&nbsp;', NO_BREAK_SPACE)
    .replace(/&#(\d{1,7});/g, (_, digits: string) => decodeCodePoint(Number(digits)));

const ZERO_WIDTH_SPACE = 0x200b;

const decodeCodePoint = (codePoint: number): string =>
  codePoint === ZERO_WIDTH_SPACE || codePoint > 0x10ffff ? '' : String.fromCodePoint(codePoint);

const parseMarkdownTableRow = (row: string): readonly string[] =>
  row
    .replace(/^\| ?|\s*\|$/g, '')
    .split(/ ?\| ?/)
    .map((cell) => stripInlineMarkdown(cell).trim());

const isSeparatorRow = (row: string): boolean => /^\|[\s|:-]+\|$/.test(row) && row.includes('-');

/**
 * Converts a report line by line. Tables and ordinary text are fitted into `terminalWidth`, and code blocks are not. The
 * job log gives no width, because the runner would not mask a secret that is split over two lines.
 */
export const markdownToPlainText = (markdown: string, terminalWidth?: number): string => {
  const width = terminalWidth ?? Number.POSITIVE_INFINITY;
  const lines: string[] = [];
  const addFittedText = (text: string): void => void lines.push(text.replaceAll(NO_BREAK_SPACE, ' '));
  let fence: string | null = null;
  let table: string[] = [];
  const flushTable = (): void => {
    const rows = table.filter((row) => !isSeparatorRow(row)).map(parseMarkdownTableRow);
    if (rows.length > 0) addFittedText(formatTextTable(rows, terminalWidth ?? null, '  '));
    table = [];
  };
  for (const line of markdown.split('\n')) {
    const fenceMarker = /^(`{3,})\w*$/.exec(line)?.[1];
    if (fence === null && /^\|.*\|$/.test(line)) table.push(line);
    else {
      flushTable();
      if (fence === null && fenceMarker !== undefined) fence = fenceMarker;
      else if (fence !== null && line === fence) fence = null;
      else if (fence !== null) lines.push(line);
      else addFittedText(wrapText(stripInlineMarkdown(line.replace(/^#{3,4} /, '').replace(/^\* /, '- ')), width));
    }
  }
  flushTable();
  return lines
    .join('\n')
    .replace(/\n{3,}/g, '\n\n')
    .replace(/^\n+/, '')
    .trimEnd();
};
