import { downgradeAllowedErrors, isListedInAllowInput } from '../../base/findings/allow.ts';
import { collectFindings, type Finding, hasErrors, type ReportFinding, reportTo } from '../../base/findings/finding.ts';
import { METRIC_ALLOWANCES } from '../../base/findings/metric-allowances.ts';
import type { ObjectCache } from '../../base/kube/objects.ts';
import { listPodProbes, type PodProbe } from '../../base/kube/pod-probes.ts';
import type { JournalEntry } from '../../base/model/journal.ts';
import { formatMetricLocation } from '../../base/model/metric-label.ts';
import type { EvidenceSpec, MetricSpec } from '../../base/model/metric-spec.ts';
import { MIN_REQUESTS_FOR_QUERY } from '../../base/model/query-gate.ts';
import { type BoundQuery, parseSeriesLabels, type Sample } from '../../base/model/sample.ts';
import type { Spec } from '../../base/model/spec.ts';
import { hasStickySessions } from '../../base/model/sticky.ts';
import type { Target } from '../../base/model/target.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { DataPlane } from '../../base/ports/data-plane.ts';
import type { MetricsProvider } from '../../base/ports/metrics-provider.ts';
import type { Preset } from '../../base/ports/preset.ts';
import type { Workload } from '../../base/ports/workload.ts';
import { type Ms, ok, problem } from '../../base/util/units.ts';
import {
  checkMultiWorkerCounters,
  checkStableFailures,
  checkTrafficIsSufficient,
  findNonCounterSelectorKey,
  listRequestSeries,
} from '../../core/analysis/history.ts';
import type { PlanInputs } from '../../core/rollout/plan.ts';
import { bindMetricQueries } from '../../core/rollout/rehearsal.ts';
import { checkAndPlanQueries, DEFAULT_WINDOW_MS, findCounterMetric } from '../queries/check.ts';
import { withCountedWork } from '../queries/counted-work.ts';
import { isReplacement, planHangDetection } from '../queries/hang-detection.ts';
import type { SeriesLabels } from '../queries/scope.ts';
import { createSeriesLookupBySelector } from './app-counters.ts';
import { findOldestStablePodCreationTime, retryUntilNewPodsAreScraped } from './await-scrapes.ts';
import {
  calibrateMetrics,
  findMetricSample,
  getStableSamplesForMetric,
  readStableSamples,
  type StableSamples,
  withoutProbeTraffic,
} from './calibrate-metrics.ts';
import { detectMetricsGaps } from './preset-gaps.ts';
import { withCountedScrapes, withDetectedLabelsAndProbes, withProvenProbes } from './preset-signals.ts';
import { type MetricProbe, resolvePresets } from './presets.ts';
import { recordIdleHistory } from './watch-users.ts';

export interface MetricsCheckInput {
  readonly spec: Spec;
  readonly provider: MetricsProvider | null;
  readonly presets: readonly Preset[];
  readonly dataPlanes?: readonly DataPlane[] | undefined;
  readonly workload: Workload;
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
> & { readonly findings: readonly Finding[] };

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
 * Resolves presets to metrics, runs each query against stable, and calibrates the canary analysis from stable's
 * history.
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
  const { provider, spec, signal } = input;
  if (provider === null || spec.metrics.length === 0) return EMPTY_METRICS_RESULT;
  const bindToStable = (metrics: readonly MetricSpec[], minWindowMs = DEFAULT_WINDOW_MS): readonly BoundQuery[] =>
    buildStableQueries(input, target, cache, metrics, minWindowMs);
  const lookUpSeries = createSeriesLookupBySelector(provider, bindToStable, input);
  const presets = adaptPresetsToRoutes(input, target, cache);
  const probeMetric: MetricProbe = async (metric) => {
    const { findings } = await provider.check(bindToStable([metric]), signal);
    const error = findings.find(({ severity }) => severity === 'error');
    return error === undefined ? ok(true) : problem(error);
  };
  const resolution = await resolvePresets(spec.metrics, presets, target, probeMetric, lookUpSeries);
  const { allow } = spec.clusterOptions;
  if (hasErrors(downgradeAllowedErrors(resolution.findings, allow)))
    return { ...EMPTY_METRICS_RESULT, findings: resolution.findings };
  const probes = listStableProbes(input, target, cache);
  const { metrics, providerCheck } = await checkAndPlanQueries(input, provider, resolution.metrics, bindToStable, {
    target,
    pods: input.workload.listPods(cache, target, 'stable'),
    listSeries: async (selector) => (await lookUpSeries(selector)).map(({ id }) => parseSeriesLabels(id)),
    canHoldWeight: input.hasController !== true,
    hasGeneratedLoad: spec.load !== undefined,
  });
  const queries = bindToStable(metrics.map((metric) => findCounterMetric(metric) ?? metric)).map((query) =>
    query.probePaths === undefined ? query : { ...query, probePaths: probes.flatMap(({ path }) => path ?? []) },
  );
  const { scrapeIntervalMs, counterIntervalMs = null, minPollIntervalMs } = providerCheck;
  // Informational findings are reported only for the user's own metrics, because a preset's selectors are known to be
  // correct.
  const customMetricNames = spec.metrics.filter(({ kind }) => kind !== 'preset').map(({ name }) => name);
  const notices = spec.command === 'plan' ? (providerCheck.planNotes ?? []) : [];
  const downgradeIfDryRun = createErrorDowngraderForDryRunMetrics(spec, resolution.metrics);
  const isScaledToZero = input.workload.isAsleep?.(cache, target, 'stable') === true;
  const providerFindings = isScaledToZero
    ? providerCheck.findings.map(downgradeMissingMetricError)
    : providerCheck.findings;
  const findings = [
    ...downgradeAllowedErrors([...resolution.findings, ...providerFindings.map(downgradeIfDryRun)], allow),
    ...notices.filter(({ where }) => customMetricNames.some((name) => where === formatMetricLocation(name))),
  ];
  // The analysis is calibrated for the canary's size at the first step. The canary has the fewest pods then, so
  // differences between individual pods affect its metrics most.
  const stablePods = input.workload.observe(cache, target).stable?.replicas ?? 1;
  const canaryPods = Math.max(1, Math.ceil(((spec.steps[0]?.weight ?? 0) / 10_000) * stablePods));
  const result = {
    metrics: metrics.map(withoutPreflightOnlyMetricFields),
    scrapeIntervalMs,
    counterIntervalMs,
    minPollIntervalMs,
  };
  if (hasErrors(findings)) return { ...result, calibrations: {}, findings };
  const [stableSamples, ahead] = await Promise.all([
    readStableSamples(input, provider, queries),
    provider.enableDirectScrape?.(queries, signal),
  ]);
  const classifyDirectScrapes = ({ name }: MetricSpec): 'not-counted' | 'maybe' | null => {
    if (ahead?.metricsIgnoringScrapes.includes(name)) return 'not-counted';
    return ahead?.metrics.includes(name) || spec.providers.podScrape !== null ? 'maybe' : null;
  };
  const markedMetrics = withCountedWork(metrics, {
    target,
    listSeries: (metric) => listStableSeriesLabels(stableSamples, metric),
    mayDetectHangs: spec.load === undefined,
  });
  const comparativeMetrics = markedMetrics
    .flatMap((metric) => findCounterMetric(metric) ?? [])
    .map((metric) => withDetectedLabelsAndProbes(metric, getStableSamplesForMetric(stableSamples, metric), probes))
    .map((metric) => withProvenProbes(metric, stableSamples.history))
    .map((metric) => withCountedScrapes(metric, stableSamples.history, classifyDirectScrapes(metric)));
  const userSamples = withoutProbeTraffic(stableSamples, comparativeMetrics);
  const calibration = calibrateMetrics(
    comparativeMetrics,
    userSamples,
    canaryPods,
    hasStickySessions(target),
    reportTo(findings),
  );
  const selectorProblems = collectFindings((report) => {
    for (const metric of comparativeMetrics.filter(({ gate }) => gate === undefined))
      checkSelectorsAgainstHistory(spec, metric, stableSamples, customMetricNames.includes(metric.name), report);
  });
  const workerFindings = collectFindings((report) => {
    for (const metric of comparativeMetrics)
      checkMultiWorkerCounters(
        formatMetricLocation(metric.name),
        findMetricSample(stableSamples.history, metric),
        report,
      );
  });
  const waitingMetrics = comparativeMetrics.filter(
    (metric) => !isReplacement(metrics, metric) && doesMetricWaitForUsers(spec, metric),
  );
  const watchedHistory = await watchScrapedPods(input, waitingMetrics[0], queries, stableSamples);
  const lowTrafficFindings = collectFindings((report) => {
    for (const metric of waitingMetrics) {
      const history = watchedHistory ?? findMetricSample(userSamples.history, metric);
      checkTrafficIsSufficient(
        formatMetricLocation(metric.name),
        history,
        withRequestMinimum(spec, metric),
        report,
        metric.signals,
      );
    }
  });
  findings.push(...downgradeAllowedErrors(selectorProblems.map(downgradeIfDryRun), allow));
  findings.push(...workerFindings.slice(0, 1));
  // All metrics count the same requests, so low traffic is reported only once.
  if (!hasErrors(selectorProblems)) findings.push(...lowTrafficFindings.slice(0, 1));
  const plannedMetrics = await planHangDetection(metrics, calibration, {
    presets: input.hasController ? [] : presets,
    target,
    probe: probeMetric,
  });
  return {
    ...result,
    ...calibration,
    metrics: plannedMetrics.map(withoutPreflightOnlyMetricFields),
    directScrape: ahead ? { metrics: ahead.metrics, explanation: ahead.explanation } : undefined,
    findings,
  };
};

const listStableSeriesLabels = (samples: StableSamples, metric: EvidenceSpec): readonly SeriesLabels[] => {
  const { history, current } = getStableSamplesForMetric(samples, metric);
  return [history, current].flatMap(listRequestSeries).map(({ id }) => parseSeriesLabels(id));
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

/** `min-requests` does not apply to a query. */
const withRequestMinimum = (spec: Spec, { gate }: EvidenceSpec): Spec => {
  const { isMinRequestsPerStep: _, ...analysis } = spec.analysis;
  return gate === undefined ? spec : { ...spec, analysis: { ...analysis, minRequests: MIN_REQUESTS_FOR_QUERY } };
};

/**
 * Downgrades a missing metric to a warning. Stable has no series while it is scaled to zero, and that must not reject
 * the release.
 */
const downgradeMissingMetricError = (metricFinding: Finding): Finding => {
  if (metricFinding.code !== 'metric-not-found') return metricFinding;
  const advice = 'Stable is scaled to zero because it has no traffic, so the metric could not be tested.';
  return { ...metricFinding, severity: 'warning', advice };
};

/**
 * Returns a function that turns errors about misleading selectors into warnings, for metrics with `dry-run`. Those
 * metrics never affect the verdict, and the user may be experimenting.
 */
const createErrorDowngraderForDryRunMetrics = (
  { analysis }: Spec,
  metrics: readonly MetricSpec[],
): ((metricFinding: Finding) => Finding) => {
  const dryRunLocations = metrics
    .filter(({ dryRun }) => dryRun || analysis.mode === 'dry-run')
    .map(({ name }) => formatMetricLocation(name));
  const isMisleadingSelector = ({ allow }: Finding): boolean =>
    Object.values(METRIC_ALLOWANCES).some((allowance) => allowance === allow);
  return (metricFinding) =>
    isMisleadingSelector(metricFinding) && dryRunLocations.includes(metricFinding.where)
      ? { ...metricFinding, severity: 'warning' }
      : metricFinding;
};

/**
 * Checks a metric's selectors against stable's data. They must select counters rather than gauges, and `failures` must
 * not match nearly all of stable's requests.
 */
const checkSelectorsAgainstHistory = (
  { command }: Spec,
  metric: EvidenceSpec,
  { history, current }: StableSamples,
  isCustomMetric: boolean,
  report: ReportFinding,
): void => {
  const where = formatMetricLocation(metric.name);
  const historySample = findMetricSample(history, metric);
  const key = findNonCounterSelectorKey(historySample);
  if (key !== null) {
    const message = `\`${key}\` does not select counters. Stable's series dropped repeatedly to values well above 0 in the last 15 minutes, like a gauge or a recorded rate.`;
    const advice =
      'Select the raw counters, or use `query` for this value. If a pod runs several worker processes with separate counters, expose their sum (multiprocess mode).';
    report('counter-is-gauge', { where, message, advice, allow: METRIC_ALLOWANCES.gauge });
  } else if (isCustomMetric) {
    const sample = historySample?.kind === 'counters' ? historySample : findMetricSample(current, metric);
    // For `command: rollback`, this finding is only a warning, because stable may really be failing every request.
    const overrides = command === 'rollback' ? ({ severity: 'warning' } as const) : {};
    checkStableFailures(where, sample, (rule, details) => report(rule, { ...details, ...overrides }));
  }
};

const doesMetricWaitForUsers = ({ analysis }: Spec, { dryRun, onNoData }: EvidenceSpec): boolean =>
  !dryRun && analysis.mode !== 'dry-run' && onNoData !== 'ignore';

/** Returns a short history if directly scraped pods have no users. A rollback is never delayed for this. */
const watchScrapedPods = async (
  { spec, provider, clock, log, signal }: MetricsCheckInput,
  metric: EvidenceSpec | undefined,
  queries: readonly BoundQuery[],
  samples: StableSamples,
): Promise<Sample | null> => {
  if (metric === undefined || provider === null || clock === undefined || log === undefined) return null;
  if (spec.providers.podScrape === null && spec.providers.routerScrape === null) return null;
  if (spec.command === 'rollback' || isListedInAllowInput('metrics-low-traffic', spec.clusterOptions.allow))
    return null;
  const { history, current } = getStableSamplesForMetric(samples, metric);
  if (history?.kind !== 'no-data' || current === null) return null;
  const metricQueries = queries.filter((query) => query.metric === metric.name);
  const scrape = async (): Promise<Sample | undefined> =>
    (await provider.sample(metricQueries, clock.now(), clock.now(), signal))[0];
  return recordIdleHistory({ clock, log, signal, scrape }, current, metric.signals);
};

/** Removes the fields that only pre-flight needs, and that are not saved in the plan. */
const withoutPreflightOnlyMetricFields = (metric: MetricSpec): MetricSpec => {
  const { disabledChecks: _checks, ...planned } = metric;
  if (planned.kind !== 'measured') return planned;
  const { suspectedMistakes: _mistakes, ...rest } = planned;
  return rest;
};
