import { describe, expect, test } from 'vitest';
import type { MetricState } from '../../../../../src/base/model/metric.ts';
import type { PlannedQuery } from '../../../../../src/base/model/planned-metric.ts';
import type { Rollout } from '../../../../../src/base/model/rollout.ts';
import type { Series } from '../../../../../src/base/model/sample.ts';
import type { VersionRole } from '../../../../../src/base/util/units.ts';
import {
  getMeasurementDueTime,
  getScrapeQueryTime,
  recordScrapeTimes,
} from '../../../../../src/core/rollout/machine/scrapes.ts';
import {
  buildRolloutAtFirstWeight,
  EMPTY_OBSERVATION,
  getFirstMetricState,
  ROLLOUT_START,
  withCurrentStep,
} from '../metric-polls.ts';
import { buildThreeStepPlan, P99_THRESHOLD_METRIC } from '../plan.ts';

const INSTANT_METRIC: PlannedQuery = { ...P99_THRESHOLD_METRIC, query: 'max(queue_length{pod=~"{{pods}}"})' };
const WINDOW_METRIC: PlannedQuery = {
  ...P99_THRESHOLD_METRIC,
  query: 'sum(rate(slow_total{pod=~"{{pods}}"}[{{window}}]))',
};
const FIXED_RANGE_METRIC: PlannedQuery = {
  ...P99_THRESHOLD_METRIC,
  query: 'sum(rate(slow_total{pod=~"{{pods}}"}[5m]))',
};
const NEVER = Number.POSITIVE_INFINITY;

/** Builds a rollout that has held its first weight since the start. The metrics provider scrapes every 15s. */
const buildRolloutWithMetric = (spec: PlannedQuery, intervalMs = 10_000): Rollout => {
  const plan = buildThreeStepPlan({ metrics: [spec] });
  const steps = plan.steps.map((step) => ({ ...step, intervalMs, canaryReplicas: 1 }));
  const timings = { ...plan.timings, minWindowMs: 60_000, counterIntervalMs: 15_000 };
  return { ...buildRolloutAtFirstWeight({ metrics: [spec], steps, timings }), observation: EMPTY_OBSERVATION };
};

/** The scrape times of each pod, in seconds since the rollout's start, oldest first. */
type ScrapeTimesByPod = Readonly<Record<string, readonly number[]>>;

const buildScrapeSeries = (scrapeTimes: ScrapeTimesByPod): readonly Series[] =>
  Object.entries(scrapeTimes).map(([pod, seconds]) => ({
    id: pod,
    pod: pod === '' ? null : pod,
    points: seconds.map((second) => [ROLLOUT_START + second * 1_000, 7] as const),
  }));

const recordScrapes = (
  rollout: Rollout,
  second: number,
  scrapesByVersion: Partial<Readonly<Record<VersionRole, ScrapeTimesByPod>>>,
): MetricState => {
  const samples = (['canary', 'stable'] as const).map(
    (version) =>
      ({
        metric: 'p99',
        version,
        kind: 'counters',
        requests: buildScrapeSeries(scrapesByVersion[version] ?? {}),
        failures: [],
      }) as const,
  );
  return getFirstMetricState(recordScrapeTimes(rollout, ['p99'], samples, ROLLOUT_START + second * 1_000));
};

const toSecondsSinceStart = (at: number): number => (at - ROLLOUT_START) / 1_000;
const getQueryDueSeconds = (
  rollout: Rollout,
  spec: PlannedQuery,
  metric: MetricState,
): readonly [value: number, points: number] => [
  toSecondsSinceStart(getMeasurementDueTime(rollout, spec, metric, ROLLOUT_START)),
  toSecondsSinceStart(getScrapeQueryTime(rollout, spec, metric, ROLLOUT_START)),
];

describe('the time of the first query at a new weight', () => {
  const plain = buildRolloutWithMetric(INSTANT_METRIC);

  test('checks scrape times when the next scrape is due, and queries once every pod has been scraped', () => {
    expect(getQueryDueSeconds(plain, INSTANT_METRIC, getFirstMetricState(plain))).toEqual([16, 0]);
    expect(getQueryDueSeconds(plain, INSTANT_METRIC, recordScrapes(plain, 0, { canary: { a: [-19, -4] } }))).toEqual([
      16, 11.3,
    ]);
    expect(getQueryDueSeconds(plain, INSTANT_METRIC, recordScrapes(plain, 11.3, { canary: { a: [-4, 11] } }))).toEqual([
      1,
      NEVER,
    ]);
  });

  test('does not count a scrape within the first second of the weight', () => {
    expect(getQueryDueSeconds(plain, INSTANT_METRIC, recordScrapes(plain, 1, { canary: { a: [-14.5, 0.5] } }))).toEqual(
      [16, 15.8],
    );
  });

  test('waits for a scrape of every canary pod, and checks again if one is late', () => {
    const rollout = {
      ...plain,
      plan: { ...plain.plan, steps: plain.plan.steps.map((step) => ({ ...step, canaryReplicas: 2 })) },
    };

    expect(getQueryDueSeconds(rollout, INSTANT_METRIC, recordScrapes(rollout, 3, { canary: { a: [2] } }))).toEqual([
      16, 6,
    ]);
    expect(
      getQueryDueSeconds(rollout, INSTANT_METRIC, recordScrapes(rollout, 9, { canary: { a: [2], b: [-8] } })),
    ).toEqual([16, 10]);
    expect(
      getQueryDueSeconds(rollout, INSTANT_METRIC, recordScrapes(rollout, 9, { canary: { a: [2], b: [7] } })),
    ).toEqual([1, NEVER]);
  });

  test('waits a fixed time if the series name no pods, or the query has a fixed range', () => {
    const ranged = buildRolloutWithMetric(FIXED_RANGE_METRIC);

    expect(getQueryDueSeconds(plain, INSTANT_METRIC, recordScrapes(plain, 12, { canary: { '': [11] } }))[0]).toBe(16);
    expect(getQueryDueSeconds(ranged, FIXED_RANGE_METRIC, getFirstMetricState(ranged))).toEqual([60, NEVER]);
  });

  test('does not check scrape times if the interval is longer than the wait anyway', () => {
    const rollout = buildRolloutWithMetric(INSTANT_METRIC, 30_000);

    expect(getQueryDueSeconds(rollout, INSTANT_METRIC, getFirstMetricState(rollout))).toEqual([16, NEVER]);
  });

  test('stops waiting for scrapes after the first measurement', () => {
    expect(getQueryDueSeconds(plain, INSTANT_METRIC, { ...getFirstMetricState(plain), measurementsInStep: 1 })).toEqual(
      [0, NEVER],
    );
  });
});

describe('the time of the first query with `{{window}}`', () => {
  const first = buildRolloutWithMetric(WINDOW_METRIC);

  test('waits for two scrapes of both versions at the first weight', () => {
    const canary = { a: [3, 18] };

    expect(
      getQueryDueSeconds(first, WINDOW_METRIC, recordScrapes(first, 19, { canary, stable: { b: [-6, 9] } })),
    ).toEqual([31, 24.3]);
    expect(
      getQueryDueSeconds(first, WINDOW_METRIC, recordScrapes(first, 25, { canary, stable: { b: [9, 24] } })),
    ).toEqual([10, NEVER]);
  });

  test('waits for one canary scrape, and at least the interval, in a middle step', () => {
    const second = withCurrentStep(first, 1);

    expect(getQueryDueSeconds(second, WINDOW_METRIC, recordScrapes(second, 4, { canary: { a: [-12, 3] } }))).toEqual([
      10,
      NEVER,
    ]);
  });
});
