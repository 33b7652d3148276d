import type { ReportFinding } from '../../base/findings/finding.ts';
import type { Plan } from '../../base/model/plan.ts';
import type { Spec } from '../../base/model/spec.ts';

/** Warns that the canary is only checked for readiness if the plan has no metric and no `load`. */
export const checkMetricsConfigured = (
  spec: Pick<Spec, 'metrics' | 'analysis' | 'load' | 'smokeTests' | 'workflows' | 'jobChecks' | 'skipsAnalysis'>,
  { metrics, analysis }: Pick<Plan, 'metrics' | 'analysis'>,
  report: ReportFinding,
): void => {
  // A listed metric that the plan lacks was rejected, and has its own finding.
  const hasMetrics = metrics.length > 0 || spec.metrics.length > 0;
  if (hasMetrics || spec.analysis.logs !== undefined || spec.load !== undefined || spec.skipsAnalysis) return;
  const hasChecks = spec.smokeTests.length + (spec.workflows ?? spec.jobChecks ?? []).length > 0;
  const message = `No metrics were found. The canary is only checked for pod readiness${analysis.logs ? ' and logged errors' : ''}${hasChecks ? ', and with `checks`' : ''}.`;
  const advice = 'To analyse requests, set `prometheus` or `load`, or write an access log to stdout.';
  report('metrics-not-configured', { where: 'metrics', message, advice, code: 'metric-no-data' });
};
