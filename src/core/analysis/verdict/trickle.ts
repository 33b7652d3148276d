// Decides whether the canary answers its trickle of requests. A few requests to a cold pod can only show that a version
// is broken. Any smaller fault is left to the first weight, at which a pod's first requests count for little.

import type { MetricState } from '../../../base/model/metric.ts';
import type { Plan } from '../../../base/model/plan.ts';
import { isDetectingHangs, isFromPreset, type PlannedCounter } from '../../../base/model/planned-metric.ts';
import { isMetricInUse } from '../../../base/model/query-value.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { FIRST_REQUESTS } from '../../../base/model/warm-up.ts';
import { formatCount, formatDuration } from '../../../base/util/format.ts';
import type { Ms } from '../../../base/util/units.ts';
import { mayCanaryHaveWorkers } from '../counting/quality.ts';
import {
  countTrickleSuccesses,
  MIN_TRICKLE_SUCCESSES,
  sumSuccesses,
  type TrickleCounts,
} from '../counting/trickle-successes.ts';
import { STALLED_LATENCY_FACTOR } from '../experiments/control-harm.ts';
import { canRunControl } from '../experiments/plan-control.ts';
import { buildFailure } from '../questions/answer.ts';
import { scorePoissonShortfall } from '../statistics/poisson.ts';
import { listPodHistories } from '../windows/pod-history.ts';
import { computeRelativeLatency } from '../windows/pod-trend.ts';
import type { Check } from './check.ts';
import { isOutcounted } from './other-sources.ts';

/**
 * The canary looks broken below `successShare` of stable's success rate. It is rolled back once the number of its
 * unsuccessful responses reaches `failures`. Unlike the error rate's failures, those can include 3xx and 4xx.
 */
export const BROKEN_CANARY = { successShare: 0.75, failures: 5 } as const;
/**
 * The canary is silent with at most `successes` for users in `ms`, if `logOdds` rules out chance. A router may need
 * seconds to apply a confirmed weight.
 */
const SILENCE = { successes: 2, ms: 30_000, logOdds: Math.log(1_000) } as const;
/** A canary is not silent if its unsuccessful responses reach this share of the expected successes. */
const MIN_SHARE_OF_UNSUCCESSFUL_RESPONSES = 1 / 4;
/** One of four workers may serve the whole trickle. This many scrapes miss it in 1% of releases. */
const SCRAPES_TO_REACH_EACH_WORKER = 16;

/** A trickle that has shown nothing clear after this time gives way to the first weight. */
const MAX_TRICKLE_MS: Ms = 90_000;

/** `isProven` is false while the unsuccessful or slow responses may be only those of a pod's first requests. */
type Breakage = Readonly<Record<'looksBroken' | 'isProven', boolean>>;

/** The canary looks broken at many times stable's latency. That is proven once it is well past its first requests. */
const assessStalledCanary = (spec: PlannedCounter, metric: MetricState): Breakage => {
  const { requests } = sumSuccesses(spec, metric.recentScrapes?.readings.canary ?? []);
  const looksBroken = computeRelativeLatency(listPodHistories(metric).flat()) >= STALLED_LATENCY_FACTOR;
  return { looksBroken, isProven: looksBroken && requests > 2 * FIRST_REQUESTS };
};

const assessFailingCanary = (rollout: Rollout, spec: PlannedCounter, metric: MetricState): Breakage => {
  const { canary = [], stable = [] } = metric.recentScrapes?.readings ?? {};
  const [ofCanary, ofStable] = [sumSuccesses(spec, canary), sumSuccesses(spec, stable)];
  // A stable without requests excuses no failure.
  const stableSuccessRate = ofStable.requests === 0 ? 1 : ofStable.successes / ofStable.requests;
  const looksBroken = ofCanary.successes < BROKEN_CANARY.successShare * stableSuccessRate * ofCanary.requests;
  // Without a control, the trouble must outlast a pod's first requests. Only a preset analyses a pod's first scrape,
  // without which a control may not show how it starts.
  const hasControl = isFromPreset(spec) && canRunControl(rollout, spec, 'first-failures');
  const minUnsuccessful = hasControl ? BROKEN_CANARY.failures : FIRST_REQUESTS + 1;
  return { looksBroken, isProven: looksBroken && ofCanary.requests - ofCanary.successes >= minUnsuccessful };
};

const assessBrokenCanary = (rollout: Rollout, spec: PlannedCounter, metric: MetricState): Breakage =>
  spec.kind === 'latency' ? assessStalledCanary(spec, metric) : assessFailingCanary(rollout, spec, metric);

/** A thin trickle may need all its time although no data is missing, so a short `no-data-timeout` must not end it. */
export const getTrickleDeadlineMs = ({ timings }: Plan): Ms =>
  Math.max(timings.noDataTimeoutMs, MAX_TRICKLE_MS + 2 * timings.counterIntervalMs);

/** True while the canary's scrapes may have reached only workers that the router sends no request. */
const mayScrapesMissWorker = ({ plan }: Rollout, spec: PlannedCounter, metric: MetricState, scrapedMs: Ms): boolean => {
  const { counterIntervalMs, noDataTimeoutMs } = plan.timings;
  // The silence must count before the stage's deadline.
  const maxMs = Math.min(SCRAPES_TO_REACH_EACH_WORKER * counterIntervalMs, noDataTimeoutMs - 2 * counterIntervalMs);
  return (spec.source === 'app' || spec.source === 'pods') && scrapedMs < maxMs && mayCanaryHaveWorkers(metric);
};

/** An added source never runs into the trickle's deadline, and is not awaited once its scrapes have stopped. */
const hasAddedSourceHadItsTime = ({ plan, stage }: Rollout, metric: MetricState, scrapedMs: Ms, now: Ms): boolean => {
  const { counterIntervalMs } = plan.timings;
  const elapsedMs = now - stage.since;
  const hasStopped = metric.noDataSince !== null && elapsedMs - scrapedMs >= 2 * counterIntervalMs;
  return hasStopped || elapsedMs >= getTrickleDeadlineMs(plan) - counterIntervalMs;
};

const listDecidingCounters = ({ plan, analysis }: Rollout) =>
  plan.metrics.flatMap((spec) => {
    const metric = analysis.metrics.find(({ name }) => name === spec.name);
    return spec.kind === 'measured' || spec.dryRun || metric === undefined ? [] : [{ spec, metric }];
  });

/** True if the trickle's metric shows that a longer trickle would tell no more. */
const hasTrickleHadItsTime = (rollout: Rollout, spec: PlannedCounter, metric: MetricState, now: Ms): boolean => {
  const { successes, scrapedMs, hasSeries } = countTrickleSuccesses(rollout, spec, metric, rollout.stage.since);
  if (spec.origin === 'added' && hasAddedSourceHadItsTime(rollout, metric, scrapedMs, now)) return true;
  // A silence only counts once the scrapes have had time to find the pod, and each of its workers.
  const mayBeUnseen =
    !hasSeries || (successes <= SILENCE.successes && mayScrapesMissWorker(rollout, spec, metric, scrapedMs));
  // Waiting for that is only worthwhile if `checkTrickleIsAnswered` could then fail the canary.
  const canSilenceFail = metric.quality.stable === 'complete' && canRunControl(rollout, spec, 'silence');
  return scrapedMs >= MAX_TRICKLE_MS && !(mayBeUnseen && canSilenceFail);
};

/** True once the canary answers and looks broken in no metric, or once a longer trickle would show nothing. */
export const isTrickleOver = (rollout: Rollout, now: Ms): boolean => {
  const counters = listDecidingCounters(rollout);
  const watched = counters.find(({ spec }) => spec.name === rollout.plan.trickle?.metric);
  if (watched === undefined) return false;
  if (hasTrickleHadItsTime(rollout, watched.spec, watched.metric, now)) return true;
  const { successes } = countTrickleSuccesses(rollout, watched.spec, watched.metric, rollout.stage.since);
  const looksBroken = counters.some(
    ({ spec, metric }) => isMetricInUse(rollout, spec.name) && assessBrokenCanary(rollout, spec, metric).looksBroken,
  );
  return successes >= MIN_TRICKLE_SUCCESSES && !looksBroken;
};

/** True while a metric has only the trickle's requests, and they do not prove that the canary is broken. */
export const isAwaitingFirstWeight = (rollout: Rollout, spec: PlannedCounter, metric: MetricState): boolean => {
  const { trickle, endedAt: firstStepEndedAt } = rollout.record.steps[0] ?? {};
  if (trickle === undefined || firstStepEndedAt !== null) return false;
  // The first weight begins when the trickle ends, and the scrapes must cover at least `finalHoldMs` of it.
  const firstWeightAt = trickle.endedAt ?? Infinity;
  const isFirstWeightScraped = (metric.scrapedUntil ?? 0) >= firstWeightAt + rollout.plan.timings.finalHoldMs;
  return !isFirstWeightScraped && !assessBrokenCanary(rollout, spec, metric).isProven;
};

/**
 * True if the canary has served users, or if the short time or chance may explain why it has not. The error rate's
 * failures count as answers, because that rate judges them. It ignores 3xx and 4xx, so they are no answers.
 */
const mayCanaryBeAnswering = ({ timings }: Plan, counts: TrickleCounts): boolean => {
  const { successes, failures: errorRateFailures, withProbes, expected, scrapedMs, hasSeries } = counts;
  // Prometheus may not have found the pod yet, and a pod's first scrape may only give its starting values.
  const minMs = SILENCE.ms + (hasSeries ? 0 : 2 * timings.counterIntervalMs);
  if (scrapedMs < minMs || successes > SILENCE.successes) return true;
  // `withProbes` adds the supposed probes to `successes`, because they may have been users.
  const possibleAnswers = withProbes + errorRateFailures;
  return scorePoissonShortfall(possibleAnswers, expected) < SILENCE.logOdds;
};

const describeSilence = ({ scrapedMs, expected, hasSeries }: TrickleCounts): string => {
  const state = `the canary served no user requests for ${formatDuration(scrapedMs)}, although about ${formatCount(expected)} were expected`;
  if (hasSeries) return `${state}. It may hang, or fail before it counts a request`;
  return `${state}. It may hang, or its metrics may have been renamed`;
};

/**
 * Fails a canary that has hardly any success in its trickle: with `client-errors` if it responds with statuses such as
 * 404, which its error rate does not count, and with `no-users` if it is silent. Otherwise returns null.
 */
export const checkTrickleIsAnswered: Check = (rollout, spec, metric) => {
  const { plan, stage } = rollout;
  const isWatched = stage.name === 'trickle' && spec.name === plan.trickle?.metric && isDetectingHangs(spec);
  // A source that another one has outcounted misses requests, so its low count shows nothing.
  if (!isWatched || isOutcounted(rollout, spec, metric)) return null;
  // Most requests may bypass the route, and only a control can tell that from a silent canary.
  if (!canRunControl(rollout, spec, 'silence')) return null;
  const counts = countTrickleSuccesses(rollout, spec, metric, stage.since);
  if (mayCanaryBeAnswering(plan, counts)) return null;

  const { requests, withProbes: successesWithProbes, expected, scrapedMs } = counts;
  if (requests - successesWithProbes >= MIN_SHARE_OF_UNSUCCESSFUL_RESPONSES * expected)
    return buildFailure('client-errors', `hardly any of the canary's ${formatCount(requests)} requests succeeded`);
  // If worker processes share a metrics port, every scrape may have missed the one that served the trickle. Stable's
  // counters show that by falling. A fall on the canary alone only delays the verdict, because a hang can restart it.
  const mayStableHaveWorkers = metric.quality.stable !== 'complete';
  if (mayStableHaveWorkers || mayScrapesMissWorker(rollout, spec, metric, scrapedMs)) return null;
  return buildFailure('no-users', describeSilence(counts));
};
