// Formats each metric's figures for a step and for the whole release, as a dashboard would show them.

import { FAILED_KEY, REQUESTS_KEY } from '../base/model/count-keys.ts';
import type { RequestCounts } from '../base/model/evidence.ts';
import { formatLoadMetricName } from '../base/model/load.ts';
import type { MetricState } from '../base/model/metric.ts';
import { getMetricTitle } from '../base/model/metric-label.ts';
import type { PlannedLatency, PlannedMetric } from '../base/model/planned-metric.ts';
import { findQueryGate } from '../base/model/planned-metric.ts';
import type { QueryGate, RecognisedGate } from '../base/model/query-gate.ts';
import {
  computeQueryValue,
  formatQueryValue,
  getQueryScope,
  type QueryScope,
  scaleStatistic,
} from '../base/model/query-value.ts';
import { type RouteCounts, sumMatchingCounts, sumOverRoutes } from '../base/model/readings.ts';
import {
  computeAssumedProbeShare,
  countRequestsUntilPromotion,
  getReportedRouteCounts,
  MIN_NOTABLE_PROBE_SHARE,
  toReportedCounts,
} from '../base/model/reported-counts.ts';
import type { Rollout, StepMetric } from '../base/model/rollout.ts';
import { isClientError } from '../base/promql/statuses.ts';
import { formatCount, formatNumber, formatRate, formatRatio } from '../base/util/format.ts';
import type { VersionRole } from '../base/util/units.ts';
import {
  computeMeanLatency,
  formatLatencyQuantile,
  formatMeanLatency,
  getReportedLatencyCounts,
  RELEVANT_SLOWDOWN,
  wereProbesDisproved,
} from '../core/analysis/figures.ts';
import { measureLoadLatency, sumLoadCounts } from '../core/analysis/load.ts';
import { wereCallsCancelled } from './client-errors.ts';
import { truncateWithEllipsis } from './escape.ts';
import type { InlineText } from './inline.ts';
import { inlineText } from './inline.ts';
import { formatMetricValue } from './numbers.ts';
import { findMetric, findStepMetric, listMetricNames } from './subject.ts';

export type VersionFigures = Readonly<Record<VersionRole, string | null>>;

export interface ComparisonRow extends VersionFigures {
  readonly title: string;
  /** Set if there is only one value, which is in `stable`. */
  readonly scopeLabel?: string | undefined;
  /** Set if the values cannot be added up, and are those of one step. */
  readonly period?: 'worst step' | 'last step';
}

/** A metric as the step table shows it. Its own figures are those of the whole release. */
export interface MetricColumn extends ComparisonRow {
  readonly name: string;
  readonly limits: readonly string[];
  readonly formatStep: (metric: StepMetric) => VersionFigures;
}

export const NO_FIGURE = '–';
const MAX_NAME_LENGTH = 30;
const MAX_FIGURE_LENGTH = 40;

export const SCOPE_LABELS: Readonly<Partial<Record<QueryScope, string>>> = {
  'service-wide': 'whole service',
  'without-canary': 'without the canary',
  unknown: 'not by version',
};

const formatVersions = (format: (version: VersionRole) => string | null): VersionFigures => ({
  canary: format('canary'),
  stable: format('stable'),
});

/** Returns no row if the canary has no value. */
const buildRow = (title: string, format: (version: VersionRole) => string | null): readonly ComparisonRow[] =>
  format('canary') === null ? [] : [{ title, ...formatVersions(format) }];

const formatGateValue = (gate: QueryGate, value: number | null): string | null =>
  value === null || !Number.isFinite(value)
    ? null
    : truncateWithEllipsis(formatQueryValue(gate, value), MAX_FIGURE_LENGTH);

const formatCounts = ({ failures, requests }: RequestCounts): string | null =>
  Math.round(requests) > 0 ? formatRate(failures, requests) : null;

const countResponses = (counts: RouteCounts, isFailure: (key: string) => boolean): RequestCounts => ({
  failures: sumMatchingCounts(counts, isFailure),
  requests: sumOverRoutes(counts, REQUESTS_KEY),
});

const listStepMetrics = ({ record }: Rollout, name: string): readonly StepMetric[] =>
  record.steps.flatMap((step) => findStepMetric(step, name) ?? []);

const sumStepCounts = (steps: readonly StepMetric[], version: VersionRole): RequestCounts => ({
  failures: steps.reduce((sum, { failures }) => sum + (failures?.[version] ?? 0), 0),
  requests: steps.reduce((sum, { requests }) => sum + (requests?.[version] ?? 0), 0),
});

/** The totals go on after the promotion, when both Deployments run the new version. The counts by route do not. */
const countUntilPromotion = (rollout: Rollout, metric: MetricState, version: VersionRole): RequestCounts => {
  const { name, total } = metric;
  const counts = getReportedRouteCounts(metric);
  // The canary's total is also the report's Impact. Stable's would include the rechecks, unlike its other rows.
  if (rollout.promotion.committedAt === null && (version === 'canary' || counts === undefined))
    return toReportedCounts(total[version]);
  if (counts !== undefined) return countResponses(counts[version], (key) => key === FAILED_KEY);
  // A large state is saved without its counts by route.
  return sumStepCounts(listStepMetrics(rollout, name), version);
};

/** A success rate is followed by its successes, so that the fraction equals the rate. */
const formatGateRate = (gate: RecognisedGate, counts: RequestCounts): string | null => {
  const requests = Math.round(counts.requests);
  if (requests <= 0) return null;
  const failures = Math.min(requests, Math.round(counts.failures));
  const part = gate.formula.factor < 0 ? requests - failures : failures;
  return `${formatGateValue(gate, scaleStatistic(gate.formula, failures / requests))} (${formatCount(part)}/${formatCount(requests)})`;
};

const listLimits = (spec: PlannedMetric | undefined): readonly string[] => {
  const gate = findQueryGate(spec);
  if (gate === null)
    return spec?.kind === 'counted' && spec.ceiling !== null ? [`≤ ${formatNumber(100 * spec.ceiling, '%')}`] : [];
  const limits: string[] = [];
  if (gate.min !== null) limits.push(`≥ ${formatGateValue(gate, gate.min)}`);
  if (gate.max !== null) limits.push(`≤ ${formatGateValue(gate, gate.max)}`);
  if (gate.maxIncrease !== null) limits.push(`≤ stable +${formatNumber(100 * gate.maxIncrease, '%')}`);
  if (gate.maxDecrease !== undefined) limits.push(`≥ stable −${formatNumber(100 * gate.maxDecrease, '%')}`);
  return limits;
};

/** Returns how far a step's value is within its nearest threshold. It is negative beyond that threshold. */
const computeMargin = (
  { min, max, maxIncrease, maxDecrease }: QueryGate,
  { canary, stable }: StepMetric,
  hasOneValue: boolean,
): number => {
  const value = canary ?? stable ?? 0;
  // A query with one value for both versions is always within a relative threshold.
  if (min === null && max === null && hasOneValue) return maxIncrease === null ? value : -value;
  const margins = [Number.MAX_VALUE];
  if (min !== null) margins.push(value - min);
  if (max !== null) margins.push(max - value);
  if (stable !== null && maxIncrease !== null) margins.push(stable * (1 + maxIncrease) - value);
  if (stable !== null && maxDecrease !== undefined) margins.push(value - stable * (1 - maxDecrease));
  return Math.min(...margins);
};

/** Builds a column from the steps alone, for values that cannot be added up. */
const buildColumnFromSteps = (
  rollout: Rollout,
  name: string,
  spec?: PlannedMetric,
  state?: MetricState,
): MetricColumn => {
  const gate = findQueryGate(spec);
  const scopeLabel = SCOPE_LABELS[getQueryScope(spec, state)];
  const formatStep = (metric: StepMetric | undefined): VersionFigures =>
    formatVersions((version) => {
      if (metric?.[version] == null) return null;
      if (gate !== null) return formatGateValue(gate, metric[version]);
      return metric.requests === null ? formatMetricValue(metric[version], metric.unit) : formatRatio(metric[version]);
    });
  const steps = listStepMetrics(rollout, name).filter(({ canary, stable }) => (scopeLabel ? stable : canary) !== null);
  const hasOneValue = scopeLabel !== undefined;
  if (gate !== null) steps.sort((a, b) => computeMargin(gate, b, hasOneValue) - computeMargin(gate, a, hasOneValue));
  return {
    name,
    title: truncateWithEllipsis(getMetricTitle(rollout.plan.metrics, name), MAX_NAME_LENGTH),
    limits: listLimits(spec),
    scopeLabel,
    formatStep,
    period: gate === null ? 'last step' : 'worst step',
    ...formatStep(steps.at(-1)),
  };
};

/** Returns the share of slow requests, which the analysis compares and `result` has for each step. */
const buildSlowShareRows = (
  rollout: Rollout,
  { name, unit }: PlannedLatency,
  { streams }: MetricState,
): readonly ComparisonRow[] => {
  const bound = streams[0]?.latencyBound ?? null;
  if (bound === null) return [];
  const title = truncateWithEllipsis(getMetricTitle(rollout.plan.metrics, name), MAX_NAME_LENGTH);
  const figures = formatVersions((version) => formatCounts(sumStepCounts(listStepMetrics(rollout, name), version)));
  return (figures.canary ?? figures.stable) === null
    ? []
    : [{ title: `${title} > ${formatMetricValue(bound, unit)}`, ...figures }];
};

/**
 * Chooses the figure that shows why a latency metric failed. A p99 may be the same for both versions, because it is
 * estimated from buckets and the analysis does not compare it. Returns null to keep the usual figure.
 */
const findDecidingLatencyFigure = (rollout: Rollout, state: MetricState): 'mean' | 'slow-share' | null => {
  const { reason } = rollout;
  const lastStep = listStepMetrics(rollout, state.name).at(-1);
  if (reason?.code !== 'metric-failed' || reason.metric !== state.name || reason.cause !== undefined) return null;
  if (lastStep?.latency?.statistic !== 'p99') return null;
  // Fast probes would dilute a mean or a share, while the p99 still shows what users waited.
  if (computeAssumedProbeShare(state.total.canary) >= MIN_NOTABLE_PROBE_SHARE) return null;
  const counts = getReportedLatencyCounts(state);
  const isMeanHigher =
    counts !== undefined &&
    computeMeanLatency(counts.canary) >= RELEVANT_SLOWDOWN.factor * computeMeanLatency(counts.stable);
  const { mean } = lastStep.latency;
  if (mean?.canary !== mean?.stable && isMeanHigher) return 'mean';
  if ((lastStep.canary ?? 0) > (lastStep.stable ?? 0)) return 'slow-share';
  return mean?.canary === mean?.stable ? null : 'mean';
};

const buildLatencyColumn = (
  rollout: Rollout,
  spec: PlannedLatency,
  state: MetricState,
  fromSteps: MetricColumn,
): MetricColumn => {
  const { period: _period, ...column } = fromSteps;
  if (spec.judge !== 'comparison') {
    const { gate } = spec;
    const counts = getReportedRouteCounts(state);
    if (counts === undefined) return fromSteps;
    return {
      ...column,
      ...formatVersions((version) => formatGateValue(gate, computeQueryValue(gate.formula, counts[version]))),
    };
  }
  const latest = listStepMetrics(rollout, spec.name).findLast(
    ({ latency }) => latency?.canary ?? latency?.stable,
  )?.latency;
  const decidingFigure = findDecidingLatencyFigure(rollout, state);
  // The steps have no latency if the histogram's unit is unknown.
  if (latest === undefined || decidingFigure === 'slow-share') {
    const [slowShare] = buildSlowShareRows(rollout, spec, state);
    return slowShare === undefined ? fromSteps : { ...column, ...slowShare };
  }
  const isMean = latest.statistic === 'mean' || decidingFigure === 'mean';
  const title = `${column.title}${isMean ? ', mean' : ' p99'}`;
  const selectFigures = (latency: StepMetric['latency']): VersionFigures =>
    formatVersions((version) => (decidingFigure === 'mean' ? latency?.mean : latency)?.[version] ?? null);
  const formatStep = ({ latency }: StepMetric): VersionFigures => selectFigures(latency);
  const counts = getReportedLatencyCounts(state);
  if (counts === undefined) return { ...fromSteps, ...selectFigures(latest), title, formatStep };
  const figures = formatVersions((version) =>
    isMean ? formatMeanLatency(spec, counts[version]) : formatLatencyQuantile(spec, counts[version], 0.99),
  );
  return { ...column, ...figures, title, formatStep };
};

export const buildMetricColumn = (rollout: Rollout, name: string): MetricColumn => {
  const { spec, state } = findMetric(rollout, name);
  const fromSteps = buildColumnFromSteps(rollout, name, spec, state);
  if (
    spec === undefined ||
    state === undefined ||
    spec.kind === 'measured' ||
    getQueryScope(spec, state) === 'service-wide'
  )
    return fromSteps;
  if (spec.kind === 'latency') return buildLatencyColumn(rollout, spec, state, fromSteps);
  const { period: _period, ...column } = fromSteps;
  const figures = formatVersions((version) => {
    const counts = countUntilPromotion(rollout, state, version);
    return spec.judge === 'comparison' ? formatCounts(counts) : formatGateRate(spec.gate, counts);
  });
  return figures.canary === null && fromSteps.canary !== null ? fromSteps : { ...column, ...figures };
};

export const formatTitleWithLimits = ({ title, limits }: MetricColumn): string =>
  `${title} ${limits.join(', ')}`.trim();

/** Probes are fast, so with more of them a slow version could show a lower median than the other. */
const MAX_PROBE_SHARE_FOR_MEDIAN = 0.25;

const mayProbesDistortMedian = (metric: MetricState): boolean =>
  !wereProbesDisproved(metric.cursors) &&
  (['canary', 'stable'] as const).some(
    (version) => computeAssumedProbeShare(countRequestsUntilPromotion(metric, version)) > MAX_PROBE_SHARE_FOR_MEDIAN,
  );

/** Returns no rows if the histogram's unit is unknown, or for a `query`, which has its own statistic. */
export const buildLatencyRows = (
  { plan, reason }: Rollout,
  spec: PlannedLatency,
  metric: MetricState,
): readonly ComparisonRow[] => {
  const counts = getReportedLatencyCounts(metric);
  if (counts === undefined || spec.judge !== 'comparison') return [];
  const title = getMetricTitle(plan.metrics, spec.name);
  const buildQuantileRow = (percentile: number): readonly ComparisonRow[] =>
    buildRow(`${title} p${percentile}`, (version) => formatLatencyQuantile(spec, counts[version], percentile / 100));
  const median = mayProbesDistortMedian(metric) ? [] : buildQuantileRow(50);
  const quantiles = [...median, ...buildQuantileRow(99)];
  // A median that is known only by its bucket says little, and a slowdown within one bucket shows only in the mean.
  const needsMean = reason?.metric === spec.name || !/^[\d.,]+ ms$/.test(median[0]?.canary ?? '');
  if (!needsMean) return quantiles;
  return [...quantiles, ...buildRow(`${title}, mean`, (version) => formatMeanLatency(spec, counts[version]))];
};

export const buildLoadRows = ({ checks: { load } }: Rollout): readonly ComparisonRow[] => {
  if (load === undefined) return [];
  const counts = sumLoadCounts(load, 'errors');
  const means = measureLoadLatency(load);
  const latencyTitle = `${getMetricTitle([], formatLoadMetricName('latency'))}, mean`;
  return [
    ...buildRow(getMetricTitle([], formatLoadMetricName('errors')), (version) => formatCounts(counts[version])),
    ...buildRow(latencyTitle, (version) => means && formatNumber(means[version], 'ms')),
  ];
};

/** Lists the figures that show a failure which the metric's column may not, such as a slowdown below the p99. */
export const listFailureRows = (rollout: Rollout): readonly ComparisonRow[] => {
  const { plan, reason } = rollout;
  const { spec, state } = findMetric(rollout, reason?.metric);
  const counts = state && getReportedRouteCounts(state);
  if (reason?.code !== 'metric-failed' || counts === undefined) return [];
  if (reason.cause === 'client-errors')
    return buildRow(wereCallsCancelled(rollout) ? 'Timeouts and client errors' : '3xx and 4xx responses', (version) =>
      formatCounts(countResponses(counts[version], isClientError)),
    );
  if (spec?.kind !== 'latency' || spec.judge !== 'comparison') return [];
  return buildRow(`${getMetricTitle(plan.metrics, spec.name)}, mean`, (version) =>
    formatMeanLatency(spec, counts[version]),
  );
};

export const listLatencyDetailRows = (rollout: Rollout): readonly ComparisonRow[] =>
  rollout.plan.metrics.flatMap(({ name }) => {
    const { spec, state } = findMetric(rollout, name);
    if (spec?.kind !== 'latency' || spec.judge !== 'comparison' || state === undefined) return [];
    return [...buildLatencyRows(rollout, spec, state), ...buildSlowShareRows(rollout, spec, state)];
  });

export const hasReleaseFigure = ({ scopeLabel, canary, stable }: ComparisonRow): boolean =>
  (scopeLabel ? stable : canary) !== null;

/** Lists the main figure of each metric for the whole release. */
export const listComparisonRows = (rollout: Rollout): readonly ComparisonRow[] => {
  // The steps also have the checks of Flagger or Argo Rollouts.
  const stepNames = rollout.record.steps.flatMap(({ metrics }) => metrics.map(({ name }) => name));
  const columns = [...new Set([...listMetricNames(rollout), ...stepNames])].map((name) =>
    buildMetricColumn(rollout, name),
  );
  return [...columns.filter(hasReleaseFigure), ...buildLoadRows(rollout)];
};

export const describeComparisonRow = ({ title, period, scopeLabel, canary, stable }: ComparisonRow): InlineText => {
  const subject = period === undefined ? title : `${title}, ${period}`;
  if (scopeLabel !== undefined) return inlineText`${subject}: ${stable ?? NO_FIGURE} (${scopeLabel})`;
  return inlineText`${subject}: canary ${canary ?? NO_FIGURE}, stable ${stable ?? NO_FIGURE}`;
};
