// Checks the entries of the team's `metrics` against stable's data, and resolves them.

import { downgradeAllowedErrors } from '../../base/findings/allow.ts';
import type { Finding, ReportFinding } from '../../base/findings/finding.ts';
import { collectFindings, createFinding, hasErrors, reportTo } from '../../base/findings/finding.ts';
import { METRIC_ALLOWANCES } from '../../base/findings/metric-allowances.ts';
import { formatMetricLocation, getMetricEntryName } from '../../base/model/metric-label.ts';
import type { MetricSpec } from '../../base/model/metric-spec.ts';
import type { PlannedCounter, PlannedMetric } from '../../base/model/planned-metric.ts';
import { canAnswer } from '../../base/model/planned-metric.ts';
import { parseSeriesLabels } from '../../base/model/sample.ts';
import type { Spec } from '../../base/model/spec.ts';
import type { ProviderCheckResult } from '../../base/ports/metrics-provider.ts';
import type { Preset } from '../../base/ports/preset.ts';
import { areCountersShared, checkStableFailures, findNonCounterSelectorKey } from '../../core/analysis/history.ts';
import { checkAndPlanQueries, findCounterMetric } from '../queries/check.ts';
import { createSeriesLookupBySelector } from './app-counters.ts';
import type { StableSamples } from './calibrate-metrics.ts';
import { findMetricSample } from './calibrate-metrics.ts';
import { getSelectorMetricName } from './preset-findings.ts';
import { resolvePresets } from './presets.ts';
import { resolveListedMetrics } from './resolve-metrics.ts';
import type { StableReader } from './stable-reader.ts';
import { createMetricProbe } from './stable-reader.ts';

export interface ListedMetrics {
  readonly listed: readonly PlannedMetric[];
  /** The metrics whose counters several workers share. They are left out of the plan. */
  readonly unusable: readonly PlannedMetric[];
  /** The provider's intervals, or null if no usable metric is listed. */
  readonly check: ProviderCheckResult | null;
  readonly findings: readonly Finding[];
}

const NOTHING_LISTED = { listed: [], unusable: [], check: null, findings: [] } as const;

const listRouterMetricNames = (presets: readonly Preset[]): ReadonlySet<string> => {
  const variants = presets.filter(({ kind }) => kind === 'router').flatMap((preset) => preset.variants);
  return new Set(
    variants.flatMap(({ requests, histogram }) => [requests, histogram ?? requests].map(getSelectorMetricName)),
  );
};

export const checkListedMetrics = async (reader: StableReader): Promise<ListedMetrics> => {
  const { input, provider, target, cache, presets, bind } = reader;
  const { spec, workload } = input;
  if (spec.metrics.length === 0) return NOTHING_LISTED;
  const { allow } = spec.clusterOptions;

  const searchErrors: Finding[] = [];
  const lookUpSeries = createSeriesLookupBySelector(provider, bind, input, reportTo(searchErrors));
  const resolution = await resolvePresets(spec.metrics, presets, target, createMetricProbe(reader), lookUpSeries);
  if (hasErrors(downgradeAllowedErrors(resolution.findings, allow)))
    return { ...NOTHING_LISTED, findings: [...searchErrors.slice(0, 1), ...resolution.findings] };

  const identity = {
    target,
    pods: workload.listPods(cache, target, 'stable'),
    hasGeneratedLoad: spec.load !== undefined,
  };
  const { metrics: drafts, providerCheck: check } = await checkAndPlanQueries(
    input,
    provider,
    resolution.metrics,
    bind,
    {
      ...identity,
      listSeries: async (selector) => (await lookUpSeries(selector)).map(({ id }) => parseSeriesLabels(id)),
      canHoldWeight: input.hasController !== true,
    },
  );
  const isScaledToZero = workload.isAsleep?.(cache, target, 'stable') === true;
  const providerFindings = (isScaledToZero ? check.findings.map(downgradeMissingMetricError) : check.findings).map(
    createErrorDowngraderForDryRunMetrics(spec, drafts),
  );
  const findings = [
    ...downgradeAllowedErrors([...resolution.findings, ...providerFindings], allow),
    ...listPlanNotes(spec, check),
  ];

  const samples = await reader.readSamples(
    hasErrors(findings) ? [] : drafts.flatMap((draft) => findCounterMetric(draft) ?? []),
  );
  const context = { ...identity, samples, routerMetricNames: listRouterMetricNames(presets) };
  const unusable = findUnusableMetrics(resolveListedMetrics(drafts, context), samples);
  const usableDrafts = drafts.filter(({ name }) => !unusable.some((metric) => metric.name === name));
  return {
    listed: resolveListedMetrics(usableDrafts, context),
    unusable,
    check: usableDrafts.length > 0 ? check : null,
    findings,
  };
};

/** Only the team's own metrics get notes, because a preset's selectors are known to be correct. */
const listPlanNotes = ({ command, metrics }: Spec, { planNotes = [] }: ProviderCheckResult): readonly Finding[] => {
  const locations = metrics.filter(({ kind }) => kind !== 'preset').map(({ name }) => formatMetricLocation(name));
  return command === 'plan' ? planNotes.filter(({ where }) => locations.includes(where)) : [];
};

/** A preset's metrics come from the same processes. A selector for a gauge is a mistake, and has a finding of its own. */
const findUnusableMetrics = (
  metrics: readonly PlannedMetric[],
  { history }: StableSamples,
): readonly PlannedMetric[] => {
  const shared = metrics.filter((metric) => {
    const sample = findMetricSample(history, metric);
    const isGauge = metric.origin === 'counters' && findNonCounterSelectorKey(sample) !== null;
    return metric.source !== 'vendor' && !isGauge && areCountersShared(sample);
  });
  const entryNames = shared.map(({ name }) => getMetricEntryName(name));
  return metrics.filter(({ name }) => entryNames.includes(getMetricEntryName(name)));
};

/** Reports counters that workers share. They reject the release unless one of `planned` counts the same work. */
export const checkUnusableMetrics = (
  spec: Spec,
  unusable: readonly PlannedMetric[],
  planned: readonly PlannedMetric[],
): readonly Finding[] => {
  const deciding = spec.analysis.mode === 'dry-run' ? [] : unusable.filter(({ dryRun }) => !dryRun);
  const [first] = [...deciding, ...unusable];
  if (first === undefined) return [];
  const work = deciding.some((metric) => metric.work === 'jobs') ? 'jobs' : 'requests';
  const standIn = planned.find((metric) => metric.work === work && !metric.dryRun && canAnswer(metric, 'success'));

  const state = "Stable's counters jump up and down, because several worker processes share one metrics port.";
  const effect =
    standIn === undefined
      ? 'No other source counts this work'
      : `"${getMetricEntryName(standIn.name)}" is used instead`;
  const details = {
    where: formatMetricLocation(first.name),
    message: `${state} They are not analysed. ${effect}.`,
    advice:
      "Export the sum of all workers (`PROMETHEUS_MULTIPROC_DIR` in Python, prom-client's `AggregatorRegistry` in Node.js).",
  };
  if (standIn !== undefined || deciding.length === 0 || spec.command === 'rollback')
    return [createFinding('counter-several-workers', { ...details, severity: 'warning' })];
  const advice = `${details.advice} Alternatively, scrape the router, or write an access log to stdout.`;
  const error = createFinding('counter-several-workers', { ...details, advice, allow: 'counter-several-workers' });
  return downgradeAllowedErrors([error], spec.clusterOptions.allow);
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
  metrics: readonly Pick<MetricSpec, 'name' | 'dryRun'>[],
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

/** Checks the team's own selectors against stable's history. */
export const checkOwnSelectors = (
  spec: Spec,
  metrics: readonly PlannedCounter[],
  samples: StableSamples,
): readonly Finding[] => {
  const findings = collectFindings((report) => {
    for (const metric of metrics)
      if (metric.origin === 'counters') checkSelectorsAgainstHistory(spec, metric, samples, report);
  });
  return downgradeAllowedErrors(
    findings.map(createErrorDowngraderForDryRunMetrics(spec, metrics)),
    spec.clusterOptions.allow,
  );
};

/**
 * Checks a metric's selectors against stable's data. They must select counters rather than gauges, and `failures` must
 * not match nearly all of stable's requests.
 */
const checkSelectorsAgainstHistory = (
  { command }: Spec,
  metric: PlannedCounter,
  { history, current }: StableSamples,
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
  } else {
    const sample = historySample?.kind === 'counters' ? historySample : findMetricSample(current, metric);
    // For `command: rollback`, this finding is only a warning, because stable may really be failing every request.
    const overrides = command === 'rollback' ? ({ severity: 'warning' } as const) : {};
    checkStableFailures(where, sample, (rule, details) => report(rule, { ...details, ...overrides }));
  }
};
