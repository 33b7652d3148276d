import { expect, test } from 'vitest';
import { listSeriesWithoutFault } from '../row.ts';
import { listDocumentedRows } from '../rows/documented.ts';

test('every documented metric reads a series that row.ts has a bad version for', () => {
  const rows = listDocumentedRows();

  expect(new Set(rows.map(({ name }) => name.split(/[/:]/)[0]))).toEqual(new Set(['README.md', 'docs', 'examples']));
  expect(rows.flatMap(listSeriesWithoutFault)).toEqual([]);
});
