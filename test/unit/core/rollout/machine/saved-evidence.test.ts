import { describe, expect, test } from 'vitest';
import {
  deserialiseRollout,
  MAX_STATE_BYTES,
  serialiseRollout,
} from '../../../../../src/adapters/state/saved-rollout.ts';
import type { Rollout } from '../../../../../src/base/model/rollout.ts';
import type { VersionRole } from '../../../../../src/base/util/units.ts';
import { NO_PENDING_SHARE } from '../../../../../src/core/analysis/counting/metric-state.ts';
import { recordMetricSamples } from '../../../../../src/core/rollout/machine/metrics.ts';
import { reopenSavedRollout } from '../../../../../src/core/rollout/machine/reopen.ts';
import { CHECKOUT_STATE_BOUNDS, roundTripRollout, SAVED_STATE_HOLDER } from '../../../adapters/state/store-fixture.ts';
import {
  buildRolloutAtFirstWeight,
  getFirstMetricEvidence,
  getFirstMetricState,
  ROLLOUT_START,
  recordCounterTotals,
  withCurrentStep,
} from '../metric-polls.ts';
import { COUNTED_ERROR_METRIC, DEFAULT_PLANNED_ANALYSIS } from '../plan.ts';

const METRIC_WITH_LIMITS = { ...COUNTED_ERROR_METRIC, ceiling: 0.2, floor: 0.001 };

/**
 * Builds a rollout with two counted polls. The canary's counts from the second are still pending, because stable had no
 * data.
 */
const buildRolloutWithEvidence = (): Rollout => {
  const afterFirstPoll = recordCounterTotals(buildRolloutAtFirstWeight({ metrics: [METRIC_WITH_LIMITS] }), 1, {
    canary: [0, 0],
    stable: [0, 0],
  });
  const analysed = recordCounterTotals(afterFirstPoll, 5, { canary: [2, 100], stable: [2, 1_900] });
  return recordCounterTotals(analysed, 10, { canary: [2, 130] });
};

describe('evidence in the saved state', () => {
  test('restores the evidence and the pending counts from the saved state', () => {
    const before = buildRolloutWithEvidence();
    const [stream] = getFirstMetricState(roundTripRollout(before)).streams;

    expect(stream?.pending.canary).toEqual({ requests: 30, failures: 0 });
    expect(getFirstMetricState(roundTripRollout(before))).toEqual({
      ...getFirstMetricState(before),
      streams: [{ ...getFirstMetricState(before).streams[0], pending: stream?.pending }],
      recentScrapes: undefined,
      podHistory: undefined,
      cursors: {},
      restartFingerprints: {},
      suspectedResets: [],
      pendingShare: NO_PENDING_SHARE,
    });
  });

  test('continues from the saved evidence without counting any request twice', () => {
    const reopened = reopenSavedRollout(roundTripRollout(buildRolloutWithEvidence()), null, ROLLOUT_START + 60_000);
    const again = { ...reopened, stage: { ...reopened.stage, name: 'bake' } } as const;
    const first = recordCounterTotals(again, 61, { canary: [9, 400], stable: [9, 8_000] });
    const next = recordCounterTotals(first, 66, { canary: [10, 430], stable: [12, 8_570] });

    expect(getFirstMetricEvidence(first)).toEqual(getFirstMetricEvidence(buildRolloutWithEvidence()));
    expect(getFirstMetricEvidence(next).subject).toEqual({ requests: 100 + 30 + 30, failures: 2 + 0 + 1 });
    expect(getFirstMetricEvidence(next).reference).toEqual({ requests: 1_900 + 570, failures: 2 + 3 });
  });

  test('analyses the requests that were served while no run was active, even during the scale-up', () => {
    const buildSample = (
      version: VersionRole,
      points: readonly (readonly [seconds: number, failures: number, requests: number])[],
    ) => {
      const buildPoints = (column: 1 | 2) =>
        points.map((point) => [ROLLOUT_START + point[0] * 1_000, point[column]] as const);
      const buildSeries = (column: 1 | 2) => [{ id: version, pod: `${version}-1`, points: buildPoints(column) }];
      return {
        metric: 'errors',
        version,
        kind: 'counters',
        failures: buildSeries(1),
        requests: buildSeries(2),
      } as const;
    };
    const interrupted = withCurrentStep(buildRolloutWithEvidence(), 0);
    const reopened = reopenSavedRollout(roundTripRollout(interrupted), null, ROLLOUT_START + 60_000);
    const samples = [
      buildSample('canary', [
        [10, 2, 130],
        [30, 60, 230],
        [59, 90, 290],
      ]),
      buildSample('stable', [
        [5, 2, 1_900],
        [30, 2, 6_000],
        [59, 3, 9_000],
      ]),
    ];
    const after = recordMetricSamples(reopened, ['errors'], samples, ROLLOUT_START + 61_000);

    expect(reopened.stage.name).toBe('scale');
    expect(getFirstMetricEvidence(after).subject).toEqual({ requests: 100 + 30 + 160, failures: 2 + 0 + 88 });
    expect(getFirstMetricState(after).verdict.kind).toBe('failed');
  });

  test('saves a dry run’s would-be rollback', () => {
    const dry = buildRolloutAtFirstWeight({ analysis: { ...DEFAULT_PLANNED_ANALYSIS, mode: 'dry-run' } });
    const afterFirstPoll = recordCounterTotals(dry, 1, { canary: [0, 0], stable: [0, 0] });
    const bad = recordCounterTotals(afterFirstPoll, 5, { canary: [50, 100], stable: [0, 1_900] });

    expect(getFirstMetricState(roundTripRollout(bad)).dryRunFailure).toEqual(getFirstMetricState(bad).dryRunFailure);
    expect(getFirstMetricState(bad).dryRunFailure).not.toBeNull();
  });

  test('saves and restores the evidence of fifty steps and three metrics within the size limit', () => {
    const steps = Array.from({ length: 50 }, (_, index) => ({
      configuredWeight: (index + 1) * 100,
      weight: (index + 1) * 100,
      intervalMs: 1_000,
      canaryReplicas: 1,
      needsApproval: false,
    }));
    const metrics = ['a', 'b', 'c'].map((name) => ({ ...METRIC_WITH_LIMITS, name }));
    let rollout = buildRolloutAtFirstWeight({ steps, metrics });
    for (const step of steps.keys())
      for (const { name } of metrics)
        rollout = recordCounterTotals(
          withCurrentStep(rollout, step),
          5 * (step + 1),
          { canary: [step, 90 * step], stable: [step, 900 * step] },
          name,
        );

    expect(getFirstMetricEvidence(rollout).starts).toHaveLength(49);
    expect(roundTripRollout(rollout).analysis.metrics.map(({ streams }) => streams)).toEqual(
      rollout.analysis.metrics.map(({ streams }) => streams),
    );
    expect(Buffer.byteLength(serialiseRollout(rollout, SAVED_STATE_HOLDER))).toBeLessThan(MAX_STATE_BYTES);
  });
});

/** Returns the saved state with the value at a dotted path replaced. */
const serialiseWithChange = (path: string, value: unknown): string => {
  const state: unknown = JSON.parse(serialiseRollout(buildRolloutWithEvidence(), SAVED_STATE_HOLDER));
  const keys = path.split('.');
  const last = keys.pop() ?? '';
  const parent = keys.reduce((node, key) => (node as Record<string, unknown>)[key], state);
  (parent as Record<string, unknown>)[last] = value;
  return JSON.stringify(state).replace('"1e999"', '1e999');
};

const STREAM_PATH = 'analysis.metrics.0.streams.0';
const NO_REQUESTS = { requests: 0, failures: 0 };

describe('validation of saved evidence', () => {
  test.each([
    ['an infinite log-likelihood', `${STREAM_PATH}.evidence.starts.0.logRatios.0`, '1e999'],
    ['a null request count', `${STREAM_PATH}.evidence.subject.requests`, null],
    ['a negative failure count', `${STREAM_PATH}.pending.canary.failures`, -1],
    ['a bound that is a string', `${STREAM_PATH}.latencyBound`, '0.5'],
    ['no evidence', `${STREAM_PATH}.evidence`, null],
    ['starts without counts', `${STREAM_PATH}.evidence.starts`, [{ startStep: 0, logRatios: [] }]],
    [
      'too many log-likelihood entries',
      `${STREAM_PATH}.evidence.floorLogRatios`,
      Array.from({ length: 10_001 }, () => 0),
    ],
    ['an unknown metric subject', 'analysis.metrics.0.versionUnderTest', 'router'],
  ])('rejects a saved state that has %s', (_, path, value) => {
    expect(deserialiseRollout(serialiseWithChange(path, value), CHECKOUT_STATE_BOUNDS)).toMatchObject({
      kind: 'unreadable',
      why: expect.stringContaining('is invalid'),
    });
  });
});

test('analyses a saved state with truncated evidence arrays without producing NaN', () => {
  const text = serialiseWithChange(`${STREAM_PATH}.evidence`, {
    starts: [
      {
        startStep: 0,
        logRatios: [],
        testedCounts: NO_REQUESTS,
        referenceCounts: NO_REQUESTS,
        riskDifference: { weight: 0, sum: 0 },
      },
    ],
    ceilingLogRatios: [1],
    floorLogRatios: [],
    upperBoundLogRatios: [],
    subject: { requests: 3, failures: 9 },
    reference: NO_REQUESTS,
  });
  const saved = deserialiseRollout(text, CHECKOUT_STATE_BOUNDS);
  if (saved.kind === 'unreadable') throw new Error(saved.why);
  const after = recordCounterTotals(recordCounterTotals(saved.rollout, 70, { canary: [0, 0], stable: [0, 0] }), 75, {
    canary: [1, 90],
    stable: [0, 900],
  });

  expect(getFirstMetricState(after).verdict.explanation).not.toMatch(/NaN|undefined|Infinity/);
  expect(Number.isFinite(getFirstMetricState(after).verdict.evidenceScore ?? 0)).toBe(true);
  expect(roundTripRollout(after).analysis.metrics).toHaveLength(1);
});
