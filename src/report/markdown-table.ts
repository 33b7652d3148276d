import { markdownTable } from 'markdown-table';
import { type InlineText, toMarkdown } from './inline.ts';

export interface TableColumn<Row> {
  /** The column's header, as Markdown. */
  readonly title: string;
  readonly align?: 'left' | 'center' | 'right';
  /** False hides the column, for example because no row has a value for it. */
  readonly isShown?: boolean;
  readonly renderCell: (row: Row, index: number) => InlineText;
}

export const renderMarkdownTable = <Row>(columns: readonly TableColumn<Row>[], rows: readonly Row[]): string => {
  const shownColumns = columns.filter(({ isShown = true }) => isShown);
  const header = shownColumns.map(({ title }) => title);
  const body = rows.map((row, index) => shownColumns.map(({ renderCell }) => toMarkdown(renderCell(row, index))));
  return markdownTable([header, ...body], { align: shownColumns.map(({ align }) => align), alignDelimiters: false });
};
