// Decides whether a canary was analysed: a metric that could have stopped it must have had data about it.

import { hasLogsPreset, LOGS_METRIC_NAME } from '../../../base/model/logs.ts';
import type { NotAnalysedCause } from '../../../base/model/not-analysed.ts';
import type { Plan } from '../../../base/model/plan.ts';
import type { PlannedMetric } from '../../../base/model/planned-metric.ts';
import { getQueryScope } from '../../../base/model/query-value.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { hasConclusiveVerdict } from './steps.ts';

const canMetricStopCanary = (spec: PlannedMetric): boolean =>
  spec.kind !== 'measured' || spec.flaw === undefined || spec.replacement !== undefined;

const listDecidingMetrics = ({ metrics }: Plan): readonly PlannedMetric[] => metrics.filter((spec) => !spec.dryRun);

/** Returns why no canary of this plan can be analysed, or null if that depends on its data. */
export const findWhyPlanCannotAnalyse = (plan: Plan): NotAnalysedCause | null => {
  const { policy, metrics, analysis, load } = plan;
  if (policy.analysis === 'skipped') return 'skip-analysis';
  if (metrics.length === 0 && !hasLogsPreset(analysis) && load === undefined) return 'no-metrics';
  if (analysis.mode === 'dry-run') return 'dry-run';
  if (load !== undefined || (hasLogsPreset(analysis) && !analysis.logs?.dryRun)) return null;
  const deciding = listDecidingMetrics(plan);
  if (deciding.length === 0) return 'dry-run';
  return deciding.some(canMetricStopCanary) ? null : 'blind-metrics';
};

/** `promote` ends a step once the canary has data, which can be before the metric has a verdict. */
const hasMetricSeenCanary = ({ record }: Rollout, name: string): boolean =>
  record.steps.some(({ metrics, verdict }) =>
    metrics.some(
      (metric) =>
        metric.name === name && (hasConclusiveVerdict(metric) || (verdict === 'skipped' && metric.canary !== null)),
    ),
  );

/** A silent log does not show that the canary did anything. Nor does one whose access log has only probes. */
const hasCanaryLogged = (rollout: Rollout): boolean => {
  const { errors = 0, otherLines = 0 } = rollout.analysis.logs?.totalCounts.canary ?? {};
  return (
    rollout.plan.analysis.logs?.dryRun === false &&
    !rollout.plan.metrics.some(({ source }) => source === 'access-log') &&
    errors + otherLines > 0 &&
    hasMetricSeenCanary(rollout, LOGS_METRIC_NAME)
  );
};

/** Returns null if the canary of this Deployment was analysed. */
export const findWhyNotAnalysed = (rollout: Rollout): NotAnalysedCause | null => {
  const { plan, checks, analysis, reason, record, controllerState } = rollout;
  if (record.findings.some(({ rule }) => rule === 'flagger-skip-analysis')) return 'skip-analysis';
  if (controllerState?.status.checks.some(({ verdict }) => verdict !== 'ignored')) return null;
  if (reason?.code === 'metric-failed' && reason.metric === LOGS_METRIC_NAME) return null;
  const plannedCause = findWhyPlanCannotAnalyse(plan);
  if (plannedCause !== null) return plannedCause;
  if (reason?.code === 'metric-failed' || checks.load?.answeredAt != null || hasCanaryLogged(rollout)) return null;

  const measured = listDecidingMetrics(plan).filter(({ name }) => hasMetricSeenCanary(rollout, name));
  if (measured.length === 0) return 'no-data';
  const readsCanary = (spec: PlannedMetric): boolean =>
    getQueryScope(
      spec,
      analysis.metrics.find(({ name }) => name === spec.name),
    ) !== 'without-canary';
  return measured.some((spec) => canMetricStopCanary(spec) && readsCanary(spec)) ? null : 'blind-metrics';
};
