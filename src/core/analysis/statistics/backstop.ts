// The backstop is a simple second test that rolls back an obviously failing canary, whatever the evidence score. It
// uses only the request and failure counts of this rollout, so neither the estimated burst size nor the tolerance can
// weaken it.

import type { Evidence, EvidenceStart, RequestCounts, RiskDifference } from '../../../base/model/evidence.ts';

/** An obvious failure exceeds stable's error rate by this much. Smaller differences are left to the evidence score. */
export const MIN_ERROR_RATE_DIFFERENCE = 0.1;
/**
 * An obvious failure needs n × d² to reach this value. Here n is the effective sample size, and d is the difference
 * between the error rates. By Hoeffding's inequality, equal versions with independent failures reach it with a
 * probability of at most exp(-10) per poll. That holds even during an outage of both. One burst of five failures cannot
 * reach it, because n is less than the number of canary requests.
 */
const MIN_HOEFFDING_STATISTIC = 5;

/** `weight` is the effective sample size, and `sum / weight` is the subject's error rate minus the reference's. */
export const NO_DIFFERENCE: RiskDifference = { weight: 0, sum: 0 };

export const addRiskDifference = ({ weight, sum }: RiskDifference, before: RiskDifference): RiskDifference => ({
  weight: before.weight + weight,
  sum: before.sum + sum,
});

/**
 * Compares both versions' error rates over one time range, and gives the difference a Mantel-Haenszel weight. Totals
 * over the whole rollout would blame the canary for any shared outage during which it had most of the traffic.
 */
export const compareErrorRates = (subject: RequestCounts, reference: RequestCounts): RiskDifference => {
  if (subject.requests === 0 || reference.requests === 0) return NO_DIFFERENCE;
  const weight = (subject.requests * reference.requests) / (subject.requests + reference.requests);
  return { weight, sum: weight * (subject.failures / subject.requests - reference.failures / reference.requests) };
};

/** Compares a version with a fixed error rate, for a step in which the other version has no traffic. */
export const compareErrorRateWithLimit = ({ requests, failures }: RequestCounts, limit: number): RiskDifference => ({
  weight: requests,
  sum: failures - limit * requests,
});

/**
 * Returns the latest step from which on the canary's error rate is obviously higher than stable's, or null if there is
 * none. An error rate at or below the user's `floor` never counts.
 */
export const findObviousFailure = ({ starts }: Evidence, floor: number | null): EvidenceStart | null =>
  starts.findLast(({ riskDifference: { weight, sum }, testedCounts }) => {
    if (weight === 0 || testedCounts.failures <= (floor ?? 0) * testedCounts.requests) return false;
    const difference = sum / weight;
    return difference >= MIN_ERROR_RATE_DIFFERENCE && weight * difference ** 2 >= MIN_HOEFFDING_STATISTIC;
  }) ?? null;
