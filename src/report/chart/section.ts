// Builds the report section that draws the weights and the main metrics of both versions over time.

import type { MetricState } from '../../base/model/metric.ts';
import { getMetricLabel, isOnlyPresetMetricOfKind } from '../../base/model/metric-label.ts';
import type { LatencySpec, MetricSpec } from '../../base/model/metric-spec.ts';
import type { Rollout } from '../../base/model/rollout.ts';
import type { TimelineSlot } from '../../base/model/timeline.ts';
import { formatNumber, formatTime } from '../../base/util/format.ts';
import type { Ms } from '../../base/util/units.ts';
import { getMsPerHistogramUnit } from '../../core/analysis/figures.ts';
import type { ReportSection } from '../document.ts';
import type { InlineText } from '../inline.ts';
import { buildMetricLines, buildWeightLines } from './lines.ts';
import { CHART_LEGEND, isSafeInChartTitle, type LineChart, renderMermaidChart } from './mermaid.ts';
import { buildChartTimeAxis, type ChartTimeAxis } from './time-axis.ts';

const MIN_METRIC_CHARTS = 2;

interface Quantity {
  readonly label: string;
  readonly getValue: (slot: TimelineSlot) => number;
}

interface MetricChart extends Pick<LineChart, 'title' | 'lines'> {
  readonly spec: MetricSpec;
}

const computeFailurePercent = ({ failures, count }: TimelineSlot): number => 100 * Math.min(1, failures / count);

const toSafeUnit = (unit: string | null): string => (unit !== null && isSafeInChartTitle(unit) ? unit : '');
const formatUnitSuffix = (unit: string): string => (unit === '' ? '' : ` (${unit})`);

/** The mean is preferred, because it is exact even if every request falls into the histogram's first bucket. */
const selectLatencyQuantity = (spec: LatencySpec, { streams, timeline }: MetricState): Quantity => {
  const bound = streams[0]?.latencyBound ?? null;
  const unit = toSafeUnit(spec.unit);
  if (bound !== null && !timeline?.slots.canary.some(({ sum }) => sum > 0))
    return { label: `Requests slower than ${formatNumber(bound, unit)} (%)`, getValue: computeFailurePercent };
  const unitMs = getMsPerHistogramUnit(spec);
  return {
    label: `Mean latency${formatUnitSuffix(unitMs === null ? unit : 'ms')}`,
    getValue: ({ sum, count }) => (sum > 0 ? ((unitMs ?? 1) * sum) / count : Number.NaN),
  };
};

const selectQuantity = (spec: MetricSpec, state: MetricState): Quantity => {
  if (spec.kind === 'counted') return { label: 'Error rate (%)', getValue: computeFailurePercent };
  if (spec.kind === 'latency') return selectLatencyQuantity(spec, state);
  return { label: `Value${formatUnitSuffix(toSafeUnit(spec.unit))}`, getValue: ({ sum, count }) => sum / count };
};

const listMetricCharts = ({ plan, analysis }: Rollout, axis: ChartTimeAxis): readonly MetricChart[] => {
  const charts: MetricChart[] = [];
  for (const [index, spec] of plan.metrics.entries()) {
    const state = analysis.metrics.find(({ name }) => name === spec.name);
    if (state?.timeline === undefined) continue;
    const { label, getValue } = selectQuantity(spec, state);
    const lines = buildMetricLines(state.timeline, axis, getValue);
    const name = getMetricLabel(plan.metrics, spec.name);
    const suffix = ` · ${isSafeInChartTitle(name) ? name : `metric ${index + 1}`}`;
    const title = isOnlyPresetMetricOfKind(plan.metrics, spec.name) ? label : `${label}${suffix}`;
    if (lines.length > 0) charts.push({ spec, title, lines });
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

const formatChartCaption = ({ promotion: { committedAt } }: Rollout, axis: ChartTimeAxis): string => {
  const parts = [CHART_LEGEND, 'no line means no data'];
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
  return { title, body: [formatChartCaption(rollout, axis), ...blocks].join('\n\n'), isChart: true };
};
