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
  /** The pairs that are final, because no further scrape is expected for their time range. */
  readonly settledPairs: readonly ReadingPair[];
  /** The pairs that still lack some scrape targets. They can show a bad version without waiting for those. */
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
/** The latest scrapes of any two live targets are at most this many intervals apart: one, plus a margin. */
export const MAX_SCRAPE_INTERVALS_APART = 1.25;
/** A series without a point for this many scrape intervals has missed a scrape. */
export const MAX_SCRAPE_GAP_INTERVALS = 1.5;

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

/** Returns the end of the last reading, or 0 without any. The readings must be oldest first. */
export const getLastScrapeTime = (readings: readonly ScrapeReading[]): Ms => readings.at(-1)?.to ?? 0;

/** Counts the scrape targets that had begun before this time, and whose scrapes had not stopped. */
const countLiveTargets = (targets: readonly (readonly ScrapeReading[])[], at: Ms, scrapeMs: Ms): number => {
  const liveSince = at - MAX_SCRAPE_INTERVALS_APART * scrapeMs;
  return targets.filter((scrapes) => (scrapes[0]?.from ?? at) < at && getLastScrapeTime(scrapes) > liveSince).length;
};

/**
 * Returns `share` of the counts that one target had during a reading of the other version. If the target was last
 * scraped just before the reading ended, the time range moves back by that lag, so that it keeps its length.
 */
const prorateScrapesDuring = (
  reading: OpenReading,
  scrapes: readonly ScrapeReading[],
  share: number,
): ReadingCounts[] => {
  const lagMs = Math.max(0, reading.to - getLastScrapeTime(scrapes));
  const range = { from: reading.from - lagMs, to: reading.to - lagMs };
  const overlappingScrapes = scrapes.filter(({ from, to }) => to > range.from && from < range.to);
  return overlappingScrapes.map((scrape) => {
    const durationMs = scrape.to - scrape.from;
    // A scrape without a duration lies wholly inside the range.
    const shareInRange = durationMs > 0 ? computeOverlapMs(scrape, range) / durationMs : 1;
    return prorateScrape(scrape, share * shareInRange);
  });
};

/**
 * Pairs a reading with the counts that the reference's scraped targets had in the same time range. Those counts are
 * divided among the subject's targets, so that no request counts twice. With 2 subject targets, each gets half.
 */
const pairWithReference = (
  reading: OpenReading,
  scrapedTargets: readonly (readonly ScrapeReading[])[],
  targetCounts: Readonly<Record<'subject' | 'reference', number>>,
): ReadingPair => {
  // The reading's own target counts, even if none looks live.
  const share = 1 / Math.max(1, targetCounts.subject);
  const reference = sumCountsIfAny(scrapedTargets.flatMap((scrapes) => prorateScrapesDuring(reading, scrapes, share)));
  const pair = { stepIndex: reading.stepIndex, to: reading.to, subject: reading, reference };
  if (reference === null) return { ...pair, totalReferenceRequests: 0 };
  // If 2 of 4 targets have been scraped, the total is twice their requests. Targets that are gone never scale it down.
  const scaleToAllTargets = Math.max(1, targetCounts.reference / scrapedTargets.length);
  return { ...pair, totalReferenceRequests: reference.requests * scaleToAllTargets };
};

/** Merges the pairs that end in the same second and step, so that pods scraped together are compared together. */
const mergeSimultaneousScrapePairs = (pairs: readonly ReadingPair[]): readonly ReadingPair[] => {
  const groups = Map.groupBy(pairs, ({ stepIndex, to }) => `${stepIndex} ${Math.round(to / 1000)}`);
  return [...groups.values()].flatMap((group) => {
    const [first] = group;
    if (first === undefined) return [];
    return {
      stepIndex: first.stepIndex,
      to: first.to,
      subject: sumScrapeIntervalCounts(group.map(({ subject }) => subject)),
      reference: sumCountsIfAny(group.flatMap(({ reference }) => reference ?? [])),
      totalReferenceRequests: sumBy(group, ({ totalReferenceRequests }) => totalReferenceRequests),
    };
  });
};

/**
 * Pairs each open reading of the version under test with the other version's counts over the same time. A reading
 * stays open until every target of the other version has been scraped after it, or the missing ones are overdue.
 */
export const alignCanaryAndStableScrapes = (
  open: readonly OpenReading[],
  { testedReadings, referenceReadings, referenceTargetCount, scrapeMs }: AlignmentOptions,
): AlignedReadings => {
  const subjectTargets = groupByPod(testedReadings);
  const referenceTargets = groupByPod(referenceReadings);
  // With very short intervals, a target's previous scrape must not pass for a simultaneous one.
  const toleranceMs = Math.min(SIMULTANEOUS_SCRAPE_MS, scrapeMs / 2);
  const settledPairs: ReadingPair[] = [];
  const provisionalPairs: ReadingPair[] = [];
  const openReadings: OpenReading[] = [];
  const uncoveredReadings: OpenReading[] = [];
  for (const reading of open) {
    const { to } = reading;
    const scrapedTargets = referenceTargets.filter((scrapes) => getLastScrapeTime(scrapes) >= to - toleranceMs);
    const targetCounts = { subject: countLiveTargets(subjectTargets, to, scrapeMs), reference: referenceTargetCount };
    const pair = pairWithReference(reading, scrapedTargets, targetCounts);

    const areAllScraped = scrapedTargets.length > 0 && scrapedTargets.length >= referenceTargetCount;
    const areOthersOverdue = getLastScrapeTime(referenceReadings) >= to + MAX_SCRAPE_INTERVALS_APART * scrapeMs;
    if (areAllScraped || areOthersOverdue) {
      settledPairs.push(pair);
      continue;
    }
    openReadings.push(reading);
    if (pair.reference === null) uncoveredReadings.push(reading);
    else provisionalPairs.push(pair);
  }
  return {
    settledPairs: mergeSimultaneousScrapePairs(settledPairs),
    provisionalPairs: mergeSimultaneousScrapePairs(provisionalPairs),
    openReadings,
    uncoveredReadings,
  };
};
