import { describe, expect, test } from 'vitest';
import type { Rollout } from '../../../../src/base/model/rollout.ts';
import { updateRollout } from '../../../../src/base/model/update-rollout.ts';
import { recordMetricSamples } from '../../../../src/core/rollout/machine/metrics.ts';
import {
  buildRolloutAtFirstWeight,
  getFirstMetricState,
  ROLLOUT_START,
  withCurrentStep,
  withTrafficReturningToStable,
} from '../rollout/metric-polls.ts';
import { P99_THRESHOLD_METRIC } from '../rollout/plan.ts';

const RANGE_QUERY_BY_WORKLOAD = 'max_over_time(p99{workload="{{deployment}}"}[5m])';
const GAUGE_QUERY = 'max(p99{workload="{{deployment}}"})';

/**
 * Analyses an updated stable whose value is 0.9. In the earlier steps the old stable had `oldStableValues`, and the
 * canary had 0.1.
 */
const analyseUpdatedStable = (
  change: Partial<typeof P99_THRESHOLD_METRIC>,
  oldStableValues: readonly (number | null)[],
  seconds = 0,
) => {
  const rolloutInLastStep = withCurrentStep(
    buildRolloutAtFirstWeight({ metrics: [{ ...P99_THRESHOLD_METRIC, ...change }] }),
    oldStableValues.length - 1,
  );
  const stepMetric = { name: 'p99', verdict: 'pass', canary: 0.1, unit: 's', explanation: '' } as const;
  const rollout: Rollout = updateRollout(rolloutInLastStep, {
    record: {
      steps: rolloutInLastStep.record.steps.map((step, index) => ({
        ...step,
        metrics: [
          {
            ...stepMetric,
            stable: oldStableValues[index] ?? null,
            requests: null,
            failures: null,
            odds: null,
          },
        ],
      })),
    },
  });
  const value = (version: 'stable' | 'canary', value: number) =>
    ({ metric: 'p99', version, kind: 'value', value, at: ROLLOUT_START }) as const;
  const samples = [value('stable', 0.9), value('canary', 0.1)];
  return getFirstMetricState(
    recordMetricSamples(
      withTrafficReturningToStable(rollout, 8_000),
      ['p99'],
      samples,
      ROLLOUT_START + seconds * 1_000,
    ),
  );
};

describe('an updated stable that exceeds a threshold', () => {
  test.each([
    ['`max`', {}, [0.9]],
    ['`max-increase`', { max: null, maxIncrease: 0.2 }, [0.9]],
    ['`max` in the last step in which it had traffic', {}, [0.9, null]],
  ])(
    'does not fail the updated stable by a range that includes an old version above %s',
    (_limit, change, oldStableValues) => {
      const { verdict, noDataReason } = analyseUpdatedStable(
        { query: RANGE_QUERY_BY_WORKLOAD, ...change },
        oldStableValues,
      );

      expect(verdict.kind).toBe('pending');
      expect(noDataReason).toContain('still includes the old version');
    },
  );

  test('names the canary as the reference when the updated stable exceeds `max-increase`', () => {
    const { verdict } = analyseUpdatedStable({ max: null, maxIncrease: 0.2 }, [0.1]);

    expect(verdict.explanation).toContain("stable value 900 ms exceeds 120 ms (the canary's 100 ms plus 20%)");
  });

  test('ignores a gauge while old pods may still report it, and fails the updated stable afterwards', () => {
    expect(analyseUpdatedStable({ query: GAUGE_QUERY }, [0.9], 20).noDataReason).toContain('pods of the old version');
    expect(analyseUpdatedStable({ query: GAUGE_QUERY }, [0.9], 90).verdict.kind).toBe('failed');
  });

  test('does not fail the updated stable by a recording rule whose range includes the old version', () => {
    const { noDataReason } = analyseUpdatedStable(
      { query: 'workload:errors:ratio_rate5m{workload="{{deployment}}"}' },
      [0.9],
      90,
    );

    expect(noDataReason).toContain('still includes the old version');
  });

  test.each([
    ['the old version was within the threshold', RANGE_QUERY_BY_WORKLOAD, [0.2]],
    ['the old version had returned to within the threshold', RANGE_QUERY_BY_WORKLOAD, [0.9, 0.2]],
    ['there is no data for the old version', RANGE_QUERY_BY_WORKLOAD, [null]],
    ['the query selects by {{pods}}', 'max_over_time(p99{pod=~"{{pods}}"}[5m])', [0.9]],
    ['the query uses {{window}}', 'max_over_time(p99{workload="{{deployment}}"}[{{window}}])', [0.9]],
    ['the query has no range and selects by {{pods}}', 'max(p99{pod=~"{{pods}}"})', [0.9]],
    ['the query has no range, and the old version was within the threshold', GAUGE_QUERY, [0.2]],
  ])('fails an updated stable above the threshold if %s', (_where, query, oldStableValues) =>
    expect(analyseUpdatedStable({ query }, oldStableValues).verdict.kind).toBe('failed'),
  );
});
