// A sample of the verdict matrix. test/README.md describes it.
import { expect, test } from 'vitest';
import { expectRightVerdict } from '../matrix.ts';
import { listSeriesWithoutFault } from '../row.ts';
import { listDocumentedRows } from '../rows/documented.ts';
import { buildGeneratedRow } from '../rows/generated.ts';

test('every documented metric reads a series that row.ts has a bad version for', () => {
  const rows = listDocumentedRows();

  expect(new Set(rows.map(({ name }) => name.split(/[/:]/)[0]))).toEqual(new Set(['README.md', 'docs', 'examples']));
  expect(rows.flatMap(listSeriesWithoutFault)).toEqual([]);
});

const DEFAULTS = { threshold: 'max with unit', pods: 'pods', range: '1m', timing: '' } as const;

test('`failure-limit` does not let a slow version through', () =>
  expectRightVerdict(buildGeneratedRow({ ...DEFAULTS, shape: 'p99 latency', timing: 'failure-limit: 2' }), 'latency'));

test("Flagger's pod pattern does not let a failing version through", () =>
  expectRightVerdict(buildGeneratedRow({ ...DEFAULTS, shape: 'error ratio', pods: 'only stable' }), 'errors'));

test('`max-increase` on latency promotes an equal version', () =>
  expectRightVerdict(buildGeneratedRow({ ...DEFAULTS, shape: 'mean latency', threshold: 'max-increase' }), null));
