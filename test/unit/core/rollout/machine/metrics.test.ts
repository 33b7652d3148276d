import { describe, expect, test } from 'vitest';
import type { MetricState } from '../../../../../src/base/model/metric.ts';
import type { Rollout } from '../../../../../src/base/model/rollout.ts';
import type { Sample, Series } from '../../../../../src/base/model/sample.ts';
import { updateRollout } from '../../../../../src/base/model/update-rollout.ts';
import { recordMetricSamples } from '../../../../../src/core/rollout/machine/metrics.ts';
import { computeObservedShare } from '../../../../../src/core/rollout/machine/observed-share.ts';
import { createInitialRollout } from '../../../../../src/core/rollout/machine/start.ts';
import { buildStatusWithInstances } from '../counting.ts';
import { EMPTY_OBSERVATION } from '../metric-polls.ts';
import { buildThreeStepPlan } from '../plan.ts';

const START = 100_000;
const PODS = ['a', 'b', 'c'];

const buildRolloutAtVerifiedWeight = (): Rollout => {
  const rollout = createInitialRollout(buildThreeStepPlan(), START);
  const stage: Rollout['stage'] = { ...rollout.stage, name: 'bake', verifiedAt: START };
  return { ...rollout, phase: 'progressing', step: 0, stage, observation: EMPTY_OBSERVATION };
};

/** Builds a sample in which each pod has these totals, and is scraped at its own offset within the second. */
const buildRequestSample = (version: 'stable' | 'canary', totals: readonly number[]): Sample => {
  const requests = PODS.map(
    (pod, index): Series => ({
      id: pod,
      pod,
      points: totals.map((total, second) => [START + second * 1_000 + index * 100, total]),
    }),
  );
  return { metric: 'errors', version: version, kind: 'counters', requests, failures: [] };
};

const recordTotals = (rollout: Rollout, totals: readonly number[]): MetricState => {
  const samples = [buildRequestSample('canary', totals), buildRequestSample('stable', totals)];
  const [metric] = recordMetricSamples(rollout, ['errors'], samples, START + totals.length * 1_000).analysis.metrics;
  if (metric === undefined) throw new Error('the plan has no metric');
  return metric;
};

test('counts four scrapes of three pods as four scrapes, not twelve', () => {
  expect(recordTotals(buildRolloutAtVerifiedWeight(), [0, 1, 2, 3, 4]).shareScrapes).toBe(4);
});

test('does not inflate the observed share of a version that was scraped once more than the other', () => {
  const samples = [
    buildRequestSample('canary', [0, 10, 20, 30, 40, 50]),
    buildRequestSample('stable', [0, 10, 20, 30, 40, 50, 60]),
  ];
  const rollout = recordMetricSamples(buildRolloutAtVerifiedWeight(), ['errors'], samples, START + 8_000);

  expect(rollout.analysis.metrics[0]?.share).toEqual({ canary: 150, stable: 180 });
  expect(computeObservedShare(rollout)).toBe(5_000);
});

test('reports no observed share while only the canary has been scraped twice', () => {
  const samples = [buildRequestSample('canary', [0, 50]), buildRequestSample('stable', [900])];
  const rollout = recordMetricSamples(buildRolloutAtVerifiedWeight(), ['errors'], samples, START + 2_000);

  expect(rollout.analysis.metrics[0]?.share).toEqual({ canary: 150, stable: 0 });
  expect(computeObservedShare(rollout)).toBeNull();
});

test('counts idle scrapes, and resets the count when a request arrives', () => {
  const quiet = recordTotals(buildRolloutAtVerifiedWeight(), [5, 5, 5]);
  const busy = recordTotals(
    updateRollout(buildRolloutAtVerifiedWeight(), { analysis: { metrics: [quiet] } }),
    [5, 5, 5, 6],
  );

  expect([quiet.idleScrapes, busy.idleScrapes]).toEqual([2, 0]);
});

describe('the observed share when a counter decreases without a pod restart', () => {
  const listSeconds = (from: number, to: number): readonly number[] =>
    Array.from({ length: to - from }, (_, index) => from + index);
  const buildPoints = (until: number, scrapes: number, valueAtSecond: (second: number) => number): Series['points'] =>
    listSeconds(Math.max(0, until + 1 - scrapes), until + 1).map(
      (second) => [START + second * 1_000, valueAtSecond(second)] as const,
    );
  const buildSinglePodSample = (
    version: 'stable' | 'canary',
    until: number,
    scrapes: number,
    valueAtSecond: (second: number) => number,
  ): Sample => ({
    metric: 'errors',
    version: version,
    kind: 'counters',
    requests: [{ id: version, pod: version, points: buildPoints(until, scrapes, valueAtSecond) }],
    failures: [],
  });
  const withPodPoll = (rollout: Rollout, polledAt: number): Rollout => ({
    ...rollout,
    observation: { ...EMPTY_OBSERVATION, stable: buildStatusWithInstances({ stable: 'uid/0/' }), polledAt },
  });
  /**
   * Records one poll a second, with ten canary requests a second and the given values of stable's counter. `scrapes` is
   * the number of points in each response.
   */
  const recordPollsUntil = (until: number, stableValueAtSecond: (second: number) => number, scrapes = 1): Rollout =>
    listSeconds(0, until).reduce((rollout, second) => {
      const now = START + second * 1_000;
      const samples = [
        buildSinglePodSample('canary', second, scrapes, (scrapeSecond) => scrapeSecond * 10),
        buildSinglePodSample('stable', second, scrapes, stableValueAtSecond),
      ];
      return recordMetricSamples(withPodPoll(rollout, now - 500), ['errors'], samples, now);
    }, buildRolloutAtVerifiedWeight());
  const resettingCounter = (second: number): number => (second < 5 ? 5_000 + second * 10 : (second - 5) * 10);
  const getShareCounts = (rollout: Rollout): readonly (number | undefined)[] =>
    [rollout.analysis.metrics[0]?.share].flatMap((share) => [share?.canary, share?.stable]);

  test('freezes the observed share while a counter decrease is unexplained', () => {
    expect(getShareCounts(recordPollsUntil(5, resettingCounter))).toEqual([40, 40]);
    expect(getShareCounts(recordPollsUntil(40, resettingCounter))).toEqual([40, 40]);
  });

  test('resumes the observed share after a counter restart, without the time that only one version covers', () => {
    const [canary = 0, stable = 0] = getShareCounts(recordPollsUntil(90, resettingCounter));

    expect(canary).toBeGreaterThan(150);
    expect(stable).toBe(canary);
  });

  test('resumes the observed share within a few scrapes if one response shows the counter’s drop', () => {
    const [canary = 0, stable = 0] = getShareCounts(recordPollsUntil(15, resettingCounter, 6));

    expect(canary).toBeGreaterThan(80);
    expect(stable).toBe(canary);
  });

  test('counts all requests in the observed share if the lower values were only stale', () => {
    const laggingCounter = (second: number): number => 5_000 + (second >= 5 && second < 9 ? 10 : second * 10);

    expect(getShareCounts(recordPollsUntil(8, laggingCounter))).toEqual([40, 40]);
    expect(getShareCounts(recordPollsUntil(12, laggingCounter))).toEqual([110, 110]);
  });
});
