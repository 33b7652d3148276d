import { expect, test } from 'vitest';
import type { PlannedMetric } from '../../../src/base/model/planned-metric.ts';
import { updateRollout } from '../../../src/base/model/update-rollout.ts';
import { describeUserImpact } from '../../../src/report/harm.ts';
import { toPlainText } from '../../../src/report/inline.ts';
import { rolledBackRollout } from '../../fakes/report-fixtures.ts';

test.each([
  { probes: [{ route: null, intervalMs: 10_000, isStartup: false }], mentionsProbes: true },
  { probes: [], mentionsProbes: false },
])('the impact mentions probes only if the metric counts them ($mentionsProbes)', ({ probes, mentionsProbes }) => {
  const { plan } = rolledBackRollout;
  const metrics = plan.metrics.map((spec) => ({ ...spec, signals: { probes } }) as unknown as PlannedMetric);

  const impact = describeUserImpact({ ...rolledBackRollout, plan: { ...plan, metrics } });

  expect(impact && toPlainText(impact).includes('probes')).toBe(mentionsProbes);
});

test.each([
  [1, false],
  [20, true],
])('the impact mentions %i possible probes among 50 users: %s', (requests, isMentioned) => {
  const canary = { requests: 50, failures: 5, assumedProbes: { requests, failures: 0 } };
  const metrics = rolledBackRollout.analysis.metrics.map((metric) => ({
    ...metric,
    total: { ...metric.total, canary },
  }));

  const impact = describeUserImpact(updateRollout(rolledBackRollout, { analysis: { metrics } }));

  expect(impact && toPlainText(impact).includes('probes')).toBe(isMentioned);
});
