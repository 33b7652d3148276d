import { computeKlDivergence } from '../../../src/core/analysis/statistics/evidence.ts';

/** The false positive rate and the false negative rate for which Wald's bound is computed. */
const ERROR_PROBABILITY = 0.01;

/**
 * Computes Wald's lower bound for any sequential test, even one that knows both error rates. Returns the mean number of
 * canary requests needed to distinguish `badRate` from `goodRate`, and how many of them fail.
 */
export const computeWaldLowerBound = (
  goodRate: number,
  badRate: number,
): { readonly requests: number; readonly harmed: number } => {
  const information =
    (1 - ERROR_PROBABILITY) * Math.log((1 - ERROR_PROBABILITY) / ERROR_PROBABILITY) +
    ERROR_PROBABILITY * Math.log(ERROR_PROBABILITY / (1 - ERROR_PROBABILITY));
  const requests = information / computeKlDivergence(badRate, goodRate);
  return { requests, harmed: badRate * Math.max(1, requests) };
};
