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
