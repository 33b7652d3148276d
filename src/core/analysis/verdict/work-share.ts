// Compares the work that the canary did in the steps with its weights.

import type { MetricState, StepTraffic } from '../../../base/model/metric.ts';
import { canAnswer } from '../../../base/model/planned-metric.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { hasStickySessions } from '../../../base/model/sticky.ts';
import { isWorker } from '../../../base/model/worker.ts';
import { formatCount, formatWeight } from '../../../base/util/format.ts';
import { sumBy } from '../../../base/util/sums.ts';
import { ALL_TRAFFIC } from '../../../base/util/units.ts';
import { type EventRate, scoreHigherRate, scorePoissonShortfall } from '../statistics/poisson.ts';
import { MIN_EXPECTED_REQUESTS } from './unanswered.ts';

const MIN_LOG_ODDS = Math.log(1_000);

/** The canary's count as `events`, and its weight's share of both versions' counts as `exposure`. */
const measureShare = ({ plan }: Rollout, steps: readonly StepTraffic[]): EventRate => {
  let [events, exposure] = [0, 0];
  for (const { step, canary, stable } of steps) {
    events += canary;
    exposure += ((canary + stable) * (plan.steps[step]?.weight ?? 0)) / ALL_TRAFFIC;
  }
  return { events, exposure };
};

/**
 * With session affinity, the weight splits clients, and one busy client can give the canary any share. `ignore-first`
 * leaves the canary's new pods out of the counts, and only own counters leave that time out for stable too.
 */
const doCountsFollowWeight = ({ plan: { target, analysis, metrics } }: Rollout): boolean => {
  if (hasStickySessions(target) || target.routeAffinity !== undefined) return false;
  return analysis.ignoreFirstMs === 0 || metrics.some((spec) => spec.origin === 'counters' && canAnswer(spec, 'share'));
};

/** Chance must be ruled out for a canary that does this multiple of the least acceptable work. */
const LOW_SHARE_MARGIN = 1.5;

/** Returns the canary's work in these steps if it is below `minPart` of its share, and otherwise null. */
export const findLowShare = (rollout: Rollout, steps: readonly StepTraffic[], minPart: number): EventRate | null => {
  const share = measureShare(rollout, steps);
  const minCount = minPart * share.exposure;
  if (!doCountsFollowWeight(rollout) || share.exposure < MIN_EXPECTED_REQUESTS || share.events >= minCount) return null;
  return scorePoissonShortfall(share.events, LOW_SHARE_MARGIN * minCount) >= MIN_LOG_ODDS ? share : null;
};

/** Stable may count this multiple of the canary's responses for its weight, because scrapes and weights are not exact. */
const RESPONSE_TOLERANCE = 1.1;
const MIN_LOG_ODDS_OF_FEWER_RESPONSES = Math.log(100);

/** Returns the canary's responses if they are fewer, for its weight, than stable's. This also finds a small loss. */
export const findFewerResponses = (rollout: Rollout, steps: readonly StepTraffic[]): EventRate | null => {
  const canary = measureShare(rollout, steps);
  const total = sumBy(steps, (step) => step.canary + step.stable);
  const stable = { events: total - canary.events, exposure: total - canary.exposure };
  const logOdds = scoreHigherRate(stable, canary, RESPONSE_TOLERANCE);
  return doCountsFollowWeight(rollout) && logOdds >= MIN_LOG_ODDS_OF_FEWER_RESPONSES ? canary : null;
};

/** Returns a text such as `finished 120 jobs, although its share was about 720`. */
export const formatWorkShare = ({ plan }: Rollout, { events, exposure }: EventRate): string => {
  const work = isWorker(plan) ? `finished ${formatCount(events)} jobs` : `served ${formatCount(events)} requests`;
  return `${work}, although its share was about ${formatCount(exposure)}`;
};

/** Probes, scrapes and a load balancer's health checks together send a pod at most this many requests a minute. */
const MAX_PROBES_PER_MINUTE = 120;
/** A pod's count has not risen if it stays within this factor, and this many requests for the ends of the period. */
const FLAT_COUNT = { factor: 1.1, extraRequests: 2 } as const;
/** Each pod's part of the weight must have risen, and its share of the counts fallen behind, by this factor. */
const MIN_FALL_BEHIND_WEIGHT = 1.5;

const countPerPodMinute = ({ canary, canaryPodMs }: StepTraffic): number => (60_000 * canary) / canaryPodMs;

/** True if the canary's counts in a step are so low that they may all be probes. */
export const mayBeOnlyProbes = (step: StepTraffic): boolean => countPerPodMinute(step) <= MAX_PROBES_PER_MINUTE;

/**
 * Describes counts that stayed the same on each canary pod while its weight rose, as only probes do. Returns null if
 * they rose, or if that cannot be known. Without a router, probes and users both rise with the number of pods.
 */
export const describeCountsOfProbes = (rollout: Rollout, { traffic }: MetricState): string | null => {
  const { plan } = rollout;
  const [first, last] = [traffic?.countsByStep[0], traffic?.countsByStep.at(-1)];
  // Generated load and testers also send requests that do not follow the weight.
  const hasOnlyUsers = plan.load === undefined && plan.target.preview === undefined;
  if (plan.capabilities.splitUnit === 'pods' || !hasOnlyUsers || !doCountsFollowWeight(rollout)) return null;
  if (!first?.canaryPodMs || !last?.canaryPodMs || last.ms < 2 * plan.timings.counterIntervalMs) return null;

  const getWeightPerPod = ({ step, ms, canaryPodMs }: StepTraffic): number =>
    ((plan.steps[step]?.weight ?? 0) * ms) / canaryPodMs;
  if (getWeightPerPod(last) < MIN_FALL_BEHIND_WEIGHT * getWeightPerPod(first)) return null;
  const flatCount = (first.canary * last.canaryPodMs) / first.canaryPodMs;
  const maxCount = FLAT_COUNT.factor * flatCount + (FLAT_COUNT.extraRequests * last.canaryPodMs) / last.ms;
  if (last.canary > maxCount || !mayBeOnlyProbes(first)) return null;
  const [before, after] = [measureShare(rollout, [first]), measureShare(rollout, [last])];
  if (scoreHigherRate(before, after, MIN_FALL_BEHIND_WEIGHT) < MIN_LOG_ODDS) return null;
  const format = (step: StepTraffic): string =>
    `${formatCount(countPerPodMinute(step))} at ${formatWeight(plan.steps[step.step]?.weight ?? 0)}`;
  return `served only what looks like health probes, because its requests per pod and minute did not rise with its weight (${format(first)}, ${format(last)})`;
};
