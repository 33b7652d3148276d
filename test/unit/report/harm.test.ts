import { expect, test } from 'vitest';
import type { MetricSpec } from '../../../src/base/model/metric-spec.ts';
import { describeUserImpact } from '../../../src/report/harm.ts';
import { toPlainText } from '../../../src/report/inline.ts';
import { rolledBackRollout } from '../../fakes/report-fixtures.ts';

test.each([
  { probes: [{ route: null, intervalMs: 10_000, isStartup: false }], mentionsProbes: true },
  { probes: [], mentionsProbes: false },
])('the impact mentions probes only if the metric counts them ($mentionsProbes)', ({ probes, mentionsProbes }) => {
  const { plan } = rolledBackRollout;
  const metrics = plan.metrics.map((spec) => ({ ...spec, signals: { probes } }) as unknown as MetricSpec);

  const impact = describeUserImpact({ ...rolledBackRollout, plan: { ...plan, metrics } });

  expect(impact && toPlainText(impact).includes('probes')).toBe(mentionsProbes);
});
