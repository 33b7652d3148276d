import type { ReportFinding } from '../../base/findings/finding.ts';
import type { Spec } from '../../base/model/spec.ts';

/** Warns that the canary is only checked for readiness if neither `metrics` nor `load` is configured. */
export const checkMetricsConfigured = (
  spec: Pick<Spec, 'metrics' | 'analysis' | 'load' | 'smokeTests' | 'workflows' | 'jobChecks' | 'skipsAnalysis'>,
  report: ReportFinding,
): void => {
  if (spec.metrics.length > 0 || spec.analysis.logs !== undefined || spec.load !== undefined || spec.skipsAnalysis)
    return;
  const hasChecks = spec.smokeTests.length + (spec.workflows ?? spec.jobChecks ?? []).length > 0;
  const message = `No metrics are configured. The canary is only checked for pod readiness${hasChecks ? ' and with `checks`' : ''}.`;
  const advice = 'Add `metrics` or `load` to enable canary analysis.';
  report('metrics-not-configured', { where: 'metrics', message, advice, code: 'metric-no-data' });
};
