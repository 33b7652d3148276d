import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { estimateTotalFailureCost } from '../../../src/analysis/forecast.ts';
import type { Calibration } from '../../../src/model/plan.ts';
import type { Rollout } from '../../../src/model/rollout.ts';
import type { CountedSpec } from '../../../src/model/spec.ts';
import { toWeightOnlyTraffic } from '../../../src/model/traffic.ts';
import { deserialiseRollout, serialiseRollout } from '../../../src/rollout/state/saved-rollout.ts';
import { cases } from '../../many.ts';
import { baking, evidenceOf, fold, inStep, metricOf } from '../rollout/folding.ts';
import { ERRORS, JUDGEMENT } from '../rollout/plan.ts';

/** fast-check prints the seed with a failure. */
const SEEDED = { seed: 20_261_227, numRuns: cases(150, 1_500) };

const BLUNTED: Calibration = { phi: 1e6, tolerance: 2, bounds: [], part: 1, history: null };

const anyCalibration: fc.Arbitrary<Calibration> = fc.record(
  {
    phi: fc.oneof(fc.integer({ min: 1, max: 100 }), fc.integer({ min: 1, max: 1e6 })),
    tolerance: fc.constantFrom(1.1, 2, 1_000),
    part: fc.constantFrom(1, 2 / 3, 0.01),
    learns: fc.constant(true as const),
    bounds: fc.constant([]),
    history: fc.constant(null),
  },
  { requiredKeys: ['phi', 'tolerance', 'part', 'bounds', 'history'] },
);

const begin = (calibration: Calibration, spec: CountedSpec = ERRORS): Rollout =>
  fold(baking({ metrics: [spec], judgement: { ...JUDGEMENT, metrics: { errors: calibration } } }), 1, {
    canary: [0, 0],
    stable: [0, 0],
  });

/** Folds one poll a second at a weight of 5%, and returns the canary's requests until the rollback, or Infinity. */
const countUntilRollback = (calibration: Calibration, canaryRate: number, stableRate: number, perPoll = 1): number => {
  let rollout = begin(calibration);
  for (let poll = 1; poll * perPoll <= 300; poll += 1) {
    const [canary, stable] = [poll * perPoll, 19 * poll * perPoll];
    const totals = { canary: [canaryRate * canary, canary], stable: [stableRate * stable, stable] } as const;
    rollout = fold(rollout, 1 + poll, totals);
    if (metricOf(rollout).verdict.kind === 'failed') return canary;
  }
  return Number.POSITIVE_INFINITY;
};

describe('whatever was estimated', () => {
  test('a difference d of 15 points or more is rolled back after 5/d² compared requests', () => {
    const percent = (min: number, max: number) => fc.integer({ min, max }).map((value) => value / 100);
    const anyRates = percent(0, 85).chain((stable) =>
      fc.tuple(fc.constant(stable), percent(15, Math.round(100 - 100 * stable))),
    );
    fc.assert(
      fc.property(anyCalibration, anyRates, fc.integer({ min: 1, max: 20 }), (calibration, [stable, more], perPoll) => {
        const requests = countUntilRollback(calibration, stable + more, stable, perPoll);

        // At a weight of 5%, a canary request counts as 0.95 compared requests.
        expect(requests).toBeLessThanOrEqual(5 / more ** 2 / 0.95 + perPoll + 1);
      }),
      SEEDED,
    );
  });

  test('the forecast expects a total failure to cost what the analysis takes', () => {
    const steps = [0.05, 0.1, 0.2, 0.5, 0.8].map((share) => ({ share, ms: 60_000 }));
    const schedule = { steps, judgement: JUDGEMENT, sampleMs: 100, scrapeMs: 0 };
    fc.assert(
      fc.property(
        anyCalibration,
        fc.constantFrom(0, 0.004, 0.2, 0.5),
        ({ learns: _, ...calibration }, failureRatio) => {
          const profile = { spec: ERRORS, calibration, requestsPerSecond: 12, rates: [{ bound: null, failureRatio }] };
          const forecast = estimateTotalFailureCost(profile, schedule)?.requests ?? Number.POSITIVE_INFINITY;

          expect(forecast).toBeLessThanOrEqual(25);
          expect(Math.abs(forecast - countUntilRollback(calibration, 1, failureRatio))).toBeLessThanOrEqual(1);
        },
      ),
      SEEDED,
    );
  });

  test('equal error rates pass, however an outage and the weights coincide', () => {
    const anyPoll = fc.record({
      canary: fc.integer({ min: 1, max: 5_000 }),
      stable: fc.integer({ min: 1, max: 5_000 }),
      rate: fc.constantFrom(0, 0.004, 0.5, 1),
    });
    fc.assert(
      fc.property(fc.array(anyPoll, { minLength: 1, maxLength: 20 }), (polls) => {
        let rollout = begin(BLUNTED);
        let totals = { canary: [0, 0], stable: [0, 0] } as Record<'canary' | 'stable', [number, number]>;
        for (const [index, { canary, stable, rate }] of polls.entries()) {
          totals = {
            canary: [totals.canary[0] + rate * canary, totals.canary[1] + canary],
            stable: [totals.stable[0] + rate * stable, totals.stable[1] + stable],
          };
          rollout = fold(rollout, 2 + index, totals);

          expect(metricOf(rollout).verdict.kind).not.toBe('failed');
        }
      }),
      SEEDED,
    );
  });
});

describe('the backstop', () => {
  test.each([
    [1, 0.004, 6],
    [1, 0.2, 9],
    [0.5, 0.004, 22],
    [0.2, 0.004, 138],
    [0.09, 0, Number.POSITIVE_INFINITY],
  ])('rolls back an error rate of %f beside %f after %f requests', (canary, stable, requests) => {
    expect(countUntilRollback(BLUNTED, canary, stable)).toBe(requests);
  });

  test("leaves an error rate below the user's `floor` alone", () => {
    const verdictWith = (floor: number): string =>
      metricOf(fold(begin(BLUNTED, { ...ERRORS, floor }), 2, { canary: [200, 1_000], stable: [0, 19_000] })).verdict
        .kind;

    expect([verdictWith(0.1), verdictWith(0.3)]).toEqual(['failed', 'pass']);
  });

  test('is not diluted by healthy steps before the failure', () => {
    const healthy = fold(begin(BLUNTED), 2, { canary: [0, 5_000], stable: [0, 95_000] });
    const failing = fold(inStep(healthy, 1), 3, { canary: [10, 5_010], stable: [0, 95_090] });

    expect(metricOf(failing).verdict).toMatchObject({ kind: 'failed', explanation: expect.stringContaining('10/10') });
  });

  test("compares with stable's earlier counts when the canary has all traffic", () => {
    const healthy = inStep(fold(begin(BLUNTED), 2, { canary: [0, 50], stable: [4, 950] }), 1);
    const alone = { ...healthy, traffic: { ...healthy.traffic, wanted: toWeightOnlyTraffic(10_000) } };

    expect(metricOf(fold(alone, 3, { canary: [10, 60], stable: [4, 950] })).verdict.kind).toBe('failed');
  });

  test('is saved with the rollout', () => {
    const rollout = fold(begin(BLUNTED), 2, { canary: [4, 4], stable: [0, 76] });
    const place = { namespace: 'shop', deployment: 'checkout', routeKinds: [] };
    const starts = [{ difference: { weight: 3.8, sum: 3.8 } }];

    expect(evidenceOf(rollout).starts).toMatchObject(starts);
    expect(deserialiseRollout(serialiseRollout(rollout, { id: 'run', runUrl: null }), place)).toMatchObject({
      rollout: { metrics: [{ streams: [{ evidence: { starts } }] }] },
    });
  });
});

describe('a large burst size', () => {
  test.each([
    [9, 0],
    [40, 1],
  ])('of %i gives %i warnings in a run', (phi, count) => {
    const rollout = fold(begin({ ...BLUNTED, phi }), 2, { canary: [0, 5], stable: [0, 95] });

    expect(rollout.warnings).toEqual(Array(count).fill(expect.stringContaining(`bursts of about ${phi}`)));
  });
});
