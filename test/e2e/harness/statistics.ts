/** Returns NaN if the list is empty, or if any value is NaN because it was not measured. */
export const computeSampleMedian = (values: readonly number[]): number => {
  if (values.some(Number.isNaN)) return Number.NaN;
  const sorted = values.toSorted((a, b) => a - b);
  const middle = Math.floor(sorted.length / 2);
  const upper = sorted[middle] ?? Number.NaN;
  return sorted.length % 2 === 1 ? upper : ((sorted[middle - 1] ?? Number.NaN) + upper) / 2;
};

/** Summarises measurements, for example as `median 61 ms, 40 to 90 ms, 20 times`. */
export const formatMedianAndRange = (values: readonly number[], unit: string): string =>
  `median ${computeSampleMedian(values)} ${unit}, ${Math.min(...values)} to ${Math.max(...values)} ${unit}, ${values.length} samples`;
