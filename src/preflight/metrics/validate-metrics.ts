import { type Finding, hasErrors, reportTo } from '../../base/findings/finding.ts';
import type { ObjectCache } from '../../base/kube/objects.ts';
import { listPodProbes, type PodProbe } from '../../base/kube/pod-probes.ts';
import type { JournalEntry } from '../../base/model/journal.ts';
import type { MetricSpec } from '../../base/model/metric-spec.ts';
import type { PlannedCounter, PlannedMetric } from '../../base/model/planned-metric.ts';
import type { BoundQuery, Sample } from '../../base/model/sample.ts';
import type { Spec } from '../../base/model/spec.ts';
import { hasStickySessions } from '../../base/model/sticky.ts';
import type { Target } from '../../base/model/target.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { Cluster } from '../../base/ports/cluster.ts';
import type { DataPlane } from '../../base/ports/data-plane.ts';
import type { MetricsProvider, ProviderCheckResult } from '../../base/ports/metrics-provider.ts';
import type { Preset } from '../../base/ports/preset.ts';
import type { Workload } from '../../base/ports/workload.ts';
import { ALL_TRAFFIC, type Ms } from '../../base/util/units.ts';
import type { PlanInputs } from '../../core/rollout/plan.ts';
import { bindMetricQueries } from '../../core/rollout/rehearsal.ts';
import { DEFAULT_WINDOW_MS } from '../queries/check.ts';
import { addSources, canAddSources, hasMetricsList, withoutCeilingNearStable } from './add-sources.ts';
import { findOldestStablePodCreationTime, retryUntilNewPodsAreScraped } from './await-scrapes.ts';
import {
  calibrateMetrics,
  getStableSamplesForMetric,
  readStableSamples,
  type StableSamples,
  withoutProbeTraffic,
} from './calibrate-metrics.ts';
import type { StableReader } from './find-source.ts';
import { findSource } from './find-source.ts';
import { checkListedMetrics, checkOwnSelectors, checkUnusableMetrics } from './listed-metrics.ts';
import { detectMetricsGaps } from './preset-gaps.ts';
import { withCountedScrapes, withDetectedLabelsAndProbes, withProvenProbes } from './preset-signals.ts';
import { checkStableHasUsers } from './watch-users.ts';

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

export type MetricsCheckResult = Pick<
  PlanInputs,
  'metrics' | 'calibrations' | 'scrapeIntervalMs' | 'counterIntervalMs' | 'minPollIntervalMs' | 'directScrape'
> & { readonly findings: readonly Finding[]; readonly lacksSource?: boolean };

/** The default time between metric polls. Querying Prometheus more often would return no newer data. */
const DEFAULT_METRICS_POLL_MS: Ms = 5_000;

const EMPTY_METRICS_RESULT: MetricsCheckResult = {
  metrics: [],
  calibrations: {},
  scrapeIntervalMs: null,
  counterIntervalMs: null,
  minPollIntervalMs: DEFAULT_METRICS_POLL_MS,
  findings: [],
};

/**
 * Checks the team's metrics against stable, adds the other sources that the run can reach, and calibrates the canary
 * analysis from stable's history.
 */
export const validateMetrics = async (
  input: MetricsCheckInput,
  target: Target,
  cache: ObjectCache,
): Promise<MetricsCheckResult> => {
  const { clock, log, signal, workload } = input;
  if (clock === undefined || log === undefined) return validateMetricsOnce(input, target, cache);
  const validate = (now: Ms): Promise<MetricsCheckResult> => validateMetricsOnce({ ...input, now }, target, cache);
  return retryUntilNewPodsAreScraped(
    validate,
    { clock, log, signal },
    findOldestStablePodCreationTime(workload, cache, target),
  );
};

const validateMetricsOnce = async (
  input: MetricsCheckInput,
  target: Target,
  cache: ObjectCache,
): Promise<MetricsCheckResult> => {
  const { provider, spec } = input;
  if (provider === null) return EMPTY_METRICS_RESULT;
  const reader = createStableReader(input, provider, target, cache);

  const list = await checkListedMetrics(reader);
  const findings = [...list.findings];
  if (hasErrors(findings))
    return { ...EMPTY_METRICS_RESULT, ...pickIntervals(list.check, []), metrics: list.listed, findings };

  // Flagger and Argo Rollouts have an analysis of their own.
  const search = { spec, target, ...list, findSource: findSource.bind(null, reader) };
  const added = input.hasController ? { metrics: [], checks: [] } : await addSources(search);
  const metrics = [...list.listed, ...added.metrics];
  findings.push(...checkUnusableMetrics(spec, list.unusable, metrics));
  if (metrics.length === 0) {
    const lacksSource = !hasMetricsList(spec) && spec.providers.prometheus !== null && canAddSources(search);
    return { ...EMPTY_METRICS_RESULT, findings, lacksSource };
  }

  const calibrated = await calibrateWithHistory(reader, metrics, findings);
  return { ...calibrated, ...pickIntervals(list.check, added.checks), findings };
};

/** The team's metrics set the pace of the steps, so that an added source does not slow a release down. */
const pickIntervals = (listed: ProviderCheckResult | null, added: readonly ProviderCheckResult[]) => {
  const [slowest] = added.toSorted((a, b) => (b.scrapeIntervalMs ?? 0) - (a.scrapeIntervalMs ?? 0));
  const check = listed ?? slowest ?? EMPTY_METRICS_RESULT;
  const { scrapeIntervalMs, counterIntervalMs = null, minPollIntervalMs } = check;
  return { scrapeIntervalMs, counterIntervalMs, minPollIntervalMs };
};

const createStableReader = (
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

/** Learns from stable's history how to read each metric's series, and how much they vary. */
const calibrateWithHistory = async (
  reader: StableReader,
  metrics: readonly PlannedMetric[],
  findings: Finding[],
): Promise<Pick<MetricsCheckResult, 'metrics' | 'calibrations' | 'directScrape'>> => {
  const { input, provider, target, cache } = reader;
  const { spec, workload, signal } = input;
  const counters = metrics.flatMap((metric) => (metric.kind === 'measured' ? (metric.replacement ?? []) : metric));
  const [samples, ahead] = await Promise.all([
    reader.readSamples(counters),
    provider.enableDirectScrape?.(reader.bindWithProbePaths(counters), signal),
  ]);

  const classifyDirectScrapes = ({ name, source }: PlannedCounter): 'not-counted' | 'maybe' | null => {
    if (ahead?.metricsIgnoringScrapes.includes(name)) return 'not-counted';
    return ahead?.metrics.includes(name) || source === 'pods' || spec.providers.podScrape !== null ? 'maybe' : null;
  };
  const probes = listStableProbes(input, target, cache);
  const readable = counters
    .map((metric) => withDetectedLabelsAndProbes(metric, getStableSamplesForMetric(samples, metric), probes))
    .map((metric) => withProvenProbes(metric, samples.history))
    .map((metric) => withCountedScrapes(metric, samples.history, classifyDirectScrapes(metric)));
  const userSamples = withoutProbeTraffic(samples, readable);

  // The analysis is calibrated for the canary's size at the first step. The canary has the fewest pods then, so
  // differences between individual pods affect its metrics most.
  const stablePods = workload.observe(cache, target).stable?.replicas ?? 1;
  const canaryPods = Math.max(1, Math.ceil(((spec.steps[0]?.weight ?? 0) / ALL_TRAFFIC) * stablePods));
  const calibration = calibrateMetrics(
    readable,
    userSamples,
    canaryPods,
    hasStickySessions(target),
    reportTo(findings),
  );

  const selectorFindings = checkOwnSelectors(spec, readable, samples);
  findings.push(...selectorFindings);
  if (!hasErrors(selectorFindings)) {
    const counted = readable.filter(({ name }) =>
      metrics.some((each) => each.name === name && each.kind !== 'measured'),
    );
    findings.push(...(await checkStableHasUsers(reader, counted, samples, userSamples)));
  }

  const withCalibration = (metric: PlannedMetric): PlannedMetric => {
    const calibrated = calibration.metrics.find(({ name }) => name === metric.name);
    if (calibrated === undefined) return metric;
    return metric.kind === 'measured' ? { ...metric, replacement: calibrated } : withoutCeilingNearStable(calibrated);
  };
  return {
    metrics: metrics.map(withCalibration),
    calibrations: calibration.calibrations,
    directScrape: ahead ? { metrics: ahead.metrics, explanation: ahead.explanation } : undefined,
  };
};

/** Lists stable's probes. Those of a sidecar have no path, because only history shows whether they reach the app. */
const listStableProbes = ({ workload }: MetricsCheckInput, target: Target, cache: ObjectCache): readonly PodProbe[] => {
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
