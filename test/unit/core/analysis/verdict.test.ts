import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { MetricVerdict } from '../../../../src/base/model/metric.ts';
import { getMetricCalibration } from '../../../../src/core/analysis/counting/calibration.ts';
import type { AnalysisContext } from '../../../../src/core/analysis/questions/scored-metric.ts';
import { formatEvidenceScore } from '../../../../src/core/analysis/questions/verdict-text.ts';
import { COUNTED_ERROR_METRIC, DEFAULT_PLANNED_ANALYSIS } from '../rollout/plan.ts';
import {
  computeVerdictsFromCounts,
  LATENCY_HISTOGRAM_METRIC,
  type MetricUnderAnalysis,
  type PollFailureCounts,
} from '../rollout/verdict-builders.ts';

type VerdictCase = readonly [
  title: string,
  told: MetricUnderAnalysis | readonly MetricUnderAnalysis[],
  change?: Partial<AnalysisContext>,
];

const buildPollCounts = (
  [k, n]: readonly [number, number],
  [m, total]: readonly [number, number],
  change: Partial<PollFailureCounts> = {},
): PollFailureCounts => ({ subject: [k, n], reference: [m, total], ...change });
const buildSinglePollMetric = (
  canary: readonly [number, number],
  stable: readonly [number, number],
  change: Partial<MetricUnderAnalysis> = {},
): MetricUnderAnalysis => ({
  ticks: [buildPollCounts(canary, stable)],
  ...change,
});

const METRIC_WITH_CEILING = { ...COUNTED_ERROR_METRIC, ceiling: 0.02 };
const METRIC_WITH_SLO = { ...COUNTED_ERROR_METRIC, ceiling: 0.0144, slo: { objective: 0.999, burnRate: 14.4 } };
const METRIC_WITH_FLOOR = { ...COUNTED_ERROR_METRIC, floor: 0.005 };
const DRY_RUN_METRIC = { ...COUNTED_ERROR_METRIC, dryRun: true };
const TWO_METRICS = { errors: { ...COUNTED_ERROR_METRIC }, slow: { ...LATENCY_HISTOGRAM_METRIC } };
const REQUIRES_EVIDENCE: Partial<AnalysisContext> = {
  analysis: { ...DEFAULT_PLANNED_ANALYSIS, requireEvidence: 3 },
  isLastStep: true,
};
const HELD_LONG_ENOUGH: Partial<AnalysisContext> = { hasReachedMaxHold: true };
const UPDATED_STABLE: Partial<AnalysisContext> = { versionUnderTest: 'stable', stepCount: 2 };
const INCIDENT_POLL = buildPollCounts([8, 100], [152, 1_900]);

const LATE_FAILURE_POLLS = [buildPollCounts([1, 732], [8, 5_267]), buildPollCounts([67, 234], [1, 266], { step: 2 })];

const VERDICT_CASES: readonly VerdictCase[] = [
  ['low traffic', buildSinglePollMetric([0, 12], [0, 228])],
  ['low traffic that failed', buildSinglePollMetric([1, 12], [0, 228])],
  ['nothing yet', { ticks: [] }],
  ['stable missing', { ticks: [], had: 40 }],
  [
    'the first seconds of pods do not count',
    buildSinglePollMetric([0, 12], [0, 380], { had: 40 }),
    buildIgnoreFirstContext(30_000),
  ],
  ['stable lags behind', { ticks: [buildPollCounts([0, 600], [2, 5_400])], had: 340 }, { step: 1 }],
  ['no failures at all', buildSinglePollMetric([0, 1_500], [0, 28_500])],
  ['no failures of the canary', buildSinglePollMetric([0, 1_500], [30, 28_500])],
  ['no failures, in clumps', buildSinglePollMetric([0, 1_500], [30, 28_500], { calibration: { dispersion: 3 } })],
  [
    'no failures, in bursts too large for a bound',
    buildSinglePollMetric([0, 40], [0, 760], { calibration: { dispersion: 55 } }),
  ],
  [
    'as bad as stable, with few requests',
    buildSinglePollMetric([5, 22], [92, 418], { calibration: { dispersion: 2 } }),
  ],
  ['one failure of many', buildSinglePollMetric([1, 400], [0, 7_600])],
  ['as good as stable', buildSinglePollMetric([10, 9_900], [20, 20_100])],
  ['as good as stable, surely', buildSinglePollMetric([100, 99_000], [200, 201_000])],
  ['stable is worse', buildSinglePollMetric([2, 1_500], [300, 28_500])],
  ['held', buildSinglePollMetric([2, 100], [2, 1_900])],
  ['held with two failures beyond all doubt', buildSinglePollMetric([2, 100], [0, 99_900])],
  ['held long enough', buildSinglePollMetric([2, 100], [2, 1_900]), HELD_LONG_ENOUGH],
  ['held in clumps', buildSinglePollMetric([6, 100], [4, 1_900], { calibration: { dispersion: 3 } })],
  ['failed', buildSinglePollMetric([3, 125], [2, 2_375])],
  ['failed, nothing on stable', buildSinglePollMetric([50, 100], [0, 1_900])],
  ['failed, though it was held long enough', buildSinglePollMetric([50, 100], [0, 1_900]), HELD_LONG_ENOUGH],
  ['failed in clumps', buildSinglePollMetric([16, 125], [4, 2_375], { calibration: { dispersion: 3 } })],
  ['failed beyond a wide tolerance', buildSinglePollMetric([9, 125], [10, 2_375], { calibration: { tolerance: 1.5 } })],
  [
    'failed on one pod',
    buildSinglePollMetric([4, 125], [2, 2_375], { failuresByPod: { 'checkout-canary-x2kqv': 4 } }),
    { canaryPods: 4 },
  ],
  [
    'failed on two pods',
    buildSinglePollMetric([4, 125], [2, 2_375], {
      failuresByPod: { 'checkout-canary-x2kqv': 3, 'checkout-canary-8fz2p': 1 },
    }),
    { canaryPods: 4 },
  ],
  [
    'failed on the only pod',
    buildSinglePollMetric([4, 125], [2, 2_375], { failuresByPod: { 'checkout-canary-x2kqv': 4 } }),
  ],
  ['failed since a later step', { ticks: LATE_FAILURE_POLLS }],
  [
    'held since a later step',
    { ticks: [buildPollCounts([0, 700], [1, 5_300]), buildPollCounts([5, 90], [3, 360], { step: 1 })] },
  ],
  [
    'failed with all traffic, against the past',
    {
      ticks: [buildPollCounts([0, 5_000], [6, 5_000]), buildPollCounts([25, 900], [0, 0], { step: 1, frozen: 0.004 })],
    },
  ],
  ['failed by the ceiling alone', buildSinglePollMetric([70, 2_000], [114, 6_000], { spec: METRIC_WITH_CEILING })],
  [
    'failed by the ceiling, with nothing to compare with',
    buildSinglePollMetric([60, 1_500], [0, 0], { spec: METRIC_WITH_CEILING }),
  ],
  [
    'above the ceiling, and hardly worse',
    buildSinglePollMetric([100, 3_000], [57, 3_000], { spec: METRIC_WITH_CEILING, calibration: { tolerance: 1.5 } }),
  ],
  [
    'above the ceiling for so long',
    buildSinglePollMetric([100, 3_000], [57, 3_000], { spec: METRIC_WITH_CEILING, calibration: { tolerance: 1.5 } }),
    HELD_LONG_ENOUGH,
  ],
  ['failed by the ceiling, and worse', buildSinglePollMetric([60, 1_500], [40, 28_500], { spec: METRIC_WITH_CEILING })],
  ['failed by the ceiling of an objective', buildSinglePollMetric([53, 2_000], [82, 6_000], { spec: METRIC_WITH_SLO })],
  [
    'failed by the comparison, and above the ceiling of an objective',
    buildSinglePollMetric([33, 100], [2, 400], { spec: METRIC_WITH_SLO }),
  ],
  ['both above the ceiling', buildSinglePollMetric([60, 1_500], [1_200, 28_500], { spec: METRIC_WITH_CEILING })],
  [
    'both above the ceiling of an objective',
    buildSinglePollMetric([60, 1_500], [1_200, 28_500], { spec: METRIC_WITH_SLO }),
  ],
  [
    'both above the ceiling since a later step',
    {
      spec: METRIC_WITH_CEILING,
      ticks: [buildPollCounts([4, 500], [95, 9_500]), { ...buildPollCounts([40, 500], [158, 2_000]), step: 2 }],
    },
  ],
  [
    'both above the ceiling, held long enough',
    buildSinglePollMetric([60, 1_500], [1_200, 28_500], { spec: METRIC_WITH_CEILING }),
    HELD_LONG_ENOUGH,
  ],
  ['an incident of both', { spec: METRIC_WITH_CEILING, ticks: [INCIDENT_POLL] }],
  ['worse, but below the floor', buildSinglePollMetric([3, 1_000], [2, 19_000], { spec: METRIC_WITH_FLOOR })],
  ['worse, and above the floor', buildSinglePollMetric([30, 1_000], [20, 19_000], { spec: METRIC_WITH_FLOOR })],
  ['dry run', buildSinglePollMetric([3, 125], [2, 2_375], { spec: DRY_RUN_METRIC })],
  ['dry run, suspicious', buildSinglePollMetric([2, 100], [2, 1_900], { spec: DRY_RUN_METRIC })],
  ['evidence is required, and there is too little', buildSinglePollMetric([1, 400], [8, 7_600]), REQUIRES_EVIDENCE],
  ['evidence is required, and there is none', buildSinglePollMetric([1, 400], [0, 7_600]), REQUIRES_EVIDENCE],
  ['evidence is required, and nothing ever fails', buildSinglePollMetric([0, 4_000], [0, 76_000]), REQUIRES_EVIDENCE],
  ['evidence is required, and there is enough', buildSinglePollMetric([10, 9_900], [20, 20_100]), REQUIRES_EVIDENCE],
  [
    'evidence is required, and nothing fails near the floor',
    buildSinglePollMetric([0, 4_000], [0, 76_000], { spec: METRIC_WITH_FLOOR }),
    REQUIRES_EVIDENCE,
  ],
  [
    'evidence is required, but not before the last step',
    buildSinglePollMetric([1, 400], [8, 7_600]),
    { ...REQUIRES_EVIDENCE, isLastStep: false },
  ],
  [
    'evidence is required, but not of a dry run',
    buildSinglePollMetric([1, 400], [8, 7_600], { spec: DRY_RUN_METRIC }),
    REQUIRES_EVIDENCE,
  ],
  ['the updated stable is worse', buildSinglePollMetric([5, 20], [0, 80]), UPDATED_STABLE],
  ['the updated stable is as good', buildSinglePollMetric([1, 2_000], [5, 8_000]), UPDATED_STABLE],
  ['the updated stable had too little', buildSinglePollMetric([0, 12], [0, 80]), UPDATED_STABLE],
  [
    'the updated stable is worse, with all traffic',
    { ticks: [buildPollCounts([0, 20], [1, 80]), buildPollCounts([9, 100], [0, 0], { step: 1, frozen: 0.02 })] },
    UPDATED_STABLE,
  ],
  [
    'slower',
    { spec: LATENCY_HISTOGRAM_METRIC, streams: [{ bound: 0.25, ticks: [buildPollCounts([10, 250], [42, 4_750])] }] },
  ],
  [
    'slower at one bound of two',
    {
      spec: LATENCY_HISTOGRAM_METRIC,
      streams: [
        { bound: 0.1, ticks: [buildPollCounts([80, 250], [1_300, 4_750])] },
        { bound: 1, ticks: [buildPollCounts([8, 250], [3, 4_750])] },
      ],
    },
  ],
  [
    'slower at the bound that was named',
    {
      spec: { ...LATENCY_HISTOGRAM_METRIC, bound: 0.5 },
      streams: [
        { bound: 0.1, ticks: [buildPollCounts([60, 250], [1_300, 4_750])] },
        { bound: 0.5, ticks: [buildPollCounts([7, 250], [21, 4_750])] },
      ],
    },
  ],
  [
    'as fast',
    {
      spec: LATENCY_HISTOGRAM_METRIC,
      streams: [
        { bound: 0.1, ticks: [buildPollCounts([130, 2_500], [2_500, 47_500])] },
        { bound: 1, ticks: [buildPollCounts([0, 2_500], [6, 47_500])] },
      ],
    },
  ],
  [
    'none slow',
    {
      spec: { ...LATENCY_HISTOGRAM_METRIC, unit: null },
      streams: [{ bound: 250, ticks: [buildPollCounts([0, 2_500], [0, 47_500])] }],
    },
  ],
  ['no bound tells anything', { spec: LATENCY_HISTOGRAM_METRIC, streams: [] }],
  [
    'two metrics, one failed',
    [
      buildSinglePollMetric([9, 125], [2, 2_375], { spec: TWO_METRICS.errors, calibration: { evidenceWeight: 2 / 3 } }),
      {
        spec: TWO_METRICS.slow,
        streams: [{ bound: 0.25, ticks: [buildPollCounts([1, 125], [20, 2_375])] }],
        calibration: { evidenceWeight: 1 / 3 },
      },
    ],
  ],
  [
    'two metrics, suspicious together',
    [
      buildSinglePollMetric([3, 125], [3, 2_375], { spec: TWO_METRICS.errors, calibration: { evidenceWeight: 2 / 3 } }),
      {
        spec: TWO_METRICS.slow,
        streams: [{ bound: 0.25, ticks: [buildPollCounts([5, 125], [20, 2_375])] }],
        calibration: { evidenceWeight: 1 / 3 },
      },
    ],
  ],
];

function buildIgnoreFirstContext(ignoreFirstMs: number): Partial<AnalysisContext> {
  return { analysis: { ...DEFAULT_PLANNED_ANALYSIS, ignoreFirstMs } };
}

const formatVerdictLine = ({ kind, evidenceScore, explanation }: MetricVerdict): string =>
  `  ${kind.padEnd(8)} ${evidenceScore === null ? '' : `${formatEvidenceScore(evidenceScore)}: `}${explanation}`;

const analyseCase = ([, metric, change]: VerdictCase): readonly MetricVerdict[] =>
  computeVerdictsFromCounts('length' in metric ? metric : [metric], change);

test('the explanation of every verdict matches the snapshot', async () => {
  const text = VERDICT_CASES.map((row) => [row[0], ...analyseCase(row).map(formatVerdictLine)].join('\n')).join('\n\n');

  await expect(`${text}\n`).toMatchFileSnapshot('verdicts.txt');
});

const analyseSingleMetric = (metric: MetricUnderAnalysis, change?: Partial<AnalysisContext>): MetricVerdict => {
  const [verdict] = computeVerdictsFromCounts([metric], change);
  if (verdict === undefined) throw new Error('one metric has one verdict');
  return verdict;
};

test('rolls back a canary that fails everything after the hold, even if stable fails everything too', () => {
  const buildBothFailing = (failures: number): MetricUnderAnalysis =>
    buildSinglePollMetric([failures, 200], [3_800, 3_800], { spec: METRIC_WITH_CEILING });

  expect([
    analyseSingleMetric(buildBothFailing(200)).kind,
    analyseSingleMetric(buildBothFailing(200), HELD_LONG_ENOUGH).kind,
  ]).toEqual(['held', 'failed']);
  expect(analyseSingleMetric(buildBothFailing(200), HELD_LONG_ENOUGH).explanation).toContain(
    'exceeds the ceiling of 2%',
  );
  expect(analyseSingleMetric(buildBothFailing(20), HELD_LONG_ENOUGH).kind).toBe('pass');
});

const listVerdictKinds = (
  metrics: readonly MetricUnderAnalysis[],
  change?: Partial<AnalysisContext>,
): readonly string[] => computeVerdictsFromCounts(metrics, change).map(({ kind }) => kind);

const FAILING_METRIC: MetricUnderAnalysis = buildSinglePollMetric([50, 100], [0, 1_900]);
const HEALTHY_LATENCY: MetricUnderAnalysis = {
  spec: LATENCY_HISTOGRAM_METRIC,
  streams: [{ bound: 0.25, ticks: [buildPollCounts([1, 100], [20, 1_900])] }],
};

describe('analysis of several metrics', () => {
  test('analyses a dry-run metric alone, without affecting the other metrics', () => {
    const dry = { ...FAILING_METRIC, spec: { ...COUNTED_ERROR_METRIC, name: 'dry', dryRun: true } };

    expect(listVerdictKinds([dry, HEALTHY_LATENCY])).toEqual(['failed', 'pass']);
    expect(analyseSingleMetric(HEALTHY_LATENCY)).toEqual(computeVerdictsFromCounts([dry, HEALTHY_LATENCY])[1]);
    expect(analyseSingleMetric({ ...dry, spec: DRY_RUN_METRIC })).toEqual(
      computeVerdictsFromCounts([dry, HEALTHY_LATENCY])[0],
    );
  });

  test('fails a bad metric even if a dry-run metric is worse', () => {
    const dry = {
      ...buildSinglePollMetric([90, 100], [0, 1_900]),
      spec: { ...COUNTED_ERROR_METRIC, name: 'dry', dryRun: true },
    };

    expect(listVerdictKinds([dry, FAILING_METRIC])).toEqual(['failed', 'failed']);
  });

  test('fails several dry-run metrics at once', () => {
    const dry = ['a', 'b'].map((name) => ({
      ...FAILING_METRIC,
      spec: { ...COUNTED_ERROR_METRIC, name, dryRun: true },
    }));

    expect(listVerdictKinds(dry)).toEqual(['failed', 'failed']);
  });

  test('averages the metrics’ evidence scores by their weights', () => {
    const half = { calibration: { evidenceWeight: 0.5 } };
    const [alone] = computeVerdictsFromCounts([buildSinglePollMetric([3, 125], [2, 2_375])]);
    const [merged, other] = computeVerdictsFromCounts([
      { ...buildSinglePollMetric([3, 125], [2, 2_375]), ...half },
      { ...HEALTHY_LATENCY, ...half },
    ]);

    expect([alone?.kind, merged?.kind, other?.kind]).toEqual(['failed', 'held', 'pass']);
    expect(merged?.evidenceScore).toBeCloseTo(((alone?.evidenceScore ?? 0) + (other?.evidenceScore ?? 0)) / 2, 10);
  });

  test('fails only the metric with the strongest evidence, even if another is bad too', () => {
    const half = { calibration: { evidenceWeight: 0.5 } };
    const worse = {
      ...buildSinglePollMetric([90, 100], [0, 1_900]),
      spec: { ...COUNTED_ERROR_METRIC, name: 'worse' },
      ...half,
    };

    expect(listVerdictKinds([{ ...buildSinglePollMetric([9, 100], [3, 1_900]), ...half }, worse])).toEqual([
      'pass',
      'failed',
    ]);
  });

  test('returns no verdicts without metrics', () => {
    expect(computeVerdictsFromCounts([])).toEqual([]);
  });
});

describe('analysis of a latency metric', () => {
  test("applies the ceiling only to the user's `bound`, not to the automatic bounds", () => {
    const spec = { ...LATENCY_HISTOGRAM_METRIC, bound: 1, ceiling: 0.144, slo: { objective: 0.99, burnRate: 14.4 } };
    const streams = [
      { bound: 1, ticks: [buildPollCounts([1, 1_000], [19, 19_000])] },
      { bound: 0.1, ticks: [buildPollCounts([200, 1_000], [3_800, 19_000])] },
    ];

    expect(computeVerdictsFromCounts([{ spec, streams }])[0]?.kind).toBe('pass');
  });

  const buildStreams = (fast: number, slow: number): MetricUnderAnalysis['streams'] => [
    { bound: 0.1, ticks: [buildPollCounts([fast, 250], [1_300, 4_750])] },
    { bound: 0.5, ticks: [buildPollCounts([slow, 250], [21, 4_750])] },
    { bound: 2, ticks: [buildPollCounts([0, 250], [2, 4_750])] },
  ];
  const getScoreOfBound = (index: number): number => {
    const stream = buildStreams(60, 5)?.[index];
    // With a `bound`, the mean latency has no weight, so this is the score of the stream alone.
    const spec = { ...LATENCY_HISTOGRAM_METRIC, bound: stream?.bound ?? null };
    return analyseSingleMetric({ spec, streams: stream === undefined ? [] : [stream] }).evidenceScore ?? 0;
  };

  test('scores a latency metric as the mean over its bounds, and gives the mean latency a fifth', () => {
    const mean = 0.2 + (0.8 * (getScoreOfBound(0) + getScoreOfBound(1) + getScoreOfBound(2))) / 3;

    expect(
      analyseSingleMetric({ spec: LATENCY_HISTOGRAM_METRIC, streams: buildStreams(60, 5) ?? [] }).evidenceScore,
    ).toBeCloseTo(mean, 10);
  });

  test('gives the user’s `bound` half of the weight in the latency score', () => {
    const mean = getScoreOfBound(1) / 2 + (getScoreOfBound(0) + getScoreOfBound(2)) / 4;

    expect(
      analyseSingleMetric({ spec: { ...LATENCY_HISTOGRAM_METRIC, bound: 0.5 }, streams: buildStreams(60, 5) ?? [] })
        .evidenceScore,
    ).toBeCloseTo(mean, 10);
  });

  test('ignores a latency metric without bounds, and passes the other metric', () => {
    expect(
      listVerdictKinds([buildSinglePollMetric([0, 500], [0, 9_500]), { spec: LATENCY_HISTOGRAM_METRIC, streams: [] }]),
    ).toEqual(['pass', 'ignored']);
  });

  test('counts a latency metric without bounds as a score of 1', () => {
    const half = { calibration: { evidenceWeight: 0.5 } };
    const alone = analyseSingleMetric(buildSinglePollMetric([3, 125], [2, 2_375])).evidenceScore ?? 0;
    const [merged] = computeVerdictsFromCounts([
      { ...buildSinglePollMetric([3, 125], [2, 2_375]), ...half },
      { spec: LATENCY_HISTOGRAM_METRIC, streams: [], ...half },
    ]);

    expect(merged?.evidenceScore).toBeCloseTo((alone + 1) / 2, 10);
  });
});

describe('robustness of verdicts', () => {
  const counts = fc.nat(2_000).chain((total) => fc.tuple(fc.nat(Math.min(total, 40)), fc.constant(total)));
  const ticks = fc.array(fc.record({ subject: counts, reference: counts, step: fc.nat(4) }), { maxLength: 12 });
  const limits = fc.record({
    ceiling: fc.option(fc.constantFrom(0.001, 0.02, 0.5)),
    floor: fc.option(fc.constantFrom(0.0001, 0.01)),
  });

  test('never rolls back for fewer than three failures, and every verdict survives a JSON round trip', async () => {
    await fc.assert(
      fc.property(ticks, limits, fc.boolean(), (polls, limit, hasReachedMaxHold) => {
        const sortedPolls = polls.toSorted((a, b) => a.step - b.step);
        const verdict = analyseSingleMetric(
          { spec: { ...COUNTED_ERROR_METRIC, ...limit }, ticks: sortedPolls },
          { hasReachedMaxHold },
        );
        const failures = sortedPolls.reduce((sum, { subject }) => sum + subject[0], 0);

        expect(verdict.kind === 'failed' && failures < 3).toBe(false);
        expect(verdict.kind === 'held' && hasReachedMaxHold).toBe(false);
        expect(JSON.parse(JSON.stringify(verdict))).toEqual(verdict);
        expect(verdict.explanation).not.toMatch(/NaN|undefined|Infinity|null/);
      }),
      { seed: 20_261_121, numRuns: 2_000 },
    );
  });

  test('names the failing pod only if its label is a valid pod name', () => {
    const explainFailuresOnPod = (pod: string): string =>
      analyseSingleMetric({ ...FAILING_METRIC, failuresByPod: { [pod]: 50 } }, { canaryPods: 3 }).explanation;

    expect(explainFailuresOnPod('checkout-canary-1')).toContain(
      'All failures were on checkout-canary-1, one of 3 pods',
    );
    for (const label of ['', 'a\n::error::b', '<b>', 'p'.repeat(300)])
      expect(explainFailuresOnPod(label)).not.toContain('All failures');
  });

  test('uses the default calibration for a metric that has none, even one named `constructor`', () => {
    expect(getMetricCalibration(DEFAULT_PLANNED_ANALYSIS, 'constructor')).toMatchObject({
      dispersion: 1,
      tolerance: 1.1,
      evidenceWeight: 1,
    });
  });

  test.each(['constructor', '__proto__', 'toString'])('analyses a metric named %s like any other', (name) => {
    const named = { spec: { ...COUNTED_ERROR_METRIC, name }, ticks: FAILING_METRIC.ticks ?? [] };

    expect(analyseSingleMetric(named)).toEqual(analyseSingleMetric(FAILING_METRIC));
    expect(analyseCase(['', named]).map(({ evidenceScore }) => Number.isFinite(evidenceScore))).toEqual([true]);
  });

  test('caps the score at 1e12 for extremely large counts', () => {
    const verdict = analyseSingleMetric(buildSinglePollMetric([1e15, 1e15], [0, 1e15]));

    expect([verdict.kind, verdict.evidenceScore]).toEqual(['failed', 1e12]);
  });
});
