import { describe, expect, test } from 'vitest';
import type { StepRecord } from '../../../src/base/model/rollout.ts';
import { renderStepTable } from '../../../src/report/table.ts';
import { buildStepRecord, buildTestRollout, toEpochMs } from '../../fakes/rollout.ts';

const NOW = toEpochMs('10:03:35');

const listRows = (changes: Partial<StepRecord>): readonly (readonly string[])[] => {
  const table = renderStepTable(
    buildTestRollout({ record: { steps: [buildStepRecord(500, '10:00:00', changes)] } }),
    NOW,
  );
  const rows = table
    .split('\n')
    .filter((line) => line.startsWith('|'))
    .slice(2);
  return rows.map((row) =>
    row
      .split('|')
      .slice(1, -1)
      .map((cell) => cell.trim()),
  );
};

describe('the step table', () => {
  test.each(['running', 'passed', 'failed'] as const)('counts waits into the duration of a %s step', (verdict) => {
    expect(listRows({ verdict, endedAt: verdict === 'running' ? null : NOW })[0]).toContain('3m34s');
  });

  test('has no row for a step that did not start, and no column without values', () => {
    expect(listRows({ metrics: [], observedShare: null })).toEqual([['⚪', '5%', '60s', 'not analysed']]);
  });
});
