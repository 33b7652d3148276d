import type { Evidence, EvidenceStream } from '../model/metric.ts';
import type { Calibration } from '../model/plan.ts';
import { estimateDispersion, MAX_ASSUMED_BURST_SIZE } from './overdispersion.ts';

/** Returns the calibration with the dispersion factor (phi) that was learned during the rollout, if there is one. */
export const withLearnedDispersion = (calibration: Calibration, { clumps }: EvidenceStream): Calibration =>
  clumps === undefined ? calibration : { ...calibration, phi: clumps.phi };

/** Rescales all evidence so far, as if the current estimate of the burst size had been known from the start. */
export const applyLatestDispersionEstimate = (stream: EvidenceStream, calibration: Calibration): EvidenceStream => {
  const { clumps, evidence } = stream;
  if (clumps === undefined) return stream;
  const phi = estimateDispersion(clumps, calibration);
  if (phi === clumps.phi) return stream;
  return { ...stream, clumps: { ...clumps, phi }, evidence: rescaleEvidence(evidence, clumps.phi / phi) };
};

/**
 * The share of failed requests that counts as severe. After a single burst, further requests dilute the ratio below it,
 * but a failing version stays above.
 */
const MIN_SEVERE_FAILURE_RATIO = 0.1;
/**
 * A severe failure ratio is also at least this multiple of stable's. A quarter of stable's requests may exceed a
 * latency bound, so even a canary that is always slow reaches only four times that.
 */
const MIN_SEVERE_RATE_MULTIPLE = 3;

/**
 * Returns the evidence without the assumed burst size, if that assumption alone excuses a severe failure ratio of at
 * least three times the reference's. Returns null otherwise. Only further requests can confirm the assumption, so a
 * step must not pass on it.
 */
export const findEvidenceWithoutBurstAllowance = (
  { clumps, evidence }: EvidenceStream,
  calibration: Calibration,
): Evidence | null => {
  const { subject, reference } = evidence;
  const ratio = subject.failures / Math.max(1, subject.requests);
  const isSevere =
    ratio >= MIN_SEVERE_FAILURE_RATIO && reference.failures <= (ratio / MIN_SEVERE_RATE_MULTIPLE) * reference.requests;
  // Failures that a single burst explains do not hold the weight. At 10 requests/s, that would hold 4 of 100 good
  // releases (test/bench/judgement, G5).
  return clumps !== undefined && isSevere && subject.failures > MAX_ASSUMED_BURST_SIZE
    ? rescaleEvidence(evidence, clumps.phi / calibration.phi)
    : null;
};

/** Changing phi rescales every log-likelihood ratio by the same factor, because each is a sum divided by phi. */
const rescaleEvidence = (evidence: Evidence, factor: number): Evidence => {
  const scaleLogs = (logs: readonly number[]): readonly number[] => logs.map((log) => log * factor);
  return {
    ...evidence,
    starts: evidence.starts.map((start) => ({ ...start, logs: scaleLogs(start.logs) })),
    ceiling: { subject: scaleLogs(evidence.ceiling.subject), reference: scaleLogs(evidence.ceiling.reference) },
    floor: scaleLogs(evidence.floor),
    safe: scaleLogs(evidence.safe),
  };
};
