// The backstop rolls back obvious failures without relying on any estimate. It uses only the counts of both versions
// during this rollout, so neither the burst size nor the tolerance can weaken it.

import type { Evidence, EvidenceStart, RequestCounts, RiskDifference } from '../model/metric.ts';

/** The canary's error rate must exceed stable's by this much. Smaller differences are left to the evidence score. */
const MIN_ERROR_RATE_DIFFERENCE = 0.1;
/**
 * The limit for n × difference², where n is the effective sample size. By Hoeffding's inequality, equal versions with
 * independent failures reach it with a probability of at most exp(-10) in one poll, also during an outage of both. One burst of
 * five failures cannot reach it, because n is less than the canary's requests.
 */
const MIN_HOEFFDING_STATISTIC = 5;

const NO_DIFFERENCE: RiskDifference = { weight: 0, sum: 0 };

export const addRiskDifference = (
  before: RiskDifference | undefined,
  { weight, sum }: RiskDifference,
): RiskDifference => ({
  weight: (before?.weight ?? 0) + weight,
  sum: (before?.sum ?? 0) + sum,
});

/**
 * Compares counts of the same time range, with Mantel-Haenszel weights. Pooled counts would blame the canary for an outage of
 * both versions that came while the canary had most of the traffic.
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
 * Returns the latest step from which the canary's error rate is obviously higher than stable's, or null. The user's
 * `floor` still applies.
 */
export const findObviousFailure = ({ starts }: Evidence, floor: number | null): EvidenceStart | null =>
  starts.findLast(({ difference: { weight, sum } = NO_DIFFERENCE, subject }) => {
    if (weight === 0 || subject.failures <= (floor ?? 0) * subject.requests) return false;
    const difference = sum / weight;
    return difference >= MIN_ERROR_RATE_DIFFERENCE && weight * difference ** 2 >= MIN_HOEFFDING_STATISTIC;
  }) ?? null;
