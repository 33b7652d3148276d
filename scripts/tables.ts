import { markdownTable } from 'markdown-table';

export const formatInlineCode = (text: string): string => `\`${text}\``;

/** Escapes pipes, which would end the cell, and removes line breaks, which would end the row. */
const escapeTableCell = (text: string): string => text.replaceAll('|', '\\|').replaceAll(/\s*\n\s*/g, ' ');

export const renderDocsTable = (head: readonly string[], rows: readonly (readonly string[])[]): string =>
  markdownTable(
    [head, ...rows].map((row) => row.map(escapeTableCell)),
    { alignDelimiters: false, padding: true },
  );
