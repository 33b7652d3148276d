// Detects a canary that stops responding at full load. An app never counts a request that hangs, and a router counts it
// only when the client gives up. Until then, the only sign is that responses are missing.

import { areCountsComplete, type MetricState, type StepTraffic } from '../../../base/model/metric.ts';
import { isDetectingHangs } from '../../../base/model/planned-metric.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import { hasStickySessions } from '../../../base/model/sticky.ts';
import { formatPodCount } from '../../../base/util/format.ts';
import { ALL_TRAFFIC, type Ms } from '../../../base/util/units.ts';
import { MAX_SCRAPE_INTERVALS_APART } from '../counting/alignment.ts';
import { findRateInHistory, getMetricCalibration } from '../counting/calibration.ts';
import {
  countUnscrapedCanaryPods,
  getLastingScrapeFailureMs,
  getNewestScrapeTime,
  listLastCanaryScrapes,
} from '../counting/failed-scrapes.ts';
import { computeObservedMs, computeServiceRequestRate, countAllRequests } from '../counting/service-counts.ts';
import { computeScrapedPodShare, listFirstPodScrapeTimes } from '../counting/step-traffic.ts';
import { canRecheckMetric } from '../experiments/doubt.ts';
import { buildFailure, buildVerdict } from '../questions/answer.ts';
import { answerServiceTotal } from '../questions/share/service-total.ts';
import { type EventRate, scorePoissonExcess, scorePoissonShortfall } from '../statistics/poisson.ts';
import { findExplainingRecheck } from '../windows/rechecks.ts';
import { type Check, hasReachedMaxHold } from './check.ts';

/** The first scrapes at full load are suspect if they have clearly less than this share of the expected responses. */
const MIN_SHARE_OF_EXPECTED_RESPONSES = 0.9;
const MIN_LOG_ODDS_TO_WAIT = Math.log(10);

interface LossLimits {
  /** The stage waits until it is ruled out that the canary answers only this share of its requests. */
  readonly answeredShareToRuleOut: number;
  /** The last step may have had this multiple of the responses at full load, because traffic drifts. */
  readonly maxDriftFactor: number;
}

/**
 * The steps usually find small losses, so full load looks only for large ones, which saves many good releases a scrape.
 * With sticky sessions or a selector switch, the steps cannot show a loss, so the limits are tighter.
 */
const getLossLimits = ({ plan }: Rollout): LossLimits =>
  hasStickySessions(plan.target) || plan.target.selectors !== undefined
    ? { answeredShareToRuleOut: 0.5, maxDriftFactor: 1.2 }
    : { answeredShareToRuleOut: 0.25, maxDriftFactor: 1.5 };

const hasAllTraffic = ({ stage, traffic }: Rollout): boolean =>
  hasStageFlag(stage, 'isFullLoad') || (hasStageFlag(stage, 'holdsStep') && traffic.desired.canary === ALL_TRAFFIC);

/** Returns both versions' responses in the last step that split the traffic, once the canary has all of it. */
const findLastStepTraffic = (rollout: Rollout, metric: MetricState): StepTraffic | undefined =>
  hasAllTraffic(rollout) && areCountsComplete(metric) ? metric.traffic?.countsByStep.at(-1) : undefined;

/** Returns the responses that the canary would have had in a step at weight 100%. 40 responses at 50% give 80. */
const scaleToFullWeight = ({ plan }: Rollout, { step, canary, stable }: StepTraffic): number => {
  // With `sticky`, the canary's share can differ from its weight, and it gets every client at 100%. `hasStickySessions`
  // would include a route's own cookie, which keeps stable's clients on stable even then.
  if (plan.target.sticky !== undefined) return canary + stable;
  // Stable's count is not added, because it may include requests that never reach the canary.
  const weight = plan.steps[step]?.weight;
  return weight === undefined ? canary : canary / (weight / ALL_TRAFFIC);
};

/**
 * Returns the canary's responses in its scrapes that end after `since`, when full load began, and those that the last
 * step predicts. A scrape can span that moment, so the prediction has one part before it and one after it.
 */
const predictResponses = (rollout: Rollout, metric: MetricState, lastStep: StepTraffic, since: Ms) => {
  const scrapes = metric.recentScrapes?.readings.canary ?? [];
  // Each scrape is of one target, which has an equal part of the canary's rate. Pods without a scrape have theirs too.
  const targets = new Set(scrapes.map(({ pod }) => pod)).size / computeScrapedPodShare(rollout, metric, 'canary');
  const lastStepRatePerTarget = lastStep.canary / lastStep.ms / targets;
  const fullLoadRatePerTarget = scaleToFullWeight(rollout, lastStep) / lastStep.ms / targets;
  let [responses, expectedInLastStep, expectedAtFullLoad] = [0, 0, 0];
  for (const { from, to, requests } of scrapes.filter((scrape) => scrape.to > since)) {
    responses += requests;
    expectedInLastStep += lastStepRatePerTarget * Math.max(0, since - from);
    expectedAtFullLoad += fullLoadRatePerTarget * (to - Math.max(since, from));
  }
  return { responses, expectedInLastStep, expectedAtFullLoad };
};

/**
 * Compares the canary's responses since the start of full load with what the last step predicts. The result only
 * decides how long the stage waits. It is `missing` if they clearly fall short, `as-expected` once a large loss is
 * ruled out or if there is no step to compare with, and `unclear` in between.
 */
export const assessFullLoad = (
  rollout: Rollout,
  metric: MetricState,
  since: Ms,
): 'missing' | 'unclear' | 'as-expected' => {
  const lastStep = findLastStepTraffic(rollout, metric);
  if (lastStep === undefined) return 'as-expected';
  const { responses, expectedInLastStep, expectedAtFullLoad } = predictResponses(rollout, metric, lastStep, since);
  const minResponses = MIN_SHARE_OF_EXPECTED_RESPONSES * (expectedInLastStep + expectedAtFullLoad);
  if (scorePoissonShortfall(responses, minResponses) >= MIN_LOG_ODDS_TO_WAIT) return 'missing';
  const responsesWithHangs = expectedInLastStep + expectedAtFullLoad * getLossLimits(rollout).answeredShareToRuleOut;
  return scorePoissonExcess(responses, responsesWithHangs) >= MIN_LOG_ODDS_TO_WAIT ? 'as-expected' : 'unclear';
};

/**
 * Returns the rate that full load must match, as responses in a number of milliseconds, or null. It is the last step's,
 * or a later recheck's. A selector switch has no such step, and stable's history takes its place.
 */
const findExpectedResponses = (rollout: Rollout, metric: MetricState): EventRate | null => {
  const { plan, record } = rollout;
  // In this recheck the total stayed low without the canary, so traffic has fallen. Its `baseline` has the new rate.
  const recheck = findExplainingRecheck(rollout, metric.name, 'unanswered');
  // While a step at 100% is still running, a recheck from any time counts.
  const stepsEndedAt = record.steps.at(-1)?.endedAt ?? 0;
  if (recheck?.baseline != null && recheck.startedAt >= stepsEndedAt)
    return { events: countAllRequests(recheck.baseline.counts), exposure: recheck.baseline.ms };
  const lastStep = findLastStepTraffic(rollout, metric);
  if (lastStep !== undefined) return { events: lastStep.canary + lastStep.stable, exposure: lastStep.ms };
  if (plan.target.selectors === undefined) return null;
  const history = findRateInHistory(plan.analysis, metric.name);
  return history && { events: history.requests, exposure: history.durationMs };
};

/** Returns how many scrape targets count the canary's requests: its ready pods or the router's, and at least 1. */
const countCanaryTargets = (rollout: Rollout, metric: MetricState): number => {
  const seriesNamePods = listFirstPodScrapeTimes(rollout, metric, 'canary').length > 0;
  if (seriesNamePods) return Math.max(1, rollout.observation?.canary?.ready ?? 0);
  return Math.max(1, listLastCanaryScrapes(rollout, metric).size);
};

/** True if the last scrape of a canary target has failed. The service's request rate would then come out too low. */
const lacksCanaryScrapes = (rollout: Rollout, metric: MetricState): boolean => {
  const since = getNewestScrapeTime(metric) - MAX_SCRAPE_INTERVALS_APART * rollout.plan.timings.counterIntervalMs;
  const lastScrapes = [...listLastCanaryScrapes(rollout, metric).values()];
  return lastScrapes.filter((at) => at >= since).length < countCanaryTargets(rollout, metric);
};

/** A target that is scraped late, or read from a lagging Prometheus replica, is not in the request rate yet. */
const wasWholeCanaryScrapedSince = (rollout: Rollout, metric: MetricState, since: Ms): boolean => {
  const scrapes = metric.recentScrapes?.readings.canary.filter(({ from }) => from >= since) ?? [];
  return new Set(scrapes.map(({ pod }) => pod)).size >= countCanaryTargets(rollout, metric);
};

/** The canary is not promoted while the scrapes of this share of its pods fail. */
const MAX_UNSCRAPED_POD_SHARE = 0.1;

/** Holds a canary with overdue scrapes, and fails it only if that lasts. A pod that hangs may serve no metrics. */
const checkCanaryIsScraped: Check = (rollout, spec, metric) => {
  const minPods = Math.max(1, MAX_UNSCRAPED_POD_SHARE * (rollout.observation?.canary?.ready ?? 0));
  const overdueMs = MAX_SCRAPE_INTERVALS_APART * rollout.plan.timings.counterIntervalMs;
  const pods = countUnscrapedCanaryPods(rollout, metric, overdueMs);
  if (pods < minPods || spec.onNoData === 'ignore') return null;
  const explanation = `the scrapes of ${formatPodCount(pods)} of the canary fail at full load`;
  if (countUnscrapedCanaryPods(rollout, metric, getLastingScrapeFailureMs(rollout)) >= minPods)
    return buildFailure('not-scraped', explanation);
  return hasReachedMaxHold(rollout) ? null : buildVerdict('held', explanation);
};

/** A step at 100% counts as long after this many scrapes, each of at least `minScrapeMs`. */
const LONG_STEP = { scrapes: 3, minScrapeMs: 15_000 } as const;
/** Where the total is a poor guide, only a fall by this factor is suspect. That errs towards missing a hang. */
const LOOSE_DRIFT_FACTOR = 4;

/** Returns the factor by which the service's rate of responses may fall at full load without being suspect. */
const getMaxDriftFactor = (rollout: Rollout, metric: MetricState, verifiedAt: Ms): number => {
  const { plan, stage } = rollout;
  // Traffic drifts further during a long step at 100%.
  const longStepMs = LONG_STEP.scrapes * Math.max(LONG_STEP.minScrapeMs, plan.timings.counterIntervalMs);
  const isLongStep = hasStageFlag(stage, 'holdsStep') && getNewestScrapeTime(metric) - verifiedAt > longStepMs;
  // Open connections stay on stable after a selector switch. If it is no longer scraped, the total lacks them.
  const isStableUnseen =
    plan.target.selectors !== undefined && !metric.recentScrapes?.readings.stable.some(({ to }) => to > verifiedAt);
  return isLongStep || isStableUnseen ? LOOSE_DRIFT_FACTOR : getLossLimits(rollout).maxDriftFactor;
};

/** Asks for a recheck if the service's whole scrapes since `verifiedAt` have far fewer responses than `before`. */
const askServiceTotal = (rollout: Rollout, metric: MetricState, before: EventRate, verifiedAt: Ms) => {
  if (!wasWholeCanaryScrapedSince(rollout, metric, verifiedAt)) return null;
  const { analysis, timings } = rollout.plan;
  const observedMs = computeObservedMs(metric, verifiedAt, timings.counterIntervalMs);
  return answerServiceTotal({
    before,
    now: { events: computeServiceRequestRate(metric, verifiedAt) * observedMs, exposure: observedMs },
    maxDriftFactor: getMaxDriftFactor(rollout, metric, verifiedAt),
    // Unless the history has measured its bursts, traffic is taken to vary as a Poisson count does.
    dispersion: getMetricCalibration(analysis, metric.name).traffic?.dispersion ?? 1,
  });
};

/**
 * Asks whether a canary with all traffic still responds. A fall of the service's total asks for a recheck. While failed
 * scrapes make that total unknown, they hold or fail the canary in its place.
 */
export const askShareAtFullLoad: Check = (rollout, spec, metric) => {
  const { verifiedAt } = rollout.stage;
  if (!hasAllTraffic(rollout) || verifiedAt === null || !isDetectingHangs(spec)) return null;
  // The test needs an earlier total, and a recheck to tell a hang from a dip in traffic. Failed scrapes are judged only
  // where they keep this test from running.
  const before = findExpectedResponses(rollout, metric);
  if (!before?.events || !canRecheckMetric(rollout, spec, 'unanswered')) return null;
  if (lacksCanaryScrapes(rollout, metric)) return checkCanaryIsScraped(rollout, spec, metric);
  return askServiceTotal(rollout, metric, before, verifiedAt);
};
