// A second test of the error rate, for little traffic. At a high weight, stable has too few requests to show that it
// does not fail, but its history has enough. An incident may have begun since, so a finding is always rechecked.

import { toReportedCountsByVersion } from '../../../base/model/reported-counts.ts';
import { hasStickySessions } from '../../../base/model/sticky.ts';
import { formatDuration, formatRate } from '../../../base/util/format.ts';
import { getMetricCalibration } from '../counting/calibration.ts';
import { toStreamCountName } from '../counting/service-counts.ts';
import { canRecheckMetric } from '../experiments/doubt.ts';
import { countRequestsSinceStep, describePartOfStep } from '../questions/counted-requests.ts';
import { formatEvidenceScore, formatFailureRates } from '../questions/verdict-text.ts';
import { getCurrentDispersion } from '../service/dispersion-learning.ts';
import { addRequestCounts, computeEvidenceScore, computeFailureRatio, scoreTotals } from '../statistics/evidence.ts';
import { hasFailureRatioRisen } from '../statistics/poisson.ts';
import { countAnalysedSteps } from '../windows/comparing.ts';
import { buildEvidenceSettings } from '../windows/evidence-settings.ts';
import { findExplainingRecheck, getLastRecheckEnd } from '../windows/rechecks.ts';
import type { Check } from './check.ts';
import { hasReachedMaxHold } from './check.ts';

/**
 * `thresholdFactor` raises the thresholds of the usual score, because this test adds to its false positives. The
 * requests of this rollout alone must have a score of `minUsualScore`.
 */
const HISTORY_TEST = { thresholdFactor: 3, minUsualScore: 1.5 } as const;

/** Returns the verdict of the comparison with stable's history if that holds or fails the canary, and otherwise null. */
export const checkAgainstHistory: Check = (rollout, spec, metric) => {
  if (spec.kind !== 'counted' || spec.judge !== 'comparison' || !canRecheckMetric(rollout, spec)) return null;
  // With sticky sessions, one failing client can stay on the canary, and be gone before a recheck could show it.
  if (hasStickySessions(rollout.plan.target) || findExplainingRecheck(rollout, spec.name, 'errors')) return null;
  const { analysis } = rollout.plan;
  const calibration = getMetricCalibration(analysis, spec.name);
  const { history } = calibration;
  const [stream] = metric.streams;
  if (history === null || stream === undefined) return null;
  const { subject, reference } = stream.evidence;
  const historyRequests = (history.requestsPerSecond * history.durationMs) / 1000;
  const past = { requests: historyRequests, failures: history.failureRatio * historyRequests };
  if (hasFailureRatioRisen(reference, past)) return null;

  const dispersion = getCurrentDispersion(rollout, metric);
  const stepCount = countAnalysedSteps(rollout, 'canary');
  const settings = { ...buildEvidenceSettings(spec, { ...calibration, dispersion }, stepCount, null), ceiling: null };
  const stable = addRequestCounts(past, reference);
  const evidenceScore = scoreTotals(subject, stable, settings);
  const score = evidenceScore / HISTORY_TEST.thresholdFactor;
  const usualScore = computeEvidenceScore(stream.evidence, settings);
  if (score < analysis.holdOdds || usualScore < 1) return null;

  const step = rollout.record.steps.length - 1;
  // A recheck may have started the evidence again.
  const firstStep = stream.totalsBeforeStep[0]?.step ?? 0;
  const shown = countRequestsSinceStep(stream, firstStep) ?? toReportedCountsByVersion(stream.total);
  let period = step > 0 ? ' over all steps' : describePartOfStep(shown, metric.step, step);
  if (firstStep > 0 && getLastRecheckEnd(rollout) > 0) period = ' since the recheck';
  const rates = `${formatFailureRates(shown)}${period}. In the ${formatDuration(history.durationMs)} before the rollout, stable failed ${formatRate(past.failures, past.requests)}`;
  const explanation = `${rates}. Evidence score ${formatEvidenceScore(evidenceScore)} with that history; rollback threshold ${HISTORY_TEST.thresholdFactor * analysis.rollbackOdds}`;
  // The usual test needs no recheck, so it has until the end of the step.
  const { heldMs = 0, intervalMs = 0 } = rollout.record.steps.at(-1) ?? {};
  const isStepOver = rollout.phase !== 'progressing' || heldMs >= intervalMs;
  const isConclusive = score >= analysis.rollbackOdds && usualScore >= HISTORY_TEST.minUsualScore;
  if (isStepOver && isConclusive && subject.failures >= analysis.minFailures) {
    // If the new version is not the cause, the whole service fails as often as the canary has.
    const levels = { degradedLevel: computeFailureRatio(subject), healthyLevel: computeFailureRatio(stable) };
    const recheckCause = { signal: 'errors', countKind: toStreamCountName(0), route: null, ...levels } as const;
    return { kind: 'failed', evidenceScore, explanation, recheckCause };
  }
  const holdText = `${explanation}. The weight is held until the evidence is conclusive and the step is over`;
  return hasReachedMaxHold(rollout) ? null : { kind: 'held', evidenceScore, explanation: holdText };
};
