import { describe, expect, test } from 'vitest';
import type {
  Backtest,
  Detection,
  Forecast,
  ForecastAdvice,
  MetricForecast,
  MetricPowerAnalysis,
  RegressionFactor,
} from '../../../src/base/model/forecast.ts';
import { renderJobSummary, renderPullRequestComment } from '../../../src/report/comment.ts';
import { buildResultOutput } from '../../../src/report/result.ts';
import { buildTestPlan, toEpochMs } from '../../fakes/rollout.ts';

const buildDetections = (
  ...rows: readonly (readonly [RegressionFactor, number | null, boolean])[]
): readonly Detection[] =>
  rows.map(([regressionFactor, seconds, isReliable]) => ({
    regressionFactor,
    medianMs: seconds === null ? null : seconds * 1000,
    isReliable,
  }));

const EARLY_STEP_DETECTIONS = buildDetections(
  [1.3, null, false],
  [2, null, false],
  [5, 30, false],
  [10, 10, true],
  ['all', 5, true],
);
const LATE_STEP_DETECTIONS = buildDetections(
  [1.3, null, false],
  [2, 50, true],
  [5, 10, true],
  [10, 5, true],
  ['all', 5, true],
);
const WHOLE_PLAN_DETECTIONS = buildDetections(
  [1.3, null, false],
  [2, 180, true],
  [5, 30, true],
  [10, 10, true],
  ['all', 5, true],
);

const buildStepDetections = (first: readonly Detection[], later: readonly Detection[]): MetricPowerAnalysis['steps'] =>
  [500, 1000, 2000, 5000, 8000].map((weight) => ({
    weight,
    durationMs: 60_000,
    stepDetections: weight < 2000 ? first : later,
  }));

const errorsForecast: MetricForecast & MetricPowerAnalysis = {
  name: 'errors',
  dryRun: false,
  kind: 'known',
  dispersion: 1,
  tolerance: 1.1,
  durationMs: 10_790_000,
  requests: 1_079_000,
  requestsPerSecond: 100,
  failureRates: [{ latencyBound: null, failures: 10_790, failureRatio: 0.01 }],
  unit: null,
  steps: buildStepDetections(EARLY_STEP_DETECTIONS, LATE_STEP_DETECTIONS),
  detections: WHOLE_PLAN_DETECTIONS,
  totalFailureCost: { detectionMs: 5_000, requests: 25, maxRequests: 50 },
};

const latencyForecast: MetricForecast & MetricPowerAnalysis = {
  ...errorsForecast,
  name: 'p99 | latency',
  dryRun: true,
  dispersion: 2.34,
  tolerance: 1.25,
  failureRates: [
    { latencyBound: 0.25, failures: 21_580, failureRatio: 0.02 },
    { latencyBound: 1, failures: 1_079, failureRatio: 0.001 },
  ],
  unit: 's',
  totalFailureCost: { detectionMs: 10_000, requests: 50, maxRequests: 50 },
};

const cleanBacktest: Backtest = {
  kind: 'replayed',
  testedPodCount: 4,
  windowMs: 300_000,
  runCount: 144,
  rollbackCount: 0,
  heldCount: 2,
  failedRunsByMetric: {},
  remedies: [],
};

const advice: readonly ForecastAdvice[] = [
  { kind: 'interval', factor: 3, firstIntervalMs: 180_000, beforeChange: 3, afterChange: 2 },
  {
    kind: 'sooner',
    beforeChange: { detectionMs: 15_000, requests: 750, maxRequests: 1_500 },
    afterChange: { detectionMs: 1_000, requests: 50, maxRequests: 100 },
  },
];

const buildForecast = (changes: Partial<Forecast> = {}): Forecast => ({
  historyMs: 10_800_000,
  metrics: [errorsForecast],
  backtest: cleanBacktest,
  advice: [],
  ...changes,
});

const buildPlannedOutcome = (forecast: Forecast | null, plan = buildTestPlan()) =>
  ({
    kind: 'planned',
    reason: { code: 'planned', text: 'The plan was made and nothing was written.', metric: null },
    details: {
      plan,
      findings: [],
      minDurationMs: 372_000,
      writtenObjects: [],
      rbacRoleYaml: 'kind: Role',
      watchdogRbacYaml: null,
      peakResources: { podCount: 20, cpu: 5, memory: 2 ** 32 },
      forecast,
    },
  }) as const;

const RENDER_OPTIONS = { now: toEpochMs('10:02:00'), journal: [], pods: [], showsPodLogs: false };

const buildUnknownForecast = (
  unavailableReason: Extract<MetricForecast, { kind: 'unknown' }>['unavailableReason'],
): MetricForecast => ({
  name: 'errors',
  dryRun: false,
  kind: 'unknown',
  unavailableReason,
});

const FORECAST_FIXTURES: Readonly<Record<string, Forecast>> = {
  calm: buildForecast({ metrics: [errorsForecast, latencyForecast] }),
  'false-alarms': buildForecast({
    metrics: [{ ...errorsForecast, dispersion: 1.2 }, latencyForecast],
    backtest: {
      ...cleanBacktest,
      rollbackCount: 12,
      heldCount: 9,
      failedRunsByMetric: { errors: 12, 'p99 | latency': 3 },
      remedies: [
        { kind: 'strict', rolledBack: 4 },
        { kind: 'floor', metric: 'errors', floor: 0.02, rolledBack: 0 },
      ],
    },
    advice,
  }),
  'no-remedy': buildForecast({
    backtest: { ...cleanBacktest, runCount: 12, rollbackCount: 6, heldCount: 0, failedRunsByMetric: { errors: 6 } },
    advice: [{ kind: 'little-traffic', worse: 5 }],
  }),
  'never-failed': buildForecast({
    metrics: [
      {
        ...errorsForecast,
        failureRates: [{ latencyBound: null, failures: 0, failureRatio: 0 }],
        requestsPerSecond: 0.36,
        steps: buildStepDetections(buildDetections(['all', null, false]), buildDetections(['all', 40, true])),
        detections: buildDetections(['all', 130, true]),
        totalFailureCost: { detectionMs: 130_000, requests: 3.1, maxRequests: 3.2 },
      },
    ],
    backtest: { kind: 'impossible', why: 'short' },
  }),
  'one-pod': buildForecast({
    metrics: [{ ...errorsForecast, totalFailureCost: null }],
    backtest: { kind: 'impossible', why: 'pods' },
  }),
  'no-past': buildForecast({ metrics: [buildUnknownForecast({ kind: 'empty' })], backtest: null }),
  'past-refused': buildForecast({
    metrics: [
      buildUnknownForecast({ kind: 'error', message: 'no answer within 20s' }),
      buildUnknownForecast({ kind: 'idle' }),
      buildUnknownForecast({ kind: 'bounds' }),
    ],
    backtest: null,
  }),
};

describe('the forecast in a plan report', () => {
  for (const [name, forecast] of Object.entries(FORECAST_FIXTURES))
    test(`the "${name}" forecast matches its golden file`, async () => {
      await expect(renderPullRequestComment(buildPlannedOutcome(forecast), RENDER_OPTIONS)).toMatchFileSnapshot(
        `golden/foresight-${name}.golden.md`,
      );
    });

  test('includes the forecast in the job summary', () => {
    expect(renderJobSummary(buildPlannedOutcome(buildForecast()), RENDER_OPTIONS)).toContain(
      'Forecast from the last 3h of stable',
    );
  });

  const missed = buildDetections(['all', null, false]);
  const slowForecast = { ...errorsForecast, steps: buildStepDetections(missed, missed) };

  test.each([
    ['only latency would detect a regression', { ...slowForecast, detections: missed, totalFailureCost: null }],
    ['no single step would detect it', slowForecast],
    ['stable had no requests', buildUnknownForecast({ kind: 'idle' })],
  ])('warns of a total failure in the headline, and expands the forecast, if %s', (_title, errors) => {
    const forecast = buildForecast({ metrics: [errors, { ...latencyForecast, dryRun: false }] });
    const comment = renderPullRequestComment(buildPlannedOutcome(forecast), RENDER_OPTIONS);

    expect(comment).toMatch(/^### ⚠️.*total failure/);
    expect(comment.split('<details>')[0]).toContain('Forecast');
  });

  test.each(['calm', 'never-failed'])('explains only notation that the table of the "%s" forecast uses', (name) => {
    const summary = renderJobSummary(buildPlannedOutcome(FORECAST_FIXTURES[name] ?? null), RENDER_OPTIONS);
    const [table = '', legend = ''] = summary.slice(summary.indexOf('can detect |')).split('\n\n');
    const terms = [...legend.matchAll(/"([^"]+)":/g)].map(([, term]) => term);

    expect(terms).not.toEqual([]);
    for (const term of terms) expect(table).toContain(term);
  });

  test('advises a factor for uneven intervals, and an `interval` value for equal ones', () => {
    const [first, ...rest] = buildTestPlan().steps;
    const uneven = buildTestPlan({ steps: [{ ...first, intervalMs: 30_000 } as never, ...rest] });

    expect(renderPullRequestComment(buildPlannedOutcome(buildForecast({ advice }), uneven), RENDER_OPTIONS)).toContain(
      'Intervals 3 times as long',
    );
    expect(renderPullRequestComment(buildPlannedOutcome(buildForecast({ advice })), RENDER_OPTIONS)).toContain(
      '`interval: 3m`',
    );
  });

  test('escapes hostile metric names and error messages in the forecast', async () => {
    const hostileText = 'a|b `c` <img src=x> @mona #12 [l](https://evil.invalid) **b** \u202e';
    const comment = renderPullRequestComment(
      buildPlannedOutcome(
        buildForecast({
          metrics: [
            { ...latencyForecast, name: hostileText, unit: hostileText },
            buildUnknownForecast({ kind: 'error', message: hostileText }),
          ],
          backtest: {
            ...cleanBacktest,
            rollbackCount: 9,
            failedRunsByMetric: { [hostileText]: 9 },
            remedies: [{ kind: 'floor', metric: hostileText, floor: 0.02, rolledBack: 1 }],
          },
        }),
      ),
      RENDER_OPTIONS,
    );

    await expect(comment).toMatchFileSnapshot('golden/foresight-hostile.golden.md');
  });

  test('fits 50 metrics in a comment by giving four a column and counting the rest', () => {
    const many = Array.from({ length: 50 }, (_, index) => ({ ...errorsForecast, name: `errors ${index}` }));
    const comment = renderPullRequestComment(buildPlannedOutcome(buildForecast({ metrics: many })), RENDER_OPTIONS);

    expect(comment.length).toBeLessThanOrEqual(64_000);
    expect(comment).toContain('46 more metrics are analysed but not in this table');
    expect(comment).toContain('`errors 3`');
    expect(comment).toContain('30 more metrics are not listed');
  });

  test('includes the forecast’s numbers in `result`', () => {
    expect(
      buildResultOutput(buildPlannedOutcome(buildForecast({ metrics: [errorsForecast, latencyForecast] }))).foresight,
    ).toMatchInlineSnapshot(`
      {
        "metrics": [
          {
            "dryRun": false,
            "failureRatio": 0.01,
            "name": "errors",
            "phi": 1,
            "requestsPerSecond": 100,
            "seen": {
              "seconds": 180,
              "worse": 2,
            },
            "tolerance": 1.1,
            "totalFailure": {
              "requests": 25,
              "seconds": 5,
            },
          },
          {
            "dryRun": true,
            "failureRatio": 0.02,
            "name": "p99 | latency",
            "phi": 2.34,
            "requestsPerSecond": 100,
            "seen": {
              "seconds": 180,
              "worse": 2,
            },
            "tolerance": 1.25,
            "totalFailure": {
              "requests": 50,
              "seconds": 10,
            },
          },
        ],
        "placebo": {
          "held": 2,
          "releases": 144,
          "rolledBack": 0,
        },
      }
    `);
    expect(buildResultOutput(buildPlannedOutcome(null)).foresight).toBeNull();
  });
});

test('a plan of several Deployments shows a forecast uncollapsed only if the headline warns of it', () => {
  const renderVisiblePart = (rollbackCount: number) => {
    const outcome = buildPlannedOutcome(buildForecast({ backtest: { ...cleanBacktest, rollbackCount } }));
    const details = { ...outcome.details, members: [outcome.details] };
    return renderPullRequestComment({ ...outcome, details }, RENDER_OPTIONS).split('<details>')[0];
  };

  expect(renderVisiblePart(40)).toContain('40 of 144');
  expect(renderVisiblePart(0)).not.toContain('of 144');
});
