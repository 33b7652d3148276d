// Detects which labels of a preset's series hold the status, route and pod, and which requests are health probes.

import type { PodProbe } from '../../base/kube/pod-probes.ts';
import {
  areRouteLabelsPaths,
  detectRouteLabels,
  hasHealthPathLabel,
  hasMetricsPathLabel,
  isHealthRoute,
  isProbeRoute,
  OTHER_ROUTES,
  readRouteFromLabels,
} from '../../base/model/http-routes.ts';
import { getMetricEntryName } from '../../base/model/metric-label.ts';
import type { PlannedCounter } from '../../base/model/planned-metric.ts';
import { parseSeriesLabels, type Sample, type Series } from '../../base/model/sample.ts';
import { type CountedProbe, isPresetCheckEnabled, type Signals } from '../../base/model/signals.ts';
import { findGrpcStatusLabel, isStatusCodeOrClass, isStatusLabel } from '../../base/promql/statuses.ts';
import type { Ms } from '../../base/util/units.ts';
import {
  areProbesHiddenByUsers,
  detectWhetherScrapesAreCounted,
  inferHiddenProbes,
  listPodIntervals,
  listRequestSeries,
  selectProbesCountedByApp,
  sumRequestCounts,
} from '../../core/analysis/history.ts';
import { DEFAULT_SCRAPE_INTERVAL_MS } from '../../core/rollout/plan.ts';

/**
 * The maximum number of request routes (URL paths or handlers) that are tracked from the start, busiest first. The
 * limit leaves room for routes that first appear during the rollout.
 */
const MAX_INITIAL_ROUTES = 20;
/**
 * Stable's baseline failure ratio is measured over its whole history and over this recent window, and the higher ratio
 * is used. An incident that began just before the rollout is therefore not blamed on the new version.
 */
const RECENT_WINDOW_MS: Ms = 2 * 60_000;

type Labels = ReadonlyMap<string, string>;

export const findStatusLabel = (series: readonly Labels[]): string | null =>
  series
    .flatMap((labels) => [...labels])
    .find(([name, value]) => isStatusLabel(name) && isStatusCodeOrClass(value))?.[0] ?? null;

/**
 * Returns the label that holds the pod name in a selector's series, or null if there is none. For Linkerd's inbound
 * proxy it is always `pod`, because that proxy counts each pod's requests, including health probes.
 */
export const findPodLabel = (selector: string): string | null =>
  /(\w+)=~"\{\{pods\}\}"/.exec(selector)?.[1] ?? (selector.includes('direction="inbound"') ? 'pod' : null);

const sortRoutesByRequestCount = (series: readonly Series[], routeLabels: readonly string[]): readonly string[] =>
  [...Map.groupBy(series, ({ id }) => readRouteFromLabels(parseSeriesLabels(id), routeLabels))]
    .map(([route, routeSeries]) => ({
      route,
      requests: routeSeries.reduce((sum, { points }) => sum + (points.at(-1)?.[1] ?? 0), 0),
    }))
    .sort((a, b) => b.requests - a.requests)
    .map(({ route }) => route);

/**
 * Selects the kubelet's health probes that the app's request counters may count as requests. If the counters are
 * labelled by URL path, a probe appears under its own path or not at all. If they are labelled by handler name, a probe
 * may appear under any name.
 */
const selectProbesCountedAsRequests = (
  podProbes: readonly PodProbe[],
  routeLabels: readonly string[],
  routes: readonly string[],
): readonly CountedProbe[] => {
  if (areRouteLabelsPaths(routeLabels))
    return podProbes
      .filter(({ path }) => path !== null && !isProbeRoute(path))
      .map(({ path, intervalMs, isStartup }) => ({ route: path, intervalMs, isStartup }));
  return routes.some(isHealthRoute)
    ? []
    : podProbes.map(({ intervalMs, isStartup, isDelayed }) => ({
        route: null,
        intervalMs,
        isStartup,
        ...(isDelayed && { isDelayed }),
      }));
};

/**
 * Fills in a preset metric's `signals` from stable's series: which labels hold the status, route and pod, and which
 * requests are health probes. `history` is null if the metrics provider keeps none.
 */
export const withDetectedLabelsAndProbes = (
  metric: PlannedCounter,
  { history, current }: { readonly history: Sample | null; readonly current: Sample | null },
  podProbes: readonly PodProbe[],
): PlannedCounter => {
  if (metric.signals === undefined) return metric;
  const usableHistory = listRequestSeries(history).length > 0 ? history : null;
  const series = listRequestSeries(usableHistory ?? current);
  const labels = series.map(({ id }) => parseSeriesLabels(id));
  const selector = metric.kind === 'counted' ? metric.requests : metric.histogram;
  // A label that selects the version, such as Skipper's `route`, has no value that both versions share.
  const routeLabels = detectRouteLabels(labels).filter((label) => !selector.includes(`{${label}=~`));
  const routes = sortRoutesByRequestCount(series, routeLabels);
  const podLabel = metric.signals.podLabel ?? findPodLabel(selector);
  const trackedRoutes = routes
    .filter((route) => !isProbeRoute(route) && route !== OTHER_ROUTES)
    .slice(0, MAX_INITIAL_ROUTES);
  const grpcStatusLabel = findGrpcStatusLabel(selector, labels);
  const signals: Signals = {
    ...metric.signals,
    statusLabel: findStatusLabel(labels),
    ...(grpcStatusLabel !== null && { grpcStatusLabel }),
    podLabel,
    routeLabels,
    busiestRoutes: trackedRoutes,
  };
  if (podLabel === null || !isPresetCheckEnabled(metric.signals, 'exclude-probes')) return { ...metric, signals };
  // A path that no series has may be counted under another one, such as a catch-all route.
  const isHidden = ({ path }: PodProbe): boolean =>
    path === null || (areRouteLabelsPaths(routeLabels) && !routes.includes(path));
  const visibleProbes = podProbes.filter((probe) => !isHidden(probe));
  const probes = selectProbesCountedByApp(
    usableHistory,
    signals,
    selectProbesCountedAsRequests(visibleProbes, routeLabels, routes),
  );
  const hiddenProbes = inferHiddenProbes(usableHistory, { ...signals, probes }, routes, podProbes.filter(isHidden));
  const areProbesAssumed = areProbesHiddenByUsers(usableHistory, { ...signals, probes });
  const readinessPath = visibleProbes.find(({ isReadiness }) => isReadiness)?.path;
  const hasOnlyReadinessPath = hiddenProbes.length === 0 && visibleProbes.every(({ path }) => path === readinessPath);
  const signalsWithProbes: Signals = {
    ...signals,
    probes: [...probes, ...hiddenProbes],
    ...(areProbesAssumed && { areProbesAssumed }),
    ...(areProbesAssumed && hasOnlyReadinessPath && { hasOnlyReadinessPath }),
  };
  const hasPaths = areRouteLabelsPaths(routeLabels);
  // OpenTelemetry's JavaScript SDK counts the scrapes of its exporter without a route.
  const areScrapesSeparable = hasPaths
    ? !routes.includes('') || labels.some(hasMetricsPathLabel)
    : routes.some(isProbeRoute);
  if (areScrapesSeparable) return { ...metric, signals: signalsWithProbes };
  const scrapes = detectWhetherScrapesAreCounted(usableHistory, signalsWithProbes, hasPaths ? '' : null);
  return { ...metric, signals: { ...signalsWithProbes, ...scrapes } };
};

/** Takes the shortest of the series' last intervals, because a longer one may span a failed scrape. */
const estimatePrometheusScrapeInterval = (histories: readonly Sample[]): Ms => {
  let shortestMs = Number.POSITIVE_INFINITY;
  for (const { points } of histories.flatMap(listRequestSeries)) {
    const [previous, last] = points.slice(-2);
    if (previous && last && last[0] > previous[0]) shortestMs = Math.min(shortestMs, last[0] - previous[0]);
  }
  return Number.isFinite(shortestMs) ? shortestMs : DEFAULT_SCRAPE_INTERVAL_MS;
};

/**
 * Refines how scrapes are subtracted from a metric without route labels. Another metric's series can show that the app
 * counts them, as podinfo's histogram does with `path="metrics"`. `directScrapes` is null unless the pods are also
 * scraped directly.
 */
export const withCountedScrapes = (
  metric: PlannedCounter,
  histories: readonly Sample[],
  directScrapes: NonNullable<Signals['directScrape']>['scrapeCounting'] | null,
): PlannedCounter => {
  const { signals } = metric;
  if (signals === undefined || signals.podLabel === null) return metric;
  const hasScrapeSeries = histories
    .flatMap(listRequestSeries)
    .some(({ id }) => hasMetricsPathLabel(parseSeriesLabels(id)));
  const { areScrapesAssumed: _outdated, ...certainSignals } = signals;
  const refined: Signals =
    hasScrapeSeries && signals.routeLabels.length === 0 ? { ...certainSignals, scrapeCounting: 'counted' } : signals;
  const { scrapeCounting } = refined;
  // Without a history or a trial beside Prometheus, nothing but the action scrapes the pods.
  if (scrapeCounting === 'not-counted' || (scrapeCounting === 'maybe' && directScrapes !== 'not-counted'))
    return metric;
  if (directScrapes === null) return { ...metric, signals: refined };
  const prometheusMs = estimatePrometheusScrapeInterval(histories);
  return { ...metric, signals: { ...refined, directScrape: { prometheusMs, scrapeCounting: directScrapes } } };
};

/** A preset's series can show that the app counts its probes, as podinfo's histogram does with `path="readyz"`. */
export const withProvenProbes = (metric: PlannedCounter, histories: readonly Sample[]): PlannedCounter => {
  if (!metric.signals?.areProbesAssumed) return metric;
  const hasProbeSeries = histories
    .filter((sample) => getMetricEntryName(sample.metric) === getMetricEntryName(metric.name))
    .flatMap(listRequestSeries)
    .some(({ id }) => hasHealthPathLabel(parseSeriesLabels(id)));
  const { areProbesAssumed: _proven, hasOnlyReadinessPath: _unused, ...signals } = metric.signals;
  return hasProbeSeries ? { ...metric, signals } : metric;
};

/**
 * Adds stable's normal ratio of failed or slow requests. `history` must exclude health probes. `bounds` holds the
 * latency bucket bounds, or null for the error rate.
 */
export const withStableBaselineFailureRatio = (
  metric: PlannedCounter,
  history: Sample | null,
  bounds: readonly (number | null)[],
): PlannedCounter => {
  if (metric.signals === undefined || history === null) return metric;
  const baselineFailureRatios: number[] = [];
  for (const bound of bounds) {
    const intervals = listPodIntervals(history, bound);
    const overall = sumRequestCounts(intervals);
    if (overall.requests === 0) continue;
    const end = intervals.reduce((newest, { to }) => Math.max(newest, to), 0);
    const recent = sumRequestCounts(intervals.filter(({ to }) => to > end - RECENT_WINDOW_MS));
    baselineFailureRatios.push(
      Math.max(overall.failures / overall.requests, recent.failures / Math.max(1, recent.requests)),
    );
  }
  return { ...metric, signals: { ...metric.signals, baselineFailureRatios } };
};
