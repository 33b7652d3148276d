// Runs the checks that a preset adds to the comparison of error rate and latency, such as those for client errors and
// hanging requests.

import {
  addRouteCounts,
  FAILED_KEY,
  getRouteCount,
  listHttpRoutesInRequestCounts,
  REQUESTS_KEY,
  type RouteCounts,
  sumCountsOverHttpRoutes,
  sumMatchingRouteCounts,
} from '../../model/readings.ts';
import type { MetricState, MetricVerdict, RequestCounts, Rollout } from '../../model/rollout.ts';
import { isPresetCheckEnabled, type PresetFailureCause, type Signals } from '../../model/signals.ts';
import { isClientError } from '../../promql/statuses.ts';
import { formatCount, formatDuration, formatNumber, formatRatio } from '../../util/format.ts';
import { findBaselineFailureRatio, MAX_DEGRADED_HOLD_MS } from '../recheck/overload.ts';
import { withLearnedDispersion } from '../service/dispersion-learning.ts';
import { usesStableBaseline } from './baseline.ts';
import { findClientErrorRegression } from './client-errors.ts';
import { compareResponseCounts, type ResponseComparison } from './responses.ts';
import { countServedAndExpectedRequests, findCanaryIdlePeriod, findUnansweredRequestEvidence } from './unanswered.ts';
import { type EvidenceSpec, getMetricCalibration } from './verdict.ts';
import { formatEvidenceScore, formatFailureRates, quoteRouteLabel } from './verdict-text.ts';

interface SignalInput {
  readonly rollout: Rollout;
  readonly spec: EvidenceSpec;
  readonly signals: Signals;
  readonly metric: MetricState;
  readonly phi: number;
}

type SignalCheck = (input: SignalInput) => MetricVerdict | null;

/**
 * The tests on single routes and on HTTP statuses use this multiple of the rollback threshold for the overall error
 * rate.
 */
export const SIGNAL_THRESHOLD_FACTOR = 3;
/**
 * A single route only counts as worse if it fails more than twice as often on the canary as on stable. This margin
 * keeps the per-route test from adding many false rollbacks.
 */
const ROUTE_TOLERANCE = 2;

const buildFailedPresetCheckVerdict = (
  cause: PresetFailureCause,
  odds: number | null,
  explanation: string,
): MetricVerdict => ({
  kind: 'failed',
  odds,
  explanation,
  cause,
});

const createRouteCountsSelector =
  (route: string) =>
  (counts: RouteCounts): RequestCounts => ({
    requests: getRouteCount(counts, REQUESTS_KEY, route),
    failures: getRouteCount(counts, FAILED_KEY, route),
  });

/**
 * Finds the route with the most evidence of a regression. Its score is divided by the number of routes, to correct for
 * multiple tests.
 */
const findWorstRoute = ({
  metric: { responses = [] },
  signals,
  phi,
}: SignalInput): (ResponseComparison & { readonly route: string }) | null => {
  const routes = isPresetCheckEnabled(signals, 'per-route')
    ? listHttpRoutesInRequestCounts(addRouteCounts(responses.map(({ canary }) => canary)))
    : [];
  const comparisons = routes.map((route) => ({
    ...compareResponseCounts(responses, createRouteCountsSelector(route), { phi, tolerance: ROUTE_TOLERANCE }),
    route,
  }));
  const [worst] = comparisons.sort((a, b) => b.odds - a.odds);
  return worst === undefined || routes.length < 2 ? null : { ...worst, odds: worst.odds / routes.length };
};

const checkRouteErrorRates: SignalCheck = (input) => {
  const { rollout, spec, metric } = input;
  const { rollbackOdds, holdOdds, minFailures } = rollout.plan.judgement;
  const { requests, failures } = metric.total.canary;
  const worst = spec.floor !== null && failures <= spec.floor * requests ? null : findWorstRoute(input);
  if (worst === null || worst.odds < holdOdds) return null;
  const threshold = SIGNAL_THRESHOLD_FACTOR * rollbackOdds;
  const explanation = `error rate on ${quoteRouteLabel(worst.route)}: ${formatFailureRates(worst)}. Evidence score ${formatEvidenceScore(worst.odds)}; rollback threshold ${threshold}`;
  if (worst.odds >= threshold && worst.canary.failures >= minFailures)
    return buildFailedPresetCheckVerdict('per-route', worst.odds, explanation);
  return rollout.suspectedMs < rollout.plan.timings.noDataMs ? { kind: 'held', odds: worst.odds, explanation } : null;
};

const checkCanaryClientErrors: SignalCheck = ({ rollout, signals, metric, phi }) => {
  if (!isPresetCheckEnabled(signals, 'client-errors')) return null;
  const odds = SIGNAL_THRESHOLD_FACTOR * rollout.plan.judgement.rollbackOdds;
  const regression = findClientErrorRegression(metric.responses ?? [], {
    odds,
    phi,
    byRoute: isPresetCheckEnabled(signals, 'per-route'),
  });
  if (regression === null) return null;
  const where = regression.route === null ? '' : ` on ${quoteRouteLabel(regression.route)}`;
  const text = `the canary returns ${regression.status}${where} where stable succeeds. Share of all requests: ${formatFailureRates(regression)}`;
  return buildFailedPresetCheckVerdict('client-errors', regression.odds, text);
};

/**
 * A canary with up to this many successful requests can still count as having none, because health probes that were not
 * subtracted look like successes.
 */
const MAX_STRAY_PROBES = 3;

/**
 * Prevents a pass if hardly any canary request succeeded, even when there are too few requests for a statistical test.
 */
const checkCanaryHasSuccesses: SignalCheck = ({ rollout, spec, signals, metric: { counts } }) => {
  if (counts === undefined || !isPresetCheckEnabled(signals, 'client-errors')) return null;
  const countUnsuccessful = (versionCounts: RouteCounts): RequestCounts => ({
    requests: sumCountsOverHttpRoutes(versionCounts, REQUESTS_KEY),
    failures: sumMatchingRouteCounts(
      versionCounts,
      (countName) => countName === FAILED_KEY || isClientError(countName),
    ),
  });
  const [canary, stable] = [countUnsuccessful(counts.canary), countUnsuccessful(counts.stable)];
  const successes = canary.requests - canary.failures;
  const hasHardlyAnySuccess = successes <= MAX_STRAY_PROBES && canary.failures > 5 * successes;
  if (!hasHardlyAnySuccess || 2 * stable.failures >= stable.requests) return null;
  const explanation = `hardly any request to the canary succeeded. 3xx, 4xx and 5xx: ${formatFailureRates({ canary, stable })}`;
  // With `route: selector`, the test for client errors can never decide, because it needs traffic on both versions at
  // once. All users are on the canary, so the metric fails now instead of waiting for that test.
  return usesStableBaseline(rollout, spec) && canary.requests >= rollout.plan.judgement.minRequests
    ? buildFailedPresetCheckVerdict('client-errors', null, explanation)
    : { kind: 'pending', odds: null, explanation };
};

const checkCanaryServesUsers: SignalCheck = ({ rollout: { plan }, signals, metric: { traffic, isPartial } }) => {
  const isApplicable = traffic !== undefined && isPartial !== true && isPresetCheckEnabled(signals, 'unanswered');
  const silence = isApplicable ? findCanaryIdlePeriod(traffic, plan, signals) : null;
  if (silence === null) return null;
  const state = `the canary served no user requests for ${formatDuration(silence.ms)}, although about ${formatCount(silence.due)} were expected`;
  // With sticky sessions, only new clients reach the canary, so it can be idle for a while without hanging.
  if (plan.target.sticky !== undefined) {
    const idleText = `the canary served no user requests for ${formatDuration(silence.ms)}. Either it hangs, or all clients are pinned to stable`;
    return silence.ms < plan.timings.noDataMs
      ? { kind: 'held', odds: null, explanation: idleText }
      : buildFailedPresetCheckVerdict('no-users', null, idleText);
  }
  if (silence.hasAnswered)
    return buildFailedPresetCheckVerdict(
      'unanswered',
      null,
      `${state}. It served requests earlier, so it has started to hang`,
    );
  const otherCause =
    plan.abilities.unit === 'pods'
      ? 'keep-alive connections stay on stable'
      : 'users bypass the route or stay on stable';
  return buildFailedPresetCheckVerdict('no-users', null, `${state}. Either it hangs, or ${otherCause}`);
};

const checkUnansweredRequests: SignalCheck = ({ rollout, signals, metric: { traffic, isPartial } }) => {
  const { plan, unwatched, suspectedMs } = rollout;
  // The check for hanging requests needs complete counts. Counter drops, unmonitored periods and `ignore-first` all
  // leave served requests uncounted, which would look as if they hung.
  const areCountsComplete = isPartial !== true && unwatched.length === 0 && plan.judgement.ignoreFirstMs === 0;
  // With sticky sessions, the canary's share of the traffic lags behind its weight.
  const followsWeight = plan.target.sticky === undefined;
  const unansweredEvidence =
    traffic !== undefined && areCountsComplete && followsWeight && isPresetCheckEnabled(signals, 'unanswered')
      ? findUnansweredRequestEvidence(traffic, plan)
      : null;
  if (traffic === undefined || unansweredEvidence === null || unansweredEvidence.odds < plan.judgement.holdOdds)
    return null;
  const { answered, due } = countServedAndExpectedRequests(traffic, plan);
  const explanation = `about ${formatRatio(1 - unansweredEvidence.responseRate)} of the canary's requests get no response. It served ${formatCount(answered)} of about ${formatCount(due)}, and the total fell as its weight rose. Evidence score ${formatEvidenceScore(unansweredEvidence.odds)}; rollback threshold ${plan.judgement.rollbackOdds}`;
  if (unansweredEvidence.odds >= plan.judgement.rollbackOdds)
    return buildFailedPresetCheckVerdict('unanswered', unansweredEvidence.odds, explanation);
  return suspectedMs < plan.timings.noDataMs ? { kind: 'held', odds: unansweredEvidence.odds, explanation } : null;
};

const checkSharedDependencyOverload: SignalCheck = ({ rollout, spec, metric: { degraded, streams } }) => {
  if (degraded === undefined) return null;
  const { index, ratio, since, at } = degraded;
  const bound = streams[index]?.bound ?? null;
  const symptom =
    bound === null || spec.kind === 'counted' ? 'fail' : `take longer than ${formatNumber(bound, spec.unit ?? '')}`;
  const state = `${formatRatio(ratio)} of requests ${symptom} on both versions, up from ${formatRatio(findBaselineFailureRatio(rollout, spec, index) ?? 0)} before the rollout`;
  if (at - since < MAX_DEGRADED_HOLD_MS)
    return {
      kind: 'held',
      odds: null,
      explanation: `${state}. The weight is held until they recover, for up to ${formatDuration(MAX_DEGRADED_HOLD_MS)}`,
    };
  const cause = 'The new version may overload a shared dependency, or an unrelated incident prevents the analysis';
  return buildFailedPresetCheckVerdict(
    'overload',
    null,
    `${state}, and did not recover in ${formatDuration(at - since)}. ${cause}`,
  );
};

const ERROR_METRIC_CHECKS = [
  checkCanaryClientErrors,
  checkRouteErrorRates,
  checkCanaryServesUsers,
  checkUnansweredRequests,
  checkSharedDependencyOverload,
  checkCanaryHasSuccesses,
];
const VERDICTS_WORST_FIRST: readonly MetricVerdict['kind'][] = ['failed', 'held', 'pending'];

/**
 * Combines the verdict on error rate or latency with the preset's additional checks, such as client errors and hanging
 * requests. Those checks can only make the verdict worse.
 */
export const applyPresetChecksToVerdict = (
  rollout: Rollout,
  spec: EvidenceSpec,
  metric: MetricState,
  verdict: MetricVerdict,
): MetricVerdict => {
  const { signals } = spec;
  const [stream] = metric.streams;
  if (signals === undefined || stream === undefined || metric.subject !== 'canary') return verdict;
  const { phi } = withLearnedDispersion(getMetricCalibration(rollout.plan.judgement, spec.name), stream);
  const input = { rollout, spec, signals, metric, phi };
  if (verdict.kind === 'failed') return spec.kind === 'counted' ? appendWorstRouteToVerdict(input, verdict) : verdict;
  const signalVerdicts = (spec.kind === 'counted' ? ERROR_METRIC_CHECKS : [checkSharedDependencyOverload]).flatMap(
    (check) => check(input) ?? [],
  );
  // A `pending` result of these checks only overrides a passing verdict. A step with too little traffic may move on
  // without a pass, and must then not wait for a successful canary request either.
  const verdicts = [verdict, ...signalVerdicts.filter(({ kind }) => kind !== 'pending' || verdict.kind === 'pass')];
  return VERDICTS_WORST_FIRST.flatMap((kind) => verdicts.filter((candidate) => candidate.kind === kind))[0] ?? verdict;
};

/**
 * Adds the route with the most evidence of a regression to a failed verdict's explanation. The route must have at most
 * half of the canary's requests, and at least three times its overall error rate.
 */
const appendWorstRouteToVerdict = (input: SignalInput, verdict: MetricVerdict): MetricVerdict => {
  const worst = findWorstRoute(input);
  const canaryTotals = input.metric.streams[0]?.evidence.subject;
  if (worst === null || canaryTotals === undefined || 2 * worst.canary.requests > canaryTotals.requests) return verdict;
  const isWorst = worst.canary.failures * canaryTotals.requests >= 3 * canaryTotals.failures * worst.canary.requests;
  return isWorst && worst.canary.failures > 1
    ? {
        ...verdict,
        explanation: `${verdict.explanation}. Error rate on ${quoteRouteLabel(worst.route)}: ${formatFailureRates(worst)}`,
      }
    : verdict;
};
