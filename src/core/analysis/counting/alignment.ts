// Aligns the request counts of canary and stable in time. Prometheus scrapes each target at a different moment, so
// without alignment an incident that hits both versions would show in one of them first.
//
// A reading holds one scrape target's counts between two scrapes. Each reading of the version under test (the subject)
// is paired with the other version's counts (the reference) over the same time range.

import type { OpenReading } from '../../../base/model/metric.ts';
import { addRouteCounts, type ScrapeReading } from '../../../base/model/readings.ts';
import { sumBy } from '../../../base/util/sums.ts';
import type { Ms } from '../../../base/util/units.ts';
import { computeOverlapMs, groupByPod } from './intervals.ts';

type ReadingCounts = Pick<ScrapeReading, 'requests' | 'failures' | 'counts'>;

/** The counts of both versions over the same time range. */
export interface ReadingPair extends Pick<OpenReading, 'stepIndex' | 'to'> {
  readonly subject: ReadingCounts;
  /** The counts of the version that serves as the reference. Null if it has no scrape for this time range. */
  readonly reference: ReadingCounts | null;
  /** The request count of the version that serves as the reference, extrapolated to all of its scrape targets. */
  readonly totalReferenceRequests: number;
}

export interface AlignedReadings {
  /**
   * The pairs of canary and stable counts that are final, because no further scrape is expected for their time range.
   */
  readonly settledPairs: readonly ReadingPair[];
  /**
   * The pairs of canary and stable counts that still lack some scrape targets. They let the analysis detect a bad
   * version without waiting for those targets.
   */
  readonly provisionalPairs: readonly ReadingPair[];
  readonly openReadings: readonly OpenReading[];
  /** The scrape intervals of the version under test for which the other version has no counts yet. */
  readonly uncoveredReadings: readonly OpenReading[];
}

interface AlignmentOptions {
  /** Each version's counts in its recent scrape intervals, oldest first. */
  readonly testedReadings: readonly ScrapeReading[];
  readonly referenceReadings: readonly ScrapeReading[];
  /** The number of scrape targets of the reference version, which is usually stable. */
  readonly referenceTargetCount: number;
  readonly scrapeMs: Ms;
}

/** Scrapes that are at most this far apart count as simultaneous. */
const SIMULTANEOUS_SCRAPE_MS: Ms = 500;
/**
 * The latest scrapes of any two live targets are at most this many scrape intervals apart: one interval, plus a margin.
 */
export const MAX_SCRAPE_INTERVALS_APART = 1.25;

/** Rounds away floating-point error, so that prorated counts add up to whole numbers again. */
const roundToSixDecimals = (amount: number): number => Math.round(amount * 1e6) / 1e6;

const sumScrapeIntervalCounts = (readings: readonly ReadingCounts[]): ReadingCounts => ({
  requests: roundToSixDecimals(sumBy(readings, ({ requests }) => requests)),
  failures: (readings[0]?.failures ?? []).map((_, index) =>
    roundToSixDecimals(sumBy(readings, ({ failures }) => failures[index] ?? 0)),
  ),
  counts: addRouteCounts(readings.map(({ counts }) => counts)),
});

const sumCountsIfAny = (readings: readonly ReadingCounts[]): ReadingCounts | null =>
  readings.length === 0 ? null : sumScrapeIntervalCounts(readings);

/** Returns a share of one scrape interval's counts. Requests and failures are assumed to be spread evenly over it. */
const prorateScrape = ({ requests, failures, counts }: ScrapeReading, share: number): ReadingCounts => ({
  requests: share * requests,
  failures: failures.map((count) => share * count),
  counts: Object.fromEntries(Object.entries(counts).map(([key, count]) => [key, share * count])),
});

const getLastScrapeTime = (readings: readonly ScrapeReading[]): Ms => readings.at(-1)?.to ?? 0;

/**
 * Merges the pairs of canary and stable counts that end in the same second of the same step. Pods that are scraped
 * together are then compared together.
 */
const mergeSimultaneousScrapePairs = (pairings: readonly { readonly pair: ReadingPair }[]): readonly ReadingPair[] => {
  const groups = Map.groupBy(pairings, ({ pair }) => `${pair.stepIndex} ${Math.round(pair.to / 1000)}`);
  return [...groups.values()].map((group) => ({
    stepIndex: group[0]?.pair.stepIndex ?? 0,
    to: group[0]?.pair.to ?? 0,
    subject: sumScrapeIntervalCounts(group.map(({ pair }) => pair.subject)),
    reference: sumCountsIfAny(group.flatMap(({ pair }) => pair.reference ?? [])),
    totalReferenceRequests: sumBy(group, ({ pair }) => pair.totalReferenceRequests),
  }));
};

export const alignCanaryAndStableScrapes = (
  open: readonly OpenReading[],
  { testedReadings, referenceReadings, referenceTargetCount, scrapeMs }: AlignmentOptions,
): AlignedReadings => {
  const subjectTargets = groupByPod(testedReadings);
  const referenceTargets = groupByPod(referenceReadings);
  const pairings = open.map((reading) => {
    const { from, to, stepIndex } = reading;
    // The other version's counts are divided among the scrape targets of the version under test, so that no request
    // counts twice.
    const isActiveTarget = (targetReadings: readonly ScrapeReading[]): boolean =>
      (targetReadings[0]?.from ?? to) < to &&
      getLastScrapeTime(targetReadings) > to - MAX_SCRAPE_INTERVALS_APART * scrapeMs;
    const share = 1 / Math.max(1, subjectTargets.filter(isActiveTarget).length);
    const coveringTargets = referenceTargets.filter(
      (readings) => getLastScrapeTime(readings) >= to - Math.min(SIMULTANEOUS_SCRAPE_MS, scrapeMs / 2),
    );
    const referenceParts = coveringTargets.flatMap((readings) => {
      const lagMs = Math.max(0, to - getLastScrapeTime(readings));
      return readings.flatMap((scrape) => {
        if (scrape.to <= from - lagMs || scrape.from >= to - lagMs) return [];
        const overlapMs = computeOverlapMs(scrape, { from: from - lagMs, to: to - lagMs });
        return prorateScrape(scrape, share * (scrape.to > scrape.from ? overlapMs / (scrape.to - scrape.from) : 1));
      });
    });
    const reference = sumCountsIfAny(referenceParts);
    const isSettled =
      coveringTargets.length >= Math.max(1, referenceTargetCount) ||
      getLastScrapeTime(referenceReadings) >= to + MAX_SCRAPE_INTERVALS_APART * scrapeMs;
    const totalReferenceRequests =
      (reference?.requests ?? 0) * Math.max(1, referenceTargetCount / Math.max(1, coveringTargets.length));
    const pair = { stepIndex, to, subject: reading, reference, totalReferenceRequests };
    return { reading, pair, isSettled };
  });
  const unsettled = pairings.filter(({ isSettled }) => !isSettled);
  return {
    settledPairs: mergeSimultaneousScrapePairs(pairings.filter(({ isSettled }) => isSettled)),
    provisionalPairs: mergeSimultaneousScrapePairs(unsettled.filter(({ pair }) => pair.reference !== null)),
    openReadings: unsettled.map(({ reading }) => reading),
    uncoveredReadings: unsettled.filter(({ pair }) => pair.reference === null).map(({ reading }) => reading),
  };
};
