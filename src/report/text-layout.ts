// Fits plain text and tables into a width. Nothing is cut: a URL or a command that is too long overflows its line.

import { revealInvisibleCharacters } from './escape.ts';

const MAX_TABLE_WIDTH = 100;
/** Sentences are hard to read in a narrower column. */
const MIN_WRAPPED_COLUMN_WIDTH = 24;
const COLUMN_GAP = '  ';
const DETAIL_INDENT = '      ';

const WIDE_CHARACTER = /\p{Emoji_Presentation}\ufe0f?|[\u3000-\u9fff\uac00-\ud7a3]/gu;

/** Counts terminal columns. Colour codes take none, and emoji and East Asian characters take two. */
export const measureText = (text: string): number =>
  revealInvisibleCharacters(text).replace(WIDE_CHARACTER, '..').length;

/** A word includes its leading spaces. Code in backticks is one word, and so is a command without them. */
const splitWords = (text: string): readonly string[] =>
  text.match(
    / *(?:(?:kubectl|helm|gh|canary-rollout) [a-z-].*?(?:\.(?= [A-Z])|[:,](?= [a-z])|$)|(?:`[^`]*`|[^ ])+)/g,
  ) ?? [];

const wrapWords = (text: string, width: number): readonly string[] => {
  const lines: string[] = [];
  let line = '';
  for (const word of splitWords(text)) {
    if (line !== '' && measureText(line + word) > width) {
      lines.push(line);
      line = word.trimStart();
    } else line += word;
  }
  return [...lines, line];
};

/** Matches a list marker, a shell comment's marker, or a time or label that is followed by several spaces. */
const HANGING_PREFIX = /^(?: *- | *# +(?:\d\. )?|\d+\. |[\w:]+ {2,})/;

/** Wraps prose at words. Indented lines are commands or quoted output, unless they are list items or comments. */
export const wrapText = (text: string, width: number): string =>
  text.replace(/^.+$/gm, (line) => {
    const prefix = HANGING_PREFIX.exec(line)?.[0] ?? '';
    if (measureText(line) <= width || (prefix === '' && line.startsWith(' '))) return line;
    const lines = wrapWords(line.slice(prefix.length), width - prefix.length);
    return prefix + lines.join(`\n${prefix.replace(/[^#]/g, ' ')}`);
  });

type Cells = readonly string[];

interface Column {
  readonly index: number;
  readonly minWidth: number;
  width: number;
}

const measureWidest = (texts: Cells): number => Math.max(0, ...texts.map((text) => measureText(text.trim())));

/** Chooses the columns that stay side by side, and their widths. The first titled column names the row, and stays. */
const fitColumns = (header: Cells, rows: readonly Cells[], tableWidth: number): readonly Column[] => {
  let columns = header.map((title, index): Column => {
    const cells = rows.map((row) => row[index] ?? '');
    const widestWord = measureWidest([title, ...cells].flatMap(splitWords));
    const minWidth = Math.max(widestWord, Math.min(measureWidest(cells), MIN_WRAPPED_COLUMN_WIDTH));
    return { index, minWidth, width: measureWidest([title, ...cells]) };
  });
  const isTooWide = (key: 'width' | 'minWidth'): boolean =>
    columns.reduce((sum, column) => sum + COLUMN_GAP.length + column[key], -COLUMN_GAP.length) > tableWidth;

  // Columns with long words such as URLs leave first, and then those on the right.
  const rank = ({ minWidth }: Column): number => Math.max(minWidth, MIN_WRAPPED_COLUMN_WIDTH);
  const movable = columns.slice(header[0] === '' ? 2 : 1).sort((a, b) => rank(b) - rank(a) || b.index - a.index);
  for (const moved of movable) if (isTooWide('minWidth')) columns = columns.filter((column) => column !== moved);

  while (isTooWide('width')) {
    const [widest] = columns.filter(({ width, minWidth }) => width > minWidth).sort((a, b) => b.width - a.width);
    if (widest === undefined) break;
    widest.width -= 1;
  }
  return columns;
};

/**
 * Aligns a table within `width`, and within 100 columns. Long cells wrap. A column that still does not fit is printed
 * below each row as `Title: value`, and so is a cell beyond the header, without a title. A null width keeps each
 * row on one line.
 */
export const formatTextTable = (
  [header = [], ...rows]: readonly Cells[],
  width: number | null,
  indent = '',
): string => {
  const tableWidth = width === null ? Number.POSITIVE_INFINITY : Math.min(width, MAX_TABLE_WIDTH) - indent.length;
  const columns = fitColumns(header, rows, tableWidth);
  const lines: string[] = [];
  for (const row of [header, ...rows]) {
    const cells = columns.map((column) => ({ ...column, texts: wrapWords(row[column.index] ?? '', column.width) }));
    for (let line = 0; cells.some(({ texts }) => line < texts.length); line++)
      lines.push(cells.map((cell) => padText(cell.texts[line] ?? '', cell.width)).join(COLUMN_GAP));
    if (row === header) continue;
    for (const [index, cell] of row.entries()) {
      if (['', '-'].includes(cell) || columns.some((column) => column.index === index)) continue;
      const detail = header[index] ? `${header[index]}: ${cell}` : cell;
      lines.push(...wrapWords(detail, tableWidth - DETAIL_INDENT.length).map((text) => DETAIL_INDENT + text));
    }
  }
  return lines.map((line) => `${indent}${line}`.trimEnd()).join('\n');
};

const padText = (text: string, width: number): string => text + ' '.repeat(Math.max(0, width - measureText(text)));
