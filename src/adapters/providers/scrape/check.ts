import { closest } from 'fastest-levenshtein';
import { collectFindings, createFinding, type Finding } from '../../../base/findings/finding.ts';
import { formatMetricLocation } from '../../../base/model/metric-label.ts';
import { type CompiledSelector, toHistogramSumSelector } from '../../../base/promql/selectors.ts';
import {
  checkEmptySelector,
  EMPTY_DIAGNOSIS,
  type LabelTest,
  type SelectorDiagnosis,
  type SeriesIndex,
  toEmptyFailuresSelector,
} from '../rules/empty-selector.ts';
import { checkGaugesUsedAsCounters } from '../rules/gauges.ts';
import { formatSeriesLabels, MAX_EXAMPLE_SERIES, MAX_EXAMPLE_SERIES_LENGTH } from '../rules/message-format.ts';
import {
  type CounterQuery,
  getExposedLatencySelector,
  listMatchingScrapedSeries,
  type ScrapedSeries,
  type SelectorCompiler,
} from './counters.ts';
import type { PodScrape, ScrapeRound } from './rounds.ts';

// Runs the pre-flight checks of selectors against the pods' metrics endpoints.

const MAX_COMPARED_METRIC_NAMES = 2_000;

/** Prometheus adds these target labels when it scrapes. The pods do not expose them. */
const PROMETHEUS_TARGET_LABELS: readonly string[] = ['job', 'instance'];

/**
 * Returns the selector that must have series for stable. `failures` may have none, because stable may not have failed
 * yet. Without buckets it is the `_sum` selector, because a `_count` series may be a plain counter.
 */
const getRequestsOrHistogramSelector = (query: CounterQuery): { readonly key: string; readonly text: string } => {
  if (query.kind === 'counted') return { key: 'requests', text: query.requests };
  const sums = query.form === undefined ? null : toHistogramSumSelector(getExposedLatencySelector(query));
  return { key: 'histogram', text: sums ?? query.histogram };
};

export interface MetricDiscovery {
  readonly metric: string;
  /** True if the scraped pods expose series for the metric's `requests` or `histogram` selector. */
  readonly isExposed: boolean;
  readonly findings: readonly Finding[];
  /** Informational findings that only `command: plan` shows. */
  readonly planNotes?: readonly Finding[];
}

/** Checks whether the scraped pods expose a query's metric, and reports any problems with its selectors. */
export const discoverMetricOnPods = async (
  query: CounterQuery,
  round: ScrapeRound | null,
  selectors: SelectorCompiler,
): Promise<MetricDiscovery> => {
  const { metric } = query;
  const selectorTexts = query.kind === 'latency' ? [query.histogram] : [query.requests, query.failures];
  const invalidSelector = selectorTexts.map(selectors).find((selector) => !selector.ok);
  if (invalidSelector !== undefined)
    return { metric, isExposed: false, findings: [buildInvalidQueryFinding(query, invalidSelector.problem)] };
  // A failed scrape is reported once for the pods, not once for each metric.
  if (round?.kind !== 'read' || round.podScrapes.length === 0) return { metric, isExposed: false, findings: [] };
  const selector = selectors(getRequestsOrHistogramSelector(query).text);
  if (!selector.ok) return { metric, isExposed: false, findings: [] };
  const isExposed = round.podScrapes.some((reading) => listMatchingScrapedSeries(selector.value, reading).length > 0);
  if (!isExposed)
    return { metric, isExposed, findings: [buildScrapeNoDataFinding(query, selector.value, round.podScrapes)] };
  const { findings, planNotes } = await checkEmptyFailuresSelector(query, selector.value, round.podScrapes, selectors);
  return {
    metric,
    isExposed,
    findings: [
      ...collectFindings((report) => checkGaugesUsedAsCounters(query, createGaugeDetector(round.podScrapes), report)),
      ...findings,
    ],
    planNotes,
  };
};

/**
 * Some exporters declare counters as gauges, so a name ending in `_total`, `_count` or `_bucket` overrides the `# TYPE`
 * line.
 */
const createGaugeDetector =
  (readings: readonly PodScrape[]) =>
  (name: string): string | null =>
    !/_(total|count|bucket)$/.test(name) &&
    readings.some(({ series }) => series.some((sample) => sample.isGauge === true && sample.name === name))
      ? "is a gauge according to the pods' `# TYPE` line"
      : null;

const checkEmptyFailuresSelector = async (
  query: CounterQuery,
  requests: CompiledSelector,
  readings: readonly PodScrape[],
  selectors: SelectorCompiler,
): Promise<SelectorDiagnosis> => {
  if (query.kind !== 'counted') return EMPTY_DIAGNOSIS;
  const failures = selectors(query.failures);
  if (!failures.ok) return EMPTY_DIAGNOSIS;
  const hasFailureSeries = readings.some((reading) => listMatchingScrapedSeries(failures.value, reading).length > 0);
  if (hasFailureSeries) return EMPTY_DIAGNOSIS;
  return checkEmptySelector(
    createScrapedSeriesIndex(readings),
    toEmptyFailuresSelector(query.metric, failures.value, requests),
  );
};

const buildInvalidQueryFinding = (query: CounterQuery, reason: string): Finding =>
  createFinding('query-rejected', { where: formatMetricLocation(query.metric), message: `Invalid query: ${reason}.` });

/** Reports why a selector matches nothing on the scraped pods: an unknown metric, label or value. */
const buildScrapeNoDataFinding = (
  query: CounterQuery,
  selector: CompiledSelector,
  readings: readonly PodScrape[],
): Finding => {
  const { key, text } = getRequestsOrHistogramSelector(query);
  const explanation = explainEmptyScrapeSelector(text, selector, readings);
  return createFinding('query-no-data', {
    where: formatMetricLocation(query.metric),
    message: `\`${key}\` has no data for stable. ${explanation.text}`,
    advice: explanation.advice,
  });
};

const explainEmptyScrapeSelector = (text: string, selector: CompiledSelector, readings: readonly PodScrape[]) => {
  const { metric } = selector;
  if (metric === null) return { text: `${text} matches no series.`, advice: 'Check the metric name.' };
  const metricSeries = readings.flatMap((reading) =>
    listMatchingScrapedSeries({ ...selector, matchesLabels: () => true }, reading),
  );
  if (metricSeries.length === 0) {
    const closestName = findClosestMetricName(metric, readings);
    return {
      text: `None of the scraped pods exposes the metric ${JSON.stringify(metric)}.`,
      advice:
        closestName === null ? 'Check the metric name, port and path.' : `Did you mean ${JSON.stringify(closestName)}?`,
    };
  }
  const unknownLabels = selector.labels.filter((label) => metricSeries.every(({ labels }) => !labels.has(label)));
  const unknownLabelsText = unknownLabels.length === 0 ? '' : ` Unknown labels: ${unknownLabels.join(', ')}.`;
  return {
    text: `${text} matches no series.${unknownLabelsText} Example series: ${metricSeries
      .slice(0, MAX_EXAMPLE_SERIES)
      .map(({ labels }) => formatSeriesLabels([...labels]))
      .join(', ')}.`,
    advice: unknownLabels.some((label) => PROMETHEUS_TARGET_LABELS.includes(label))
      ? `${PROMETHEUS_TARGET_LABELS.join(' and ')} are labels that Prometheus adds. Directly scraped series have namespace, pod and container.`
      : 'Check the label values, and that stable gets traffic.',
  };
};

/**
 * Returns the scraped metric name with the smallest edit distance to the requested one, or null if the pods expose no
 * metrics.
 */
const findClosestMetricName = (metric: string, readings: readonly PodScrape[]): string | null => {
  const names = [...new Set(readings.flatMap(({ series }) => series.map(({ name }) => name)))];
  return names.length === 0
    ? null
    : closest(metric, names.slice(0, MAX_COMPARED_METRIC_NAMES)).slice(0, MAX_EXAMPLE_SERIES_LENGTH);
};

const MAX_LABEL_VALUES = 100;

const satisfiesAllLabelMatchers = (labels: ReadonlyMap<string, string>, matchers: readonly LabelTest[]): boolean =>
  matchers.every(({ label, matches }) => matches(labels.get(label) ?? ''));

/**
 * Looks up a metric's series, labels and values in the scraped pods. Unlike Prometheus, pods have no history to search.
 */
export const createScrapedSeriesIndex = (readings: readonly PodScrape[]): SeriesIndex => {
  const listMetricSeries = (metric: string): readonly ScrapedSeries[] => {
    const metricSelector = {
      metric,
      matchers: [],
      matchesName: (name: string) => name === metric,
      matchesLabels: () => true,
    };
    return readings.flatMap((reading) => listMatchingScrapedSeries(metricSelector, reading));
  };
  return {
    has: async (metric, matchers) =>
      listMetricSeries(metric).some(({ labels }) => satisfiesAllLabelMatchers(labels, matchers)) ? 'now' : 'never',
    sampleLabels: async (metric, matchers) => {
      const matchingSeries = listMetricSeries(metric).filter(({ labels }) =>
        satisfiesAllLabelMatchers(labels, matchers),
      );
      return new Map(matchingSeries.flatMap(({ labels }) => [...labels]));
    },
    listLabelValues: async (metric, label, matchers) => {
      const counts = new Map<string, number>();
      for (const { labels } of listMetricSeries(metric)) {
        if (!satisfiesAllLabelMatchers(labels, matchers)) continue;
        const value = labels.get(label);
        if (value !== undefined) counts.set(value, (counts.get(value) ?? 0) + 1);
      }
      const valuesByFrequency = [...counts].sort(([, a], [, b]) => b - a).map(([value]) => value);
      return valuesByFrequency.length < MAX_LABEL_VALUES ? valuesByFrequency : null;
    },
  };
};
