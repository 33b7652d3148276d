// A router names its series after the canary Service, so the canaries of consecutive releases share them. Between two
// releases the router may keep counting, or delete the series and start them again at 0. Prometheus returns the old
// points either way.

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
  /** The time at which the rollout's first step began. */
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
    const ends = findDeletedSeriesEnds(sample, { version, firstStepAt, scrapeMs, requestSeries });
    cursors = forgetDeletedSeries(cursors, sample, ends);
    samplesByVersion.set(version, ends.size === 0 ? sample : removeDeletedSeriesPoints(sample, ends));
  }
  return { metric: { ...metric, cursors }, answers: (role) => samplesByVersion.get(role) };
};

/** Returns the time of the last old point of each deleted series, by id. All buckets of a histogram share one id. */
const findDeletedSeriesEnds = (sample: Sample, context: ScrapeContext): ReadonlyMap<string, Ms> => {
  const newest = getLastPointTime(context.requestSeries);
  const ends = new Map<string, Ms>();
  for (const series of listCounterSeries(sample)) {
    const end = findDeletedSeriesEnd(series, newest, context);
    if (end !== null) ends.set(series.id, end);
  }
  return ends;
};

const listCounterSeries = (sample: Sample): readonly Series[] => {
  if (sample.kind === 'counters') return [...sample.requests, ...sample.failures];
  return sample.kind === 'buckets' ? sample.buckets : [];
};

/**
 * Returns the time of a series' last point from before this rollout if the router has deleted the series since, and
 * otherwise null. A deleted series has stopped, has fallen, or was absent from a scrape of its target.
 */
const findDeletedSeriesEnd = ({ pod, points }: Series, newestScrapeAt: Ms, context: ScrapeContext): Ms | null => {
  const { version, firstStepAt, scrapeMs, requestSeries } = context;
  const maxGapMs = MAX_SCRAPE_GAP_INTERVALS * scrapeMs;
  const oldPoint = points.findLast(([at]) => at <= firstStepAt);
  if (oldPoint === undefined) return null;
  const [oldAt, oldValue] = oldPoint;
  // Traefik exports a deleted series for one more scrape, and that scrape may come just after the rollout's start.
  const repeatedPoint = points.find(([at, value]) => at > firstStepAt && at - oldAt <= maxGapMs && value === oldValue);
  const [endAt] = repeatedPoint ?? oldPoint;
  const nextPoint = points.find(([at]) => at > endAt);
  const hasMissedScrapeBy = (at: Ms): boolean => at - endAt > maxGapMs;
  if (nextPoint === undefined) return hasMissedScrapeBy(newestScrapeAt) ? endAt : null;

  const [nextAt, nextValue] = nextPoint;
  const hasFallen = nextValue < oldValue;
  // A gap alone may be a failed scrape. The series was absent only if its target was scraped between its two points.
  const sameScrapeMs = scrapeMs / 2;
  const wasAbsent =
    hasMissedScrapeBy(nextAt) && wasPodScrapedBetween(requestSeries, pod, endAt + sameScrapeMs, nextAt - sameScrapeMs);
  // With a Traefik IngressRoute, stable's series get another name while a canary exists, so they can be deleted too.
  // Stable needs stronger proof of a deletion than the canary, because its counters can be days old. Counting one of
  // them from 0 by mistake would distort the comparison.
  const wasDeleted = version === 'canary' ? hasFallen || wasAbsent : hasFallen && wasAbsent;
  return wasDeleted ? endAt : null;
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
