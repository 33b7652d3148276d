// Measures a recognised query on the requests that were counted, after each poll.

import { FAILED_KEY, REQUESTS_KEY, toCountKey } from '../../../base/model/count-keys.ts';
import type { MetricState } from '../../../base/model/metric.ts';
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
import { mayUsersHaveBeenSubtracted, withAssumedProbesAsUsers } from '../counting/assumed-probes.ts';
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

/** The query's range is at most what `{{window}}` would be, and holds a scrape of every pod. */
const getWindowMs = ({ plan, step }: Rollout, { formula }: RecognisedGate): Ms => {
  const longestMs = Math.max(plan.steps[step]?.intervalMs ?? 0, plan.timings.minWindowMs);
  return Math.max(2 * plan.timings.counterIntervalMs, Math.min(longestMs, formula.rangeMs ?? longestMs));
};

const isVersionMeasured = (rollout: Rollout, subject: VersionRole): boolean =>
  getStageProperties(rollout.stage).metricsMode === 'analysed' &&
  !hasStageFlag(rollout.stage, 'isRecheck') &&
  (hasNonZeroWeight(rollout, subject) || rollout.traffic.desired.mirror > 0);

/** Says which threshold these requests break, or returns null. */
const describeBreach = (gate: RecognisedGate, counts: ComparedCounts, subject: VersionRole): string | null => {
  const value = computeQueryValue(gate.formula, counts.subject);
  const reference = computeQueryValue(gate.formula, counts.reference);
  if (value === null) return null;
  const result = checkThresholds(gate, value, reference, subject);
  if (result.kind === 'failed') return `${gate.isServiceWide ? "the service's" : subject} ${result.why}`;
  if (result.kind === 'fine' || reference !== 0 || value <= 0) return null;
  return `${subject} ${formatQueryValue(gate, value)} exceeds ${formatVersionName(getOtherVersion(subject))}'s ${formatQueryValue(gate, 0)}`;
};

const formatRequestCounts = ({ formula }: RecognisedGate, counts: RouteCounts): string => {
  const requests = sumOverRoutes(counts, REQUESTS_KEY);
  const text = `${formatCount(requests)} ${Math.round(requests) === 1 ? 'request' : 'requests'}`;
  if (formula.statistic !== 'failure-ratio') return `measured on ${text}`;
  return `with ${formatCount(Math.min(requests, sumOverRoutes(counts, FAILED_KEY)))} of ${text} failing`;
};

/**
 * Fills a window that has only just begun with perfect requests. A threshold applies to the whole window, so a few slow
 * seconds must not fail a median that the remaining seconds would bring back within it.
 */
const fillWithPerfectRequests = (
  rollout: Rollout,
  metric: MetricState,
  counts: ComparedCounts,
  windowMs: Ms,
): ComparedCounts => {
  const { plan, stage, step } = rollout;
  if (stage.verifiedAt === null) return counts;
  const fullMs = Math.min(windowMs, plan.timings.minWindowMs, plan.steps[step]?.intervalMs ?? windowMs);
  const scrapedAt = metric.recentScrapes?.readings[metric.versionUnderTest].at(-1)?.to ?? 0;
  const missingShare = Math.max(0, fullMs / Math.max(1_000, scrapedAt - stage.verifiedAt) - 1);
  const perfect = { [toCountKey(REQUESTS_KEY, '')]: missingShare * sumOverRoutes(counts.subject, REQUESTS_KEY) };
  return { ...counts, subject: addRouteCounts([counts.subject, perfect]) };
};

/** The last step also waits for the value over all steps, so that lucky windows cannot carry a version through. */
const describeBreachOverAllSteps = (rollout: Rollout, gate: RecognisedGate, counts: ComparedCounts): string | null => {
  if (!hasStageFlag(rollout.stage, 'holdsStep') || rollout.step < rollout.plan.steps.length - 1) return null;
  const why = describeBreach(gate, doVersionsDiffer(gate, counts) ? counts : { ...counts, reference: {} }, 'canary');
  return why && `${why} over all steps, ${formatRequestCounts(gate, counts.subject)}`;
};

/**
 * Requests that are only assumed to be probes count, as they do in Prometheus. They would distort a comparison of two
 * versions with different traffic, so a relative threshold leaves them out unless users are missing.
 */
const sumReadings = (
  rollout: Rollout,
  gate: RecognisedGate,
  name: string,
  readings: readonly ScrapeReading[],
): RouteCounts => {
  const keepsProbes = !hasRelativeThreshold(gate) || mayUsersHaveBeenSubtracted(rollout, name);
  return mergeRoutes(readings.map((each) => (keepsProbes ? withAssumedProbesAsUsers(each, 'latency') : each).counts));
};

export const measureRecognisedQuery = (
  rollout: Rollout,
  spec: PlannedCounter,
  gate: RecognisedGate,
  metric: MetricState,
  scraped: Readonly<Record<VersionRole, ScrapedReadings>>,
  now: Ms,
): MetricState => {
  const subject = metric.versionUnderTest;
  const other = getOtherVersion(subject);
  const newReadings = [...scraped.canary.readings, ...scraped.stable.readings];
  if (!isVersionMeasured(rollout, subject) || newReadings.length === 0) return metric;
  const { counterIntervalMs, noDataTimeoutMs } = rollout.plan.timings;
  const windowMs = getWindowMs(rollout, gate);
  const sumVersion = (version: VersionRole): RouteCounts =>
    sumReadings(rollout, gate, metric.name, gate.isServiceWide ? newReadings : scraped[version].readings);
  const added = { canary: sumVersion('canary'), stable: sumVersion('stable') };
  let window = addToQueryWindow(metric.queryWindow ?? EMPTY_QUERY_WINDOW, added, windowMs, now);
  window = slideQueryWindow(window, subject, windowMs, now);
  const compare = (counts: CountsPerVersion): ComparedCounts => ({
    subject: counts[subject],
    reference: gate.isServiceWide || hasNonZeroWeight(rollout, other) ? counts[other] : {},
  });
  const current = compare(sumCountsPerVersion(window.slots.map(({ counts }) => counts)));
  const unjudged = { ...current, subject: sumUnjudgedSlots(window.slots)[subject] };
  const release = compare(sumReleaseCounts(window));
  const breach = describeBreach(gate, current, subject);
  const hasFailed =
    breach !== null &&
    !isAwaitingFirstWeight(rollout, spec, metric) &&
    now - (window.failedAt ?? 0) >= Math.max(gate.intervalMs, counterIntervalMs) &&
    describeBreach(gate, fillWithPerfectRequests(rollout, metric, unjudged, windowMs), subject) !== null &&
    (isBreachCertain(gate, unjudged) || isBreachCertain(gate, release));
  if (hasFailed) window = { ...window, failedAt: now, slots: window.slots.map((slot) => ({ ...slot, hasFailed })) };
  const failures = {
    failedInStep: metric.failedInStep + Number(hasFailed),
    failedInRollout: metric.failedInRollout + Number(hasFailed),
  };

  let why =
    breach === null
      ? describeBreachOverAllSteps(rollout, gate, release)
      : `${breach}, ${formatRequestCounts(gate, current.subject)}`;
  const since = window.breach?.since ?? now;
  const hasTimedOut = now - since >= windowMs + noDataTimeoutMs;
  if (why !== null)
    why += `${formatFailedMeasurements(gate, failures)}${hasTimedOut ? `. It has not recovered in ${formatDuration(now - since)}` : ''}`;
  const isFinal = hasTimedOut || (breach !== null && hasTooManyFailedMeasurements(gate, failures));

  const hasUsers = metric.step[subject].requests > 0 || breach !== null;
  const lastValues = {
    ...metric.lastValues,
    [subject]: hasUsers ? computeQueryValue(gate.formula, current.subject) : null,
    [other]: computeQueryValue(gate.formula, current.reference),
  };
  return {
    ...metric,
    ...failures,
    lastValues,
    queryWindow: { ...window, breach: why === null ? undefined : { since, why, isFinal } },
    timeline: addValuesToTimeline(metric.timeline, lastValues, now - counterIntervalMs, now),
  };
};
