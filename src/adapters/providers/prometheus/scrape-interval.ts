import type { LabelledSeries } from '../../../base/promql/selectors.ts';
import type { Ms } from '../../../base/util/units.ts';

/** A series needs this many gaps between its points for their median to be reliable. */
const MIN_GAPS_FOR_MEDIAN = 3;

/**
 * Estimates the scrape interval as the median gap of the slowest series. Returns null if no series has two points. If
 * all series have few points, the shortest gap is used, because a missed scrape only ever makes a gap longer.
 */
export const estimateScrapeInterval = (series: readonly LabelledSeries[]): Ms | null => {
  const gaps = series.map(({ points }) => computeSortedPointGaps(points));
  const medians = gaps
    .filter((seriesGaps) => seriesGaps.length >= MIN_GAPS_FOR_MEDIAN)
    .map((seriesGaps) => seriesGaps[Math.floor(seriesGaps.length / 2)] ?? 0);
  if (medians.length > 0) return medians.reduce((slowest, median) => Math.max(slowest, median));
  const shortestGaps = gaps.flatMap((seriesGaps) => seriesGaps[0] ?? []);
  return shortestGaps.length === 0 ? null : shortestGaps.reduce((shortestSoFar, gap) => Math.min(shortestSoFar, gap));
};

/** Returns the time between consecutive points, in ascending order. */
const computeSortedPointGaps = (points: LabelledSeries['points']): readonly Ms[] => {
  const gaps = points.slice(1).map(([at], index) => at - (points[index]?.[0] ?? at));
  return gaps.filter((gap) => gap > 0).sort((a, b) => a - b);
};
