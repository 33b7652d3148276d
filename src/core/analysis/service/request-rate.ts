// Measures stable's request rate just before the rollout, and how much that rate varies.

import type { Calibration } from '../../../base/model/plan.ts';
import { sumBy } from '../../../base/util/sums.ts';
import type { Ms } from '../../../base/util/units.ts';
import { countRequestsInRange, findHistoryEnd, measureTimeSpan, type PodInterval } from '../counting/intervals.ts';
import { computeMedianScrapeInterval } from './incidents.ts';

const BLOCK_MS: Ms = 60_000;
/** The rate before the rollout is the mean of this many minutes. A longer period would lag behind the daily curve. */
const RECENT_BLOCKS = 3;
const MIN_BLOCKS = 5;
/** With about 14 minutes of history, steady traffic rarely gives a higher estimate of the dispersion by chance. */
const MAX_CHANCE_DISPERSION = 1.8;

/** Sums the requests of all pods for each minute, oldest first. A scrape that spans two minutes is divided. */
const sumRequestsByMinute = (intervals: readonly PodInterval[]): readonly number[] => {
  const scrapeMs = computeMedianScrapeInterval(intervals);
  // The first and the last scrape interval are left out, because only some pods have been scraped in them.
  const end = findHistoryEnd(intervals) - scrapeMs;
  const blockCount = Math.max(0, Math.floor((measureTimeSpan(intervals) - 2 * scrapeMs) / BLOCK_MS));
  return Array.from({ length: blockCount }, (_, index) => {
    const to = end - (blockCount - 1 - index) * BLOCK_MS;
    return sumBy(intervals, (interval) => countRequestsInRange(interval, { from: to - BLOCK_MS, to }));
  });
};

/**
 * Returns the request rate of all pods, one scrape interval before the history ends. Pods are scraped at different
 * times, so only some of them have reported on a later moment.
 */
export const measureLatestRequestsPerSecond = (intervals: readonly PodInterval[]): number => {
  const since = findHistoryEnd(intervals) - computeMedianScrapeInterval(intervals);
  const latest = intervals.filter(({ from, to }) => from <= since && to > since);
  return sumBy(latest, ({ requests, from, to }) => (1_000 * requests) / (to - from));
};

/**
 * Returns stable's requests in its last minutes, or null if the history is too short or has no requests. `dispersion`
 * is the variance of the requests per minute, as a multiple of what random (Poisson) arrivals would have.
 */
export const measureRecentRequestRate = (
  intervals: readonly PodInterval[],
): NonNullable<Calibration['traffic']> | null => {
  const minutes = sumRequestsByMinute(intervals);
  const total = sumBy(minutes, (requests) => requests);
  if (minutes.length < MIN_BLOCKS || total === 0) return null;
  // Von Neumann's mean square successive difference measures the variance without the daily curve. For Poisson
  // arrivals, it is twice the mean count.
  const differences = minutes.slice(1).map((requests, index) => requests - (minutes[index] ?? 0));
  const meanSquare = sumBy(differences, (difference) => difference ** 2) / differences.length;
  const meanCount = total / minutes.length;
  const dispersion = meanSquare / (2 * meanCount);
  return {
    requests: sumBy(minutes.slice(-RECENT_BLOCKS), (requests) => requests),
    durationMs: RECENT_BLOCKS * BLOCK_MS,
    dispersion: dispersion > MAX_CHANCE_DISPERSION ? dispersion : 1,
  };
};
