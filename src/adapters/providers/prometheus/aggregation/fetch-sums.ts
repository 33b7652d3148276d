// Fetches a large service's counters as sums for each scrape target, with the timestamps of its scrapes.

import { OTHER_ROUTES } from '../../../../base/model/http-routes.ts';
import type { LabelledSeries } from '../../../../base/promql/selectors.ts';
import { ok, type Result } from '../../../../base/util/units.ts';
import {
  type CounterOrLatencyQuery,
  type CounterSource,
  fetchCounterSeries,
  getRequestCounterSource,
  narrowCounterSource,
  selectCountersInStep,
  selectTotalSeries,
} from '../counter-source.ts';
import type { PrometheusQueryResult, QueryProblem, RunQuery } from '../response.ts';
import { type LastSamplesByTarget, sumSeriesLocally } from './local-sums.ts';
import { type AggregationPlan, escapePromqlRegex, type SeriesGrouping } from './plan.ts';
import {
  fetchAtScrapeTimes,
  isLastScrapeSmaller,
  type ScrapeSubquery,
  type SubqueryStep,
  type TimeRange,
  withConstantLabel,
} from './subquery.ts';

/** The pods whose series the action sums itself, because a sum in PromQL has fallen. */
export type LocallySummedPods = Map<string, LastSamplesByTarget>;

export interface SumRequest {
  readonly query: CounterOrLatencyQuery;
  readonly source: CounterSource;
  readonly plan: AggregationPlan;
  readonly grouping: SeriesGrouping;
  readonly range: TimeRange;
  readonly localPods: LocallySummedPods;
}

/** Returns the sums, and the sizes of the scrapes that Prometheus has summed. */
export const fetchSummedCounters = async (
  runQuery: RunQuery,
  request: SumRequest,
  signal: AbortSignal,
): Promise<PrometheusQueryResult> => {
  const { query, source, plan, grouping, range, localPods } = request;
  const shardResults = await Promise.all(
    listShardMatchers(request).map((matchers) => fetchShard(runQuery, request, matchers, signal)),
  );
  const shards: (readonly LabelledSeries[])[] = [];
  for (const result of shardResults) {
    if (!result.ok) return result;
    shards.push(result.value);
  }

  // A sum falls if the pod restarts, but also if one of its series expires. Only the raw series tell these apart.
  const seriesByPod = Map.groupBy(shards.flat(), ({ labels }) => labels[plan.podLabel] ?? '');
  const podResults = await Promise.all(
    [...seriesByPod].map(async ([pod, series]): Promise<PrometheusQueryResult> => {
      if (!localPods.has(pod) && !hasFallenSum(series)) return ok({ type: 'matrix', series });
      const memory = localPods.get(pod) ?? new Map();
      localPods.set(pod, memory);
      const podSource = narrowCounterSource(source, [`${plan.podLabel}=${JSON.stringify(pod)}`]);
      const raw = await fetchCounterSeries(runQuery, query, podSource, range, signal);
      if (!raw.ok) return raw;
      return ok({ type: 'matrix', series: sumSeriesLocally(raw.value.series, grouping, plan.targetLabels, memory) });
    }),
  );
  const series = podResults.flatMap((result) => (result.ok ? result.value.series : []));
  return podResults.find((result) => !result.ok) ?? ok({ type: 'matrix', series });
};

/**
 * Fetches the sums and sizes of some pods. In Prometheus 2.42, `timestamp` on all series costs about as much as the
 * sums. So only each pod's busiest series gives the times, and a pod without that series is read again.
 */
const fetchShard = async (
  runQuery: RunQuery,
  { query, source, plan, grouping, range }: SumRequest,
  matchers: readonly string[],
  signal: AbortSignal,
): Promise<Result<readonly LabelledSeries[], QueryProblem>> => {
  const busiest = narrowCounterSource(getRequestCounterSource(query), [...matchers, ...plan.busiestSeriesMatchers]);
  const subquery = buildSumSubquery(narrowCounterSource(source, matchers), plan, grouping);
  const response = await fetchAtScrapeTimes(
    runQuery,
    { ...subquery, timestampSelector: selectTotalSeries(busiest) },
    range,
    signal,
  );
  if (!response.ok) return response;
  const pods = new Set(response.value.labelsWithoutTimestamp.map((labels) => labels[plan.podLabel] ?? ''));
  const series = [...response.value.series, ...response.value.seriesCounts].filter(
    ({ labels }) => !pods.has(labels[plan.podLabel] ?? ''),
  );
  if (pods.size === 0) return ok(series);

  const podMatcher = `${plan.podLabel}=~${JSON.stringify([...pods].map(escapePromqlRegex).join('|'))}`;
  const podSubquery = buildSumSubquery(narrowCounterSource(source, [podMatcher]), plan, grouping);
  const podResponse = await fetchAtScrapeTimes(runQuery, podSubquery, range, signal);
  return podResponse.ok ? ok([...series, ...podResponse.value.series, ...podResponse.value.seriesCounts]) : podResponse;
};

export const buildSumSubquery = (
  source: CounterSource,
  { targetLabels }: AggregationPlan,
  { labels, partitions, stepMs }: SeriesGrouping,
): ScrapeSubquery => {
  const buildExpressions = (step: SubqueryStep): readonly string[] =>
    partitions.map(({ matchers, collapsedRouteLabel }) => {
      const counters = selectCountersInStep(narrowCounterSource(source, matchers), step);
      const sum = `sum by (${labels.filter((label) => label !== collapsedRouteLabel).join(', ')}) (${counters})`;
      return collapsedRouteLabel === null ? sum : withConstantLabel(sum, collapsedRouteLabel, OTHER_ROUTES);
    });
  const selector = selectTotalSeries(source);
  return { buildExpressions, selector, timestampSelector: selector, targetLabels, stepMs };
};

/** A last scrape with fewer series may still be arriving, so only the next one shows whether its sums have fallen. */
const hasFallenSum = (podSeries: readonly LabelledSeries[]): boolean => {
  const end = podSeries.some(isLastScrapeSmaller) ? -1 : undefined;
  return podSeries.some(({ points }) =>
    points.slice(0, end).some(([, value], index) => value < (points[index - 1]?.[1] ?? 0)),
  );
};

/**
 * A request may return this many bytes for each series that could be read raw, which is 10 MB by default. The estimate
 * assumes that no series are merged, so it also bounds Prometheus's work.
 */
const MAX_SHARD_BYTES_PER_RAW_SERIES = 2_000;
/** The approximate JSON sizes of a sum's labels and of one point. */
const LABEL_BYTES = 200;
const POINT_BYTES = 25;
/** The characters that end a generated pod name (k8s.io/apimachinery, pkg/util/rand/rand.go). */
const POD_NAME_ENDINGS = [...'bcdfghjklmnpqrstvwxz2456789'];

/**
 * Splits a large read by the last character of the pod's name, which also works for pods that do not exist yet. The
 * port in `instance` is skipped, because all pods have the same one.
 */
const listShardMatchers = ({ source, plan, grouping, range }: SumRequest): readonly (readonly string[])[] => {
  const series = source.role === 'buckets' ? plan.seriesCount : plan.requestSeriesCount;
  const bytes = series * (LABEL_BYTES + (POINT_BYTES * (range.to - range.from)) / grouping.stepMs);
  const count = Math.min(
    POD_NAME_ENDINGS.length,
    Math.ceil(bytes / (plan.maxRawSeries * MAX_SHARD_BYTES_PER_RAW_SERIES)),
  );
  if (count <= 1) return [[]];
  const endings = Array.from({ length: count - 1 }, (_, shard) =>
    POD_NAME_ENDINGS.filter((_ending, index) => index % count === shard).join(''),
  );
  const toPattern = (characters: string): string => `"[^:]*[${characters}](:.*)?"`;
  return [
    ...endings.map((characters) => [`${plan.podLabel}=~${toPattern(characters)}`]),
    [`${plan.podLabel}!~${toPattern(endings.join(''))}`],
  ];
};
