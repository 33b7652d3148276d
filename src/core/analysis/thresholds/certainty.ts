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

/**
 * Returns a confidence interval for the query's value, `standardErrors` wide on each side. With too few requests, both
 * ends are NaN, which is beyond no threshold.
 */
const estimateValueRange = (formula: QueryFormula, counts: RouteCounts, standardErrors: number) => {
  const requests = sumOverRoutes(counts, REQUESTS_KEY);
  if (requests < MIN_REQUESTS) return { low: Number.NaN, high: Number.NaN };
  const shiftStatistic = (shift: number): number => {
    // The share of requests below a quantile is binomial, so its rank, which is always set, is shifted like any share.
    if (formula.statistic === 'quantile')
      return computeHistogramQuantile(counts, shiftShare(formula.rank ?? 1, requests, shift));
    const statistic = computeStatistic(formula, counts);
    // Latency's standard deviation is taken to equal its mean, so the log of the mean has a standard error of 1/√n.
    if (formula.statistic === 'mean') return statistic * Math.exp(shift / Math.sqrt(requests));
    return shiftShare(statistic, requests, shift);
  };
  // A query such as `1 - error ratio` swaps the ends.
  const ends = [-standardErrors, standardErrors].map((shift) => scaleStatistic(formula, shiftStatistic(shift)));
  return { low: Math.min(...ends), high: Math.max(...ends) };
};

/** True if `max-increase` or `max-decrease` is breached even between the nearest ends of both versions' intervals. */
const isCertainlyBeyondReference = (gate: RecognisedGate, counts: ComparedCounts): boolean => {
  const subject = estimateValueRange(gate.formula, counts.subject, STANDARD_ERRORS_PER_VERSION);
  const reference = estimateValueRange(gate.formula, counts.reference, STANDARD_ERRORS_PER_VERSION);
  if (gate.maxIncrease !== null && subject.low > reference.high * (1 + gate.maxIncrease)) return true;
  return gate.maxDecrease !== undefined && subject.high < reference.low * (1 - gate.maxDecrease);
};

/** True if the subject's whole confidence interval is beyond one of the gate's thresholds. */
export const isBreachCertain = (gate: RecognisedGate, counts: ComparedCounts): boolean => {
  const { low, high } = estimateValueRange(gate.formula, counts.subject, STANDARD_ERRORS);
  if (gate.max !== null && low > gate.max) return true;
  if (gate.min !== null && high < gate.min) return true;
  return isCertainlyBeyondReference(gate, counts);
};

/** True if chance cannot explain the difference between the versions, however small it is. */
export const doVersionsDiffer = (gate: RecognisedGate, counts: ComparedCounts): boolean =>
  isCertainlyBeyondReference({ ...gate, maxIncrease: 0, maxDecrease: 0 }, counts);
