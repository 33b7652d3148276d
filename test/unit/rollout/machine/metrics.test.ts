import { describe, expect, test } from 'vitest';
import type { MetricState, Rollout } from '../../../../src/model/rollout.ts';
import type { Sample, Series } from '../../../../src/model/sample.ts';
import { recordMetricSamples } from '../../../../src/rollout/machine/metrics.ts';
import { createInitialRollout } from '../../../../src/rollout/machine/start.ts';
import { computeObservedShare } from '../../../../src/rollout/machine/step-gate.ts';
import { seen } from '../counting.ts';
import { LOOK } from '../folding.ts';
import { aPlan } from '../plan.ts';

const START = 100_000;
const PODS = ['a', 'b', 'c'];

const verified = (): Rollout => {
  const rollout = createInitialRollout(aPlan(), START);
  return { ...rollout, phase: 'progressing', step: 0, stage: { ...rollout.stage, name: 'bake', verifiedAt: START } };
};

/** Each pod scraped in its own moment of the second, with the totals given. */
const counters = (arm: 'stable' | 'canary', totals: readonly number[]): Sample => {
  const requests = PODS.map(
    (pod, index): Series => ({
      id: pod,
      pod,
      points: totals.map((total, second) => [START + second * 1_000 + index * 100, total]),
    }),
  );
  return { metric: 'errors', arm, kind: 'counters', requests, failures: [] };
};

const fold = (rollout: Rollout, totals: readonly number[]): MetricState => {
  const samples = [counters('canary', totals), counters('stable', totals)];
  const [metric] = recordMetricSamples(rollout, ['errors'], samples, START + totals.length * 1_000).metrics;
  if (metric === undefined) throw new Error('the plan has no metric');
  return metric;
};

test('three pods that are scraped four times were seen by four scrapes, not by twelve', () => {
  expect(fold(verified(), [0, 1, 2, 3, 4]).shareScrapes).toBe(4);
});

test('an arm that was counted a scrape longer seems to have no more of the traffic', () => {
  const samples = [counters('canary', [0, 10, 20, 30, 40, 50]), counters('stable', [0, 10, 20, 30, 40, 50, 60])];
  const rollout = recordMetricSamples(verified(), ['errors'], samples, START + 8_000);

  expect(rollout.metrics[0]?.share).toEqual({ canary: 150, stable: 180 });
  expect(computeObservedShare(rollout)?.share).toBe(5_000);
});

test('a canary that was scraped again before stable was does not seem to have all of the traffic', () => {
  const samples = [counters('canary', [0, 50]), counters('stable', [900])];
  const rollout = recordMetricSamples(verified(), ['errors'], samples, START + 2_000);

  expect(rollout.metrics[0]?.share).toEqual({ canary: 150, stable: 0 });
  expect(computeObservedShare(rollout)).toBeNull();
});

test('scrapes without a request count until one sees a request again', () => {
  const quiet = fold(verified(), [5, 5, 5]);
  const again = fold({ ...verified(), metrics: [quiet] }, [5, 5, 5, 6]);

  expect([quiet.quietScrapes, again.quietScrapes]).toEqual([2, 0]);
});

describe('the share of an arm whose counters went down by themselves', () => {
  const seconds = (from: number, to: number): readonly number[] =>
    Array.from({ length: to - from }, (_, index) => from + index);
  const pointsOf = (until: number, scrapes: number, at: (second: number) => number): Series['points'] =>
    seconds(Math.max(0, until + 1 - scrapes), until + 1).map((second) => [START + second * 1_000, at(second)] as const);
  const one = (arm: 'stable' | 'canary', until: number, scrapes: number, at: (second: number) => number): Sample => ({
    metric: 'errors',
    arm,
    kind: 'counters',
    requests: [{ id: arm, pod: arm, points: pointsOf(until, scrapes, at) }],
    failures: [],
  });
  const lookedAt = (rollout: Rollout, at: number): Rollout => ({
    ...rollout,
    observation: { ...LOOK, stable: seen({ stable: 'uid/0/' }), at },
  });
  /**
   * Ten requests a second on each arm, and what was seen after each; stable's counter begins anew at second 5. `scrapes`:
   * how many an answer has.
   */
  const seenFor = (until: number, stableAt: (second: number) => number, scrapes = 1): Rollout =>
    seconds(0, until).reduce((rollout, second) => {
      const now = START + second * 1_000;
      const samples = [one('canary', second, scrapes, (at) => at * 10), one('stable', second, scrapes, stableAt)];
      return recordMetricSamples(lookedAt(rollout, now - 500), ['errors'], samples, now);
    }, verified());
  const anew = (second: number): number => (second < 5 ? 5_000 + second * 10 : (second - 5) * 10);
  const shares = (rollout: Rollout): readonly (number | undefined)[] =>
    [rollout.metrics[0]?.share].flatMap((share) => [share?.canary, share?.stable]);

  test('stays what it was while nobody can tell what that arm gets', () => {
    expect(shares(seenFor(5, anew))).toEqual([40, 40]);
    expect(shares(seenFor(40, anew))).toEqual([40, 40]);
  });

  test('goes on once they are taken as begun anew, and leaves out what was counted of one arm only', () => {
    const [canary = 0, stable = 0] = shares(seenFor(90, anew));

    expect(canary).toBeGreaterThan(150);
    expect(stable).toBe(canary);
  });

  test('goes on after a few scrapes where one answer shows it high and then low', () => {
    const [canary = 0, stable = 0] = shares(seenFor(15, anew, 6));

    expect(canary).toBeGreaterThan(80);
    expect(stable).toBe(canary);
  });

  test('has all of it when they were only told late', () => {
    const late = (second: number): number => 5_000 + (second >= 5 && second < 9 ? 10 : second * 10);

    expect(shares(seenFor(8, late))).toEqual([40, 40]);
    expect(shares(seenFor(12, late))).toEqual([110, 110]);
  });
});
