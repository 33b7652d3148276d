import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { deserialiseRollout, serialiseRollout } from '../../../../../src/adapters/state/saved-rollout.ts';
import type { Calibration } from '../../../../../src/base/model/plan.ts';
import type { PlannedErrors } from '../../../../../src/base/model/planned-metric.ts';
import type { Rollout } from '../../../../../src/base/model/rollout.ts';
import { toTrafficSplit } from '../../../../../src/base/model/traffic.ts';
import { estimateCostOfFullyBrokenCanary } from '../../../../../src/core/analysis/forecast/power.ts';
import { chooseCaseCount } from '../../../../case-sampling.ts';
import {
  buildRolloutAtFirstWeight,
  getFirstMetricEvidence,
  getFirstMetricState,
  recordCounterTotals,
  withCurrentStep,
} from '../../rollout/metric-polls.ts';
import { COUNTED_ERROR_METRIC, DEFAULT_PLANNED_ANALYSIS } from '../../rollout/plan.ts';

/** The seed is fixed, and fast-check prints it when a property fails. */
const PROPERTY_OPTIONS = { seed: 20_261_227, numRuns: chooseCaseCount(150, 1_500) };

const INSENSITIVE_CALIBRATION: Calibration = {
  dispersion: 1e6,
  tolerance: 2,
  latencyBounds: [],
  evidenceWeight: 1,
  history: null,
};

const anyCalibration: fc.Arbitrary<Calibration> = fc.record(
  {
    dispersion: fc.oneof(fc.integer({ min: 1, max: 100 }), fc.integer({ min: 1, max: 1e6 })),
    tolerance: fc.constantFrom(1.1, 2, 1_000),
    evidenceWeight: fc.constantFrom(1, 2 / 3, 0.01),
    learnsDispersion: fc.constant(true as const),
    latencyBounds: fc.constant([]),
    history: fc.constant(null),
  },
  { requiredKeys: ['dispersion', 'tolerance', 'evidenceWeight', 'latencyBounds', 'history'] },
);

const buildCalibratedRollout = (calibration: Calibration, spec: PlannedErrors = COUNTED_ERROR_METRIC): Rollout =>
  recordCounterTotals(
    buildRolloutAtFirstWeight({
      metrics: [spec],
      analysis: { ...DEFAULT_PLANNED_ANALYSIS, calibrations: { errors: calibration } },
    }),
    1,
    {
      canary: [0, 0],
      stable: [0, 0],
    },
  );

/**
 * Records one poll a second at a weight of 5%. Returns the number of canary requests until the rollback, or Infinity.
 */
const countRequestsUntilRollback = (
  calibration: Calibration,
  canaryRate: number,
  stableRate: number,
  perPoll = 1,
): number => {
  let rollout = buildCalibratedRollout(calibration);
  for (let poll = 1; poll * perPoll <= 300; poll += 1) {
    const [canary, stable] = [poll * perPoll, 19 * poll * perPoll];
    const totals = { canary: [canaryRate * canary, canary], stable: [stableRate * stable, stable] } as const;
    rollout = recordCounterTotals(rollout, 1 + poll, totals);
    if (getFirstMetricState(rollout).verdict.kind === 'failed') return canary;
  }
  return Number.POSITIVE_INFINITY;
};

describe('the obvious-failure rule under any calibration', () => {
  test("rolls back an error rate that is d ≥ 15 points above stable's after 5/d² compared requests", async () => {
    const percent = (min: number, max: number) => fc.integer({ min, max }).map((value) => value / 100);
    const anyRates = percent(0, 85).chain((stable) =>
      fc.tuple(fc.constant(stable), percent(15, Math.round(100 - 100 * stable))),
    );
    await fc.assert(
      fc.property(
        anyCalibration,
        anyRates,
        fc.integer({ min: 1, max: 20 }),
        (calibration, [stable, difference], perPoll) => {
          const requests = countRequestsUntilRollback(calibration, stable + difference, stable, perPoll);

          // At a weight of 5%, a canary request counts as 0.95 compared requests.
          expect(requests).toBeLessThanOrEqual(5 / difference ** 2 / 0.95 + perPoll + 1);
        },
      ),
      PROPERTY_OPTIONS,
    );
  });

  test('forecasts the cost of a total failure to within one request of the real analysis', async () => {
    const steps = [0.05, 0.1, 0.2, 0.5, 0.8].map((share) => ({ share, ms: 60_000 }));
    const schedule = { steps, analysis: DEFAULT_PLANNED_ANALYSIS, pollIntervalMs: 100, scrapeMs: 0 };
    await fc.assert(
      fc.property(
        anyCalibration,
        fc.constantFrom(0, 0.004, 0.2, 0.5),
        ({ learnsDispersion: _, ...calibration }, failureRatio) => {
          const profile = {
            spec: COUNTED_ERROR_METRIC,
            calibration,
            requestsPerSecond: 12,
            failureRatios: [{ latencyBound: null, failureRatio }],
          };
          const forecast = estimateCostOfFullyBrokenCanary(profile, schedule)?.requests ?? Number.POSITIVE_INFINITY;

          expect(forecast).toBeLessThanOrEqual(25);
          expect(Math.abs(forecast - countRequestsUntilRollback(calibration, 1, failureRatio))).toBeLessThanOrEqual(1);
        },
      ),
      PROPERTY_OPTIONS,
    );
  });

  test('never rolls back equal error rates, however outages and weights coincide', async () => {
    const anyPoll = fc.record({
      canary: fc.integer({ min: 1, max: 5_000 }),
      stable: fc.integer({ min: 1, max: 5_000 }),
      rate: fc.constantFrom(0, 0.004, 0.5, 1),
    });
    await fc.assert(
      fc.property(fc.array(anyPoll, { minLength: 1, maxLength: 20 }), (polls) => {
        let rollout = buildCalibratedRollout(INSENSITIVE_CALIBRATION);
        let totals = { canary: [0, 0], stable: [0, 0] } as Record<'canary' | 'stable', [number, number]>;
        for (const [index, { canary, stable, rate }] of polls.entries()) {
          totals = {
            canary: [totals.canary[0] + rate * canary, totals.canary[1] + canary],
            stable: [totals.stable[0] + rate * stable, totals.stable[1] + stable],
          };
          rollout = recordCounterTotals(rollout, 2 + index, totals);

          expect(getFirstMetricState(rollout).verdict.kind).not.toBe('failed');
        }
      }),
      PROPERTY_OPTIONS,
    );
  });
});

describe('the obvious-failure rule', () => {
  test.each([
    [1, 0.004, 6],
    [1, 0.2, 9],
    [0.5, 0.004, 22],
    [0.2, 0.004, 138],
    [0.09, 0, Number.POSITIVE_INFINITY],
  ])(
    'with an error rate of %f on the canary and %f on stable, rolls back after %f requests',
    (canary, stable, requests) => {
      expect(countRequestsUntilRollback(INSENSITIVE_CALIBRATION, canary, stable)).toBe(requests);
    },
  );

  test("does not roll back an error rate below the user's `floor`", () => {
    const verdictWith = (floor: number): string =>
      getFirstMetricState(
        recordCounterTotals(buildCalibratedRollout(INSENSITIVE_CALIBRATION, { ...COUNTED_ERROR_METRIC, floor }), 2, {
          canary: [200, 1_000],
          stable: [0, 19_000],
        }),
      ).verdict.kind;

    expect([verdictWith(0.1), verdictWith(0.3)]).toEqual(['failed', 'pass']);
  });

  test('rolls back an obvious failure even after a long healthy step', () => {
    const healthy = recordCounterTotals(buildCalibratedRollout(INSENSITIVE_CALIBRATION), 2, {
      canary: [0, 5_000],
      stable: [0, 95_000],
    });
    const failing = recordCounterTotals(withCurrentStep(healthy, 1), 3, { canary: [10, 5_010], stable: [0, 95_090] });

    expect(getFirstMetricState(failing).verdict).toMatchObject({
      kind: 'failed',
      explanation: expect.stringContaining('10/10'),
    });
  });

  test("compares with stable's earlier counts when the canary has all traffic", () => {
    const healthy = withCurrentStep(
      recordCounterTotals(buildCalibratedRollout(INSENSITIVE_CALIBRATION), 2, { canary: [0, 50], stable: [4, 950] }),
      1,
    );
    const allOnCanary = { ...healthy, traffic: { ...healthy.traffic, desired: toTrafficSplit(10_000) } };

    expect(
      getFirstMetricState(recordCounterTotals(allOnCanary, 3, { canary: [10, 60], stable: [4, 950] })).verdict.kind,
    ).toBe('failed');
  });

  test('saves and restores the risk difference with the rollout', () => {
    const rollout = recordCounterTotals(buildCalibratedRollout(INSENSITIVE_CALIBRATION), 2, {
      canary: [4, 4],
      stable: [0, 76],
    });
    const stateBounds = { namespace: 'shop', deployment: 'checkout', routeKinds: [] };
    const starts = [{ riskDifference: { weight: 3.8, sum: 3.8 } }];

    expect(getFirstMetricEvidence(rollout).starts).toMatchObject(starts);
    expect(deserialiseRollout(serialiseRollout(rollout, { id: 'run', runUrl: null }), stateBounds)).toMatchObject({
      rollout: { analysis: { metrics: [{ streams: [{ evidence: { starts } }] }] } },
    });
  });
});

describe('the warning about large error bursts', () => {
  test.each([
    [9, 0],
    [40, 1],
  ])('a burst size of %i produces %i warnings', (dispersion, count) => {
    const rollout = recordCounterTotals(buildCalibratedRollout({ ...INSENSITIVE_CALIBRATION, dispersion }), 2, {
      canary: [0, 5],
      stable: [0, 95],
    });

    expect(rollout.record.warnings).toEqual(
      Array(count).fill(expect.stringContaining(`bursts of about ${dispersion}`)),
    );
  });
});
