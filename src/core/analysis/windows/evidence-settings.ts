// Builds the settings of a metric's sequential tests.

import type { Calibration } from '../../../base/model/plan.ts';
import type { PlannedCounter } from '../../../base/model/planned-metric.ts';
import type { EvidenceSettings } from '../statistics/evidence.ts';

/**
 * Builds the settings of one sequential test. It counts the requests slower than `bound`, or the failed requests if
 * `bound` is null. For a latency metric, `ceiling` and `floor` apply only to the bound that the user configured.
 */
export const buildEvidenceSettings = (
  spec: PlannedCounter,
  { dispersion, tolerance }: Calibration,
  stepCount: number,
  bound: number | null,
): EvidenceSettings => {
  const hasUserLimits = spec.kind === 'counted' || isUserLatencyBound(bound, spec);
  return {
    stepCount,
    tolerance,
    dispersion,
    ceiling: hasUserLimits ? spec.ceiling : null,
    floor: hasUserLimits ? spec.floor : null,
  };
};

export const isUserLatencyBound = (bound: number | null, spec: PlannedCounter): boolean =>
  spec.kind === 'latency' && bound !== null && bound === spec.bound;
