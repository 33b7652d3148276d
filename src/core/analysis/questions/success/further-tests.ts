// Finds failures that the comparison of the versions' error rates cannot prove, or does not count.

import type { CountsByVersion, Evidence, RequestCounts } from '../../../../base/model/evidence.ts';
import type { UnsharedLogErrors } from '../../../../base/model/logs.ts';
import type { MetricVerdict } from '../../../../base/model/metric.ts';
import type { Doubt } from '../../../../base/model/recheck.ts';
import { formatDuration, formatRate } from '../../../../base/util/format.ts';
import type { Ms } from '../../../../base/util/units.ts';
import { ALL_ERRORS } from '../../counting/service-counts.ts';
import type { EvidenceSettings } from '../../statistics/evidence.ts';
import {
  addRequestCounts,
  buildSimpleSettings,
  computeEvidenceScore,
  computeFailureRatio,
  scoreTotals,
} from '../../statistics/evidence.ts';
import { hasFailureRatioRisen, scoreHigherRate, toFailureRate } from '../../statistics/poisson.ts';
import { buildFailure, holdForEvidence, type StepProgress } from '../answer.ts';
import { formatFailureRates, formatScoreAndThreshold } from '../verdict-text.ts';

/** These tests add to the false positives of the main comparison, so their scores count only for this part. */
const FURTHER_TEST_WEIGHT = 1 / 3;

export interface HistoryCounts {
  /** The evidence of this rollout, with the settings of its test. */
  readonly evidence: Evidence;
  readonly settings: EvidenceSettings;
  /** Stable's requests before the rollout. */
  readonly history: RequestCounts;
  readonly historyMs: Ms;
  /** The rates of this rollout, as the report shows them. */
  readonly ratesText: string;
  readonly minFailures: number;
}

/** The requests of this rollout alone must have these scores, so that the history is never the whole evidence. */
const MIN_SCORE_WITHOUT_HISTORY = { toHold: 1, toFail: 1.5 } as const;

/** If the new version is not the cause, the whole service fails as often at weight 0 as the canary has. */
const toErrorDoubt = (canary: RequestCounts, stable: RequestCounts): Doubt => {
  const levels = { degradedLevel: computeFailureRatio(canary), healthyLevel: computeFailureRatio(stable) };
  return { ...ALL_ERRORS, ...levels };
};

/**
 * Holds or fails a canary that fails more often than stable does in this rollout and its history together. With little
 * traffic and a high weight, stable alone has too few requests to show that it does not fail. An incident may have
 * begun since the history ended, so a failure always asks for a recheck.
 */
export const answerAgainstHistory = (counts: HistoryCounts, progress: StepProgress): MetricVerdict | null => {
  const { evidence, settings, history } = counts;
  // A stable that fails more often than before cannot be pooled with its history.
  if (hasFailureRatioRisen(evidence.reference, history)) return null;
  const [canary, stable] = [evidence.subject, addRequestCounts(history, evidence.reference)];
  const evidenceScore = FURTHER_TEST_WEIGHT * scoreTotals(canary, stable, settings);
  const scoreWithoutHistory = computeEvidenceScore(evidence, settings);
  if (evidenceScore < progress.holdOdds || scoreWithoutHistory < MIN_SCORE_WITHOUT_HISTORY.toHold) return null;

  const past = `In the ${formatDuration(counts.historyMs)} before the rollout, stable failed ${formatRate(history.failures, history.requests)}`;
  const explanation = `${counts.ratesText}. ${past}. ${formatScoreAndThreshold(evidenceScore, progress.rollbackOdds)}`;
  const isConclusive =
    evidenceScore >= progress.rollbackOdds &&
    scoreWithoutHistory >= MIN_SCORE_WITHOUT_HISTORY.toFail &&
    canary.failures >= counts.minFailures;
  // The main comparison needs no recheck, so it has until the end of the step.
  if (isConclusive && progress.isOver)
    return { kind: 'failed', evidenceScore, explanation, recheckCause: toErrorDoubt(canary, stable) };
  const holdText = `${explanation}. The weight is held until the evidence is conclusive and the step is over`;
  return holdForEvidence(holdText, progress, evidenceScore);
};

/** The canary may have this multiple of stable's 5xx responses that `failures` does not count. */
const UNCOUNTED_ERROR_TOLERANCE = 2;

export interface ErrorLimits {
  readonly minFailures: number;
  /** The error rate that the team accepts whatever stable does, or null if it has set none. */
  readonly floor: number | null;
  readonly dispersion: number;
}

/**
 * Holds or fails a canary with clearly more of the 5xx responses that the team's `failures` selector misses. Here, each
 * version's `failures` count is the number of those responses.
 */
export const answerUncountedErrors = (
  { canary, stable }: CountsByVersion,
  { minFailures, floor, dispersion }: ErrorLimits,
  progress: StepProgress,
): MetricVerdict | null => {
  if (canary.failures < minFailures || canary.failures <= (floor ?? 0) * canary.requests) return null;
  const settings = buildSimpleSettings(UNCOUNTED_ERROR_TOLERANCE, dispersion);
  const evidenceScore = FURTHER_TEST_WEIGHT * scoreTotals(canary, stable, settings);
  if (evidenceScore < progress.holdOdds) return null;
  const finding = `5xx responses that \`failures\` does not count: ${formatFailureRates({ canary, stable })}`;
  const score = formatScoreAndThreshold(evidenceScore, progress.rollbackOdds);
  const explanation = `${finding}. ${score}. Check the \`failures\` selector`;
  if (evidenceScore >= progress.rollbackOdds) return { kind: 'failed', evidenceScore, explanation };
  return holdForEvidence(explanation, progress, evidenceScore);
};

/** Clients give up on the canary if it has this share of such requests, and clearly this multiple of stable's. */
const CLIENT_ABORTS = { minShare: 0.01, factor: 3, logOdds: Math.log(1_000) } as const;

/** Fails a canary whose clients give up far more often than stable's. `failures` counts those requests here. */
export const answerClientAborts = ({ canary, stable }: CountsByVersion, minFailures: number): MetricVerdict | null => {
  // A router counts a hang when its client gives up, with a status that a query for 5xx takes for a success.
  if (canary.failures < Math.max(minFailures, CLIENT_ABORTS.minShare * canary.requests)) return null;
  const logOdds = scoreHigherRate(toFailureRate(canary), toFailureRate(stable), CLIENT_ABORTS.factor);
  if (logOdds < CLIENT_ABORTS.logOdds) return null;
  return buildFailure('unanswered', `clients gave up before the response: ${formatFailureRates({ canary, stable })}`);
};

/** Health probes that were not subtracted look like successes, so this many still count as none. */
const MAX_STRAY_PROBES = 3;
const MIN_FAILURES_PER_PROBE = 5;

/** True if stable mostly succeeds and the canary hardly ever does, however few requests that rests on. */
export const hasHardlyAnySuccess = ({ canary, stable }: CountsByVersion): boolean => {
  const successes = canary.requests - canary.failures;
  const mayBeOnlyProbes = successes <= MAX_STRAY_PROBES && canary.failures > MIN_FAILURES_PER_PROBE * successes;
  return mayBeOnlyProbes && 2 * stable.failures < stable.requests;
};

/** Fewer new errors than this may come from one lost connection. */
const MIN_NEW_LOG_ERRORS = 20;
/** One failure may be logged this often, by several layers. */
const MAX_LOG_ERRORS_PER_FAILURE = 3;

/** True if the canary logs new errors that no counted failure explains, and that are not stable's in other words. */
export const hasUncountedLogErrors = (errors: UnsharedLogErrors, countedFailures: number): boolean =>
  errors.canary >= MIN_NEW_LOG_ERRORS + MAX_LOG_ERRORS_PER_FAILURE * Math.max(countedFailures, errors.stable);
