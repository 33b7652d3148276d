// Aligns the request counts of canary and stable in time. Prometheus scrapes each target at a different moment, so
// without alignment an incident that hits both versions would show in one of them first.
//
// A reading holds one scrape target's counts between two scrapes. Each reading of the version under test (the subject)
// is paired with the other version's counts (the reference) over the same time range.

import { FAILED_KEY, parseCountKey, REQUESTS_KEY, toCountKey } from '../../../base/model/count-keys.ts';
import type { OpenReading } from '../../../base/model/metric.ts';
import { addRouteCounts, type RouteCounts, type ScrapeReading } from '../../../base/model/readings.ts';
import { isClientError } from '../../../base/promql/statuses.ts';
import type { Ms } from '../../../base/util/units.ts';

type ReadingCounts = Pick<ScrapeReading, 'requests' | 'failures' | 'counts'>;

/** The counts of both versions over the same time range. */
export interface ReadingPair extends Pick<OpenReading, 'stepIndex' | 'to'> {
  readonly subject: ReadingCounts;
  /** The counts of the version that serves as the reference. Null if it has no scrape for this time range. */
  readonly reference: ReadingCounts | null;
  /**
   * The same counts for the evidence score, with as many failures as may have fallen into this time range. A failure
   * can then appear in two ranges, so these counts must never be shown.
   */
  readonly worstCaseReference: ReadingCounts | null;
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

interface ProrationOptions {
  /** The part of the reference version's counts that goes to one scrape target of the version under test. */
  readonly referenceShare: number;
  readonly assumesWorstCase: boolean;
}

/** Scrapes that are at most this far apart count as simultaneous. */
const SIMULTANEOUS_SCRAPE_MS: Ms = 500;
/**
 * The latest scrapes of any two live targets are at most this many scrape intervals apart: one interval, plus a margin.
 */
export const MAX_SCRAPE_INTERVALS_APART = 1.25;
/**
 * A scrape target's failure rate counts as changed if it differs by this many standard errors between two scrape
 * intervals.
 */
const RATE_CHANGE_STANDARD_ERRORS = 2;

/** Rounds away floating-point error, so that prorated counts add up to whole numbers again. */
const roundToSixDecimals = (amount: number): number => Math.round(amount * 1e6) / 1e6;

const sumScrapeIntervalCounts = (readings: readonly ReadingCounts[]): ReadingCounts => ({
  requests: roundToSixDecimals(readings.reduce((sum, { requests }) => sum + requests, 0)),
  failures: (readings[0]?.failures ?? []).map((_, index) =>
    roundToSixDecimals(readings.reduce((sum, { failures }) => sum + (failures[index] ?? 0), 0)),
  ),
  counts: addRouteCounts(readings.map(({ counts }) => counts)),
});

const sumCountsIfAny = (readings: readonly ReadingCounts[]): ReadingCounts | null =>
  readings.length === 0 ? null : sumScrapeIntervalCounts(readings);

/**
 * True if a scrape target's failure rate differs significantly from its previous scrape interval, by a two-sample test
 * of proportions. The target's first interval is compared with a period without failures.
 */
const hasFailureRateChanged = (
  count: number,
  requests: number,
  countBefore: number,
  requestsBefore: number,
): boolean => {
  const pooledRatio = (count + countBefore) / (requests + requestsBefore);
  const standardError = Math.sqrt(pooledRatio * (1 - pooledRatio) * (1 / requests + 1 / requestsBefore));
  return (
    Math.abs(count / requests - countBefore / requestsBefore) >= RATE_CHANGE_STANDARD_ERRORS * standardError &&
    standardError > 0
  );
};

/**
 * Returns the share of one scrape interval's counts that falls into a time range. Requests and failures are assumed to
 * be spread evenly over the interval. If the failure rate has just changed, the timing of the failures is unknown, so a
 * cautious estimate places as many as possible in the range.
 */
const prorateScrapeIntervalCounts = (
  reading: ScrapeReading,
  previous: ScrapeReading | undefined,
  timeFraction: number,
  { referenceShare, assumesWorstCase }: ProrationOptions,
): ReadingCounts => {
  const prorateFailures = (count: number, previousCount: number | undefined, maxCount: number): number => {
    const isUneven =
      assumesWorstCase &&
      hasFailureRateChanged(count, reading.requests, previousCount ?? 0, previous?.requests ?? reading.requests);
    return (
      referenceShare *
      (isUneven ? Math.max(count * timeFraction, Math.min(count, maxCount * timeFraction)) : count * timeFraction)
    );
  };
  const counts: RouteCounts = Object.fromEntries(
    Object.entries(reading.counts).map(([key, count]) => {
      const [countName, route] = parseCountKey(key);
      if (countName !== FAILED_KEY && !isClientError(countName)) return [key, referenceShare * count * timeFraction];
      return [key, prorateFailures(count, previous?.counts[key], reading.counts[toCountKey(REQUESTS_KEY, route)] ?? 0)];
    }),
  );
  const failures = reading.failures.map((count, index) =>
    prorateFailures(count, previous?.failures[index], reading.requests),
  );
  return { requests: referenceShare * reading.requests * timeFraction, failures, counts };
};

/** Returns the index of the first scrape interval that ends after the time `at`. */
const findFirstScrapeIndexAfter = (readings: readonly ScrapeReading[], at: Ms): number => {
  let [low, high] = [0, readings.length];
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if ((readings[middle]?.to ?? 0) > at) high = middle;
    else low = middle + 1;
  }
  return low;
};

/** Returns one scrape target's counts between `from` and `to`. */
const prorateScrapesToTimeRange = (
  readings: readonly ScrapeReading[],
  from: Ms,
  to: Ms,
  options: ProrationOptions,
): readonly ReadingCounts[] => {
  const parts: ReadingCounts[] = [];
  for (let index = findFirstScrapeIndexAfter(readings, from); index < readings.length; index += 1) {
    const reading = readings[index];
    if (reading === undefined || reading.from >= to) break;
    const overlap = Math.min(to, reading.to) - Math.max(from, reading.from);
    const timeFraction = reading.to > reading.from ? overlap / (reading.to - reading.from) : 1;
    parts.push(prorateScrapeIntervalCounts(reading, readings[index - 1], timeFraction, options));
  }
  return parts;
};

const groupByScrapeTarget = (readings: readonly ScrapeReading[]): readonly (readonly ScrapeReading[])[] => [
  ...Map.groupBy(readings, ({ pod }) => pod).values(),
];

const getLastScrapeTime = (readings: readonly ScrapeReading[]): Ms => readings.at(-1)?.to ?? 0;

/**
 * Merges the pairs of canary and stable counts that end in the same second of the same step. Pods that are scraped
 * together are then compared together.
 */
const mergeSimultaneousScrapePairs = (pairs: readonly ReadingPair[]): readonly ReadingPair[] =>
  [...Map.groupBy(pairs, ({ stepIndex, to }) => `${stepIndex} ${Math.round(to / 1000)}`).values()].flatMap(
    ([first, ...rest]) => {
      if (first === undefined) return [];
      const group = [first, ...rest];
      return {
        ...first,
        subject: sumScrapeIntervalCounts(group.map(({ subject }) => subject)),
        reference: sumCountsIfAny(group.flatMap(({ reference }) => reference ?? [])),
        worstCaseReference: sumCountsIfAny(group.flatMap(({ worstCaseReference }) => worstCaseReference ?? [])),
        totalReferenceRequests: group.reduce((sum, pair) => sum + pair.totalReferenceRequests, 0),
      };
    },
  );

export const alignCanaryAndStableScrapes = (
  open: readonly OpenReading[],
  { testedReadings, referenceReadings, referenceTargetCount, scrapeMs }: AlignmentOptions,
): AlignedReadings => {
  const subjectTargets = groupByScrapeTarget(testedReadings);
  const referenceTargets = groupByScrapeTarget(referenceReadings);
  const pairings = open.map((reading) => {
    const { from, to, stepIndex } = reading;
    // The other version's counts are divided among the scrape targets of the version under test, so that no request
    // counts twice.
    const isActiveTarget = (targetReadings: readonly ScrapeReading[]): boolean =>
      (targetReadings[0]?.from ?? to) < to &&
      getLastScrapeTime(targetReadings) > to - MAX_SCRAPE_INTERVALS_APART * scrapeMs;
    const referenceShare = 1 / Math.max(1, subjectTargets.filter(isActiveTarget).length);
    const coveringTargets = referenceTargets.filter(
      (readings) => getLastScrapeTime(readings) >= to - Math.min(SIMULTANEOUS_SCRAPE_MS, scrapeMs / 2),
    );
    const sumReferenceSince = (start: Ms, assumesWorstCase = false): ReadingCounts | null => {
      const parts = coveringTargets.flatMap((readings) => {
        const lagMs = Math.max(0, to - getLastScrapeTime(readings));
        return prorateScrapesToTimeRange(readings, start - lagMs, to - lagMs, { referenceShare, assumesWorstCase });
      });
      return sumCountsIfAny(parts);
    };
    const sameRangeCounts = sumReferenceSince(from);
    // The first scrape of the version under test is compared with one extra, earlier scrape interval of the other
    // version. This is only done if the other version has no failures, which shows that it is not in an incident.
    const hasLeadIn =
      from <= (testedReadings[0]?.from ?? 0) && sameRangeCounts?.failures.every((count) => count === 0) === true;
    const referenceCounts = hasLeadIn ? sumReferenceSince(from - scrapeMs) : sameRangeCounts;
    const worstCaseReference = sumReferenceSince(hasLeadIn ? from - scrapeMs : from, true);
    const isSettled =
      coveringTargets.length >= Math.max(1, referenceTargetCount) ||
      getLastScrapeTime(referenceReadings) >= to + MAX_SCRAPE_INTERVALS_APART * scrapeMs;
    const totalReferenceRequests =
      (sameRangeCounts?.requests ?? 0) * Math.max(1, referenceTargetCount / Math.max(1, coveringTargets.length));
    const pair = {
      stepIndex,
      to,
      subject: reading,
      reference: referenceCounts,
      worstCaseReference,
      totalReferenceRequests,
    };
    return { reading, pair, isSettled };
  });
  const unsettled = pairings.filter(({ isSettled }) => !isSettled);
  return {
    settledPairs: mergeSimultaneousScrapePairs(pairings.filter(({ isSettled }) => isSettled).map(({ pair }) => pair)),
    provisionalPairs: mergeSimultaneousScrapePairs(
      unsettled.map(({ pair }) => pair).filter((pair) => pair.reference !== null),
    ),
    openReadings: unsettled.map(({ reading }) => reading),
    uncoveredReadings: unsettled.filter(({ pair }) => pair.reference === null).map(({ reading }) => reading),
  };
};
