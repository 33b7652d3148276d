import type { Calibration } from '../../../src/base/model/plan.ts';
import type { Sample } from '../../../src/base/model/sample.ts';
import { calibrateMetric } from '../../../src/core/analysis/service/calibration.ts';
import { SIMULATED_ERROR_METRIC } from './action-decider.ts';
import { getSimulatedStepWeight } from './ramp.ts';
import { countSimulatedCanaryPods } from './world.ts';

/** Calibrates the simulated error-rate metric from stable's history, as pre-flight does. */
export const calibrateFromHistory = (getHistory: (metric: string) => Sample): Calibration => ({
  ...calibrateMetric(
    SIMULATED_ERROR_METRIC,
    getHistory(SIMULATED_ERROR_METRIC.name),
    countSimulatedCanaryPods(getSimulatedStepWeight(0)),
  ),
  evidenceWeight: 1,
});
