import { describe, expect, test } from 'vitest';
import type { StepMetric, StepRecord } from '../../../src/base/model/rollout.ts';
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

const findVerdictWithErrors = (verdict: StepRecord['verdict'], changes: Partial<StepMetric>): string | undefined => {
  const [errors, ...others] = buildStepRecord(500, '10:00:00').metrics;
  const metrics = errors === undefined ? others : [{ ...errors, ...changes }, ...others];
  return listRows({ verdict, metrics })[0]?.at(-1);
};

describe('the step table', () => {
  test.each([
    ['a low error rate', 1, 1_000, /^passed$/],
    ['one failure in few requests', 1, 38, /^passed: .*1 failure/],
    ['many failures', 50, 1_000, /^passed: .*floor/],
  ])('explains a pass with %s only if it may alarm', (_name, failures, requests, verdict) => {
    const changes = {
      canary: failures / requests,
      stable: 0,
      failures: { canary: failures, stable: 0 },
      requests: { canary: requests, stable: 1_000 },
      explanation: 'the rates. Not above the floor',
    };

    expect(findVerdictWithErrors('passed', changes)).toMatch(verdict);
  });

  test('does not blame a figure that both versions share', () => {
    expect(findVerdictWithErrors('failed', { verdict: 'failed', canary: 0, stable: 0 })).toContain('What failed');
  });

  test.each(['running', 'passed', 'failed'] as const)('counts waits into the duration of a %s step', (verdict) => {
    expect(listRows({ verdict, endedAt: verdict === 'running' ? null : NOW })[0]).toContain('3m34s');
  });

  test('has no row for a step that did not start, and no column without values', () => {
    expect(listRows({ metrics: [], observedShare: null })).toEqual([['⚪', '5%', '60s', 'not analysed']]);
  });
});
