import type { DispersionSums, RequestCounts } from '../../../base/model/evidence.ts';
import type { Calibration } from '../../../base/model/plan.ts';
import { sumBy } from '../../../base/util/sums.ts';
import type { Ms } from '../../../base/util/units.ts';
import { groupByPod, type PodInterval } from '../counting/intervals.ts';
import { sumRequestCounts } from '../statistics/evidence.ts';
import { computeMedianScrapeInterval, withoutIncidents } from './incidents.ts';

/** The canary may fail this many times as often as stable, unless stable's pods differ from each other. */
export const DEFAULT_TOLERANCE = 1.1;
/**
 * The canary is never allowed more than this multiple of stable's failure ratio. If stable's pods differ by more, one
 * of them is broken, and it must not set the standard for the canary.
 */
const MAX_TOLERANCE = 2;
const BLOCK_LENGTHS_MS = [5_000, 30_000, 60_000] as const;
/**
 * A new estimate of the dispersion factor (phi) must exceed the current one by this many standard errors, and by
 * `MIN_RELATIVE_INCREASE`. An estimate that is inflated by chance would hide small regressions.
 */
const MIN_STANDARD_ERRORS = 3;
const MIN_RELATIVE_INCREASE = 0.05;
/** To reveal bursts, this many consecutive time windows of stable's history are compared with each other. */
const NEIGHBOUR_BLOCK_COUNT = 6;
/**
 * A burst size that is estimated from neighbouring time windows must be significant by this many standard errors. The
 * limit is lower than for a comparison of pods, because there are few windows and an underestimate rolls back good
 * releases.
 */
const MIN_NEIGHBOUR_STANDARD_ERRORS = 2.5;

/** One pod's requests and failures in one time window of stable's history. */
interface PodBlockCounts extends RequestCounts {
  readonly pod: string;
}

/**
 * Counts that are compared with each other, such as those of all pods in one time window. Independent failures would be
 * split among them in proportion to their requests.
 */
type CellGroup = readonly PodBlockCounts[];

/**
 * Estimates the dispersion factor (phi) and the tolerance from stable's history, after removing incidents.
 *
 * The history is cut into time windows, called blocks. Independent failures in a block are split between the pods in
 * proportion to their requests. Bursts of size c multiply the variance of that split by c, and this factor is phi.
 * Errors that hit all pods cancel out, as they do in the evidence score.
 *
 * The largest estimate over several block lengths is used, because a problem on one pod can last. Only a significant
 * estimate is accepted, because a noisy one would do more harm than good. With few failures, only large bursts are
 * significant, such as a handful on one pod in one block.
 *
 * Neighbouring blocks are compared too. That is the only possible comparison for a single pod or a router. It also
 * reveals bursts that a proxy's retries spread over several pods.
 */
export const estimateDispersionAndTolerance = (
  history: readonly PodInterval[],
  canaryPods: number,
): Pick<Calibration, 'dispersion' | 'tolerance'> => {
  const blocksByLength = cutIntoBlocksOfEachLength(withoutIncidents(history));
  const [shortestBlocks = []] = blocksByLength;
  const neighbours = groupNeighbouringBlocks(shortestBlocks);
  const phiOverTime = selectSignificantDispersion([neighbours], MIN_NEIGHBOUR_STANDARD_ERRORS);
  if (!canCompareFailuresByPod(shortestBlocks)) return { dispersion: phiOverTime, tolerance: DEFAULT_TOLERANCE };

  // Lasting differences between stable's pods widen the canary's tolerance. They are factored out of the blocks, so
  // that they do not also inflate phi. Finding them takes a first estimate of phi, or bursts would pass for them.
  const preliminaryPhi = selectSignificantDispersion([shortestBlocks]);
  const podEffects = estimateLastingPodDifferences(shortestBlocks, preliminaryPhi);
  const phiByPod = selectSignificantDispersion(blocksByLength.map((blocks) => withoutPodEffects(blocks, podEffects)));
  return { dispersion: Math.max(phiOverTime, phiByPod), tolerance: computeTolerance(podEffects, canaryPods) };
};

/** Weights each pod's requests by its usual failure ratio, so that its usual failures are the expected ones. */
const withoutPodEffects = (blocks: readonly CellGroup[], effects: PodEffects | null): readonly CellGroup[] => {
  if (effects === null) return blocks;
  const getRatio = (pod: string): number => effects.relativeFailureRatios.get(pod) ?? 1;
  return blocks.map((block) => block.map((cell) => ({ ...cell, requests: cell.requests * getRatio(cell.pod) })));
};

/**
 * Returns how many times as often as stable the canary may fail. Each version's pods are taken as a random sample, and
 * two standard errors of the difference between two sample means are allowed. Two pods each that vary by 20% give 1.4.
 */
const computeTolerance = (effects: PodEffects | null, canaryPods: number): number => {
  if (effects === null) return DEFAULT_TOLERANCE;
  const stablePods = effects.relativeFailureRatios.size;
  const standardError = effects.standardDeviation * Math.sqrt(1 / Math.max(1, canaryPods) + 1 / stablePods);
  return Math.min(MAX_TOLERANCE, Math.max(DEFAULT_TOLERANCE, 1 + 2 * standardError));
};

/**
 * Estimates the dispersion factor (phi) from how the failures of all pods together vary over time. Incidents are not
 * removed first, because the failures of one client's sticky session look like an incident and must be measured.
 */
export const estimateDispersionOverTime = (intervals: readonly PodInterval[]): number => {
  const asOneGroup = (blocks: readonly CellGroup[]): readonly CellGroup[] => [blocks.map(mergePodCounts)];
  return selectSignificantDispersion(cutIntoBlocksOfEachLength(intervals).map(asOneGroup));
};

const mergePodCounts = (group: CellGroup): PodBlockCounts => ({ pod: '', ...sumRequestCounts(group) });

// --- Time blocks ------------------------------------------------------------------

/** Returns the history's blocks once for each length, shortest first. No block is shorter than a scrape interval. */
const cutIntoBlocksOfEachLength = (intervals: readonly PodInterval[]): readonly (readonly CellGroup[])[] => {
  const scrapeMs = computeMedianScrapeInterval(intervals);
  return [...new Set(BLOCK_LENGTHS_MS.map((ms) => Math.max(ms, scrapeMs)))].map((ms) => cutIntoBlocks(intervals, ms));
};

/**
 * Groups each pod's counts into time windows of length `ms`. A scrape interval belongs to the window that contains its
 * midpoint. It is skipped if it is longer than two windows, because most of its counts then belong to other windows.
 */
const cutIntoBlocks = (intervals: readonly PodInterval[], ms: Ms): readonly CellGroup[] => {
  const usable = intervals.filter(({ from, to, requests }) => requests > 0 && to - from <= 2 * ms);
  const blocks = [...Map.groupBy(usable, ({ from, to }) => Math.floor((from + to) / 2 / ms))].sort(([a], [b]) => a - b);
  return blocks.map(([, block]) =>
    groupByPod(block).map((own) => ({ pod: own[0]?.pod ?? '', ...sumRequestCounts(own) })),
  );
};

/**
 * Returns groups of consecutive blocks, in which each cell is one block's sum over all pods. Comparing neighbours
 * reveals bursts of failures, but is hardly affected by a slow or lasting change of the error rate.
 */
const groupNeighbouringBlocks = (groups: readonly CellGroup[]): readonly CellGroup[] => [
  ...Map.groupBy(groups.map(mergePodCounts), (_, index) => Math.floor(index / NEIGHBOUR_BLOCK_COUNT)).values(),
];

/** True if most failures occurred while more than one pod had requests. */
const canCompareFailuresByPod = (groups: readonly CellGroup[]): boolean => {
  const countFailures = (subset: readonly CellGroup[]): number => sumRequestCounts(subset.map(mergePodCounts)).failures;
  return 2 * countFailures(groups.filter(({ length }) => length > 1)) > countFailures(groups);
};

// --- Dispersion estimates ---------------------------------------------------------

export interface DispersionEstimate {
  /** The variance of how failures are split, as a multiple of the variance expected by chance. */
  readonly value: number;
  /** The standard error if failures are independent, so that phi is 1. For another phi, it serves as a relative one. */
  readonly standardError: number;
}

/**
 * Returns the largest significant dispersion factor (phi), or 1. Each candidate is the same history, grouped in longer
 * blocks than the one before. Those give a noisier estimate, so it must be significantly above the result so far.
 */
const selectSignificantDispersion = (
  candidates: readonly (readonly CellGroup[])[],
  standardErrors = MIN_STANDARD_ERRORS,
): number => {
  let dispersion = 1;
  for (const groups of candidates) {
    const { value, standardError } = estimateDispersionFromFailureSplit(groups);
    const margin = Math.max(MIN_RELATIVE_INCREASE, standardErrors * standardError);
    if (value > dispersion * (1 + margin)) dispersion = value;
  }
  return dispersion;
};

/**
 * Estimates the dispersion factor from how unevenly failures are split within each group of pods or time windows. With
 * equal request counts, it equals Pearson's chi-squared divided by its degrees of freedom.
 *
 * Each group is weighted by its failures, because failures produce the evidence. Deviations are not normalised pod by
 * pod, so one failure on a pod with few requests has little effect.
 */
const estimateDispersionFromFailureSplit = (groups: readonly CellGroup[]): DispersionEstimate =>
  toDispersionEstimate(groups.reduce(addFailureSplit, EMPTY_DISPERSION_SUMS));

export const EMPTY_DISPERSION_SUMS = { failures: 0, squaredDeviation: 0, expectedDeviation: 0, variance: 0 };

/**
 * Adds how far a group's failures are from a split in proportion to its requests, as a sum of squares. It also adds the
 * mean and the variance of this sum for independent failures, whose split is multinomial with the shares of requests.
 *
 * Two equally busy pods with 4 and 0 failures give 2² + 2² = 8, where chance gives 4 × (1 - 1/2) = 2. Phi is then 4.
 */
export const addFailureSplit = (sums: DispersionSums, group: readonly RequestCounts[]): DispersionSums => {
  const { requests, failures } = sumRequestCounts(group);
  if (failures === 0) return sums;
  let { squaredDeviation } = sums;
  for (const cell of group) squaredDeviation += (cell.failures - failures * (cell.requests / requests)) ** 2;
  const squaredShares = sumBy(group, (cell) => (cell.requests / requests) ** 2);
  const cubedShares = sumBy(group, (cell) => (cell.requests / requests) ** 3);
  // Expanding the squares gives one term for each failure and one for each pair of failures, all uncorrelated.
  const varianceOfPairs = 2 * failures * (failures - 1) * (squaredShares - 2 * cubedShares + squaredShares ** 2);
  const varianceOfSingles = 4 * failures * (cubedShares - squaredShares ** 2);
  return {
    failures: sums.failures + failures,
    squaredDeviation,
    expectedDeviation: sums.expectedDeviation + failures * (1 - squaredShares),
    variance: sums.variance + (varianceOfPairs + varianceOfSingles),
  };
};

/** Divides the observed squared deviation by the one that chance explains. Returns 1 if nothing could be compared. */
export const toDispersionEstimate = (sums: DispersionSums): DispersionEstimate => {
  const { squaredDeviation, expectedDeviation, variance } = sums;
  if (expectedDeviation <= 0) return { value: 1, standardError: 0 };
  const standardError = Math.sqrt(Math.max(0, variance)) / expectedDeviation;
  return { value: squaredDeviation / expectedDeviation, standardError };
};

interface PodEffects {
  /** Each pod's failure ratio as a multiple of the ratio of all pods together. */
  readonly relativeFailureRatios: ReadonlyMap<string, number>;
  /** The standard deviation of the pods' relative failure ratios, after subtracting the part that chance explains. */
  readonly standardDeviation: number;
}

/** Sums each pod's failures, and those that it would have if each block's were split in proportion to the requests. */
const sumFailuresByPod = (blocks: readonly CellGroup[]) => {
  const sums = new Map<string, { pod: string; failures: number; expected: number }>();
  for (const block of blocks) {
    const total = sumRequestCounts(block);
    for (const { pod, requests, failures } of block) {
      const sum = sums.get(pod) ?? { pod, failures: 0, expected: 0 };
      sum.failures += failures;
      sum.expected += (total.failures * requests) / total.requests;
      sums.set(pod, sum);
    }
  }
  return [...sums.values()];
};

/**
 * Estimates how much the pods' failure ratios differ over the whole history. Returns null unless the difference is
 * statistically significant, after allowing for failures that come in bursts (`dispersion`).
 */
const estimateLastingPodDifferences = (blocks: readonly CellGroup[], dispersion: number): PodEffects | null => {
  const pods = sumFailuresByPod(blocks);
  // The whole history is one group, whose failures should be split in proportion to the expected ones. Those take the
  // place of `requests`, of which only the shares are used.
  const group = pods.map(({ pod, failures, expected }) => ({ pod, failures, requests: expected }));
  const { value, standardError } = estimateDispersionFromFailureSplit([group]);
  if (value <= dispersion * (1 + MIN_STANDARD_ERRORS * standardError)) return null;

  // This is the method of moments. The squared deviation is `value` times `deviationByChance`, of which bursts explain
  // `dispersion` times. Pods whose ratios have variance v add about v times `squaredExpected`, which is solved for v.
  const totalFailures = sumBy(pods, ({ failures }) => failures);
  const squaredExpected = sumBy(pods, ({ expected }) => expected ** 2);
  const deviationByChance = totalFailures - squaredExpected / totalFailures;
  const variance = ((value - dispersion) * deviationByChance) / squaredExpected;
  const besselCorrection = pods.length / (pods.length - 1);
  // A pod that served only while no pod failed expects no failures, and counts as average.
  const ratios = new Map(pods.map(({ pod, failures, expected }) => [pod, expected === 0 ? 1 : failures / expected]));
  return { relativeFailureRatios: ratios, standardDeviation: Math.sqrt(variance * besselCorrection) };
};
