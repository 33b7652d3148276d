import { calibrateMetric } from '../../../src/analysis/calibration.ts';
import type { Calibration } from '../../../src/model/plan.ts';
import type { Sample } from '../../../src/model/sample.ts';
import { ERRORS } from './ours.ts';
import { weightOf } from './ramp.ts';
import { canaryPods } from './world.ts';

/** What preflight finds out about the one metric. */
export const calibrated = (history: (metric: string) => Sample): Calibration => ({
  ...calibrateMetric(ERRORS, history(ERRORS.name), canaryPods(weightOf(0))),
  part: 1,
});
