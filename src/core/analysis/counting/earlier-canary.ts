// A router names its series after the canary Service, so the canaries of consecutive releases share them. Between two
// releases the router may keep counting, or delete the series and start them again at 0. Prometheus returns the old
// points either way. With a Traefik IngressRoute, stable's series get another name while a canary exists, so they can
// be deleted too.

import type { MetricState } from '../../../base/model/metric.ts';
import type { PlannedMetric } from '../../../base/model/planned-metric.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { Sample, Series } from '../../../base/model/sample.ts';
import type { Ms, VersionRole } from '../../../base/util/units.ts';
import { MAX_SCRAPE_GAP_INTERVALS } from './alignment.ts';
import type { Cursors } from './increments.ts';
import type { SampleLookup } from './metric-state.ts';
import {
  filterSampleSeries,
  getLastPointTime,
  listRequestSeries,
  mapSampleSeries,
  wasPodScrapedBetween,
  withAppPodNames,
} from './new-series.ts';
import { groupSeriesByRole, parseBucketId, SERIES_ROLES } from './scrape-counts.ts';

interface ScrapeContext {
  readonly version: VersionRole;
  readonly firstStepAt: Ms;
  readonly scrapeMs: Ms;
  /** The request series of both versions. They show when each target was scraped. */
  readonly requestSeries: readonly Series[];
}

/**
 * Removes the points that an earlier canary left in any series that the router has since deleted. The rollout then
 * reads those series as if no canary had existed before. A series that the router kept is unchanged, and is counted
 * from its last point before this rollout.
 */
export const excludeEarlierCanarySamples = (
  { plan, record, traffic }: Rollout,
  metric: MetricState,
  spec: PlannedMetric,
  answers: SampleLookup,
): { readonly metric: MetricState; readonly answers: SampleLookup } => {
  // A canary can have users before any step has begun, as when another client gives it a weight.
  const firstStepAt = record.steps[0]?.startedAt ?? traffic.firstTrafficAt;
  // Neither a query's value nor the time buckets of a provider such as CloudWatch are raw counters.
  if (spec.kind === 'measured' || spec.provider !== undefined || firstStepAt === null) return { metric, answers };

  // Scrapes are matched by `pod`, so that field must name the app's pod, whichever label holds it.
  const samples = [answers('canary'), answers('stable')].flatMap((sample) =>
    sample === undefined ? [] : [withAppPodNames(sample, spec.signals)],
  );
  const requestSeries = samples.flatMap(listRequestSeries);
  const samplesByVersion = new Map<VersionRole, Sample>();
  let { cursors } = metric;
  for (const sample of samples) {
    const { version } = sample;
    const scrapeMs = plan.timings.counterIntervalMs;
    const ownEnds = findDeletedSeriesEnds(sample, { version, firstStepAt, scrapeMs, requestSeries });
    const areDeletedTogether = version === 'canary' && spec.signals?.deletesSeriesByService === true;
    const ends = areDeletedTogether ? withSeriesDeletedTogether(sample, ownEnds) : ownEnds;
    cursors = forgetDeletedSeries(cursors, sample, ends);
    samplesByVersion.set(version, ends.size === 0 ? sample : removeDeletedSeriesPoints(sample, ends));
  }
  return { metric: { ...metric, cursors }, answers: (role) => samplesByVersion.get(role) };
};

/** Returns the time of the last old point of each deleted series, by id. All buckets of a histogram share one id. */
const findDeletedSeriesEnds = (sample: Sample, context: ScrapeContext): ReadonlyMap<string, Ms> => {
  const ends = new Map<string, Ms>();
  for (const series of listCounterSeries(sample)) {
    const end = findDeletedSeriesEnd(series, listRequestSeries(sample), context);
    if (end !== null) ends.set(series.id, end);
  }
  return ends;
};

/**
 * Adds the series that the same router pod exported in a deleted series' last scrape. A series that has passed its old
 * value by the next scrape shows no sign of its deletion.
 */
const withSeriesDeletedTogether = (sample: Sample, ends: ReadonlyMap<string, Ms>): ReadonlyMap<string, Ms> => {
  const allEnds = new Map(ends);
  for (const podSeries of Map.groupBy(listCounterSeries(sample), ({ pod }) => pod).values()) {
    const deletedAt = Math.max(...podSeries.flatMap(({ id }) => ends.get(id) ?? []));
    for (const { id, points } of podSeries) if (points.some(([at]) => at === deletedAt)) allEnds.set(id, deletedAt);
  }
  return allEnds;
};

const listCounterSeries = (sample: Sample): readonly Series[] => {
  if (sample.kind === 'counters') return [...sample.requests, ...sample.failures];
  return sample.kind === 'buckets' ? sample.buckets : [];
};

type Point = Series['points'][number];

const hasMissedScrape = (from: Ms, to: Ms, scrapeMs: Ms): boolean => to - from > MAX_SCRAPE_GAP_INTERVALS * scrapeMs;

/**
 * Returns a series' last point with its value from before this rollout. Traefik exports a deleted series for one more
 * scrape, so that point may come just after the rollout's start.
 */
const findLastOldPoint = ({ points }: Series, { firstStepAt, scrapeMs }: ScrapeContext): Point | undefined => {
  const oldPoint = points.findLast(([at]) => at <= firstStepAt);
  if (oldPoint === undefined) return undefined;
  const [oldAt, oldValue] = oldPoint;
  const isRepeat = ([at, value]: Point): boolean =>
    at > firstStepAt && !hasMissedScrape(oldAt, at, scrapeMs) && value === oldValue;
  return points.find(isRepeat) ?? oldPoint;
};

/**
 * True if the router deleted a series between two consecutive points, and started it again at 0. The signs are a fall,
 * and its absence from a scrape of its target. One is enough for the canary. Stable needs both, because its counters
 * can be days old, and counting one of them from 0 by mistake would distort the comparison.
 */
const wasRecreated = ({ pod }: Series, [from, before]: Point, [to, after]: Point, context: ScrapeContext): boolean => {
  const { version, scrapeMs, requestSeries } = context;
  const hasFallen = after < before;
  // A gap alone may be a failed scrape. Points within half an interval belong to the same scrape.
  const wasAbsent =
    hasMissedScrape(from, to, scrapeMs) &&
    wasPodScrapedBetween(requestSeries, pod, from + scrapeMs / 2, to - scrapeMs / 2);
  return version === 'canary' ? hasFallen || wasAbsent : hasFallen && wasAbsent;
};

/**
 * Returns the time of a series' last old point if the router deleted the series after it, and otherwise null. A deleted
 * series has either stopped or been recreated. Stopping is proof enough for both versions, because such a series has no
 * new value that could be counted from 0.
 */
const findDeletedSeriesEnd = (series: Series, sameVersion: readonly Series[], context: ScrapeContext): Ms | null => {
  const lastOld = findLastOldPoint(series, context);
  if (lastOld === undefined) return null;
  const [endAt] = lastOld;
  const next = series.points.find(([at]) => at > endAt);
  if (next !== undefined) return wasRecreated(series, lastOld, next, context) ? endAt : null;
  const { scrapeMs, requestSeries } = context;
  // A version's scrapes arrive whole, so one absence is enough. Without a pod, the later scrape may be another replica's.
  const isAbsent =
    series.pod !== null &&
    wasPodScrapedBetween(sameVersion, series.pod, endAt + scrapeMs / 2, Number.POSITIVE_INFINITY);
  return isAbsent || hasMissedScrape(endAt, getLastPointTime(requestSeries), scrapeMs) ? endAt : null;
};

/**
 * Returns the cursors without the last processed point of each deleted series, against which the new series would look
 * like a counter drop. A point from after the deletion already belongs to the new series, and stays.
 */
const forgetDeletedSeries = (cursors: Cursors, sample: Sample, ends: ReadonlyMap<string, Ms>): Cursors => {
  if (ends.size === 0 || (sample.kind !== 'counters' && sample.kind !== 'buckets')) return cursors;
  const series = groupSeriesByRole(sample);
  const remaining = { ...cursors };
  for (const role of SERIES_ROLES) {
    for (const { id } of series[role]) {
      const key = `${role}|${sample.version}|${id}`;
      // A bucket's id has its bound as a prefix here, but not in `ends`.
      const endAt = ends.get(role === 'buckets' ? parseBucketId(id).histogramId : id);
      const processedAt = cursors[key]?.[0];
      if (endAt !== undefined && processedAt !== undefined && processedAt <= endAt) delete remaining[key];
    }
  }
  return remaining;
};

/** Removes each deleted series' points up to its end. A sample that has no requests left becomes one without data. */
const removeDeletedSeriesPoints = (sample: Sample, ends: ReadonlyMap<string, Ms>): Sample => {
  const trimmed = mapSampleSeries(sample, (series) => {
    const end = ends.get(series.id);
    return end === undefined ? series : { ...series, points: series.points.filter(([at]) => at > end) };
  });
  const remaining = filterSampleSeries(trimmed, ({ points }) => points.length > 0);
  if (listRequestSeries(remaining).length > 0) return remaining;
  return { metric: sample.metric, version: sample.version, kind: 'no-data', why: 'empty' };
};
