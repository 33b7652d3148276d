// Chooses for each metric whether its counters are read raw or as sums, and keeps that choice for the whole job.

import type { BoundQuery } from '../../../base/model/sample.ts';
import type { LabelledSeries } from '../../../base/promql/selectors.ts';
import { type Ms, ok, type Result } from '../../../base/util/units.ts';
import { buildSumSubquery, fetchSummedCounters, type LocallySummedPods } from './aggregation/fetch-sums.ts';
import { type AggregationPlan, planAggregation } from './aggregation/plan.ts';
import { fetchAtScrapeTimes, type TimeRange } from './aggregation/subquery.ts';
import {
  type CounterOrLatencyQuery,
  type CounterSource,
  fetchCounterSeries,
  getRequestCounterSource,
  listCounterSources,
  narrowCounterSource,
} from './counter-source.ts';
import type { PrometheusQueryResult, QueryProblem, RunQuery } from './response.ts';

/**
 * How far before the requested time range counters are read, so that each series has a previous point. It equals
 * Prometheus's default lookback delta.
 */
export const COUNTER_LOOKBACK_MS: Ms = 5 * 60_000;

/**
 * The lookback for histograms, and the shortest range for sums. It is shorter, because each point costs much more. It
 * is enough, because a poll's range already starts four scrapes in the past.
 */
const SHORT_LOOKBACK_MS: Ms = 60_000;

/** Reads the counters of one query. */
export interface CounterReader {
  readonly isAggregated: boolean;
  readonly sources: readonly CounterSource[];
  /** Returns from when to read, so that each series also has a point before the range. */
  readonly getRangeStart: (range: TimeRange) => Ms;
  readonly poll: (source: CounterSource, range: TimeRange, signal: AbortSignal) => Promise<PrometheusQueryResult>;
  readonly readHistory: (source: CounterSource, range: TimeRange) => Promise<PrometheusQueryResult>;
}

/** Opens the reader for a query. `batch` holds the queries that are run with it, including stable's. */
export type OpenCounterReader = (
  query: CounterOrLatencyQuery,
  batch: readonly BoundQuery[],
  at: Ms,
  signal: AbortSignal,
) => Promise<Result<CounterReader, QueryProblem>>;

type PlanResult = Result<AggregationPlan | null, QueryProblem>;

/**
 * Both versions are read in the way that stable's size calls for. The choice never changes, because the analysis would
 * take the series with other labels for new ones, and count them from zero.
 */
export const createCounterReaderOpener = (runQuery: RunQuery, maxRawSeries: number): OpenCounterReader => {
  const planByMetric = new Map<string, Promise<PlanResult>>();
  const localPodsBySource = new Map<string, LocallySummedPods>();
  return async (query, batch, at, signal) => {
    const stable = batch.find(({ metric, version }) => metric === query.metric && version === 'stable');
    const plannedQuery = stable === undefined || stable.kind === 'measured' ? query : stable;
    const pendingPlan =
      planByMetric.get(query.metric) ?? planSupportedAggregation(runQuery, plannedQuery, { at, maxRawSeries }, signal);
    planByMetric.set(query.metric, pendingPlan);
    const planResult = await pendingPlan;
    if (!planResult.ok) {
      planByMetric.delete(query.metric);
      return planResult;
    }
    const plan = planResult.value;
    if (plan === null) return ok(createRawReader(runQuery, query, signal));
    return ok({
      isAggregated: true,
      sources: listCounterSources(query, true),
      getRangeStart: ({ from, to }) => Math.min(from - plan.scrapeIntervalMs, to - SHORT_LOOKBACK_MS),
      poll: (source, range, pollSignal) => {
        const key = JSON.stringify([query.metric, query.version, source.role]);
        const localPods = localPodsBySource.get(key) ?? new Map();
        localPodsBySource.set(key, localPods);
        return fetchSummedCounters(
          runQuery,
          { query, source, plan, grouping: plan.pollGrouping, range, localPods },
          pollSignal,
        );
      },
      readHistory: (source, range) =>
        fetchSummedCounters(
          runQuery,
          { query, source, plan, grouping: plan.historyGrouping, range, localPods: new Map() },
          signal,
        ),
    });
  };
};

/** Tries the planned sums on one pod. If a Prometheus-compatible API rejects them, the metric is read raw. */
const planSupportedAggregation: typeof planAggregation = async (runQuery, query, options, signal) => {
  const planResult = await planAggregation(runQuery, query, options, signal);
  if (!planResult.ok) return planResult.problem.code === 'metric-invalid' ? ok(null) : planResult;
  const plan = planResult.value;
  if (plan === null) return planResult;
  const source = narrowCounterSource(getRequestCounterSource(query), [plan.largestPodMatcher]);
  const subquery = buildSumSubquery(source, plan, plan.pollGrouping);
  // The range is long enough for a store that gets its samples late.
  const trial = await fetchAtScrapeTimes(
    runQuery,
    subquery,
    { from: options.at - COUNTER_LOOKBACK_MS, to: options.at },
    signal,
  );
  if (!trial.ok) return trial.problem.code === 'metric-invalid' ? ok(null) : trial;
  return ok(trial.value.series.some(({ points }) => points.length > 0) ? plan : null);
};

/** History is read in chunks, because hours of raw points exceed providers' response limits. */
const HISTORY_CHUNK_MS = 10 * 60_000;
/** Once this many history points have been read for one selector, older history is not fetched. */
const MAX_HISTORY_POINTS = 500_000;

const createRawReader = (runQuery: RunQuery, query: CounterOrLatencyQuery, signal: AbortSignal): CounterReader => ({
  isAggregated: false,
  sources: listCounterSources(query, false),
  getRangeStart: ({ from }) => {
    const isPlainCounter = query.kind === 'counted' && getRequestCounterSource(query).histogramFunction === undefined;
    return from - (isPlainCounter ? COUNTER_LOOKBACK_MS : SHORT_LOOKBACK_MS);
  },
  poll: (source, range, pollSignal) => fetchCounterSeries(runQuery, query, source, range, pollSignal),
  // If one chunk fails, the whole read fails, because the gap would look like a period without traffic.
  readHistory: async (source, { from, to }) => {
    const allSeries: LabelledSeries[] = [];
    let pointCount = 0;
    for (let end = Math.round(to); end > from && pointCount < MAX_HISTORY_POINTS; end -= HISTORY_CHUNK_MS) {
      const chunk = { from: Math.max(from, end - HISTORY_CHUNK_MS), to: end };
      const response = await fetchCounterSeries(runQuery, query, source, chunk, signal);
      if (!response.ok) return response;
      for (const series of response.value.series) {
        allSeries.push(series);
        pointCount += series.points.length;
      }
    }
    return ok({ type: 'matrix', series: allSeries });
  },
});
