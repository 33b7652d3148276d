// What a preset's signals say beside the comparison of error rate and latency.

import { isClientError } from '../promql/statuses.ts';
import {
  addCounts,
  type Counts,
  countIn,
  FAILED,
  REQUESTS,
  routesIn,
  totalIn,
  totalOf,
} from '../rollout/model/readings.ts';
import type { MetricState, MetricVerdict, Rollout, Tally } from '../rollout/model/rollout.ts';
import { type Cause, isOn, type Signals } from '../rollout/model/signals.ts';
import { formatCount, formatDuration, formatNumber, formatRatio } from '../util/format.ts';
import { usesBaseline } from './baseline.ts';
import { clientErrors } from './client-errors.ts';
import { inForce } from './learning.ts';
import { baselineOf, DEGRADED_MS } from './overload.ts';
import { type Comparison, compareResponses } from './responses.ts';
import { answeredAndDue, silenceOf, unansweredOf } from './unanswered.ts';
import { calibrationOf, type EvidenceSpec } from './verdict.ts';
import { formatOdds, quotedRoute, rates } from './verdict-text.ts';

interface Subject {
  readonly rollout: Rollout;
  readonly spec: EvidenceSpec;
  readonly signals: Signals;
  readonly metric: MetricState;
  readonly phi: number;
}

type Test = (subject: Subject) => MetricVerdict | null;

/** The tests on routes and statuses need so many times the evidence of the error rate, each. */
export const STRICTER = 3;
/** A route must fail twice as often as on stable: that adds next to no false positives. */
const ROUTE_TOLERANCE = 2;

const failed = (cause: Cause, odds: number | null, explanation: string): MetricVerdict => ({
  kind: 'failed',
  odds,
  explanation,
  cause,
});

const failuresOn =
  (route: string) =>
  (counts: Counts): Tally => ({ requests: countIn(counts, REQUESTS, route), failures: countIn(counts, FAILED, route) });

/** The route with the most evidence against it. Its odds are divided by the number of routes that were tested. */
const worstRoute = ({
  metric: { responses = [] },
  signals,
  phi,
}: Subject): (Comparison & { readonly route: string }) | null => {
  const routes = isOn(signals, 'per-route') ? routesIn(addCounts(responses.map(({ canary }) => canary))) : [];
  const tested = routes.map((route) => ({
    ...compareResponses(responses, failuresOn(route), { phi, tolerance: ROUTE_TOLERANCE }),
    route,
  }));
  const [worst] = tested.sort((a, b) => b.odds - a.odds);
  return worst === undefined || routes.length < 2 ? null : { ...worst, odds: worst.odds / routes.length };
};

const failingRoute: Test = (subject) => {
  const { rollout, spec, metric } = subject;
  const { rollbackOdds, holdOdds, minFailures } = rollout.plan.judgement;
  const { requests, failures } = metric.total.canary;
  const worst = spec.floor !== null && failures <= spec.floor * requests ? null : worstRoute(subject);
  if (worst === null || worst.odds < holdOdds) return null;
  const threshold = STRICTER * rollbackOdds;
  const explanation = `error rate on ${quotedRoute(worst.route)}: ${rates(worst)}. Evidence score ${formatOdds(worst.odds)}; rollback threshold ${threshold}`;
  if (worst.odds >= threshold && worst.canary.failures >= minFailures)
    return failed('per-route', worst.odds, explanation);
  return rollout.suspectedMs < rollout.plan.timings.noDataMs ? { kind: 'held', odds: worst.odds, explanation } : null;
};

const refusing: Test = ({ rollout, signals, metric, phi }) => {
  if (!isOn(signals, 'client-errors')) return null;
  const odds = STRICTER * rollout.plan.judgement.rollbackOdds;
  const found = clientErrors(metric.responses ?? [], { odds, phi, byRoute: isOn(signals, 'per-route') });
  if (found === null) return null;
  const where = found.route === null ? '' : ` on ${quotedRoute(found.route)}`;
  const text = `the canary returns ${found.status}${where} where stable succeeds. Share of all requests: ${rates(found)}`;
  return failed('client-errors', found.odds, text);
};

/** Probes that were not subtracted look like successes. */
const STRAY_PROBES = 3;

/** Too few requests for any test, and hardly any succeeded: that is no pass. */
const withoutSuccess: Test = ({ rollout, spec, signals, metric: { counts } }) => {
  if (counts === undefined || !isOn(signals, 'client-errors')) return null;
  const tallyOf = (own: Counts): Tally => ({
    requests: totalOf(own, REQUESTS),
    failures: totalIn(own, (what) => what === FAILED || isClientError(what)),
  });
  const [canary, stable] = [tallyOf(counts.canary), tallyOf(counts.stable)];
  const successes = canary.requests - canary.failures;
  const isNone = successes <= STRAY_PROBES && canary.failures > 5 * successes;
  if (!isNone || 2 * stable.failures >= stable.requests) return null;
  const explanation = `hardly any request to the canary succeeded. 3xx, 4xx and 5xx: ${rates({ canary, stable })}`;
  // The test on statuses needs both versions at once. After a selector switch, all users would wait for it in vain.
  return usesBaseline(rollout, spec) && canary.requests >= rollout.plan.judgement.minRequests
    ? failed('client-errors', null, explanation)
    : { kind: 'pending', odds: null, explanation };
};

const silent: Test = ({ rollout: { plan }, signals, metric: { traffic, isPartial } }) => {
  const applies = traffic !== undefined && isPartial !== true && isOn(signals, 'unanswered');
  const silence = applies ? silenceOf(traffic, plan, signals) : null;
  if (silence === null) return null;
  const state = `the canary served no user requests for ${formatDuration(silence.ms)}, although about ${formatCount(silence.due)} were expected`;
  // Only new clients reach a sticky canary, so it can be idle for a while without hanging.
  if (plan.target.sticky !== undefined) {
    const idle = `the canary served no user requests for ${formatDuration(silence.ms)}. Either it hangs, or all clients are pinned to stable`;
    return silence.ms < plan.timings.noDataMs
      ? { kind: 'held', odds: null, explanation: idle }
      : failed('no-users', null, idle);
  }
  if (silence.hasAnswered)
    return failed('unanswered', null, `${state}. It served requests earlier, so it has started to hang`);
  const elsewhere =
    plan.abilities.unit === 'pods'
      ? 'keep-alive connections stay on stable'
      : 'users bypass the route or stay on stable';
  return failed('no-users', null, `${state}. Either it hangs, or ${elsewhere}`);
};

const partlyAnswering: Test = ({ rollout, signals, metric: { traffic, isPartial } }) => {
  const { plan, unwatched, suspectedMs } = rollout;
  // These leave requests uncounted that were answered.
  const isWhole = isPartial !== true && unwatched.length === 0 && plan.judgement.ignoreFirstMs === 0;
  // The share of sticky clients lags behind the weight.
  const followsWeight = plan.target.sticky === undefined;
  const found =
    traffic !== undefined && isWhole && followsWeight && isOn(signals, 'unanswered')
      ? unansweredOf(traffic, plan)
      : null;
  if (traffic === undefined || found === null || found.odds < plan.judgement.holdOdds) return null;
  const { answered, due } = answeredAndDue(traffic, plan);
  const explanation = `about ${formatRatio(1 - found.answers)} of the canary's requests get no response. It served ${formatCount(answered)} of about ${formatCount(due)}, and the total fell as its weight rose. Evidence score ${formatOdds(found.odds)}; rollback threshold ${plan.judgement.rollbackOdds}`;
  if (found.odds >= plan.judgement.rollbackOdds) return failed('unanswered', found.odds, explanation);
  return suspectedMs < plan.timings.noDataMs ? { kind: 'held', odds: found.odds, explanation } : null;
};

const overloading: Test = ({ rollout, spec, metric: { degraded, streams } }) => {
  if (degraded === undefined) return null;
  const { index, ratio, since, at } = degraded;
  const bound = streams[index]?.bound ?? null;
  const what =
    bound === null || spec.kind === 'counted' ? 'fail' : `take longer than ${formatNumber(bound, spec.unit ?? '')}`;
  const state = `${formatRatio(ratio)} of requests ${what} on both versions, up from ${formatRatio(baselineOf(rollout, spec, index) ?? 0)} before the rollout`;
  if (at - since < DEGRADED_MS)
    return {
      kind: 'held',
      odds: null,
      explanation: `${state}. The weight is held until they recover, for up to ${formatDuration(DEGRADED_MS)}`,
    };
  const cause = 'The new version may overload a shared dependency, or an unrelated incident prevents the analysis';
  return failed('overload', null, `${state}, and did not recover in ${formatDuration(at - since)}. ${cause}`);
};

const OF_FAILURES = [refusing, failingRoute, silent, partlyAnswering, overloading, withoutSuccess];
const WORST_FIRST: readonly MetricVerdict['kind'][] = ['failed', 'held', 'pending'];

/** `verdict`: of the comparison. A signal can only make it worse. */
export const withSignals = (
  rollout: Rollout,
  spec: EvidenceSpec,
  metric: MetricState,
  verdict: MetricVerdict,
): MetricVerdict => {
  const { signals } = spec;
  const [stream] = metric.streams;
  if (signals === undefined || stream === undefined || metric.subject !== 'canary') return verdict;
  const { phi } = inForce(calibrationOf(rollout.plan.judgement, spec.name), stream);
  const subject = { rollout, spec, signals, metric, phi };
  if (verdict.kind === 'failed') return spec.kind === 'counted' ? withRoute(subject, verdict) : verdict;
  const found = (spec.kind === 'counted' ? OF_FAILURES : [overloading]).flatMap((test) => test(subject) ?? []);
  // A step that moves on for lack of traffic does not wait for a success either.
  const all = [verdict, ...found.filter(({ kind }) => kind !== 'pending' || verdict.kind === 'pass')];
  return WORST_FIRST.flatMap((kind) => all.filter((one) => one.kind === kind))[0] ?? verdict;
};

/** Names the route that has most of the failures, where that is not simply the busiest. */
const withRoute = (subject: Subject, verdict: MetricVerdict): MetricVerdict => {
  const worst = worstRoute(subject);
  const all = subject.metric.streams[0]?.evidence.subject;
  if (worst === null || all === undefined || 2 * worst.canary.requests > all.requests) return verdict;
  const isWorst = worst.canary.failures * all.requests >= 3 * all.failures * worst.canary.requests;
  return isWorst && worst.canary.failures > 1
    ? { ...verdict, explanation: `${verdict.explanation}. Error rate on ${quotedRoute(worst.route)}: ${rates(worst)}` }
    : verdict;
};
