import { describe, expect, test } from 'vitest';
import type { Rollout } from '../../../../../src/base/model/rollout.ts';
import type { Sample, Series } from '../../../../../src/base/model/sample.ts';
import { toTrafficSplit } from '../../../../../src/base/model/traffic.ts';
import { describeDrainWait } from '../../../../../src/core/rollout/machine/drain.ts';
import {
  getDrainQueryDueTime,
  recordDrainCounters,
  shouldReadDrainCounters,
} from '../../../../../src/core/rollout/machine/drain-counters.ts';
import { createInitialRollout } from '../../../../../src/core/rollout/machine/start.ts';
import { buildThreeStepPlan, COUNTED_ERROR_METRIC, P99_THRESHOLD_METRIC, POD_SPLIT_CAPABILITIES } from '../plan.ts';

const TRAFFIC_REMOVED_AT = 100_000;

/** Builds a rollout with only a `query` metric, whose canary lost all traffic at `TRAFFIC_REMOVED_AT`. */
const buildDrainingRollout = (change: Parameters<typeof buildThreeStepPlan>[0] = {}): Rollout => {
  const rollout = createInitialRollout(buildThreeStepPlan({ metrics: [P99_THRESHOLD_METRIC], ...change }), 0);
  return {
    ...rollout,
    phase: 'promoting',
    stage: { ...rollout.stage, name: 'drain', since: TRAFFIC_REMOVED_AT + 1_000, verifiedAt: TRAFFIC_REMOVED_AT },
    traffic: { ...rollout.traffic, desired: toTrafficSplit(0) },
  };
};

/** Builds a counter that is scraped every second, starting five seconds before the canary lost its traffic. */
const buildCounterSeries = (id: string, ...values: readonly number[]): Series => ({
  id,
  pod: id,
  points: values.map((value, index) => [TRAFFIC_REMOVED_AT - 5_000 + index * 1_000, value]),
});

const recordDrainSeries = (rollout: Rollout, requests: readonly Series[]): Rollout => {
  const sample: Sample = { metric: 'p99', version: 'canary', kind: 'counters', requests, failures: [] };
  return recordDrainCounters(rollout, ['p99'], [sample], TRAFFIC_REMOVED_AT + 4_000);
};

const isCanaryDrained = (...series: readonly Series[]): boolean =>
  describeDrainWait(recordDrainSeries(buildDrainingRollout(), series), TRAFFIC_REMOVED_AT + 4_000) === null;

const BUSY_COUNTER_VALUES = [0, 50, 100, 150, 200, 250];

describe('drain detection for a canary with only `query` metrics', () => {
  test('confirms the drain once a steadily rising counter is flat for two scrapes', () => {
    expect(isCanaryDrained(buildCounterSeries('a', ...BUSY_COUNTER_VALUES, 260, 260, 260))).toBe(true);
  });

  test.each([
    ['after only one scrape without requests', [buildCounterSeries('a', ...BUSY_COUNTER_VALUES, 260, 260)]],
    [
      'while another pod still gets requests',
      [
        buildCounterSeries('a', ...BUSY_COUNTER_VALUES, 260, 260, 260),
        buildCounterSeries('b', ...BUSY_COUNTER_VALUES, 260, 270, 280),
      ],
    ],
    [
      'while a pod that was busy has no new samples',
      [buildCounterSeries('a', ...BUSY_COUNTER_VALUES, 260, 260, 260), buildCounterSeries('b', ...BUSY_COUNTER_VALUES)],
    ],
    [
      'from a counter that only updates every few scrapes',
      [buildCounterSeries('a', 0, 0, 100, 100, 200, 200, 200, 200, 200)],
    ],
    ['if there were so few requests that a gap may be chance', [buildCounterSeries('a', 0, 1, 2, 3, 4, 5, 5, 5, 5)]],
    ['without any series', []],
  ])('does not confirm the drain %s', (_, series) => {
    expect(isCanaryDrained(...series)).toBe(false);
  });

  test('waits the full `drain` time if the metrics provider has no data', () => {
    const rollout = recordDrainCounters(
      buildDrainingRollout(),
      ['p99'],
      [{ metric: 'p99', version: 'canary', kind: 'no-data', why: 'empty' }],
      TRAFFIC_REMOVED_AT,
    );

    expect(describeDrainWait(rollout, TRAFFIC_REMOVED_AT + 29_999)).toBe('the canary to drain');
    expect(describeDrainWait(rollout, TRAFFIC_REMOVED_AT + 30_000)).toBeNull();
  });

  test('queries the drain counters once two scrapes can exist', () => {
    expect(getDrainQueryDueTime(buildDrainingRollout())).toBe(TRAFFIC_REMOVED_AT + 2_000);
  });

  test('confirms the drain after one idle scrape if scrapes are 15s apart', () => {
    const { timings } = buildThreeStepPlan();
    const slowScrapeRollout = buildDrainingRollout({ timings: { ...timings, minWindowMs: 60_000 } });
    const buildSlowScrapeSeries = (...values: readonly number[]): Series => ({
      id: 'a',
      pod: 'a',
      points: values.map((value, index) => [TRAFFIC_REMOVED_AT - 70_000 + index * 15_000, value]),
    });

    expect(getDrainQueryDueTime(slowScrapeRollout)).toBe(TRAFFIC_REMOVED_AT + 15_000);
    expect(
      [buildSlowScrapeSeries(...BUSY_COUNTER_VALUES), buildSlowScrapeSeries(...BUSY_COUNTER_VALUES, 250)].map(
        (series) => describeDrainWait(recordDrainSeries(slowScrapeRollout, [series]), TRAFFIC_REMOVED_AT + 21_000),
      ),
    ).toEqual(['the canary to drain', null]);
  });

  test('does not read drain counters if there is a counter metric, or if traffic is split by pods', () => {
    expect(
      [{}, { metrics: [P99_THRESHOLD_METRIC, COUNTED_ERROR_METRIC] }, { capabilities: POD_SPLIT_CAPABILITIES }].map(
        (change) => shouldReadDrainCounters(buildDrainingRollout(change)),
      ),
    ).toEqual([true, false, false]);
  });
});
