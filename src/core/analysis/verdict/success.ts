// Asks whether the canary is as successful as stable, beyond the comparison of their error rates. This file chooses the
// counts, and questions/success/ judges them.

import type { EvidenceStream, RequestCounts } from '../../../base/model/evidence.ts';
import type { MetricState, MetricVerdict } from '../../../base/model/metric.ts';
import { isCountingResponses, type PlannedCounter } from '../../../base/model/planned-metric.ts';
import { sumMatchingCounts } from '../../../base/model/readings.ts';
import { formatProbeCondition, toReportedCountsByVersion } from '../../../base/model/reported-counts.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { isPresetCheckEnabled } from '../../../base/model/signals.ts';
import { hasStickySessions } from '../../../base/model/sticky.ts';
import { isAbandonedStatus } from '../../../base/promql/statuses.ts';
import type { VersionRole } from '../../../base/util/units.ts';
import { usesStableBaseline } from '../counting/baseline.ts';
import { getMetricCalibration } from '../counting/calibration.ts';
import { countUnsuccessfulResponses } from '../counting/service-counts.ts';
import { canRecheckMetric } from '../experiments/doubt.ts';
import { buildFailure, buildVerdict, pickWorstAnswer } from '../questions/answer.ts';
import { countRequestsSinceStep, describePartOfStep, selectCountedResponses } from '../questions/counted-requests.ts';
import { toShareOfRequests } from '../questions/success/client-errors.ts';
import {
  answerAgainstHistory,
  answerClientAborts,
  answerUncountedErrors,
  type HistoryCounts,
  hasHardlyAnySuccess,
} from '../questions/success/further-tests.ts';
import { findWorstRoute, formatRouteErrorRates } from '../questions/success/route-errors.ts';
import { formatFailureRates } from '../questions/verdict-text.ts';
import { getCurrentDispersion } from '../service/dispersion-learning.ts';
import { getRecurringIncidentMs } from '../service/recurring-incidents.ts';
import { sanitiseCounts, ZERO_COUNTS } from '../statistics/evidence.ts';
import { countAnalysedSteps } from '../windows/comparing.ts';
import { buildEvidenceSettings } from '../windows/evidence-settings.ts';
import { findExplainingRecheck } from '../windows/rechecks.ts';
import { type Check, getStepProgress } from './check.ts';
import { askLastingErrors } from './lasting-errors.ts';

export const askSuccess: Check = (rollout, spec, metric) =>
  pickWorstAnswer(
    askAgainstHistory(rollout, spec, metric),
    askLastingErrors(rollout, spec, metric),
    askUncountedErrors(rollout, spec, metric),
    askClientAborts(rollout, spec, metric),
    askAnySuccess(rollout, spec, metric),
  );

/** Formats the rates of the evidence, such as "canary 30% (6/20), stable 0% (0/15) over all steps". */
const describeComparedRates = (rollout: Rollout, metric: MetricState, stream: EvidenceStream): string => {
  const step = rollout.record.steps.length - 1;
  // `totalsBeforeStep` has an entry for each step of the evidence, and is emptied when the evidence is reset.
  const firstEvidenceStep = stream.totalsBeforeStep[0]?.step ?? 0;
  const counts = countRequestsSinceStep(stream, firstEvidenceStep) ?? toReportedCountsByVersion(stream.total);
  const rates = formatFailureRates(counts);
  if (firstEvidenceStep > 0) return `${rates} since step ${firstEvidenceStep + 1}`;
  return step > 0 ? `${rates} over all steps` : `${rates}${describePartOfStep(counts, metric.step, step)}`;
};

/** True if stable's history can judge the canary's errors. Each such finding needs a recheck. */
const canCompareWithHistory = (rollout: Rollout, spec: PlannedCounter): boolean => {
  if (spec.judge !== 'comparison' || !canRecheckMetric(rollout, spec)) return false;
  // With sticky sessions, one failing client can stay on the canary, and be gone before a recheck could show it.
  if (hasStickySessions(rollout.plan.target)) return false;
  // The totals of such a service depend on the weight at which an incident came, and a recheck cannot rule one out.
  if (getRecurringIncidentMs(rollout.plan) > 0) return false;
  // Errors that continued in a recheck show that the history no longer describes the service.
  return findExplainingRecheck(rollout, spec.name, 'errors') === undefined;
};

/** Asks whether the canary fails more often than stable did before the rollout. */
const askAgainstHistory: Check = (rollout, spec, metric) => {
  const { plan, record, phase } = rollout;
  if (spec.kind !== 'counted' || !canCompareWithHistory(rollout, spec)) return null;
  const calibration = {
    ...getMetricCalibration(plan.analysis, spec.name),
    dispersion: getCurrentDispersion(rollout, metric),
  };
  const { history } = calibration;
  const [stream] = metric.streams;
  if (history === null || stream === undefined) return null;

  const requests = (history.requestsPerSecond * history.durationMs) / 1000;
  const latencyBound = null;
  const settings = buildEvidenceSettings(spec, calibration, countAnalysedSteps(rollout, 'canary'), latencyBound);
  const counts: HistoryCounts = {
    evidence: stream.evidence,
    // The history says nothing about the team's `ceiling`, which the main comparison tests.
    settings: { ...settings, ceiling: null },
    history: { requests, failures: history.failureRatio * requests },
    historyMs: history.durationMs,
    ratesText: describeComparedRates(rollout, metric, stream),
    minFailures: plan.analysis.minFailures,
  };
  // Unlike the stage, the step's record still shows that the step is over while the canary scales up for the next.
  const { heldMs = 0, intervalMs = 0 } = record.steps.at(-1) ?? {};
  const isOver = phase !== 'progressing' || heldMs >= intervalMs;
  return answerAgainstHistory(counts, { ...getStepProgress(rollout), isOver });
};

/** Asks whether the canary has more 5xx responses than stable that the team's `failures` selector misses. */
const askUncountedErrors: Check = (rollout, spec, { uncountedErrors, total }) => {
  if (uncountedErrors === undefined) return null;
  const countErrors = (version: VersionRole): RequestCounts => {
    const { errors, countedFailures } = uncountedErrors[version];
    return sanitiseCounts({ requests: total[version].requests, failures: errors - countedFailures });
  };
  const { analysis } = rollout.plan;
  const { dispersion } = getMetricCalibration(analysis, spec.name);
  return answerUncountedErrors(
    { canary: countErrors('canary'), stable: countErrors('stable') },
    { minFailures: analysis.minFailures, floor: spec.floor, dispersion },
    getStepProgress(rollout),
  );
};

/** Asks whether more clients give up on the canary than on stable, if the error rate takes those for successes. */
const askClientAborts: Check = ({ plan }, spec, { counts }) => {
  // Presets and added sources count aborts as failures. An added source that took over the team's threshold as its
  // `floor` does not, because that threshold was not meant for them.
  const isInErrorRate = spec.origin === 'preset' || (spec.origin === 'added' && spec.floor === null);
  if (isInErrorRate || !isPresetCheckEnabled(spec.signals, 'unanswered')) return null;
  const aborts = selectCountedResponses(counts, (each) =>
    toShareOfRequests(each, sumMatchingCounts(each, isAbandonedStatus)),
  );
  return answerClientAborts(aborts, plan.analysis.minFailures);
};

const describeLackOfSuccess = (metric: MetricState): string =>
  `hardly any request to the canary succeeded${formatProbeCondition(metric)}`;

/** Returns `pending` if nearly all canary requests failed. A query's thresholds judge those failures themselves. */
const askAnySuccessByFailures: Check = (_rollout, spec, metric) => {
  const failed = toReportedCountsByVersion(metric.total);
  if (spec.judge !== 'comparison' || !hasHardlyAnySuccess(failed)) return null;
  return buildVerdict('pending', `${describeLackOfSuccess(metric)}. Failures: ${formatFailureRates(failed)}`);
};

/** Returns `pending` if nearly all canary responses are 3xx, 4xx or 5xx. After a selector switch, that can fail it. */
const askAnySuccessByStatus: Check = (rollout, spec, metric) => {
  const allRoutes = null;
  const unsuccessful = selectCountedResponses(metric.counts, (each) =>
    toShareOfRequests(each, countUnsuccessfulResponses(each, allRoutes)),
  );
  if (!hasHardlyAnySuccess(unsuccessful)) return null;
  const explanation = `${describeLackOfSuccess(metric)}. 3xx, 4xx and 5xx: ${formatFailureRates(unsuccessful)}`;
  // After a selector switch all users are on the canary, and no bot or incident leaves them without any success.
  const isClear =
    usesStableBaseline(rollout, spec) && unsuccessful.canary.requests >= rollout.plan.analysis.minRequests;
  return isClear ? buildFailure('client-errors', explanation) : buildVerdict('pending', explanation);
};

/** Prevents a pass if hardly any canary request succeeded, even with too few requests for a statistical test. */
const askAnySuccess: Check = (rollout, spec, metric) => {
  if (spec.kind !== 'counted') return null;
  const hasStatuses = isCountingResponses(spec) && isPresetCheckEnabled(spec.signals, 'client-errors');
  return hasStatuses ? askAnySuccessByStatus(rollout, spec, metric) : askAnySuccessByFailures(rollout, spec, metric);
};

/** True if a route has several failures, at most half of all requests, and at least three times their error rate. */
const doesRouteStandOut = (route: RequestCounts, all: RequestCounts): boolean =>
  route.failures > 1 &&
  2 * route.requests <= all.requests &&
  route.failures * all.requests >= 3 * all.failures * route.requests;

/** Adds the route with the most evidence of a regression to a failed error rate, if that route stands out. */
export const withWorstRoute = (
  rollout: Rollout,
  spec: PlannedCounter,
  metric: MetricState,
  verdict: MetricVerdict,
): MetricVerdict => {
  // A failure with a `cause` comes from another test than the error rate's.
  if (verdict.kind !== 'failed' || verdict.cause || !isPresetCheckEnabled(spec.signals, 'per-route')) return verdict;
  const worst = findWorstRoute(metric.responsesByStep ?? [], getCurrentDispersion(rollout, metric));
  const all = metric.streams[0]?.evidence.subject ?? ZERO_COUNTS;
  if (worst === null || !doesRouteStandOut(worst.canary, all)) return verdict;
  const explanation = `${verdict.explanation}. Error rate ${formatRouteErrorRates(metric.counts, worst.route)}`;
  return { ...verdict, explanation, namesRoute: true };
};
