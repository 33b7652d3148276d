// Decides whether Prometheus sums a metric's series, and which labels and routes the sums keep.

import {
  detectRouteLabels,
  isProbeRoute,
  MAX_NAMED_ROUTES,
  MAX_ROUTE_LENGTH,
  OTHER_ROUTES,
  readRouteFromLabels,
} from '../../../../base/model/http-routes.ts';
import {
  addSelectorMatchers,
  compileSelector,
  type LabelledSeries,
  unwrapNativeHistogramCount,
} from '../../../../base/promql/selectors.ts';
import { isStatusCodeOrClass, isStatusLabel } from '../../../../base/promql/statuses.ts';
import { type Ms, ok, type Result } from '../../../../base/util/units.ts';
import {
  type CounterOrLatencyQuery,
  type CounterSource,
  fetchCounterSeries,
  getRequestCounterSource,
  narrowCounterSource,
  selectCounters,
  selectTotalSeries,
} from '../counter-source.ts';
import type { QueryProblem, RunQuery } from '../response.ts';
import { estimateScrapeInterval } from '../scrape-interval.ts';
import { measureLargeSource, type SourceSize } from './size.ts';
import { buildLabelValuesKey, listScrapeTargetLabels } from './subquery.ts';

/** The series that are summed in the same way. Every series is in exactly one partition. */
export interface SeriesPartition {
  readonly matchers: readonly string[];
  /** The route label that is replaced by `(other)` in this partition. Null if its routes keep their names. */
  readonly collapsedRouteLabel: string | null;
}

export interface SeriesGrouping {
  /** The labels that the sums keep. */
  readonly labels: readonly string[];
  readonly partitions: readonly SeriesPartition[];
  /** The last scrape in each step of this length is read. */
  readonly stepMs: Ms;
}

export interface AggregationPlan extends SourceSize {
  readonly pollGrouping: SeriesGrouping;
  readonly historyGrouping: SeriesGrouping;
  readonly targetLabels: readonly string[];
  readonly scrapeIntervalMs: Ms;
  /** The label matchers for the busiest series of a pod, which nearly every pod has. */
  readonly busiestSeriesMatchers: readonly string[];
  readonly maxRawSeries: number;
}

/** A histogram's history only calibrates the bounds, so it needs just enough routes to show which label holds them. */
const MAX_LATENCY_HISTORY_ROUTES = 3;
/** A poll's step is shorter than the scrape interval, so that a scrape that comes early does not hide the one before. */
const STEP_SHARE_OF_SCRAPE_INTERVAL = 0.8;
/** Prometheus's work grows with the number of steps, and the calibration needs only one scrape a minute. */
const HISTORY_STEP_MS: Ms = 60_000;
/** Matches at least the routes of `isProbeRoute`, which the analysis can exclude only if they keep their names. */
const PROBE_ROUTES_PATTERN =
  '.*/_*([hH]ealth|[lL]ive|[rR]ead[yi]|metrics)[-_a-zA-Z]*(/[sS]tart[a-z]+)?/?|/actuator.*|(.*[.:])?((health|live|read[yi])[-_a-z]*|prometheus-django-metrics)';
/**
 * The routes appear twice in a query's URL, and a proxy such as nginx rejects a request line above 8 KiB by default:
 * https://nginx.org/en/docs/http/ngx_http_core_module.html#large_client_header_buffers
 */
const MAX_ROUTE_PATTERN_BYTES = 1_800;
const HTTP_ERRORS_PATTERN = '[45]..';
const EXAMPLE_RANGE_MS: Ms = 5 * 60_000;
/** The scrape interval that is assumed if the example pod was scraped only once. A low guess only costs CPU. */
const ASSUMED_SCRAPE_MS: Ms = 5_000;

/** Plans the sums for a metric with more than `maxRawSeries` series. Returns null if the metric is read raw. */
export const planAggregation = async (
  runQuery: RunQuery,
  query: CounterOrLatencyQuery,
  { at, maxRawSeries }: { readonly at: Ms; readonly maxRawSeries: number },
  signal: AbortSignal,
): Promise<Result<AggregationPlan | null, QueryProblem>> => {
  const source = getRequestCounterSource(query);
  const size = await measureLargeSource(runQuery, source, { at, maxRawSeries }, signal);
  if (!size.ok) return size;
  if (size.value === null) return ok(null);
  const totals = { ...source, selector: selectTotalSeries(source) };
  const exampleSource = narrowCounterSource(totals, [size.value.largestPodMatcher]);
  const example = await fetchCounterSeries(
    runQuery,
    query,
    exampleSource,
    { from: at - EXAMPLE_RANGE_MS, to: at },
    signal,
  );
  if (!example.ok) return example;
  if (example.value.series.length === 0) return ok(null);

  const examples = example.value.series.map(({ labels }) => labels);
  const exampleLabels = examples.flatMap((labels) => Object.entries(labels));
  // Only a preset's metrics are analysed by route.
  const routeLabels =
    query.probePaths === undefined ? [] : detectRouteLabels(examples.map((labels) => new Map(Object.entries(labels))));
  const routes = await listBusiestRoutes(runQuery, totals, routeLabels, at, signal);
  if (!routes.ok) return routes;
  const targetLabels = listScrapeTargetLabels(query.replicaLabels);
  const statusLabels = exampleLabels.map(([name]) => name).filter(isStatusLabel);
  const labels = [...new Set([...targetLabels, ...statusLabels, ...listFailureLabels(query), ...routeLabels, 'le'])];
  const isLatency = query.kind === 'latency';
  const httpStatusLabel = exampleLabels.find(([name, value]) => isStatusLabel(name) && isStatusCodeOrClass(value))?.[0];
  const scrapeIntervalMs = estimateScrapeInterval(example.value.series) ?? ASSUMED_SCRAPE_MS;
  const buildGrouping = (routeCount: number, minStepMs: Ms): SeriesGrouping => ({
    labels,
    stepMs: Math.max(minStepMs, Math.ceil(STEP_SHARE_OF_SCRAPE_INTERVAL * scrapeIntervalMs)),
    partitions: partitionByRoute(
      routeLabels.at(-1),
      routes.value.slice(0, routeCount),
      query.probePaths ?? [],
      isLatency ? httpStatusLabel : undefined,
    ),
  });
  return ok({
    ...size.value,
    pollGrouping: buildGrouping(MAX_NAMED_ROUTES, 0),
    historyGrouping: buildGrouping(isLatency ? MAX_LATENCY_HISTORY_ROUTES : MAX_NAMED_ROUTES, HISTORY_STEP_MS),
    targetLabels,
    scrapeIntervalMs,
    busiestSeriesMatchers: listBusiestSeriesMatchers(example.value.series, targetLabels),
    maxRawSeries,
  });
};

/** Lists matchers for the labels in which a pod's busiest series differs from the other series of its scrape target. */
const listBusiestSeriesMatchers = (
  series: readonly LabelledSeries[],
  targetLabels: readonly string[],
): readonly string[] => {
  const getLastValue = ({ points }: LabelledSeries): number => points.at(-1)?.[1] ?? 0;
  const { labels: busiest } = series.reduce((a, b) => (getLastValue(b) > getLastValue(a) ? b : a));
  const target = buildLabelValuesKey(busiest, targetLabels);
  const targetSeries = series.filter(({ labels }) => buildLabelValuesKey(labels, targetLabels) === target);
  return Object.entries(busiest)
    .filter(([name, value]) => /^[a-zA-Z]\w*$/.test(name) && value.length <= MAX_ROUTE_LENGTH)
    .filter(([name, value]) => targetSeries.some(({ labels }) => labels[name] !== value))
    .map(([name, value]) => `${name}=${JSON.stringify(value)}`);
};

/** Lists the labels on which only `failures` filters. The analysis reads them to find 5xx responses that it misses. */
const listFailureLabels = (query: CounterOrLatencyQuery): readonly string[] => {
  if (query.kind !== 'counted') return [];
  const [requests, failures] = [
    compileSelector(unwrapNativeHistogramCount(query.requests)),
    compileSelector(unwrapNativeHistogramCount(query.failures)),
  ];
  if (!requests.ok || !failures.ok) return [];
  const sharedMatchers = requests.value.matchers.map(({ text }) => text);
  return failures.value.matchers.filter(({ text }) => !sharedMatchers.includes(text)).map(({ label }) => label);
};

/** Lists the values of the last route label, such as the path or the gRPC method, busiest first and without probes. */
const listBusiestRoutes = async (
  runQuery: RunQuery,
  source: CounterSource,
  routeLabels: readonly string[],
  at: Ms,
  signal: AbortSignal,
): Promise<Result<readonly string[], QueryProblem>> => {
  const label = routeLabels.at(-1);
  if (label === undefined) return ok([]);
  const query = `topk(${2 * MAX_NAMED_ROUTES}, sum by (${routeLabels.join(', ')}) (${selectCounters(source)}))`;
  const response = await runQuery(query, at, signal);
  if (!response.ok) return response;
  const routes = response.value.series
    .filter(({ labels }) => !isProbeRoute(readRouteFromLabels(new Map(Object.entries(labels)), routeLabels)))
    .sort((a, b) => (b.points[0]?.[1] ?? 0) - (a.points[0]?.[1] ?? 0))
    .map(({ labels }) => labels[label] ?? '');
  const namedRoutes: string[] = [];
  let bytes = 0;
  for (const route of new Set(routes)) {
    if (route === OTHER_ROUTES || route.length > MAX_ROUTE_LENGTH) continue;
    bytes += encodeURIComponent(JSON.stringify(escapePromqlRegex(route))).length;
    if (bytes <= MAX_ROUTE_PATTERN_BYTES) namedRoutes.push(route);
  }
  return ok(namedRoutes);
};

export const escapePromqlRegex = (text: string): string => text.replaceAll(/[\\.+*?()|[\]{}^$]/g, '\\$&');

/**
 * Keeps the names of these routes and of probes, and merges all other routes. With `statusLabel`, the routes of 4xx and
 * 5xx responses are merged too, because each status would otherwise multiply the buckets of every route.
 */
const partitionByRoute = (
  routeLabel: string | undefined,
  routes: readonly string[],
  probePaths: readonly string[],
  statusLabel: string | undefined,
): readonly SeriesPartition[] => {
  if (routeLabel === undefined) return [{ matchers: [], collapsedRouteLabel: null }];
  const split = (namedRoutes: readonly string[], matchers: readonly string[]): readonly SeriesPartition[] => {
    const pattern = JSON.stringify([PROBE_ROUTES_PATTERN, ...namedRoutes.map(escapePromqlRegex)].join('|'));
    return [
      { matchers: [...matchers, `${routeLabel}!~${pattern}`], collapsedRouteLabel: routeLabel },
      { matchers: [...matchers, `${routeLabel}=~${pattern}`], collapsedRouteLabel: null },
    ];
  };
  if (statusLabel === undefined) return split([...probePaths, ...routes], []);
  return [
    ...split(probePaths, [`${statusLabel}=~"${HTTP_ERRORS_PATTERN}"`]),
    ...split([...probePaths, ...routes], [`${statusLabel}!~"${HTTP_ERRORS_PATTERN}"`]),
  ];
};

/** Creates a function that returns the labels of the sum which a raw series belongs to. */
export const createSumLabelMapper = ({
  labels: names,
  partitions,
}: SeriesGrouping): ((labels: LabelledSeries['labels']) => LabelledSeries['labels']) => {
  const compiledPartitions = partitions.map(({ matchers, collapsedRouteLabel }) => ({
    selector: compileSelector(addSelectorMatchers('series', matchers)),
    mergedLabel: collapsedRouteLabel,
  }));
  return (labels) => {
    const entries = Object.entries(labels);
    const labelMap = new Map(entries);
    const partition = compiledPartitions.find(({ selector }) => selector.ok && selector.value.matchesLabels(labelMap));
    const sumLabels = Object.fromEntries(entries.filter(([name]) => names.includes(name)));
    return partition?.mergedLabel == null ? sumLabels : { ...sumLabels, [partition.mergedLabel]: OTHER_ROUTES };
  };
};
