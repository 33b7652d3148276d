import { expect, test } from 'vitest';
import {
  describeUnanalysedMetrics,
  hasSplitTraffic,
} from '../../../../../src/releases/controllers/machine/analysis.ts';
import {
  buildErrorStepMetric,
  buildLatencyStepMetric,
  buildStepRecord,
  buildTestRollout,
} from '../../../../fakes/rollout.ts';

test.each([
  [0, false],
  [1, true],
  [9_999, true],
  [10_000, false],
])('at %d basis points, the versions can be compared: %s', (weight, expected) =>
  expect(hasSplitTraffic({ weight })).toBe(expected),
);

const ERRORS = buildErrorStepMetric([0, 100], [0, 900]);
const PENDING_LATENCY = buildLatencyStepMetric(null, null);

test.each([
  ['each metric had a verdict in one step', 0, [[ERRORS, PENDING_LATENCY], [buildLatencyStepMetric(0.1, 0.1)]]],
  ['the second metric stayed pending', 1, [[ERRORS, PENDING_LATENCY]]],
  ['neither metric was sampled', 2, [[]]],
])('if %s, a promotion has %d warnings', (_, count, metricsByStep) => {
  const steps = metricsByStep.map((metrics) => buildStepRecord(500, '10:00:00', { metrics }));
  expect(describeUnanalysedMetrics(buildTestRollout({ record: { steps } }))).toHaveLength(count);
});
