// Decides whether chance can explain that a recognised query is beyond its threshold. One failure in 60 requests is
// above 1%, but a version that fails 0.5% of its requests has one in every fourth such step.

import { REQUESTS_KEY } from '../../../base/model/count-keys.ts';
import type { QueryFormula, RecognisedGate } from '../../../base/model/query-gate.ts';
import { computeHistogramQuantile, computeStatistic, scaleStatistic } from '../../../base/model/query-value.ts';
import { type RouteCounts, sumOverRoutes } from '../../../base/model/readings.ts';

/** A version at half of its threshold is this many standard errors beyond it in about 2 of 10,000 measurements. */
const STANDARD_ERRORS = 2.5;
/** Two ranges of this width that do not overlap are about as certain as one range of `STANDARD_ERRORS`. */
const STANDARD_ERRORS_PER_VERSION = 2;
const MIN_REQUESTS = 3;
/** A share that was seen is never taken for 0, so that one failure breaks a threshold of 0. */
const MIN_SEEN_SHARE = 1e-9;

export interface ComparedCounts {
  readonly subject: RouteCounts;
  readonly reference: RouteCounts;
}

/**
 * Moves a share by a number of standard errors. After the arcsine transformation, that error depends only on the number
 * of requests: https://en.wikipedia.org/wiki/Binomial_proportion_confidence_interval#Arcsine_transformation
 */
const shiftShare = (share: number, requests: number, standardErrors: number): number => {
  const angle = Math.asin(Math.sqrt(share)) + standardErrors / (2 * Math.sqrt(requests));
  return Math.max(share > 0 ? MIN_SEEN_SHARE : 0, Math.sin(Math.max(0, Math.min(Math.PI / 2, angle))) ** 2);
};

/** Returns both ends of the range in which the query's value would lie with unlimited requests. */
const estimateValueRange = (formula: QueryFormula, counts: RouteCounts, standardErrors: number): readonly number[] => {
  const requests = sumOverRoutes(counts, REQUESTS_KEY);
  const shiftStatistic = (shift: number): number => {
    if (formula.statistic === 'quantile')
      return computeHistogramQuantile(counts, shiftShare(formula.rank ?? 1, requests, shift));
    const statistic = computeStatistic(formula, counts);
    // The standard deviation of latency is taken to equal its mean.
    return formula.statistic === 'mean'
      ? statistic * Math.exp(shift / Math.sqrt(requests))
      : shiftShare(statistic, requests, shift);
  };
  if (requests < MIN_REQUESTS) return [Number.NaN];
  return [-standardErrors, standardErrors].map((shift) => scaleStatistic(formula, shiftStatistic(shift)));
};

const isCertainlyBeyondReference = (gate: RecognisedGate, { subject, reference }: ComparedCounts): boolean => {
  const values = estimateValueRange(gate.formula, subject, STANDARD_ERRORS_PER_VERSION);
  const references = estimateValueRange(gate.formula, reference, STANDARD_ERRORS_PER_VERSION);
  return (
    (gate.maxIncrease !== null && Math.min(...values) > Math.max(...references) * (1 + gate.maxIncrease)) ||
    (gate.maxDecrease !== undefined && Math.max(...values) < Math.min(...references) * (1 - gate.maxDecrease))
  );
};

export const isBreachCertain = (gate: RecognisedGate, counts: ComparedCounts): boolean => {
  const values = estimateValueRange(gate.formula, counts.subject, STANDARD_ERRORS);
  return (
    (gate.max !== null && Math.min(...values) > gate.max) ||
    (gate.min !== null && Math.max(...values) < gate.min) ||
    isCertainlyBeyondReference(gate, counts)
  );
};

/** True if chance cannot explain the difference between the versions, however small it is. */
export const doVersionsDiffer = (gate: RecognisedGate, counts: ComparedCounts): boolean =>
  isCertainlyBeyondReference({ ...gate, maxIncrease: 0, maxDecrease: 0 }, counts);
