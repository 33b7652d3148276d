// Decides whether a finding against the canary needs a recheck before it causes a rollback.

import { LATENCY_SUM_KEY, REQUESTS_KEY } from '../../../base/model/count-keys.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import type { PlannedMetric } from '../../../base/model/planned-metric.ts';
import type { RouteCounts, ScrapeReading } from '../../../base/model/readings.ts';
import type { Doubt, Recheck, Symptom } from '../../../base/model/recheck.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { hasStickySessions } from '../../../base/model/sticky.ts';
import { ALL_TRAFFIC } from '../../../base/util/units.ts';
import {
  computeObservedMs,
  computeServiceRequestRate,
  countAllRequests,
  countSymptom,
  sumReferenceCounts,
  sumScrapeReadings,
  sumServiceCounts,
} from '../counting/service-counts.ts';
import type { SymptomAssessment } from '../questions/scored-metric.ts';
import { compareWithRecurringIncidents, isStableInRecurringIncident } from '../service/recurring-incidents.ts';
import { computePoissonLogLikelihoodRatio, scoreHigherRate } from '../statistics/poisson.ts';
import { findExplainingRecheck, getLastRecheckEnd, getRecheckDurationMs } from '../windows/rechecks.ts';

/** A rollout rechecks at most this often. Any further finding causes a rollback. */
const MAX_RECHECKS = 5;
/** A smaller rise of the service's total could also be the normal drift of real traffic. */
const MIN_TOTAL_RISE = 1.2;
/** A client that has only just begun hardly shows in the total yet. A recheck then looks for at least this rise. */
const MIN_RECHECKED_RISE = 1.5;
/** With this expected log-likelihood ratio, a symptom that continues is recognised in about 19 of 20 rechecks. */
const MIN_EXPECTED_LOG_ODDS = 10;
/** After a symptom continued at weight 0, the service must leave that level with this log-likelihood ratio. */
const MIN_LOG_ODDS_OF_CHANGE = Math.log(100);
/** With fewer recent requests, stable's healthy level is taken from the whole rollout. */
const MIN_RECENT_STABLE_REQUESTS = 100;

/**
 * A selector switch moves all users at once, so a second try would double the harm of errors or slowness. It switches
 * back only for the symptoms that a bot or a dip in traffic causes as often as a new version does.
 */
const SIGNALS_THAT_SWITCH_BACK: readonly (Symptom['signal'] | undefined)[] = ['client-errors', 'unanswered'];

/**
 * True if this run may take the canary's traffic away and give it back. Flagger and Argo Rollouts set their own
 * weights, a dry run moves no traffic for a finding, and `sweep` only samples the metrics. Once the promotion is
 * committed, the traffic cannot go back. `signal` matters only to a selector switch, which is refused without one.
 */
export const canRecheck = (
  { plan, traffic, promotion, control, analysis: { rechecks = [] } }: Rollout,
  signal?: Symptom['signal'],
): boolean =>
  plan.controller === undefined &&
  (plan.target.selectors === undefined || SIGNALS_THAT_SWITCH_BACK.includes(signal)) &&
  plan.analysis.mode === 'decide' &&
  traffic.desired.canary > 0 &&
  promotion.committedAt === null &&
  !control.isSampleOnly &&
  rechecks.length < MAX_RECHECKS;

/** A provider that reports in time buckets is too late for a recheck, and a dry-run metric must not move traffic. */
export const canRecheckMetric = (
  rollout: Rollout,
  { provider, dryRun }: PlannedMetric,
  signal?: Symptom['signal'],
): boolean => canRecheck(rollout, signal) && provider === undefined && !dryRun;

const wasScrapedSinceRecheck = (rollout: Rollout, metric: MetricState): boolean =>
  computeObservedMs(metric, getLastRecheckEnd(rollout), rollout.plan.timings.counterIntervalMs) > 0;

/**
 * Returns how much of a symptom's count makes one independent event, so that Poisson tests apply. For a sum of
 * latencies, that is 4 times their mean. In that unit its variance equals its value, as a Poisson count's does, if the
 * standard deviation of latency is twice its mean.
 */
const computeSymptomEventSize = (counts: RouteCounts, symptom: Symptom): number => {
  if (symptom.countKind !== LATENCY_SUM_KEY) return 1;
  const mean = countSymptom(counts, symptom) / countSymptom(counts, { ...symptom, countKind: REQUESTS_KEY });
  return mean > 0 && Number.isFinite(mean) ? 4 * mean : 1;
};

/** Raises a healthy level near 0, because one stray event at weight 0 would otherwise be infinite evidence. */
export const getPositiveHealthyLevel = ({ healthyLevel, degradedLevel }: Doubt): number =>
  Math.max(healthyLevel, degradedLevel / 20);

/** Returns a symptom's count per request: the share of requests that have it, or their mean latency. */
const computeSymptomLevel = (counts: RouteCounts, symptom: Symptom): number =>
  countSymptom(counts, symptom) / Math.max(1, countAllRequests(counts));

/**
 * Returns a symptom's rate in the service during a recheck and since then. Returns null until every pod has been
 * scraped again, because the canary's scrapes would stand for the whole service.
 */
const compareWithRecheck = (rollout: Rollout, metric: MetricState, symptom: Symptom, baseline: RouteCounts) => {
  const since = getLastRecheckEnd(rollout);
  if (!wasScrapedSinceRecheck(rollout, metric)) return null;
  const eventSize = computeSymptomEventSize(baseline, symptom);
  const toRate = (counts: RouteCounts) => ({
    events: countSymptom(counts, symptom) / eventSize,
    exposure: countAllRequests(counts),
  });
  return { before: toRate(baseline), current: toRate(sumServiceCounts(metric, ({ from }) => from >= since)) };
};

/** True if an earlier recheck showed that the service has this much of the symptom without the canary. */
export const isSymptomExplained = (rollout: Rollout, metric: MetricState, symptom: Symptom): boolean => {
  const baseline = findExplainingRecheck(rollout, metric.name, symptom.signal)?.baseline?.counts;
  if (baseline === undefined) return false;
  const rates = compareWithRecheck(rollout, metric, symptom, baseline);
  // The explanation stands until new scrapes show that the symptom has clearly grown.
  return rates === null || scoreHigherRate(rates.current, rates.before, MIN_TOTAL_RISE) < MIN_LOG_ODDS_OF_CHANGE;
};

/** True if the client or incident that a recheck found has gone, so that it no longer explains anything. */
export const hasOtherCauseEnded = (rollout: Rollout, metric: MetricState, { doubt, baseline }: Recheck): boolean => {
  // The comparison is per request, and `unanswered` counts the requests themselves. It could never show a change.
  if (baseline === null || doubt.signal === 'unanswered') return false;
  const rates = compareWithRecheck(rollout, metric, doubt, baseline.counts);
  return rates !== null && scoreHigherRate(rates.before, rates.current, MIN_TOTAL_RISE) >= MIN_LOG_ODDS_OF_CHANGE;
};

/**
 * True if a recent scrape shows the service's current level. At full load it must have begun at that weight, because
 * scrapes of the last step would dilute a symptom.
 */
const isCurrentScrape = ({ traffic, plan, stage }: Rollout, metric: MetricState, scrape: ScrapeReading): boolean => {
  if (traffic.desired.canary < ALL_TRAFFIC) return true;
  if (stage.verifiedAt !== null && scrape.from >= stage.verifiedAt) return true;
  // The canary's newest scrapes always count, because those of an idle stable have no requests. They are the ones that
  // ended within half an interval of its last.
  const newestOfCanary = metric.recentScrapes?.readings.canary.at(-1);
  return newestOfCanary === undefined || scrape.to > newestOfCanary.to - plan.timings.counterIntervalMs / 2;
};

const sumCurrentServiceCounts = (rollout: Rollout, metric: MetricState): RouteCounts =>
  sumServiceCounts(
    metric,
    (scrape) => isCurrentScrape(rollout, metric, scrape) && scrape.from >= getLastRecheckEnd(rollout),
  );

/** At weight 0, the service falls to stable's level if the canary is the cause. Otherwise it keeps its current one. */
const measureSymptomLevels = (rollout: Rollout, metric: MetricState, symptom: Symptom): Required<Doubt> => {
  // During a recheck, stable also had the canary's clients.
  const isAfterRecheck = ({ from }: ScrapeReading): boolean => from >= getLastRecheckEnd(rollout);
  const recentStable = sumScrapeReadings(metric.recentScrapes?.readings.stable.filter(isAfterRecheck) ?? []);
  const hasRecentStable = countAllRequests(recentStable) >= MIN_RECENT_STABLE_REQUESTS;
  const stable = hasRecentStable ? recentStable : sumReferenceCounts(metric);
  return {
    ...symptom,
    degradedLevel: computeSymptomLevel(sumCurrentServiceCounts(rollout, metric), symptom),
    healthyLevel: computeSymptomLevel(stable, symptom),
    countPerEvent: computeSymptomEventSize(stable, symptom),
  };
};

const hasTotalRisen = ({ degradedLevel, healthyLevel }: Doubt): boolean =>
  degradedLevel > MIN_TOTAL_RISE * healthyLevel;

/**
 * True if a recheck would have enough requests to recognise a symptom that continues. This is a power estimate, which
 * scores the events that the degraded level would give against those of the healthy level.
 */
const canRecheckTellLevelsApart = ({ plan }: Rollout, metric: MetricState, doubt: Required<Doubt>): boolean => {
  if (!hasTotalRisen(doubt)) return false;
  // The first scrape of a recheck began before it, and does not count.
  const countedMs = getRecheckDurationMs(plan, doubt) - plan.timings.counterIntervalMs;
  const sinceOldestScrape = 0;
  const requests = computeServiceRequestRate(metric, sinceOldestScrape) * countedMs;
  const toEvents = (level: number): number => level * (requests / doubt.countPerEvent);
  const [degraded, healthy] = [toEvents(doubt.degradedLevel), toEvents(getPositiveHealthyLevel(doubt))];
  return computePoissonLogLikelihoodRatio(degraded, healthy) >= MIN_EXPECTED_LOG_ODDS;
};

/** True between a recheck at full load and the return of the weight. The evidence is then still that of full load. */
const isReturningToFullLoad = (rollout: Rollout): boolean => {
  // The canary has all traffic during the promotion, and in a step of 100%.
  const wasAtFullLoad = rollout.phase === 'promoting' || rollout.plan.steps[rollout.step]?.weight === ALL_TRAFFIC;
  const isWeightStillAway = getLastRecheckEnd(rollout) === Number.POSITIVE_INFINITY;
  return wasAtFullLoad && isWeightStillAway;
};

/** True if the weights, and not a selector switch, give the version under test all traffic. */
export const hasFullWeight = ({ plan, traffic }: Rollout, { versionUnderTest }: MetricState): boolean =>
  traffic.desired.canary === (versionUnderTest === 'canary' ? ALL_TRAFFIC : 0) && plan.target.selectors === undefined;

/** True if the router picks a version for each request, and stable serves at the same time. */
const areRequestsSplitAtRandom = (rollout: Rollout): boolean =>
  !hasStickySessions(rollout.plan.target) &&
  rollout.traffic.desired.canary < ALL_TRAFFIC &&
  !isReturningToFullLoad(rollout);

/** A degraded level of 0 leaves a recheck nothing to observe, so the evidence decides alone. */
const toAssessment = (doubt: Doubt): SymptomAssessment =>
  doubt.degradedLevel > 0 ? { kind: 'doubtful', doubt } : { kind: 'certain' };

/**
 * Assesses a symptom between a recheck and the next scrapes. A control has not changed the service, and a finding that
 * has returned at full load must not wait for more scrapes. Both keep their levels from before. Any other one waits.
 */
const assessBeforeNewScrapes = (recheck: Recheck, metric: MetricState, symptom: Symptom): SymptomAssessment => {
  const keepsLevels = recheck.control !== undefined || recheck.outcome === 'recovered';
  const isSameFinding = recheck.doubt.signal === symptom.signal && recheck.rollbackReason.metric === metric.name;
  return keepsLevels && isSameFinding ? toAssessment(recheck.doubt) : { kind: 'unmeasured' };
};

/**
 * A symptom is faint if it raises the service's total too little for a reliable recheck. At full weight it is never
 * `certain`, because the canary is compared with stable's whole rollout, which may have ended in the same incident.
 */
const assessFaintSymptomAtFullWeight = (rollout: Rollout, metric: MetricState, doubt: Doubt): SymptomAssessment => {
  if (hasTotalRisen(doubt)) return { kind: 'doubtful', doubt };
  const isLevelMeasured = countAllRequests(sumCurrentServiceCounts(rollout, metric)) > 0;
  return { kind: isLevelMeasured ? 'too-small' : 'unmeasured' };
};

/** A faint symptom is `certain` unless one client may be its cause. Then it is `too-small` until the last step. */
const assessFaintSymptom = ({ plan, step }: Rollout, doubt: Doubt): SymptomAssessment => {
  // A single client often causes 3xx and 4xx responses, and with sticky sessions any symptom.
  const mayBeOneClient = doubt.signal === 'client-errors' || hasStickySessions(plan.target);
  if (!mayBeOneClient) return { kind: 'certain' };
  // A higher weight makes a real fault larger. In the last step, a weak recheck is better than none.
  if (step < plan.steps.length - 1) return { kind: 'too-small' };
  const degradedLevel = Math.max(doubt.degradedLevel, MIN_RECHECKED_RISE * doubt.healthyLevel);
  return toAssessment({ ...doubt, degradedLevel });
};

/**
 * Says whether a finding against the version under test may come from one client or an incident. If it is `certain`,
 * the evidence decides alone. If it is `doubtful`, a recheck comes first. `unmeasured` holds the weight, while
 * `explained`, `ended` and `too-small` do not count against the version.
 */
export const assessSymptom = (rollout: Rollout, metric: MetricState, symptom: Symptom): SymptomAssessment => {
  // No other version serves at the same time, so the symptom must outlast the service's recurring incidents.
  if (hasFullWeight(rollout, metric)) {
    const usualLevel = computeSymptomLevel(sumReferenceCounts(metric), symptom);
    const incident = compareWithRecurringIncidents(rollout.plan, metric, symptom, usualLevel);
    if (incident === 'may-end') return { kind: 'unmeasured' };
    if (incident === 'has-ended') return { kind: 'ended' };
  }
  // Taking the canary's traffic away cannot test the updated stable.
  if (metric.versionUnderTest !== 'canary') return { kind: 'certain' };
  // With a random split, the errors of a client or an incident would show on stable too.
  if (symptom.signal === 'errors' && areRequestsSplitAtRandom(rollout))
    return { kind: isStableInRecurringIncident(rollout.plan, metric) ? 'unmeasured' : 'certain' };
  if (isSymptomExplained(rollout, metric, symptom)) return { kind: 'explained' };

  const lastRecheck = rollout.analysis.rechecks?.at(-1);
  if (lastRecheck !== undefined && !wasScrapedSinceRecheck(rollout, metric))
    return assessBeforeNewScrapes(lastRecheck, metric, symptom);
  const doubt = measureSymptomLevels(rollout, metric, symptom);
  if (canRecheckTellLevelsApart(rollout, metric, doubt)) return { kind: 'doubtful', doubt };
  if (hasFullWeight(rollout, metric)) return assessFaintSymptomAtFullWeight(rollout, metric, doubt);
  return assessFaintSymptom(rollout, doubt);
};
