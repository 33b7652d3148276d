import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { StepMetric } from '../../../src/base/model/rollout.ts';
import { renderJobSummary } from '../../../src/report/comment.ts';
import { buildResultOutput } from '../../../src/report/result.ts';
import { renderStepTable } from '../../../src/report/table.ts';
import { buildErrorStepMetric, buildStepRecord, buildTestRollout } from '../../fakes/rollout.ts';

/** The seed is fixed, and fast-check prints it when a property fails. */
const PROPERTY_OPTIONS = { seed: 20_261_229, numRuns: 200 };

const anyMetricWithoutData: fc.Arbitrary<StepMetric> = fc.oneof(
  fc
    .tuple(fc.nat(19), fc.constantFrom('pending', 'ignored'))
    .map(([requests, verdict]) => buildErrorStepMetric([0, requests], [0, 500], { verdict })),
  fc.constant(buildErrorStepMetric([0, 0], [0, 500], { verdict: 'pass' })),
);

test('shows a finished step as passed only if one of its metrics had data', async () => {
  await fc.assert(
    fc.property(
      fc.array(anyMetricWithoutData, { minLength: 1, maxLength: 3 }),
      fc.boolean(),
      (metricsWithoutData, hasData) => {
        const metrics = hasData
          ? [...metricsWithoutData, buildErrorStepMetric([0, 40], [0, 500], { verdict: 'pass' })]
          : metricsWithoutData;
        const rollout = buildTestRollout({
          record: { steps: [buildStepRecord(500, '10:02:10', { verdict: 'passed', metrics })] },
        });
        const row = renderStepTable(rollout, 0).split('\n')[2] ?? '';
        const [step] = buildResultOutput({ kind: 'finished', rollout }).steps;

        expect([row.includes('✅'), row.includes('passed')]).toEqual([hasData, hasData]);
        expect(step?.verdict).toBe('passed');
        expect(step?.notAnalysed).toBe(hasData ? undefined : true);
      },
    ),
    PROPERTY_OPTIONS,
  );
});

test.each(['pending', 'ignored', 'pass'] as const)(
  'a promotion says outside its collapsed sections if the last verdict was not a pass: %s',
  (verdict) => {
    const steps = (['pass', verdict] as const).map((kind, index) =>
      buildStepRecord(500 * (index + 1), '10:02:10', {
        verdict: 'passed',
        metrics: [buildErrorStepMetric([0, 40], [0, 500], { verdict: kind })],
      }),
    );
    const rollout = buildTestRollout({ phase: 'promoted', record: { steps } });
    const [visible = ''] = renderJobSummary(
      { kind: 'finished', rollout },
      { now: 0, journal: [], pods: [], showsPodLogs: false },
    ).split('<details');

    expect(/not analysed/i.test(visible)).toBe(verdict !== 'pass');
  },
);
