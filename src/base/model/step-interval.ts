// Decides when a step has had its time. The checks that wait for the end of a step all ask here, so none is skipped.

import { isMetricInUse } from './query-value.ts';
import type { Rollout } from './rollout.ts';

/** If stable fails a smaller share of its requests, the steps protect more users than they harm. */
const MIN_OUTAGE_RATIO = 0.05;

/** True while the canary is healthy, and stable fails many requests with or without it. */
export const isStableInOutage = (rollout: Rollout): boolean => {
  const { plan, analysis } = rollout;
  if (plan.analysis.mode === 'dry-run') return false;
  return analysis.metrics.some(({ name, degraded }) => {
    if (degraded?.canary !== 'healthy' || !degraded.wasRechecked || degraded.ratio < MIN_OUTAGE_RATIO) return false;
    const spec = plan.metrics.find((metric) => metric.name === name);
    return spec?.kind === 'counted' && !spec.dryRun && isMetricInUse(rollout, name);
  });
};

/**
 * True once the current step has held its weight for its interval. During an outage of stable, two scrape intervals are
 * enough, because they hold a whole scrape at that weight.
 */
export const isStepIntervalOver = (rollout: Rollout): boolean => {
  const { plan, step, stage } = rollout;
  if (stage.heldMs >= (plan.steps[step]?.intervalMs ?? 0)) return true;
  return stage.heldMs >= 2 * plan.timings.counterIntervalMs && isStableInOutage(rollout);
};
