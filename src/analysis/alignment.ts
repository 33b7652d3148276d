// Prometheus scrapes each target at its own moment, so the arms' readings cover different time ranges. Compared as they come,
// an incident that hits both versions would show in one of them first. Each reading of the subject is therefore paired with
// what the reference counted over the same time.

import { isClientError } from '../promql/statuses.ts';
import type { OpenReading } from '../rollout/model/metric.ts';
import {
  addCounts,
  type Counts,
  FAILED,
  keyOf,
  partsOfKey,
  REQUESTS,
  type Reading,
} from '../rollout/model/readings.ts';
import type { Ms } from '../util/units.ts';

type Amounts = Pick<Reading, 'requests' | 'failures' | 'counts'>;

/** Both arms over the same time. */
export interface Pair extends Pick<OpenReading, 'step' | 'warmth' | 'to'> {
  readonly subject: Amounts;
  /** null: the reference has no reading of that time. */
  readonly reference: Amounts | null;
  /** The reference's requests, scaled up to all of its scrape targets. */
  readonly referenceRequests: number;
  /** For how long each of the subject's scrape targets was counted. */
  readonly msByPod: Counts;
}

export interface Aligned {
  /** Compared with every scrape target of the reference. */
  readonly settled: readonly Pair[];
  /** Compared with those targets that were scraped since: a bad version is seen without waiting for the others. */
  readonly provisional: readonly Pair[];
  readonly open: readonly OpenReading[];
  /** Those of `open` that are in no pair. */
  readonly uncovered: readonly OpenReading[];
}

interface Options {
  /** The recent readings of each arm, oldest first. */
  readonly subject: readonly Reading[];
  readonly reference: readonly Reading[];
  /** How many scrape targets the reference has. */
  readonly targets: number;
  readonly scrapeMs: Ms;
}

/** Scrapes so close together are of the same moment. */
const SAME_MOMENT_MS: Ms = 500;
/** Every target that exists is scraped within one interval of any other, and a little. */
const SCRAPES_APART = 1.25;
/** Standard errors by which two readings of a target differ when a rate has changed. */
const CHANGED = 2;

/** Sums of thirds are whole again. */
const rounded = (amount: number): number => Math.round(amount * 1e6) / 1e6;

const sumOf = (all: readonly Amounts[]): Amounts => ({
  requests: rounded(all.reduce((sum, { requests }) => sum + requests, 0)),
  failures: (all[0]?.failures ?? []).map((_, index) =>
    rounded(all.reduce((sum, { failures }) => sum + (failures[index] ?? 0), 0)),
  ),
  counts: addCounts(all.map(({ counts }) => counts)),
});

/** A two-sample test of proportions. A first reading is held against a time without any. */
const hasChanged = (count: number, requests: number, before: number, requestsBefore: number): boolean => {
  const ratio = (count + before) / (requests + requestsBefore);
  const error = Math.sqrt(ratio * (1 - ratio) * (1 / requests + 1 / requestsBefore));
  return Math.abs(count / requests - before / requestsBefore) >= CHANGED * error && error > 0;
};

/**
 * The part of a reading that falls into a time range. Requests are spread evenly. So are failures, unless their rate has just
 * changed: then nobody knows when in the reading they came, and all of them may be of that range.
 */
const partOf = (reading: Reading, before: Reading | undefined, part: number, share: number): Amounts => {
  const spread = (count: number, earlier: number | undefined, most: number): number => {
    const isUneven = hasChanged(count, reading.requests, earlier ?? 0, before?.requests ?? reading.requests);
    return share * (isUneven ? Math.max(count * part, Math.min(count, most * part)) : count * part);
  };
  const counts: Counts = Object.fromEntries(
    Object.entries(reading.counts).map(([key, count]) => {
      const [what, route] = partsOfKey(key);
      if (what !== FAILED && !isClientError(what)) return [key, share * count * part];
      return [key, spread(count, before?.counts[key], reading.counts[keyOf(REQUESTS, route)] ?? 0)];
    }),
  );
  const failures = reading.failures.map((count, index) => spread(count, before?.failures[index], reading.requests));
  return { requests: share * reading.requests * part, failures, counts };
};

/** The index of the first reading that ends after `at`. */
const firstAfter = (readings: readonly Reading[], at: Ms): number => {
  let [low, high] = [0, readings.length];
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if ((readings[middle]?.to ?? 0) > at) high = middle;
    else low = middle + 1;
  }
  return low;
};

/** What one target counted from `from` to `to`. */
const during = (readings: readonly Reading[], from: Ms, to: Ms, share: number): readonly Amounts[] => {
  const parts: Amounts[] = [];
  for (let index = firstAfter(readings, from); index < readings.length; index += 1) {
    const reading = readings[index];
    if (reading === undefined || reading.from >= to) break;
    const overlap = Math.min(to, reading.to) - Math.max(from, reading.from);
    const part = reading.to > reading.from ? overlap / (reading.to - reading.from) : 1;
    parts.push(partOf(reading, readings[index - 1], part, share));
  }
  return parts;
};

const byTarget = (readings: readonly Reading[]): readonly (readonly Reading[])[] => [
  ...Map.groupBy(readings, ({ pod }) => pod).values(),
];

const newestOf = (readings: readonly Reading[]): Ms => readings.at(-1)?.to ?? 0;

/** Pairs of the same moment and step are one: pods that are read together are compared together. */
const merged = (pairs: readonly Pair[]): readonly Pair[] =>
  [...Map.groupBy(pairs, ({ step, warmth, to }) => `${step} ${warmth} ${Math.round(to / 1000)}`).values()].flatMap(
    ([first, ...rest]) => {
      if (first === undefined) return [];
      const all = [first, ...rest];
      const references = all.flatMap(({ reference }) => reference ?? []);
      return {
        ...first,
        subject: sumOf(all.map(({ subject }) => subject)),
        reference: references.length === 0 ? null : sumOf(references),
        referenceRequests: all.reduce((sum, pair) => sum + pair.referenceRequests, 0),
        msByPod: addCounts(all.map(({ msByPod }) => msByPod)),
      };
    },
  );

export const align = (open: readonly OpenReading[], { subject, reference, targets, scrapeMs }: Options): Aligned => {
  const [own, theirs] = [byTarget(subject), byTarget(reference)];
  const paired = open.map((reading) => {
    const { from, to, step, warmth } = reading;
    // The subject's targets share the reference between them, so that none of its requests counts twice.
    const isBeside = (other: readonly Reading[]): boolean =>
      (other[0]?.from ?? to) < to && newestOf(other) > to - SCRAPES_APART * scrapeMs;
    const share = 1 / Math.max(1, own.filter(isBeside).length);
    const covering = theirs.filter((readings) => newestOf(readings) >= to - Math.min(SAME_MOMENT_MS, scrapeMs / 2));
    const since = (start: Ms): Amounts | null => {
      const parts = covering.flatMap((readings) => {
        const early = Math.max(0, to - newestOf(readings));
        return during(readings, start - early, to - early, share);
      });
      return parts.length === 0 ? null : sumOf(parts);
    };
    const found = since(from);
    // A reference without failures is in no incident, so the scrape before the first reading may add to its sample.
    const hasLeadIn = from <= (subject[0]?.from ?? 0) && found?.failures.every((count) => count === 0) === true;
    const compared = hasLeadIn ? since(from - scrapeMs) : found;
    const isSettled = covering.length >= Math.max(1, targets) || newestOf(reference) >= to + SCRAPES_APART * scrapeMs;
    const referenceRequests = (found?.requests ?? 0) * Math.max(1, targets / Math.max(1, covering.length));
    const msByPod = { [keyOf('ms', reading.pod?.slice(0, 253) ?? '')]: to - from };
    const pair = { step, warmth, to, subject: reading, reference: compared, referenceRequests, msByPod };
    return { reading, pair, isSettled };
  });
  const waiting = paired.filter(({ isSettled }) => !isSettled);
  return {
    settled: merged(paired.filter(({ isSettled }) => isSettled).map(({ pair }) => pair)),
    provisional: merged(waiting.map(({ pair }) => pair).filter((pair) => pair.reference !== null)),
    open: waiting.map(({ reading }) => reading),
    uncovered: waiting.filter(({ pair }) => pair.reference === null).map(({ reading }) => reading),
  };
};
