import type { Series } from '../../../base/model/sample.ts';
import { sumBy } from '../../../base/util/sums.ts';
import type { Ms } from '../../../base/util/units.ts';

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
 * Why a pod's counter decreased. `reset` is a container restart or a router's new counter, and `restart` is a restart
 * of something inside the container.
 * `drop` means that two Prometheus replicas disagree, and `wait` that the cause is not known yet.
 */
export type CounterDecrease = 'reset' | 'restart' | 'drop' | 'wait';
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
  series: readonly Series[],
  options: IncrementOptions,
): { readonly increments: readonly Increment[]; readonly sumOfFirstValues: number; readonly cursors: Cursors } => {
  const next: Record<string, Point> = { ...cursors, ...recordNewPodsFirstSeen(cursors, series, options) };
  const increments: Increment[] = [];
  let sumOfFirstValues = 0;
  for (const currentSeries of series) {
    const { id, pod, points: allPoints } = currentSeries;
    const key = `${options.keyPrefix}|${id}`;
    const decrease = options.decreasesByPod.get(pod ?? '') ?? 'drop';
    const points = decrease === 'wait' ? [] : listUnprocessedPoints(allPoints, next[key], options.countFrom);
    const first = points[0];
    if (first === undefined) continue;
    const startPoint =
      next[key] ??
      inferCounterStartOfNewSeries(currentSeries, first, options) ??
      inferCounterStartOnKnownPod(first, next[`${options.podKeyPrefix}|${pod ?? ''}`], options.scrapeMs) ??
      inferCounterStartOfNewPod(first, options);
    if (startPoint === null && isSeriesNewInRollout(currentSeries, first, options)) sumOfFirstValues += first[1];
    const from = startPoint ?? first;
    const rest = startPoint === null ? points.slice(1) : points;
    const lowKey = `low|${key}`;
    const lowSince = next[lowKey]?.[0] ?? null;
    const progress =
      decrease === 'reset'
        ? countIncreasesAcrossReset(from, rest)
        : countMonotonicIncreases(from, rest, lowSince, options.scrapeMs);
    for (const step of progress.increments) increments.push({ ...step, pod, seriesId: id });
    next[key] = progress.lastPoint;
    if (progress.lowSince !== null) next[lowKey] = [progress.lowSince, 0];
    else if (lowSince !== null) delete next[lowKey];
  }
  return { increments, sumOfFirstValues, cursors: next };
};

type Point = readonly [at: Ms, value: number];

/**
 * If a counter stays below its previous maximum for this long, the cause is not a lagging Prometheus replica. Either a
 * process in the pod has restarted, or the series is a sum over pods and one of them has.
 */
const MAX_LAGGING_MS: Ms = 60_000;

/**
 * Counts only those increases of a counter that no later point takes back. Two Prometheus replicas with different
 * clocks can make one counter appear to rise and fall. The same rise would otherwise be counted repeatedly.
 */
const countMonotonicIncreases = (from: Point, points: Series['points'], initialLowSince: Ms | null, scrapeMs: Ms) => {
  const levels = points.map(([, value]) => value);
  for (let index = levels.length - 2; index >= 0; index -= 1)
    levels[index] = Math.min(levels[index] ?? 0, levels[index + 1] ?? 0);
  const increments: Omit<Increment, 'pod' | 'seriesId'>[] = [];
  let lastPoint = from;
  let lowSince = initialLowSince;
  for (const [index, [at, value]] of points.entries()) {
    const level = levels[index] ?? value;
    const from = lowSince ?? lastPoint[0];
    lowSince = value < lastPoint[1] ? (lowSince ?? at) : null;
    if (level >= lastPoint[1]) {
      increments.push({ from, to: at, amount: level - lastPoint[1] });
      lastPoint = [at, level];
    } else if (lowSince !== null && at - lowSince > Math.max(MAX_LAGGING_MS, 4 * scrapeMs))
      [lastPoint, lowSince] = [[at, value], null];
    else lastPoint = [at, lastPoint[1]];
  }
  return { increments, lastPoint, lowSince };
};

/**
 * For a counter that was reset to zero, counts the increases before the first drop and everything since the last drop.
 */
const countIncreasesAcrossReset = (from: Point, points: Series['points']) => {
  const allPoints = [from, ...points];
  const dropIndexes = allPoints.flatMap(([, value], index) =>
    value < (allPoints[index - 1]?.[1] ?? 0) ? [index] : [],
  );
  const [first, last] = [dropIndexes[0] ?? allPoints.length, dropIndexes.at(-1) ?? allPoints.length];
  const increments = allPoints.flatMap(([to, value], index) => {
    const before = allPoints[index - 1];
    if (before === undefined || (index >= first && index < last)) return [];
    return [{ from: before[0], to, amount: index === last ? value : value - before[1] }];
  });
  return { increments, lastPoint: allPoints.at(-1) ?? from, lowSince: null };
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
  const gaps = series.map(({ id, pod }): CountingGap => {
    const key = `${keyPrefix}|${id}`;
    const decrease = decreasesByPod.get(pod ?? '');
    if (decrease === 'wait' || after[`low|${key}`] !== undefined) return 'open';
    return decrease !== 'reset' && (after[key]?.[1] ?? 0) < (before[key]?.[1] ?? 0) ? 'lost' : 'none';
  });
  return gaps.find((gap) => gap === 'lost') ?? gaps.find((gap) => gap === 'open') ?? 'none';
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
    const index = newPoints.findIndex(([, value], at) => value < (newPoints[at - 1]?.[1] ?? 0));
    const [before, after] = [newPoints[index - 1], newPoints[index]];
    if (before === undefined || after === undefined) continue;
    const [valueBefore, valueAfter, gapMs] = [before[1], after[1], after[0] - before[0]];
    const hasSustainedDrop = findCounterRestartPoint(points, cursor) !== null;
    drops.push({ pod: pod ?? '', valueBefore, valueAfter, gapMs, hasSustainedDrop });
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
  const index = points.findLastIndex(([, value], at) => value < (points[at - 1]?.[1] ?? 0));
  const high = points[index - 1]?.[1] ?? 0;
  const after = points.slice(index);
  const staysLow = index > 0 && after.length >= MIN_LOW_POINTS_FOR_RESTART && after.every(([, value]) => value < high);
  const reachesBackToCursor = cursor === undefined || (points[0]?.[1] ?? 0) <= cursor[1];
  return staysLow && reachesBackToCursor ? (after[0] ?? null) : null;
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
    const key = `${keyPrefix}|${id}`;
    const restartPoint =
      decreasesByPod.get(pod ?? '') === 'restart' ? findCounterRestartPoint(points, next[key]) : null;
    if (restartPoint === null || restartPoint[1] >= (next[key]?.[1] ?? Number.POSITIVE_INFINITY)) continue;
    next[key] = restartPoint;
    delete next[`low|${key}`];
  }
  return next;
};

/** Returns when any series of a pod was first seen, or null if none has been. */
export const getPodFirstSeenTime = (cursors: Cursors, podScope: string, pod: string | null): Ms | null =>
  cursors[`${podScope}|${pod ?? ''}`]?.[0] ?? null;

/**
 * Records when each new pod was first seen. All of its series are checked, because their order in a query result is
 * arbitrary.
 */
const recordNewPodsFirstSeen = (cursors: Cursors, series: readonly Series[], options: IncrementOptions): Cursors => {
  const firstSeenByPod: Record<string, Point> = {};
  for (const currentSeries of series) {
    const podKey = `${options.podKeyPrefix}|${currentSeries.pod ?? ''}`;
    if (cursors[podKey] !== undefined) continue;
    const cursor = cursors[`${options.keyPrefix}|${currentSeries.id}`];
    const [first] = listUnprocessedPoints(currentSeries.points, cursor, options.countFrom);
    const earliest = firstSeenByPod[podKey];
    const firstSeenAt = first === undefined ? undefined : (inferCounterStartOfNewPod(first, options)?.[0] ?? first[0]);
    if (firstSeenAt !== undefined && (earliest === undefined || firstSeenAt < earliest[0]))
      firstSeenByPod[podKey] = [firstSeenAt, 0];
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

/**
 * Returns a starting point of zero for a series that appears on a pod that was already being scraped. On a new pod, the
 * starting value is unknown. The series must appear more than 1.5 scrape intervals after the pod did, because two
 * targets in one pod are scraped at different moments.
 */
const inferCounterStartOnKnownPod = (first: Point, podFirstSeen: Point | undefined, scrapeMs: Ms): Point | null =>
  podFirstSeen !== undefined && first[0] - podFirstSeen[0] > 1.5 * scrapeMs ? [podFirstSeen[0], 0] : null;

const isSeriesNewInRollout = (series: Series, [at]: Point, options: IncrementOptions): boolean =>
  at > options.countFrom && options.isNew?.(series) === true;

const inferCounterStartOfNewSeries = (series: Series, first: Point, options: IncrementOptions): Point | null =>
  options.firstValueSince !== undefined && isSeriesNewInRollout(series, first, options)
    ? [Math.min(first[0], Math.max(options.firstValueSince, first[0] - options.scrapeMs)), 0]
    : null;

const inferCounterStartOfNewPod = ([at]: Point, { newPodsSince, scrapeMs }: IncrementOptions): Point | null =>
  newPodsSince === undefined || at <= newPodsSince ? null : [Math.max(newPodsSince, at - scrapeMs), 0];

/** Impossible counter values are skipped, because they would produce sums that JSON cannot represent. */
export const isValidCounterValue = (value: number): boolean => value >= 0 && value <= Number.MAX_SAFE_INTEGER;

export const sumIncrements = (increments: readonly Pick<Increment, 'amount'>[]): number =>
  sumBy(increments, ({ amount }) => amount);
