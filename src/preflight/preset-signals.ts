// How a preset's series are read: which labels hold status, route and pod, and which requests are probes.

import { podTicks } from '../analysis/history.ts';
import { requestSeries } from '../analysis/new-series.ts';
import { total } from '../analysis/overdispersion-estimate.ts';
import { arePaths, isProbeRoute, routeLabelsOf, routeOf } from '../analysis/routes.ts';
import { countedProbes, countsScrapes } from '../analysis/user-history.ts';
import type { EvidenceSpec } from '../analysis/verdict.ts';
import type { PodProbe } from '../kube/objects/pod-probes.ts';
import { isStatus, isStatusLabel } from '../promql/statuses.ts';
import { labelsOf, type Sample, type Series } from '../rollout/model/sample.ts';
import { isOn, type Probe, type Signals } from '../rollout/model/signals.ts';
import type { Ms } from '../util/units.ts';

/** The rest of `MOST_ROUTES` is left for routes that appear during the rollout. */
const BUSIEST_ROUTES = 20;
/** An incident that began so shortly before the rollout is not the new version's. */
const LATELY_MS: Ms = 2 * 60_000;

type Labels = ReadonlyMap<string, string>;

const statusLabelOf = (series: readonly Labels[]): string | null =>
  series.flatMap((labels) => [...labels]).find(([name, value]) => isStatusLabel(name) && isStatus(value))?.[0] ?? null;

/** Linkerd's inbound proxy counts for its pod, probes included. */
const podLabelOf = (selector: string): string | null =>
  /(\w+)=~"\{\{pods\}\}"/.exec(selector)?.[1] ?? (selector.includes('direction="inbound"') ? 'pod' : null);

const busiestRoutes = (series: readonly Series[], routeLabels: readonly string[]): readonly string[] =>
  [...Map.groupBy(series, ({ id }) => routeOf(labelsOf(id), routeLabels))]
    .map(([route, own]) => ({ route, requests: own.reduce((sum, { points }) => sum + (points.at(-1)?.[1] ?? 0), 0) }))
    .sort((a, b) => b.requests - a.requests)
    .map(({ route }) => route);

/** Where labels are paths, a probe is counted under its path or not at all. Where they are names, it may be under any. */
const probesOf = (
  declared: readonly PodProbe[],
  routeLabels: readonly string[],
  routes: readonly string[],
): readonly Probe[] => {
  if (arePaths(routeLabels))
    return declared.flatMap(({ path, everyMs, isStartup }) =>
      !isProbeRoute(path) && routes.includes(path) ? [{ route: path, everyMs, isStartup }] : [],
    );
  return routes.some(isProbeRoute)
    ? []
    : declared.map(({ everyMs, isStartup }) => ({ route: null, everyMs, isStartup }));
};

/** Completes the signals of a preset's metric from stable's series. `history` null: the source keeps none. */
export const withSeriesRead = (
  metric: EvidenceSpec,
  { history, current }: { readonly history: Sample | null; readonly current: Sample | null },
  declared: readonly PodProbe[],
): EvidenceSpec => {
  if (metric.signals === undefined) return metric;
  const past = requestSeries(history).length > 0 ? history : null;
  const series = requestSeries(past ?? current);
  const labels = series.map(({ id }) => labelsOf(id));
  const routeLabels = routeLabelsOf(labels);
  const routes = busiestRoutes(series, routeLabels);
  const podLabel = podLabelOf(metric.kind === 'counted' ? metric.requests : metric.histogram);
  const named = routes.filter((route) => !isProbeRoute(route)).slice(0, BUSIEST_ROUTES);
  const read: Signals = { ...metric.signals, statusLabel: statusLabelOf(labels), podLabel, routeLabels, routes: named };
  if (podLabel === null || !isOn(metric.signals, 'exclude-probes')) return { ...metric, signals: read };
  const probed = { ...read, probes: countedProbes(past, read, probesOf(declared, routeLabels, routes)) };
  const areApart = arePaths(routeLabels) || routes.some(isProbeRoute);
  return { ...metric, signals: areApart ? probed : { ...probed, scrapes: countsScrapes(past, probed) } };
};

/** `history`: of users. `bounds`: of the metric's streams, null for failures. */
export const withBaseline = (
  metric: EvidenceSpec,
  history: Sample | null,
  bounds: readonly (number | null)[],
): EvidenceSpec => {
  if (metric.signals === undefined || history === null) return metric;
  const baseline = bounds.flatMap((bound) => {
    const ticks = podTicks(history, bound);
    const end = ticks.reduce((newest, { to }) => Math.max(newest, to), 0);
    const [all, lately] = [total(ticks), total(ticks.filter(({ to }) => to > end - LATELY_MS))];
    return all.requests === 0
      ? []
      : Math.max(all.failures / all.requests, lately.failures / Math.max(1, lately.requests));
  });
  return { ...metric, signals: { ...metric.signals, baseline } };
};
