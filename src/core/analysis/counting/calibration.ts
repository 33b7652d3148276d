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
