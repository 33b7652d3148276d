// Names the counters that a query reads, and fetches them without aggregation.

import type { BoundQuery } from '../../../base/model/sample.ts';
import type { LabelMatcher } from '../../../base/promql/matcher.ts';
import {
  addSelectorMatchers,
  buildRangeQuery,
  compileSelector,
  type LabelledSeries,
  toHistogramSumSelector,
  unwrapNativeHistogramCount,
} from '../../../base/promql/selectors.ts';
import { type Ms, ok, type Result } from '../../../base/util/units.ts';
import {
  fetchAtScrapeTimes,
  listScrapeTargetLabels,
  type SubqueryStep,
  selectSampleInStep,
  type TimeRange,
} from './aggregation/subquery.ts';
import type { PrometheusQueryResult, QueryProblem, RunQuery } from './response.ts';

export type CounterOrLatencyQuery = BoundQuery & { readonly kind: 'counted' | 'latency' };

/** One set of counters, such as a metric's failures or a histogram's buckets. */
export interface CounterSource {
  readonly role: 'requests' | 'failures' | 'buckets' | 'sums';
  readonly selector: string;
  /** The PromQL function that extracts the counter from a native histogram. Unset for ordinary series. */
  readonly histogramFunction?: 'histogram_count' | 'histogram_sum';
}

export interface CounterSeries extends LabelledSeries {
  readonly role: CounterSource['role'];
}

export type CountersResult = Result<readonly CounterSeries[], QueryProblem>;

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

/** True if every series that passes all of `matchers` also passes `other`. */
const impliesMatcher = (matchers: readonly LabelMatcher[], other: LabelMatcher): boolean =>
  matchers.some(({ label, operator, value, matches }) => {
    if (label !== other.label) return false;
    if (operator === '=') return other.matches(value);
    return other.operator === '!=' ? !matches(other.value) : operator === other.operator && value === other.value;
  });

/** True if `failures` can only select some of the series of `requests`. */
const areFailuresAmongRequests = (requests: CounterSource, failures: CounterSource): boolean => {
  const [all, some] = [compileSelector(requests.selector), compileSelector(failures.selector)];
  if (!all.ok || !some.ok || requests.histogramFunction !== failures.histogramFunction) return false;
  if (requests.selector === failures.selector) return true;
  const isSameMetric = all.value.metric !== null && all.value.metric === some.value.metric;
  return isSameMetric && all.value.matchers.every((matcher) => impliesMatcher(some.value.matchers, matcher));
};

/**
 * Lists the sources that a query needs, with the requests first. Failures that are among the raw requests need no
 * query. Sums always do, because they merge the routes on which `failures` may filter.
 */
export const listCounterSources = (query: CounterOrLatencyQuery, isAggregated: boolean): readonly CounterSource[] => {
  const requests = getRequestCounterSource(query);
  const other = query.kind === 'counted' ? getCountedSource(query, 'failures') : getSumCounterSource(query);
  if (other === null) return [requests];
  return other.role === 'failures' && !isAggregated && areFailuresAmongRequests(requests, other)
    ? [requests]
    : [requests, other];
};

/** Selects the current value of each counter. */
export const selectCounters = ({ selector, histogramFunction }: CounterSource): string =>
  histogramFunction === undefined ? selector : `${histogramFunction}(${selector})`;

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
