import { type Finding, hasErrors, reportTo } from '../../base/findings/finding.ts';
import type { ObjectCache } from '../../base/kube/objects.ts';
import type { PlannedCounter, PlannedMetric } from '../../base/model/planned-metric.ts';
import { hasStickySessions } from '../../base/model/sticky.ts';
import type { Target } from '../../base/model/target.ts';
import type { ProviderCheckResult } from '../../base/ports/metrics-provider.ts';
import { ALL_TRAFFIC, type Ms } from '../../base/util/units.ts';
import type { PlanInputs } from '../../core/rollout/plan.ts';
import { addSources, canAddSources, hasMetricsList, withoutCeilingNearStable } from './add-sources.ts';
import { findOldestStablePodCreationTime, retryUntilNewPodsAreScraped } from './await-scrapes.ts';
import { calibrateMetrics, getStableSamplesForMetric, withoutProbeTraffic } from './calibrate-metrics.ts';
import { checkPrometheusAnswers, findSource, wereEarlierPodsScraped } from './find-source.ts';
import { checkListedMetrics, checkOwnSelectors, checkUnusableMetrics } from './listed-metrics.ts';
import { withCountedScrapes, withDetectedLabelsAndProbes, withProvenProbes } from './preset-signals.ts';
import type { MetricsCheckInput, StableReader } from './stable-reader.ts';
import { createStableReader, listStableProbes } from './stable-reader.ts';
import { checkStableHasUsers } from './watch-users.ts';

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
  const readsPrometheus = metrics.some(({ source }) => source === 'router' || source === 'app');
  if (!hasMetricsList(spec) && !input.hasController && canAddSources(search) && !readsPrometheus)
    await checkPrometheusAnswers(reader, reportTo(findings));
  if (metrics.length === 0) {
    const lacksSource = !hasMetricsList(spec) && canAddSources(search) && (await wereEarlierPodsScraped(reader));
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
  // A selector that counts the wrong thing says nothing about the users.
  if (selectorFindings.length === 0) {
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
