import { type Finding, finding } from '../../findings/finding.ts';
import type { Spec } from '../../rollout/model/spec.ts';

/** Said in every plan and rollout that nothing but readiness judges. */
export const noMetrics = (spec: Pick<Spec, 'metrics' | 'smoke' | 'workflows' | 'jobs'>): readonly Finding[] =>
  spec.metrics.length > 0
    ? []
    : [
        finding(
          'metrics-not-configured',
          'metrics',
          `no metrics: the canary is judged by its pods being ready${spec.smoke.length + (spec.workflows ?? spec.jobs ?? []).length === 0 ? '' : ' and by `checks`'}, and nothing else`,
          'add `metrics`',
          { code: 'metric-no-data' },
        ),
      ];
