// Names the counters that a query reads, and fetches them without aggregation.

import type { BoundQuery } from '../../../base/model/sample.ts';
import {
  addSelectorMatchers,
  buildRangeQuery,
  toHistogramSumSelector,
  unwrapNativeHistogramCount,
} from '../../../base/promql/selectors.ts';
import { type Ms, ok } from '../../../base/util/units.ts';
import {
  fetchAtScrapeTimes,
  listScrapeTargetLabels,
  type SubqueryStep,
  selectSampleInStep,
  type TimeRange,
} from './aggregation/subquery.ts';
import type { PrometheusQueryResult, RunQuery } from './response.ts';

export type CounterOrLatencyQuery = BoundQuery & { readonly kind: 'counted' | 'latency' };

/** One set of counters, such as a metric's failures or a histogram's buckets. */
export interface CounterSource {
  readonly role: 'requests' | 'failures' | 'buckets' | 'sums';
  readonly selector: string;
  /** The PromQL function that extracts the counter from a native histogram. Unset for ordinary series. */
  readonly histogramFunction?: 'histogram_count' | 'histogram_sum';
}

/** Returns the source of a metric's `requests` or `failures`. */
export const getCountedSource = (
  query: BoundQuery & { kind: 'counted' },
  role: 'requests' | 'failures',
): CounterSource => {
  const selector = unwrapNativeHistogramCount(query[role]);
  return selector === query[role] ? { role, selector } : { role, selector, histogramFunction: 'histogram_count' };
};

export const getRequestCounterSource = (query: CounterOrLatencyQuery): CounterSource => {
  if (query.kind === 'counted') return getCountedSource(query, 'requests');
  const selector = query.histogram;
  if (query.form === 'native') return { role: 'requests', selector, histogramFunction: 'histogram_count' };
  return { role: query.form === 'summary' ? 'requests' : 'buckets', selector };
};

/** Returns null if the histogram's selector does not show which series hold its sums. */
export const getSumCounterSource = ({ histogram, form }: BoundQuery & { kind: 'latency' }): CounterSource | null => {
  if (form === 'native') return { role: 'sums', selector: histogram, histogramFunction: 'histogram_sum' };
  const selector = toHistogramSumSelector(histogram);
  return selector === null ? null : { role: 'sums', selector };
};

export const narrowCounterSource = (source: CounterSource, matchers: readonly string[]): CounterSource => ({
  ...source,
  selector: addSelectorMatchers(source.selector, matchers),
});

/** Selects one series of each classic histogram, or all series of any other source. */
export const selectTotalSeries = ({ role, selector }: CounterSource): string =>
  addSelectorMatchers(selector, role === 'buckets' ? ['le="+Inf"'] : []);

/** A native histogram is selected plainly, because Prometheus 2.42 returns no histogram from `last_over_time`. */
export const selectCountersInStep = ({ selector, histogramFunction }: CounterSource, step: SubqueryStep): string =>
  histogramFunction === undefined
    ? selectSampleInStep(selector, step)
    : `${histogramFunction}(${selector}${step.offsetModifier})`;

/** Native histograms are read in steps of this length. If scrapes are more frequent, only some of them are read. */
const NATIVE_STEP_MS: Ms = 4_000;

/**
 * Fetches each series of a source with its scrape times. Prometheus extracts the counters of a native histogram,
 * because a raw point would list every bucket with both its boundaries.
 */
export const fetchCounterSeries = async (
  runQuery: RunQuery,
  { replicaLabels }: Pick<BoundQuery, 'replicaLabels'>,
  source: CounterSource,
  range: TimeRange,
  signal: AbortSignal,
): Promise<PrometheusQueryResult> => {
  const { selector, histogramFunction } = source;
  if (histogramFunction === undefined)
    return runQuery(buildRangeQuery(selector, `${Math.round(range.to - range.from)}ms`), range.to, signal);
  const buildExpressions = (step: SubqueryStep): readonly string[] => [selectCountersInStep(source, step)];
  const targetLabels = listScrapeTargetLabels(replicaLabels);
  const subquery = { buildExpressions, selector, timestampSelector: selector, targetLabels, stepMs: NATIVE_STEP_MS };
  const response = await fetchAtScrapeTimes(runQuery, subquery, range, signal);
  return response.ok ? ok({ type: 'matrix', series: response.value.series }) : response;
};
