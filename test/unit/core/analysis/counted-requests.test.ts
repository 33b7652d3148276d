import { expect, test } from 'vitest';
import { describePartOfStep } from '../../../../src/core/analysis/questions/counted-requests.ts';

const buildCounts = ([canary, stable]: readonly [number, number]) => ({
  canary: { requests: canary, failures: 0 },
  stable: { requests: stable, failures: 0 },
});

test.for([
  { shown: [20, 80], inStep: [20, 80], namesPeriod: false },
  { shown: [15, 80], inStep: [20, 80], namesPeriod: true },
  { shown: [20, 70], inStep: [20, 80], namesPeriod: true },
  { shown: [20, 90], inStep: [20, 80], namesPeriod: true },
  // At a weight of 100%, the table has no count for stable that could contradict the verdict.
  { shown: [20, 80], inStep: [20, 0], namesPeriod: false },
] as const)('a verdict with $shown beside a table with $inStep names its period: $namesPeriod', (row) => {
  expect(describePartOfStep(buildCounts(row.shown), buildCounts(row.inStep), 0) !== '').toBe(row.namesPeriod);
});
