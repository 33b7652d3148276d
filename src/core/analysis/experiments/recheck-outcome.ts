// Decides whether a symptom stopped or continued while the canary had no traffic.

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

/** With this log-likelihood ratio, a symptom has clearly stopped. */
const CLEAR_LOG_ODDS = Math.log(1000);
/** The evidence against the canary stands, unless the degraded level is more likely by this log-likelihood ratio. */
const MIN_LOG_ODDS_CONTINUED = Math.log(10);
const MIN_LOG_ODDS_RATE_RECOVERED = Math.log(5);
/** Stable gets this long to recover from data that the canary wrote, however often it is scraped. */
const MIN_OUTAGE_RECHECK_MS: Ms = 20_000;

/**
 * Returns the Poisson log-likelihood ratio for the degraded level against the healthy one, in the scrapes since a time.
 */
const scoreSymptomContinued = (metric: MetricState, doubt: Doubt, since: Ms, observedMs: Ms): number => {
  const healthy = getPositiveHealthyLevel(doubt);
  const score = (count: number, exposure: number): number =>
    (count * Math.log(doubt.degradedLevel / healthy) - exposure * (doubt.degradedLevel - healthy)) /
    (doubt.countPerEvent ?? 1);
  if (doubt.signal === 'unanswered') return score(computeServiceRequestRate(metric, since) * observedMs, observedMs);
  const counts = sumServiceCounts(metric, ({ from }) => from >= since);
  return score(countSymptom(counts, doubt), countAllRequests(counts));
};

/** Returns the longest time from a confirmed weight of 0 to the outcome. */
export const getRecheckTimeoutMs = (plan: Rollout['plan']): Ms =>
  Math.max(MAX_DEGRADED_HOLD_MS, getRecheckDurationMs(plan, undefined)) + plan.timings.noDataTimeoutMs;

/** Without a healthy stable beside the canary, the symptom may be an incident that ends during the recheck by chance. */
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
  const alone = sumScrapeReadings(metric.recentScrapes?.readings.stable.filter(({ from }) => from >= since) ?? []);
  return scoreHigherRate(toRate(metric.counts?.stable ?? {}), toRate(alone), 1) >= MIN_LOG_ODDS_CONTINUED;
};

const measureBaseline = (metric: MetricState, since: Ms): Recheck['baseline'] => {
  const counts = sumServiceCounts(metric, ({ from }) => from >= since);
  return { counts, ms: countAllRequests(counts) / Math.max(Number.EPSILON, computeServiceRequestRate(metric, since)) };
};

/**
 * Returns the outcome of a recheck whose weight of 0 has been in effect since `since`, or null while it must go on. A
 * symptom only counts as continued at the end of the recheck, because a service may need time to recover.
 */
export const findRecheckOutcome = (
  rollout: Rollout,
  { doubt, rollbackReason }: Recheck,
  since: Ms,
  now: Ms,
): Pick<Recheck, 'outcome' | 'baseline'> | null => {
  const { plan, analysis } = rollout;
  const metric = analysis.metrics.find(({ name }) => name === rollbackReason.metric);
  if (metric === undefined) return { outcome: 'stopped', baseline: null };
  const { counterIntervalMs } = plan.timings;
  const durationMs = getRecheckDurationMs(plan, doubt);
  const mustReturn = mustSymptomReturn(rollout, doubt);
  const symptomEnded = { outcome: mustReturn ? 'recovered' : 'stopped', baseline: null } as const;
  const scoreSince = (start: Ms): number => {
    const observedMs = computeObservedMs(metric, start, counterIntervalMs);
    return observedMs === 0 ? 0 : scoreSymptomContinued(metric, doubt, start, observedMs);
  };

  const score = scoreSince(since);
  if (score <= -CLEAR_LOG_ODDS) return symptomEnded;
  // Beside a healthy canary, every second at weight 0 prolongs stable's outage.
  const isStableOutage = rollbackReason.cause === 'breaks-stable';
  if (isStableOutage && score >= CLEAR_LOG_ODDS && now - since >= MIN_OUTAGE_RECHECK_MS)
    return { outcome: 'continued', baseline: null };
  if (now - since < durationMs) return null;
  const lateScore = scoreSince(now - Math.max(durationMs / 2, 2 * counterIntervalMs));
  if (lateScore <= -CLEAR_LOG_ODDS) return symptomEnded;

  // An overloaded dependency may need minutes to work off its backlog.
  const needsRecovery = doubt.signal === 'overload' || (mustReturn && score >= MIN_LOG_ODDS_CONTINUED);
  const endsAt = since + Math.max(durationMs, needsRecovery && !isStableOutage ? MAX_DEGRADED_HOLD_MS : 0);
  if (now < endsAt) return null;
  const lastScrapeAt = metric.recentScrapes?.readings.stable.at(-1)?.to ?? 0;
  const hasData = computeObservedMs(metric, since, counterIntervalMs) > 0 && lastScrapeAt >= endsAt - durationMs / 2;
  if (!hasData) return now < endsAt + plan.timings.noDataTimeoutMs ? null : { outcome: 'no-data', baseline: null };

  // The request rate also drifts by itself, and a rollback to a broken stable is the worst outcome. Both must clearly
  // recover to count against the canary.
  const minScore =
    doubt.signal === 'unanswered' || isStableOutage ? -MIN_LOG_ODDS_RATE_RECOVERED : MIN_LOG_ODDS_CONTINUED;
  return score < minScore ? symptomEnded : { outcome: 'continued', baseline: measureBaseline(metric, since) };
};
