import type { RequestCounts } from '../../../base/model/evidence.ts';

/**
 * Measures how poorly a Poisson mean explains a count. The result is the log-likelihood ratio of the best-fitting mean
 * to the given one.
 */
export const computePoissonLogLikelihoodRatio = (count: number, mean: number): number =>
  (count > 0 ? count * Math.log(count / mean) : 0) - (count - mean);

/** Returns the Poisson log-likelihood ratio if the count is above the mean, and 0 otherwise. */
export const scorePoissonExcess = (count: number, mean: number): number =>
  count > mean ? computePoissonLogLikelihoodRatio(count, mean) : 0;

/** Returns the Poisson log-likelihood ratio if the count is below the mean, and 0 otherwise. */
export const scorePoissonShortfall = (count: number, mean: number): number =>
  count < mean ? computePoissonLogLikelihoodRatio(count, mean) : 0;

/** A number of events, and the requests or the time in which they were counted. */
export interface EventRate {
  readonly events: number;
  readonly exposure: number;
}

export const toFailureRate = (counts: RequestCounts): EventRate => ({
  events: counts.failures,
  exposure: counts.requests,
});

/**
 * Returns the log-likelihood ratio that the first rate is more than `tolerance` times the second, or 0 if it is not.
 * This is the conditional test of two Poisson rates. Both rates are estimates, so it takes their total events as given,
 * and compares the observed split with the one that is expected at the tolerance.
 */
export const scoreHigherRate = (subject: EventRate, reference: EventRate, tolerance: number): number => {
  if (subject.exposure <= 0 || reference.exposure <= 0) return 0;
  const events = subject.events + reference.events;
  const expected = (events * tolerance * subject.exposure) / (tolerance * subject.exposure + reference.exposure);
  if (subject.events <= expected) return 0;
  return (
    computePoissonLogLikelihoodRatio(subject.events, expected) +
    computePoissonLogLikelihoodRatio(reference.events, events - expected)
  );
};

const MIN_LOG_ODDS_OF_RISE = Math.log(10);

/** True if there is a sign, not yet a proof, that a failure ratio is higher than it was. */
export const hasFailureRatioRisen = (now: RequestCounts, before: RequestCounts): boolean =>
  scoreHigherRate(toFailureRate(now), toFailureRate(before), 1) >= MIN_LOG_ODDS_OF_RISE;

/** A rate has changed if it is `factor` times another, with a log-likelihood ratio of at least `logOdds`. */
export const CLEAR_CHANGE = { factor: 3, logOdds: Math.log(10_000) } as const;

/** True if rate `a` is above `b` by `CLEAR_CHANGE`. A burst of `dispersion` events counts as one event. */
export const isClearlyHigher = (a: EventRate, b: EventRate, dispersion = 1): boolean =>
  a.events / a.exposure >= (CLEAR_CHANGE.factor * b.events) / b.exposure &&
  scoreHigherRate(a, b, 1) / dispersion >= CLEAR_CHANGE.logOdds;
