import { describe, expect, test } from 'vitest';
import type { Backtest } from '../../../../../src/base/model/forecast.ts';
import type { Calibration } from '../../../../../src/base/model/plan.ts';
import type { PlannedErrors } from '../../../../../src/base/model/planned-metric.ts';
import type { BacktestPlan, MetricHistory } from '../../../../../src/core/analysis/forecast/backtest.ts';
import { runBacktest } from '../../../../../src/core/analysis/forecast/backtest.ts';
import { calibrateMetric } from '../../../../../src/core/analysis/service/calibration.ts';
import {
  buildTestCalibration,
  CALIBRATED_ANALYSIS,
  COUNTED_ERROR_METRIC,
  generatePodIntervals,
  HISTORY_END,
  intervalsToCounterSample,
  type StableTrafficOptions,
} from '../../rollout/stable-history.ts';

const BACKTEST_PLAN: BacktestPlan = {
  steps: [60_000, 60_000, 60_000, 60_000, 60_000].map((ms) => ({ ms })),
  pollIntervalMs: 5_000,
  analysis: CALIBRATED_ANALYSIS,
};

const THREE_HOURS_IN_SECONDS = 3 * 3_600;
const STEADY_TRAFFIC: StableTrafficOptions = {
  pods: 6,
  requestsPerSecond: 100,
  failureRatio: 0.01,
  seconds: THREE_HOURS_IN_SECONDS,
  seed: 1,
};

const buildMetricHistory = (
  traffic: StableTrafficOptions,
  calibration: Partial<Calibration> = {},
  spec: Partial<Pick<PlannedErrors, 'name' | 'ceiling' | 'floor' | 'dryRun'>> = {},
): MetricHistory => ({
  spec: { ...COUNTED_ERROR_METRIC, ...spec },
  calibration: buildTestCalibration(calibration),
  streams: [{ latencyBound: null, intervals: generatePodIntervals(traffic) }],
});

type ReplayedBacktest = Extract<Backtest, { kind: 'replayed' }>;

const runBacktestOrThrow = (
  histories: readonly MetricHistory[],
  changes: Partial<BacktestPlan> = {},
): ReplayedBacktest => {
  const backtest = runBacktest(histories, { ...BACKTEST_PLAN, ...changes });
  if (backtest.kind !== 'replayed') throw new Error(`could not be replayed: ${backtest.why}`);
  return backtest;
};

describe('runBacktest', () => {
  test('replays each stable pod in each window of the plan’s length', () => {
    expect(runBacktestOrThrow([buildMetricHistory(STEADY_TRAFFIC)])).toMatchObject({
      testedPodCount: 6,
      windowMs: 300_000,
      runCount: 6 * 35,
    });
  });

  test('finds almost no false positives if failures are independent', () => {
    const rolledBack = [1, 2, 3, 4].map(
      (seed) => runBacktestOrThrow([buildMetricHistory({ ...STEADY_TRAFFIC, seed })]).rollbackCount,
    );

    // The four seeds give 840 A/A runs, and the simulated false positive rate is below 1 in 100.
    expect(rolledBack.reduce((sum, count) => sum + count)).toBeLessThanOrEqual(8);
  });

  test('finds many false positives for bursts that phi does not account for, and few if it does', () => {
    const burstyTraffic = { ...STEADY_TRAFFIC, clump: 5 };
    const uncorrected = runBacktestOrThrow([buildMetricHistory(burstyTraffic)]);
    const corrected = runBacktestOrThrow([buildMetricHistory(burstyTraffic, { dispersion: 5 })]);

    expect(uncorrected.rollbackCount / uncorrected.runCount).toBeGreaterThan(0.1);
    expect(uncorrected.failedRunsByMetric).toEqual({ errors: uncorrected.rollbackCount });
    expect(corrected.rollbackCount / corrected.runCount).toBeLessThanOrEqual(1 / 30);
    expect(corrected.remedies).toEqual([]);
  });

  test('finds few false positives with the phi and tolerance calibrated from the last 15 minutes', () => {
    for (const burstSize of [1, 3, 5]) {
      const intervals = generatePodIntervals({ ...STEADY_TRAFFIC, clump: burstSize, seed: 10 + burstSize });
      const recent = intervalsToCounterSample(intervals.filter(({ from }) => from >= HISTORY_END - 15 * 60_000));
      const calibration = { ...calibrateMetric(COUNTED_ERROR_METRIC, recent, 1), evidenceWeight: 1 };
      const backtest = runBacktestOrThrow([
        { spec: COUNTED_ERROR_METRIC, calibration, streams: [{ latencyBound: null, intervals }] },
      ]);

      expect(backtest.rollbackCount / backtest.runCount).toBeLessThanOrEqual(1 / 30);
    }
  });

  test('suggests a `floor` that reduces false positives enough on the same history', () => {
    const burstyTraffic = { ...STEADY_TRAFFIC, clump: 5 };
    const { remedies, runCount } = runBacktestOrThrow([buildMetricHistory(burstyTraffic)]);

    const floor = remedies.find((remedy) => remedy.kind === 'floor');
    if (floor?.kind !== 'floor') throw new Error('remedies are missing');

    expect(remedies.every(({ rolledBack }) => rolledBack <= runCount / 30)).toBe(true);
    expect(runBacktestOrThrow([buildMetricHistory(burstyTraffic, {}, { floor: floor.floor })]).rollbackCount).toBe(
      floor.rolledBack,
    );
  });

  test('rolls back a pod that is worse than the others, and names the metric that failed', () => {
    const [unevenMetric, healthyMetric] = [
      buildMetricHistory(STEADY_TRAFFIC, { evidenceWeight: 0.5 }),
      buildMetricHistory({ ...STEADY_TRAFFIC, seed: 2 }, { evidenceWeight: 0.5 }, { name: 'other' }),
    ];
    const intervals = (unevenMetric.streams[0]?.intervals ?? []).map((tick) =>
      tick.pod.endsWith('-3') ? { ...tick, failures: Math.min(tick.requests, 5 * tick.failures) } : tick,
    );
    const backtest = runBacktestOrThrow([
      { ...unevenMetric, streams: [{ latencyBound: null, intervals }] },
      healthyMetric,
    ]);

    expect(backtest.rollbackCount).toBeGreaterThanOrEqual(30);
    expect(backtest.failedRunsByMetric['errors']).toBeGreaterThanOrEqual(30);
    expect(backtest.failedRunsByMetric['other'] ?? 0).toBeLessThanOrEqual(2);
  });

  test('counts a dry-run metric’s failures without rolling anything back', () => {
    const backtest = runBacktestOrThrow([buildMetricHistory({ ...STEADY_TRAFFIC, clump: 5 }, {}, { dryRun: true })]);

    expect(backtest).toMatchObject({ rollbackCount: 0, heldCount: 0, remedies: [] });
    expect(backtest.failedRunsByMetric['errors']).toBeGreaterThan(10);
  });

  test('finds few false positives during an incident that hits all pods equally', () => {
    const isDuringIncident = (at: number): boolean => at > HISTORY_END - 3_600_000 && at < HISTORY_END - 3_300_000;
    const steadyMetric = buildMetricHistory(STEADY_TRAFFIC);
    const intervals = (steadyMetric.streams[0]?.intervals ?? []).map((tick) =>
      isDuringIncident(tick.to)
        ? { ...tick, failures: Math.min(tick.requests, 8 * tick.failures + (tick.requests > 3 ? 1 : 0)) }
        : tick,
    );
    const backtest = runBacktestOrThrow([
      {
        ...steadyMetric,
        calibration: buildTestCalibration({ dispersion: 8 }),
        streams: [{ latencyBound: null, intervals }],
      },
    ]);

    expect(backtest.rollbackCount / backtest.runCount).toBeLessThanOrEqual(1 / 30);
  });

  test('holds some A/A runs at the end of a step, but fewer than it rolls back', () => {
    const { heldCount, rollbackCount } = runBacktestOrThrow([buildMetricHistory({ ...STEADY_TRAFFIC, clump: 2 })]);

    expect(heldCount).toBeGreaterThan(0);
    expect(heldCount).toBeLessThan(rollbackCount);
  });

  test('still detects bursts in pods that are scraped every 15s at different offsets', () => {
    const backtest = runBacktestOrThrow([buildMetricHistory({ ...STEADY_TRAFFIC, clump: 5, scrapeMs: 15_000 })]);

    expect(backtest.rollbackCount / backtest.runCount).toBeGreaterThan(0.1);
  });

  test('reports that a backtest is impossible with one pod', () => {
    expect(runBacktest([buildMetricHistory({ ...STEADY_TRAFFIC, pods: 1 })], BACKTEST_PLAN)).toEqual({
      kind: 'impossible',
      why: 'pods',
    });
  });

  test('reports that a backtest is impossible without traffic or history', () => {
    const idle = buildMetricHistory({ ...STEADY_TRAFFIC, requestsPerSecond: 0 });
    const emptyHistory: MetricHistory = { ...idle, streams: [{ latencyBound: null, intervals: [] }] };

    expect(runBacktest([idle], BACKTEST_PLAN)).toEqual({ kind: 'impossible', why: 'short' });
    expect(runBacktest([emptyHistory], BACKTEST_PLAN)).toEqual({ kind: 'impossible', why: 'short' });
    expect(runBacktest([], BACKTEST_PLAN)).toEqual({ kind: 'impossible', why: 'short' });
  });

  test('replays only the first part of a plan that is longer than the history', () => {
    const steps = [3_600_000, 3_600_000, 3_600_000, 3_600_000].map((ms) => ({ ms }));
    const backtest = runBacktestOrThrow([buildMetricHistory(STEADY_TRAFFIC)], { steps });

    expect(backtest.runCount).toBe(6);
    expect(backtest.windowMs).toBeGreaterThan(2.9 * 3_600_000);
  });

  test('leaves a pod out of the windows that it does not fully cover', () => {
    const traffic = buildMetricHistory(STEADY_TRAFFIC);
    const ticksWithLatePod = (traffic.streams[0]?.intervals ?? []).filter(
      ({ pod, from }) => !pod.endsWith('-0') || from > HISTORY_END - 1_800_000,
    );

    expect(
      runBacktestOrThrow([{ ...traffic, streams: [{ latencyBound: null, intervals: ticksWithLatePod }] }]).runCount,
    ).toBe(5 * 35 + 6);
  });

  test('replays only 75 of 150 pods, to limit the computation', () => {
    const backtest = runBacktestOrThrow([buildMetricHistory({ ...STEADY_TRAFFIC, pods: 150, requestsPerSecond: 300 })]);

    expect(backtest.testedPodCount).toBe(75);
    expect(backtest.runCount).toBe(75 * 35);
  });
});
