// Measures a symptom in the whole service, which is the sum of both versions.
import {
  addRouteCounts,
  FAILED_KEY,
  REQUESTS_KEY,
  type RouteCounts,
  type ScrapeReading,
  sumCountsOverHttpRoutes,
  sumMatchingRouteCounts,
  toRouteCountKey,
} from '../../model/readings.ts';
import type { Symptom } from '../../model/recheck.ts';
import type { MetricState } from '../../model/rollout.ts';
import { isClientError, toStatusGroup } from '../../promql/statuses.ts';
import type { Ms } from '../../util/units.ts';

/** The count name of a symptom that covers every 3xx and 4xx status. */
export const CLIENT_ERRORS_KEY = 'client-errors';

/** Returns the count name of the failed or slow requests in a metric's sequential test with this index. */
export const toStreamCountName = (index: number): string => `stream-${index}`;

export const countSymptom = (counts: RouteCounts, { countName, route }: Pick<Symptom, 'countName' | 'route'>): number =>
  sumMatchingRouteCounts(counts, (name, countRoute) => {
    if (route !== null && route !== countRoute) return false;
    if (!isClientError(name)) return name === countName;
    return countName === CLIENT_ERRORS_KEY || countName === toStatusGroup(name);
  });

export const countAllRequests = (counts: RouteCounts): number => sumCountsOverHttpRoutes(counts, REQUESTS_KEY);

/** Counts the responses that were errors, redirects or client errors, on one route or on all. */
export const countUnsuccessfulResponses = (counts: RouteCounts, route: string | null): number =>
  countSymptom(counts, { countName: FAILED_KEY, route }) +
  countSymptom(counts, { countName: CLIENT_ERRORS_KEY, route });

const toStreamCounts = (failures: readonly number[]): RouteCounts =>
  Object.fromEntries(failures.map((count, index) => [toRouteCountKey(toStreamCountName(index), ''), count]));

export const sumScrapeReadings = (readings: readonly ScrapeReading[]): RouteCounts =>
  addRouteCounts(readings.flatMap(({ counts, failures }) => [counts, toStreamCounts(failures)]));

/** Returns stable's counts of the whole rollout. */
export const sumStableCounts = ({ counts, streams }: MetricState): RouteCounts => ({
  ...counts?.stable,
  ...toStreamCounts(streams.map(({ total }) => total.stable.failures)),
});

/** Returns the recent scrapes of both versions that began at or after a time. */
export const listScrapesSince = ({ recent }: MetricState, since: Ms): readonly ScrapeReading[] =>
  [...(recent?.readings.stable ?? []), ...(recent?.readings.canary ?? [])].filter(({ from }) => from >= since);

/** Returns the requests per millisecond of both versions. Each scrape target is measured over its own scrapes. */
export const computeServiceRequestRate = ({ recent }: MetricState, since: Ms): number => {
  let rate = 0;
  for (const readings of Object.values(recent?.readings ?? {})) {
    const newReadings = readings.filter(({ from }) => from >= since);
    for (const scrapes of Map.groupBy(newReadings, ({ pod }) => pod).values()) {
      const ms = scrapes.reduce((sum, { from, to }) => sum + to - from, 0);
      if (ms > 0) rate += scrapes.reduce((sum, { requests }) => sum + requests, 0) / ms;
    }
  }
  return rate;
};
