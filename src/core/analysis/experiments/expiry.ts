// Ends the excuse that a recheck has given, once the client or incident behind it has gone.

import type { Rollout } from '../../../base/model/rollout.ts';
import { updateRollout } from '../../../base/model/update-rollout.ts';
import { withoutEvidence } from '../counting/metric-state.ts';
import { hasOtherCauseEnded } from './doubt.ts';

/**
 * Drops the baseline of each recheck whose cause has ended, because it would hide a real fault of the same size. The
 * metric's evidence starts again, as it still holds that cause's requests. An overload adds no evidence.
 */
export const expireBaselines = (rollout: Rollout): Rollout => {
  let current = rollout;
  for (const [index, recheck] of (rollout.analysis.rechecks ?? []).entries()) {
    const metric = current.analysis.metrics.find(({ name }) => name === recheck.rollbackReason.metric);
    // A recheck excuses only the canary, and not the updated stable.
    if (metric?.versionUnderTest !== 'canary' || !hasOtherCauseEnded(current, metric, recheck)) continue;
    const cleared = recheck.doubt.signal === 'overload' ? metric : withoutEvidence(metric);
    // The pods stay the same, so they keep their ages and histories.
    const restarted = { ...cleared, podAges: metric.podAges, podHistory: metric.podHistory };
    current = updateRollout(current, {
      analysis: {
        rechecks: (current.analysis.rechecks ?? []).with(index, { ...recheck, baseline: null }),
        metrics: current.analysis.metrics.map((other) => (other === metric ? restarted : other)),
      },
    });
  }
  return current;
};
