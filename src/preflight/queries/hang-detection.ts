// Chooses the counters with which a release that has only queries detects hangs.

import type { EvidenceSpec } from '../../base/model/metric-spec.ts';
import { type CountedSpec, findQueryGate, type MetricSpec, type PresetSpec } from '../../base/model/metric-spec.ts';
import { selectsSomeRoutes } from '../../base/model/query-value.ts';
import { isPresetCheckEnabled, SIGNALS } from '../../base/model/signals.ts';
import { hasStickySessions } from '../../base/model/sticky.ts';
import type { Target } from '../../base/model/target.ts';
import type { Preset } from '../../base/ports/preset.ts';
import { listExpressionSelectors, parsePromql } from '../../base/promql/expression.ts';
import { HTTP_ERROR_PATTERN } from '../../base/promql/statuses.ts';
import type { Ms } from '../../base/util/units.ts';
import type { PlanInputs } from '../../core/rollout/plan.ts';
import { EMPTY_SIGNALS } from '../metrics/preset-metrics.ts';
import { type MetricProbe, resolvePresets } from '../metrics/presets.ts';

/** An error ratio also shows the clients that gave up, so a latency needs this many times its requests to be chosen. */
const ERROR_RATIO_PREFERENCE = 2;

/**
 * Leaves `unanswered` on for the query with the most requests. A preset takes precedence over all queries.
 * A second detector would repeat each recheck of the first. A query about some routes keeps the check without
 * being the detector, because it looks only at the clients that gave up.
 */
const withOneHangDetector = (
  metrics: readonly EvidenceSpec[],
  calibrations: PlanInputs['calibrations'],
): readonly EvidenceSpec[] => {
  const rank = ({ name, kind, gate }: EvidenceSpec): number => {
    if (gate === undefined) return Number.MAX_VALUE;
    return (calibrations[name]?.history?.requestsPerSecond ?? 1) * (kind === 'counted' ? ERROR_RATIO_PREFERENCE : 1);
  };
  const [detector] = metrics
    .filter(({ signals, dryRun, gate }) => !dryRun && (gate ? isPresetCheckEnabled(signals, 'unanswered') : signals))
    .filter((metric) => !selectsSomeRoutes(metric))
    .sort((a, b) => rank(b) - rank(a));
  return metrics.map((metric) => {
    if (selectsSomeRoutes(metric)) return metric;
    const { gate, signals } = metric;
    if (metric === detector || gate === undefined || !isPresetCheckEnabled(signals, 'unanswered')) return metric;
    return { ...metric, signals: { ...signals, disabledChecks: [...signals.disabledChecks, 'unanswered'] } };
  });
};

interface RouterLookup {
  readonly presets: readonly Preset[];
  readonly target: Target;
  readonly probe: MetricProbe;
}

const ROUTER_WATCH: PresetSpec = {
  kind: 'preset',
  preset: 'auto',
  name: 'unanswered requests',
  onNoData: 'ignore',
  dryRun: false,
  replicaLabels: [],
  ceiling: null,
  floor: null,
  slo: null,
  bound: null,
};

const isQueryThatDetectsHangs = (metric: MetricSpec): boolean => {
  if (metric.dryRun || metric.provider !== undefined || metric.metricEndpoint !== undefined) return false;
  return metric.kind === 'measured'
    ? !metric.disabledChecks?.includes('unanswered')
    : isPresetCheckEnabled(metric.signals, 'unanswered');
};

/**
 * Returns a metric that counts the clients who gave up, if a release has queries but no preset, and the router has
 * metrics. The app shows a hang only after most of a step without responses, and cannot count those requests.
 */
const findRouterWatch = async (
  metrics: readonly MetricSpec[],
  { presets, target, probe }: RouterLookup,
): Promise<CountedSpec | null> => {
  const hasPreset = metrics.some(
    (metric) => metric.kind !== 'measured' && metric.signals && !metric.gate && !metric.dryRun,
  );
  const detector = metrics.find(isQueryThatDetectsHangs);
  const gate = findQueryGate(detector);
  // One impatient client may stay on the canary with sticky sessions.
  if (hasPreset || detector === undefined || gate === null || hasStickySessions(target)) return null;
  for (const preset of presets) {
    const status = preset.variants.find(({ unansweredStatus }) => unansweredStatus)?.unansweredStatus;
    if (preset.kind === 'application' || status === undefined) continue;
    const spec = { ...ROUTER_WATCH, preset: preset.name, replicaLabels: detector.replicaLabels };
    const [errors] = (await resolvePresets([spec], [preset], target, probe)).metrics;
    const watch = errors?.kind === 'counted' ? toRouterWatch(errors, status, gate.intervalMs) : null;
    if (watch !== null) return watch;
  }
  return null;
};

const toRouterWatch = (errors: CountedSpec, status: string, intervalMs: Ms): CountedSpec | null => {
  const statuses = `${HTTP_ERROR_PATTERN}|${status}`;
  const matchers = listExpressionSelectors(parsePromql(errors.failures)).flatMap((selector) => selector.matchers);
  const statusLabel = matchers.find(({ value }) => value === statuses)?.label;
  if (statusLabel === undefined) return null;
  const selectAborts = ({ requests, failures }: Pick<CountedSpec, 'requests' | 'failures'>) => ({
    requests,
    failures: failures.replace(statuses, status),
  });
  const { requests, failures } = selectAborts(errors.canarySelectors ?? errors);
  return {
    ...errors,
    ...selectAborts(errors),
    ...(errors.canarySelectors && { canarySelectors: { requests, failures } }),
    name: ROUTER_WATCH.name,
    signals: { ...EMPTY_SIGNALS, statusLabel, disabledChecks: SIGNALS },
    gate: {
      query: `sum(rate(${failures}[{{window}}]))\n/ sum(rate(${requests}[{{window}}]))`,
      formula: { statistic: 'failure-ratio', offset: 0, factor: 1, rangeMs: null },
      ...{ min: null, max: null, maxIncrease: null, failureLimit: 0, failedChecks: null },
      ...{ unit: null, valueUnit: 'ratio', intervalMs, isRouterWatch: true },
    },
  };
};

/** True for counters that are only read if they replace the query of the same name. */
export const isReplacement = (metrics: readonly MetricSpec[], { name }: EvidenceSpec): boolean =>
  metrics.some((metric) => metric.name === name && metric.kind === 'measured');

/** Returns the plan's metrics: the calibrated ones in place of their originals, and any watch of the router. */
export const planHangDetection = async (
  metrics: readonly MetricSpec[],
  calibration: Pick<PlanInputs, 'calibrations'> & { readonly metrics: readonly EvidenceSpec[] },
  lookup: RouterLookup,
): Promise<readonly MetricSpec[]> => {
  // A replacement may never be used, so it must not be the only metric that detects hangs.
  const groups = Map.groupBy(calibration.metrics, (metric) => isReplacement(metrics, metric));
  const calibratedMetrics = [...groups.values()].flatMap((group) =>
    withOneHangDetector(group, calibration.calibrations),
  );
  const planned = metrics.map((metric) => {
    const calibrated = calibratedMetrics.find(({ name }) => name === metric.name);
    if (calibrated === undefined) return metric;
    return metric.kind === 'measured' ? { ...metric, replacement: calibrated } : calibrated;
  });
  const watch = await findRouterWatch(metrics, lookup);
  return watch === null || planned.some(({ name }) => name === watch.name) ? planned : [...planned, watch];
};
