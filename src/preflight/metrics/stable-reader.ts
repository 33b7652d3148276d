// Asks the metrics provider about stable, before the rollout.

import type { ObjectCache } from '../../base/kube/objects.ts';
import type { PodProbe } from '../../base/kube/pod-probes.ts';
import { listPodProbes } from '../../base/kube/pod-probes.ts';
import type { JournalEntry } from '../../base/model/journal.ts';
import type { EvidenceSpec, MetricSpec } from '../../base/model/metric-spec.ts';
import type { BoundQuery, Sample } from '../../base/model/sample.ts';
import type { Spec } from '../../base/model/spec.ts';
import type { Target } from '../../base/model/target.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { Cluster } from '../../base/ports/cluster.ts';
import type { DataPlane } from '../../base/ports/data-plane.ts';
import type { MetricsProvider } from '../../base/ports/metrics-provider.ts';
import type { Preset } from '../../base/ports/preset.ts';
import type { Workload } from '../../base/ports/workload.ts';
import type { Ms } from '../../base/util/units.ts';
import { ok, problem } from '../../base/util/units.ts';
import { bindMetricQueries } from '../../core/rollout/rehearsal.ts';
import { DEFAULT_WINDOW_MS } from '../queries/check.ts';
import type { StableSamples } from './calibrate-metrics.ts';
import { readStableSamples } from './calibrate-metrics.ts';
import { detectMetricsGaps } from './preset-gaps.ts';
import type { MetricProbe } from './presets.ts';

export interface MetricsCheckInput {
  readonly spec: Spec;
  readonly provider: MetricsProvider | null;
  readonly presets: readonly Preset[];
  readonly dataPlanes?: readonly DataPlane[] | undefined;
  readonly workload: Workload;
  /** Without it, no access log is looked for. */
  readonly cluster?: Pick<Cluster, 'readLogs'>;
  readonly now: Ms;
  readonly signal: AbortSignal;
  /** The clock used to wait for scrapes. Without a clock and a log, the metrics provider is queried only once. */
  readonly clock?: Clock;
  readonly log?: (entry: JournalEntry) => void;
  /** True if Flagger or Argo Rollouts runs the release. */
  readonly hasController?: boolean;
}

/** The ways to ask the provider about stable. */
export interface StableReader {
  readonly input: MetricsCheckInput;
  readonly provider: MetricsProvider;
  readonly target: Target;
  readonly cache: ObjectCache;
  /** The presets, adapted to the routes. */
  readonly presets: readonly Preset[];
  readonly bind: (metrics: readonly MetricSpec[], minWindowMs?: Ms) => readonly BoundQuery[];
  /** Binds metrics whose series are read by route, so that the probes' paths keep their names if routes are merged. */
  readonly bindWithProbePaths: (metrics: readonly MetricSpec[]) => readonly BoundQuery[];
  /** Reads the history of these metrics. A metric is read only once. */
  readonly readSamples: (metrics: readonly EvidenceSpec[]) => Promise<StableSamples>;
}

export const createMetricProbe =
  ({ provider, bind, input }: Pick<StableReader, 'provider' | 'bind' | 'input'>): MetricProbe =>
  async (metric) => {
    const { findings } = await provider.check(bind([metric]), input.signal);
    const error = findings.find(({ severity }) => severity === 'error');
    return error === undefined ? ok(true) : problem(error);
  };

export const createStableReader = (
  input: MetricsCheckInput,
  provider: MetricsProvider,
  target: Target,
  cache: ObjectCache,
): StableReader => {
  const bind: StableReader['bind'] = (metrics, minWindowMs = DEFAULT_WINDOW_MS) =>
    buildStableQueries(input, target, cache, metrics, minWindowMs);
  const probePaths = listStableProbes(input, target, cache).flatMap(({ path }) => path ?? []);
  const bindWithProbePaths: StableReader['bindWithProbePaths'] = (metrics) =>
    bind(metrics).map((query) => (query.probePaths === undefined ? query : { ...query, probePaths }));

  const samplesByQuery = new Map<string, StableSamples>();
  const readSamples: StableReader['readSamples'] = async (metrics) => {
    const queries = bindWithProbePaths(metrics);
    // The same series give the same history, whatever pre-flight has learned about the metric in between.
    const toKey = ({ source: _, ...query }: BoundQuery): string => JSON.stringify(query);
    const unread = queries.filter((query) => !samplesByQuery.has(toKey(query)));
    const { history, current } = await readStableSamples(input, provider, unread);
    for (const query of unread) {
      const isOwn = ({ metric }: Sample): boolean => metric === query.metric;
      samplesByQuery.set(toKey(query), { history: history.filter(isOwn), current: current.filter(isOwn) });
    }
    const samples = queries.flatMap((query) => samplesByQuery.get(toKey(query)) ?? []);
    return { history: samples.flatMap((each) => each.history), current: samples.flatMap((each) => each.current) };
  };
  const presets = adaptPresetsToRoutes(input, target, cache);
  return { input, provider, target, cache, presets, bind, bindWithProbePaths, readSamples };
};

/** Lists stable's probes. Those of a sidecar have no path, because only history shows whether they reach the app. */
export const listStableProbes = (
  { workload }: MetricsCheckInput,
  target: Target,
  cache: ObjectCache,
): readonly PodProbe[] => {
  const probes = workload.listPods(cache, target, 'stable').slice(0, 1).flatMap(listPodProbes);
  const releasedContainers = target.images.map(({ container }) => container);
  const isReleased = ({ container }: PodProbe): boolean =>
    releasedContainers.length === 0 || releasedContainers.includes(container);
  const sidecarProbes = probes.filter((probe) => !isReleased(probe));
  return [...probes.filter(isReleased), ...sidecarProbes.map((probe) => ({ ...probe, path: null }))];
};

/**
 * Adds the query variants that a preset builds from the route objects, such as Traefik's service names for an
 * IngressRoute, and the gaps that the routes cause in its series.
 */
const adaptPresetsToRoutes = (
  { presets, dataPlanes = [] }: MetricsCheckInput,
  target: Target,
  cache: ObjectCache,
): readonly Preset[] => {
  const routes = target.routes.flatMap((ref) => cache.get(ref) ?? []);
  return presets.map((preset) => {
    const routeVariants = preset.listRouteVariants?.(routes, target) ?? [];
    const metricsGaps = detectMetricsGaps(preset, dataPlanes, target, cache);
    return { ...preset, variants: [...routeVariants, ...preset.variants], metricsGaps };
  });
};

const buildStableQueries = (
  { spec, workload }: MetricsCheckInput,
  target: Target,
  cache: ObjectCache,
  metrics: readonly MetricSpec[],
  minWindowMs: Ms,
): readonly BoundQuery[] => {
  const shortestIntervalMs = Math.min(...spec.steps.map(({ intervalMs }) => intervalMs));
  const options = { windowMs: Math.max(minWindowMs, shortestIntervalMs), versions: ['stable'] } as const;
  return bindMetricQueries(metrics, workload, cache, target, options).map((query) => {
    const metric = metrics.find(({ name }) => name === query.metric);
    return query.kind === 'measured' && metric?.kind === 'measured' ? { ...query, thresholds: metric } : query;
  });
};
