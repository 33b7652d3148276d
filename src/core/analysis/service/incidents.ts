// Finds incidents in stable's history. An incident does not show how failures usually arrive, and it would dominate any
// variance estimate that includes it.

import type { RequestCounts } from '../../../base/model/evidence.ts';
import type { Ms } from '../../../base/util/units.ts';
import type { PodInterval } from '../counting/intervals.ts';
import { computeFailureRatio, sumRequestCounts } from '../statistics/evidence.ts';

const MIN_BLOCK_MS: Ms = 30_000;
/**
 * Apart from severe outages, at most this many periods with an unusual error rate are removed from stable's history as
 * incidents. Any further ones are the service's usual bursts, which are needed to estimate the burst size.
 */
const MAX_INCIDENTS = 3;
const MIN_RECURRING_INCIDENTS = 3;
/**
 * An outlier in stable's history is severe if its error rate is at least this far from the median. Severe outliers are
 * removed as incidents however often they recur, as in a flapping outage.
 */
const MIN_SEVERE_DIFFERENCE = 0.1;
/** An outlier that is not severe must differ from its expected failures by more than this share. */
const MIN_RELATIVE_DIFFERENCE = 0.5;
/**
 * To be an outlier, a period's failures must differ from the expected number by more than this many plus
 * `MIN_STANDARD_DEVIATIONS` standard deviations. A few small bursts are then not an incident.
 */
const MIN_EXTRA_FAILURES = 12;
const MIN_STANDARD_DEVIATIONS = 3;

/** A run of consecutive time windows in stable's history whose error rates are outliers. */
interface Episode {
  readonly firstIndex: number;
  lastIndex: number;
  /** How many failures more or fewer than expected the windows had, summed. */
  deviation: number;
  isSevere: boolean;
}

const findUpperMedian = (values: readonly number[]): number =>
  values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? 0;

export const computeMedianScrapeInterval = (intervals: readonly PodInterval[]): Ms =>
  findUpperMedian(intervals.map(({ from, to }) => to - from));

/** Cuts the history into numbered time windows, called blocks, and sums all pods' counts in each, oldest first. */
const sumByBlock = (intervals: readonly PodInterval[]) => {
  const blockMs = Math.max(MIN_BLOCK_MS, computeMedianScrapeInterval(intervals));
  const getBlockIndex = ({ from, to }: PodInterval): number => Math.floor((from + to) / 2 / blockMs);
  const withRequests = intervals.filter(({ requests }) => requests > 0);
  const groups = [...Map.groupBy(withRequests, getBlockIndex)].sort(([a], [b]) => a - b);
  const blocks = new Map(groups.map(([index, group]) => [index, sumRequestCounts(group)]));
  return { blocks, blockMs, getBlockIndex };
};

/**
 * Returns the median length of the incidents in stable's history, or 0 if there are too few to call them recurring.
 * Scrapes blur an incident by about one block, so one that touches three blocks of 30 s counts as 60 s. The result is
 * at least one block, because 0 would mean that there are none.
 */
export const measureRecurringIncidentMs = (intervals: readonly PodInterval[]): Ms => {
  const { blocks, blockMs } = sumByBlock(intervals);
  const incidents = findErrorRateOutlierPeriods(blocks);
  if (incidents.length < MIN_RECURRING_INCIDENTS) return 0;
  const lengthsInBlocks = incidents.map(({ firstIndex, lastIndex }) => lastIndex - firstIndex);
  return blockMs * Math.max(1, findUpperMedian(lengthsInBlocks));
};

/**
 * Removes the severe and the largest incidents from stable's history. An incident is a period in which the error rate
 * of all pods together was far from its median.
 */
export const withoutIncidents = (intervals: readonly PodInterval[]): readonly PodInterval[] => {
  const { blocks, getBlockIndex } = sumByBlock(intervals);
  const incidents = findErrorRateOutlierPeriods(blocks)
    .sort((a, b) => b.deviation - a.deviation)
    .filter(({ isSevere }, rank) => isSevere || rank < MAX_INCIDENTS);
  // An incident starts and ends in the middle of a time window, so the windows before and after it are removed too.
  const isNearIncident = (index: number): boolean =>
    incidents.some(({ firstIndex, lastIndex }) => index >= firstIndex - 1 && index <= lastIndex + 1);
  return intervals.filter((interval) => !isNearIncident(getBlockIndex(interval)));
};

/**
 * Finds the periods whose error rate is far from the median. If an incident fills most of the history, the healthy
 * period is found instead. That does no harm, because removing it also leaves a steady error rate.
 */
const findErrorRateOutlierPeriods = (blocks: ReadonlyMap<number, RequestCounts>): Episode[] => {
  const rates = [...blocks.values()].map(computeFailureRatio).sort((a, b) => a - b);
  // With the lower median, an outage in exactly half of the blocks is still the outlier.
  const medianRate = rates[Math.floor((rates.length - 1) / 2)];
  if (medianRate === undefined) return [];
  const episodes: Episode[] = [];
  for (const [index, counts] of blocks) {
    const { isOutlier, deviation, isSevere } = compareWithMedian(counts, medianRate);
    if (!isOutlier) continue;
    const previous = episodes.at(-1);
    if (previous?.lastIndex === index - 1) {
      previous.lastIndex = index;
      previous.deviation += deviation;
      previous.isSevere ||= isSevere;
    } else episodes.push({ firstIndex: index, lastIndex: index, deviation, isSevere });
  }
  return episodes;
};

/** A block is an outlier if its failures differ from the median rate's, either way, both by much and beyond chance. */
const compareWithMedian = ({ requests, failures }: RequestCounts, medianRate: number) => {
  const expected = medianRate * requests;
  const deviation = Math.abs(failures - expected);
  const isSevere = deviation >= MIN_SEVERE_DIFFERENCE * requests;
  const poissonStandardDeviation = Math.sqrt(expected);
  const isBeyondChance = deviation > MIN_EXTRA_FAILURES + MIN_STANDARD_DEVIATIONS * poissonStandardDeviation;
  const isLarge = isSevere || deviation > MIN_RELATIVE_DIFFERENCE * expected;
  return { isOutlier: isBeyondChance && isLarge, deviation, isSevere };
};
