// The power analysis estimates which regressions a plan detects, and when. It runs the real analysis on both versions'
// expected counts, which may be fractional.
//
// Let R be the requests per second, w the canary's share, p stable's failure ratio, r the size of the regression and d
// the tolerance. Each second, the canary has k = R w p r failures and stable has m = R (1-w) p. The log-likelihood
// ratio of the alternative r_j then gains [k ln(r_j) + (k+m) (ln(d w + 1-w) - ln(d r_j w + 1-w))] / phi. That is linear
// in the counts, so when the expected counts cause a rollback, about half of real releases have had one too.

import type { Evidence } from '../../../base/model/evidence.ts';
import type { Detection, RegressionFactor, TotalFailureCost } from '../../../base/model/forecast.ts';
import type { Calibration } from '../../../base/model/plan.ts';
import type { PlannedCounter } from '../../../base/model/planned-metric.ts';
import { sumBy } from '../../../base/util/sums.ts';
import type { Ms, VersionRole } from '../../../base/util/units.ts';
import {
  computeFailureRatioUpperLimit,
  type EvidenceSettings,
  NO_EVIDENCE,
  updateEvidence,
} from '../statistics/evidence.ts';
import { BROKEN_CANARY } from '../verdict/trickle.ts';
import { buildEvidenceSettings } from '../windows/evidence-settings.ts';
import type { BacktestPlan } from './backtest.ts';
import { analyseSimulatedMetrics } from './simulate.ts';

/** A metric with stable's request rate and failure ratios. */
export interface TrafficProfile {
  readonly spec: PlannedCounter;
  readonly calibration: Calibration;
  /** The request rate of both versions together. */
  readonly requestsPerSecond: number;
  /** Stable's failure ratio from 0 to 1. A latency metric has one entry for each bound. */
  readonly failureRatios: readonly { readonly latencyBound: number | null; readonly failureRatio: number }[];
}

export interface ForecastSchedule extends BacktestPlan {
  /** The steps of the plan. `share` is the canary's share of all requests, from 0 to 1. */
  readonly steps: readonly { readonly share: number; readonly ms: Ms }[];
  /** The canary's share during the trickle, and the part of the first step that the trickle usually takes. */
  readonly trickle?: { readonly share: number; readonly ms: Ms };
  readonly scrapeMs: Ms;
  /** The reporting delay of a metrics provider with time buckets. Unset if there is no such provider. */
  readonly providerDelayMs?: Ms;
}

/** A regression that begins with `firstStep`. The canary's failures are lowered by `zScore` standard deviations. */
type Regression = { readonly factor: RegressionFactor; readonly firstStep: number; readonly zScore: number };

const REGRESSION_SIZES: readonly RegressionFactor[] = [1.3, 1.5, 2, 3, 5, 10, 'all'];

/** In nine of ten releases, the failure count stays above its mean minus this many standard deviations. */
const Z_SCORE_90_PERCENT = 1.28;
const RESOLUTION_MS: Ms = 100;

/**
 * For each size of regression that starts in step `firstStep`, returns the median time to its rollback, and whether
 * nine of ten are rolled back. Only rollbacks up to the end of step `lastStep` count.
 */
export const estimateDetectionTimes = (
  profile: TrafficProfile,
  schedule: ForecastSchedule,
  firstStep: number,
  lastStep: number,
): readonly Detection[] => {
  const maxRatio = Math.max(0, ...profile.failureRatios.map(({ failureRatio }) => failureRatio));
  const totalMs = sumBy(schedule.steps.slice(firstStep, lastStep + 1), ({ ms }) => ms);
  // If stable never failed, multiples of its failure ratio are meaningless, so only a total failure is forecast.
  const factors = REGRESSION_SIZES.filter((factor) => factor === 'all' || (maxRatio > 0 && maxRatio * factor < 1));
  const meanLagMs = schedule.scrapeMs / 2;
  return factors.map((factor) => {
    const estimate = (zScore: number): Ms | null =>
      estimateTimeToRollback(profile, schedule, { factor, firstStep, zScore }, totalMs, meanLagMs);
    return { regressionFactor: factor, medianMs: estimate(0), isReliable: estimate(Z_SCORE_90_PERCENT) !== null };
  });
};

/**
 * Estimates the time and requests until a canary that fails every request is rolled back. Returns null if the plan ends
 * first. `maxRequests` assumes the latest possible scrape, or equals `requests` if the plan ends before that one.
 */
export const estimateCostOfFullyBrokenCanary = (
  profile: TrafficProfile,
  planned: ForecastSchedule,
): TotalFailureCost | null => {
  const regression = { factor: 'all', firstStep: 0, zScore: 0 } as const;
  const schedule = getScheduleOfRegression(profile, planned, regression);
  const totalMs = sumBy(schedule.steps, ({ ms }) => ms);
  const estimate = (lagMs: Ms): Ms | null => estimateTimeToRollback(profile, schedule, regression, totalMs, lagMs);
  const countRequests = (ms: Ms): number => sumBy(listStepRequests(profile, schedule, ms), ({ canary }) => canary);
  // The newest data is half a scrape interval old on average, and a whole one at worst.
  const detectionMs = estimate(schedule.scrapeMs / 2);
  if (detectionMs === null) return null;
  const maxRequests = countRequests(estimate(schedule.scrapeMs) ?? detectionMs);
  return { detectionMs, requests: countRequests(detectionMs), maxRequests };
};

/**
 * Returns the schedule that a rollout with this regression follows. That is the planned one, except that a canary which
 * fails every request from the start never leaves its trickle, and needs a few more failures for a rollback there.
 */
const getScheduleOfRegression = (
  { spec }: TrafficProfile,
  schedule: ForecastSchedule,
  regression: Regression,
): ForecastSchedule => {
  const { trickle, analysis } = schedule;
  const failsEverythingFromStart = spec.kind === 'counted' && regression.factor === 'all' && regression.firstStep === 0;
  if (trickle === undefined || !failsEverythingFromStart) return schedule;
  const endlessTrickle = { ...trickle, ms: Number.POSITIVE_INFINITY };
  return { ...schedule, trickle: endlessTrickle, analysis: { ...analysis, minFailures: BROKEN_CANARY.failures } };
};

/** Returns the time until the poll that rolls a regression back, or null after `totalMs`. Its data is `lagMs` old. */
const estimateTimeToRollback = (
  profile: TrafficProfile,
  planned: ForecastSchedule,
  regression: Regression,
  totalMs: Ms,
  lagMs: Ms,
): Ms | null => {
  const schedule = getScheduleOfRegression(profile, planned, regression);
  const sufficientMs = findRollbackCrossing((ms) => wouldRollBack(profile, schedule, regression, ms), totalMs);
  if (sufficientMs === null) return null;
  const { pollIntervalMs, providerDelayMs = 0 } = schedule;
  const pollCount = Math.ceil((sufficientMs + lagMs) / pollIntervalMs);
  const rollbackMs = pollCount * pollIntervalMs + providerDelayMs;
  return rollbackMs > totalMs ? null : rollbackMs;
};

/**
 * Bisects for a time at which the counts come to suffice for a rollback, or returns null if they do not at `totalMs`.
 * With constant rates and a constant share, the score is convex in time, and so crosses the threshold only once.
 * Otherwise it may fall again. An earlier crossing can then be missed, which errs towards a later rollback or none.
 */
const findRollbackCrossing = (doCountsSuffice: (elapsedMs: Ms) => boolean, totalMs: Ms): Ms | null => {
  if (!doCountsSuffice(totalMs)) return null;
  let [low, high] = [0, totalMs];
  while (high - low > RESOLUTION_MS) {
    const middle = (low + high) / 2;
    if (doCountsSuffice(middle)) high = middle;
    else low = middle;
  }
  return high;
};

/** True if the real analysis would fail the metric on its expected counts, `elapsedMs` after the regression began. */
const wouldRollBack = (profile: TrafficProfile, schedule: ForecastSchedule, regression: Regression, elapsedMs: Ms) => {
  const { spec, calibration } = profile;
  const healthyMs = sumBy(schedule.steps.slice(0, regression.firstStep), ({ ms }) => ms);
  const stepRequests = listStepRequests(profile, schedule, healthyMs + elapsedMs);
  const streams = profile.failureRatios.map(({ latencyBound, failureRatio }) => {
    const settings = buildEvidenceSettings(spec, calibration, schedule.steps.length, latencyBound);
    return { latencyBound, evidence: simulateEvidence(stepRequests, failureRatio, regression, settings) };
  });
  const [verdict] = analyseSimulatedMetrics([{ spec, calibration, streams }], schedule);
  return verdict?.kind === 'failed';
};

/**
 * Returns the canary's failure ratio over its `requests` since the regression began, `zScore` standard deviations below
 * the mean. The failure count k is binomial, with its variance multiplied by the dispersion: phi k (1 - `meanRatio`).
 */
const computeRegressedRatio = (requests: readonly StepRequests[], meanRatio: number, zScore: number, phi: number) => {
  const meanFailures = sumBy(requests, ({ canary }) => canary * meanRatio);
  const relativeDeviation = meanFailures === 0 ? 0 : Math.sqrt((phi * (1 - meanRatio)) / meanFailures);
  return meanRatio * Math.max(0, 1 - zScore * relativeDeviation);
};

/** Returns the evidence that the expected counts give. Rates are constant in a step, so each is one observation. */
const simulateEvidence = (
  stepRequests: readonly StepRequests[],
  stableRatio: number,
  { factor, firstStep, zScore }: Regression,
  settings: EvidenceSettings,
): Evidence => {
  const meanRatio = factor === 'all' ? 1 : Math.min(1, stableRatio * factor);
  const regressedRatio = computeRegressedRatio(stepRequests.slice(firstStep), meanRatio, zScore, settings.dispersion);
  let evidence = NO_EVIDENCE;
  for (const [step, { canary, stable }] of stepRequests.entries()) {
    const subject = { requests: canary, failures: canary * (step < firstStep ? stableRatio : regressedRatio) };
    const reference = { requests: stable, failures: stable * stableRatio };
    // At a weight of 100%, the canary is compared with an upper limit of stable's earlier failure ratio.
    const limit = stable === 0 ? computeFailureRatioUpperLimit(evidence.reference, settings.dispersion) : null;
    evidence = updateEvidence(evidence, { step, subject, reference, referenceUpperLimit: limit }, settings);
  }
  return evidence;
};

type StepRequests = Readonly<Record<VersionRole, number>>;

/** Returns each version's expected requests in each step, up to the time `until`. The trickle opens the first step. */
const listStepRequests = ({ requestsPerSecond }: TrafficProfile, { steps, trickle }: ForecastSchedule, until: Ms) => {
  const requests: StepRequests[] = [];
  let remainingMs = until;
  for (const [step, { share, ms }] of steps.entries()) {
    const stepMs = Math.min(remainingMs, ms);
    remainingMs -= stepMs;
    if (stepMs <= 0) continue;
    const trickleMs = step === 0 ? Math.min(stepMs, trickle?.ms ?? 0) : 0;
    const shareWeightedMs = trickleMs * (trickle?.share ?? 0) + (stepMs - trickleMs) * share;
    const canary = (requestsPerSecond * shareWeightedMs) / 1_000;
    requests.push({ canary, stable: (requestsPerSecond * stepMs) / 1_000 - canary });
  }
  return requests;
};
