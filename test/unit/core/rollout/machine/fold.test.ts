import { describe, expect, test } from 'vitest';
import type { Plan } from '../../../../../src/base/model/plan.ts';
import type { Rollout } from '../../../../../src/base/model/rollout.ts';
import { toTrafficSplit } from '../../../../../src/base/model/traffic.ts';
import { updateRollout } from '../../../../../src/base/model/update-rollout.ts';
import { recordMetricSamples } from '../../../../../src/core/rollout/machine/metrics.ts';
import { buildStatusWithInstances } from '../counting.ts';
import {
  buildErrorCounterSample,
  buildRolloutAtFirstWeight,
  type CounterTotals,
  EMPTY_OBSERVATION,
  getFirstMetricEvidence,
  getFirstMetricState,
  ROLLOUT_START,
  recordCounterTotals,
  withCurrentStep,
  withTrafficReturningToStable,
} from '../metric-polls.ts';
import {
  buildThreeStepPlan,
  COUNTED_ERROR_METRIC,
  DEFAULT_PLANNED_ANALYSIS,
  P99_THRESHOLD_METRIC,
  POD_SPLIT_CAPABILITIES,
} from '../plan.ts';
import { LATENCY_HISTOGRAM_METRIC } from '../verdict-builders.ts';

/** Records polls five seconds apart, starting from counters at zero. */
const recordPolls = (
  rollout: Rollout,
  polls: readonly (readonly [canary: CounterTotals, stable: CounterTotals])[],
): Rollout =>
  polls.reduce(
    (current, [canary, stable], index) => recordCounterTotals(current, 5 * (index + 1), { canary, stable }),
    recordCounterTotals(rollout, 0.5, { canary: [0, 0], stable: [0, 0] }),
  );

const FAILING_POLLS: readonly (readonly [CounterTotals, CounterTotals])[] = [
  [
    [10, 30],
    [1, 470],
  ],
];

describe('comparison of both versions over the same time range', () => {
  const first = recordPolls(buildRolloutAtFirstWeight(), [
    [
      [1, 30],
      [2, 470],
    ],
  ]);

  test('analyses both versions from their first increments', () => {
    expect(getFirstMetricEvidence(first).subject).toEqual({ requests: 30, failures: 1 });
    expect(getFirstMetricEvidence(first).reference).toEqual({ requests: 470, failures: 2 });
  });

  test('keeps the canary’s counts pending until stable has counts for the same time', () => {
    const canaryOnly = recordCounterTotals(first, 10, { canary: [2, 60] });
    const both = recordCounterTotals(canaryOnly, 15, { canary: [3, 90], stable: [6, 1_410] });

    expect(getFirstMetricEvidence(canaryOnly)).toBe(getFirstMetricEvidence(first));
    expect(getFirstMetricState(canaryOnly).recentScrapes?.uncoveredReadings).toMatchObject([
      { requests: 30, failures: [1] },
    ]);
    expect(getFirstMetricEvidence(both).subject).toEqual({ requests: 90, failures: 3 });
    expect(getFirstMetricEvidence(both).reference).toEqual({ requests: 1_410, failures: 6 });
    expect(getFirstMetricState(both).streams[0]?.pending).toEqual({ stable: null, canary: null });
  });

  test('keeps failures pending until their requests arrive', () => {
    const ahead = buildErrorCounterSample('canary', [4, 30], ROLLOUT_START + 10_000);
    const behind = buildErrorCounterSample('canary', [1, 30], ROLLOUT_START + 5_000);
    if (ahead.kind !== 'counters' || behind.kind !== 'counters') throw new Error('counters are counters');
    const canary = { ...ahead, requests: behind.requests };
    const samples = [canary, buildErrorCounterSample('stable', [4, 940], ROLLOUT_START + 10_000)];
    const late = recordMetricSamples(first, ['errors'], samples, ROLLOUT_START + 10_000);
    const caughtUp = recordCounterTotals(late, 15, { canary: [4, 90], stable: [6, 1_410] });

    expect(getFirstMetricEvidence(late).subject).toEqual({ requests: 30, failures: 1 });
    expect(getFirstMetricEvidence(caughtUp).subject).toEqual({ requests: 90, failures: 4 });
  });
});

describe('evidence across the stages of a rollout', () => {
  test('does not hold the canary’s evidence against the updated stable', () => {
    const before = recordPolls(buildRolloutAtFirstWeight(), FAILING_POLLS);
    const after = recordCounterTotals(withTrafficReturningToStable(before, 8_000), 10, {
      canary: [10, 60],
      stable: [1, 480],
    });

    expect(getFirstMetricState(before).verdict.kind).toBe('failed');
    expect(getFirstMetricState(after).versionUnderTest).toBe('stable');
    expect(getFirstMetricEvidence(after).subject).toEqual({ requests: 10, failures: 0 });
    expect(getFirstMetricState(after).streams[0]?.total.canary).toEqual({ requests: 60, failures: 10 });
    expect(getFirstMetricState(after).verdict.kind).not.toBe('failed');
  });

  test('stops collecting evidence once the rollback starts', () => {
    const before = recordPolls(buildRolloutAtFirstWeight(), FAILING_POLLS);
    const after = recordCounterTotals({ ...before, phase: 'rolling-back' }, 10, {
      canary: [90, 100],
      stable: [1, 480],
    });

    expect(getFirstMetricEvidence(after)).toBe(getFirstMetricEvidence(before));
  });

  test('attributes evidence to the current weight’s step while the canary scales up for the next', () => {
    const scaling = { ...withCurrentStep(buildRolloutAtFirstWeight(), 0), step: 1 };

    expect(
      getFirstMetricEvidence(recordPolls(scaling, FAILING_POLLS)).starts.map(({ startStep }) => startStep),
    ).toEqual([0]);
  });

  test('keeps the evidence across steps and across polls without data', () => {
    const before = recordPolls(buildRolloutAtFirstWeight(), [
      [
        [1, 30],
        [2, 470],
      ],
    ]);
    const silent = recordCounterTotals(withCurrentStep(before, 1), 10, {});
    const after = recordCounterTotals(silent, 15, { canary: [2, 130], stable: [4, 870] });

    expect(getFirstMetricState(silent).noDataReason).toBe('no data from the canary');
    expect(getFirstMetricEvidence(silent)).toBe(getFirstMetricEvidence(before));
    expect(
      getFirstMetricEvidence(after).starts.map(({ startStep, testedCounts }) => [startStep, testedCounts.requests]),
    ).toEqual([
      [0, 130],
      [1, 100],
    ]);
  });
});

describe('analysis while one version has weight 0', () => {
  const baselinePolls: readonly (readonly [CounterTotals, CounterTotals])[] = [
    [
      [20, 2_000],
      [20, 2_000],
    ],
    [
      [40, 4_000],
      [40, 4_000],
    ],
  ];
  const withAllTrafficOnCanary = (rollout: Rollout): Rollout => ({
    ...withCurrentStep(rollout, 1),
    traffic: { ...rollout.traffic, desired: toTrafficSplit(10_000) },
  });

  test('compares a canary that has all traffic with stable’s earlier counts', () => {
    const before = withAllTrafficOnCanary(recordPolls(buildRolloutAtFirstWeight(), baselinePolls));
    const fine = recordCounterTotals(before, 15, { canary: [50, 5_000], stable: [40, 4_000] });
    const bad = recordCounterTotals(fine, 20, { canary: [150, 6_000], stable: [40, 4_000] });

    expect([getFirstMetricState(fine).verdict.kind, getFirstMetricState(bad).verdict.kind]).toEqual(['pass', 'failed']);
    expect(getFirstMetricState(bad).verdict.explanation).toContain('stable 1% (40/4,000)');
  });

  test('compares an updated stable that has all traffic with the canary’s earlier counts', () => {
    const before = recordCounterTotals(
      withTrafficReturningToStable(recordPolls(buildRolloutAtFirstWeight(), baselinePolls), 8_000),
      15,
      {
        canary: [44, 4_400],
        stable: [41, 4_100],
      },
    );
    const allOnStable = withTrafficReturningToStable(before, 0);
    const fine = recordCounterTotals(allOnStable, 20, { canary: [44, 4_400], stable: [46, 4_600] });
    const bad = recordCounterTotals(fine, 25, { canary: [44, 4_400], stable: [146, 5_600] });

    expect(getFirstMetricEvidence(fine).starts.map(({ startStep }) => startStep)).toEqual([0, 1]);
    expect([getFirstMetricState(fine).verdict.kind, getFirstMetricState(bad).verdict.kind]).toEqual(['pass', 'failed']);
    expect(getFirstMetricState(bad).verdict.explanation).toMatch(
      /stable 7% \(105\/1,500\) since stable took all traffic/,
    );
  });

  test('waits for stable’s late counts instead of using its earlier ones while stable has weight', () => {
    const before = recordPolls(buildRolloutAtFirstWeight(), baselinePolls);
    const late = recordCounterTotals(before, 15, { canary: [140, 5_000], stable: [40, 4_000] });

    expect(getFirstMetricEvidence(late)).toBe(getFirstMetricEvidence(before));
  });

  test('never falls back to stable’s earlier counts if traffic is split by pods', () => {
    const plan: Partial<Plan> = { capabilities: POD_SPLIT_CAPABILITIES };
    const before = withAllTrafficOnCanary(recordPolls(buildRolloutAtFirstWeight(plan), baselinePolls));
    const late = recordCounterTotals(before, 15, { canary: [140, 5_000], stable: [40, 4_000] });

    expect(getFirstMetricEvidence(late)).toBe(getFirstMetricEvidence(before));
  });
});

describe('dry-run analysis', () => {
  const dryRunRollout = buildRolloutAtFirstWeight({ analysis: { ...DEFAULT_PLANNED_ANALYSIS, mode: 'dry-run' } });

  test('records only the first time that a dry run would have rolled back', () => {
    const first = recordPolls(dryRunRollout, FAILING_POLLS);
    const worse = recordCounterTotals(first, 10, { canary: [40, 60], stable: [1, 900] });

    expect(getFirstMetricState(first).dryRunFailure).toMatchObject({ at: ROLLOUT_START + 5_000, step: 0 });
    expect(getFirstMetricState(first).dryRunFailure?.explanation).toContain('canary 33% (10/30)');
    expect(getFirstMetricState(worse).verdict.explanation).toContain('canary 67% (40/60)');
    expect(getFirstMetricState(worse).dryRunFailure).toBe(getFirstMetricState(first).dryRunFailure);
  });

  test('records a would-be rollback for a single dry-run metric', () => {
    const rollout = recordPolls(
      buildRolloutAtFirstWeight({ metrics: [{ ...COUNTED_ERROR_METRIC, dryRun: true }] }),
      FAILING_POLLS,
    );

    expect(getFirstMetricState(rollout).dryRunFailure?.at).toBe(ROLLOUT_START + 5_000);
  });

  test('records no would-be rollback for a metric that is not a dry run', () => {
    expect(getFirstMetricState(recordPolls(buildRolloutAtFirstWeight(), FAILING_POLLS)).dryRunFailure).toBeNull();
  });

  test('records a would-be rollback for a dry-run threshold', () => {
    const measured = buildRolloutAtFirstWeight({ metrics: [{ ...P99_THRESHOLD_METRIC, dryRun: true }] });
    const slow = recordMetricSamples(
      measured,
      ['p99'],
      [{ metric: 'p99', version: 'canary', kind: 'value', value: 0.8, at: ROLLOUT_START }],
      ROLLOUT_START + 5_000,
    );

    expect(getFirstMetricState(slow).dryRunFailure?.explanation).toBe(
      'canary value 800 ms exceeds the threshold of 500 ms',
    );
  });
});

test('continues a step that was held for `no-data-timeout`, unless the metric fails', () => {
  const suspicious: readonly (readonly [CounterTotals, CounterTotals])[] = [
    [
      [2, 100],
      [2, 1_900],
    ],
  ];
  const heldToLimit = updateRollout(buildRolloutAtFirstWeight(), {
    analysis: { stepExtensionMs: buildThreeStepPlan().timings.noDataTimeoutMs },
  });

  expect(getFirstMetricState(recordPolls(buildRolloutAtFirstWeight(), suspicious)).verdict.kind).toBe('held');
  expect(getFirstMetricState(recordPolls(heldToLimit, suspicious)).verdict.kind).toBe('pass');
  expect(getFirstMetricState(recordPolls(heldToLimit, FAILING_POLLS)).verdict.kind).toBe('failed');
});

describe('incomplete latency histograms', () => {
  const plan: Partial<Plan> = {
    metrics: [LATENCY_HISTOGRAM_METRIC],
    analysis: {
      ...DEFAULT_PLANNED_ANALYSIS,
      calibrations: {
        latency: { dispersion: 1, tolerance: 1.1, latencyBounds: [0.1, 0.5], evidenceWeight: 1, history: null },
      },
    },
  };
  const buildSamples = (bounds: readonly number[]) =>
    (['canary', 'stable'] as const).map((version) => ({
      metric: 'latency',
      version,
      kind: 'buckets' as const,
      buckets: bounds.map((bound) => ({
        id: version,
        pod: version,
        bound,
        points: [[ROLLOUT_START + 1_000, 5]] as const,
      })),
    }));
  const getNoDataReason = (bounds: readonly number[], bound: number | null = 0.5): string | null =>
    getFirstMetricState(
      recordMetricSamples(
        buildRolloutAtFirstWeight({ ...plan, metrics: [{ ...LATENCY_HISTOGRAM_METRIC, bound }] }),
        ['latency'],
        buildSamples(bounds),
        ROLLOUT_START + 1_000,
      ),
    ).noDataReason;

  test('reports no data if the histogram lacks the user’s `bound` or +Inf, but not an automatic bound', () => {
    expect(getNoDataReason([0.1, 0.5, Number.POSITIVE_INFINITY])).toBeNull();
    expect(getNoDataReason([0.1, Number.POSITIVE_INFINITY])).toMatch(/"0\.5" .*canary/);
    expect(getNoDataReason([0.1, Number.POSITIVE_INFINITY], null)).toBeNull();
    expect(getNoDataReason([0.1, 0.5])).toMatch(/"\+Inf" .*canary/);
  });

  test('reports no data if a latency query does not return a histogram', () => {
    const samples = (['canary', 'stable'] as const).map((version) => ({
      ...buildErrorCounterSample(version, [0, 5], ROLLOUT_START + 1_000),
      metric: 'latency',
    }));

    expect(
      getFirstMetricState(
        recordMetricSamples(buildRolloutAtFirstWeight(plan), ['latency'], samples, ROLLOUT_START + 1_000),
      ).noDataReason,
    ).toBe('no histogram buckets from the canary');
  });
});

test('truncates pod names to 253 characters', () => {
  const longPodName = 'p'.repeat(70_000);
  const polls = [0, 5].map((seconds) =>
    ['canary', 'stable'].map((version) =>
      buildErrorCounterSample(
        version as 'canary',
        [seconds, seconds * 9],
        ROLLOUT_START + seconds * 1_000,
        longPodName,
      ),
    ),
  );
  const after = polls.reduce(
    (rollout, samples, index) => recordMetricSamples(rollout, ['errors'], samples, ROLLOUT_START + index * 5_000),
    buildRolloutAtFirstWeight(),
  );

  expect(Object.entries(getFirstMetricState(after).failuresByPod)).toEqual([['p'.repeat(253), 5]]);
});

test.each([
  ['shop-1', '(pod shop-1)'],
  ['x\n::error::', '(series without a known pod)'],
])(
  'warns once if Prometheus replicas disagree on the counters of %j, and names only a valid pod',
  (pod, expectedText) => {
    const statuses = { canary: buildStatusWithInstances({}), stable: buildStatusWithInstances({}) };
    const buildSamples = (at: number, value: number) =>
      (['canary', 'stable'] as const).map((version) =>
        buildErrorCounterSample(version, [0, value], at, version === 'canary' ? pod : 'stable-1'),
      );
    const counterValues = [10, 20, 15, 15, 12, 12].entries();
    let rollout = buildRolloutAtFirstWeight();
    for (const [tick, value] of counterValues) {
      const at = ROLLOUT_START + tick * 5_000;
      rollout = recordMetricSamples(rollout, ['errors'], buildSamples(at, value), at + 10);
      rollout = { ...rollout, observation: { ...EMPTY_OBSERVATION, ...statuses, polledAt: at + 100 } };
    }

    expect(rollout.record.warnings).toEqual([expect.stringContaining(expectedText)]);
  },
);
