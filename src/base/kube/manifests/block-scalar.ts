// Reads YAML block scalars (`|` and `>`) as kubectl does. The `yaml` package differs on lines that contain only spaces,
// and on indentation indicators. See `yaml_parser_scan_block_scalar` in
// https://github.com/yaml/go-yaml/blob/v2.4.3/scannerc.go
import { RefusalError } from './refusal.ts';

export interface BlockScalar {
  readonly value: string;
  readonly endOffset: number;
}

const BLOCK_SCALAR_HEADER = /([|>])([+-]?[1-9]?|[1-9][+-])[ \t]*(?:#[^\n]*)?\n/y;

/** The first non-empty line sets a block scalar's indentation, unless a blank line before it has more spaces. */
const detectBlockScalarIndent = (text: string, start: number, parentIndent: number): number => {
  const leadingSpace = /[ \n]*/y;
  leadingSpace.lastIndex = start;
  const lines = (leadingSpace.exec(text)?.[0] ?? '').split('\n');
  return lines.reduce((indent, line) => Math.max(indent, line.length), Math.max(1, parentIndent + 1));
};

const readIndentedLines = (text: string, start: number, indent: number): { lines: readonly string[]; end: number } => {
  const lines: string[] = [];
  let end = start;
  while (end < text.length) {
    const line = text.slice(end, text.indexOf('\n', end));
    const firstCharacter = line.search(/[^ ]/);
    if (firstCharacter >= 0 && firstCharacter < indent) break;
    lines.push(line.slice(indent));
    end += line.length + 1;
  }
  return { lines, end };
};

/**
 * Folds the lines of a `>` scalar by joining them with spaces. Line breaks around a more indented line are kept, and
 * each empty line becomes one line break.
 */
const foldBlockScalarLines = (lines: readonly string[]): string => {
  let folded = '';
  let previous: string | null = null;
  let emptyLines = 0;
  for (const line of lines) {
    if (line === '') {
      emptyLines += 1;
      continue;
    }
    const breaks = '\n'.repeat(emptyLines);
    if (previous === null) folded += breaks;
    else if (/^[ \t]/.test(previous) || /^[ \t]/.test(line)) folded += `\n${breaks}`;
    else folded += breaks || ' ';
    folded += line;
    [previous, emptyLines] = [line, 0];
  }
  return folded;
};

/**
 * Reads the YAML block scalar whose `|` or `>` is at `offset`. `parentIndent` is the column of the enclosing map or
 * list, or -1 at the top level.
 */
export const readBlockScalar = (text: string, offset: number, parentIndent: number): BlockScalar => {
  const pattern = new RegExp(BLOCK_SCALAR_HEADER);
  pattern.lastIndex = offset;
  const [header, style, indicators = ''] = pattern.exec(text) ?? [];
  if (header === undefined)
    throw new RefusalError('invalid', offset, 'text follows `|` or `>`. Move it to the next line, or put it in quotes');
  const start = offset + header.length;
  const increment = Number(indicators.replace(/[+-]/, ''));
  const indent =
    increment > 0 ? Math.max(0, parentIndent) + increment : detectBlockScalarIndent(text, start, parentIndent);
  const { lines, end } = readIndentedLines(text, start, indent);
  const content = lines.slice(0, lines.findLastIndex((line) => line !== '') + 1);
  let value = style === '|' ? content.join('\n') : foldBlockScalarLines(content);
  if (content.length > 0 && !indicators.includes('-')) value += '\n';
  if (indicators.includes('+')) value += '\n'.repeat(lines.length - content.length);
  return { value, endOffset: end };
};
