import { expect, test } from 'vitest';
import { LATENCY_SUM_KEY, REQUESTS_KEY, toCountKey } from '../../../../src/base/model/count-keys.ts';
import type { MetricState } from '../../../../src/base/model/metric.ts';
import type { Plan } from '../../../../src/base/model/plan.ts';
import { compareWithRecurringIncidents } from '../../../../src/core/analysis/service/recurring-incidents.ts';
import { buildThreeStepPlan } from '../rollout/plan.ts';

const SCRAPE_MS = 15_000;
const USUAL_SECONDS = 0.2;
const SLOWNESS = { signal: 'slowness', countKind: LATENCY_SUM_KEY, route: null } as const;

const basePlan = buildThreeStepPlan();
const plan = {
  ...basePlan,
  timings: { ...basePlan.timings, counterIntervalMs: SCRAPE_MS },
  analysis: { ...basePlan.analysis, calibrations: { latency: { recurringIncidentMs: 3 * SCRAPE_MS } } },
} as unknown as Plan;

/** Each scrape has 100 requests that take this multiple of the usual time, or no request if it is null. */
const buildMetric = (factors: readonly (number | null)[]): MetricState => {
  const canary = factors.map((factor, index) => {
    const requests = factor === null ? 0 : 100;
    const counts = {
      [toCountKey(REQUESTS_KEY, '')]: requests,
      [toCountKey(LATENCY_SUM_KEY, '')]: requests * USUAL_SECONDS * (factor ?? 0),
    };
    return { pod: 'canary-0', from: index * SCRAPE_MS, to: (index + 1) * SCRAPE_MS, requests, failures: [], counts };
  });
  return { recentScrapes: { readings: { canary, stable: [] } } } as unknown as MetricState;
};

test.each([
  [[1.4, 1.4, 1.4, 1.4, 1.4], 'lasts-longer'],
  [[1, 1, 3, 3, 3], 'may-end'],
  [[3, 3, 3, 3, 1.1], 'has-ended'],
  [[3, 3, 3, 3, null], 'may-end'],
  [[3, 3, null, 3, 3], 'may-end'],
])('on a service with incidents of three scrapes, a slowdown of %j %s', (factors, outcome) => {
  expect(compareWithRecurringIncidents(plan, buildMetric(factors), SLOWNESS, USUAL_SECONDS)).toBe(outcome);
});
