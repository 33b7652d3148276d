import { expect, test } from 'vitest';
import type { Sample, Series } from '../../../../src/base/model/sample.ts';
import type { Signals } from '../../../../src/base/model/signals.ts';
import { withoutProbesInHistory } from '../../../../src/core/analysis/service/user-history.ts';

const SIGNALS: Signals = {
  disabledChecks: [],
  statusLabel: null,
  podLabel: 'pod',
  routeLabels: [],
  busiestRoutes: [],
  probes: [{ route: null, intervalMs: 10_000, isStartup: false }],
  scrapeCounting: 'not-counted',
  baselineFailureRatios: [],
};

/** Builds one pod's series with a point every 30 s. A histogram's buckets and its `_sum` share the id. */
const buildSeries = (values: readonly number[]): Series => ({
  id: JSON.stringify([['pod', 'web-a']]),
  pod: 'web-a',
  points: values.map((value, index) => [index * 30_000, value]),
});

test("subtracts probes from a histogram's buckets, and leaves its latency sums unchanged", () => {
  const sums = [buildSeries([0, 0.5, 1])];
  const buildHistogram = (fast: readonly number[], all: readonly number[]): Sample => ({
    metric: 'latency',
    version: 'stable',
    kind: 'buckets',
    buckets: [
      { ...buildSeries(fast), bound: 0.1 },
      { ...buildSeries(all), bound: Number.POSITIVE_INFINITY },
    ],
    sums,
  });

  const users = withoutProbesInHistory(buildHistogram([0, 12, 24], [0, 13, 26]), SIGNALS);

  // Each interval has three probes, and one more is taken to be due at the start.
  expect(users).toEqual(buildHistogram([0, 8, 17], [0, 9, 19]));
});

test('leaves the failures of a separate counter with the same labels unchanged', () => {
  const failures = [buildSeries([0, 2, 4])];
  const buildCounters = (requests: readonly number[]): Sample => ({
    metric: 'errors',
    version: 'stable',
    kind: 'counters',
    requests: [buildSeries(requests)],
    failures,
  });

  expect(withoutProbesInHistory(buildCounters([0, 13, 26]), SIGNALS)).toEqual(buildCounters([0, 9, 19]));
});
