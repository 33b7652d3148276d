// Decides what a symptom did while the canary had no traffic. `stopped` blames the canary, and `continued` clears it.
// `recovered` blames it only if the symptom returns with the weight and ends again. With `no-data`, the finding stands.

import type { MetricState } from '../../../base/model/metric.ts';
import type { RouteCounts } from '../../../base/model/readings.ts';
import { type Doubt, isRecheckAtFullLoad, type Recheck } from '../../../base/model/recheck.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { Ms } from '../../../base/util/units.ts';
import {
  computeObservedMs,
  computeServiceRequestRate,
  countAllRequests,
  countSymptom,
  sumScrapeReadings,
  sumServiceCounts,
} from '../counting/service-counts.ts';
import { scoreHigherRate } from '../statistics/poisson.ts';
import { getRecheckDurationMs, MAX_DEGRADED_HOLD_MS } from '../windows/rechecks.ts';
import { getPositiveHealthyLevel } from './doubt.ts';

/** With this log-likelihood ratio, a symptom has clearly stopped or continued. */
const CLEAR_LOG_ODDS = Math.log(1000);
/** The evidence against the canary stands, unless the degraded level is more likely by this log-likelihood ratio. */
const MIN_LOG_ODDS_CONTINUED = Math.log(10);
/** Where the burden of proof is reversed, the healthy level must be more likely by this log-likelihood ratio. */
const MIN_LOG_ODDS_RECOVERED = Math.log(5);
/** Any fall of stable's client errors counts, if it has this log-likelihood ratio. */
const FALL_ON_STABLE = { factor: 1, logOdds: Math.log(10) } as const;
/** Stable gets this long to recover from data that the canary wrote, however often it is scraped. */
const MIN_OUTAGE_RECHECK_MS: Ms = 20_000;

/** A recheck whose weight of 0 has been in effect since `since`, with the metric whose finding it tests. */
interface RunningRecheck {
  readonly rollout: Rollout;
  readonly metric: MetricState;
  readonly doubt: Doubt;
  readonly since: Ms;
  /** The planned length of the recheck. */
  readonly durationMs: Ms;
  /** True if stable failed beside a healthy canary. Every second at weight 0 then prolongs the outage. */
  readonly isStableOutage: boolean;
}

type RecheckResult = Pick<Recheck, 'outcome' | 'baseline'>;

/**
 * Returns the Poisson log-likelihood ratio for the degraded level against the healthy one, in the scrapes since a time.
 * It is positive if the symptom continues, and 0 without scrapes. The levels of `unanswered` are responses per
 * millisecond, and all others are counts per request.
 */
const scoreSymptomContinued = ({ rollout, metric, doubt }: RunningRecheck, since: Ms): number => {
  const observedMs = computeObservedMs(metric, since, rollout.plan.timings.counterIntervalMs);
  if (observedMs === 0) return 0;
  const healthy = getPositiveHealthyLevel(doubt);
  // A sum of latencies has a `countPerEvent`, which turns it into events. In any other count, each request is one.
  const { degradedLevel, countPerEvent = 1 } = doubt;
  const score = (count: number, exposure: number): number =>
    (count * Math.log(degradedLevel / healthy) - exposure * (degradedLevel - healthy)) / countPerEvent;
  if (doubt.signal === 'unanswered') return score(computeServiceRequestRate(metric, since) * observedMs, observedMs);
  const counts = sumServiceCounts(metric, ({ from }) => from >= since);
  return score(countSymptom(counts, doubt), countAllRequests(counts));
};

/** Returns the longest time from a confirmed weight of 0 to the outcome. */
export const getRecheckTimeoutMs = (plan: Rollout['plan']): Ms =>
  Math.max(MAX_DEGRADED_HOLD_MS, getRecheckDurationMs(plan, undefined)) + plan.timings.noDataTimeoutMs;

/** Without a healthy stable beside the canary, the symptom may be an incident that ends in the recheck by chance. */
const mustSymptomReturn = (rollout: Rollout, { signal }: Doubt): boolean =>
  signal === 'overload' || isRecheckAtFullLoad(rollout);

/**
 * True if stable had client errors while the canary served, and has clearly fewer without it. Each version then rejects
 * requests that were meant for the other.
 */
export const hasStableRecoveredToo = (
  { analysis }: Rollout,
  { doubt, rollbackReason }: Recheck,
  since: Ms,
): boolean => {
  const metric = analysis.metrics.find(({ name }) => name === rollbackReason.metric);
  if (doubt.signal !== 'client-errors' || metric === undefined) return false;
  const toRate = (counts: RouteCounts) => ({ events: countSymptom(counts, doubt), exposure: countAllRequests(counts) });
  const inRollout = metric.counts?.stable ?? {};
  const inRecheck = sumScrapeReadings(metric.recentScrapes?.readings.stable.filter(({ from }) => from >= since) ?? []);
  return scoreHigherRate(toRate(inRollout), toRate(inRecheck), FALL_ON_STABLE.factor) >= FALL_ON_STABLE.logOdds;
};

/** Returns the service's counts at weight 0, and the time in which it serves that many requests. */
const measureBaseline = (metric: MetricState, since: Ms): Recheck['baseline'] => {
  const counts = sumServiceCounts(metric, ({ from }) => from >= since);
  return { counts, ms: countAllRequests(counts) / Math.max(Number.EPSILON, computeServiceRequestRate(metric, since)) };
};

const blameCanary = ({ rollout, doubt }: RunningRecheck): RecheckResult => ({
  outcome: mustSymptomReturn(rollout, doubt) ? 'recovered' : 'stopped',
  baseline: null,
});

/**
 * Returns when a recheck ends at the latest. An overloaded dependency may need minutes to work off its backlog, so that
 * gets more time. A symptom that came at full load and still continues may be such a backlog too.
 */
const getRecheckEnd = ({ rollout, doubt, since, durationMs, isStableOutage }: RunningRecheck, score: number): Ms => {
  const continuesAfterFullLoad = isRecheckAtFullLoad(rollout) && score >= MIN_LOG_ODDS_CONTINUED;
  const mayBeOverloaded = doubt.signal === 'overload' || continuesAfterFullLoad;
  return since + Math.max(durationMs, mayBeOverloaded && !isStableOutage ? MAX_DEGRADED_HOLD_MS : 0);
};

/** True if the symptom is clearly gone in the last scrapes, which alone show a slow recovery. */
const hasSymptomStoppedLate = (running: RunningRecheck, now: Ms): boolean => {
  // Two intervals hold a whole scrape of each pod.
  const latePeriodMs = Math.max(running.durationMs / 2, 2 * running.rollout.plan.timings.counterIntervalMs);
  return scoreSymptomContinued(running, now - latePeriodMs) <= -CLEAR_LOG_ODDS;
};

/** True if the scrapes come near the recheck's end. Scrapes that stopped early would miss a late recovery. */
const hasDataUntilEnd = ({ rollout, metric, since, durationMs }: RunningRecheck, endsAt: Ms): boolean => {
  const lastScrape = metric.recentScrapes?.readings.stable.at(-1);
  const hasLateScrape = lastScrape !== undefined && lastScrape.to >= endsAt - durationMs / 2;
  return computeObservedMs(metric, since, rollout.plan.timings.counterIntervalMs) > 0 && hasLateScrape;
};

/** True if a recheck's final score blames the canary. The higher the score, the likelier that the symptom continued. */
const doesScoreBlameCanary = ({ doubt, isStableOutage }: RunningRecheck, score: number): boolean => {
  // The request rate also drifts by itself, and a rollback to a broken stable is the worst outcome.
  const hasBenefitOfDoubt = doubt.signal === 'unanswered' || isStableOutage;
  const minScoreToClearCanary = hasBenefitOfDoubt ? -MIN_LOG_ODDS_RECOVERED : MIN_LOG_ODDS_CONTINUED;
  return score < minScoreToClearCanary;
};

/** Decides a recheck that has had its planned length, or returns null to extend it. `score` covers all of it. */
const decideAfterPlannedLength = (running: RunningRecheck, score: number, now: Ms): RecheckResult | null => {
  if (hasSymptomStoppedLate(running, now)) return blameCanary(running);
  const endsAt = getRecheckEnd(running, score);
  if (now < endsAt) return null;
  if (!hasDataUntilEnd(running, endsAt))
    return now < endsAt + running.rollout.plan.timings.noDataTimeoutMs ? null : { outcome: 'no-data', baseline: null };
  if (doesScoreBlameCanary(running, score)) return blameCanary(running);
  return { outcome: 'continued', baseline: measureBaseline(running.metric, running.since) };
};

/**
 * Returns the outcome of a recheck whose weight of 0 has been in effect since `since`, or null while it must go on. A
 * symptom that has clearly stopped ends it at once. One that continues does so only in an outage of stable, because a
 * service may need time to recover.
 */
export const findRecheckOutcome = (
  rollout: Rollout,
  { doubt, rollbackReason }: Recheck,
  since: Ms,
  now: Ms,
): RecheckResult | null => {
  const metric = rollout.analysis.metrics.find(({ name }) => name === rollbackReason.metric);
  // Without its metric, nothing can excuse the finding.
  if (metric === undefined) return { outcome: 'stopped', baseline: null };
  const durationMs = getRecheckDurationMs(rollout.plan, doubt);
  const isStableOutage = rollbackReason.cause === 'breaks-stable';
  const running: RunningRecheck = { rollout, metric, doubt, since, durationMs, isStableOutage };

  const score = scoreSymptomContinued(running, since);
  if (score <= -CLEAR_LOG_ODDS) return blameCanary(running);
  if (isStableOutage && score >= CLEAR_LOG_ODDS && now - since >= MIN_OUTAGE_RECHECK_MS)
    return { outcome: 'continued', baseline: null };
  return now - since < durationMs ? null : decideAfterPlannedLength(running, score, now);
};
