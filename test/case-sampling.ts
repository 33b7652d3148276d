/**
 * Returns the number of random cases for a property: all with FULL=1, and otherwise fewer, which were still enough to
 * find a planted defect.
 */
export const chooseCaseCount = (quickCount: number, fullCount: number): number =>
  process.env['FULL'] === '1' ? fullCount : quickCount;

/** Returns a diagonal of the table that covers every row and every column, or all combinations with FULL=1. */
export const sampleCombinations = <Row, Column, Cell>(
  rows: readonly Row[],
  columns: readonly Column[],
  buildCell: (row: Row, column: Column) => Cell,
): readonly Cell[] =>
  rows.flatMap((row, rowIndex) =>
    columns.flatMap((column, columnIndex) => {
      const isOnDiagonal = rowIndex % columns.length === columnIndex || columnIndex % rows.length === rowIndex;
      return isOnDiagonal || process.env['FULL'] === '1' ? [buildCell(row, column)] : [];
    }),
  );

/** Returns every second item, including the first and the last, or all items with FULL=1. */
export const sampleEverySecond = <Item>(items: readonly Item[]): readonly Item[] =>
  items.filter((_, index) => index % 2 === 0 || index === items.length - 1 || process.env['FULL'] === '1');
