// Builds the report section that draws the weights and the main metrics of both versions over time.

import { listMainMetrics } from '../../base/model/main-metrics.ts';
import type { MetricState } from '../../base/model/metric.ts';
import { getMetricLabel, isOnlyPresetMetricOfKind } from '../../base/model/metric-label.ts';
import type { PlannedLatency, PlannedMetric } from '../../base/model/planned-metric.ts';
import type { QueryGate, ValueUnit } from '../../base/model/query-gate.ts';
import { getQueryScope } from '../../base/model/query-value.ts';
import type { Rollout } from '../../base/model/rollout.ts';
import type { TimelineSlot } from '../../base/model/timeline.ts';
import { formatNumber, formatTime } from '../../base/util/format.ts';
import type { Ms } from '../../base/util/units.ts';
import { getMsPerHistogramUnit } from '../../core/analysis/figures.ts';
import { SCOPE_LABELS } from '../comparison.ts';
import type { ReportSection } from '../document.ts';
import type { InlineText } from '../inline.ts';
import { buildMetricLines, buildWeightLines } from './lines.ts';
import {
  type ChartLine,
  isSafeInChartTitle,
  type LineChart,
  listLegendEntries,
  renderMermaidChart,
} from './mermaid.ts';
import { buildChartTimeAxis, type ChartTimeAxis } from './time-axis.ts';

const MIN_METRIC_CHARTS = 2;

interface Quantity {
  readonly label: string;
  readonly getValue: (slot: TimelineSlot) => number;
  /** The thresholds in the chart's unit. Null stands for one that is not set. */
  readonly thresholds?: readonly (number | null)[];
  readonly isNear100Percent?: boolean;
}

interface MetricChart extends Pick<LineChart, 'title' | 'lines' | 'isNear100Percent'> {
  readonly spec: PlannedMetric;
}

const computeFailurePercent = ({ failures, count }: TimelineSlot): number => 100 * Math.min(1, failures / count);

const toSafeUnit = (unit: string | null): string => (unit !== null && isSafeInChartTitle(unit) ? unit : '');
const formatUnitSuffix = (unit: string): string => (unit === '' ? '' : ` (${unit})`);

const buildShareQuantity = (label: string, ceiling: number | null): Quantity => ({
  label: `${label} (%)`,
  getValue: computeFailurePercent,
  thresholds: [ceiling === null ? null : 100 * ceiling],
});

/**
 * The mean is preferred, because it is exact even if every request falls into the histogram's first bucket. A ceiling
 * limits the share of slow requests, so that share is drawn with it.
 */
const selectLatencyQuantity = (spec: PlannedLatency, { streams, timeline }: MetricState): Quantity => {
  const bound = streams[0]?.latencyBound ?? null;
  const unit = toSafeUnit(spec.unit);
  const ceiling = bound === spec.bound ? spec.ceiling : null;
  if (bound !== null && (ceiling !== null || !timeline?.slots.canary.some(({ sum }) => sum > 0)))
    return buildShareQuantity(`Requests slower than ${formatNumber(bound, unit)}`, ceiling);
  const unitMs = getMsPerHistogramUnit(spec);
  return {
    label: `Mean latency${formatUnitSuffix(unitMs === null ? unit : 'ms')}`,
    getValue: ({ sum, count }) => (sum > 0 ? ((unitMs ?? 1) * sum) / count : Number.NaN),
  };
};

const CHART_UNITS: Readonly<Record<ValueUnit, readonly [unit: string, factor: number]>> = {
  ratio: ['%', 100],
  percent: ['%', 1],
  seconds: ['ms', 1_000],
  milliseconds: ['ms', 1],
  bytes: ['MiB', 2 ** -20],
  cores: ['cores', 1],
};

const buildQueryQuantity = ({ valueUnit, unit, min, max, flaw }: QueryGate, name: string): Quantity => {
  const [chartUnit, factor] = valueUnit === undefined ? [toSafeUnit(unit), 1] : CHART_UNITS[valueUnit];
  return {
    label: `${name}${formatUnitSuffix(chartUnit)}`,
    getValue: ({ sum, count }) => (factor * sum) / count,
    // A threshold that cannot be reached would flatten the other lines.
    thresholds: flaw?.kind === 'cannot-fail' ? [] : [min, max].map((limit) => (limit === null ? null : factor * limit)),
    isNear100Percent: chartUnit === '%' && min !== null,
  };
};

const selectQuantity = (specs: readonly PlannedMetric[], spec: PlannedMetric, state: MetricState): Quantity => {
  const label = getMetricLabel(specs, spec.name);
  const name = isSafeInChartTitle(label) ? label : `metric ${specs.indexOf(spec) + 1}`;
  if (spec.kind === 'measured') return buildQueryQuantity(spec, name);
  if (spec.judge !== 'comparison') return buildQueryQuantity(spec.gate, name);
  const quantity =
    spec.kind === 'latency' ? selectLatencyQuantity(spec, state) : buildShareQuantity('Error rate', spec.ceiling);
  return isOnlyPresetMetricOfKind(specs, spec.name) ? quantity : { ...quantity, label: `${quantity.label} · ${name}` };
};

const listMetricCharts = (rollout: Rollout, axis: ChartTimeAxis): readonly MetricChart[] => {
  const { plan, analysis } = rollout;
  const charts: MetricChart[] = [];
  for (const spec of listMainMetrics(rollout)) {
    const state = analysis.metrics.find(({ name }) => name === spec.name);
    if (state?.timeline === undefined) continue;
    const { label, getValue, thresholds = [], isNear100Percent = false } = selectQuantity(plan.metrics, spec, state);
    const scopeLabel = SCOPE_LABELS[getQueryScope(spec, state)];
    const lines = buildMetricLines(state.timeline, axis, getValue).map(
      (line): ChartLine => (scopeLabel ? { ...line, kind: 'shared' } : line),
    );
    if (lines.length === 0) continue;
    for (const y of thresholds)
      if (y !== null) lines.push({ kind: 'threshold', points: [axis.from, axis.to].map((at) => [axis.toX(at), y]) });
    charts.push({ spec, title: scopeLabel ? `${label} · ${scopeLabel}` : label, lines, isNear100Percent });
  }
  return charts;
};

/**
 * Selects the metric that ended the rollout, an error rate and a latency. Other metrics replace those that are missing.
 */
const selectMainCharts = ({ reason }: Rollout, charts: readonly MetricChart[]): readonly MetricChart[] => {
  const selected = new Set(charts.filter(({ spec }) => spec.name === reason?.metric));
  for (const kind of ['counted', 'latency']) {
    const chart = [...selected, ...charts].find(({ spec }) => spec.kind === kind);
    if (chart !== undefined) selected.add(chart);
  }
  for (const chart of charts) if (selected.size < MIN_METRIC_CHARTS) selected.add(chart);
  return charts.filter((chart) => selected.has(chart));
};

const formatChartCaption = (
  { promotion: { committedAt } }: Rollout,
  axis: ChartTimeAxis,
  lines: readonly ChartLine[],
): string => {
  const parts = [...listLegendEntries(lines), 'no line means no data'];
  if (committedAt === axis.to) parts.push('shown until the promotion began');
  else if (committedAt !== null) parts.push(`the promotion began at ${formatTime(committedAt)}`);
  return parts.join(' · ');
};

/** Returns null until a metric has data, because the weights alone would only repeat the step table. */
export const buildChartSection = (rollout: Rollout, now: Ms, title: InlineText | null = null): ReportSection | null => {
  const axis = buildChartTimeAxis(rollout, now);
  if (axis === null) return null;
  const metricCharts = selectMainCharts(rollout, listMetricCharts(rollout, axis));
  if (metricCharts.length === 0) return null;

  const weightChart = { title: 'Traffic weight (%)', lines: buildWeightLines(rollout, axis), yMax: 100 };
  const charts = weightChart.lines.length === 0 ? metricCharts : [weightChart, ...metricCharts];
  const blocks = charts.map((chart, index) =>
    renderMermaidChart({ ...chart, xMax: axis.toX(axis.to), xTitle: index === charts.length - 1 ? axis.title : null }),
  );
  const lines = charts.flatMap((chart) => chart.lines);
  return { title, body: [formatChartCaption(rollout, axis, lines), ...blocks].join('\n\n'), isChart: true };
};
