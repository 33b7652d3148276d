// For each symptom that a control can explain: how it is measured in the canary and in the control. While a control
// runs, a metric's pod histories and its `canary` counts are those of the control's pods.

import type { MetricState } from '../../../base/model/metric.ts';
import type { PlannedCounter } from '../../../base/model/planned-metric.ts';
import type { ScrapeReading } from '../../../base/model/readings.ts';
import type { Control, SymptomLevel } from '../../../base/model/recheck.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { hasStickySessions } from '../../../base/model/sticky.ts';
import { FIRST_REQUESTS } from '../../../base/model/warm-up.ts';
import { sumBy } from '../../../base/util/sums.ts';
import { ALL_TRAFFIC, type Ms, type VersionRole } from '../../../base/util/units.ts';
import { countRequestsInRange, groupByPod } from '../counting/intervals.ts';
import { countTrickleSuccesses, MIN_TRICKLE_SUCCESSES } from '../counting/trickle-successes.ts';
import { isClearlySlower, measureLaterHalf } from '../questions/speed/lasting-slowdown.ts';
import { hasCanaryMissedWarmUp } from '../questions/speed/warm-up-end.ts';
import { type EventRate, scoreHigherRate, scorePoissonShortfall } from '../statistics/poisson.ts';
import { MIN_ANSWERED_SHARE, RELEVANT_SLOWDOWN } from '../statistics/tolerances.ts';
import { listPodHistories, sumPeriods } from '../windows/pod-history.ts';
import { computeRelativeLatency, haveFastPodsSlowedDown } from '../windows/pod-trend.ts';
import {
  computeLatencyAllowance,
  computeSignificantFactor,
  findFailuresAtStart,
  measureWarmUp,
  NO_WARM_UP,
} from '../windows/warm-up.ts';
import { findSlowestRoute, isRouteSlowOnlyInCanary, measureRouteLevels } from './slow-route.ts';

interface ControlReading {
  readonly measured: SymptomLevel;
  /** False while more requests could change the result. If the control's time is up, the reading counts as it is. */
  readonly isComplete: boolean;
  /** The warm-up or bypass that any version has, which may excuse the canary. Unset if the control lacks it. */
  readonly explanation?: Pick<Control, 'warmUp' | 'routedShare' | 'slowRoute' | 'laterHalf'>;
}

interface ControlTest {
  /** Returns the canary's level and the requests to match, or null if a control cannot explain this finding. */
  readonly measureCanary: (rollout: Rollout, spec: PlannedCounter, metric: MetricState) => SymptomLevel | null;
  /** Returns null if too few of the control's requests have been counted. */
  readonly measureControl: (rollout: Rollout, running: RunningControl) => ControlReading | null;
}

/** A control, with the metric whose finding it tests. */
export interface RunningControl {
  readonly control: Control;
  readonly spec: PlannedCounter;
  readonly metric: MetricState;
}

/** Returns the fewest requests that any pod has served, or 0 until this many pods have served some. */
const countRequestsOfYoungestPod = (metric: MetricState, pods = 1): number => {
  const requests = listPodHistories(metric).map((periods) => sumPeriods(periods, 'requests'));
  return requests.length < pods ? 0 : Math.round(Math.min(...requests));
};

const countRequests = (metric: MetricState): number =>
  Math.round(sumPeriods(listPodHistories(metric).flat(), 'requests'));

/** Returns the pods' latency as a multiple of stable's. 10 requests at 3 times its mean sum to 20 `extraLatency`. */
const measureLatency = (metric: MetricState): number => {
  const periods = listPodHistories(metric).flat();
  return 1 + sumPeriods(periods, 'extraLatency') / Math.max(1, sumPeriods(periods, 'requests'));
};

/** A control is fast if it is within the tolerance, and nearer to stable than to the canary. */
const isControlFast = (control: SymptomLevel, canary: SymptomLevel): boolean =>
  control.level < Math.min(RELEVANT_SLOWDOWN.factor, 1 + Math.abs(canary.level - 1) / 2);

/** True once a slow control has shown enough of its warm-up. */
const hasSlowControlRunLongEnough = ({ canary, pods, laterHalf }: Control, metric: MetricState): boolean => {
  // A second scrape shows how the latency falls.
  if (listPodHistories(metric).some((periods) => periods.length < 2)) return false;
  // Only the last control has `laterHalf`. It runs for as many requests as all canary pods had.
  if (laterHalf !== undefined) return countRequests(metric) >= laterHalf.requests;
  // The canary's next pods will get older than its first ones, whose youngest had `canary.requests`. So each pod of the
  // control covers one more age group, which doubles the age.
  return countRequestsOfYoungestPod(metric, pods) >= 2 * Math.max(FIRST_REQUESTS, canary.requests);
};

/** A control counts as fast once each of its pods has served this many requests. */
const MIN_REQUESTS_OF_FAST_POD = 4 * FIRST_REQUESTS;

/** True if the pods' first scrapes are clearly slow. A busy control's mean hides that, but a young canary's does not. */
const hasColdStart = (metric: MetricState): boolean => {
  const firstPeriods = listPodHistories(metric).flatMap((periods) => periods.filter(({ age }) => age < FIRST_REQUESTS));
  const chanceFactor = computeSignificantFactor(sumPeriods(firstPeriods, 'requests'));
  return computeRelativeLatency(firstPeriods) / chanceFactor >= RELEVANT_SLOWDOWN.factor;
};

/**
 * Measures a control's latency, or returns null until its first requests are counted. A fast control explains at most a
 * cold start. A slow one gives its warm-up, and its own level beside the canary's `slowRoute` and `laterHalf`.
 */
const measureControlLatency = ({ control, metric }: RunningControl): ControlReading | null => {
  const { canary, pods, slowRoute, laterHalf } = control;
  const warmUp = measureWarmUp('latency', metric);
  if (warmUp === null) return null;
  const measured = { level: measureLatency(metric), requests: countRequests(metric) };
  if (isControlFast(measured, canary)) {
    const isComplete = countRequestsOfYoungestPod(metric, pods) >= MIN_REQUESTS_OF_FAST_POD;
    // Beside long polls, means are mostly chance. The canary's may then be low, or the control's below stable's.
    const canExplain = canary.level >= RELEVANT_SLOWDOWN.factor && measured.level >= 1 && hasColdStart(metric);
    return { measured, isComplete, ...(canExplain && { explanation: { warmUp } }) };
  }

  const onRoute = slowRoute && measureRouteLevels(metric).get(slowRoute.route);
  const explanation = {
    warmUp,
    ...(onRoute && { slowRoute: { ...slowRoute, measured: onRoute } }),
    ...(laterHalf && { laterHalf: { ...laterHalf, measured: measureLaterHalf(listPodHistories(metric)) } }),
  };
  return { measured, isComplete: hasSlowControlRunLongEnough(control, metric), explanation };
};

/** The level is the latency as a multiple of stable's. Pods that were fast and became slow are not warming up. */
const slownessTest: ControlTest = {
  measureCanary: (_rollout, _spec, metric) =>
    haveFastPodsSlowedDown(metric)
      ? null
      : { level: measureLatency(metric), requests: countRequestsOfYoungestPod(metric) },
  measureControl: (_rollout, running) => measureControlLatency(running),
};

/** A pod's first age groups may hold a short cold start, which says nothing about its later requests. */
const COLD_START_GROUPS = 3;

/**
 * Repeats the last age group of a warm-up that outlasted the cold start, because a control may run out of time before
 * it is as old as the canary. Later groups are taken to halve, so [4, 3, 2, 2] goes on with 2, 1, and [4, 2] with 1.
 */
const extendWarmUp = (extraLatency: readonly number[]): readonly number[] =>
  extraLatency.length > COLD_START_GROUPS ? [...extraLatency, ...extraLatency.slice(-1)] : extraLatency;

/**
 * Returns the canary's latency as a multiple of what its control's warm-up allows, or 1 for another symptom. The
 * allowance is a sum of extra latency, in multiples of stable's mean. If 100 requests are allowed 50, they may take 1.5
 * times as long as on stable, and a canary that takes 3 times as long gives 2. A fast control has no warm-up.
 */
export const computeUnexplainedSlowdown = ({ symptom, canary, warmUp = NO_WARM_UP }: Control): number => {
  if (symptom !== 'slowness') return 1;
  const extraLatency = extendWarmUp(warmUp.extraLatency);
  // The canary's count is rounded, and may be 0.
  const requests = Math.max(1, canary.requests);
  const allowance = computeLatencyAllowance({ ...warmUp, extraLatency }, { age: 0, requests });
  const allowedLevel = 1 + allowance / requests;
  return canary.level / allowedLevel;
};

/** Returns what a control for slowness must be compared with, from the canary's pods before they are replaced. */
export const recordCanaryWarmUp = (metric: MetricState): Pick<Control, 'canaryExtraLatency' | 'slowRoute'> => {
  const [warmUp, slowRoute] = [measureWarmUp('latency', metric), findSlowestRoute(metric)];
  return { ...(warmUp && { canaryExtraLatency: warmUp.extraLatency }), ...(slowRoute && { slowRoute }) };
};

/** True if the last control ended clearly faster than the canary did after as many requests. */
export const hasControlOvertakenCanary = ({ laterHalf }: Control): boolean =>
  laterHalf?.measured !== undefined && isClearlySlower(laterHalf.canary, laterHalf.measured, RELEVANT_SLOWDOWN.factor);

/** True if the canary is slow in another way than the control: on another route, or without getting faster. */
export const isSlownessUnlikeControl = (control: Control): boolean =>
  hasCanaryMissedWarmUp(control) || hasControlOvertakenCanary(control) || isRouteSlowOnlyInCanary(control);

/** The level is the number of failures at each pod's start. A control with half of the canary's has the symptom. */
const firstFailuresTest: ControlTest = {
  measureCanary: (_rollout, _spec, metric) => {
    const level = findFailuresAtStart(metric);
    return level === null ? null : { level, requests: countRequestsOfYoungestPod(metric) };
  },
  measureControl: (_, { control: { canary, pods }, metric }) => {
    const warmUp = measureWarmUp('counted', metric);
    if (warmUp === null) return null;
    const measured = { level: warmUp.failures, requests: countRequests(metric) };
    const hasSymptom = measured.level >= canary.level / 2;
    // A control that fails must also show that this ends, so it serves `FIRST_REQUESTS` beyond its failures. One that
    // does not fail needs only its first requests, or as few as the canary had.
    const minRequests = hasSymptom ? FIRST_REQUESTS + measured.level : Math.min(FIRST_REQUESTS, canary.requests);
    const isComplete = countRequestsOfYoungestPod(metric, pods) >= minRequests;
    return { measured, isComplete, ...(hasSymptom && { explanation: { warmUp } }) };
  },
};

/** Counts each version's responses while all pods have whole scrapes since `since`. Both are 0 if a pod has none. */
const countConcurrentResponses = ({ recentScrapes }: MetricState, since: Ms) => {
  const { canary = [], stable = [] } = recentScrapes?.readings ?? {};
  const wholeScrapes = [canary, stable].flatMap((readings) =>
    groupByPod(readings).map((scrapes) => scrapes.filter(({ from }) => from >= since)),
  );
  const from = Math.max(...wholeScrapes.map((scrapes) => scrapes[0]?.from ?? 0));
  const to = Math.min(...wholeScrapes.map((scrapes) => scrapes.at(-1)?.to ?? 0));
  const count = (readings: readonly ScrapeReading[]) =>
    sumBy(readings, (each) => countRequestsInRange(each, { from, to }));
  return { canary: count(canary), stable: count(stable) };
};

/** At a weight of 20%, 400 responses of stable predict 100 `requests`. 60 of the canary give a `level` of 0.6. */
const toResponseLevel = (counts: Readonly<Record<VersionRole, number>>, weight: number): SymptomLevel => {
  const requests = (counts.stable * weight) / (ALL_TRAFFIC - weight);
  return { level: counts.canary / requests, requests };
};

const toRate = ({ level, requests }: SymptomLevel): EventRate => ({ events: level * requests, exposure: requests });

/** The control's responses must exceed the canary's by this factor, with this log-likelihood ratio. */
const MORE_RESPONSES = { factor: 1 / MIN_ANSWERED_SHARE, logOdds: Math.log(20) } as const;

/** With this many expected canary requests, the routed share has a standard error of about 5%. */
export const MIN_REQUESTS_FOR_ROUTED_SHARE = 400;
/** With this log-likelihood ratio, a control has fewer responses than its weight should yield. */
const MIN_LOG_ODDS_OF_SHORTFALL = Math.log(20);

const hasMoreResponsesThanCanary = (measured: SymptomLevel, { canary, weight }: Control): boolean => {
  // The score takes the expected responses for exact, but they come from stable's count, which is small at a high
  // weight. Scaling the score by stable's share of the traffic allows for that noise.
  const stableShare = 1 - weight / ALL_TRAFFIC;
  const logOdds = scoreHigherRate(toRate(measured), toRate(canary), MORE_RESPONSES.factor) * stableShare;
  return logOdds >= MORE_RESPONSES.logOdds;
};

/** Returns the part of all requests that take the route. With 10% of the responses at a weight of 20%, it is 0.5. */
const computeRoutedShare = (counts: Readonly<Record<VersionRole, number>>, weight: number): number => {
  const shareOfResponses = counts.canary / (counts.canary + counts.stable);
  return Math.min(1, (shareOfResponses * ALL_TRAFFIC) / weight);
};

/**
 * Measures a control's share of its due responses. If that is clearly above the canary's, the canary is at fault, and
 * there is no explanation. If the control falls short too, the explanation is that requests bypass the route. Returns
 * null while neither shows.
 */
const measureControlResponses = ({ stage }: Rollout, { control, metric }: RunningControl): ControlReading | null => {
  const counts = countConcurrentResponses(metric, stage.verifiedAt ?? stage.since);
  const hasEveryPodServed = listPodHistories(metric).length >= control.pods;
  if (counts.stable === 0 || !hasEveryPodServed) return null;
  const measured = toResponseLevel(counts, control.weight);
  if (hasMoreResponsesThanCanary(measured, control)) return { measured, isComplete: true };

  const explanation = { routedShare: computeRoutedShare(counts, control.weight) };
  // The due responses are estimated from stable's, so both numbers must be large.
  const isPrecise = Math.min(measured.requests, counts.stable) >= MIN_REQUESTS_FOR_ROUTED_SHARE;
  const isNearerToCanaryThanToFullShare = measured.level <= (1 + control.canary.level) / 2;
  if (isPrecise && isNearerToCanaryThanToFullShare) return { measured, isComplete: true, explanation };

  // The control may yet prove to have more. If its time is up first, a clear shortfall still shows a bypass.
  const hasShortfall = scorePoissonShortfall(counts.canary, measured.requests) >= MIN_LOG_ODDS_OF_SHORTFALL;
  return hasShortfall ? { measured, isComplete: false, explanation } : null;
};

/** The level is the responses at the latest weight, as a share of those that stable's responses predict. */
const missingResponsesTest: ControlTest = {
  measureCanary: ({ plan, traffic, record }, _, metric) => {
    // With sticky sessions, the share of the responses does not follow from the weight.
    const canCompare = !hasStickySessions(plan.target) && traffic.desired.canary < ALL_TRAFFIC;
    // A finding that no bypass can explain, such as clients that give up, has no `recheckCause`.
    if (!canCompare || metric.verdict.recheckCause === undefined) return null;
    const latest = metric.traffic?.countsByStep.find(({ step }) => step === record.steps.length - 1);
    return latest !== undefined && latest.stable > 0 ? toResponseLevel(latest, traffic.desired.canary) : null;
  },
  measureControl: measureControlResponses,
};

/**
 * Returns a trickle's successes as a share of the expected ones. Probes are left in, because both versions get as many,
 * and subtracting them would hide how much the counts vary.
 */
const measureSuccesses = (rollout: Rollout, spec: PlannedCounter, metric: MetricState, since: Ms): SymptomLevel => {
  const { withProbes, expected } = countTrickleSuccesses(rollout, spec, metric, since);
  return { level: withProbes / Math.max(1, expected), requests: expected };
};

/**
 * A control that clearly answers the trickle shows that the canary is at fault. A silent one may yet answer, so it runs
 * until its time is up. It then excuses the canary with an empty explanation, as a trickle is too thin to measure more.
 */
const silenceTest: ControlTest = {
  measureCanary: (rollout, spec, metric) => measureSuccesses(rollout, spec, metric, rollout.stage.since),
  measureControl: (rollout, { control, spec, metric }) => {
    const measured = measureSuccesses(rollout, spec, metric, rollout.stage.verifiedAt ?? rollout.stage.since);
    const isAnswered =
      toRate(measured).events >= MIN_TRICKLE_SUCCESSES &&
      scoreHigherRate(toRate(measured), toRate(control.canary), MORE_RESPONSES.factor) >= MORE_RESPONSES.logOdds;
    return isAnswered ? { measured, isComplete: true } : { measured, isComplete: false, explanation: {} };
  },
};

export const CONTROL_TESTS: Readonly<Record<Control['symptom'], ControlTest>> = {
  slowness: slownessTest,
  'first-failures': firstFailuresTest,
  'missing-responses': missingResponsesTest,
  silence: silenceTest,
};
