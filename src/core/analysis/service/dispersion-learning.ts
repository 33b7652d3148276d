import type { Evidence, EvidenceStream } from '../../../base/model/evidence.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import type { Calibration } from '../../../base/model/plan.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { getMetricCalibration } from '../counting/calibration.ts';
import { estimateDispersion, MAX_ASSUMED_BURST_SIZE } from './overdispersion.ts';

/** Returns the calibration with the dispersion factor (phi) that was learned during the rollout, if there is one. */
export const withLearnedDispersion = (calibration: Calibration, { overdispersion }: EvidenceStream): Calibration =>
  overdispersion === undefined ? calibration : { ...calibration, dispersion: overdispersion.dispersion };

/** Rescales all evidence so far, as if the current estimate of the burst size had been known from the start. */
export const applyLatestDispersionEstimate = (stream: EvidenceStream, calibration: Calibration): EvidenceStream => {
  const { overdispersion, evidence } = stream;
  if (overdispersion === undefined) return stream;
  const dispersion = estimateDispersion(overdispersion, calibration);
  if (dispersion === overdispersion.dispersion) return stream;
  return {
    ...stream,
    overdispersion: { ...overdispersion, dispersion },
    evidence: rescaleEvidence(evidence, overdispersion.dispersion / dispersion),
  };
};

/**
 * A version's failures count as severe from this failure ratio on. After a single burst, further requests dilute the
 * ratio below this value, but a version that keeps failing stays above it.
 */
const MIN_SEVERE_FAILURE_RATIO = 0.1;
/**
 * To count as severe, a failure ratio must also be at least this multiple of stable's. The multiple is low because up
 * to a quarter of stable's requests may exceed a latency bound. Even a canary that is always slow then reaches only
 * four times stable's ratio.
 */
const MIN_SEVERE_RATE_MULTIPLE = 3;

/**
 * Returns the evidence without its allowance for failure bursts if the failures are severe, and null otherwise. Until
 * the size of bursts is known, an assumed size weakens the evidence. Only further requests can confirm that size, so a
 * step must not pass because of it alone. A stream without `overdispersion` got its burst size from stable's history,
 * and assumes none.
 */
export const findEvidenceWithoutBurstAllowance = (
  { overdispersion, evidence }: EvidenceStream,
  calibration: Calibration,
): Evidence | null => {
  if (overdispersion === undefined) return null;
  const { subject, reference } = evidence;
  // Failures that a single burst explains do not delay the next step. At 10 requests/s, waiting for them would delay 4
  // of 100 good releases (test/bench/analysis, G5).
  if (subject.failures <= MAX_ASSUMED_BURST_SIZE) return null;
  const ratio = subject.failures / subject.requests;
  const maxReferenceFailures = (ratio / MIN_SEVERE_RATE_MULTIPLE) * reference.requests;
  const isSevere = ratio >= MIN_SEVERE_FAILURE_RATIO && reference.failures <= maxReferenceFailures;
  // The calibration's phi comes from the history alone, so rescaling to it removes all that the rollout has added.
  return isSevere ? rescaleEvidence(evidence, overdispersion.dispersion / calibration.dispersion) : null;
};

/** Converts evidence to a new phi. Each log ratio is a sum divided by phi. The counts do not depend on phi. */
const rescaleEvidence = (evidence: Evidence, oldOverNewPhi: number): Evidence => {
  const scaleLogs = (logs: readonly number[]): readonly number[] => logs.map((log) => log * oldOverNewPhi);
  return {
    ...evidence,
    starts: evidence.starts.map((start) => ({ ...start, logRatios: scaleLogs(start.logRatios) })),
    ceilingLogRatios: scaleLogs(evidence.ceilingLogRatios),
    floorLogRatios: scaleLogs(evidence.floorLogRatios),
    upperBoundLogRatios: scaleLogs(evidence.upperBoundLogRatios),
  };
};

/** Returns the burst size that a metric's first stream has learned so far, or else the one from stable's history. */
export const getCurrentDispersion = ({ plan }: Rollout, { name, streams: [stream] }: MetricState): number => {
  const calibration = getMetricCalibration(plan.analysis, name);
  return stream === undefined ? calibration.dispersion : withLearnedDispersion(calibration, stream).dispersion;
};
