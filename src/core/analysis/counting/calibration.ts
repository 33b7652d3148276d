// Looks up what stable's history has shown about a metric.

import type { Calibration, PlannedAnalysis } from '../../../base/model/plan.ts';

const DEFAULT_CALIBRATION: Calibration = {
  dispersion: 1,
  tolerance: 1.1,
  latencyBounds: [],
  evidenceWeight: 1,
  history: null,
};

export const getMetricCalibration = ({ calibrations }: PlannedAnalysis, name: string): Calibration =>
  (Object.hasOwn(calibrations, name) ? calibrations[name] : undefined) ?? DEFAULT_CALIBRATION;

/** Returns the service's responses before the rollout. A short history shows their rate, but not how much it drifts. */
export const findRateInHistory = (
  analysis: PlannedAnalysis,
  name: string,
): NonNullable<Calibration['traffic']> | null => {
  const { traffic, history } = getMetricCalibration(analysis, name);
  if (traffic !== undefined || history === null) return traffic ?? null;
  const { durationMs, requestsPerSecond } = history;
  return { requests: (requestsPerSecond * durationMs) / 1_000, durationMs, dispersion: 1 };
};
