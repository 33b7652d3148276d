// Measures a symptom in the whole service, which is the sum of both versions.

import { FAILED_KEY, REQUESTS_KEY, toCountKey } from '../../../base/model/count-keys.ts';
import type { EvidenceStream } from '../../../base/model/evidence.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import {
  addRouteCounts,
  type RouteCounts,
  type ScrapeReading,
  scaleRouteCounts,
  sumMatchingCounts,
  sumOverRoutes,
} from '../../../base/model/readings.ts';
import type { Symptom } from '../../../base/model/recheck.ts';
import { isClientError, toStatusGroup } from '../../../base/promql/statuses.ts';
import { maxBy, sumBy } from '../../../base/util/sums.ts';
import type { Ms } from '../../../base/util/units.ts';
import { computeFailureRatio } from '../statistics/evidence.ts';
import { getLastScrapeTime, MAX_SCRAPE_INTERVALS_APART } from './alignment.ts';
import { groupByPod } from './intervals.ts';

/** The count name of a symptom that covers every 3xx and 4xx status. */
export const CLIENT_ERRORS_KEY = 'client-errors';

/** The symptom of requests that hang is the service's rate of responses. */
export const UNANSWERED: Symptom = { signal: 'unanswered', countKind: REQUESTS_KEY, route: null };

/** Returns the count name of the failed or slow requests in a metric's sequential test with this index. */
export const toStreamCountName = (index: number): string => `stream-${index}`;

/** An error metric has a single sequential test. */
export const ERROR_STREAM_INDEX = 0;
/** The failed requests of an error metric, on all routes. */
export const ALL_ERRORS: Symptom = { signal: 'errors', countKind: toStreamCountName(ERROR_STREAM_INDEX), route: null };

/** Counts the responses with a symptom. A 3xx or 4xx status counts under its group, and under all client errors. */
export const countSymptom = (counts: RouteCounts, { countKind, route }: Pick<Symptom, 'countKind' | 'route'>): number =>
  sumMatchingCounts(counts, (name, countRoute) => {
    if (route !== null && route !== countRoute) return false;
    if (!isClientError(name)) return name === countKind;
    return countKind === CLIENT_ERRORS_KEY || countKind === toStatusGroup(name);
  });

export const countAllRequests = (counts: RouteCounts): number => sumOverRoutes(counts, REQUESTS_KEY);

/** Counts the responses that were errors, redirects or client errors, on one route or on all. */
export const countUnsuccessfulResponses = (counts: RouteCounts, route: string | null): number =>
  countSymptom(counts, { countKind: FAILED_KEY, route }) +
  countSymptom(counts, { countKind: CLIENT_ERRORS_KEY, route });

/** Turns each sequential test's failed or slow requests into a count without a route, which a symptom can name. */
const toStreamCounts = (failures: readonly number[]): RouteCounts =>
  Object.fromEntries(failures.map((count, index) => [toCountKey(toStreamCountName(index), ''), count]));

/** Sums the scrapes' counts by route, together with their failed or slow requests in each sequential test. */
export const sumScrapeReadings = (readings: readonly ScrapeReading[]): RouteCounts =>
  addRouteCounts(readings.flatMap(({ counts, failures }) => [counts, toStreamCounts(failures)]));

/**
 * Returns stable's failed or slow requests in one sequential test, on the scale of `counts`. Its latency counts start
 * again when a pod is found sick, but the test's totals go on. Their failure ratio is then applied to the counts.
 */
const countStableFailures = ({ counts, sickPod }: MetricState, { total }: EvidenceStream): number =>
  sickPod === undefined
    ? total.stable.failures
    : computeFailureRatio(total.stable) * countAllRequests(counts?.stable ?? {});

/** Returns the whole rollout's counts of the version that is not under test, in the form of `sumScrapeReadings`. */
export const sumReferenceCounts = (metric: MetricState): RouteCounts => {
  const { counts, streams, versionUnderTest } = metric;
  if (versionUnderTest === 'stable')
    return { ...counts?.canary, ...toStreamCounts(streams.map(({ total }) => total.canary.failures)) };
  return { ...counts?.stable, ...toStreamCounts(streams.map((stream) => countStableFailures(metric, stream))) };
};

/** Lists the recent scrapes of each scrape target of both versions. Targets without a selected scrape have none. */
const listScrapesByTarget = (
  { recentScrapes }: MetricState,
  isSelected: (scrape: ScrapeReading) => boolean,
): readonly (readonly ScrapeReading[])[] =>
  Object.values(recentScrapes?.readings ?? {}).flatMap((readings) =>
    groupByPod(readings).map((scrapes) => scrapes.filter(isSelected)),
  );

const sumScrapedMs = (scrapes: readonly ScrapeReading[]): Ms => sumBy(scrapes, ({ from, to }) => to - from);

/**
 * Sums the selected scrapes of both versions, except a sick pod's. Each target is scaled to the targets' mean time,
 * because the scrapes are not simultaneous. A pod with one more scrape than the others would otherwise weigh too much.
 */
export const sumServiceCounts = (metric: MetricState, isSelected: (scrape: ScrapeReading) => boolean): RouteCounts => {
  const isCounted = (scrape: ScrapeReading): boolean => isSelected(scrape) && scrape.pod !== metric.sickPod?.name;
  const targets = listScrapesByTarget(metric, isCounted).filter((scrapes) => sumScrapedMs(scrapes) > 0);
  const meanMs = sumScrapedMs(targets.flat()) / targets.length;
  return addRouteCounts(
    targets.map((scrapes) => scaleRouteCounts(sumScrapeReadings(scrapes), meanMs / sumScrapedMs(scrapes))),
  );
};

/** Returns the time for which every scrape target has been observed since `since`. It is 0 until all were scraped. */
export const computeObservedMs = (metric: MetricState, since: Ms, scrapeMs: Ms): Ms => {
  const targets = listScrapesByTarget(metric, () => true);
  const newest = maxBy(targets, getLastScrapeTime);
  const maxLagMs = MAX_SCRAPE_INTERVALS_APART * scrapeMs;
  // A target whose scrapes have stopped, such as a deleted pod, is not waited for.
  const liveTargets = targets.filter((scrapes) => newest - getLastScrapeTime(scrapes) <= maxLagMs);
  const observedTimes = liveTargets.map((scrapes) => sumScrapedMs(scrapes.filter(({ from }) => from >= since)));
  return observedTimes.length === 0 ? 0 : Math.min(...observedTimes);
};

/** Returns the requests per millisecond of both versions. Each scrape target is measured over its own scrapes. */
export const computeServiceRequestRate = (metric: MetricState, since: Ms): number => {
  let rate = 0;
  for (const scrapes of listScrapesByTarget(metric, ({ from }) => from >= since)) {
    const ms = sumScrapedMs(scrapes);
    if (ms > 0) rate += sumBy(scrapes, ({ requests }) => requests) / ms;
  }
  return rate;
};
