import { describe, expect, test } from 'vitest';
import type { Detection, RegressionFactor } from '../../../../../src/base/model/forecast.ts';
import type { ForecastSchedule, TrafficProfile } from '../../../../../src/core/analysis/forecast/power.ts';
import {
  estimateCostOfFullyBrokenCanary,
  estimateDetectionTimes,
} from '../../../../../src/core/analysis/forecast/power.ts';
import {
  computeEvidenceScore,
  NO_EVIDENCE,
  updateEvidence,
} from '../../../../../src/core/analysis/statistics/evidence.ts';
import { buildEvidenceSettings } from '../../../../../src/core/analysis/windows/evidence-settings.ts';
import { createMulberry32Random } from '../../rollout/random.ts';
import {
  buildTestCalibration,
  CALIBRATED_ANALYSIS,
  COUNTED_ERROR_METRIC,
  drawPoissonCount,
} from '../../rollout/stable-history.ts';

const SCHEDULE: ForecastSchedule = {
  steps: [0.05, 0.1, 0.2, 0.5, 0.8].map((share) => ({ share, ms: 60_000 })),
  analysis: CALIBRATED_ANALYSIS,
  pollIntervalMs: 5_000,
  scrapeMs: 0,
};

const buildTrafficProfile = (requestsPerSecond: number, failureRatio: number, dispersion = 1): TrafficProfile => ({
  spec: COUNTED_ERROR_METRIC,
  calibration: buildTestCalibration({ dispersion }),
  requestsPerSecond,
  failureRatios: [{ latencyBound: null, failureRatio }],
});

const getDetection = (detections: readonly Detection[], worse: RegressionFactor): Detection => {
  const detection = detections.find((candidate) => candidate.regressionFactor === worse);
  if (detection === undefined) throw new Error(`${worse} is not among the regressions`);
  return detection;
};

const SIMULATION_RUNS = 240;

interface SimulatedDetection {
  /** The median time until detection, in ms. Null if at least half of the releases were not detected. */
  readonly median: number | null;
  /** The share of releases in which the regression was detected. */
  readonly seen: number;
}

/**
 * Simulates releases with the real evidence score, polled every 5s. A regression is detected at a score of 30 with at
 * least three failures.
 */
const simulateDetection = (
  { spec, calibration, requestsPerSecond, failureRatios }: TrafficProfile,
  worse: RegressionFactor,
  firstBadStep: number,
  lastStep: number,
): SimulatedDetection => {
  const [rate] = failureRatios;
  const healthyRatio = rate?.failureRatio ?? 0;
  const random = createMulberry32Random(7);
  const settings = buildEvidenceSettings(spec, calibration, SCHEDULE.steps.length, rate?.latencyBound ?? null);
  const { dispersion } = calibration;
  const drawFailures = (requests: number, ratio: number): number =>
    Math.min(requests, dispersion * drawPoissonCount(random, (requests * ratio) / dispersion));
  const badRatio = worse === 'all' ? 1 : Math.min(1, healthyRatio * worse);
  const simulateOneRelease = (): number => {
    let evidence = NO_EVIDENCE;
    let ms = 0;
    for (const [step, { share, ms: length }] of SCHEDULE.steps.slice(0, lastStep + 1).entries())
      for (let at = 0; at < length; at += SCHEDULE.pollIntervalMs) {
        const ratio = step < firstBadStep ? healthyRatio : badRatio;
        const drawCounts = (part: number, failing: number) => {
          const requests = drawPoissonCount(random, requestsPerSecond * 5 * part);
          return { requests, failures: failing === 1 ? requests : drawFailures(requests, failing) };
        };
        const tick = {
          step,
          subject: drawCounts(share, ratio),
          reference: drawCounts(1 - share, healthyRatio),
          referenceUpperLimit: null,
        };
        evidence = updateEvidence(evidence, tick, settings);
        if (step < firstBadStep) continue;
        ms += SCHEDULE.pollIntervalMs;
        if (computeEvidenceScore(evidence, settings) >= 30 && evidence.subject.failures >= 3) return ms;
      }
    return Number.POSITIVE_INFINITY;
  };
  const times = Array.from({ length: SIMULATION_RUNS }, simulateOneRelease).sort((a, b) => a - b);
  const median = times[SIMULATION_RUNS / 2] ?? Number.POSITIVE_INFINITY;
  return {
    median: Number.isFinite(median) ? median : null,
    seen: times.filter(Number.isFinite).length / SIMULATION_RUNS,
  };
};

/** Each row has the requests per second, the error rate, the burst size and the regression factor. */
const DETECTABLE_REGRESSIONS: readonly (readonly [number, number, number, RegressionFactor])[] = [
  [100, 0.01, 1, 2],
  [100, 0.01, 1, 3],
  [100, 0.01, 1, 5],
  [100, 0.01, 1, 10],
  [100, 0.01, 3, 3],
  [100, 0.01, 3, 10],
  [100, 0.001, 1, 5],
  [100, 0.001, 1, 10],
  [1000, 0.01, 1, 1.5],
  [1000, 0.01, 1, 2],
  [1000, 0.001, 1, 2],
  [1000, 0.001, 1, 5],
  [1000, 0.001, 4, 5],
  [10, 0.01, 1, 10],
  [10, 0.01, 1, 'all'],
  [3, 0.01, 1, 'all'],
  [100, 0.01, 1, 'all'],
];

describe('estimateDetectionTimes', () => {
  for (const [rate, ratio, dispersion, worse] of DETECTABLE_REGRESSIONS)
    test(`at ${rate}/s, ${100 * ratio}% errors and bursts of ${dispersion}, estimates the time to detect ${worse}x within 25% of the simulated median`, () => {
      const { medianMs, isReliable } = getDetection(
        estimateDetectionTimes(buildTrafficProfile(rate, ratio, dispersion), SCHEDULE, 0, 4),
        worse,
      );
      const { median, seen: detectedShare } = simulateDetection(
        buildTrafficProfile(rate, ratio, dispersion),
        worse,
        0,
        4,
      );
      if (medianMs === null || median === null) throw new Error('not seen');

      expect(Math.abs(medianMs - median)).toBeLessThanOrEqual(Math.max(0.25 * median, SCHEDULE.pollIntervalMs));
      expect(isReliable).toBe(true);
      expect(detectedShare).toBeGreaterThanOrEqual(0.9);
    });

  for (const [rate, ratio, dispersionFactor, worse] of [
    [100, 0.001, 1, 2],
    [100, 0.01, 1, 1.3],
    [10, 0.001, 1, 5],
    [100, 0.01, 10, 2],
  ] as const)
    test(`at ${rate}/s, ${100 * ratio}% errors and bursts of ${dispersionFactor}, reports ${worse}x as undetectable, and the simulation often misses it`, () => {
      const { medianMs, isReliable } = getDetection(
        estimateDetectionTimes(buildTrafficProfile(rate, ratio, dispersionFactor), SCHEDULE, 0, 4),
        worse,
      );

      expect(isReliable).toBe(false);
      expect(medianMs).toBeNull();
      expect(simulateDetection(buildTrafficProfile(rate, ratio, dispersionFactor), worse, 0, 4).seen).toBeLessThan(0.6);
    });

  test('measures the detection time from the step in which the fault begins', () => {
    for (const [step, worse] of [
      [1, 10],
      [3, 3],
      [4, 3],
    ] as const) {
      const { medianMs } = getDetection(
        estimateDetectionTimes(buildTrafficProfile(100, 0.01), SCHEDULE, step, step),
        worse,
      );
      const { median } = simulateDetection(buildTrafficProfile(100, 0.01), worse, step, step);
      if (medianMs === null || median === null) throw new Error(`step ${step}: not seen`);

      expect(medianMs).toBeLessThanOrEqual(60_000);
      expect(Math.abs(medianMs - median)).toBeLessThanOrEqual(Math.max(0.25 * median, SCHEDULE.pollIntervalMs));
    }
  });

  test('does not mark a detection as reliable if half of the releases reach it, but fewer than 95%', () => {
    const detections = estimateDetectionTimes(buildTrafficProfile(100, 0.01), SCHEDULE, 0, 0);

    expect(
      detections.map(({ regressionFactor, medianMs, isReliable }) => `${regressionFactor}: ${medianMs} ${isReliable}`),
    ).toEqual([
      '1.3: null false',
      '1.5: null false',
      '2: null false',
      '3: null false',
      '5: 30000 false',
      '10: 10000 true',
      'all: 5000 true',
    ]);
    expect(simulateDetection(buildTrafficProfile(100, 0.01), 5, 0, 0).seen).toBeLessThan(0.95);
  });

  test('never estimates a later detection for more traffic, a larger regression or smaller bursts', () => {
    const getDetectionMs = (detection: Detection): number => detection.medianMs ?? Number.POSITIVE_INFINITY;
    const random = createMulberry32Random(11);
    for (let turn = 0; turn < 60; turn += 1) {
      const [rate, ratio, phi] = [10 ** (3 * random()), 10 ** (-3 + 2 * random()), 1 + 4 * random()];
      const detections = estimateDetectionTimes(buildTrafficProfile(rate, ratio, phi), SCHEDULE, 0, 4);
      for (const [index, detection] of detections.entries())
        expect(getDetectionMs(detection)).toBeLessThanOrEqual(
          getDetectionMs(detections[index - 1] ?? { ...detection, medianMs: null }),
        );
      for (const better of [buildTrafficProfile(2 * rate, ratio, phi), buildTrafficProfile(rate, ratio, 1)])
        for (const detection of estimateDetectionTimes(better, SCHEDULE, 0, 4)) {
          const before = detections.find(({ regressionFactor }) => regressionFactor === detection.regressionFactor);
          expect(getDetectionMs(detection)).toBeLessThanOrEqual(
            before === undefined ? Number.POSITIVE_INFINITY : getDetectionMs(before),
          );
        }
    }
  });

  test('estimates only a total failure if stable never fails', () => {
    const detections = estimateDetectionTimes(buildTrafficProfile(100, 0), SCHEDULE, 0, 4);

    expect(detections).toEqual([{ regressionFactor: 'all', medianMs: 5_000, isReliable: true }]);
  });

  test('omits regressions that would exceed an error rate of 100%', () => {
    expect(
      estimateDetectionTimes(buildTrafficProfile(100, 0.4), SCHEDULE, 0, 4).map(
        ({ regressionFactor }) => regressionFactor,
      ),
    ).toEqual([1.3, 1.5, 2, 'all']);
  });

  test('delays detection with a 15s scrape interval, and still detects a regression at weight 100', () => {
    const withSlowScrapes = estimateDetectionTimes(
      buildTrafficProfile(100, 0.01),
      { ...SCHEDULE, pollIntervalMs: 15_000, scrapeMs: 15_000 },
      0,
      4,
    );
    const fullWeightSchedule = { ...SCHEDULE, steps: [...SCHEDULE.steps.slice(0, 4), { share: 1, ms: 60_000 }] };

    expect(getDetection(withSlowScrapes, 'all').medianMs).toBe(15_000);
    expect(
      getDetection(estimateDetectionTimes(buildTrafficProfile(100, 0.01), fullWeightSchedule, 4, 4), 5).medianMs,
    ).not.toBeNull();
  });
});

describe('estimateCostOfFullyBrokenCanary', () => {
  test('counts the canary’s requests until the first poll that can detect a total failure', () => {
    expect(estimateCostOfFullyBrokenCanary(buildTrafficProfile(100, 0.01), SCHEDULE)).toEqual({
      detectionMs: 5_000,
      requests: 25,
      maxRequests: 25,
    });
    expect(
      estimateCostOfFullyBrokenCanary(buildTrafficProfile(1000, 0.01), {
        ...SCHEDULE,
        scrapeMs: 15_000,
        pollIntervalMs: 15_000,
      }),
    ).toEqual({
      detectionMs: 15_000,
      requests: 750,
      maxRequests: 1_500,
    });
  });

  test('continues the cost estimate into the next step if the first has too few requests', () => {
    const cost = estimateCostOfFullyBrokenCanary(buildTrafficProfile(0.6, 0.01), SCHEDULE);

    // The canary gets 1.8 requests in the first minute, and its third request 20s later.
    expect(cost?.detectionMs).toBeGreaterThan(60_000);
    expect(cost?.requests).toBeGreaterThanOrEqual(3);
    expect(cost?.requests).toBeLessThan(5);
  });

  test('gives no cost estimate if the whole plan has too few requests', () => {
    expect(estimateCostOfFullyBrokenCanary(buildTrafficProfile(0.01, 0.01), SCHEDULE)).toBeNull();
  });
});
