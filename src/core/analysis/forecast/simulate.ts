// Runs the real comparison of the versions on evidence that the forecast or the backtest has made up.

import type { EvidenceStream } from '../../../base/model/evidence.ts';
import type { MetricVerdict } from '../../../base/model/metric.ts';
import type { Calibration, PlannedAnalysis } from '../../../base/model/plan.ts';
import type { PlannedCounter } from '../../../base/model/planned-metric.ts';
import { createMetricState, createSequentialTestState } from '../counting/metric-state.ts';
import { analyseMetrics } from '../questions/compare-rates.ts';

export interface SimulatedMetric {
  readonly spec: PlannedCounter;
  readonly calibration: Calibration;
  readonly streams: readonly Pick<EvidenceStream, 'latencyBound' | 'evidence'>[];
}

/** Returns each metric's verdict in a step before the last. Apart from its evidence, each metric's state is empty. */
export const analyseSimulatedMetrics = (
  metrics: readonly SimulatedMetric[],
  { analysis, steps }: { readonly analysis: PlannedAnalysis; readonly steps: readonly unknown[] },
): readonly MetricVerdict[] => {
  const inputs = metrics.map(({ spec, streams }) => {
    const tests = streams.map((stream) => ({ ...createSequentialTestState(stream.latencyBound), ...stream }));
    return { spec, state: { ...createMetricState(spec.name, []), streams: tests } };
  });
  const calibrations = Object.fromEntries(metrics.map(({ spec, calibration }) => [spec.name, calibration]));
  // None of these values can cause a failure. They allow holds, and leave out the last step's demands for evidence and
  // the remark on a single failing pod.
  const position = { stepCount: steps.length, hasReachedMaxHold: false, isLastStep: false, canaryPods: 1 };
  return analyseMetrics(inputs, { ...position, analysis: { ...analysis, calibrations }, versionUnderTest: 'canary' });
};
