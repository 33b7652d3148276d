// Chooses the recognised query that detects hangs. A second one would repeat each recheck of the first.

import { isPresetCheckEnabled } from '../../base/model/signals.ts';
import type { EvidenceSpec } from '../../core/analysis/verdicts.ts';
import type { PlanInputs } from '../../core/rollout/plan.ts';

/** An error ratio also shows the clients that gave up, so a latency needs this many times its requests to be chosen. */
const ERROR_RATIO_PREFERENCE = 2;

/** Leaves `unanswered` on for the query with the most requests. A preset takes precedence over all queries. */
export const withOneHangDetector = (
  metrics: readonly EvidenceSpec[],
  calibrations: PlanInputs['calibrations'],
): readonly EvidenceSpec[] => {
  const rank = ({ name, kind, gate }: EvidenceSpec): number => {
    if (gate === undefined) return Number.MAX_VALUE;
    return (calibrations[name]?.history?.requestsPerSecond ?? 1) * (kind === 'counted' ? ERROR_RATIO_PREFERENCE : 1);
  };
  const [detector] = metrics
    .filter(({ signals, dryRun }) => signals !== undefined && !dryRun)
    .sort((a, b) => rank(b) - rank(a));
  return metrics.map((metric) => {
    const { gate, signals } = metric;
    if (metric === detector || gate === undefined || !isPresetCheckEnabled(signals, 'unanswered')) return metric;
    return { ...metric, signals: { ...signals, disabledChecks: [...signals.disabledChecks, 'unanswered'] } };
  });
};
