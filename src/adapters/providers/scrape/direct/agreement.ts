import { parseSeriesLabels, type Series } from '../../../../base/model/sample.ts';
import { compileSelector } from '../../../../base/promql/selectors.ts';
import type { CounterQuery } from '../counters.ts';
import { type CounterSample, pairPrometheusAndScrapedSeries } from './series-pairing.ts';

/**
 * A series that a pod exposes but Prometheus lacks is tolerated up to this counter value, because it may have appeared
 * after Prometheus's last scrape.
 */
const MAX_NEW_COUNTER_VALUE = 3;

export const listRequestCountSeries = (sample: CounterSample): readonly Series[] =>
  sample.kind === 'counters' ? sample.requests : sample.buckets.filter(({ bound }) => !Number.isFinite(bound));

export const getLastSeriesPoint = ({ points }: Series): Series['points'][number] => points.at(-1) ?? [0, 0];

/** Keeps only the series that were present in their pod's latest scrape. */
const filterSeriesInLatestScrape = (series: readonly Series[]): readonly Series[] =>
  [...Map.groupBy(series, ({ pod }) => pod).values()].flatMap((podSeries) => {
    const latestTime = Math.max(...podSeries.map((podCounter) => getLastSeriesPoint(podCounter)[0]));
    return podSeries.filter((podCounter) => getLastSeriesPoint(podCounter)[0] === latestTime);
  });

/**
 * True if a direct scrape of the pods, taken after Prometheus was queried, has the same counters as Prometheus. If
 * Prometheus relabels, drops or duplicates series, the same selector would count different requests in the two sources.
 */
export const doesScrapeMatchPrometheus = (
  query: CounterQuery,
  prometheusSample: CounterSample,
  scrapedSample: CounterSample,
): boolean => {
  const [prometheusPods, scrapedPods] = [prometheusSample, scrapedSample].map(
    (sample) => new Set(listRequestCountSeries(sample).map(({ pod }) => pod)),
  );
  const isFromSharedPod = ({ pod }: Series): boolean =>
    prometheusPods?.has(pod) === true && scrapedPods?.has(pod) === true;
  const [prometheusSeries, scrapedSeries] = [
    listRequestCountSeries(prometheusSample).filter(isFromSharedPod),
    listRequestCountSeries(scrapedSample).filter(isFromSharedPod),
  ];
  const scrapedIdByPrometheusId = pairPrometheusAndScrapedSeries(prometheusSeries, scrapedSeries);
  const pairedIds = new Set(scrapedIdByPrometheusId.values());
  const values = new Map(scrapedSeries.map((series) => [series.id, getLastSeriesPoint(series)[1]]));
  const matcherLabels = listMatcherLabelNames(query);
  const hasConsistentMatch = (series: Series): boolean => {
    const scrapedId = scrapedIdByPrometheusId.get(series.id);
    if (scrapedId === undefined || (values.get(scrapedId) ?? 0) < getLastSeriesPoint(series)[1]) return false;
    const [a, b] = [parseSeriesLabels(series.id), parseSeriesLabels(scrapedId)];
    return matcherLabels.every((label) => a.get(label) === b.get(label));
  };
  return (
    scrapedIdByPrometheusId.size > 0 &&
    pairedIds.size === scrapedIdByPrometheusId.size &&
    filterSeriesInLatestScrape(prometheusSeries).every(hasConsistentMatch) &&
    scrapedSeries.every(
      (series) => pairedIds.has(series.id) || getLastSeriesPoint(series)[1] <= MAX_NEW_COUNTER_VALUE,
    ) &&
    hasScrapedFailureSeries(prometheusSample, scrapedSample, isFromSharedPod)
  );
};

/**
 * True if the pods expose at least one of the `failures` series that Prometheus has, or if it has none. Otherwise
 * another component may export the failure metric, and a direct scrape of the pods would miss every failure.
 */
const hasScrapedFailureSeries = (
  prometheusSample: CounterSample,
  scrapedSample: CounterSample,
  isFromSharedPod: (series: Series) => boolean,
): boolean => {
  if (prometheusSample.kind !== 'counters' || scrapedSample.kind !== 'counters') return true;
  const prometheusSeries = prometheusSample.failures.filter((series) => series.pod === null || isFromSharedPod(series));
  return (
    prometheusSeries.length === 0 || pairPrometheusAndScrapedSeries(prometheusSeries, scrapedSample.failures).size > 0
  );
};

const listMatcherLabelNames = (query: CounterQuery): readonly string[] => {
  const selectorTexts = query.kind === 'latency' ? [query.histogram] : [query.requests, query.failures];
  return selectorTexts
    .map(compileSelector)
    .filter((selector) => selector.ok)
    .flatMap(({ value }) => value.matchers.map(({ label }) => label));
};
