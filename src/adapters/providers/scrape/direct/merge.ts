// Merges the series that Prometheus returns with the newer points of a direct scrape.

import type { BucketSeries, Sample, Series } from '../../../../base/model/sample.ts';
import type { Ms } from '../../../../base/util/units.ts';
import { isCounterSample, pairPrometheusAndScrapedSeries } from './series-pairing.ts';

type Points = Series['points'];

/**
 * The history of one directly scraped counter. `series` keeps the points that may still be queried, and always the
 * latest one.
 */
interface ScrapedCounterHistory<Kind> {
  readonly series: Kind;
  readonly firstPoint: Points[number];
}

/**
 * The tolerated clock skew between Prometheus and the runner. Within it, an out-of-order point is not treated as a
 * counter reset.
 */
const MAX_CLOCK_SKEW_MS: Ms = 10_000;

/** Uses the directly scraped points for the period that they cover, and Prometheus's points before and after it. */
const mergePrometheusAndScrapedPoints = (
  storedPoints: Points,
  { series: { points }, firstPoint }: ScrapedCounterHistory<Series>,
): Points => {
  const last = points.at(-1) ?? firstPoint;
  return [
    ...storedPoints.filter(([at, value]) => at < firstPoint[0] - (value > firstPoint[1] ? MAX_CLOCK_SKEW_MS : 0)),
    ...points,
    ...storedPoints.filter(([at, value]) => at > last[0] + (value < last[1] ? MAX_CLOCK_SKEW_MS : 0)),
  ];
};

const appendScrapedPoints = <Kind extends Series>(
  track: ScrapedCounterHistory<Kind> | undefined,
  scraped: Kind,
  from: Ms,
): ScrapedCounterHistory<Kind> => {
  if (track === undefined) return { series: scraped, firstPoint: scraped.points[0] ?? [0, 0] };
  const knownPoints = track.series.points;
  const allPoints = [...knownPoints, ...scraped.points.filter(([at]) => at > (knownPoints.at(-1)?.[0] ?? 0))];
  const start = allPoints.findLastIndex(([at]) => at <= from);
  return { ...track, series: { ...scraped, points: allPoints.slice(Math.max(0, start)) } };
};

const getSeriesKey = (id: string, series: Series | BucketSeries): string =>
  'bound' in series ? `${series.bound} ${id}` : id;

type MergeSeries<Kind> = (stored: readonly Kind[], scraped: readonly Kind[], from: Ms) => readonly Kind[];

/**
 * Merges Prometheus series with scraped series. A counter keeps the ID under which it was first reported, because under
 * a new ID its whole value would be counted again.
 */
const createSeriesMerger = <Kind extends Series>(): MergeSeries<Kind> => {
  const tracks = new Map<string, ScrapedCounterHistory<Kind>>();
  const scrapedIdByStoredId = new Map<string, string>();
  const reportedIdByScrapedId = new Map<string, string>();
  return (stored, scraped, from) => {
    for (const series of scraped) {
      const key = getSeriesKey(series.id, series);
      tracks.set(key, appendScrapedPoints(tracks.get(key), series, from));
    }

    const unpairedStored = stored.filter(({ id }) => !scrapedIdByStoredId.has(id));
    const pairedIds = new Set(scrapedIdByStoredId.values());
    const unpairedScraped = [...tracks.values()].map(({ series }) => series).filter(({ id }) => !pairedIds.has(id));
    for (const [id, scrapedId] of pairPrometheusAndScrapedSeries(unpairedStored, unpairedScraped)) {
      scrapedIdByStoredId.set(id, scrapedId);
      reportedIdByScrapedId.set(scrapedId, reportedIdByScrapedId.get(scrapedId) ?? id);
    }
    for (const { id } of scraped) reportedIdByScrapedId.set(id, reportedIdByScrapedId.get(id) ?? id);

    const mergedByKey = new Map(
      stored.map((series) => [getSeriesKey(scrapedIdByStoredId.get(series.id) ?? series.id, series), series]),
    );
    for (const [key, track] of tracks) {
      const { series } = track;
      const storedSeries = mergedByKey.get(key);
      if (storedSeries !== undefined || (series.points.at(-1)?.[0] ?? 0) >= from)
        mergedByKey.set(key, {
          ...series,
          id: reportedIdByScrapedId.get(series.id) ?? series.id,
          points: mergePrometheusAndScrapedPoints(storedSeries?.points ?? [], track),
        });
    }
    return [...mergedByKey.values()];
  };
};

export type MergeSamples = (stored: Sample, scraped: Sample | undefined, from: Ms) => Sample;

/**
 * Creates a function that extends a Prometheus sample with newer counts scraped from the pods. Each function handles
 * one metric of either canary or stable.
 */
export const createSampleMerger = (): MergeSamples => {
  const mergeRequests = createSeriesMerger<Series>();
  const mergeFailures = createSeriesMerger<Series>();
  const mergeBuckets = createSeriesMerger<BucketSeries>();
  const mergeSums = createSeriesMerger<Series>();
  return (stored, scraped, from) => {
    const { metric, version } = stored;
    const { kind } = stored.kind === 'no-data' && isCounterSample(scraped) ? scraped : stored;
    const [storedLists, scrapedLists] = [toSeriesLists(stored), toSeriesLists(scraped)];
    if (kind === 'buckets') {
      const mergedSums = mergeSums(storedLists.sums, scrapedLists.sums, from);
      const sumsField = mergedSums.length > 0 ? { sums: mergedSums } : {};
      return {
        metric,
        version,
        kind,
        buckets: mergeBuckets(storedLists.buckets, scrapedLists.buckets, from),
        ...sumsField,
      };
    }
    if (kind !== 'counters') return stored;
    return {
      metric,
      version,
      kind,
      requests: mergeRequests(storedLists.requests, scrapedLists.requests, from),
      failures: mergeFailures(storedLists.failures, scrapedLists.failures, from),
    };
  };
};

interface SampleSeriesLists {
  readonly requests: readonly Series[];
  readonly failures: readonly Series[];
  readonly buckets: readonly BucketSeries[];
  readonly sums: readonly Series[];
}

const toSeriesLists = (sample: Sample | undefined): SampleSeriesLists => ({
  requests: [],
  failures: [],
  buckets: [],
  sums: [],
  ...sample,
});
