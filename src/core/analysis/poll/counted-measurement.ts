// Measures a recognised query on the requests that were counted, after each poll.

import { FAILED_KEY, REQUESTS_KEY, toCountKey } from '../../../base/model/count-keys.ts';
import type { MetricState, QueryWindow } from '../../../base/model/metric.ts';
import { hasRelativeThreshold } from '../../../base/model/metric-spec.ts';
import type { PlannedCounter } from '../../../base/model/planned-metric.ts';
import type { RecognisedGate } from '../../../base/model/query-gate.ts';
import { computeQueryValue, formatQueryValue } from '../../../base/model/query-value.ts';
import {
  addRouteCounts,
  mergeRoutes,
  type RouteCounts,
  type ScrapeReading,
  sumOverRoutes,
} from '../../../base/model/readings.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { getStageProperties, hasStageFlag } from '../../../base/model/stages.ts';
import { formatCount, formatDuration, formatVersionName } from '../../../base/util/format.ts';
import { getOtherVersion, type Ms, type VersionRole } from '../../../base/util/units.ts';
import { mayUsersHaveBeenSubtracted } from '../counting/assumed-probes.ts';
import {
  addToQueryWindow,
  type CountsPerVersion,
  EMPTY_QUERY_WINDOW,
  slideQueryWindow,
  sumCountsPerVersion,
  sumReleaseCounts,
  sumUnjudgedSlots,
} from '../counting/sliding-window.ts';
import { addValuesToTimeline } from '../counting/timeline.ts';
import { type ComparedCounts, doVersionsDiffer, isBreachCertain } from '../thresholds/certainty.ts';
import {
  checkThresholds,
  formatFailedMeasurements,
  hasNonZeroWeight,
  hasTooManyFailedMeasurements,
} from '../thresholds/threshold.ts';
import { isAwaitingFirstWeight } from '../verdict/trickle.ts';
import type { ScrapedReadings } from '../windows/comparing.ts';

/** Returns the query's range, at most what `{{window}}` would be, but long enough to hold a scrape of every pod. */
const getWindowMs = ({ plan, step }: Rollout, { formula }: RecognisedGate): Ms => {
  const longestMs = Math.max(plan.steps[step]?.intervalMs ?? 0, plan.timings.minWindowMs);
  return Math.max(2 * plan.timings.counterIntervalMs, Math.min(longestMs, formula.rangeMs ?? longestMs));
};

const isVersionMeasured = (rollout: Rollout, subject: VersionRole): boolean =>
  getStageProperties(rollout.stage).metricsMode === 'analysed' &&
  !hasStageFlag(rollout.stage, 'isRecheck') &&
  (hasNonZeroWeight(rollout, subject) || rollout.traffic.desired.mirror > 0);

/** Says which threshold these requests break, such as "canary 6.13% exceeds the threshold of 1%", or returns null. */
const describeBreach = (gate: RecognisedGate, counts: ComparedCounts, subject: VersionRole): string | null => {
  const value = computeQueryValue(gate.formula, counts.subject);
  const reference = computeQueryValue(gate.formula, counts.reference);
  if (value === null) return null;
  const result = checkThresholds(gate, value, reference, subject);
  if (result.kind === 'fine') return null;
  if (result.kind === 'failed') return `${gate.isServiceWide ? "the service's" : subject} ${result.why}`;
  // The result is `unknown`. `max-increase` has no ratio to a reference of 0, but any positive value exceeds it.
  if (reference !== 0 || value <= 0) return null;
  const otherName = formatVersionName(getOtherVersion(subject));
  return `${subject} ${formatQueryValue(gate, value)} exceeds ${otherName}'s ${formatQueryValue(gate, 0)}`;
};

/** Returns "with 19 of 310 requests failing" for an error rate, and otherwise "measured on 310 requests". */
const formatRequestCounts = ({ formula }: RecognisedGate, counts: RouteCounts): string => {
  const requests = sumOverRoutes(counts, REQUESTS_KEY);
  const text = `${formatCount(requests)} ${Math.round(requests) === 1 ? 'request' : 'requests'}`;
  if (formula.statistic !== 'failure-ratio') return `measured on ${text}`;
  return `with ${formatCount(Math.min(requests, sumOverRoutes(counts, FAILED_KEY)))} of ${text} failing`;
};

/** This keeps the extrapolation finite if the last scrape is no later than the start of the window. */
const MIN_ELAPSED_MS: Ms = 1_000;

/**
 * Returns the best case for a window that has only just begun, in which all requests to come succeed at once. After 15s
 * of 60s, 100 requests get 300 more. A threshold is meant for more than a window's first seconds, so those must not
 * fail a median that the following seconds would bring back within it.
 */
const fillWithPerfectRequests = (
  rollout: Rollout,
  metric: MetricState,
  counts: ComparedCounts,
  windowMs: Ms,
): ComparedCounts => {
  const { plan, stage, step } = rollout;
  // The window begins when the weight is verified, so the time that is left of it is unknown until then.
  if (stage.verifiedAt === null) return counts;
  // Filling a range such as `[5m]` would excuse a real breach for minutes, and for longer than the step lasts.
  const fillUpToMs = Math.min(windowMs, plan.timings.minWindowMs, plan.steps[step]?.intervalMs ?? windowMs);
  const lastScrapeAt = metric.recentScrapes?.readings[metric.versionUnderTest].at(-1)?.to ?? stage.verifiedAt;
  const elapsedMs = Math.max(MIN_ELAPSED_MS, lastScrapeAt - stage.verifiedAt);
  const requestsToCome = Math.max(0, fillUpToMs / elapsedMs - 1) * sumOverRoutes(counts.subject, REQUESTS_KEY);
  // These requests add nothing to the failures, the slow requests or the latency sum.
  const perfect = { [toCountKey(REQUESTS_KEY, '')]: requestsToCome };
  return { ...counts, subject: addRouteCounts([counts.subject, perfect]) };
};

/**
 * In the last step, says which threshold the requests of all steps break, so that lucky windows cannot carry a version
 * through: "canary 1.2% exceeds the threshold of 1% over all steps, with 12 of 1,000 requests failing". Otherwise null.
 */
const describeBreachOverAllSteps = (rollout: Rollout, gate: RecognisedGate, counts: ComparedCounts): string | null => {
  if (!hasStageFlag(rollout.stage, 'holdsStep') || rollout.step < rollout.plan.steps.length - 1) return null;
  // A difference that chance explains breaks no relative threshold, so the reference is left out then.
  const reference = doVersionsDiffer(gate, counts) ? counts.reference : {};
  const why = describeBreach(gate, { ...counts, reference }, 'canary');
  return why === null ? null : `${why} over all steps, ${formatRequestCounts(gate, counts.subject)}`;
};

/** Sums each version's new scrapes. For a query about the whole service, each version gets the sum of both. */
const sumNewScrapes = (
  rollout: Rollout,
  gate: RecognisedGate,
  metricName: string,
  { canary, stable }: Readonly<Record<VersionRole, ScrapedReadings>>,
): CountsPerVersion => {
  // Requests that are only assumed to be probes count, as they do in Prometheus. They would distort a comparison of two
  // versions with different traffic, so a relative threshold leaves them out unless users are missing.
  const countsAssumedProbes = !hasRelativeThreshold(gate) || mayUsersHaveBeenSubtracted(rollout, metricName);
  const getCounts = ({ counts, assumedProbes }: ScrapeReading): RouteCounts =>
    countsAssumedProbes && assumedProbes !== undefined ? addRouteCounts([counts, assumedProbes.counts]) : counts;
  const sum = (readings: readonly ScrapeReading[]): RouteCounts => mergeRoutes(readings.map(getCounts));
  if (!gate.isServiceWide) return { canary: sum(canary.readings), stable: sum(stable.readings) };
  const wholeService = sum([...canary.readings, ...stable.readings]);
  return { canary: wholeService, stable: wholeService };
};

/** A query's window at one poll, summed in the three ways that its thresholds are checked on. */
interface Measurement {
  readonly gate: RecognisedGate;
  readonly window: QueryWindow;
  readonly windowMs: Ms;
  readonly now: Ms;
  /** All requests in the window. */
  readonly current: ComparedCounts;
  /** The window without the tested version's requests that have already failed a measurement. */
  readonly unjudged: ComparedCounts;
  /** The requests of all steps so far, except those that have failed a measurement. */
  readonly release: ComparedCounts;
}

/** Returns the three sums of a `Measurement`. The reference's counts are empty without `hasReference`. */
const sumQueryWindow = (window: QueryWindow, subject: VersionRole, hasReference: boolean) => {
  const compare = (counts: CountsPerVersion): ComparedCounts => ({
    subject: counts[subject],
    reference: hasReference ? counts[getOtherVersion(subject)] : {},
  });
  const current = compare(sumCountsPerVersion(window.slots.map(({ counts }) => counts)));
  const unjudged = { ...current, subject: sumUnjudgedSlots(window.slots)[subject] };
  return { current, unjudged, release: compare(sumReleaseCounts(window)) };
};

/**
 * True if this poll counts towards `failure-limit`. That happens at most once in the query's interval, and only if new
 * requests break a threshold by more than chance explains.
 */
const hasMeasurementFailed = (
  rollout: Rollout,
  spec: PlannedCounter,
  metric: MetricState,
  { gate, window, windowMs, now, current, unjudged, release }: Measurement,
): boolean => {
  const subject = metric.versionUnderTest;
  if (describeBreach(gate, current, subject) === null) return false;
  // The few requests of the trickle fail no measurement, unless they prove that the canary is broken.
  if (isAwaitingFirstWeight(rollout, spec, metric)) return false;
  const intervalMs = Math.max(gate.intervalMs, rollout.plan.timings.counterIntervalMs);
  const hasFailedRecently = now - (window.failedAt ?? 0) < intervalMs;
  if (hasFailedRecently) return false;
  const bestCase = fillWithPerfectRequests(rollout, metric, unjudged, windowMs);
  if (describeBreach(gate, bestCase, subject) === null) return false;
  // If one window has too few requests to be certain, all steps together may have enough.
  return isBreachCertain(gate, unjudged) || isBreachCertain(gate, release);
};

/**
 * Returns the breach that holds the weight, if any. It is final after too many failed measurements, or once it has
 * outlasted the window by `no-data-timeout`. Its text is like "canary 6.13% exceeds the threshold of 1%, with 19 of 310
 * requests failing (failed check 1 of 3)".
 */
const findOngoingBreach = (
  rollout: Rollout,
  metric: MetricState,
  { gate, window, windowMs, now, current, release }: Measurement,
): QueryWindow['breach'] => {
  const breachInWindow = describeBreach(gate, current, metric.versionUnderTest);
  const reason =
    breachInWindow === null
      ? describeBreachOverAllSteps(rollout, gate, release)
      : `${breachInWindow}, ${formatRequestCounts(gate, current.subject)}`;
  if (reason === null) return undefined;
  const since = window.breach?.since ?? now;
  const why = `${reason}${formatFailedMeasurements(gate, metric)}`;
  if (now - since >= windowMs + rollout.plan.timings.noDataTimeoutMs)
    return { since, why: `${why}. It has not recovered in ${formatDuration(now - since)}`, isFinal: true };
  // A breach over all steps alone fails no measurement, so only the timeout makes it final.
  return { since, why, isFinal: breachInWindow !== null && hasTooManyFailedMeasurements(gate, metric) };
};

/**
 * Returns each version's value in the window. The subject has none until it has a user in this step, because its window
 * may hold only probes. A value that breaks a threshold is always given, because it holds the weight.
 */
const computeLastValues = (metric: MetricState, { gate, current }: Measurement): MetricState['lastValues'] => {
  const subject = metric.versionUnderTest;
  const hasValue = metric.step[subject].requests > 0 || describeBreach(gate, current, subject) !== null;
  return {
    ...metric.lastValues,
    [subject]: hasValue ? computeQueryValue(gate.formula, current.subject) : null,
    [getOtherVersion(subject)]: computeQueryValue(gate.formula, current.reference),
  };
};

/**
 * Adds a poll's scrapes to the query's window, and checks the window against the query's thresholds. Returns the metric
 * with its new values, failed measurements and ongoing `breach`, from which the verdict is made later.
 */
export const measureRecognisedQuery = (
  rollout: Rollout,
  spec: PlannedCounter,
  gate: RecognisedGate,
  metric: MetricState,
  scraped: Readonly<Record<VersionRole, ScrapedReadings>>,
  now: Ms,
): MetricState => {
  const subject = metric.versionUnderTest;
  const hasNewScrapes = scraped.canary.readings.length > 0 || scraped.stable.readings.length > 0;
  if (!hasNewScrapes || !isVersionMeasured(rollout, subject)) return metric;
  const windowMs = getWindowMs(rollout, gate);
  const added = sumNewScrapes(rollout, gate, metric.name, scraped);
  let window = addToQueryWindow(metric.queryWindow ?? EMPTY_QUERY_WINDOW, added, windowMs, now);
  window = slideQueryWindow(window, subject, windowMs, now);
  // A version at weight 0 gets only probes, so it is no reference. A service-wide sum has users at any weight.
  const hasReference = gate.isServiceWide || hasNonZeroWeight(rollout, getOtherVersion(subject));
  const measurement = { gate, window, windowMs, now, ...sumQueryWindow(window, subject, hasReference) };

  let next = metric;
  if (hasMeasurementFailed(rollout, spec, metric, measurement)) {
    // The slots are marked, so that each request can fail only one measurement.
    window = { ...window, failedAt: now, slots: window.slots.map((slot) => ({ ...slot, hasFailed: true })) };
    next = { ...metric, failedInStep: metric.failedInStep + 1, failedInRollout: metric.failedInRollout + 1 };
  }
  const lastValues = computeLastValues(metric, measurement);
  return {
    ...next,
    lastValues,
    queryWindow: { ...window, breach: findOngoingBreach(rollout, next, measurement) },
    timeline: addValuesToTimeline(metric.timeline, lastValues, now - rollout.plan.timings.counterIntervalMs, now),
  };
};
