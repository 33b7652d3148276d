// Estimates how bursty failures are while the rollout's steps run.

import type { DispersionSums, DispersionView, Overdispersion, RequestCounts } from '../../../base/model/evidence.ts';
import type { Calibration } from '../../../base/model/plan.ts';
import { sumBy } from '../../../base/util/sums.ts';
import type { Ms } from '../../../base/util/units.ts';
import { addRequestCounts } from '../statistics/evidence.ts';
import {
  addFailureSplit,
  type DispersionEstimate,
  EMPTY_DISPERSION_SUMS,
  toDispersionEstimate,
} from './overdispersion-estimate.ts';

/** One pod's counts between two scrapes. `at` is the time of the second scrape. */
export interface PodScrapeCounts extends RequestCounts {
  readonly pod: string;
  readonly at: Ms;
}

/**
 * The three comparisons that estimate the burst size, in the order of the saved `groupings`. Time is cut into blocks,
 * and a window has `blocks` of them. The first two compare the pods within a short and within a long window. The third
 * compares the blocks of a window with each other, which works for a single pod too.
 */
const DISPERSION_VIEWS = [
  { blocks: 1, by: 'pod' },
  { blocks: 6, by: 'pod' },
  { blocks: 12, by: 'time' },
] as const;
const BLOCK_MS: Ms = 5_000;

/**
 * Until stable has had enough failures to estimate the burst size, a size of at most this many failures is assumed. The
 * cap ensures that a canary that fails every request is still detected at the first poll.
 */
export const MAX_ASSUMED_BURST_SIZE = 5;
/** If stable has no failures, more failures per canary scrape than this are an outage, and not coinciding bursts. */
const OUTAGE_BURST_SIZE = 4 * MAX_ASSUMED_BURST_SIZE;
/** Stable must have had this many bursts of failures before their estimated size is fully trusted. */
const MIN_BURSTS_FOR_ESTIMATE = 4;
/**
 * A dispersion estimate is only fully trusted up to this standard error. For example, many failures on three pods
 * within a single time window reveal little.
 */
const MAX_TRUSTED_STANDARD_ERROR = 0.25;
/** These margins are in standard errors. Their false positives are measured, not proved (test/bench/analysis.md). */
const STANDARD_ERRORS = { toSeeBursts: 1, addedForSafety: 0.5, toPreferLong: 2 } as const;

const EMPTY_VIEW: DispersionView = { sums: EMPTY_DISPERSION_SUMS, windowIndex: 0, currentWindow: [] };

export const createDispersionState = ({ dispersion }: Calibration): Overdispersion => ({
  dispersion,
  groupings: [],
  testedFailures: 0,
  testedBursts: 0,
});

/** Adds to the sums behind the subject's mean burst size. Each pod's scrape with any failures counts as one burst. */
export const recordFailureBurstsOfTestedVersion = (
  before: Overdispersion,
  counts: readonly PodScrapeCounts[],
): Overdispersion => {
  const failingScrapes = counts.filter(({ failures }) => failures > 0);
  const testedFailures = before.testedFailures + sumBy(failingScrapes, ({ failures }) => failures);
  return { ...before, testedFailures, testedBursts: before.testedBursts + failingScrapes.length };
};

/**
 * Adds the counts of the reference version (usually stable) to the dispersion estimate, oldest first. They are grouped
 * into time windows of at least `scrapeMs`, so that a window can contain several pods.
 */
export const addReferenceCountsToDispersionEstimate = (
  overdispersion: Overdispersion,
  counts: readonly PodScrapeCounts[],
  scrapeMs: Ms,
): Overdispersion => {
  const blockMs = Math.max(BLOCK_MS, scrapeMs);
  const groupings = DISPERSION_VIEWS.map((definition, index) =>
    addCountsToDispersionWindows(overdispersion.groupings[index] ?? EMPTY_VIEW, definition, counts, blockMs),
  );
  return { ...overdispersion, groupings };
};

/**
 * Returns the view with the counts added to the cells of its current window. A cell is a pod or a block. The first
 * scrape of a later window closes the current one, whose split of failures is then added to the view's sums. A closed
 * window cannot be reopened, so a late scrape joins the current one. A scrape without requests has nothing to compare.
 */
const addCountsToDispersionWindows = (
  view: DispersionView,
  { blocks: blocksPerWindow, by }: (typeof DISPERSION_VIEWS)[number],
  counts: readonly PodScrapeCounts[],
  blockMs: Ms,
): DispersionView => {
  let { sums, windowIndex } = view;
  const cells = new Map(view.currentWindow);
  for (const scrape of counts) {
    if (scrape.requests === 0) continue;
    const blockIndex = Math.floor(scrape.at / blockMs);
    const windowOfScrape = Math.floor(blockIndex / blocksPerWindow);
    if (windowOfScrape > windowIndex) {
      sums = addWindowToSums(sums, [...cells]);
      windowIndex = windowOfScrape;
      cells.clear();
    }
    const key = by === 'pod' ? scrape.pod : String(blockIndex);
    const cell = cells.get(key);
    cells.set(key, cell === undefined ? scrape : addRequestCounts(cell, scrape));
  }
  return { sums, windowIndex, currentWindow: [...cells] };
};

/** A time window with only one pod or scrape is skipped, because there is no split of failures to measure. */
const addWindowToSums = (sums: DispersionSums, cells: DispersionView['currentWindow']): DispersionSums => {
  const counts = cells.map(([, cell]) => cell);
  return counts.length < 2 ? sums : addFailureSplit(sums, counts);
};

/**
 * Reduces the dispersion estimate's unfinished time windows to sums before the state is saved. An unfinished window
 * holds counts for every pod, so the saved state would otherwise grow with the number of pods.
 */
export const finaliseOpenDispersionWindows = (overdispersion: Overdispersion): Overdispersion => ({
  ...overdispersion,
  groupings: overdispersion.groupings.map(({ sums, windowIndex, currentWindow }) => ({
    sums: addWindowToSums(sums, currentWindow),
    windowIndex,
    currentWindow: [],
  })),
});

/**
 * Returns the dispersion factor that the estimates show, or 1. The estimate from short windows counts only if it is
 * clearly above 1, and is then raised in case it is too low. The estimate from long windows replaces it if it is
 * clearly higher. A standard error is relative to the phi that it is applied to, so 3 with 0.2 is raised to 3.3.
 */
const selectDispersion = (short: DispersionEstimate, long: DispersionEstimate): number => {
  const areBurstsSeen = short.value > 1 + STANDARD_ERRORS.toSeeBursts * short.standardError;
  const shortPhi = areBurstsSeen ? short.value * (1 + STANDARD_ERRORS.addedForSafety * short.standardError) : 1;
  const isLongHigher = long.value > shortPhi * (1 + STANDARD_ERRORS.toPreferLong * long.standardError);
  return isLongHigher ? long.value : shortPhi;
};

const hasNoFailureInCurrentWindow = ({ currentWindow }: DispersionView): boolean =>
  currentWindow.every(([, { failures }]) => failures === 0);

const countHistoryFailures = ({ history }: Calibration): number =>
  history === null ? 0 : (history.durationMs / 1_000) * history.requestsPerSecond * history.failureRatio;

/**
 * Returns the sums of the short and of the long windows, including unfinished ones. The short windows compare pods, so
 * they miss the failures of a window with only one. If those are most failures, the comparison over time stands in.
 */
const sumShortAndLongWindows = (groupings: Overdispersion['groupings']) => {
  // The order is that of `DISPERSION_VIEWS`. The list is empty until the reference's first counts.
  const [shortByPod = EMPTY_DISPERSION_SUMS, longByPod = EMPTY_DISPERSION_SUMS, byTime = EMPTY_DISPERSION_SUMS] =
    groupings.map(({ sums, currentWindow }) => addWindowToSums(sums, currentWindow));
  return { short: shortByPod.failures >= byTime.failures / 2 ? shortByPod : byTime, long: longByPod };
};

/**
 * Returns how far the rollout's own estimate is trusted, where 1 is fully. This heuristic is the bursts seen as a share
 * of those needed, capped by the estimate's precision. Twice the trusted standard error gives at most 1/4.
 */
const computeRolloutConfidence = (sums: DispersionSums, dispersion: number): number => {
  const bursts = sums.failures / dispersion;
  // The inverse variance grows in proportion to the data. A standard error of 0 gives Infinity, which sets no cap.
  const precisionCap = (MAX_TRUSTED_STANDARD_ERROR / toDispersionEstimate(sums).standardError) ** 2;
  return Math.min(bursts / MIN_BURSTS_FOR_ESTIMATE, precisionCap);
};

/**
 * Returns the reference version's dispersion factor (phi): that of its history, which this rollout can only raise.
 * `confidence` runs from 0 to 1, and adds up both sources. One burst in each gives at most 1/4 + 1/4.
 */
const estimateReferenceDispersion = ({ groupings }: Overdispersion, calibration: Calibration) => {
  const { short, long } = sumShortAndLongWindows(groupings);
  const rolloutDispersion = selectDispersion(toDispersionEstimate(short), toDispersionEstimate(long));
  const dispersion = Math.max(calibration.dispersion, rolloutDispersion);
  const historyBursts = countHistoryFailures(calibration) / dispersion;
  const historyConfidence = historyBursts / MIN_BURSTS_FOR_ESTIMATE;
  return { dispersion, confidence: Math.min(1, historyConfidence + computeRolloutConfidence(short, dispersion)) };
};

/**
 * Estimates the dispersion factor (phi), by which the log-likelihood ratio is divided.
 *
 * Phi is learned from stable's failures. Until stable has enough of them, the canary's mean burst size is blended in.
 * Otherwise an early burst could roll back a good release: at 5% of the traffic, the first burst hits the canary in one
 * of 20 releases. The canary's bursts can only raise phi, and an outage of the canary alone does not even do that.
 */
export const estimateDispersion = (overdispersion: Overdispersion, calibration: Calibration): number => {
  const { dispersion, confidence } = estimateReferenceDispersion(overdispersion, calibration);
  const { testedFailures, testedBursts } = overdispersion;
  if (testedBursts === 0) return dispersion;
  const meanCanaryBurst = testedFailures / testedBursts;
  // Any failure raises the confidence above 0, unless its window had nothing to compare it with.
  const hasStableNeverFailed = confidence === 0 && overdispersion.groupings.every(hasNoFailureInCurrentWindow);
  const isCanaryOutage = hasStableNeverFailed && meanCanaryBurst > OUTAGE_BURST_SIZE;
  if (isCanaryOutage) return dispersion;
  const assumedPhi = Math.min(MAX_ASSUMED_BURST_SIZE, meanCanaryBurst);
  return dispersion + (1 - confidence) * Math.max(0, assumedPhi - dispersion);
};
