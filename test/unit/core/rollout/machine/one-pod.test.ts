import { expect, test } from 'vitest';
import type { Rollout } from '../../../../../src/base/model/rollout.ts';
import type { Sample, Series } from '../../../../../src/base/model/sample.ts';
import { recordMetricSamples } from '../../../../../src/core/rollout/machine/metrics.ts';
import { buildStatusWithInstances } from '../counting.ts';
import {
  buildErrorCounterSample,
  buildRolloutAtFirstWeight,
  EMPTY_OBSERVATION,
  getFirstMetricState,
  ROLLOUT_START,
} from '../metric-polls.ts';

const NOW = ROLLOUT_START + 15_000;

const buildPodSeries = (pod: string, total: number): Series => ({
  id: pod,
  pod,
  points: [
    [ROLLOUT_START, 0],
    [NOW, total],
  ],
});

/** Returns the verdict's explanation for a canary with two ready pods, if `pod` fails half of its requests. */
const explainVerdictWithOtherPods = (others: readonly Series[], pod = 'checkout-canary-a'): string => {
  const rollout: Rollout = {
    ...buildRolloutAtFirstWeight(),
    observation: { ...EMPTY_OBSERVATION, canary: { ...buildStatusWithInstances({}), ready: 2 } },
  };
  const canary: Sample = {
    metric: 'errors',
    version: 'canary',
    kind: 'counters',
    requests: [buildPodSeries(pod, 100), ...others],
    failures: [buildPodSeries(pod, 50)],
  };
  const stable = {
    ...buildErrorCounterSample('stable', [0, 0], ROLLOUT_START),
    requests: [buildPodSeries('s', 2_000)],
    failures: [],
  } as Sample;
  return getFirstMetricState(recordMetricSamples(rollout, ['errors'], [canary, stable], NOW)).verdict.explanation;
};

test('blames a single pod only if other pods were counted too, not if they have just started', () => {
  expect(explainVerdictWithOtherPods([buildPodSeries('b', 100)])).toMatch(/checkout-canary-a\b.*\b2 pods/);
  expect(explainVerdictWithOtherPods([])).not.toMatch(/\bpods?\b/);
  expect(explainVerdictWithOtherPods([{ id: 'b', pod: 'b', points: [[NOW, 9]] }])).not.toMatch(/\bpods?\b/);
});

test("does not blame a router's pod", () => {
  expect(explainVerdictWithOtherPods([buildPodSeries('traefik-b', 100)], 'traefik-a')).not.toMatch(/\bpods?\b/);
});
