import { expect, test } from 'vitest';
import type { MetricState } from '../../../../src/base/model/metric.ts';
import type { Rollout } from '../../../../src/base/model/rollout.ts';
import { ALL_TRAFFIC } from '../../../../src/base/util/units.ts';
import { addStepResponses } from '../../../../src/core/analysis/windows/responses.ts';

const toCounts = (requests: number) => ({ 'requests /pay': requests });
const AT_FULL_LOAD = { plan: { steps: [{ weight: ALL_TRAFFIC / 2 }] }, traffic: { desired: { canary: ALL_TRAFFIC } } };
const LAST_STEP = { stepIndex: 0, canary: toCounts(100), stable: toCounts(100), expectedRequests: 100 };

const addCanaryScrape = (stepIndex: number) => {
  const metric = { responsesByStep: [LAST_STEP], counts: { stable: toCounts(900) } };
  const subject = { requests: 10, failures: [0], counts: toCounts(10) };
  const pair = { stepIndex, to: 0, subject, reference: null, totalReferenceRequests: 0 };
  return addStepResponses(AT_FULL_LOAD as unknown as Rollout, metric as unknown as MetricState, [pair]);
};

test("a scrape at full load is compared with all of stable's responses", () => {
  const fullLoad = { stepIndex: 1, canary: toCounts(10), stable: toCounts(900), expectedRequests: 0 };

  expect(addCanaryScrape(1)).toEqual([LAST_STEP, fullLoad]);
});

test("a late scrape of the last step does not replace that step's reference", () => {
  expect(addCanaryScrape(0)).toEqual([LAST_STEP]);
});
