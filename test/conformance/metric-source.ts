import { defineProviderCheckTests, defineSeriesCheckTests } from './metric-source-checks.ts';
import { defineProviderSampleTests, defineSeriesSampleTests } from './metric-source-samples.ts';
import { defineReplicaHistogramAndHistoryTests } from './metric-source-series.ts';
import { createProviderHarness, type StartProviderFixture } from './metric-source-subject.ts';

/** Defines the tests that every metrics provider with time series must pass, whatever it reads from. */
export const defineSeriesProviderConformanceTests = (name: string, start: StartProviderFixture): void => {
  const harness = createProviderHarness(start);
  defineProviderSampleTests(name, harness);
  defineSeriesSampleTests(name, harness);
  defineReplicaHistogramAndHistoryTests(name, harness);
  defineSeriesCheckTests(name, harness);
  defineProviderCheckTests(name, harness);
};

/**
 * Defines the subset of the tests for a metrics provider that returns single values. `impossibleResponses` names the
 * cases to skip.
 */
export const defineSingleValueProviderConformanceTests = (
  name: string,
  impossibleResponses: readonly string[],
  start: StartProviderFixture,
): void => {
  const harness = createProviderHarness(start, impossibleResponses);
  defineProviderSampleTests(name, harness);
  defineProviderCheckTests(name, harness);
};
