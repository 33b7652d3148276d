// Compares both versions over all steps, with the figures that a dashboard would show.

import { FAILED_KEY, REQUESTS_KEY } from '../base/model/count-keys.ts';
import type { RequestCounts } from '../base/model/evidence.ts';
import { listMembers } from '../base/model/group.ts';
import { formatLoadMetricName } from '../base/model/load.ts';
import type { MetricState } from '../base/model/metric.ts';
import { getMetricTitle } from '../base/model/metric-label.ts';
import type { LatencySpec } from '../base/model/metric-spec.ts';
import { type RouteCounts, sumMatchingCounts, sumOverRoutes } from '../base/model/readings.ts';
import {
  computeAssumedProbeShare,
  countRequestsUntilPromotion,
  getReportedRouteCounts,
  toReportedCounts,
} from '../base/model/reported-counts.ts';
import type { Rollout } from '../base/model/rollout.ts';
import { isClientError } from '../base/promql/statuses.ts';
import { formatRate, formatWeight } from '../base/util/format.ts';
import type { VersionRole } from '../base/util/units.ts';
import { formatLatencyQuantile, formatMeanLatency, wereProbesDisproved } from '../core/analysis/figures.ts';
import { sumLoadCounts } from '../core/analysis/load.ts';
import { inlineText } from './inline.ts';
import { renderMarkdownTable } from './markdown-table.ts';
import { findStepMetric, listMetricColumns } from './subject.ts';
import { formatMetricColumnTitle, formatVersionMetricValue } from './table.ts';

export type ComparisonRow = Readonly<Record<'title' | VersionRole, string>>;

const MAX_ROWS_PER_DEPLOYMENT = 20;

/** Returns no row if the canary has no value. */
const buildRow = (title: string, format: (version: VersionRole) => string | null): readonly ComparisonRow[] => {
  const canary = format('canary');
  return canary === null ? [] : [{ title, canary, stable: format('stable') ?? '–' }];
};

const formatCounts = ({ failures, requests }: RequestCounts): string | null =>
  Math.round(requests) > 0 ? formatRate(failures, requests) : null;

const countResponses = (counts: RouteCounts, isFailure: (key: string) => boolean): RequestCounts => ({
  failures: sumMatchingCounts(counts, isFailure),
  requests: sumOverRoutes(counts, REQUESTS_KEY),
});

/** The totals go on after the promotion, when both Deployments run the new version. The counts by route do not. */
const countUntilPromotion = (
  { promotion, record }: Rollout,
  metric: MetricState,
  version: VersionRole,
): RequestCounts => {
  const { name, total } = metric;
  const counts = getReportedRouteCounts(metric);
  // The canary's total is also the report's Impact. Stable's would include the rechecks, unlike its other rows.
  if (promotion.committedAt === null && (version === 'canary' || counts === undefined))
    return toReportedCounts(total[version]);
  if (counts !== undefined) return countResponses(counts[version], (key) => key === FAILED_KEY);
  // A large state is saved without its counts by route.
  const sumSteps = (field: keyof RequestCounts): number =>
    record.steps.reduce((sum, step) => sum + (findStepMetric(step, name)?.[field]?.[version] ?? 0), 0);
  return { failures: sumSteps('failures'), requests: sumSteps('requests') };
};

const buildErrorRows = (rollout: Rollout, metric: MetricState): readonly ComparisonRow[] => {
  const { plan, reason } = rollout;
  const { name } = metric;
  const counts = getReportedRouteCounts(metric);
  const rows = buildRow(getMetricTitle(plan.metrics, name), (version) =>
    formatCounts(countUntilPromotion(rollout, metric, version)),
  );
  if (counts === undefined || reason?.metric !== name || reason.cause !== 'client-errors') return rows;
  return [
    ...buildRow('3xx and 4xx responses', (version) => formatCounts(countResponses(counts[version], isClientError))),
    ...rows,
  ];
};

/** Probes are fast, so with more of them a slow version could show a lower median than the other. */
const MAX_PROBE_SHARE_FOR_MEDIAN = 0.25;

const mayProbesDistortMedian = (metric: MetricState): boolean =>
  !wereProbesDisproved(metric.cursors) &&
  (['canary', 'stable'] as const).some(
    (version) => computeAssumedProbeShare(countRequestsUntilPromotion(metric, version)) > MAX_PROBE_SHARE_FOR_MEDIAN,
  );

/** Returns no rows if the histogram's unit is unknown. */
export const buildLatencyRows = (
  { plan, reason }: Rollout,
  spec: LatencySpec,
  metric: MetricState,
): readonly ComparisonRow[] => {
  const counts = getReportedRouteCounts(metric);
  if (counts === undefined) return [];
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

/** The values of a query cannot be added up, so the latest step that has one is shown. */
const buildLatestValueRows = (rollout: Rollout, name: string): readonly ComparisonRow[] => {
  const step = rollout.record.steps.findLast((candidate) => findStepMetric(candidate, name)?.canary != null) ?? null;
  const metric = findStepMetric(step, name);
  if (step === null || metric === null) return [];
  const title = `${formatMetricColumnTitle(rollout, name)} at ${formatWeight(step.weight)}`;
  return buildRow(title, (version) => formatVersionMetricValue(metric, version));
};

const buildMetricRows = (rollout: Rollout, name: string): readonly ComparisonRow[] => {
  const spec = rollout.plan.metrics.find((candidate) => candidate.name === name);
  const metric = rollout.analysis.metrics.find((candidate) => candidate.name === name);
  let rows: readonly ComparisonRow[] = [];
  if (metric !== undefined && spec?.kind === 'counted') rows = buildErrorRows(rollout, metric);
  if (metric !== undefined && spec?.kind === 'latency') rows = buildLatencyRows(rollout, spec, metric);
  return rows.length > 0 ? rows : buildLatestValueRows(rollout, name);
};

export const buildLoadRows = ({ checks: { load } }: Rollout): readonly ComparisonRow[] => {
  if (load === undefined) return [];
  const counts = sumLoadCounts(load, 'errors');
  return buildRow(getMetricTitle([], formatLoadMetricName('errors')), (version) => formatCounts(counts[version]));
};

export const listComparisonRows = (rollout: Rollout): readonly ComparisonRow[] => {
  // The steps also have the checks of Flagger or Argo Rollouts.
  const metrics = [...listMetricColumns(rollout), ...rollout.record.steps.flatMap((step) => step.metrics)];
  const rows = [...new Set(metrics.map(({ name }) => name))].flatMap((name) => buildMetricRows(rollout, name));
  return [...rows.slice(0, MAX_ROWS_PER_DEPLOYMENT), ...buildLoadRows(rollout)];
};

/** Returns null if no metric has a value for the canary. */
export const renderComparisonTable = (rollout: Rollout): string | null => {
  const rows = listMembers(rollout).flatMap((member) =>
    listComparisonRows(member).map((row) => ({ ...row, deployment: member.plan.target.deployment })),
  );
  if (rows.length === 0) return null;
  return renderMarkdownTable(
    [
      {
        title: 'Deployment',
        isShown: rollout.members !== undefined,
        renderCell: (row) => inlineText`${row.deployment}`,
      },
      { title: 'Over all steps', align: 'left', renderCell: ({ title }) => inlineText`${title}` },
      { title: 'Canary', align: 'right', renderCell: ({ canary }) => inlineText`${canary}` },
      { title: 'Stable', align: 'right', renderCell: ({ stable }) => inlineText`${stable}` },
    ],
    rows,
  );
};
