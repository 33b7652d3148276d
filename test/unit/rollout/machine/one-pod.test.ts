import { expect, test } from 'vitest';
import type { Rollout } from '../../../../src/model/rollout.ts';
import type { Sample, Series } from '../../../../src/model/sample.ts';
import { recordMetricSamples } from '../../../../src/rollout/machine/metrics.ts';
import { seen } from '../counting.ts';
import { baking, counters, LOOK, metricOf, START } from '../folding.ts';

const NOW = START + 15_000;

const counted = (pod: string, total: number): Series => ({
  id: pod,
  pod,
  points: [
    [START, 0],
    [NOW, total],
  ],
});

/** Two pods are ready, and `a` fails half of its requests. */
const verdictBeside = (others: readonly Series[]): string => {
  const rollout: Rollout = { ...baking(), observation: { ...LOOK, canary: { ...seen({}), ready: 2 } } };
  const canary: Sample = {
    metric: 'errors',
    arm: 'canary',
    kind: 'counters',
    requests: [counted('a', 100), ...others],
    failures: [counted('a', 50)],
  };
  const stable = { ...counters('stable', [0, 0], START), requests: [counted('s', 2_000)], failures: [] } as Sample;
  return metricOf(recordMetricSamples(rollout, ['errors'], [canary, stable], NOW)).verdict.explanation;
};

test('one pod is blamed only beside others that were counted, not beside those that have just started', () => {
  expect(verdictBeside([counted('b', 100)])).toMatch(/\ba\b.*\b2 pods/);
  expect(verdictBeside([])).not.toMatch(/\bpods?\b/);
  expect(verdictBeside([{ id: 'b', pod: 'b', points: [[NOW, 9]] }])).not.toMatch(/\bpods?\b/);
});
