/**
 * Converts a Markdown report to plain text for the job log. Markup is removed first, and HTML entities are decoded
 * afterwards. Untrusted text is encoded as entities (escape.ts), so it is never mistaken for markup.
 */

const stripInlineMarkdown = (markdown: string): string =>
  decodeHtmlEntities(
    markdown
      .replace(/<\/?(?:sub|code|summary|details)>/g, '')
      .replace(/\[([^\]]*)\]\(([^)\s]+)\)/g, (_, text: string, url: string) => `${text} (${url})`)
      .replace(/\*\*/g, '')
      .replace(/&nbsp;|\u00a0/g, ' '),
  );

export const decodeHtmlEntities = (text: string): string =>
  text.replaceAll('&nbsp;', '\u00a0').replace(/&#(\d{1,7});/g, (_, digits: string) => decodeCodePoint(Number(digits)));

const ZERO_WIDTH_SPACE = 0x200b;

const decodeCodePoint = (codePoint: number): string =>
  codePoint === ZERO_WIDTH_SPACE || codePoint > 0x10ffff ? '' : String.fromCodePoint(codePoint);

const parseMarkdownTableRow = (row: string): readonly string[] =>
  row
    .replace(/^\| ?|\s*\|$/g, '')
    .split(/ ?\| ?/)
    .map((cell) => stripInlineMarkdown(cell.replaceAll('`', '')).trim());

/** Aligns the columns of a Markdown table with spaces, and drops its separator row. */
const formatPlainTextTable = (rows: readonly string[]): readonly string[] => {
  const cells = rows.filter((row) => !/^\|[\s|:-]+\|$/.test(row) || !row.includes('-')).map(parseMarkdownTableRow);
  const columns = Math.max(...cells.map((row) => row.length));
  const widths = Array.from({ length: columns }, (_, index) =>
    Math.max(...cells.map((row) => (row[index] ?? '').length)),
  );
  return cells.map((row) => `  ${row.map((cell, index) => cell.padEnd(widths[index] ?? 0)).join('  ')}`.trimEnd());
};

/** Converts a report line by line, treating code blocks, tables and ordinary text separately. */
export const markdownToPlainText = (markdown: string): string => {
  const lines: string[] = [];
  let fence: string | null = null;
  let table: string[] = [];
  const flushTable = (): void => {
    if (table.length > 0) lines.push(...formatPlainTextTable(table));
    table = [];
  };
  for (const line of markdown.split('\n')) {
    const fenceMarker = /^(`{3,})\w*$/.exec(line)?.[1];
    if (fence === null && /^\|.*\|$/.test(line)) table.push(line);
    else {
      flushTable();
      if (fence === null && fenceMarker !== undefined) fence = fenceMarker;
      else if (fence !== null && line === fence) fence = null;
      else
        lines.push(
          fence === null
            ? stripInlineMarkdown(
                line
                  .replace(/^#{3,4} /, '')
                  .replace(/^\* /, '- ')
                  .replaceAll('`', ''),
              )
            : line,
        );
    }
  }
  flushTable();
  return lines
    .join('\n')
    .replace(/\n{3,}/g, '\n\n')
    .replace(/^\n+/, '')
    .trimEnd();
};
