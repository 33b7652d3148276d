// Decides the quality of a source's counts, once, as its samples enter.

import { type CountQuality, pickLowestQuality } from '../../../base/model/count-quality.ts';
import type { MetricState } from '../../../base/model/metric.ts';
import type { ScrapeReading } from '../../../base/model/readings.ts';
import type { Sample, Series } from '../../../base/model/sample.ts';
import { maxBy, sumBy } from '../../../base/util/sums.ts';
import type { Ms } from '../../../base/util/units.ts';
import { groupByPod } from './intervals.ts';
import { listRequestSeries } from './new-series.ts';

/** Counters count as shared after this many leaps. Fewer could be a process that restarted soon after its start. */
const MIN_LEAPS = 3;
/** The points that are kept for each pod. A worker that seldom answers a scrape still leaps often enough in these. */
const MAX_POINTS = 40;

const findHighestValue = (points: Series['points']): number => maxBy(points, ([, value]) => value);

/** Returns the points of the series that reaches the highest value. */
export const findBusiestPoints = (series: readonly Series[]): Series['points'] =>
  series.toSorted((a, b) => findHighestValue(b.points) - findHighestValue(a.points))[0]?.points ?? [];

/** The clocks of two Prometheus replicas are assumed to differ by less than this. */
const MAX_REPLICA_LAG_MS: Ms = 10_000;

/** One restart makes up to two scrapes of each of two replicas look like a fall. */
const MAX_FALLS_OF_ONE_RESTART = 4;

/**
 * True if a point is below an earlier one, and a lagging Prometheus replica cannot be the cause. Two replicas may
 * answer in turn, so the point is compared with the latest that is at least two points and the whole lag older.
 */
const isFall = (points: Series['points'], [at, value]: Series['points'][number], index: number): boolean => {
  const candidates = points.slice(0, Math.max(0, index - 1));
  const [, earlierValue = 0] = candidates.findLast(([earlier]) => earlier <= at - MAX_REPLICA_LAG_MS) ?? [];
  return value < earlierValue;
};

/** True if a counter's falls are spread over more scrapes and more time than one restart explains. */
const keepsFalling = (points: Series['points']): boolean => {
  const falls = points.flatMap((point, index) => (isFall(points, point, index) ? [{ at: point[0], index }] : []));
  const [first, last] = [falls[0], falls.at(-1)];
  if (first === undefined || last === undefined) return false;
  return last.index - first.index >= MAX_FALLS_OF_ONE_RESTART && last.at - first.at > 2 * MAX_REPLICA_LAG_MS;
};

/**
 * Counts the scrapes in which a counter that has fallen gains over half of its highest value. A restarted one climbs
 * from near 0, so 900, 5, 15 has no leap. Shared counters jump between workers, so 900, 100, 910, 700 has two.
 */
const countLeaps = (points: Series['points']): number => {
  let [leaps, highest] = [0, 0];
  for (const [index, [, value]] of points.entries()) {
    const previous = points[index - 1]?.[1] ?? value;
    const hasFallen = Math.min(value, previous) < highest;
    highest = Math.max(highest, value);
    // This is the increase that a single counter would have had, which restarts from 0 when it falls.
    const increase = value < previous ? value : value - previous;
    if (hasFallen && 2 * increase > highest) leaps += 1;
  }
  return leaps;
};

/** True if a series shows the counters of several worker processes in turn, as when they share one metrics port. */
const isSharedByWorkers = (points: Series['points']): boolean =>
  countLeaps(points) >= MIN_LEAPS && keepsFalling(points);

/** All pods of a version run as many workers. A single pod among many has another problem. */
const MIN_SHARE_OF_PODS = 1 / 3;

const areManyShared = (pods: readonly Series['points'][]): boolean => {
  const sharedCount = pods.filter(isSharedByWorkers).length;
  return sharedCount > 0 && sharedCount >= MIN_SHARE_OF_PODS * pods.length;
};

/** True if worker processes share the counters in this history. Each pod is judged by its busiest series. */
export const areCountersShared = (history: Sample | null): boolean =>
  areManyShared(groupByPod(listRequestSeries(history)).map(findBusiestPoints));

/** Appends a sample's points to those kept for each pod's busiest series. `pointsOfPods` has only the sample's pods. */
const appendBusiestPoints = (before: MetricState['busiestPoints'], sample: Sample) => {
  const busiestPoints = { ...before };
  const pointsOfPods: Series['points'][] = [];
  for (const series of groupByPod(listRequestSeries(sample))) {
    const key = `${sample.version}|${series[0]?.pod ?? ''}`;
    const points = findBusiestPoints(series);
    // Samples overlap, so only the points from before this one are kept. A pod without any points starts again.
    const sampleStart = points[0]?.[0] ?? 0;
    const earlierPoints = (busiestPoints[key] ?? []).filter(([at]) => at < sampleStart);
    busiestPoints[key] = [...earlierPoints, ...points].slice(-MAX_POINTS);
    pointsOfPods.push(busiestPoints[key]);
  }
  return { busiestPoints, pointsOfPods };
};

/**
 * Lowers the quality of a version's counts to `unusable` if workers share its counters. It falls to `sample` if a limit
 * cut the read off (`isPartial`), or if a counter fell without a restart (`hasDrop`).
 */
export const withCountQuality = (metric: MetricState, sample: Sample, hasDrop: boolean): MetricState => {
  const { version } = sample;
  const lowerTo = (quality: CountQuality): MetricState['quality'] => ({
    ...metric.quality,
    [version]: pickLowestQuality(metric.quality[version], quality),
  });
  if (sample.isPartial) return { ...metric, quality: lowerTo('sample') };
  // From the first drop on, each pod's points are kept, because one poll has too few to show shared counters.
  const hasEverDropped = hasDrop || metric.busiestPoints !== undefined;
  if (!hasEverDropped) return metric;
  const { busiestPoints, pointsOfPods } = appendBusiestPoints(metric.busiestPoints, sample);
  if (areManyShared(pointsOfPods)) return { ...metric, busiestPoints, quality: lowerTo('unusable') };
  return { ...metric, busiestPoints, quality: hasDrop ? lowerTo('sample') : metric.quality };
};

/** A single process counts all of its probes, and those before its first scrape too. */
const MIN_SHARE_OF_PROBES = 0.75;

/** Returns one pod's mean rate of the requests that were subtracted as not from users. */
const measureProbesPerMs = (scrapes: readonly ScrapeReading[]): number =>
  sumBy(scrapes, ({ requests, rawRequests = requests }) => rawRequests - requests) /
  sumBy(scrapes, ({ from, to }) => to - from);

/**
 * True if the canary's scrapes may each show only one of several workers: its counts are not complete, it has only
 * one reading and that has requests, or it shows fewer probes than stable's pods get. A ready pod has answered its
 * probes, so the other workers must have counted them.
 */
export const mayCanaryHaveWorkers = ({ quality, recentScrapes }: MetricState): boolean => {
  const { canary = [], stable = [] } = recentScrapes?.readings ?? {};
  // A single increase may be the step from one worker's counters to another's, which looks like probes and a user.
  const mayBeStepBetweenWorkers = canary.length === 1 && sumBy(canary, ({ requests }) => requests) > 0;
  if (quality.canary !== 'complete' || mayBeStepBetweenWorkers) return true;
  if (canary.length === 0 || stable.length === 0) return false;
  return measureProbesPerMs(canary) < MIN_SHARE_OF_PROBES * measureProbesPerMs(stable);
};
