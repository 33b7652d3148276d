import { checkRules, storedCheckRules } from './metric-source-checks.ts';
import { sampleRules, storedSampleRules } from './metric-source-samples.ts';
import { seriesRules } from './metric-source-series.ts';
import { asking, type StartMetricSource } from './metric-source-subject.ts';

/** Defines the tests that every metrics provider with time series must pass, whatever it reads from. */
export const metricSourceConformance = (name: string, start: StartMetricSource): void => {
  const harness = asking(start);
  sampleRules(name, harness);
  storedSampleRules(name, harness);
  seriesRules(name, harness);
  storedCheckRules(name, harness);
  checkRules(name, harness);
};

/**
 * Defines the subset of the tests for a metrics provider that returns single values. `impossibleResponses` names the
 * cases to skip.
 */
export const oneNumberConformance = (
  name: string,
  impossibleResponses: readonly string[],
  start: StartMetricSource,
): void => {
  const harness = asking(start, impossibleResponses);
  sampleRules(name, harness);
  checkRules(name, harness);
};
