import type { Evidence, Stream } from '../rollout/model/metric.ts';
import type { Calibration } from '../rollout/model/plan.ts';
import { LARGEST_GUESS, phiOf } from './overdispersion.ts';

/** With the phi that the stream's evidence is divided by. */
export const inForce = (calibration: Calibration, { clumps }: Stream): Calibration =>
  clumps === undefined ? calibration : { ...calibration, phi: clumps.phi };

/** All evidence so far, as if what is known of clumps now had been known from the start. */
export const relearnt = (stream: Stream, calibration: Calibration): Stream => {
  const { clumps, evidence } = stream;
  if (clumps === undefined) return stream;
  const phi = phiOf(clumps, calibration);
  if (phi === clumps.phi) return stream;
  return { ...stream, clumps: { ...clumps, phi }, evidence: scaled(evidence, clumps.phi / phi) };
};

/** Of the subject's requests. A clump falls below it with those that follow; a version that fails does not. */
const GROSS = 0.1;
/** A quarter of stable's requests may exceed a bound of latency, and all of the canary's are four times that. */
const TIMES = 3;

/**
 * The evidence without the guess at clumps, where that guess alone excuses a large part of the requests beside a reference
 * that fails a third as often at most; else null. Only further requests tell whether it was right, so a step must not end on it.
 */
export const unexcused = ({ clumps, evidence }: Stream, calibration: Calibration): Evidence | null => {
  const { subject, reference } = evidence;
  const ratio = subject.failures / Math.max(1, subject.requests);
  const isGross = ratio >= GROSS && reference.failures <= (ratio / TIMES) * reference.requests;
  // What one clump explains holds nothing: at 10 requests/s that held 4 good releases of 100 (bench/judgement, G5).
  return clumps !== undefined && isGross && subject.failures > LARGEST_GUESS
    ? scaled(evidence, clumps.phi / calibration.phi)
    : null;
};

/** Every logarithm is a sum divided by phi. */
const scaled = (evidence: Evidence, factor: number): Evidence => {
  const times = (logs: readonly number[]): readonly number[] => logs.map((log) => log * factor);
  return {
    ...evidence,
    starts: evidence.starts.map((start) => ({ ...start, logs: times(start.logs) })),
    ceiling: { subject: times(evidence.ceiling.subject), reference: times(evidence.ceiling.reference) },
    floor: times(evidence.floor),
    safe: times(evidence.safe),
  };
};
