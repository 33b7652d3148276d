import { expect, test } from 'vitest';
import type { MetricState } from '../../../../src/base/model/metric.ts';
import type { PlannedMetric } from '../../../../src/base/model/planned-metric.ts';
import { createMetricState } from '../../../../src/core/analysis/counting/metric-state.ts';
import { findUnansweredEvidence } from '../../../../src/core/analysis/verdict/unanswered.ts';
import { buildTestPlan, buildTestRollout } from '../../../fakes/rollout.ts';

const PROBE = { route: null, intervalMs: 10_000, isStartup: false };

test.each([
  { scrapes: 'maybe', stable: 12, isSuspect: false },
  { scrapes: 'maybe', stable: 60, isSuspect: true },
  { scrapes: 'not-counted', stable: 12, isSuspect: true },
])('a canary at half the weight without a user, given %o', ({ scrapes, stable, isSuspect }) => {
  const spec = {
    name: 'errors',
    kind: 'counted',
    signals: { scrapeCounting: scrapes, probes: [PROBE, PROBE] },
  } as unknown as PlannedMetric;
  const step = { configuredWeight: 5_000, weight: 5_000, intervalMs: 60_000, canaryReplicas: 2, needsApproval: false };
  const rollout = buildTestRollout({ plan: buildTestPlan({ metrics: [spec], steps: [step] }), step: 0 });
  const traffic = { ...rollout.traffic, desired: { ...rollout.traffic.desired, canary: 5_000 } };
  const metric = {
    ...createMetricState('errors', [null]),
    traffic: { countsByStep: [{ step: 0, ms: 12_000, canary: 0, stable }] },
  };

  const evidence = findUnansweredEvidence({ ...rollout, traffic }, metric as unknown as MetricState);

  expect(evidence !== null).toBe(isSuspect);
});
