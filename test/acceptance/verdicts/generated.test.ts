import { test } from 'vitest';
import { expectRightVerdict, testRows } from './matrix.ts';
import { buildGeneratedRow, listGeneratedRows } from './rows/generated.ts';

testRows(listGeneratedRows());

// The sample changes with the rows, and these three faults must always be in it.
const DEFAULTS = { threshold: 'max with unit', pods: 'pods', range: '1m', timing: '' } as const;

test('`failure-limit` does not let a slow version through', () =>
  expectRightVerdict(buildGeneratedRow({ ...DEFAULTS, shape: 'p99 latency', timing: 'failure-limit: 2' }), 'latency'));

test("Flagger's pod pattern does not let a failing version through", () =>
  expectRightVerdict(buildGeneratedRow({ ...DEFAULTS, shape: 'error ratio', pods: 'only stable' }), 'errors'));

test('`max-increase` on latency promotes an equal version', () =>
  expectRightVerdict(buildGeneratedRow({ ...DEFAULTS, shape: 'mean latency', threshold: 'max-increase' }), null));
