// Detects requests that the canary never responds to. An app counts a request when it ends, so a hanging version shows
// no failures, only fewer requests than its weight should send it. Traffic that bypasses the route also lowers the
// canary's share, but only hanging requests are missing from the service's total.

import type { MetricState, StepTraffic, TrafficCounts } from '../../../base/model/metric.ts';
import { areCountsComplete } from '../../../base/model/metric.ts';
import type { Plan } from '../../../base/model/plan.ts';
import type { Doubt } from '../../../base/model/recheck.ts';
import { formatProbeCondition } from '../../../base/model/reported-counts.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { Signals } from '../../../base/model/signals.ts';
import { hasStickySessions } from '../../../base/model/sticky.ts';
import { formatCount, formatRatio } from '../../../base/util/format.ts';
import { sumBy } from '../../../base/util/sums.ts';
import { ALL_TRAFFIC, type Ms } from '../../../base/util/units.ts';
import { getMetricCalibration } from '../counting/calibration.ts';
import type { WeightedStepTraffic } from '../counting/expected-requests.ts';
import { attachStepWeights, countExpectedRequests, estimateCanaryRequests } from '../counting/expected-requests.ts';
import { countAllRequests, UNANSWERED } from '../counting/service-counts.ts';
import { MIN_REQUESTS_FOR_ROUTED_SHARE } from '../experiments/control-tests.ts';
import type { SignalEvidence } from '../questions/signal-evidence.ts';
import { scorePoissonShortfall } from '../statistics/poisson.ts';
import { findExplainingRecheck } from '../windows/rechecks.ts';

/** An idle canary is only suspicious once it should have served at least this many requests. */
export const MIN_EXPECTED_REQUESTS = 20;

export interface CanaryIdlePeriod {
  readonly durationMs: Ms;
  readonly expectedRequests: number;
  /** True if the canary served user requests before this idle period. */
  readonly hasAnswered: boolean;
}

/**
 * Finds a period in which stable serves users and the canary does not. Returns null if the canary serves users, or if
 * too few requests were expected to be sure.
 */
export const findCanaryIdlePeriod = (
  traffic: TrafficCounts,
  plan: Plan,
  probes: Signals['probes'],
): CanaryIdlePeriod | null => {
  const { silence } = traffic;
  const { answered, due: totalExpected } = countExpectedRequests(traffic, plan);
  const hasAnswered = answered - silence.answered >= MIN_EXPECTED_REQUESTS;
  const expectedRequests =
    silence.expectedRequests *
    (hasAnswered ? Math.min(1, answered / Math.max(1, totalExpected - silence.expectedRequests)) : 1);
  // The expected number of health probes was subtracted from the canary's requests. If the app does not count its
  // probes, that removed this many user requests instead, which can make the canary look idle.
  const subtractedProbes = sumBy(probes, ({ intervalMs, isStartup }) => (isStartup ? 0 : silence.ms / intervalMs));
  return expectedRequests >= MIN_EXPECTED_REQUESTS + 2 * subtractedProbes
    ? { durationMs: silence.ms, expectedRequests, hasAnswered }
    : null;
};

/**
 * True if the canary's requests are counted completely. Unmonitored periods and `ignore-first` also
 * leave served requests uncounted.
 */
const areRequestCountsReliable = ({ plan, analysis }: Rollout, metric: MetricState): boolean =>
  areCountsComplete(metric) && analysis.unanalysedPeriods.length === 0 && plan.analysis.ignoreFirstMs === 0;

/** Returns the share of the service's requests that followed the weight, or null if it cannot be measured yet. */
export const measureRoutedShare = (rollout: Rollout, metric: MetricState): number | null => {
  if (metric.traffic === undefined || !areRequestCountsReliable(rollout, metric)) return null;
  if (hasStickySessions(rollout.plan.target)) return null;
  const steps = attachStepWeights(metric.traffic, rollout.plan);
  const expected = sumBy(steps, ({ canary, stable, weight }) => weight * (canary + stable));
  if (expected < MIN_REQUESTS_FOR_ROUTED_SHARE) return null;
  return Number(Math.min(1, sumBy(steps, ({ canary }) => canary) / expected).toFixed(2));
};

/** A healthy canary may serve this share of its expected requests, because scrapes and weights are not exact. */
const MIN_HEALTHY_RESPONSE_RATE = 0.85;
const MIN_LOG_ODDS_OF_SHORTFALL = Math.log(100);
const MAX_LOG_ODDS = 27;
/** With this log-likelihood ratio, the requests that the canary lacks count as having bypassed the route. */
const MIN_LOG_ODDS_OF_BYPASS = Math.log(20);
/** A smaller fall of the service's total could be a drift of the traffic. The test then waits for a higher weight. */
const MIN_MISSING_SHARE = 0.06;
/** The test also waits for a higher weight if the current one yields too little evidence to be worth holding. */
const MIN_LOG_ODDS_PER_MINUTE = 3;

/** The responses of both versions in a period, and the requests that they would be if the canary's shortfall hangs. */
interface ServiceTotal {
  readonly durationMs: Ms;
  readonly responses: number;
  readonly requests: number;
}

/**
 * Lists the service's totals without the canary and in each step. Each response of the canary stands for at most
 * `hangsPerResponse` requests that hang.
 */
const listServiceTotals = (
  steps: readonly WeightedStepTraffic[],
  withoutCanary: Pick<ServiceTotal, 'durationMs' | 'requests'> | undefined,
  hangsPerResponse: number,
): readonly ServiceTotal[] => {
  const totals = steps.map((step): ServiceTotal => {
    const { ms, canary, stable } = step;
    const hangs = Math.min(estimateCanaryRequests(step) - canary, hangsPerResponse * Math.max(1, canary));
    return { durationMs: ms, responses: canary + stable, requests: canary + stable + Math.max(0, hangs) };
  });
  return withoutCanary === undefined ? totals : [{ ...withoutCanary, responses: withoutCanary.requests }, ...totals];
};

/**
 * Returns the log-likelihood ratio that the requests which the canary lacks are missing from the service's total. The
 * null hypothesis is a constant rate of responses. Under the alternative, the rate of requests is constant instead.
 */
const scoreRequestsMissingFromTotal = (periods: readonly ServiceTotal[]): number => {
  const getResponseRate = ({ responses, requests }: ServiceTotal): number => responses / requests;
  const activePeriods = periods.filter(({ responses }) => responses > 0);
  const totalMs = sumBy(activePeriods, ({ durationMs }) => durationMs);
  const meanRate = sumBy(activePeriods, (period) => period.durationMs * getResponseRate(period)) / totalMs;
  return sumBy(activePeriods, (period) => period.responses * Math.log(getResponseRate(period) / meanRate));
};

/** True if the requests that the canary lacks are more likely missing from the service's total than served by stable. */
export const seemsTotalLower = (rollout: Rollout, { name, traffic }: MetricState): boolean => {
  const steps = attachStepWeights(traffic, rollout.plan, findControlRoutedShare(rollout));
  const { traffic: recentTotal, history } = getMetricCalibration(rollout.plan.analysis, name);
  // A short history does not show how much the rate drifts, but it does show the rate.
  const { durationMs = 0, requestsPerSecond = 0 } = history ?? {};
  const withoutCanary = recentTotal ?? { durationMs, requests: (requestsPerSecond * durationMs) / 1_000 };
  return scoreRequestsMissingFromTotal(listServiceTotals(steps, withoutCanary, Infinity)) > 0;
};

/**
 * Returns the log-likelihood ratio that the canary's shortfall hangs rather than bypasses the route, whatever the
 * service's request rate does. A request that bypasses the route is stable's, and one that hangs is nobody's. At a high
 * weight, that gives the canary very different shares of the responses.
 */
const scoreShareOfResponses = (steps: readonly WeightedStepTraffic[]): number => {
  const fitModel = (getShare: (weight: number, remaining: number) => number): number => {
    let best = Number.NEGATIVE_INFINITY;
    for (let percent = 1; percent <= 100; percent += 1) {
      const logLikelihood = sumBy(steps, ({ weight, canary, stable }) => {
        const share = getShare(weight, percent / 100);
        return canary * Math.log(share) + stable * Math.log(1 - share);
      });
      best = Math.max(best, logLikelihood);
    }
    return best;
  };
  const withHangs = fitModel((weight, answered) => (weight * answered) / (weight * answered + 1 - weight));
  return withHangs - fitModel((weight, routed) => weight * routed);
};

/** Returns the share of the requests that take the route, if a control of this rollout has measured it. */
export const findControlRoutedShare = ({ analysis: { rechecks = [] } }: Rollout): number | undefined =>
  rechecks.findLast(({ control }) => control?.routedShare !== undefined)?.control?.routedShare;

/**
 * Direct scrapes see a new pod before its first probes, so up to two of its users are subtracted for each probe, and
 * for Prometheus's scrape. With little traffic, that alone would look like a shortfall.
 */
const countUsersMistakenForProbes = ({ plan, step }: Rollout, { name }: MetricState): number => {
  const spec = plan.metrics.find((metric) => metric.name === name);
  const signals = spec?.kind === 'measured' ? undefined : spec?.signals;
  if (signals === undefined || (signals.directScrape === undefined && signals.scrapeCounting !== 'maybe')) return 0;
  return 2 * (signals.probes.length + 1) * (plan.steps[step]?.canaryReplicas ?? 1);
};

/** Returns the evidence that some of the canary's requests get no response, or null if it serves its share. */
export const findUnansweredEvidence = (
  rollout: Rollout,
  metric: MetricState,
): (SignalEvidence & { readonly symptom: Doubt }) | null => {
  const { plan } = rollout;
  if (metric.traffic === undefined || !areRequestCountsReliable(rollout, metric)) return null;
  // The last release's share excuses nothing, because the clients that bypassed the route may have gone.
  const routedShare = findControlRoutedShare(rollout) ?? 1;
  // A recheck in which the total stayed low has measured the request rate anew, so earlier steps no longer count.
  const recheck = findExplainingRecheck(rollout, metric.name, 'unanswered');
  const isRecent = ({ step }: StepTraffic) => (rollout.record.steps[step]?.startedAt ?? 0) >= (recheck?.startedAt ?? 0);
  const steps = attachStepWeights(metric.traffic, plan, routedShare).filter(isRecent);
  const answered = sumBy(steps, ({ canary }) => canary);
  const due = sumBy(steps, estimateCanaryRequests);
  const maxAnswered = answered + countUsersMistakenForProbes(rollout, metric);
  if (scorePoissonShortfall(maxAnswered, MIN_HEALTHY_RESPONSE_RATE * due) < MIN_LOG_ODDS_OF_SHORTFALL) return null;

  const { traffic: history } = getMetricCalibration(plan.analysis, metric.name);
  const withoutCanary =
    recheck?.baseline == null
      ? history
      : { requests: countAllRequests(recheck.baseline.counts), durationMs: recheck.baseline.ms };
  // With sticky sessions, every canary has a shortfall, and a recheck would end its sessions. Only a fall of the total
  // counts then, and only a part of the shortfall may hang.
  const isSticky = hasStickySessions(plan.target);
  const [totals = []] = (isSticky ? [0.25, 0.5, 1, 2, 4, Infinity] : [Infinity])
    .map((hangsPerResponse) => listServiceTotals(steps, withoutCanary, hangsPerResponse))
    .sort((a, b) => scoreRequestsMissingFromTotal(b) - scoreRequestsMissingFromTotal(a));
  const latest = totals.at(-1);
  // Without a shortfall at the current weight, a recheck has nothing to observe.
  if (latest === undefined || latest.responses === 0 || latest.requests === latest.responses) return null;
  const dispersion = history?.dispersion ?? 1;
  const totalLogOdds = scoreRequestsMissingFromTotal(totals) / dispersion;
  const shareLogOdds = isSticky ? 0 : scoreShareOfResponses(steps);
  const isShareDecisive = shareLogOdds >= Math.max(totalLogOdds, MIN_LOG_ODDS_OF_SHORTFALL);
  const logOdds = isShareDecisive ? shareLogOdds : totalLogOdds;
  const requestsPerMinute = (60_000 * latest.requests) / latest.durationMs;
  const missingShare = isSticky
    ? 1 - latest.responses / latest.requests
    : (rollout.traffic.desired.canary / ALL_TRAFFIC) * routedShare * (1 - answered / due);
  const logOddsPerMinute =
    scorePoissonShortfall((1 - missingShare) * requestsPerMinute, requestsPerMinute) / dispersion;
  if (missingShare < MIN_MISSING_SHARE || (logOddsPerMinute < MIN_LOG_ODDS_PER_MINUTE && !isShareDecisive)) return null;
  // A scrape that spans two weights is split as if no request bypassed the route, which understates stable's count at
  // the higher weight. So the finding only holds the weight until whole scrapes have shown it.
  const isMeasured =
    steps.at(-1)?.step === rollout.record.steps.length - 1 &&
    latest.durationMs >=
      (totalLogOdds < MIN_LOG_ODDS_OF_SHORTFALL && isShareDecisive ? 2 : 1) * plan.timings.counterIntervalMs;
  let cause = 'The others may get no response';
  if (totalLogOdds >= MIN_LOG_ODDS_OF_BYPASS) {
    const share = formatRatio(Number((isSticky ? missingShare : 1 - answered / due).toFixed(2)));
    cause = `The service's total fell too, so about ${share} ${isSticky ? 'of all requests ' : ''}seem to get no response`;
  }
  const minLogOddsToHold = isSticky ? MIN_LOG_ODDS_OF_BYPASS : -MIN_LOG_ODDS_OF_BYPASS;
  // A single period has nothing to be compared with, however long it is held.
  const canTimeDecide = totals.length > 1 || seemsTotalLower(rollout, metric);
  return {
    signal: 'unanswered',
    evidenceScore: Math.exp(Math.min(isMeasured ? MAX_LOG_ODDS : 0, logOdds)),
    needsMoreTime: rollout.phase === 'progressing' && canTimeDecide && logOdds > minLogOddsToHold,
    failures: due - answered,
    explanation: `the canary served ${formatCount(answered)} of about ${formatCount(due)} requests${formatProbeCondition(metric)}. ${cause}`,
    symptom: {
      ...UNANSWERED,
      degradedLevel: latest.responses / latest.durationMs,
      healthyLevel: latest.requests / latest.durationMs,
    },
  };
};
