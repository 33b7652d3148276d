import { describe, expect, test } from 'vitest';
import type { Forecast, MetricPowerAnalysis } from '../../../../../src/base/model/forecast.ts';
import type { Calibration, Plan } from '../../../../../src/base/model/plan.ts';
import type { PlannedLatency, PlannedMetric } from '../../../../../src/base/model/planned-metric.ts';
import type { Sample } from '../../../../../src/base/model/sample.ts';
import { buildPlanForecast } from '../../../../../src/core/analysis/forecast/forecast.ts';
import { OWN_HISTOGRAM_ROLE } from '../../../../fakes/metric-roles.ts';
import { buildThreeStepPlan, P99_THRESHOLD_METRIC } from '../../rollout/plan.ts';
import {
  buildTestCalibration,
  CALIBRATED_ANALYSIS,
  COUNTED_ERROR_METRIC,
  generatePodIntervals,
  intervalsToCounterSample,
  intervalsToHistogramSample,
  type StableTrafficOptions,
} from '../../rollout/stable-history.ts';

const LATENCY_METRIC: PlannedLatency = {
  ...COUNTED_ERROR_METRIC,
  ...OWN_HISTOGRAM_ROLE,
  kind: 'latency',
  name: 'slow',
  histogram: 'h',
  bound: 0.5,
  unit: 's',
};
const THREE_HOURS_MS = 3 * 3_600_000;

const STEADY_TRAFFIC: StableTrafficOptions = {
  pods: 4,
  requestsPerSecond: 100,
  failureRatio: 0.01,
  seconds: 3_600,
  seed: 3,
};

const buildCalibratedPlan = (
  metrics: readonly PlannedMetric[],
  changes: Partial<Plan> = {},
  calibration: Partial<Calibration> = {},
): Plan =>
  buildThreeStepPlan({
    metrics,
    analysis: {
      ...CALIBRATED_ANALYSIS,
      calibrations: Object.fromEntries(
        metrics.map(({ name }) => [name, buildTestCalibration({ evidenceWeight: 1 / metrics.length, ...calibration })]),
      ),
    },
    ...changes,
  });

const buildForecastOrThrow = (plan: Plan, samples: readonly Sample[]): Forecast => {
  const forecast = buildPlanForecast(plan, samples, THREE_HOURS_MS);
  if (forecast === null) throw new Error('nothing to foresee');
  return forecast;
};

const getPowerAnalysis = ({ metrics }: Forecast, name: string): MetricPowerAnalysis => {
  const metric = metrics.find((candidate) => candidate.name === name);
  if (metric?.kind !== 'known') throw new Error(`${name} is not known`);
  return metric;
};

describe('buildPlanForecast', () => {
  test('reports the history’s request rate and error rate, and the calibrated phi and tolerance', () => {
    const analysis = getPowerAnalysis(
      buildForecastOrThrow(buildCalibratedPlan([COUNTED_ERROR_METRIC], {}, { dispersion: 1.7, tolerance: 1.25 }), [
        intervalsToCounterSample(generatePodIntervals(STEADY_TRAFFIC)),
      ]),
      'errors',
    );

    expect(analysis).toMatchObject({ dispersion: 1.7, tolerance: 1.25, unit: null });
    expect(analysis.requestsPerSecond).toBeGreaterThan(97);
    expect(analysis.requestsPerSecond).toBeLessThan(103);
    expect(analysis.failureRates).toHaveLength(1);
    expect(analysis.failureRates[0]?.failureRatio).toBeCloseTo(0.01, 3);
    expect(analysis.durationMs).toBeGreaterThan(3_500_000);
  });

  test('estimates detection for each step and for the whole plan', () => {
    const analysis = getPowerAnalysis(
      buildForecastOrThrow(buildCalibratedPlan([COUNTED_ERROR_METRIC]), [
        intervalsToCounterSample(generatePodIntervals(STEADY_TRAFFIC)),
      ]),
      'errors',
    );

    expect(analysis.steps.map(({ weight, durationMs }) => [weight, durationMs])).toEqual([
      [500, 30_000],
      [2_000, 30_000],
      [5_000, 30_000],
    ]);
    expect(analysis.detections.map(({ regressionFactor }) => regressionFactor)).toEqual([1.3, 1.5, 2, 3, 5, 10, 'all']);
    expect(analysis.totalFailureCost?.requests).toBeGreaterThan(20);
  });

  test('backtests and forecasts a latency metric by the requests above its bounds', () => {
    const forecast = buildForecastOrThrow(buildCalibratedPlan([LATENCY_METRIC], {}, { latencyBounds: [0.5] }), [
      intervalsToHistogramSample(generatePodIntervals(STEADY_TRAFFIC)),
    ]);

    expect(getPowerAnalysis(forecast, 'slow')).toMatchObject({ unit: 's', failureRates: [{ latencyBound: 0.5 }] });
    expect(getPowerAnalysis(forecast, 'slow').failureRates[0]?.failureRatio).toBeCloseTo(0.01, 3);
    expect(forecast.backtest).toMatchObject({ kind: 'replayed', testedPodCount: 4 });
  });

  test('never estimates an earlier detection when two metrics share the evidence score', () => {
    const errors = intervalsToCounterSample(generatePodIntervals(STEADY_TRAFFIC));
    const alone = getPowerAnalysis(
      buildForecastOrThrow(buildCalibratedPlan([COUNTED_ERROR_METRIC]), [errors]),
      'errors',
    );
    const shared = getPowerAnalysis(
      buildForecastOrThrow(buildCalibratedPlan([COUNTED_ERROR_METRIC, LATENCY_METRIC], {}, { latencyBounds: [0.5] }), [
        errors,
      ]),
      'errors',
    );
    const getTimeToDetect3x = (analysis: MetricPowerAnalysis): number =>
      analysis.detections.find(({ regressionFactor }) => regressionFactor === 3)?.medianMs ?? Number.POSITIVE_INFINITY;

    expect(getTimeToDetect3x(shared)).toBeGreaterThanOrEqual(getTimeToDetect3x(alone));
    expect(getTimeToDetect3x(alone)).toBeLessThan(Number.POSITIVE_INFINITY);
  });

  test('reports why a metric has no usable history', () => {
    const idle = intervalsToCounterSample(generatePodIntervals({ ...STEADY_TRAFFIC, requestsPerSecond: 0 }));
    const errorSample: Sample = {
      metric: 'errors',
      version: 'stable',
      kind: 'error',
      code: 'metrics-unreachable',
      message: '503',
      retryAfterMs: null,
    };
    const emptySample: Sample = { metric: 'errors', version: 'stable', kind: 'no-data', why: 'empty' };
    const forecastFirstMetric = (samples: readonly Sample[]) =>
      buildForecastOrThrow(buildCalibratedPlan([COUNTED_ERROR_METRIC]), samples).metrics[0];

    expect(forecastFirstMetric([idle])).toMatchObject({ kind: 'unknown', unavailableReason: { kind: 'idle' } });
    expect(forecastFirstMetric([emptySample])).toMatchObject({ kind: 'unknown', unavailableReason: { kind: 'empty' } });
    expect(
      buildForecastOrThrow(buildCalibratedPlan([LATENCY_METRIC]), [
        intervalsToHistogramSample(generatePodIntervals(STEADY_TRAFFIC)),
      ]).metrics,
    ).toMatchObject([{ unavailableReason: { kind: 'bounds' } }]);
    expect(forecastFirstMetric([])).toMatchObject({ kind: 'unknown', unavailableReason: { kind: 'empty' } });
    expect(forecastFirstMetric([errorSample])).toMatchObject({
      kind: 'unknown',
      unavailableReason: { kind: 'error', message: '503' },
    });
    expect(buildForecastOrThrow(buildCalibratedPlan([COUNTED_ERROR_METRIC]), [emptySample])).toMatchObject({
      backtest: null,
      advice: [],
    });
  });

  test('returns no forecast for a plan with only threshold metrics', () => {
    expect(buildPlanForecast(buildThreeStepPlan({ metrics: [P99_THRESHOLD_METRIC] }), [], THREE_HOURS_MS)).toBeNull();
  });

  test('returns the same forecast for the same history', () => {
    const samples = [intervalsToCounterSample(generatePodIntervals(STEADY_TRAFFIC))];

    expect(buildForecastOrThrow(buildCalibratedPlan([COUNTED_ERROR_METRIC]), samples)).toEqual(
      buildForecastOrThrow(buildCalibratedPlan([COUNTED_ERROR_METRIC]), samples),
    );
  });
});

describe('advice in the forecast', () => {
  const buildSteps = (weights: readonly number[], intervalMs: number): Plan['steps'] =>
    weights.map((weight) => ({
      configuredWeight: weight,
      weight,
      intervalMs,
      canaryReplicas: 1,
      needsApproval: false,
    }));
  const computeAdvice = (changes: Partial<Plan>, trafficChanges: Partial<StableTrafficOptions>) =>
    buildForecastOrThrow(buildCalibratedPlan([COUNTED_ERROR_METRIC], changes), [
      intervalsToCounterSample(generatePodIntervals({ ...STEADY_TRAFFIC, ...trafficChanges })),
    ]).advice;

  test('forecasts that a trickle stops a broken version of a busy service within 30 requests', () => {
    const history = [
      intervalsToCounterSample(generatePodIntervals({ ...STEADY_TRAFFIC, requestsPerSecond: 2_000, seconds: 600 })),
    ];
    const countFailedRequests = (changes: Partial<Plan>): number | undefined => {
      const plan = buildCalibratedPlan([COUNTED_ERROR_METRIC], { steps: buildSteps([500, 5_000], 60_000), ...changes });
      const [metric] = buildForecastOrThrow(plan, history).metrics;
      return metric?.kind === 'known' ? metric.totalFailureCost?.maxRequests : undefined;
    };

    expect(countFailedRequests({ trickle: { weight: 4, metric: COUNTED_ERROR_METRIC.name } })).toBeLessThan(30);
    expect(countFailedRequests({})).toBeGreaterThan(300);
  });

  test('advises an interval just long enough to detect a 2x regression', () => {
    const advice = computeAdvice(
      { steps: buildSteps([500, 1_000, 2_000, 5_000, 8_000], 20_000) },
      { requestsPerSecond: 100 },
    );
    const longer = advice.find(({ kind }) => kind === 'interval');
    if (longer?.kind !== 'interval') throw new Error('no such advice');
    const advisedPlan = { steps: buildSteps([500, 1_000, 2_000, 5_000, 8_000], longer.firstIntervalMs) };

    expect(longer.beforeChange).toBe(3);
    expect(longer.afterChange).toBe(2);
    expect(longer.firstIntervalMs).toBeLessThanOrEqual(100_000);
    expect(computeAdvice(advisedPlan, {}).filter(({ kind }) => kind === 'interval')).toEqual([]);
  });

  test('reports low traffic if no reasonable interval detects even a 5x regression', () => {
    const advice = computeAdvice(
      { steps: buildSteps([500, 2_000, 5_000], 60_000) },
      { requestsPerSecond: 0.5, failureRatio: 0.002, seconds: 10_800 },
    );

    expect(advice).toContainEqual({ kind: 'little-traffic', worse: 5 });
  });

  test('gives no advice for a plan that starts small and detects a 2x regression', () => {
    const advice = computeAdvice(
      { steps: buildSteps([100, 500, 2_000, 5_000, 8_000], 60_000) },
      { requestsPerSecond: 1_000, seconds: 600 },
    );

    expect(advice).toEqual([]);
  });

  test('advises direct scraping if a slow scrape interval would cost requests', () => {
    const { timings } = buildThreeStepPlan();
    const slowTimings = { ...timings, queryIntervalMs: 15_000, minWindowMs: 60_000 };
    const advice = computeAdvice(
      { steps: buildSteps([500, 5_000], 120_000), timings: slowTimings },
      { scrapeMs: 15_000 },
    );

    expect(advice.map(({ kind }) => kind)).toContain('sooner');
  });
});
