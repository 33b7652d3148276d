// A second test of the error rate, for little traffic. At a high weight, stable has too few requests to show that it
// does not fail, but its history has enough. An incident may have begun since, so a finding is always rechecked.

import type { MetricState, MetricVerdict } from '../../../base/model/metric.ts';
import { toReportedCountsByVersion } from '../../../base/model/reported-counts.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { hasStickySessions } from '../../../base/model/sticky.ts';
import { formatDuration, formatRate } from '../../../base/util/format.ts';
import { canRecheck, findExplainingRecheck } from '../recheck/doubt.ts';
import { toStreamCountName } from '../recheck/symptom.ts';
import { countAnalysedSteps } from './comparing.ts';
import { describePartOfStep } from './counted-requests.ts';
import { addRequestCounts, computeEvidenceScore, computeFailureRatio, scoreTotals } from './evidence.ts';
import { getCurrentDispersion } from './metric-input.ts';
import { hasFailureRatioRisen } from './poisson.ts';
import { buildEvidenceSettings, type EvidenceSpec, getMetricCalibration } from './verdict.ts';
import { formatEvidenceScore, formatFailureRates } from './verdict-text.ts';

/**
 * `thresholdFactor` raises the thresholds of the usual score, because this test adds to its false positives. The
 * requests of this rollout alone must have a score of `minUsualScore`.
 */
const HISTORY_TEST = { thresholdFactor: 3, minUsualScore: 1.5 } as const;

/** Returns the verdict of the comparison with stable's history if that holds or fails the canary, and otherwise null. */
const compareWithHistory = (rollout: Rollout, spec: EvidenceSpec, metric: MetricState): MetricVerdict | null => {
  const { analysis, timings } = rollout.plan;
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
  const shown = toReportedCountsByVersion(stream.total);
  const period = step > 0 ? ' over all steps' : describePartOfStep(shown, metric.step, step);
  const rates = `${formatFailureRates(shown)}${period}. In the ${formatDuration(history.durationMs)} before the rollout, stable failed ${formatRate(past.failures, past.requests)}`;
  const explanation = `${rates}. Evidence score ${formatEvidenceScore(evidenceScore)} with that history; rollback threshold ${HISTORY_TEST.thresholdFactor * analysis.rollbackOdds}`;
  // The usual test needs no recheck, so it has until the end of the step.
  const isStepOver =
    rollout.phase !== 'progressing' ||
    (rollout.record.steps.at(-1)?.heldMs ?? 0) >= (rollout.record.steps.at(-1)?.intervalMs ?? 0);
  if (
    isStepOver &&
    score >= analysis.rollbackOdds &&
    usualScore >= HISTORY_TEST.minUsualScore &&
    subject.failures >= analysis.minFailures
  ) {
    // If the new version is not the cause, the whole service fails as often as the canary has.
    const levels = { degradedLevel: computeFailureRatio(subject), healthyLevel: computeFailureRatio(stable) };
    const recheckCause = { signal: 'errors', countKind: toStreamCountName(0), route: null, ...levels } as const;
    return { kind: 'failed', evidenceScore, explanation, recheckCause };
  }
  if (rollout.analysis.stepExtensionMs >= timings.noDataTimeoutMs) return null;
  return {
    kind: 'held',
    evidenceScore,
    explanation: `${explanation}. The weight is held until the evidence is conclusive and the step is over`,
  };
};

/** Adds the comparison with stable's history to the verdict on an error rate. It can only make the verdict worse. */
export const applyHistoryTest = (
  rollout: Rollout,
  spec: EvidenceSpec,
  metric: MetricState,
  verdict: MetricVerdict,
): MetricVerdict => {
  const canBeConfirmed = canRecheck(rollout) && spec.provider === undefined && !spec.dryRun;
  if (spec.kind !== 'counted' || verdict.kind === 'failed' || !canBeConfirmed) return verdict;
  // With sticky sessions, one failing client can stay on the canary, and be gone before a recheck could show it.
  if (hasStickySessions(rollout.plan.target)) return verdict;
  if (findExplainingRecheck(rollout, spec.name, 'errors') !== undefined) return verdict;
  const historyVerdict = compareWithHistory(rollout, spec, metric);
  return historyVerdict === null || historyVerdict.kind === verdict.kind ? verdict : historyVerdict;
};
