// Keeps the scrapes of one metric and version from poll to poll. A scrape is added once, whole, and never changes.
// A point that arrives after its scrape was added is left out. The counter's next point includes its requests.

import { maxBy } from '../../../../base/util/sums.ts';
import type { Ms } from '../../../../base/util/units.ts';
import { buildLabelValuesKey, isExpressionResult, POD_LABELS } from '../aggregation/subquery.ts';
import type { CounterSeries } from '../counter-source.ts';
import { estimateScrapeInterval } from '../scrape-interval.ts';
import { serializeLabels } from '../series.ts';
import { findScrapeTimes, type ScrapeTimes, sortBusiestFirst } from './align.ts';

type Point = CounterSeries['points'][number];

interface LoggedSeries extends CounterSeries {
  points: Point[];
  /** The store's own timestamp of the last point. */
  takenAt: Ms;
}

export interface KeyedSeries extends CounterSeries {
  readonly key: string;
}

export interface ScrapeTarget {
  readonly pod: string;
  readonly series: Map<string, LoggedSeries>;
  /** The time of the first scrape that was read. */
  readonly firstAt: Ms;
  /** The time of the last scrape that was added. */
  wholeUntil: Ms;
  /** Null until the target has been scraped often enough. */
  intervalMs: Ms | null;
  /** The target's series in the last response. */
  response: readonly KeyedSeries[];
  /** When each scrape that is not added yet was first seen. */
  readonly firstSeenAt: Map<Ms, Ms>;
}

/** The scrape targets, by their labels. */
export type ScrapeLog = Map<string, ScrapeTarget>;

/** One target's part of a response. */
export interface TargetResponse extends ScrapeTimes {
  readonly key: string;
  readonly target: ScrapeTarget;
  readonly series: readonly KeyedSeries[];
  readonly previousSeries: readonly KeyedSeries[];
  readonly intervalMs: Ms;
}

export const getSeriesKey = ({ role, labels }: Omit<CounterSeries, 'points'>): string =>
  `${role} ${serializeLabels(labels)}`;

export const getLastPointTime = ({ points }: Pick<CounterSeries, 'points'>): Ms => points.at(-1)?.[0] ?? 0;

export const getPodName = ({ labels }: CounterSeries): string =>
  POD_LABELS.map((label) => labels[label]).find((name) => name !== undefined) ?? '';

/** Joins the chunks of each series, and drops the points that a counter cannot have. */
const joinChunks = (chunks: readonly CounterSeries[]): readonly KeyedSeries[] => {
  const seriesByKey = new Map<string, KeyedSeries>();
  for (const chunk of chunks) {
    const key = getSeriesKey(chunk);
    const earlier = seriesByKey.get(key)?.points;
    let points = chunk.points.filter(([, value]) => Number.isFinite(value) && value >= 0);
    if (earlier !== undefined) points = [...new Map([...points, ...earlier])].sort(([a], [b]) => a - b);
    if (points.length > 0) seriesByKey.set(key, { ...chunk, key, points });
  }
  return [...seriesByKey.values()];
};

/** Thanos may change replicas after the first point of a range, so the interval needs three gaps. */
const MIN_POINTS_FOR_INTERVAL = 4;

/** Splits a response by scrape target. A target whose own interval is not known yet is assumed to have `usualMs`. */
export const splitResponseByTarget = (
  log: ScrapeLog,
  response: readonly CounterSeries[],
  targetLabels: readonly string[],
  usualMs: Ms | null,
): readonly TargetResponse[] => {
  const responses: TargetResponse[] = [];
  const seriesByTarget = Map.groupBy(joinChunks(response), ({ labels }) => buildLabelValuesKey(labels, targetLabels));
  for (const [key, unsorted] of seriesByTarget) {
    const series = sortBusiestFirst(unsorted);
    const target = log.get(key) ?? createScrapeTarget(series);
    log.set(key, target);
    const mostPoints = maxBy(series, ({ points }) => points.length);
    const estimateMs = estimateScrapeInterval(series.filter(({ points }) => points.length === mostPoints).slice(0, 1));
    if (mostPoints >= MIN_POINTS_FOR_INTERVAL) target.intervalMs = estimateMs;
    const intervalMs = target.intervalMs ?? usualMs ?? estimateMs ?? 0;
    const previousSeries = target.response;
    target.response = series;
    responses.push({ key, target, series, previousSeries, intervalMs, ...findScrapeTimes(series, intervalMs) });
  }
  return responses;
};

const createScrapeTarget = (series: readonly KeyedSeries[]): ScrapeTarget => ({
  pod: series[0] === undefined ? '' : getPodName(series[0]),
  firstAt: series.reduce((first, { points }) => Math.min(first, points[0]?.[0] ?? first), Infinity),
  ...{ series: new Map(), wholeUntil: -Infinity, intervalMs: null, response: [], firstSeenAt: new Map() },
});

/** Adds a target's new scrapes up to a time. */
export const addScrapes = ({ target, series, toScrapeTime }: TargetResponse, until: Ms): void => {
  for (const { key, role, labels, points } of series.filter(isExpressionResult)) {
    const logged = target.series.get(key) ?? { role, labels, points: [], takenAt: -Infinity };
    for (const [at, value] of points) {
      const scrapeAt = toScrapeTime(at);
      if (scrapeAt <= target.wholeUntil || scrapeAt > until) continue;
      const last = logged.points.at(-1);
      if (last?.[0] === scrapeAt) logged.points.pop();
      // A series that has changed replicas may have an older point than the last one, which would look like a reset.
      logged.points.push([scrapeAt, at < logged.takenAt ? (last?.[1] ?? value) : value]);
      logged.takenAt = Math.max(logged.takenAt, at);
    }
    if (logged.points.length > 0) target.series.set(key, logged);
  }
  target.wholeUntil = Math.max(target.wholeUntil, until);
  for (const at of target.firstSeenAt.keys()) if (at <= target.wholeUntil) target.firstSeenAt.delete(at);
};

export const forgetScrapesUntil = (log: ScrapeLog, until: Ms): void => {
  for (const [targetKey, target] of log) {
    for (const [key, series] of target.series) {
      if (getLastPointTime(series) <= until) target.series.delete(key);
      else if ((series.points[0]?.[0] ?? 0) <= until) series.points = series.points.filter(([at]) => at > until);
    }
    if (maxBy(target.response, getLastPointTime) <= until) log.delete(targetKey);
  }
};

export const listLoggedSeries = (log: ScrapeLog, after: Ms): readonly CounterSeries[] =>
  [...log.values()]
    .flatMap(({ series }) => [...series.values()])
    .map(({ role, labels, points }) => ({ role, labels, points: points.filter(([at]) => at > after) }))
    .filter(({ points }) => points.length > 0);
