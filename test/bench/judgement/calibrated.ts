import { calibrateMetric } from '../../../src/analysis/calibration.ts';
import type { Calibration } from '../../../src/model/plan.ts';
import type { Sample } from '../../../src/model/sample.ts';
import { ERRORS } from './ours.ts';
import { weightOf } from './ramp.ts';
import { canaryPods } from './world.ts';

/** Calibrates the simulated error-rate metric from stable's history, as pre-flight does. */
export const calibrated = (getHistory: (metric: string) => Sample): Calibration => ({
  ...calibrateMetric(ERRORS, getHistory(ERRORS.name), canaryPods(weightOf(0))),
  part: 1,
});
