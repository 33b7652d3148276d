import { expect, test } from 'vitest';
import { toReportedCounts } from '../../../../src/base/model/reported-counts.ts';
import type { Rollout } from '../../../../src/base/model/rollout.ts';
import type { Sample } from '../../../../src/base/model/sample.ts';
import type { Signals } from '../../../../src/base/model/signals.ts';
import { checkAssumedProbes, isGuessingProbes } from '../../../../src/core/analysis/counting/assumed-probes.ts';
import { getMetricCalibration } from '../../../../src/core/analysis/counting/calibration.ts';
import { createMetricState } from '../../../../src/core/analysis/counting/metric-state.ts';
import { updateCounterMetric } from '../../../../src/core/analysis/poll/update-metric.ts';
import { findFirstSimulatedState } from '../rollout/machine/observing.ts';

const PROBE = { route: null, intervalMs: 5_000, isStartup: false };
const SIGNALS: Signals = {
  ...{ disabledChecks: [], statusLabel: 'code', podLabel: 'pod', routeLabels: [], busiestRoutes: [] },
  ...{ scrapeCounting: 'not-counted', baselineFailureRatios: [], probes: [PROBE, PROBE], areProbesAssumed: true },
};
const HISTORY = { requestsPerSecond: 5, latestRequestsPerSecond: 5, failureRatio: 0, durationMs: 900_000 };
const holding = findFirstSimulatedState(({ stage }) => stage.name === 'bake' && stage.verifiedAt !== null);

interface Situation {
  readonly signals?: Partial<Signals>;
  readonly canary?: { readonly replicas?: number; readonly ready?: number };
  readonly hasOnePath?: boolean;
  readonly hasHistory?: boolean;
}

const isDisprovedBy = (
  sample: Sample,
  { signals: changes, canary, hasHistory = true, hasOnePath = true }: Situation,
): boolean => {
  const { plan, observation } = holding;
  if (observation?.canary == null) throw new Error('no canary was seen');
  const errors = { ...getMetricCalibration(plan.analysis, 'errors'), history: hasHistory ? HISTORY : null };
  const rollout: Rollout = {
    ...holding,
    plan: { ...plan, analysis: { ...plan.analysis, calibrations: { errors } } },
    observation: { ...observation, canary: { ...observation.canary, replicas: 1, ready: 1, ...canary } },
  };
  const signals: Signals = { ...SIGNALS, ...(hasOnePath && { hasOnlyReadinessPath: true }), ...changes };
  return !isGuessingProbes(signals, checkAssumedProbes(rollout, {}, signals, sample));
};

test.each<[string, number, Situation, boolean]>([
  ['fewer requests than probes', 3, {}, true],
  ['as many requests as probes', 6, {}, false],
  ['a liveness probe that has not begun', 3, { signals: { probes: [PROBE, { ...PROBE, isDelayed: true }] } }, false],
  ['probes on two paths', 3, { hasOnePath: false }, false],
  ['a second pod that may be starting', 3, { canary: { replicas: 2 } }, false],
  ['no history, and so perhaps no users', 3, { hasHistory: false }, false],
])('decides from its counts whether a canary with %s counts probes', (_name, perScrape, situation, isDisproved) => {
  const points = [0, 1, 2].map(
    (index) => [(holding.stage.verifiedAt ?? 0) + 15_000 * index, perScrape * index] as const,
  );
  const requests = [{ id: 'a', pod: 'canary-1', points }];

  expect(
    isDisprovedBy({ metric: 'errors', version: 'canary', kind: 'counters', requests, failures: [] }, situation),
  ).toBe(isDisproved);
});

test('takes missing series as proof only from a direct scrape of a pod that has answered its readiness probe', () => {
  const stored = { metric: 'errors', version: 'canary', kind: 'no-data', why: 'empty' } as const;
  const scraped = { ...stored, isEmptyOnPods: true } as const;

  expect(isDisprovedBy(scraped, {})).toBe(true);
  expect(isDisprovedBy(stored, {})).toBe(false);
  expect(isDisprovedBy(scraped, { hasOnePath: false })).toBe(false);
  expect(isDisprovedBy(scraped, { canary: { ready: 0 } })).toBe(false);
});

test.each([
  ['has its weight', 500, 12],
  ['is back at weight 0', 0, 0],
])('takes probes for possible users only under traffic: the canary %s', (_name, weight, expected) => {
  const { plan, stage, traffic, record } = holding;
  const [spec] = plan.metrics;
  if (spec?.kind !== 'counted') throw new Error('the first metric counts no errors');
  const rollout: Rollout = {
    ...holding,
    traffic: { ...traffic, desired: { ...traffic.desired, canary: weight } },
    record: {
      ...record,
      weightChanges: [
        { at: 0, weight: 500 },
        { at: 1, weight },
      ],
    },
  };
  const points = [0, 1, 2].map((index) => [stage.since + 15_000 * index, 6 * index] as const);
  const requests = [{ id: 'a', pod: 'canary-1', points }];

  const { metric } = updateCounterMetric(
    rollout,
    createMetricState(spec.name, [null]),
    { ...spec, signals: SIGNALS },
    (version) => ({ metric: spec.name, version, kind: 'counters', requests, failures: [] }),
    stage.since + 30_000,
  );

  expect(metric.total.canary.requests).toBe(0);
  expect(metric.total.canary.assumedProbes?.requests ?? 0).toBe(expected);
});

test.each([
  ['users', 5, 0, { requests: 25, failures: 0 }],
  ['no users', 0, 0, { requests: 0, failures: 0 }],
  ['only slow probes', 0, 20, { requests: 20, failures: 20 }],
])('reports the assumed probes of a version with %s', (_name, requests, slowProbes, expected) =>
  expect(toReportedCounts({ requests, failures: 0, assumedProbes: { requests: 20, failures: slowProbes } })).toEqual(
    expected,
  ),
);
