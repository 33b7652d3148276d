import type { Series } from '../../../base/model/sample.ts';
import { sumBy } from '../../../base/util/sums.ts';
import type { Ms, VersionRole } from '../../../base/util/units.ts';

/** The increase of one counter between two consecutive points. */
export interface Increment {
  readonly from: Ms;
  readonly to: Ms;
  readonly amount: number;
  readonly pod: string | null;
  readonly seriesId: string;
}

type Point = readonly [at: Ms, value: number];

/**
 * How far this job has read the counters. Other modules add their own keys to these:
 * - `ROLE|VERSION|SERIES`: the time of the series' last processed point, and the value up to which it has been counted.
 * - `low|ROLE|VERSION|SERIES`: since when the series has been below that value. The entry's own value is unused.
 * - `pod|VERSION|POD`: when the pod was first seen. The entry's value is unused.
 */
export type Cursors = Readonly<Record<string, Point>>;

const getTime = (cursors: Cursors, key: string): Ms | undefined => cursors[key]?.[0];
const getValue = (cursors: Cursors, key: string): number | undefined => cursors[key]?.[1];

export interface IncrementOptions {
  /** The `ROLE|VERSION` of the series' keys in the cursors, such as `requests|canary`. */
  readonly keyPrefix: string;
  /** The prefix of the version's pods in the cursors, such as `pod|canary`. */
  readonly podKeyPrefix: string;
  /** A series that was not read before is counted from its last point before this time. */
  readonly countFrom: Ms;
  readonly scrapeMs: Ms;
  readonly decreasesByPod: CounterDecreasesByPod;
  /**
   * A pod that first appears after this time is assumed to have started counting at zero. Set for workloads whose pods
   * scale with their requests.
   */
  readonly newPodsSince?: Ms | undefined;
  /** True if a series without a point before `countFrom` started at zero in this rollout. Unset if unknown. */
  readonly isNew?: (series: Series) => boolean;
  /**
   * If set, the first value of a new series is counted as requests that arrived after this time. If unset, that value
   * is only added to `sumOfFirstValues`.
   */
  readonly firstValueSince?: Ms | undefined;
}

/**
 * Why a pod's counters decreased.
 * - `reset-to-zero`: its container restarted, or a router deleted its counters and started new ones.
 * - `process-restart`: something inside the container restarted. Counting resumes at the first value after that.
 * - `unexplained`: nothing shows a restart. Two Prometheus replicas may disagree.
 * - `pending`: the pod's status has not been read since.
 */
export type CounterDecrease = 'reset-to-zero' | 'process-restart' | 'unexplained' | 'pending';
/** Series without a pod are listed under ''. */
export type CounterDecreasesByPod = ReadonlyMap<string, CounterDecrease>;

/**
 * Returns the increments of cumulative counters since the last poll, and the cursors for the next one. Unlike
 * Prometheus's `rate`, this does not extrapolate. `sumOfFirstValues` holds this rollout's requests that no increment
 * has, because they came before a new series' first point.
 *
 * If a pod's counters decreased, `decreasesByPod` holds the cause. After a `reset-to-zero` they are counted from zero.
 * While the cause is `pending`, their points wait for a later poll. Otherwise only values above the cursor's count.
 */
export const extractCounterIncrements = (
  cursors: Cursors,
  allSeries: readonly Series[],
  options: IncrementOptions,
): { readonly increments: readonly Increment[]; readonly sumOfFirstValues: number; readonly cursors: Cursors } => {
  const { keyPrefix, decreasesByPod, scrapeMs } = options;
  const next: Record<string, Point> = { ...cursors, ...findNewPodsFirstSeen(cursors, allSeries, options) };
  const increments: Increment[] = [];
  let sumOfFirstValues = 0;
  for (const series of allSeries) {
    const { id, pod } = series;
    const decrease = decreasesByPod.get(pod ?? '');
    if (decrease === 'pending') continue;
    const selected = selectPointsToCount(series, next, options);
    if (selected === null) continue;
    const { start, points, skippedRequests } = selected;
    sumOfFirstValues += skippedRequests;

    const key = `${keyPrefix}|${id}`;
    const lowKey = `low|${key}`;
    const progress =
      decrease === 'reset-to-zero'
        ? countIncreasesAcrossReset(start, points)
        : countMonotonicIncreases(start, points, getTime(next, lowKey) ?? null, scrapeMs);
    for (const increase of progress.increases) increments.push({ ...increase, pod, seriesId: id });
    next[key] = progress.cursor;
    if (progress.lowSince === null) delete next[lowKey];
    else next[lowKey] = [progress.lowSince, 0];
  }
  return { increments, sumOfFirstValues, cursors: next };
};

/**
 * Returns a series' new points and the point to count them from, or null if it has none. That start is its cursor, or
 * else an inferred zero. Without either, the first point is only a starting value. If the series began in this rollout,
 * that value is returned as `skippedRequests`.
 */
const selectPointsToCount = (
  series: Series,
  cursors: Cursors,
  options: IncrementOptions,
): { readonly start: Point; readonly points: Series['points']; readonly skippedRequests: number } | null => {
  const cursor = cursors[`${options.keyPrefix}|${series.id}`];
  const points = listUnprocessedPoints(series.points, cursor, options.countFrom);
  const [first] = points;
  if (first === undefined) return null;
  const podFirstSeenAt = getTime(cursors, `${options.podKeyPrefix}|${series.pod ?? ''}`);
  const start = cursor ?? inferZeroStart(series, first, podFirstSeenAt, options);
  if (start !== null) return { start, points, skippedRequests: 0 };
  const [, firstValue] = first;
  const skippedRequests = isSeriesNewInRollout(series, first, options) ? firstValue : 0;
  return { start: first, points: points.slice(1), skippedRequests };
};

interface SeriesProgress {
  readonly increases: readonly Pick<Increment, 'from' | 'to' | 'amount'>[];
  /** The time of the last point, and the value up to which the counter has been counted. */
  readonly cursor: Point;
  /** Since when the counter has been below that value, or null if it is not. */
  readonly lowSince: Ms | null;
}

const isBelowPreviousPoint = ([, value]: Point, index: number, points: readonly Point[]): boolean =>
  value < (points[index - 1]?.[1] ?? 0);

/**
 * If a counter stays below its previous maximum for longer than both of these, the cause is not a lagging Prometheus
 * replica. Either a process in the pod has restarted, or the series is a sum over pods and one of them has.
 */
const MAX_LAG = { ms: 60_000, scrapes: 4 } as const;

/** Returns for each point the lowest value from that point on. The values 5, 9, 7, 12 give 5, 7, 7, 12. */
const listLastingValues = (points: Series['points']): readonly number[] => {
  const values = points.map(([, value]) => value);
  for (let index = points.length - 2; index >= 0; index -= 1)
    values[index] = Math.min(values[index] ?? 0, values[index + 1] ?? 0);
  return values;
};

/**
 * Counts only those increases of a counter that no later point takes back. Two Prometheus replicas with different
 * clocks can make one counter appear to rise and fall. The same rise would otherwise be counted repeatedly. A counter
 * that stays low for longer than `MAX_LAG` is counted on from its low value. From 5, the values 9, 7, 12 give 2, 0, 5.
 */
const countMonotonicIncreases = (
  start: Point,
  points: Series['points'],
  initialLowSince: Ms | null,
  scrapeMs: Ms,
): SeriesProgress => {
  const lastingValues = listLastingValues(points);
  const maxLagMs = Math.max(MAX_LAG.ms, MAX_LAG.scrapes * scrapeMs);
  const increases = [];
  let [lastAt, countedValue] = start;
  let lowSince = initialLowSince;
  for (const [index, [at, value]] of points.entries()) {
    const lastingValue = lastingValues[index] ?? value;
    if (lastingValue >= countedValue) {
      // Nothing was counted while the counter was low, so its recovery covers that whole time.
      increases.push({ from: lowSince ?? lastAt, to: at, amount: lastingValue - countedValue });
      countedValue = lastingValue;
    }
    lowSince = value < countedValue ? (lowSince ?? at) : null;
    const hasRestarted = lowSince !== null && at - lowSince > maxLagMs;
    if (hasRestarted) {
      countedValue = value;
      lowSince = null;
    }
    lastAt = at;
  }
  return { increases, cursor: [lastAt, countedValue], lowSince };
};

/**
 * Counts the increases of a counter that was reset to zero. The values 10, 12, 3, 5 give 2, 3 and 2. The points between
 * the first and the last drop are skipped, because a second Prometheus replica may still show the old values there.
 */
const countIncreasesAcrossReset = (start: Point, points: Series['points']): SeriesProgress => {
  const allPoints = [start, ...points];
  // Another of the pod's series may have shown the reset. Without a drop, both indexes are -1 and match no point.
  const firstDrop = allPoints.findIndex(isBelowPreviousPoint);
  const lastDrop = allPoints.findLastIndex(isBelowPreviousPoint);
  const increases = [];
  for (const [index, [to, value]] of allPoints.entries()) {
    const previous = allPoints[index - 1];
    const isBetweenDrops = index >= firstDrop && index < lastDrop;
    if (previous === undefined || isBetweenDrops) continue;
    const [from, previousValue] = previous;
    increases.push({ from, to, amount: index === lastDrop ? value : value - previousValue });
  }
  return { increases, cursor: points.at(-1) ?? start, lowSince: null };
};

/** Whether a counter decrease left requests uncounted. With `open` they may still come, and with `lost` they cannot. */
export type CountingGap = 'none' | 'open' | 'lost';

/**
 * Returns a poll's worst gap. It is `lost` if counting continued from a lower value without a reset to zero, because
 * the requests between the restart and that value were skipped.
 */
export const detectCountingGap = (
  before: Cursors,
  after: Cursors,
  series: readonly Series[],
  { keyPrefix, decreasesByPod }: Pick<IncrementOptions, 'keyPrefix' | 'decreasesByPod'>,
): CountingGap => {
  let gap: CountingGap = 'none';
  for (const { id, pod } of series) {
    const key = `${keyPrefix}|${id}`;
    const decrease = decreasesByPod.get(pod ?? '');
    const isStillLow = after[`low|${key}`] !== undefined;
    const continuesFromLowerValue = (getValue(after, key) ?? 0) < (getValue(before, key) ?? 0);
    if (decrease === 'pending' || isStillLow) gap = 'open';
    else if (continuesFromLowerValue && decrease !== 'reset-to-zero') return 'lost';
  }
  return gap;
};

export interface CounterDrop {
  readonly pod: string;
  readonly valueBefore: number;
  readonly valueAfter: number;
  /** The time between the two values. */
  readonly gapMs: Ms;
  /** True if a single query result shows the counter high, and then low for several scrapes. */
  readonly hasSustainedDrop: boolean;
}

/** Finds the first decrease of each counter series since the last poll. */
export const findCounterDrops = (
  cursors: Cursors,
  series: readonly Series[],
  { keyPrefix, countFrom }: Pick<IncrementOptions, 'keyPrefix' | 'countFrom'>,
): readonly CounterDrop[] => {
  const drops: CounterDrop[] = [];
  for (const { id, pod, points } of series) {
    const cursor = cursors[`${keyPrefix}|${id}`];
    const newPoints = [...listUnprocessedPoints(points, cursor, countFrom)];
    if (cursor !== undefined) newPoints.unshift(cursor);
    const dropIndex = newPoints.findIndex(isBelowPreviousPoint);
    const before = newPoints[dropIndex - 1];
    const after = newPoints[dropIndex];
    if (before === undefined || after === undefined) continue;
    const [beforeAt, valueBefore] = before;
    const [afterAt, valueAfter] = after;
    const hasSustainedDrop = findCounterRestartPoint(points, cursor) !== null;
    drops.push({ pod: pod ?? '', valueBefore, valueAfter, gapMs: afterAt - beforeAt, hasSustainedDrop });
  }
  return drops;
};

/**
 * A counter must stay below its earlier value for this many points in one query result to prove a restart. Two
 * Prometheus replicas cannot cause that pattern. A result either comes from one replica and only rises, or alternates
 * between their points.
 */
const MIN_LOW_POINTS_FOR_RESTART = 3;

/**
 * Returns the first point after a counter's restart, or null if the query result does not prove a restart by itself.
 * The result must show the drop and stay low afterwards. With a cursor at 510, the values 510, 4, 9, 15 give the 4.
 *
 * A result that begins above the cursor's value is not known to continue the counter that was read so far, and proves
 * nothing. That errs towards waiting, because a counter that stays low is still resumed after `MAX_LAG`.
 */
const findCounterRestartPoint = (points: Series['points'], cursor: Point | undefined): Point | null => {
  const dropIndex = points.findLastIndex(isBelowPreviousPoint);
  const values = points.map(([, value]) => value);
  const [firstValue] = values;
  const valueBeforeDrop = values[dropIndex - 1];
  if (firstValue === undefined || valueBeforeDrop === undefined) return null;
  const sinceDrop = values.slice(dropIndex);
  const staysLow =
    sinceDrop.length >= MIN_LOW_POINTS_FOR_RESTART && sinceDrop.every((value) => value < valueBeforeDrop);
  const countedValue = cursor?.[1];
  const beginsAtOrBelowCountedValue = countedValue === undefined || firstValue <= countedValue;
  return staysLow && beginsAtOrBelowCountedValue ? (points[dropIndex] ?? null) : null;
};

/** For pods in which a process restarted, continues counting from each counter's first value after the restart. */
export const resumeRestartedCounters = (
  cursors: Cursors,
  series: readonly Series[],
  { keyPrefix, decreasesByPod }: Pick<IncrementOptions, 'keyPrefix' | 'decreasesByPod'>,
): Cursors => {
  if (decreasesByPod.size === 0) return cursors;
  const next: Record<string, Point> = { ...cursors };
  for (const { id, pod, points } of series) {
    if (decreasesByPod.get(pod ?? '') !== 'process-restart') continue;
    const key = `${keyPrefix}|${id}`;
    const restartPoint = findCounterRestartPoint(points, next[key]);
    if (restartPoint === null) continue;
    const [, restartValue] = restartPoint;
    const countedValue = getValue(next, key);
    // Moving the cursor to a higher value would skip requests.
    if (countedValue !== undefined && restartValue >= countedValue) continue;
    next[key] = restartPoint;
    delete next[`low|${key}`];
  }
  return next;
};

/** Returns when any series of a pod was first seen, or null if none has been. */
export const getPodFirstSeenTime = (cursors: Cursors, version: VersionRole, pod: string | null): Ms | null =>
  getTime(cursors, `pod|${version}|${pod ?? ''}`) ?? null;

/** Lists the pods from which this job has read a series of the version, including those that are gone. */
export const listSeenPods = (cursors: Cursors, version: VersionRole): { name: string; firstSeenAt: Ms }[] => {
  const keyPrefix = `pod|${version}|`;
  return Object.entries(cursors)
    .filter(([key]) => key.startsWith(keyPrefix))
    .map(([key, [firstSeenAt]]) => ({ name: key.slice(keyPrefix.length), firstSeenAt }));
};

/**
 * Returns a cursor entry for each pod that has none yet, with the time of its earliest point. All of its series are
 * checked, because their order in a query result is arbitrary.
 */
const findNewPodsFirstSeen = (cursors: Cursors, series: readonly Series[], options: IncrementOptions): Cursors => {
  const firstSeenByPod: Record<string, Point> = {};
  for (const { id, pod, points } of series) {
    const podKey = `${options.podKeyPrefix}|${pod ?? ''}`;
    if (cursors[podKey] !== undefined) continue;
    const [first] = listUnprocessedPoints(points, cursors[`${options.keyPrefix}|${id}`], options.countFrom);
    if (first === undefined) continue;
    const [seenAt] = inferZeroStartOfNewPod(first, options) ?? first;
    const earliestAt = getTime(firstSeenByPod, podKey) ?? seenAt;
    firstSeenByPod[podKey] = [Math.min(earliestAt, seenAt), 0];
  }
  return firstSeenByPod;
};

/** Lists a series' points after its cursor. Without a cursor, they begin with its last point up to `countFrom`. */
const listUnprocessedPoints = (
  points: Series['points'],
  cursor: Point | undefined,
  countFrom: Ms,
): Series['points'] => {
  const valid = points.filter(([, value]) => isValidCounterValue(value));
  if (cursor !== undefined) return valid.filter(([at]) => at > cursor[0]);
  return [...valid.filter(([at]) => at <= countFrom).slice(-1), ...valid.filter(([at]) => at > countFrom)];
};

const isSeriesNewInRollout = (series: Series, [at]: Point, options: IncrementOptions): boolean =>
  at > options.countFrom && options.isNew?.(series) === true;

/** A pod's series may first appear this many scrape intervals apart, because its targets are not scraped together. */
const MAX_FIRST_SCRAPE_INTERVALS_APART = 1.5;

/** Returns the point at which a series that is read for the first time was zero, or null if that is unknown. */
const inferZeroStart = (
  series: Series,
  first: Point,
  podFirstSeenAt: Ms | undefined,
  options: IncrementOptions,
): Point | null => {
  const { firstValueSince, scrapeMs } = options;
  const [firstAt] = first;
  if (firstValueSince !== undefined && isSeriesNewInRollout(series, first, options)) {
    // The series did not exist one scrape before its first point.
    const startedAt = Math.max(firstValueSince, firstAt - scrapeMs);
    return [Math.min(firstAt, startedAt), 0];
  }
  // A series that appears on a pod that was already being scraped, such as that of its first HTTP 500, began at zero.
  if (podFirstSeenAt !== undefined && firstAt - podFirstSeenAt > MAX_FIRST_SCRAPE_INTERVALS_APART * scrapeMs)
    return [podFirstSeenAt, 0];
  return inferZeroStartOfNewPod(first, options);
};

/** Returns a zero at most one scrape before a first point that is later than `newPodsSince`, and otherwise null. */
const inferZeroStartOfNewPod = ([at]: Point, { newPodsSince, scrapeMs }: IncrementOptions): Point | null =>
  newPodsSince === undefined || at <= newPodsSince ? null : [Math.max(newPodsSince, at - scrapeMs), 0];

/** Impossible counter values are skipped, because they would produce sums that JSON cannot represent. */
export const isValidCounterValue = (value: number): boolean => value >= 0 && value <= Number.MAX_SAFE_INTEGER;

export const sumIncrements = (increments: readonly Pick<Increment, 'amount'>[]): number =>
  sumBy(increments, ({ amount }) => amount);
