import { describe, expect, test } from 'vitest';
import { deserialiseRollout, serialiseRollout } from '../../../../../src/adapters/state/saved-rollout.ts';
import type { Rollout } from '../../../../../src/base/model/rollout.ts';
import { calibrateMetric } from '../../../../../src/core/analysis/service/calibration.ts';
import {
  addReferenceCountsToDispersionEstimate,
  createDispersionState,
  estimateDispersion,
  recordFailureBurstsOfTestedVersion,
} from '../../../../../src/core/analysis/service/overdispersion.ts';
import { listSimulationCells, SHORT_RUNS_PER_CELL } from '../../../../bench/analysis/cells.ts';
import { simulateCell } from '../../../../bench/analysis/simulate.ts';
import {
  buildRolloutAtFirstWeight,
  getFirstMetricState,
  recordCounterTotals,
  recordLatencyTotals,
} from '../../rollout/metric-polls.ts';
import { COUNTED_ERROR_METRIC, DEFAULT_PLANNED_ANALYSIS } from '../../rollout/plan.ts';
import { LATENCY_HISTOGRAM_METRIC } from '../../rollout/verdict-builders.ts';

const NO_HISTORY_CALIBRATION = { ...calibrateMetric(COUNTED_ERROR_METRIC, null, 1), evidenceWeight: 1 };

/** Estimates phi after a burst of five canary failures and two minutes of scrapes of four stable pods. */
const estimatePhiFromStableFailures = (failures: (block: number, pod: number) => number): number => {
  const counts = Array.from({ length: 24 }, (_, block) =>
    [0, 1, 2, 3].map((pod) => ({ pod: `s-${pod}`, at: block * 5_000, requests: 100, failures: failures(block, pod) })),
  );
  const dispersion = recordFailureBurstsOfTestedVersion(createDispersionState(NO_HISTORY_CALIBRATION), [
    { pod: 'c', at: 0, requests: 20, failures: 5 },
  ]);
  return estimateDispersion(
    addReferenceCountsToDispersionEstimate(dispersion, counts.flat(), 1_000),
    NO_HISTORY_CALIBRATION,
  );
};

const recordFirstCanaryFailures = (failures: number): Rollout => {
  const start = buildRolloutAtFirstWeight({
    metrics: [COUNTED_ERROR_METRIC],
    analysis: { ...DEFAULT_PLANNED_ANALYSIS, calibrations: { errors: NO_HISTORY_CALIBRATION } },
  });
  return recordCounterTotals(recordCounterTotals(start, 1, { canary: [0, 0], stable: [0, 0] }), 6, {
    canary: [failures, 25],
    stable: [0, 475],
  });
};

describe('burst size estimation without history', () => {
  test("estimates phi from the size of stable's bursts", () => {
    expect(estimatePhiFromStableFailures((block, pod) => (block % 4 === pod ? 3 : 0))).toBeCloseTo(3, 0);
    expect(estimatePhiFromStableFailures((block, pod) => Number(block % 4 === pod))).toBe(1);
  });

  test('does not count an incident that hits all stable pods as a burst', () =>
    expect(estimatePhiFromStableFailures((block) => (block < 12 ? 9 : 0))).toBe(1));

  test('passes one small canary burst while stable has no failures, but rolls back a failure of half the requests', () => {
    expect(getFirstMetricState(recordFirstCanaryFailures(5)).verdict.kind).toBe('pass');
    expect(getFirstMetricState(recordFirstCanaryFailures(13)).verdict.kind).toBe('failed');
  });

  test('holds the weight after a burst that is a large share of the requests, until more requests decide', () => {
    const start = buildRolloutAtFirstWeight({
      metrics: [COUNTED_ERROR_METRIC],
      analysis: { ...DEFAULT_PLANNED_ANALYSIS, calibrations: { errors: NO_HISTORY_CALIBRATION } },
    });
    const burst = recordCounterTotals(recordCounterTotals(start, 1, { canary: [0, 0], stable: [0, 0] }), 2, {
      canary: [12, 31],
      stable: [0, 31],
    });
    const getNextVerdict = (failures: number, requests: number) =>
      getFirstMetricState(recordCounterTotals(burst, 3, { canary: [failures, requests], stable: [0, requests] }))
        .verdict.kind;

    expect(getFirstMetricState(burst).verdict).toMatchObject({
      kind: 'held',
      explanation: expect.stringContaining('bursts'),
    });
    expect([getNextVerdict(20, 62), getNextVerdict(30, 62), getNextVerdict(12, 200)]).toEqual([
      'held',
      'failed',
      'pass',
    ]);
  });

  test.each([
    [7, 31, 31],
    [9, 32, 55],
    [17, 45, 60],
  ])(
    'holds the weight for %i failures of %i in one scrape, if stable has none of %i',
    (failures, requests, stableRequests) => {
      const start = buildRolloutAtFirstWeight({
        metrics: [COUNTED_ERROR_METRIC],
        analysis: { ...DEFAULT_PLANNED_ANALYSIS, calibrations: { errors: NO_HISTORY_CALIBRATION } },
      });
      const afterFirstPoll = recordCounterTotals(start, 1, { canary: [0, 0], stable: [0, 0] });

      expect(
        getFirstMetricState(
          recordCounterTotals(afterFirstPoll, 2, { canary: [failures, requests], stable: [0, stableRequests] }),
        ).verdict.kind,
      ).toBe('held');
    },
  );

  test('rolls back a canary that fails every request while stable fails some', () => {
    const start = buildRolloutAtFirstWeight({
      metrics: [COUNTED_ERROR_METRIC],
      analysis: { ...DEFAULT_PLANNED_ANALYSIS, calibrations: { errors: NO_HISTORY_CALIBRATION } },
    });
    const afterFirstPoll = recordCounterTotals(start, 1, { canary: [0, 0], stable: [0, 0] });

    expect(
      getFirstMetricState(recordCounterTotals(afterFirstPoll, 2, { canary: [31, 31], stable: [6, 31] })).verdict.kind,
    ).toBe('failed');
  });

  test.each([
    [12, 0, 'held'],
    [20, 3, 'held'],
    [31, 6, 'held'],
    [5, 0, 'pass'],
    [9, 7, 'pass'],
  ])(
    'with %i slow requests of 31 on the canary and %i on stable in one scrape, the verdict is %s',
    (canary, stable, kind) => {
      const latency = {
        ...calibrateMetric(LATENCY_HISTOGRAM_METRIC, null, 1),
        latencyBounds: [0.1],
        evidenceWeight: 1,
      };
      const start = buildRolloutAtFirstWeight({
        metrics: [LATENCY_HISTOGRAM_METRIC],
        analysis: { ...DEFAULT_PLANNED_ANALYSIS, calibrations: { latency } },
      });
      const afterFirstPoll = recordLatencyTotals(start, 1, { canary: [0, 0], stable: [0, 0] });
      const { verdict } = getFirstMetricState(
        recordLatencyTotals(afterFirstPoll, 2, { canary: [canary, 31], stable: [stable, 31] }),
      );

      expect(verdict).toMatchObject({ kind, explanation: expect.not.stringContaining('failures') });
    },
  );

  test('counts a burst of thirty failures in full, unless stable has just had one too', () => {
    const burst = [{ pod: '', at: 0, requests: 500, failures: 30 }];
    const dispersion = recordFailureBurstsOfTestedVersion(createDispersionState(NO_HISTORY_CALIBRATION), burst);

    expect(
      [dispersion, addReferenceCountsToDispersionEstimate(dispersion, burst, 1_000)].map((state) =>
        estimateDispersion(state, NO_HISTORY_CALIBRATION),
      ),
    ).toEqual([1, 5]);
  });

  test('counts a canary burst in full once stable has had isolated failures', () => {
    const later = [1, 2, 3, 4].reduce(
      (rollout, n) =>
        [0, 1].reduce(
          (current, half) =>
            recordCounterTotals(current, 60 * n + 10 + 5 * half, {
              canary: [5, 25 + 2 * n + half],
              stable: [n, 475 * (2 * n + half)],
            }),
          rollout,
        ),
      recordFirstCanaryFailures(5),
    );

    expect(getFirstMetricState(later).verdict.kind).toBe('failed');
  });

  test('saves the estimated burst size with the evidence', () => {
    const saved = deserialiseRollout(serialiseRollout(recordFirstCanaryFailures(5), { id: 'run', runUrl: null }), {
      namespace: 'shop',
      deployment: 'checkout',
      routeKinds: [],
    });

    expect(saved).toMatchObject({
      rollout: {
        analysis: {
          metrics: [{ streams: [{ overdispersion: { dispersion: 5, testedFailures: 5, testedBursts: 1 } }] }],
        },
      },
    });
  });

  test('rarely rolls back good releases whose failures come in bursts of five (seed "clumps")', () => {
    const cells = listSimulationCells(SHORT_RUNS_PER_CELL).filter(
      ({ noise, fault }) => noise === 'no past, clumps of 5' && fault.times === 1,
    );
    const rollbackCounts = cells.map((cell) => simulateCell(cell, 30, 'clumps').ours?.rolledBack ?? 30);

    expect(rollbackCounts).toHaveLength(6);
    expect(rollbackCounts.reduce((sum, count) => sum + count)).toBeLessThanOrEqual(3);
  });
});
