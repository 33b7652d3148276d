// Applies a preset's checks that do not compare the versions statistically: a canary without users or successes, and a
// service that got worse on both versions.

import type { RequestCounts } from '../../../base/model/evidence.ts';
import type { MetricState, MetricVerdict } from '../../../base/model/metric.ts';
import { isCountingResponses } from '../../../base/model/metric-spec.ts';
import type { RouteCounts } from '../../../base/model/readings.ts';
import { formatProbeCondition } from '../../../base/model/reported-counts.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { isPresetCheckEnabled, type PresetFailureCause, type Signals } from '../../../base/model/signals.ts';
import { hasStickySessions } from '../../../base/model/sticky.ts';
import { wereClientsSplitForStep } from '../../../base/model/sticky-round.ts';
import { formatCount, formatDuration } from '../../../base/util/format.ts';
import { ALL_TRAFFIC, type Ms } from '../../../base/util/units.ts';
import { canRecheck, findExplainingRecheck } from '../recheck/doubt.ts';
import { checkSharedDegradation } from '../recheck/overload.ts';
import { countAllRequests, countUnsuccessfulResponses } from '../recheck/symptom.ts';
import { usesStableBaseline } from './baseline.ts';
import { checkResponsesAtFullLoad } from './full-load-responses.ts';
import { getCurrentDispersion } from './metric-input.ts';
import { findWorstRoute, formatRouteErrorRates } from './route-errors.ts';
import { findCanaryIdlePeriod, findUnansweredEvidence } from './unanswered.ts';
import type { EvidenceSpec } from './verdict.ts';
import { formatFailureRates } from './verdict-text.ts';

interface SignalInput {
  readonly rollout: Rollout;
  readonly spec: EvidenceSpec;
  readonly signals: Signals;
  readonly metricState: MetricState;
}

type SignalCheck = (input: SignalInput) => MetricVerdict | null;

const buildFailedPresetCheckVerdict = (cause: PresetFailureCause, explanation: string): MetricVerdict => ({
  kind: 'failed',
  evidenceScore: null,
  explanation,
  cause,
});

/**
 * A canary with up to this many successful requests can still count as having none, because health probes that were not
 * subtracted look like successes.
 */
const MAX_STRAY_PROBES = 3;

/**
 * Prevents a pass if hardly any canary request succeeded, even when there are too few requests for a statistical test.
 */
const checkCanaryHasSuccesses: SignalCheck = ({ rollout, spec, signals, metricState: { counts, total } }) => {
  if (counts === undefined || !isPresetCheckEnabled(signals, 'client-errors')) return null;
  const countUnsuccessful = (versionCounts: RouteCounts): RequestCounts => ({
    requests: countAllRequests(versionCounts),
    failures: countUnsuccessfulResponses(versionCounts, null),
  });
  const [canary, stable] = [countUnsuccessful(counts.canary), countUnsuccessful(counts.stable)];
  const successes = canary.requests - canary.failures;
  const hasHardlyAnySuccess = successes <= MAX_STRAY_PROBES && canary.failures > 5 * successes;
  if (!hasHardlyAnySuccess || 2 * stable.failures >= stable.requests) return null;
  const explanation = `hardly any request to the canary succeeded${formatProbeCondition({ total })}. 3xx, 4xx and 5xx: ${formatFailureRates({ canary, stable })}`;
  // With `route: selector`, the test for client errors can never decide, because it needs traffic on both versions at
  // once. All users are on the canary, so the metric fails now instead of waiting for that test.
  return usesStableBaseline(rollout, spec) && canary.requests >= rollout.plan.analysis.minRequests
    ? buildFailedPresetCheckVerdict('client-errors', explanation)
    : { kind: 'pending', evidenceScore: null, explanation };
};

/**
 * With sticky sessions, an idle canary rises to at least this weight before it is held. With `sticky` and the default
 * weights, even three clients all stay on stable until then in only 4% of releases.
 */
const MIN_STICKY_HOLD_WEIGHT = ALL_TRAFFIC / 2;

const checkCanaryServesUsers: SignalCheck = ({
  rollout: {
    plan,
    record: { steps },
  },
  signals,
  metricState: { traffic, hasCounterDrop },
}) => {
  const isApplicable = traffic !== undefined && hasCounterDrop !== true && isPresetCheckEnabled(signals, 'unanswered');
  const silence = isApplicable ? findCanaryIdlePeriod(traffic, plan, signals) : null;
  if (silence === null) return null;
  const state = `the canary served no user requests for ${formatDuration(silence.durationMs)}, although about ${formatCount(silence.expectedRequests)} were expected`;
  // With sticky sessions, only new clients reach the canary. At a low weight it can be idle for long without hanging.
  if (hasStickySessions(plan.target)) {
    const step = steps.length - 1;
    // A route's own cookie is never replaced, so there is no new split of the clients to wait for.
    const awaitsSplit = plan.target.sticky !== undefined && !wereClientsSplitForStep(steps);
    const shouldHaveClients = (steps[step]?.weight ?? 0) >= MIN_STICKY_HOLD_WEIGHT && !awaitsSplit;
    if (step < plan.steps.length - 1 && !shouldHaveClients) return null;
    const idleText = `the canary served no user requests for ${formatDuration(silence.durationMs)}. Either it hangs, or all clients are pinned to stable`;
    const stepMs = traffic?.countsByStep.find((entry) => entry.step === step)?.ms ?? 0;
    return Math.min(silence.durationMs, stepMs) < plan.timings.noDataTimeoutMs
      ? { kind: 'held', evidenceScore: null, explanation: idleText }
      : buildFailedPresetCheckVerdict('no-users', idleText);
  }
  if (silence.hasAnswered)
    return buildFailedPresetCheckVerdict(
      'unanswered',
      `${state}. It served requests earlier, so it has started to hang`,
    );
  const otherCause =
    plan.capabilities.splitUnit === 'pods'
      ? 'keep-alive connections stay on stable'
      : 'users bypass the route or stay on stable';
  return buildFailedPresetCheckVerdict('no-users', `${state}. Either it hangs, or ${otherCause}`);
};

/** After this time at one weight, the service's total there is known better than its total without the canary. */
const MAX_UNDECIDED_HANGS_MS: Ms = 2 * 60_000;

const areHangsRechecked = ({ spec, signals }: SignalInput): boolean =>
  isPresetCheckEnabled(signals, 'unanswered') && !spec.dryRun && spec.provider === undefined;

const checkHangsAtFullLoad: SignalCheck = (input) =>
  areHangsRechecked(input) ? checkResponsesAtFullLoad(input.rollout, input.metricState) : null;

/** Asks once for a recheck if holding the weight has not told hangs from requests that bypass the route. */
const checkUndecidedHangs: SignalCheck = (input) => {
  if (!areHangsRechecked(input)) return null;
  const { rollout, metricState } = input;
  if (!canRecheck(rollout) || findExplainingRecheck(rollout, metricState.name, 'unanswered') !== undefined) return null;
  const stepMs =
    metricState.traffic?.countsByStep.find(({ step }) => step === rollout.record.steps.length - 1)?.ms ?? 0;
  const evidence = stepMs < MAX_UNDECIDED_HANGS_MS ? null : findUnansweredEvidence(rollout, metricState);
  if (evidence?.needsMoreTime !== true) return null;
  return { ...buildFailedPresetCheckVerdict('unanswered', evidence.explanation), recheckCause: evidence.symptom };
};

const checkBothVersionsDegraded: SignalCheck = ({ rollout, spec, metricState }) =>
  checkSharedDegradation(rollout, spec, metricState);

const ERROR_METRIC_CHECKS = [
  checkCanaryServesUsers,
  checkUndecidedHangs,
  checkHangsAtFullLoad,
  checkBothVersionsDegraded,
  checkCanaryHasSuccesses,
];
const VERDICTS_WORST_FIRST: readonly MetricVerdict['kind'][] = ['failed', 'held', 'pending'];

/** Returns undefined if none of the verdicts keeps a step from ending. */
export const findWorstVerdict = (verdicts: readonly (MetricVerdict | null)[]): MetricVerdict | undefined =>
  VERDICTS_WORST_FIRST.flatMap((kind) => verdicts.find((verdict) => verdict?.kind === kind) ?? [])[0];

/**
 * Combines the verdict on error rate or latency with the preset's additional checks. Those checks can only make the
 * verdict worse.
 */
export const applyPresetChecks = (
  rollout: Rollout,
  spec: EvidenceSpec,
  metricState: MetricState,
  verdict: MetricVerdict,
): MetricVerdict => {
  const { signals } = spec;
  if (signals === undefined || metricState.streams.length === 0 || metricState.versionUnderTest !== 'canary')
    return verdict;
  const input = { rollout, spec, signals, metricState };
  if (verdict.kind === 'failed')
    return spec.kind === 'counted' && verdict.cause === undefined ? appendWorstRouteToVerdict(input, verdict) : verdict;
  const signalVerdicts = (isCountingResponses(spec) ? ERROR_METRIC_CHECKS : [checkBothVersionsDegraded]).flatMap(
    (check) => check(input) ?? [],
  );
  // A `pending` result of these checks only overrides a passing verdict. A step with too little traffic may move on
  // without a pass, and must then not wait for a successful canary request either.
  const verdicts = [verdict, ...signalVerdicts.filter(({ kind }) => kind !== 'pending' || verdict.kind === 'pass')];
  return findWorstVerdict(verdicts) ?? verdict;
};

/**
 * Adds the route with the most evidence of a regression to a failed verdict's explanation. The route must have at most
 * half of the canary's requests, and at least three times its overall error rate.
 */
const appendWorstRouteToVerdict = (input: SignalInput, verdict: MetricVerdict): MetricVerdict => {
  const { rollout, signals, metricState } = input;
  if (!isPresetCheckEnabled(signals, 'per-route')) return verdict;
  const worst = findWorstRoute(metricState.responsesByStep ?? [], getCurrentDispersion(rollout, metricState));
  const canaryTotals = metricState.streams[0]?.evidence.subject;
  if (worst === null || canaryTotals === undefined || 2 * worst.canary.requests > canaryTotals.requests) return verdict;
  const isWorst = worst.canary.failures * canaryTotals.requests >= 3 * canaryTotals.failures * worst.canary.requests;
  return isWorst && worst.canary.failures > 1
    ? {
        ...verdict,
        explanation: `${verdict.explanation}. Error rate ${formatRouteErrorRates(metricState.counts, worst.route)}`,
        namesRoute: true,
      }
    : verdict;
};
