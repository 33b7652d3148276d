import type { Evidence } from '../../../base/model/evidence.ts';
import type {
  Detection,
  Forecast,
  ForecastAdvice,
  MetricForecast,
  MetricPowerAnalysis,
  RegressionFactor,
  TotalFailureCost,
} from '../../../base/model/forecast.ts';
import type { Calibration, Plan, PlannedAnalysis } from '../../../base/model/plan.ts';
import { findDelayedProvider } from '../../../base/model/provider-delay.ts';
import type { Sample } from '../../../base/model/sample.ts';
import { type BasisPoints, type Ms, ok, problem, type Result } from '../../../base/util/units.ts';
import { computeFailureRatioUpperLimit, NO_EVIDENCE, updateEvidence, ZERO_COUNTS } from '../comparison/evidence.ts';
import {
  analyseMetrics,
  buildEvidenceSettings,
  type EvidenceSpec,
  getMetricCalibration,
} from '../comparison/verdict.ts';
import { DIRECT_SCRAPE_INTERVAL_MS } from '../counting/direct-scrape.ts';
import { listPodIntervals, measureTimeSpan } from '../service/history.ts';
import { findIdlePeriod } from '../service/idle-period.ts';
import { withoutProbesInHistory } from '../service/user-history.ts';
import { computeMinStepDuration } from '../thresholds/query-windows.ts';
import { type MetricHistory, runBacktest } from './backtest.ts';

// Computes the power analysis and the A/A backtest of a plan from stable's history.

/** The forecast's data for one metric that uses the sequential test and has a history on stable. */
interface ForecastInput {
  readonly history: MetricHistory;
  readonly profile: TrafficProfile;
  readonly powerAnalysis: MetricPowerAnalysis;
}

/**
 * Forecasts a plan's sensitivity and false positives. `samples` is stable's history over `historyMs`, from
 * `MetricsProvider.readHistory`. Returns null if no metric uses the sequential test, or with `route: selector`.
 */
export const buildPlanForecast = (plan: Plan, samples: readonly Sample[], historyMs: Ms): Forecast | null => {
  const analysed = plan.metrics.filter((metric) => metric.kind !== 'measured').filter(({ gate }) => gate === undefined);
  // The forecast models versions that share the traffic, which they never do with `route: selector`.
  if (analysed.length === 0 || plan.target.selectors !== undefined) return null;
  const schedule = buildForecastSchedule(plan);

  const metrics: MetricForecast[] = [];
  const inputs: ForecastInput[] = [];
  for (const spec of analysed) {
    const { name, dryRun } = spec;
    const input = forecastMetric(plan, schedule, spec, samples);
    if (input.ok) {
      inputs.push(input.value);
      metrics.push({ name, dryRun, ...input.value.powerAnalysis });
    } else metrics.push({ name, dryRun, kind: 'unknown', unavailableReason: input.problem });
  }
  if (inputs.length === 0) return { historyMs, metrics, backtest: null, advice: [] };

  const backtest = runBacktest(
    inputs.map(({ history }) => history),
    { steps: schedule.steps, pollIntervalMs: plan.timings.queryIntervalMs, analysis: schedule.analysis },
  );
  const { weightGranularity, splitUnit } = plan.capabilities;
  const limits = {
    weightGranularity: splitUnit === 'requests' ? weightGranularity : null,
    timeoutMs: plan.timings.timeoutMs,
  };
  const firstDeciding = inputs.find(({ history }) => !history.spec.dryRun);
  // If one metric has no users, another one's requests are probably probes, and no change to the steps would help.
  const isIdle = metrics.some(
    (metric) => !metric.dryRun && metric.kind === 'unknown' && metric.unavailableReason.kind === 'idle',
  );
  const advice =
    firstDeciding === undefined || isIdle ? [] : suggestPlanChanges(firstDeciding.profile, schedule, limits);
  return { historyMs, metrics, backtest, advice };
};

const buildForecastSchedule = (plan: Plan): ForecastSchedule => ({
  steps: plan.steps.map(({ weight }, index) => ({ share: weight / 10_000, ms: computeMinStepDuration(plan, index) })),
  analysis: plan.analysis,
  pollIntervalMs: plan.timings.queryIntervalMs,
  scrapeMs: plan.timings.minWindowMs / 4,
  ...getTimingsOfDelayedProvider(plan),
  ...(plan.metrics.every(({ kind, name }) => kind === 'measured' || plan.directScrape?.metrics.includes(name)) && {
    pollIntervalMs: DIRECT_SCRAPE_INTERVAL_MS,
    scrapeMs: DIRECT_SCRAPE_INTERVAL_MS,
  }),
});

/**
 * If one metrics provider reports late and in time buckets, the forecast assumes that timing for all metrics. It then
 * never promises a faster detection than the rollout can deliver.
 */
const getTimingsOfDelayedProvider = (plan: Plan): Partial<ForecastSchedule> => {
  const provider = findDelayedProvider({ ...plan, metrics: plan.metrics.filter(({ kind }) => kind === 'counted') });
  return provider === null
    ? {}
    : { pollIntervalMs: provider.bucketMs, scrapeMs: provider.bucketMs, providerDelayMs: provider.delayMs };
};

type NoForecastReason = Extract<MetricForecast, { readonly kind: 'unknown' }>['unavailableReason'];

const forecastMetric = (
  plan: Plan,
  schedule: ForecastSchedule,
  spec: EvidenceSpec,
  samples: readonly Sample[],
): Result<ForecastInput, NoForecastReason> => {
  const sample = samples.find(({ metric, version }) => metric === spec.name && version === 'stable');
  if (sample?.kind === 'error') return problem({ kind: 'error', message: sample.message });
  if (sample?.kind !== 'counters' && sample?.kind !== 'buckets') return problem({ kind: 'empty' });
  const calibration = getMetricCalibration(plan.analysis, spec.name);
  const userSample = withoutProbesInHistory(sample, spec.signals);
  if (findIdlePeriod(userSample, spec.signals) !== null) return problem({ kind: 'idle' });
  const history = buildMetricHistory(spec, calibration, userSample);
  const [mainStream] = history.streams;
  if (mainStream === undefined) return problem({ kind: 'bounds' });
  if (mainStream.intervals.length === 0) return problem({ kind: 'empty' });
  const durationMs = measureTimeSpan(mainStream.intervals);
  const requests = mainStream.intervals.reduce((sum, tick) => sum + tick.requests, 0);
  if (requests === 0 || durationMs === 0) return problem({ kind: 'idle' });
  const failureRates = history.streams.map(({ latencyBound, intervals }) => {
    const failures = intervals.reduce((sum, tick) => sum + tick.failures, 0);
    return { latencyBound, failures, failureRatio: Math.min(1, failures / requests) };
  });
  const requestsPerSecond = (1000 * requests) / durationMs;
  const profile: TrafficProfile = { spec, calibration, requestsPerSecond, failureRatios: failureRates };
  const { dispersion, tolerance } = calibration;
  const unit = spec.kind === 'latency' ? spec.unit : null;
  const historyStats = {
    dispersion,
    tolerance,
    durationMs,
    requests,
    requestsPerSecond,
    failureRates,
    unit,
  };
  return ok({
    history,
    profile,
    powerAnalysis: { kind: 'known', ...historyStats, ...forecastDetectionTimesAndFailedRequests(profile, schedule) },
  });
};

const forecastDetectionTimesAndFailedRequests = (
  profile: TrafficProfile,
  schedule: ForecastSchedule,
): Pick<MetricPowerAnalysis, 'steps' | 'detections' | 'totalFailureCost'> => ({
  steps: schedule.steps.map(({ share, ms }, index) => ({
    weight: Math.round(share * 10_000),
    durationMs: ms,
    stepDetections: estimateDetectionTimes(profile, schedule, index, index),
  })),
  detections: estimateDetectionTimes(profile, schedule, 0, schedule.steps.length - 1),
  totalFailureCost: estimateCostOfFullyBrokenCanary(profile, schedule),
});

const buildMetricHistory = (spec: EvidenceSpec, calibration: Calibration, sample: Sample): MetricHistory => ({
  spec,
  calibration,
  streams: (spec.kind === 'counted' ? [null] : calibration.latencyBounds).map((latencyBound) => ({
    latencyBound,
    intervals: listPodIntervals(sample, latencyBound),
  })),
});

// The following functions suggest plan changes that would detect regressions sooner or at less cost.

interface AdviceLimits {
  /** The smallest weight that the router can express. Null if traffic is split by pod count instead of by request. */
  readonly weightGranularity: BasisPoints | null;
  readonly timeoutMs: Ms;
}

/**
 * The suggested first weight aims at this many canary requests per poll, so that the first poll detects a bad release.
 */
const REQUESTS_PER_POLL = 20;
const MIN_FIRST_WEIGHT: BasisPoints = 100;
const MAX_FIRST_WEIGHT: BasisPoints = 500;
const HALF_A_PERCENT: BasisPoints = 50;
/** A plan change is only suggested if it saves at least this many failed requests. */
const MIN_SAVED_REQUESTS = 10;
const INTERVAL_MULTIPLIERS = [1.5, 2, 3, 4, 5, 6, 8, 10, 15, 20, 30, 60];
/** A longer interval is only suggested if the rollout stays within this time, because users would not wait longer. */
const MAX_SUGGESTED_ROLLOUT_MS: Ms = 2 * 3_600_000;
const SECOND: Ms = 1_000;

const suggestPlanChanges = (
  profile: TrafficProfile,
  schedule: ForecastSchedule,
  limits: AdviceLimits,
): readonly ForecastAdvice[] =>
  [
    suggestFirstWeight(profile, schedule, limits),
    suggestLongerInterval(profile, schedule, limits),
    suggestDirectScraping(profile, schedule),
  ].filter((advice) => advice !== null);

const suggestFirstWeight = (
  profile: TrafficProfile,
  schedule: ForecastSchedule,
  { weightGranularity }: AdviceLimits,
): ForecastAdvice | null => {
  const [first, second] = schedule.steps;
  if (weightGranularity === null || first === undefined) return null;
  const perPoll = (profile.requestsPerSecond * schedule.pollIntervalMs) / 1000;
  const share = Math.min(MAX_FIRST_WEIGHT, Math.max(MIN_FIRST_WEIGHT, (10_000 * REQUESTS_PER_POLL) / perPoll));
  const unit = Math.max(weightGranularity, HALF_A_PERCENT);
  const weight = Math.ceil(share / unit) * unit;
  if (weight >= (second?.share ?? 1) * 10_000) return null;
  const [beforeChange, afterChange] = [
    estimateCostOfFullyBrokenCanary(profile, schedule),
    estimateCostOfFullyBrokenCanary(profile, {
      ...schedule,
      steps: [{ ...first, share: weight / 10_000 }, ...schedule.steps.slice(1)],
    }),
  ];
  return beforeChange !== null && afterChange !== null && savesManyFailedRequests(beforeChange, afterChange)
    ? { kind: 'first-weight', weight, beforeChange, afterChange }
    : null;
};

const savesManyFailedRequests = (currentCost: TotalFailureCost, improvedCost: TotalFailureCost): boolean =>
  improvedCost.requests <= currentCost.requests / 2 &&
  currentCost.requests - improvedCost.requests >= MIN_SAVED_REQUESTS;

/**
 * Suggests a step interval that is long enough to detect a doubled failure rate. If the rollout would then take too
 * long, it aims at five times the rate instead.
 */
const suggestLongerInterval = (
  profile: TrafficProfile,
  schedule: ForecastSchedule,
  { timeoutMs }: AdviceLimits,
): ForecastAdvice | null => {
  const [first] = schedule.steps;
  if (first === undefined || profile.failureRatios.every(({ failureRatio }) => failureRatio === 0)) return null;
  const beforeChange = findSmallestDetectableRegression(
    estimateDetectionTimes(profile, schedule, 0, schedule.steps.length - 1),
  );
  const totalMs = schedule.steps.reduce((sum, { ms }) => sum + ms, 0);
  const multipliers = INTERVAL_MULTIPLIERS.filter(
    (times) => totalMs * times <= Math.min(timeoutMs / 2, MAX_SUGGESTED_ROLLOUT_MS),
  );
  for (const goal of [2, 5]) {
    if (beforeChange !== null && beforeChange <= goal) return null;
    for (const factor of multipliers) {
      const steps = schedule.steps.map((step) => ({ ...step, ms: step.ms * factor }));
      const afterChange = findSmallestDetectableRegression(
        estimateDetectionTimes(profile, { ...schedule, steps }, 0, steps.length - 1),
      );
      if (afterChange !== null && afterChange <= goal)
        return { kind: 'interval', factor, firstIntervalMs: first.ms * factor, beforeChange, afterChange };
    }
  }
  return { kind: 'little-traffic', worse: 5 };
};

const findSmallestDetectableRegression = (detections: readonly Detection[]): number | null => {
  const regression =
    detections.find(({ isReliable, medianMs }) => isReliable && medianMs !== null)?.regressionFactor ?? null;
  return regression === 'all' ? null : regression;
};

const suggestDirectScraping = (profile: TrafficProfile, schedule: ForecastSchedule): ForecastAdvice | null => {
  if (schedule.scrapeMs < 5 * SECOND) return null;
  const [beforeChange, afterChange] = [
    estimateCostOfFullyBrokenCanary(profile, schedule),
    estimateCostOfFullyBrokenCanary(profile, {
      ...schedule,
      pollIntervalMs: SECOND,
      scrapeMs: SECOND,
      providerDelayMs: 0,
    }),
  ];
  return beforeChange !== null && afterChange !== null && savesManyFailedRequests(beforeChange, afterChange)
    ? { kind: 'sooner', beforeChange, afterChange }
    : null;
};

// The power analysis below estimates which regressions a plan detects, and when.

/** A metric with stable's request rate and failure ratios. */
export interface TrafficProfile {
  readonly spec: EvidenceSpec;
  readonly calibration: Calibration;
  /** The request rate of both versions together. */
  readonly requestsPerSecond: number;
  /** Stable's failure ratio from 0 to 1. A latency metric has one entry for each bound. */
  readonly failureRatios: readonly { readonly latencyBound: number | null; readonly failureRatio: number }[];
}

export interface ForecastSchedule {
  /** The steps of the plan. `share` is the canary's share of all requests, from 0 to 1. */
  readonly steps: readonly { readonly share: number; readonly ms: Ms }[];
  readonly analysis: PlannedAnalysis;
  /** The time between two polls of the metrics. `scrapeMs` is the time between two scrapes. */
  readonly pollIntervalMs: Ms;
  readonly scrapeMs: Ms;
  /** The reporting delay of a metrics provider with time buckets. Unset if there is no such provider. */
  readonly providerDelayMs?: Ms;
}

const REGRESSION_SIZES: readonly RegressionFactor[] = [1.3, 1.5, 2, 3, 5, 10, 'all'];

/** In nine of ten releases, the failure count stays above its mean minus this many standard deviations. */
const Z_SCORE_90_PERCENT = 1.28;
const RESOLUTION_MS: Ms = 100;

/**
 * Estimates when regressions that start in step `firstStep` are detected, up to the end of step `lastStep`. The real
 * analysis is run on both versions' expected counts, which may be fractional.
 *
 * Let R be the requests per second, w the canary's share, p stable's failure ratio, r the size of the regression and d
 * the tolerance. Each second, the canary has k = R w p r failures and stable has m = R (1-w) p. The log-likelihood
 * ratio of the alternative r_j then gains [k ln(r_j) + (k+m) (ln(d w + 1-w) - ln(d r_j w + 1-w))] / phi.
 *
 * When this expected evidence score reaches the threshold with at least three failures, half of real releases have
 * reached it too. The score is a sum of exponentials, and so convex in time. It crosses the threshold once, and
 * bisection finds that time. To check for 90% power, the canary's failures are lowered by 1.28 standard deviations,
 * each sqrt(phi k (1-p)).
 */
export const estimateDetectionTimes = (
  profile: TrafficProfile,
  schedule: ForecastSchedule,
  firstStep: number,
  lastStep: number,
): readonly Detection[] =>
  listPossibleRegressions(profile).map((regressionFactor) => ({
    regressionFactor,
    medianMs: estimateTimeToRollback(
      profile,
      schedule,
      { regressionFactor, firstStep, lastStep, zScore: 0 },
      schedule.scrapeMs / 2,
    ),
    isReliable:
      estimateTimeToRollback(
        profile,
        schedule,
        { regressionFactor, firstStep, lastStep, zScore: Z_SCORE_90_PERCENT },
        schedule.scrapeMs / 2,
      ) !== null,
  }));

/** If stable never failed, multiples of its failure ratio are meaningless, so only a total failure is forecast. */
const listPossibleRegressions = ({ failureRatios }: TrafficProfile): readonly RegressionFactor[] => {
  const maxFailureRatio = Math.max(0, ...failureRatios.map(({ failureRatio }) => failureRatio));
  return REGRESSION_SIZES.filter((worse) => worse === 'all' || (maxFailureRatio > 0 && maxFailureRatio * worse < 1));
};

/**
 * Estimates the time and requests until a canary that fails every request is rolled back. Returns null if the plan ends
 * first.
 */
export const estimateCostOfFullyBrokenCanary = (
  profile: TrafficProfile,
  schedule: ForecastSchedule,
): TotalFailureCost | null => {
  const totalFailure: SimulatedRegression = {
    regressionFactor: 'all',
    firstStep: 0,
    lastStep: schedule.steps.length - 1,
    zScore: 0,
  };
  const detectionMs = estimateTimeToRollback(profile, schedule, totalFailure, schedule.scrapeMs / 2);
  if (detectionMs === null) return null;
  const worstCaseMs = estimateTimeToRollback(profile, schedule, totalFailure, schedule.scrapeMs) ?? detectionMs;
  return {
    detectionMs,
    requests: estimateCanaryRequests(profile, schedule, detectionMs),
    maxRequests: estimateCanaryRequests(profile, schedule, worstCaseMs),
  };
};

const estimateCanaryRequests = ({ requestsPerSecond }: TrafficProfile, { steps }: ForecastSchedule, ms: Ms): number => {
  let remainingMs = ms;
  return steps.reduce((sum, step) => {
    const stepMs = Math.min(remainingMs, step.ms);
    remainingMs -= stepMs;
    return sum + (requestsPerSecond * step.share * stepMs) / 1000;
  }, 0);
};

interface SimulatedRegression {
  readonly regressionFactor: RegressionFactor;
  readonly firstStep: number;
  readonly lastStep: number;
  readonly zScore: number;
}

/**
 * Returns the time until a regression causes a rollback, or null if it is not detected. Data is `lag` old when it is
 * polled, and polls are `queryIntervalMs` apart.
 */
const estimateTimeToRollback = (
  profile: TrafficProfile,
  schedule: ForecastSchedule,
  regression: SimulatedRegression,
  lag: Ms,
): Ms | null => {
  const totalMs = schedule.steps
    .slice(regression.firstStep, regression.lastStep + 1)
    .reduce((sum, { ms }) => sum + ms, 0);
  const isDetectedBy = (ms: Ms): boolean => wouldRollBackRegression(profile, schedule, regression, ms);
  if (!isDetectedBy(totalMs)) return null;
  let [low, high] = [0, totalMs];
  while (high - low > RESOLUTION_MS) {
    const middle = (low + high) / 2;
    if (isDetectedBy(middle)) high = middle;
    else low = middle;
  }
  const pollMs =
    Math.ceil((high + lag) / schedule.pollIntervalMs) * schedule.pollIntervalMs + (schedule.providerDelayMs ?? 0);
  return pollMs > totalMs ? null : pollMs;
};

const wouldRollBackRegression = (
  profile: TrafficProfile,
  schedule: ForecastSchedule,
  regression: SimulatedRegression,
  ms: Ms,
): boolean => {
  const { spec, calibration, failureRatios } = profile;
  const healthyMs = schedule.steps.slice(0, regression.firstStep).reduce((sum, step) => sum + step.ms, 0);
  const streams = failureRatios.map(({ latencyBound, failureRatio }) => ({
    latencyBound,
    pending: { stable: null, canary: null },
    total: ZERO_COUNTS_BY_VERSION,
    evidence: simulateExpectedEvidence(profile, schedule, regression, { latencyBound, failureRatio }, healthyMs + ms),
  }));
  const [verdict] = analyseMetrics([{ spec, state: { streams, step: ZERO_COUNTS_BY_VERSION, failuresByPod: {} } }], {
    analysis: { ...schedule.analysis, calibrations: { [spec.name]: calibration } },
    versionUnderTest: 'canary',
    stepCount: schedule.steps.length,
    hasReachedMaxHold: false,
    isLastStep: false,
    canaryPods: 1,
  });
  return verdict?.kind === 'failed';
};

const ZERO_COUNTS_BY_VERSION = { stable: ZERO_COUNTS, canary: ZERO_COUNTS };

/**
 * Builds the evidence that the expected counts give by the time `until`. One observation per step is enough, because
 * the rates are constant within a step.
 */
const simulateExpectedEvidence = (
  { spec, calibration, requestsPerSecond }: TrafficProfile,
  schedule: ForecastSchedule,
  { regressionFactor, firstStep, zScore }: SimulatedRegression,
  { latencyBound, failureRatio }: TrafficProfile['failureRatios'][number],
  until: Ms,
): Evidence => {
  const settings = buildEvidenceSettings(spec, calibration, schedule.steps.length, latencyBound);
  const regressedRatio = regressionFactor === 'all' ? 1 : Math.min(1, failureRatio * regressionFactor);
  const stepRequests = estimateRequestsPerStep(schedule, requestsPerSecond, until);
  const expectedFailures = stepRequests.slice(firstStep).reduce((sum, { canary }) => sum + canary * regressedRatio, 0);
  const failureScale =
    expectedFailures === 0
      ? 1
      : Math.max(0, 1 - zScore * Math.sqrt((calibration.dispersion * (1 - regressedRatio)) / expectedFailures));
  let reference = ZERO_COUNTS;
  return stepRequests.reduce((evidence, { canary, stable }, step) => {
    const subject = {
      requests: canary,
      failures: canary * (step < firstStep ? failureRatio : regressedRatio * failureScale),
    };
    const stableCounts = { requests: stable, failures: stable * failureRatio };
    reference = { requests: reference.requests + stable, failures: reference.failures + stableCounts.failures };
    const referenceUpperLimit =
      stable === 0 && canary > 0 ? computeFailureRatioUpperLimit(reference, calibration.dispersion) : null;
    return updateEvidence(evidence, { step, subject, reference: stableCounts, referenceUpperLimit }, settings);
  }, NO_EVIDENCE);
};

const estimateRequestsPerStep = (
  { steps }: ForecastSchedule,
  requestsPerSecond: number,
  until: Ms,
): readonly { readonly canary: number; readonly stable: number }[] => {
  let remainingMs = until;
  return steps.flatMap(({ share, ms }) => {
    const stepMs = Math.min(remainingMs, ms);
    remainingMs -= stepMs;
    const requests = (requestsPerSecond * stepMs) / 1000;
    return stepMs <= 0 ? [] : [{ canary: requests * share, stable: requests * (1 - share) }];
  });
};
