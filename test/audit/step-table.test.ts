import { expect, test } from 'vitest';
import { buildResultOutput } from '../../src/report/result.ts';
import { renderStepTable } from '../../src/report/table.ts';
import { QUERY_RELEASES } from '../unit/report/query-fixtures.ts';
import { checkStepTable } from './step-table.ts';

test.each([
  ['the true figures', '', '', false],
  ['another value', '750', '75', true],
  ['another unit', 'MiB ·', 'GiB ·', true],
  ["a shared value as the canary's", 'without the canary', 'canary · stable', true],
  ['a missing step', /\| ✅.*\n/, '', true],
])('the audit reads a step table with %s', (_name, from, to, isFault) => {
  const rollout = QUERY_RELEASES['query-fifth-fails'];
  const result = JSON.parse(JSON.stringify(buildResultOutput({ kind: 'finished', rollout })));

  expect(checkStepTable(renderStepTable(rollout, 0).replace(from, to), result).length > 0).toBe(isFault);
});
