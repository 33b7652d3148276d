// Compares the error events of both versions with the sequential test. See docs/metrics/logs.md.

import type { LogCounts, LogsReading, LogsState, PodLogCounts, VersionLogCounts } from '../../../../base/model/logs.ts';
import type { MetricVerdict } from '../../../../base/model/metric.ts';
import { formatCount, formatDuration, formatNumber } from '../../../../base/util/format.ts';
import { sumBy } from '../../../../base/util/sums.ts';
import type { Ms, VersionRole } from '../../../../base/util/units.ts';
import {
  buildSimpleSettings,
  computeEvidenceScore,
  type EvidenceSettings,
  NO_EVIDENCE,
  updateEvidence,
} from '../../statistics/evidence.ts';
import { buildVerdict } from '../answer.ts';
import { formatScoreAndThreshold } from '../verdict-text.ts';

export const LOG_READ_INTERVAL_MS: Ms = 10_000;
/** More of stable's pods are read, because a precise reference makes each canary error stronger evidence. */
export const MAX_PODS_PER_READ: Readonly<Record<VersionRole, number>> = { canary: 2, stable: 4 };

/** The canary may log this many times as many errors as stable, because pods do not get equal shares of the work. */
const TOLERANCE = 2;
/**
 * The counts of one read are scaled down until the noisiest pod has this many errors. A burst on one pod, such as after
 * a lost connection, then weighs little. A rollback needs errors that continue over several reads.
 */
const MAX_ERRORS_PER_POD_AND_READ = 2;
/** Logs are tested in addition to the other metrics, so their score counts only for this part. */
const LOGS_WEIGHT = 1 / 3;
/** From this evidence score on, a step is held as long as the score keeps rising. */
const MIN_SCORE_TO_HOLD = 2;
const HOLD_AFTER_RISE_MS: Ms = 30_000;
/** A canary without any log line is not analysed if stable has logged this many ordinary lines in the step. */
const MIN_LINES_OF_BUSY_STABLE = 20;

type CountsByVersion = Readonly<Record<VersionRole, LogCounts>>;
type PodLogs = Readonly<Record<VersionRole, VersionLogCounts>>;

const NO_LOG_COUNTS: LogCounts = { errors: 0, otherLines: 0, coveredPodMs: 0 };
const NO_COUNTS_BY_VERSION: CountsByVersion = { canary: NO_LOG_COUNTS, stable: NO_LOG_COUNTS };

export const INITIAL_LOGS_STATE: LogsState = {
  readAt: 0,
  readCount: 0,
  cursors: {},
  stepIndex: -1,
  step: NO_COUNTS_BY_VERSION,
  totalCounts: NO_COUNTS_BY_VERSION,
  evidence: NO_EVIDENCE,
  evidenceRoseAt: 0,
  readFailure: null,
  dryRunFailure: null,
};

export interface LogsContext {
  readonly step: number;
  readonly stepCount: number;
  /** The canary's share of the requests, above 0 and below 1. It is null if the work is split by pod count. */
  readonly trafficShare: number | null;
  readonly rollbackOdds: number;
  /** True once suspicious metrics have used up the time for which they may hold steps. */
  readonly hasReachedMaxHold: boolean;
}

/** Each read's bursts are scaled down before the test, so it needs no dispersion factor. */
const NO_DISPERSION = 1;

const buildTestSettings = ({ stepCount }: LogsContext): EvidenceSettings =>
  buildSimpleSettings(TOLERANCE, NO_DISPERSION, stepCount);

export const getStepLogCounts = (state: LogsState, step: number): CountsByVersion =>
  state.stepIndex === step ? state.step : NO_COUNTS_BY_VERSION;

const sumPodLogCounts = ({ pods }: VersionLogCounts, ms: Ms): LogCounts => ({
  errors: sumBy(pods, ({ errors }) => errors),
  otherLines: sumBy(pods, ({ otherLines }) => otherLines),
  coveredPodMs: pods.length * ms,
});

const addLogCounts = (a: CountsByVersion, b: CountsByVersion): CountsByVersion => {
  const addVersion = (version: VersionRole): LogCounts => ({
    errors: a[version].errors + b[version].errors,
    otherLines: a[version].otherLines + b[version].otherLines,
    coveredPodMs: a[version].coveredPodMs + b[version].coveredPodMs,
  });
  return { canary: addVersion('canary'), stable: addVersion('stable') };
};

/**
 * Returns how many times as many errors a canary pod is expected to log as a stable pod of the same version. Some
 * errors come with requests and others with time, so the larger of the two expectations applies.
 */
const computeCanaryPodLoad = (canaryPods: number, stablePods: number, { trafficShare }: LogsContext): number =>
  trafficShare === null ? 1 : Math.max(1, trafficShare / canaryPods / ((1 - trafficShare) / stablePods));

/** Returns the divisor that caps a pod's burst, and undoes the extrapolation of a partly read log's errors. */
const computeErrorDivisor = ({ errors, coverage }: PodLogCounts): number =>
  Math.max(errors / MAX_ERRORS_PER_POD_AND_READ, 1 / coverage);

/** Returns the evidence after one more read, which covered `ms` of each pod's log. All pods are scaled down alike. */
const addReadToEvidence = ({ evidence }: LogsState, { canary, stable }: PodLogs, ms: Ms, context: LogsContext) => {
  const divisor = Math.max(1, ...[...canary.pods, ...stable.pods].map(computeErrorDivisor));
  // The test compares each version's share of the errors with its share of `requests`. Logs have none, so the pod time
  // that was read takes their place, weighted by each pod's load.
  const load = computeCanaryPodLoad(canary.readyPods, stable.readyPods, context);
  const [ofCanary, ofStable] = [sumPodLogCounts(canary, ms), sumPodLogCounts(stable, ms)];
  const subject = { requests: ofCanary.coveredPodMs * load, failures: ofCanary.errors / divisor };
  const reference = { requests: ofStable.coveredPodMs, failures: ofStable.errors / divisor };
  return updateEvidence(evidence, { step: context.step, subject, reference }, buildTestSettings(context));
};

/**
 * Adds one read to the counts and the evidence. A read without pods of both versions adds nothing. A failed read
 * records since when reads have failed, and clears the `cursors`, which mark the newest lines of the last read.
 */
export const addLogsReading = (before: LogsState, reading: LogsReading, context: LogsContext): LogsState => {
  const state = { ...before, readAt: reading.to, readCount: before.readCount + 1 };
  if (reading.kind === 'unreadable')
    return { ...state, cursors: {}, readFailure: { since: before.readFailure?.since ?? reading.to, why: reading.why } };
  const readState = { ...state, cursors: reading.cursors, readFailure: null };
  const { canary, stable } = reading.countsByVersion;
  const ms = reading.to - reading.from;
  if (canary.pods.length === 0 || stable.pods.length === 0 || ms <= 0) return readState;

  const counts = { canary: sumPodLogCounts(canary, ms), stable: sumPodLogCounts(stable, ms) };
  const evidence = addReadToEvidence(before, reading.countsByVersion, ms, context);
  // A rise prolongs a hold, which only new errors of the canary may do.
  const hasRisen =
    counts.canary.errors > 0 && computeLogsScore(evidence, context) > computeLogsScore(before.evidence, context);
  return {
    ...readState,
    stepIndex: context.step,
    step: addLogCounts(getStepLogCounts(before, context.step), counts),
    totalCounts: addLogCounts(before.totalCounts, counts),
    evidence,
    evidenceRoseAt: hasRisen ? reading.to : before.evidenceRoseAt,
  };
};

const computeLogsScore = (evidence: LogsState['evidence'], context: LogsContext): number =>
  computeEvidenceScore(evidence, buildTestSettings(context));

/** Returns the errors that one pod logs in a minute, or null if no log was read. */
export const computeErrorsPerPodMinute = ({ errors, coveredPodMs }: LogCounts): number | null =>
  coveredPodMs === 0 ? null : (errors * 60_000) / coveredPodMs;

const formatLogErrorRate = (counts: LogCounts): string =>
  `${formatNumber(computeErrorsPerPodMinute(counts) ?? 0, '')}/min (${formatCount(counts.errors)} in ${formatDuration(counts.coveredPodMs)})`;

/** Returns a text such as `canary 30/min (20 in 40s), stable 0.5/min (1 in 2m) per pod`. */
export const formatLogErrorRates = ({ canary, stable }: CountsByVersion): string =>
  `canary ${formatLogErrorRate(canary)}, stable ${formatLogErrorRate(stable)} per pod`;

/**
 * Returns the verdict on the logs. It is `failed` by the weighted score, `pending` while logs are missing, and `held`
 * while the test's own score is suspect and rising. A silent canary has shown nothing, so it is `ignored`, not passed.
 */
export const computeLogsVerdict = (state: LogsState, context: LogsContext): MetricVerdict => {
  const ownScore = computeLogsScore(state.evidence, context);
  const evidenceScore = LOGS_WEIGHT * ownScore;
  const rates = formatLogErrorRates(state.totalCounts);
  const explanation = `${rates}. ${formatScoreAndThreshold(evidenceScore, context.rollbackOdds)}`;
  if (evidenceScore >= context.rollbackOdds) return { kind: 'failed', evidenceScore, explanation };
  if (state.readFailure !== null) return buildVerdict('pending', state.readFailure.why);

  const { canary, stable } = getStepLogCounts(state, context.step);
  if (canary.coveredPodMs === 0) return buildVerdict('pending', 'waiting for logs from ready pods of both versions');
  const isRising = state.readAt - state.evidenceRoseAt < HOLD_AFTER_RISE_MS;
  if (ownScore >= MIN_SCORE_TO_HOLD && isRising && !context.hasReachedMaxHold)
    return { kind: 'held', evidenceScore, explanation };
  if (canary.errors + canary.otherLines === 0 && stable.otherLines >= MIN_LINES_OF_BUSY_STABLE) {
    const silence = `the canary logged nothing while stable logged ${formatCount(stable.otherLines)} lines. It may be idle or stuck`;
    return buildVerdict('ignored', silence);
  }
  return { kind: 'pass', evidenceScore, explanation: rates };
};
