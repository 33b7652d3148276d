import { expect, test } from 'vitest';
import { ALL_TRAFFIC } from '../../../../src/base/util/units.ts';
import { toStreamCountName } from '../../../../src/core/analysis/counting/service-counts.ts';
import { assessSymptom } from '../../../../src/core/analysis/experiments/doubt.ts';
import { askWholeService } from '../../../../src/core/analysis/verdict/whole-service.ts';
import { MAX_DEGRADED_HOLD_MS } from '../../../../src/core/analysis/windows/rechecks.ts';
import { EMPTY_SIGNALS } from '../../../../src/preflight/metrics/preset-metrics.ts';
import { buildRolloutAtFirstWeight, getFirstMetricState } from '../rollout/metric-polls.ts';
import { COUNTED_ERROR_METRIC } from '../rollout/plan.ts';

test('a finding at full load is not excused while no recent scrape has a request', () => {
  const started = buildRolloutAtFirstWeight();
  const rollout = {
    ...started,
    traffic: { ...started.traffic, desired: { ...started.traffic.desired, canary: ALL_TRAFFIC } },
  };
  const errors = { signal: 'errors', countKind: toStreamCountName(0), route: null } as const;

  expect(assessSymptom(rollout, getFirstMetricState(rollout), errors)).toEqual({ kind: 'unmeasured' });
});

test.each([
  [MAX_DEGRADED_HOLD_MS - 1, 'held'],
  [MAX_DEGRADED_HOLD_MS, 'failed'],
])('without a recheck, a metric whose versions were both degraded for %i ms is %s', (at, kind) => {
  const started = buildRolloutAtFirstWeight();
  const committed = { ...started, promotion: { ...started.promotion, committedAt: 0 } };
  const degraded = { index: 0, ratio: 0.2, since: 0, at, canary: 'degraded' } as const;
  const metric = { ...getFirstMetricState(started), degraded };
  const signals = { ...EMPTY_SIGNALS, disabledChecks: [], baselineFailureRatios: [0.01] };

  expect(askWholeService(committed, { ...COUNTED_ERROR_METRIC, signals }, metric)?.kind).toBe(kind);
});
