// Computes the power analysis and the A/A backtest of a plan from stable's history, and suggests changes to the plan.

import type { Forecast, ForecastAdvice, MetricForecast, MetricPowerAnalysis } from '../../../base/model/forecast.ts';
import type { Plan } from '../../../base/model/plan.ts';
import type { PlannedCounter } from '../../../base/model/planned-metric.ts';
import { findDelayedProvider } from '../../../base/model/provider-delay.ts';
import type { Sample } from '../../../base/model/sample.ts';
import { sumBy } from '../../../base/util/sums.ts';
import { ALL_TRAFFIC, type Ms, ok, problem, type Result } from '../../../base/util/units.ts';
import { getMetricCalibration } from '../counting/calibration.ts';
import { DIRECT_SCRAPE_INTERVAL_MS } from '../counting/direct-scrape.ts';
import { listPodIntervals, measureTimeSpan } from '../counting/intervals.ts';
import { findIdlePeriod } from '../service/idle-period.ts';
import { withoutProbesInHistory } from '../service/user-history.ts';
import { computeFailureRatio, sumRequestCounts } from '../statistics/evidence.ts';
import { computeMinStepDuration, SCRAPES_PER_FULL_WINDOW } from '../thresholds/query-windows.ts';
import { type MetricHistory, runBacktest } from './backtest.ts';
import type { ForecastSchedule, TrafficProfile } from './power.ts';
import { estimateCostOfFullyBrokenCanary, estimateDetectionTimes } from './power.ts';

/** The forecast's data for one metric that uses the sequential test and has a history on stable. */
interface ForecastInput extends MetricHistory, TrafficProfile {
  readonly powerAnalysis: MetricPowerAnalysis;
}

/**
 * Forecasts a plan's sensitivity and false positives. `samples` is stable's history over `historyMs`, from
 * `MetricsProvider.readHistory`. Returns null if no metric uses the sequential test, or with `route: selector`.
 */
export const buildPlanForecast = (plan: Plan, samples: readonly Sample[], historyMs: Ms): Forecast | null => {
  const analysed = plan.metrics
    .filter((metric) => metric.kind !== 'measured')
    .filter(({ judge }) => judge === 'comparison');
  // The forecast models versions that share the traffic, which they never do with `route: selector`.
  if (analysed.length === 0 || plan.target.selectors !== undefined) return null;
  const schedule = buildForecastSchedule(plan);
  const metrics: MetricForecast[] = [];
  const inputs: ForecastInput[] = [];
  let isIdle = false;
  for (const spec of analysed) {
    const { name, dryRun } = spec;
    const input = forecastMetric(plan, schedule, spec, samples);
    if (input.ok) {
      inputs.push(input.value);
      metrics.push({ name, dryRun, ...input.value.powerAnalysis });
    } else {
      metrics.push({ name, dryRun, kind: 'unknown', unavailableReason: input.problem });
      if (!dryRun && input.problem.kind === 'idle') isIdle = true;
    }
  }
  // The history holds only the provider's scrapes, so it is replayed at the query interval even with direct scraping.
  const backtestPlan = { ...schedule, pollIntervalMs: plan.timings.queryIntervalMs };
  const backtest = inputs.length === 0 ? null : runBacktest(inputs, backtestPlan);
  // The advice is for the first metric that can fail the rollout. If any such metric has no users, another one's
  // requests are probably probes, and no change to the steps would help.
  const profile = isIdle ? undefined : inputs.find(({ spec }) => !spec.dryRun);
  if (profile === undefined) return { historyMs, metrics, backtest, advice: [] };
  const advice = [suggestLongerInterval(profile, schedule, plan), suggestDirectScraping(profile, schedule)];
  return { historyMs, metrics, backtest, advice: advice.filter((suggestion) => suggestion !== null) };
};

const DIRECT_SCRAPE_TIMINGS = { pollIntervalMs: DIRECT_SCRAPE_INTERVAL_MS, scrapeMs: DIRECT_SCRAPE_INTERVAL_MS };

/**
 * Returns how often the plan's counters are scraped and polled, and how late they are reported. One timing serves all
 * metrics: that of direct scraping if it covers them all, else that of an error metric's provider that reports late and
 * in time buckets, and else that of the ordinary scrapes. A mixed plan thus gets the timing of its slower source.
 */
const selectForecastTimings = (plan: Plan) => {
  const { metrics, timings, directScrape } = plan;
  const provider = findDelayedProvider({ ...plan, metrics: metrics.filter(({ kind }) => kind === 'counted') });
  const providerDelayMs = provider?.delayMs ?? 0;
  const counters = metrics.filter(({ kind }) => kind !== 'measured');
  if (counters.every(({ name }) => directScrape?.metrics.includes(name)))
    return { ...DIRECT_SCRAPE_TIMINGS, providerDelayMs };
  if (provider !== null) return { pollIntervalMs: provider.bucketMs, scrapeMs: provider.bucketMs, providerDelayMs };
  // `counterIntervalMs` may be that of a faster source, but `minWindowMs` is always a multiple of the ordinary scrapes.
  const scrapeMs = timings.minWindowMs / SCRAPES_PER_FULL_WINDOW;
  return { pollIntervalMs: timings.queryIntervalMs, scrapeMs, providerDelayMs };
};

const TRICKLE_RESPONSES_MS: Ms = 10_000;

/** Returns the shares and durations that the plan's steps have in a healthy rollout. */
const buildForecastSchedule = (plan: Plan): ForecastSchedule => {
  const steps = plan.steps.map(({ weight }, index) => ({
    share: weight / ALL_TRAFFIC,
    ms: computeMinStepDuration(plan, index),
  }));
  const schedule = { ...selectForecastTimings(plan), steps, analysis: plan.analysis };
  if (plan.trickle === undefined) return schedule;
  // The trickle waits for its responses and then for a scrape, but gets at most half of the first step.
  const trickleMs = Math.min((steps[0]?.ms ?? 0) / 2, TRICKLE_RESPONSES_MS + schedule.scrapeMs);
  return { ...schedule, trickle: { share: plan.trickle.weight / ALL_TRAFFIC, ms: trickleMs } };
};

/** Runs the power analysis on one metric's history of user requests, or says why that is impossible. */
const forecastMetric = (
  plan: Plan,
  schedule: ForecastSchedule,
  spec: PlannedCounter,
  samples: readonly Sample[],
): Result<ForecastInput, Extract<MetricForecast, { readonly kind: 'unknown' }>['unavailableReason']> => {
  const sample = samples.find(({ metric, version }) => metric === spec.name && version === 'stable');
  if (sample?.kind === 'error') return problem({ kind: 'error', message: sample.message });
  if (sample?.kind !== 'counters' && sample?.kind !== 'buckets') return problem({ kind: 'empty' });
  const calibration = getMetricCalibration(plan.analysis, spec.name);
  const users = withoutProbesInHistory(sample, spec.signals);
  if (findIdlePeriod(users, spec.signals) !== null) return problem({ kind: 'idle' });
  // An error metric has one stream, which has no bound. A latency metric without any bound has no stream.
  const bounds = spec.kind === 'counted' ? [null] : calibration.latencyBounds;
  const streams = bounds.map((latencyBound) => ({ latencyBound, intervals: listPodIntervals(users, latencyBound) }));
  const intervals = streams[0]?.intervals;
  if (intervals === undefined) return problem({ kind: 'bounds' });
  if (intervals.length === 0) return problem({ kind: 'empty' });
  const durationMs = measureTimeSpan(intervals);
  const { requests } = sumRequestCounts(intervals);
  // A stream has only the series with its bound, so it can lack requests although the whole history has some.
  if (requests === 0 || durationMs === 0) return problem({ kind: 'idle' });

  // All streams count the same requests, so the first one's total serves for each.
  const failureRates = streams.map(({ latencyBound, intervals }) => {
    const { failures } = sumRequestCounts(intervals);
    return { latencyBound, failures, failureRatio: computeFailureRatio({ requests, failures }) };
  });
  const requestsPerSecond = (1_000 * requests) / durationMs;
  const profile = { spec, calibration, requestsPerSecond, failureRatios: failureRates };
  const { dispersion, tolerance } = calibration;
  const unit = spec.kind === 'latency' ? spec.unit : null;
  const history = { dispersion, tolerance, durationMs, requests, requestsPerSecond, failureRates, unit };
  const power = estimatePower(profile, schedule);
  return ok({ ...profile, streams, powerAnalysis: { kind: 'known', ...history, ...power } });
};

/** Estimates which regressions each step detects on its own, which the whole plan does, and what an outage costs. */
const estimatePower = (profile: TrafficProfile, schedule: ForecastSchedule) => ({
  steps: schedule.steps.map(({ share, ms }, index) => ({
    weight: Math.round(share * ALL_TRAFFIC),
    durationMs: ms,
    stepDetections: estimateDetectionTimes(profile, schedule, index, index),
  })),
  detections: estimateDetectionTimes(profile, schedule, 0, schedule.steps.length - 1),
  totalFailureCost: estimateCostOfFullyBrokenCanary(profile, schedule),
});

const INTERVAL_MULTIPLIERS = [1.5, 2, 3, 4, 5, 6, 8, 10, 15, 20, 30, 60];
/** A longer interval is only suggested if the rollout stays within this time, because users would not wait longer. */
const MAX_SUGGESTED_ROLLOUT_MS: Ms = 2 * 3_600_000;
/** The multiples of stable's failure rate that a plan should detect. */
const DETECTION_GOALS = { preferred: 2, fallback: 5 } as const;

/**
 * Returns the smallest multiple of stable's failure rate that is detected reliably if each step takes `stretch` times
 * as long. Returns null if only a canary that fails every request is detected, or not even that.
 */
const findSmallestDetectedFactor = (profile: TrafficProfile, schedule: ForecastSchedule, stretch: number) => {
  const steps = schedule.steps.map((step) => ({ ...step, ms: step.ms * stretch }));
  const detections = estimateDetectionTimes(profile, { ...schedule, steps }, 0, steps.length - 1);
  // The detections are in ascending order of size, and end with `all`.
  const factor = detections.find(({ isReliable, medianMs }) => isReliable && medianMs !== null)?.regressionFactor;
  return factor === undefined || factor === 'all' ? null : factor;
};

/**
 * Suggests the shortest step interval that meets the preferred goal, or else the fallback. The steps may take at most
 * half of the `timeout`. If no interval meets either goal, it reports too little traffic. Returns null if the plan
 * already meets the best goal within reach, or if stable has no failures to multiply.
 */
const suggestLongerInterval = (
  profile: TrafficProfile,
  schedule: ForecastSchedule,
  plan: Plan,
): ForecastAdvice | null => {
  const [first] = schedule.steps;
  if (first === undefined || profile.failureRatios.every(({ failureRatio }) => failureRatio === 0)) return null;
  const detectedNow = findSmallestDetectedFactor(profile, schedule, 1);
  const maxRolloutMs = Math.min(plan.timings.timeoutMs / 2, MAX_SUGGESTED_ROLLOUT_MS);
  const maxStretch = maxRolloutMs / sumBy(schedule.steps, ({ ms }) => ms);
  for (const goal of [DETECTION_GOALS.preferred, DETECTION_GOALS.fallback]) {
    if (detectedNow !== null && detectedNow <= goal) return null;
    for (const stretch of INTERVAL_MULTIPLIERS.filter((multiplier) => multiplier <= maxStretch)) {
      const detectedThen = findSmallestDetectedFactor(profile, schedule, stretch);
      if (detectedThen === null || detectedThen > goal) continue;
      const change = { beforeChange: detectedNow, afterChange: detectedThen };
      return { kind: 'interval', factor: stretch, firstIntervalMs: first.ms * stretch, ...change };
    }
  }
  return { kind: 'little-traffic', worse: DETECTION_GOALS.fallback };
};

/** Direct scraping needs a broad RBAC permission, so it must save half the failed requests, and at least this many. */
const MIN_SAVED_REQUESTS = 10;
const MIN_SLOW_SCRAPE_INTERVAL_MS: Ms = 5_000;

/** Suggests scraping the pods directly if that rolls back a fully broken canary after far fewer requests. */
const suggestDirectScraping = (profile: TrafficProfile, schedule: ForecastSchedule): ForecastAdvice | null => {
  if (schedule.scrapeMs < MIN_SLOW_SCRAPE_INTERVAL_MS) return null;
  const directSchedule = { ...schedule, ...DIRECT_SCRAPE_TIMINGS, providerDelayMs: 0 };
  const beforeChange = estimateCostOfFullyBrokenCanary(profile, schedule);
  const afterChange = estimateCostOfFullyBrokenCanary(profile, directSchedule);
  if (beforeChange === null || afterChange === null) return null;
  const savedRequests = beforeChange.requests - afterChange.requests;
  const isWorthwhile = savedRequests >= Math.max(MIN_SAVED_REQUESTS, afterChange.requests);
  return isWorthwhile ? { kind: 'sooner', beforeChange, afterChange } : null;
};
