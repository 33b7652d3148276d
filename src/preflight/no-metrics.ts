import type { Finding } from '../findings/finding.ts';
import type { Spec } from '../rollout/model/spec.ts';

/** Said in every plan and rollout that nothing but readiness judges. */
export const noMetrics = (spec: Pick<Spec, 'metrics' | 'smoke' | 'workflows' | 'jobs'>): readonly Finding[] =>
  spec.metrics.length > 0
    ? []
    : [
        {
          severity: 'warning',
          code: 'metric-no-data',
          where: 'metrics',
          message: `no metrics: the canary is judged by its pods being ready${spec.smoke.length + (spec.workflows ?? spec.jobs ?? []).length === 0 ? '' : ' and by `checks`'}, and nothing else`,
          advice: 'add `metrics`',
        },
      ];
