// Runs the pre-flight checks of a latency histogram.

import type { ReportFinding } from '../../../base/findings/finding.ts';
import { formatMetricLocation } from '../../../base/model/metric-label.ts';
import type { BoundQuery } from '../../../base/model/sample.ts';
import { type LabelledSeries, listQuerySelectors, type SelectorText } from '../../../base/promql/selectors.ts';
import { fetchRepresentativeSeries } from './aggregation/size.ts';
import { getRequestCounterSource, getSumCounterSource } from './counter-source.ts';
import type { EmptySelectorExplanation, QueryCheckResult } from './findings.ts';
import { aboutMissingData, explainEmptySelector, reportQueryError } from './findings.ts';
import type { RunQuery } from './response.ts';
import { NO_BOUNDS_MESSAGE } from './sample.ts';
import { parseBucketUpperBound, toHistogramBucketSeries } from './series.ts';

type LatencyQuery = BoundQuery & { readonly kind: 'latency' };

/** Checks that stable's classic histogram has data, has a `+Inf` bucket, and has the configured bucket boundary. */
export const checkLatencyQuery = async (
  runQuery: RunQuery,
  query: LatencyQuery,
  signal: AbortSignal,
  report: ReportFinding,
): Promise<QueryCheckResult> => {
  if (query.form !== undefined) return checkCountAndSum(runQuery, query, signal, report);
  const response = await fetchRepresentativeSeries(runQuery, query, getRequestCounterSource(query), null, signal);
  if (!response.ok) {
    reportQueryError(query, response.problem, report);
    return { rawSeries: [] };
  }
  const { series } = response.value;
  if (series.length > 0) {
    checkHistogramBounds(query, series, report);
    return { rawSeries: series };
  }
  const explanations = await Promise.all(
    listQuerySelectors(query.histogram).map((selector) => explainEmptyHistogram(runQuery, query, selector, signal)),
  );
  report('query-no-data', aboutMissingData(query, '`histogram` has no data for stable.', explanations));
  return { rawSeries: [] };
};

/** Checks that stable has both series from which a mean latency is computed. */
const checkCountAndSum = async (
  runQuery: RunQuery,
  query: LatencyQuery,
  signal: AbortSignal,
  report: ReportFinding,
): Promise<QueryCheckResult> => {
  const { selector, histogramFunction } = getSumCounterSource(query) ?? getRequestCounterSource(query);
  const sums = histogramFunction === undefined ? selector : `${histogramFunction}(${selector})`;
  const response = await runQuery(`count(${sums}) and count(${query.histogram})`, null, signal);
  // A provider without native histograms rejects `histogram_sum` as an unknown function.
  if (!response.ok && (histogramFunction === undefined || response.problem.code !== 'metric-invalid')) {
    reportQueryError(query, response.problem, report);
    return { rawSeries: [] };
  }
  const hasData = response.ok && response.value.series.length > 0;
  if (!hasData) report('query-no-data', aboutMissingData(query, `${sums} has no data for stable.`, []));
  // The preset's request counter already shows the scrape interval.
  return { rawSeries: [] };
};

const checkHistogramBounds = (query: LatencyQuery, series: readonly LabelledSeries[], report: ReportFinding): void => {
  if (series.some(({ labels }) => parseBucketUpperBound(labels) === null)) {
    report('histogram-missing-buckets', {
      where: formatMetricLocation(query.metric),
      message: `Invalid query: ${NO_BOUNDS_MESSAGE}.`,
      advice: 'Select `NAME_bucket` series only.',
    });
    return;
  }
  const bounds = listBoundsPerHistogram(query, series);
  if (bounds.some((histogramBounds) => !histogramBounds.has(Number.POSITIVE_INFINITY))) {
    report('histogram-missing-buckets', {
      where: formatMetricLocation(query.metric),
      message: 'The histogram has no le="+Inf" bucket, so the total request count is unknown.',
      advice: 'Check that the selector and relabelling do not drop it.',
    });
    return;
  }
  const { bound = null } = query;
  if (bound === null || bounds.every((histogramBounds) => histogramBounds.has(bound))) return;
  const message = `The histogram has no bucket boundary at ${bound}, so slower requests cannot be counted.`;
  report('histogram-unknown-bound', {
    where: formatMetricLocation(query.metric),
    message,
    advice: suggestNearestBucketBounds(bound, bounds),
  });
};

/**
 * Lists the bucket boundaries of each histogram that the selector matches. There is one histogram for each label set,
 * such as pod and code.
 */
const listBoundsPerHistogram = (
  query: LatencyQuery,
  series: readonly LabelledSeries[],
): readonly ReadonlySet<number>[] => {
  const boundsById = new Map<string, Set<number>>();
  for (const { id, bound } of toHistogramBucketSeries(series, query.replicaLabels)) {
    boundsById.set(id, (boundsById.get(id) ?? new Set<number>()).add(bound));
  }
  return [...boundsById.values()];
};

/** Suggests the nearest histogram bucket boundaries that all series share. */
const suggestNearestBucketBounds = (bound: number, bounds: readonly ReadonlySet<number>[]): string => {
  if (bounds.every(({ size }) => size === 1))
    return 'Its only bucket is `+Inf`. Remove `bound` to compare mean latency, or export classic buckets.';
  // The user may have given milliseconds instead of seconds, or the reverse.
  const convertedBound = [bound / 1000, bound * 1000].find((candidate) =>
    bounds.every((histogramBounds) => histogramBounds.has(candidate)),
  );
  if (convertedBound !== undefined)
    return `Its unit is ${convertedBound < bound ? 'seconds' : 'milliseconds'}. Use ${convertedBound}.`;
  const sharedBounds = [...(bounds[0] ?? [])].filter(
    (candidate) => bounds.every((histogramBounds) => histogramBounds.has(candidate)) && Number.isFinite(candidate),
  );
  const sortedBounds = sharedBounds.toSorted((a, b) => a - b);
  const below = sortedBounds.findLast((candidate) => candidate < bound);
  const above = sortedBounds.find((candidate) => candidate > bound);
  const nearest = [below, above].filter((candidate) => candidate !== undefined);
  return nearest.length === 0
    ? 'Its series have no bucket boundary in common.'
    : `Use an existing boundary. Nearest: ${nearest.join(' and ')}.`;
};

const BUCKET_SUFFIX = '_bucket';

/**
 * Explains why a histogram selector matches no series. Two causes are checked before the general ones: a native
 * histogram has no `_bucket` series, and the `_bucket` suffix is easily forgotten.
 */
const explainEmptyHistogram = async (
  runQuery: RunQuery,
  query: LatencyQuery,
  selector: SelectorText,
  signal: AbortSignal,
): Promise<EmptySelectorExplanation> => {
  const { text, metric } = selector;
  const hasSeries = async (expression: string): Promise<boolean> => {
    const response = await runQuery(`count(${expression})`, null, signal);
    return response.ok && response.value.series.length > 0;
  };
  const toNameSelector = (name: string): string => `{__name__=${JSON.stringify(name)}}`;
  if (metric?.endsWith(BUCKET_SUFFIX) === true) {
    const base = metric.slice(0, -BUCKET_SUFFIX.length);
    // A result from `histogram_count` proves that the metric is a native histogram. The function returns nothing for
    // ordinary float series, and fails on providers without native histograms.
    if (!(await hasSeries(toNameSelector(metric))) && (await hasSeries(`histogram_count(${toNameSelector(base)})`))) {
      return {
        text: `${text} matches no series. ${base} is a native histogram, which has no \`${BUCKET_SUFFIX}\` series.`,
        advice: 'Use a preset, configure Prometheus to keep classic buckets too, or analyse a quantile with `query`.',
      };
    }
  } else if (metric !== null && (await hasSeries(toNameSelector(`${metric}${BUCKET_SUFFIX}`)))) {
    return { text: `${text} matches no series.`, advice: `Select the buckets: ${metric}${BUCKET_SUFFIX}.` };
  }
  return explainEmptySelector(runQuery, query, selector, signal);
};
