/** How badly a mean explains a count: the logarithm of the Poisson likelihood ratio against the best mean. */
export const misfit = (count: number, mean: number): number =>
  (count > 0 ? count * Math.log(count / mean) : 0) - (count - mean);

/** The same where the count is above the mean, else 0. */
export const excess = (count: number, mean: number): number => (count > mean ? misfit(count, mean) : 0);

/** The same where the count is below the mean, else 0. */
export const shortfall = (count: number, mean: number): number => (count < mean ? misfit(count, mean) : 0);
