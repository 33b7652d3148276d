import { describe, expect, test } from 'vitest';
import { FAILED_KEY, LATENCY_SUM_KEY, REQUESTS_KEY, toCountKey } from '../../../src/base/model/count-keys.ts';
import type { PlannedMetric } from '../../../src/base/model/planned-metric.ts';
import type { RouteCounts } from '../../../src/base/model/readings.ts';
import { updateRollout } from '../../../src/base/model/update-rollout.ts';
import { toPlainText } from '../../../src/report/inline.ts';
import { describeAffectedRoutes } from '../../../src/report/responses.ts';
import { findReportedRollout } from '../../../src/report/subject.ts';
import { REPORT_FIXTURES } from '../../fakes/report-fixtures.ts';

type CountsByPath = Readonly<Record<string, readonly [requests: number, amount: number]>>;

const buildRouteCounts = (countKey: string, paths: CountsByPath): RouteCounts =>
  Object.fromEntries(
    Object.entries(paths).flatMap(([path, [requests, amount]]) => [
      [toCountKey(REQUESTS_KEY, path), requests],
      [toCountKey(countKey, path), amount],
    ]),
  );

const describeRoutes = (
  countKey: string,
  canary: CountsByPath,
  stable: CountsByPath,
  changes: object = {},
): string | null => {
  const fixture = REPORT_FIXTURES['rolled-back-counted'];
  const rollout = fixture && findReportedRollout(fixture.situation);
  if (rollout == null) throw new Error('the story is missing');
  const counts = { canary: buildRouteCounts(countKey, canary), stable: buildRouteCounts(countKey, stable) };
  const line = describeAffectedRoutes(
    updateRollout(rollout, {
      plan: {
        ...rollout.plan,
        metrics: rollout.plan.metrics.map((spec) => ({ ...spec, ...changes }) as PlannedMetric),
      },
      analysis: { metrics: rollout.analysis.metrics.map((metric) => ({ ...metric, counts })) },
    }),
  );
  return line && toPlainText(line);
};

describe('describeAffectedRoutes', () => {
  test('lists the paths that fail more often than on stable, worst first', () => {
    const canary: CountsByPath = { '/cart': [50, 1], '/pay': [10, 4], '/flaky': [100, 10], '/': [500, 0] };
    const stable: CountsByPath = { '/cart': [900, 0], '/pay': [200, 0], '/flaky': [2_000, 200], '/': [9_000, 0] };

    expect(describeRoutes(FAILED_KEY, canary, stable)).toBe(
      '/pay canary 40% (4/10), stable 0% (0/200) · /cart canary 2% (1/50), stable 0% (0/900)',
    );
  });

  test('lists the slower paths for a latency metric', () => {
    const latency = { kind: 'latency', histogram: 'http_request_duration_seconds_bucket', unit: 's' };

    expect(
      describeRoutes(
        LATENCY_SUM_KEY,
        { '/pay': [10, 4], '/': [10, 1] },
        { '/pay': [100, 10], '/': [100, 10] },
        latency,
      ),
    ).toBe('/pay mean latency canary 400 ms, stable 100 ms');
  });

  test('names the route resource if the metric has no path label', () => {
    expect(describeRoutes(FAILED_KEY, { '': [10, 4] }, { '': [200, 0] })).toMatch(/^httproute\/checkout\./);
  });
});
