import { describe, expect, test } from 'vitest';
import type { Plan } from '../../../../src/base/model/plan.ts';
import { classifyQueryLookback } from '../../../../src/base/promql/ranges.ts';
import {
  computeFirstQueryDelay,
  computeMinStepDuration,
  getMinRateWindowMs,
} from '../../../../src/core/analysis/thresholds/query-windows.ts';
import {
  buildThreeStepPlan,
  COUNTED_ERROR_METRIC,
  P99_THRESHOLD_METRIC,
  POD_SPLIT_CAPABILITIES,
} from '../rollout/plan.ts';

const WINDOW_QUERY = 'sum(rate(slow_total{pod=~"{{pods}}"}[{{window}}]))';
const INSTANT_QUERY = 'max(queue_length{pod=~"{{pods}}"})';

const buildPlanWithScrapeInterval = (scrapeSeconds: number, intervalMs: number, change: Partial<Plan> = {}): Plan => {
  const plan = buildThreeStepPlan(change);
  const timings = { ...plan.timings, minWindowMs: 4_000 * scrapeSeconds, counterIntervalMs: 1_000 * scrapeSeconds };
  return { ...plan, timings, steps: plan.steps.map((step) => ({ ...step, intervalMs })) };
};

describe('classifyQueryLookback', () => {
  test.each([
    ['no range', INSTANT_QUERY, 'nothing'],
    ['{{window}}', WINDOW_QUERY, 'window'],
    ['a subquery over {{window}}', 'max_over_time(up[{{ window }}:5s])', 'window'],
    ['a fixed range', 'rate(slow_total[5m])', 'range'],
    ['both a fixed range and {{window}}', 'rate(a[{{window}}]) / rate(b[5m])', 'range'],
    ['an offset', 'up offset 5m', 'range'],
    ['brackets in a string', "up{path=\"[a-z]\", name=~'x[0-9]\\'[', zone=`[`}", 'nothing'],
    ['brackets in a comment', 'up # as in rate(up[5m])', 'nothing'],
  ])('classifies the lookback of a query with %s', (_, query, lookback) => {
    expect(classifyQueryLookback(query)).toBe(lookback);
  });
});

describe('the delay before a step’s first query', () => {
  const listFirstQueryDelays = (plan: Plan, query: string): readonly number[] =>
    plan.steps.map((_, index) => computeFirstQueryDelay(plan, index, query));

  test('runs an instant query after one scrape', () => {
    expect(listFirstQueryDelays(buildPlanWithScrapeInterval(15, 60_000), INSTANT_QUERY)).toEqual([
      16_000, 16_000, 16_000,
    ]);
  });

  test('waits two scrapes for a rate in the first and last step, and one in between', () => {
    expect(listFirstQueryDelays(buildPlanWithScrapeInterval(15, 10_000), WINDOW_QUERY)).toEqual([
      31_000, 16_000, 31_000,
    ]);
  });

  test('waits two scrapes in every step if traffic is split by pods', () => {
    expect(
      listFirstQueryDelays(
        buildPlanWithScrapeInterval(15, 10_000, { capabilities: POD_SPLIT_CAPABILITIES }),
        WINDOW_QUERY,
      ),
    ).toEqual([31_000, 31_000, 31_000]);
  });

  test('lets the window fill until the interval ends, for up to four scrapes', () => {
    expect(listFirstQueryDelays(buildPlanWithScrapeInterval(15, 40_000), WINDOW_QUERY)).toEqual([
      40_000, 40_000, 40_000,
    ]);
    expect(listFirstQueryDelays(buildPlanWithScrapeInterval(15, 300_000), WINDOW_QUERY)).toEqual([
      60_000, 60_000, 60_000,
    ]);
  });

  test('waits four scrapes for a query with a fixed range', () => {
    expect(listFirstQueryDelays(buildPlanWithScrapeInterval(15, 10_000), 'rate(slow_total[1m])')).toEqual([
      60_000, 60_000, 60_000,
    ]);
  });

  test('waits two scrapes for the updated stable, which had no traffic before', () => {
    expect(computeFirstQueryDelay(buildPlanWithScrapeInterval(15, 60_000), 'return', WINDOW_QUERY)).toBe(31_000);
  });

  test('never uses a rate window in which a pod may have been scraped only once', () => {
    expect([1, 15, 60].map((seconds) => getMinRateWindowMs(buildPlanWithScrapeInterval(seconds, 10_000)))).toEqual([
      3_000, 31_000, 121_000,
    ]);
  });
});

describe('computeMinStepDuration', () => {
  const getFirstStepDuration = (metrics: Plan['metrics'], intervalMs: number): number =>
    computeMinStepDuration(buildPlanWithScrapeInterval(15, intervalMs, { metrics }), 0);

  test.each([
    ['for its interval', [COUNTED_ERROR_METRIC, { ...P99_THRESHOLD_METRIC, query: WINDOW_QUERY }], 60_000, 60_000],
    ['until a counter has been scraped', [COUNTED_ERROR_METRIC], 10_000, 15_000],
    [
      'until a `query` metric has enough data for its window',
      [COUNTED_ERROR_METRIC, { ...P99_THRESHOLD_METRIC, query: WINDOW_QUERY }],
      10_000,
      31_000,
    ],
    [
      'no longer than its interval for a dry-run metric',
      [{ ...P99_THRESHOLD_METRIC, query: WINDOW_QUERY, dryRun: true }],
      10_000,
      10_000,
    ],
  ])('holds a weight %s', (_, metrics, intervalMs, expected) => {
    expect(getFirstStepDuration(metrics, intervalMs)).toBe(expected);
  });
});
