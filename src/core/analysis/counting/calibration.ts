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

/**
 * Returns how many requests stable served in `durationMs` before the rollout, or null without a history. `dispersion`
 * is their variance as a multiple of a Poisson count's. Without a measured value in `traffic`, it is taken to be 1.
 */
export const findRateInHistory = (
  analysis: PlannedAnalysis,
  name: string,
): NonNullable<Calibration['traffic']> | null => {
  const { traffic, history } = getMetricCalibration(analysis, name);
  if (traffic !== undefined) return traffic;
  if (history === null) return null;
  const { durationMs, requestsPerSecond } = history;
  return { requests: (requestsPerSecond * durationMs) / 1_000, durationMs, dispersion: 1 };
};
