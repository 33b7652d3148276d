// Gives all series of a scrape target the same timestamps. Thanos merges two Prometheus replicas series by series, so a
// young series follows the replica that saw it first (thanos-io/thanos, pkg/dedup/iter.go).

import type { Ms } from '../../../../base/util/units.ts';
import type { CounterSeries } from '../counter-source.ts';

export interface ScrapeTimes {
  /** The times of the target's scrapes, oldest first. */
  readonly times: readonly Ms[];
  /** Returns the scrape that a point's timestamp belongs to. */
  readonly toScrapeTime: (at: Ms) => Ms;
}

/** A sum of latencies is in another unit than the counts. */
const getCount = ({ role, points }: CounterSeries): number => (role === 'sums' ? 0 : (points.at(-1)?.[1] ?? 0));

export const sortBusiestFirst = <Series extends CounterSeries>(series: readonly Series[]): readonly Series[] =>
  series.toSorted((a, b) => getCount(b) - getCount(a));

const findNearestTime = (times: readonly Ms[], at: Ms): Ms =>
  times.reduce((nearest, time) => (Math.abs(time - at) < Math.abs(nearest - at) ? time : nearest), -Infinity);

/**
 * Takes the scrape times from the busiest series, which must come first. A point of another series belongs to the
 * nearest of them, or is a scrape of its own if none is within half an interval.
 */
export const findScrapeTimes = (series: readonly CounterSeries[], intervalMs: Ms): ScrapeTimes => {
  const scrapeTimeByAt = new Map<Ms, Ms>();
  const times: Ms[] = [];
  for (const { points } of series) {
    const ownTimes: Ms[] = [];
    for (const [at] of points) {
      if (scrapeTimeByAt.has(at)) continue;
      const nearest = findNearestTime(times, at);
      const isOwnScrape = Math.abs(nearest - at) > intervalMs / 2;
      scrapeTimeByAt.set(at, isOwnScrape ? at : nearest);
      if (isOwnScrape) ownTimes.push(at);
    }
    for (const at of ownTimes) times.push(at);
  }
  return { times: times.sort((a, b) => a - b), toScrapeTime: (at) => scrapeTimeByAt.get(at) ?? at };
};
