import { createFinding, type Finding } from '../../findings/finding.ts';
import type { Spec } from '../../model/spec.ts';

/** Warns that the canary is only checked for readiness if neither `metrics` nor `load` is configured. */
export const checkMetricsConfigured = (
  spec: Pick<Spec, 'metrics' | 'load' | 'smoke' | 'workflows' | 'jobs' | 'skipsAnalysis'>,
): readonly Finding[] =>
  spec.metrics.length > 0 || spec.load !== undefined || spec.skipsAnalysis
    ? []
    : [
        createFinding(
          'metrics-not-configured',
          'metrics',
          `No metrics are configured. The canary is only checked for pod readiness${spec.smoke.length + (spec.workflows ?? spec.jobs ?? []).length === 0 ? '' : ' and with `checks`'}.`,
          'Add `metrics` or `load` to enable canary analysis.',
          { code: 'metric-no-data' },
        ),
      ];
