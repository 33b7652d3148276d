import { describe, expect, test } from 'vitest';
import type { Rollout } from '../../../src/model/rollout.ts';
import { recordMetricSamples } from '../../../src/rollout/machine/metrics.ts';
import { baking, inStep, metricOf, returning, START } from '../rollout/folding.ts';
import { LATENCY } from '../rollout/plan.ts';

const BY_NAME = 'max_over_time(p99{workload="{{deployment}}"}[5m])';
const GAUGE = 'max(p99{workload="{{deployment}}"})';

/** The updated stable shows 0.9, after steps in which the old one showed `before` and the canary 0.1. */
const afterReturn = (change: Partial<typeof LATENCY>, before: readonly (number | null)[], seconds = 0) => {
  const stepped = inStep(baking({ metrics: [{ ...LATENCY, ...change }] }), before.length - 1);
  const told = { name: 'p99', verdict: 'pass', canary: 0.1, unit: 's', explanation: '' } as const;
  const rollout: Rollout = {
    ...stepped,
    steps: stepped.steps.map((step, index) => ({
      ...step,
      metrics: [{ ...told, stable: before[index] ?? null, requests: null, failures: null, odds: null }],
    })),
  };
  const value = (arm: 'stable' | 'canary', value: number) =>
    ({ metric: 'p99', arm, kind: 'value', value, at: START }) as const;
  const samples = [value('stable', 0.9), value('canary', 0.1)];
  return metricOf(recordMetricSamples(returning(rollout, 8_000), ['p99'], samples, START + seconds * 1_000));
};

describe('an updated stable that is beyond a limit', () => {
  test.each([
    ['`max`', {}, [0.9]],
    ['`max-increase`', { max: null, maxIncrease: 0.2 }, [0.9]],
    ['`max` in the last step that left it any traffic', {}, [0.9, null]],
  ])('is not judged by a range that holds an old version beyond %s', (_limit, change, before) => {
    const { verdict, noDataWhy } = afterReturn({ query: BY_NAME, ...change }, before);

    expect(verdict.kind).toBe('pending');
    expect(noDataWhy).toContain('still includes the old version');
  });

  test('is said to be above the canary, which it is compared with', () => {
    const { verdict } = afterReturn({ max: null, maxIncrease: 0.2 }, [0.1]);

    expect(verdict.explanation).toContain("stable value 900 ms exceeds 120 ms (the canary's 100 ms plus 20%)");
  });

  test('is not judged by a gauge while the old pods may still show theirs, and fails by it afterwards', () => {
    expect(afterReturn({ query: GAUGE }, [0.9], 20).noDataWhy).toContain('pods of the old version');
    expect(afterReturn({ query: GAUGE }, [0.9], 90).verdict.kind).toBe('failed');
  });

  test('is not judged by a recorded rate, which has a range of its own', () => {
    const { noDataWhy } = afterReturn({ query: 'workload:errors:ratio_rate5m{workload="{{deployment}}"}' }, [0.9], 90);

    expect(noDataWhy).toContain('still includes the old version');
  });

  test.each([
    ['the old version was within it', BY_NAME, [0.2]],
    ['the old version was within it again', BY_NAME, [0.9, 0.2]],
    ['nothing is known of the old version', BY_NAME, [null]],
    ['the query names its pods', 'max_over_time(p99{pod=~"{{pods}}"}[5m])', [0.9]],
    ['the query takes the window', 'max_over_time(p99{workload="{{deployment}}"}[{{window}}])', [0.9]],
    ['the query has no range and names its pods', 'max(p99{pod=~"{{pods}}"})', [0.9]],
    ['the query has no range, and the old version was within it', GAUGE, [0.2]],
  ])('fails where %s', (_where, query, before) => expect(afterReturn({ query }, before).verdict.kind).toBe('failed'));
});
