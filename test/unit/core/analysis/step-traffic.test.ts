import { expect, test } from 'vitest';
import type { MetricState } from '../../../../src/base/model/metric.ts';
import type { PlannedErrors } from '../../../../src/base/model/planned-metric.ts';
import type { Rollout } from '../../../../src/base/model/rollout.ts';
import { ALL_TRAFFIC } from '../../../../src/base/util/units.ts';
import { countStepTraffic } from '../../../../src/core/analysis/counting/step-traffic.ts';
import { PRESET_ERRORS_ROLE } from '../../../fakes/metric-roles.ts';
import { buildTestRollout } from '../../../fakes/rollout.ts';

test('with `sticky`, the first weight after a step at 0 takes its share from stable at once', () => {
  const base = buildTestRollout();
  const steps = [
    { weight: 0, verifiedAt: 0 },
    { weight: ALL_TRAFFIC / 2, verifiedAt: 90_000 },
  ];
  const rollout = {
    ...base,
    phase: 'progressing',
    plan: { ...base.plan, target: { ...base.plan.target, sticky: {} } },
    record: { ...base.record, steps },
  } as unknown as Rollout;
  // The service gets 10 requests/s, and the weight changes in the middle of the scrape interval.
  const scrape = { pod: null, from: 60_000, to: 120_000 };
  const readings = { canary: [{ ...scrape, requests: 150 }], stable: [{ ...scrape, requests: 450 }] };
  const metric = { versionUnderTest: 'canary', cursors: {}, recentScrapes: { readings } } as unknown as MetricState;

  const { traffic } = countStepTraffic(
    rollout,
    { ...PRESET_ERRORS_ROLE, kind: 'counted', signals: {} } as unknown as PlannedErrors,
    metric,
  );

  expect(traffic?.countsByStep).toMatchObject([{ step: 1, canary: 150, stable: 150 }]);
});
