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

/**
 * The last processed point of each series, with its highest value so far. Extra keys record when each pod was first
 * seen, and since when a series has been below its highest value.
 */
export type Cursors = Readonly<Record<string, readonly [at: Ms, value: number]>>;

/**
 * The options for extracting counter increments. `keyPrefix` is a key prefix that separates the versions and their
 * request and failure counters. `podKeyPrefix` is the prefix of one version's pod records.
 */
export interface IncrementOptions {
  readonly keyPrefix: string;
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
  /**
   * Returns true if a series without a point before `countFrom` started at zero in this rollout. Unset if that is
   * unknown.
   */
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
export type CounterDecreasesByPod = ReadonlyMap<string, CounterDecrease>;

/**
 * Extracts the increments of cumulative counters since the last poll. Unlike Prometheus's `rate`, this does not
 * extrapolate.
 *
 * A pod's first point is only a starting value, unless `firstValueSince` or `newPodsSince` marks the pod as new. A
 * series that appears on a known pod, such as the series for its first HTTP 500, is counted from zero.
 *
 * If a pod's counters decreased, `decreasesByPod` holds the cause. After a container restart they are counted from
 * zero, and while the cause is unknown they are not counted. Otherwise only values above their previous maximum count.
 */
export const extractCounterIncrements = (
  cursors: Cursors,
  allSeries: readonly Series[],
  options: IncrementOptions,
): { readonly increments: readonly Increment[]; readonly sumOfFirstValues: number; readonly cursors: Cursors } => {
  const { keyPrefix, podKeyPrefix, decreasesByPod, countFrom, scrapeMs } = options;
  const next: Record<string, Point> = { ...cursors, ...recordNewPodsFirstSeen(cursors, allSeries, options) };
  const increments: Increment[] = [];
  let sumOfFirstValues = 0;
  for (const series of allSeries) {
    const { id, pod } = series;
    const decrease = decreasesByPod.get(pod ?? '');
    if (decrease === 'pending') continue;
    const key = `${keyPrefix}|${id}`;
    const newPoints = listUnprocessedPoints(series.points, next[key], countFrom);
    const [first] = newPoints;
    if (first === undefined) continue;

    const podFirstSeenAt = next[`${podKeyPrefix}|${pod ?? ''}`]?.[0];
    const knownStart = next[key] ?? inferZeroStart(series, first, podFirstSeenAt, options);
    if (knownStart === null && isSeriesNewInRollout(series, first, options)) sumOfFirstValues += first[1];
    const start = knownStart ?? first;
    const points = knownStart === null ? newPoints.slice(1) : newPoints;

    const lowKey = `low|${key}`;
    const progress =
      decrease === 'reset-to-zero'
        ? countIncreasesAcrossReset(start, points)
        : countMonotonicIncreases(start, points, next[lowKey]?.[0] ?? null, scrapeMs);
    for (const increase of progress.increases) increments.push({ ...increase, pod, seriesId: id });
    next[key] = progress.cursor;
    if (progress.lowSince === null) delete next[lowKey];
    else next[lowKey] = [progress.lowSince, 0];
  }
  return { increments, sumOfFirstValues, cursors: next };
};

type Point = readonly [at: Ms, value: number];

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
 * If a counter stays below its previous maximum for this long, the cause is not a lagging Prometheus replica. Either a
 * process in the pod has restarted, or the series is a sum over pods and one of them has.
 */
const MAX_LAGGING_MS: Ms = 60_000;

/**
 * Counts only those increases of a counter that no later point takes back. Two Prometheus replicas with different
 * clocks can make one counter appear to rise and fall. The same rise would otherwise be counted repeatedly.
 */
const countMonotonicIncreases = (
  start: Point,
  points: Series['points'],
  initialLowSince: Ms | null,
  scrapeMs: Ms,
): SeriesProgress => {
  // The lasting value of a point is the lowest value from that point on.
  const lastingValues = points.map(([, value]) => value);
  for (let index = points.length - 2; index >= 0; index -= 1)
    lastingValues[index] = Math.min(lastingValues[index] ?? 0, lastingValues[index + 1] ?? 0);

  const increases = [];
  let [lastAt, countedValue] = start;
  let lowSince = initialLowSince;
  for (const [index, [at, value]] of points.entries()) {
    const lastingValue = lastingValues[index] ?? value;
    if (lastingValue >= countedValue) {
      increases.push({ from: lowSince ?? lastAt, to: at, amount: lastingValue - countedValue });
      countedValue = lastingValue;
    }
    lowSince = value < countedValue ? (lowSince ?? at) : null;
    const hasRestarted = lowSince !== null && at - lowSince > Math.max(MAX_LAGGING_MS, 4 * scrapeMs);
    if (hasRestarted) {
      countedValue = value;
      lowSince = null;
    }
    lastAt = at;
  }
  return { increases, cursor: [lastAt, countedValue], lowSince };
};

/**
 * For a counter that was reset to zero, counts the increases before the first drop and everything since the last drop.
 */
const countIncreasesAcrossReset = (start: Point, points: Series['points']): SeriesProgress => {
  const allPoints = [start, ...points];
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

/**
 * Whether requests are missing because a series is below its earlier value. With `open` they may still be reported, and
 * with `lost` they never will be.
 */
export type CountingGap = 'none' | 'open' | 'lost';

/**
 * Determines whether a counter decrease left requests uncounted, by comparing each series' position before and after a
 * poll.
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
    const continuesFromLowerValue = (after[key]?.[1] ?? 0) < (before[key]?.[1] ?? 0);
    if (decrease === 'pending' || isStillLow) gap = 'open';
    else if (continuesFromLowerValue && decrease !== 'reset-to-zero') return 'lost';
  }
  return gap;
};

/** The values of a pod's counter before and after a decrease. */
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
 * Returns the point at which a counter restarted, or null if the query result does not prove a restart. The result must
 * show the drop, stay low afterwards, and reach back to the last value that was already processed.
 */
const findCounterRestartPoint = (points: Series['points'], cursor: Point | undefined): Point | null => {
  const dropIndex = points.findLastIndex(isBelowPreviousPoint);
  if (dropIndex <= 0) return null;
  const values = points.map(([, value]) => value);
  const valueBefore = values[dropIndex - 1] ?? 0;
  const lowValues = values.slice(dropIndex);
  const staysLow = lowValues.length >= MIN_LOW_POINTS_FOR_RESTART && lowValues.every((value) => value < valueBefore);
  const reachesBackToCursor = cursor === undefined || (values[0] ?? 0) <= cursor[1];
  return staysLow && reachesBackToCursor ? (points[dropIndex] ?? null) : null;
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
    const countedValue = next[key]?.[1] ?? Number.POSITIVE_INFINITY;
    if (restartPoint === null || restartPoint[1] >= countedValue) continue;
    next[key] = restartPoint;
    delete next[`low|${key}`];
  }
  return next;
};

/** Returns when any series of a pod was first seen, or null if none has been. */
export const getPodFirstSeenTime = (cursors: Cursors, version: VersionRole, pod: string | null): Ms | null =>
  cursors[`pod|${version}|${pod ?? ''}`]?.[0] ?? null;

/** Lists the pods from which this job has read a series of the version, including those that are gone. */
export const listSeenPods = (cursors: Cursors, version: VersionRole): { name: string; firstSeenAt: Ms }[] => {
  const keyPrefix = `pod|${version}|`;
  return Object.entries(cursors)
    .filter(([key]) => key.startsWith(keyPrefix))
    .map(([key, [firstSeenAt]]) => ({ name: key.slice(keyPrefix.length), firstSeenAt }));
};

/**
 * Records when each new pod was first seen. All of its series are checked, because their order in a query result is
 * arbitrary.
 */
const recordNewPodsFirstSeen = (cursors: Cursors, series: readonly Series[], options: IncrementOptions): Cursors => {
  const firstSeenByPod: Record<string, Point> = {};
  for (const { id, pod, points } of series) {
    const podKey = `${options.podKeyPrefix}|${pod ?? ''}`;
    if (cursors[podKey] !== undefined) continue;
    const [first] = listUnprocessedPoints(points, cursors[`${options.keyPrefix}|${id}`], options.countFrom);
    if (first === undefined) continue;
    const [seenAt] = inferZeroStartOfNewPod(first, options) ?? first;
    const earliestAt = firstSeenByPod[podKey]?.[0] ?? seenAt;
    firstSeenByPod[podKey] = [Math.min(earliestAt, seenAt), 0];
  }
  return firstSeenByPod;
};

/**
 * Lists the points of a series that were not processed yet. A series that is read for the first time starts at its last
 * point before `countFrom`.
 */
const listUnprocessedPoints = (points: Series['points'], cursor: Point | undefined, since: Ms): Series['points'] => {
  const valid = points.filter(([, value]) => isValidCounterValue(value));
  if (cursor !== undefined) return valid.filter(([at]) => at > cursor[0]);
  return [...valid.filter(([at]) => at <= since).slice(-1), ...valid.filter(([at]) => at > since)];
};

const isSeriesNewInRollout = (series: Series, [at]: Point, options: IncrementOptions): boolean =>
  at > options.countFrom && options.isNew?.(series) === true;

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
    const startedAt = Math.max(firstValueSince, firstAt - scrapeMs);
    return [Math.min(firstAt, startedAt), 0];
  }
  // A series that appears on a pod that was already being scraped began at zero. It must appear more than 1.5 scrape
  // intervals after the pod did, because two targets in one pod are scraped at different moments.
  if (podFirstSeenAt !== undefined && firstAt - podFirstSeenAt > 1.5 * scrapeMs) return [podFirstSeenAt, 0];
  return inferZeroStartOfNewPod(first, options);
};

const inferZeroStartOfNewPod = ([at]: Point, { newPodsSince, scrapeMs }: IncrementOptions): Point | null =>
  newPodsSince === undefined || at <= newPodsSince ? null : [Math.max(newPodsSince, at - scrapeMs), 0];

/** Impossible counter values are skipped, because they would produce sums that JSON cannot represent. */
export const isValidCounterValue = (value: number): boolean => value >= 0 && value <= Number.MAX_SAFE_INTEGER;

export const sumIncrements = (increments: readonly Pick<Increment, 'amount'>[]): number =>
  sumBy(increments, ({ amount }) => amount);
