import { describe, expect, test } from 'vitest';
import {
  computeFirstQueryDelay,
  computeMinStepDuration,
  getMinRateWindowMs,
} from '../../../src/analysis/query-windows.ts';
import type { Plan } from '../../../src/model/plan.ts';
import { classifyQueryLookback } from '../../../src/promql/ranges.ts';
import { aPlan, ERRORS, LATENCY, PODS } from '../rollout/plan.ts';

const WINDOWED = 'sum(rate(slow_total{pod=~"{{pods}}"}[{{window}}]))';
const PLAIN = 'max(queue_length{pod=~"{{pods}}"})';

const scrapedEvery = (seconds: number, intervalMs: number, change: Partial<Plan> = {}): Plan => {
  const plan = aPlan(change);
  const timings = { ...plan.timings, minWindowMs: 4_000 * seconds, counterMs: 1_000 * seconds };
  return { ...plan, timings, steps: plan.steps.map((step) => ({ ...step, intervalMs })) };
};

describe('what a query reads', () => {
  test.each([
    ['the newest points', PLAIN, 'nothing'],
    ['the window', WINDOWED, 'window'],
    ['the window in steps', 'max_over_time(up[{{ window }}:5s])', 'window'],
    ['a range of its own', 'rate(slow_total[5m])', 'range'],
    ['a range beside the window', 'rate(a[{{window}}]) / rate(b[5m])', 'range'],
    ['points of another time', 'up offset 5m', 'range'],
    ['brackets in a text', "up{path=\"[a-z]\", name=~'x[0-9]\\'[', zone=`[`}", 'nothing'],
    ['brackets in a comment', 'up # as in rate(up[5m])', 'nothing'],
  ])('is %s', (_, query, reach) => {
    expect(classifyQueryLookback(query)).toBe(reach);
  });
});

describe('the first question about a weight', () => {
  const everyStep = (plan: Plan, query: string): readonly number[] =>
    plan.steps.map((_, index) => computeFirstQueryDelay(plan, index, query));

  test('comes after one scrape where only the newest points are read', () => {
    expect(everyStep(scrapedEvery(15, 60_000), PLAIN)).toEqual([16_000, 16_000, 16_000]);
  });

  test('comes after two scrapes where a rate needs two points, in between after one of this weight', () => {
    expect(everyStep(scrapedEvery(15, 10_000), WINDOWED)).toEqual([31_000, 16_000, 31_000]);
  });

  test('comes after two scrapes of every step where its weight is new pods', () => {
    expect(everyStep(scrapedEvery(15, 10_000, { abilities: PODS }), WINDOWED)).toEqual([31_000, 31_000, 31_000]);
  });

  test('lets a window fill while the interval lasts anyway, up to four scrapes', () => {
    expect(everyStep(scrapedEvery(15, 40_000), WINDOWED)).toEqual([40_000, 40_000, 40_000]);
    expect(everyStep(scrapedEvery(15, 300_000), WINDOWED)).toEqual([60_000, 60_000, 60_000]);
  });

  test('comes after four scrapes where the query has a range of its own', () => {
    expect(everyStep(scrapedEvery(15, 10_000), 'rate(slow_total[1m])')).toEqual([60_000, 60_000, 60_000]);
  });

  test('waits for two scrapes of the updated stable, which had no users before', () => {
    expect(computeFirstQueryDelay(scrapedEvery(15, 60_000), 'return', WINDOWED)).toBe(31_000);
  });

  test('never asks for a window in which a pod may have been scraped only once', () => {
    expect([1, 15, 60].map((seconds) => getMinRateWindowMs(scrapedEvery(seconds, 10_000)))).toEqual([
      3_000, 31_000, 121_000,
    ]);
  });
});

describe('a weight is held at least', () => {
  const held = (metrics: Plan['metrics'], intervalMs: number): number =>
    computeMinStepDuration(scrapedEvery(15, intervalMs, { metrics }), 0);

  test.each([
    ['for its interval', [ERRORS, { ...LATENCY, query: WINDOWED }], 60_000, 60_000],
    ['until a counted metric was scraped', [ERRORS], 10_000, 15_000],
    ['until a measured one can be asked', [ERRORS, { ...LATENCY, query: WINDOWED }], 10_000, 31_000],
    ['no longer for one that never decides', [{ ...LATENCY, query: WINDOWED, dryRun: true }], 10_000, 10_000],
  ])('%s', (_, metrics, intervalMs, expected) => {
    expect(held(metrics, intervalMs)).toBe(expected);
  });
});
