import { describe, expect, test } from 'vitest';
import { calibrateMetric } from '../../../src/analysis/calibration.ts';
import {
  createDispersionState,
  estimateDispersion,
  recordReferenceDispersion,
  recordSubjectBursts,
} from '../../../src/analysis/overdispersion.ts';
import type { Rollout } from '../../../src/model/rollout.ts';
import { deserialiseRollout, serialiseRollout } from '../../../src/rollout/state/saved-rollout.ts';
import { cellsOf, SHORT } from '../../bench/judgement/cells.ts';
import { simulate } from '../../bench/judgement/simulate.ts';
import { SLOW } from '../rollout/bench.ts';
import { baking, fold, foldSlow, metricOf } from '../rollout/folding.ts';
import { ERRORS, JUDGEMENT } from '../rollout/plan.ts';

const NO_PAST = { ...calibrateMetric(ERRORS, null, 1), part: 1 };

/** After two minutes of four pods of stable, and five failures of the canary at once. */
const phiAfter = (failures: (block: number, pod: number) => number): number => {
  const counts = Array.from({ length: 24 }, (_, block) =>
    [0, 1, 2, 3].map((pod) => ({ pod: `s-${pod}`, at: block * 5_000, requests: 100, failures: failures(block, pod) })),
  );
  const clumps = recordSubjectBursts(createDispersionState(NO_PAST), [{ pod: 'c', at: 0, requests: 20, failures: 5 }]);
  return estimateDispersion(recordReferenceDispersion(clumps, counts.flat(), 1_000), NO_PAST);
};

const firstLook = (failures: number): Rollout => {
  const start = baking({ metrics: [ERRORS], judgement: { ...JUDGEMENT, metrics: { errors: NO_PAST } } });
  return fold(fold(start, 1, { canary: [0, 0], stable: [0, 0] }), 6, { canary: [failures, 25], stable: [0, 475] });
};

describe('without a past', () => {
  test("clumps are as large as stable's", () => {
    expect(phiAfter((block, pod) => (block % 4 === pod ? 3 : 0))).toBeCloseTo(3, 0);
    expect(phiAfter((block, pod) => Number(block % 4 === pod))).toBe(1);
  });

  test('trouble that all pods share is no clump', () => expect(phiAfter((block) => (block < 12 ? 9 : 0))).toBe(1));

  test('one burst of the canary is no verdict while stable has not failed, and a total failure is', () => {
    expect(metricOf(firstLook(5)).verdict.kind).toBe('pass');
    expect(metricOf(firstLook(13)).verdict).toMatchObject({
      kind: 'failed',
      explanation: expect.stringContaining('bursts of 5'),
    });
  });

  test('a burst that is a large part of all requests holds the weight until the next ones tell what it was', () => {
    const start = baking({ metrics: [ERRORS], judgement: { ...JUDGEMENT, metrics: { errors: NO_PAST } } });
    const burst = fold(fold(start, 1, { canary: [0, 0], stable: [0, 0] }), 2, { canary: [12, 31], stable: [0, 31] });
    const next = (failures: number, requests: number) =>
      metricOf(fold(burst, 3, { canary: [failures, requests], stable: [0, requests] })).verdict.kind;

    expect(metricOf(burst).verdict).toMatchObject({ kind: 'held', explanation: expect.stringContaining('bursts') });
    expect([next(20, 62), next(30, 62), next(12, 200)]).toEqual(['held', 'failed', 'pass']);
  });

  test.each([
    [7, 31, 31],
    [9, 32, 55],
    [17, 45, 60],
  ])('%i failures of %i in one reading, beside none of %i, pass no step', (failures, requests, ofStable) => {
    const start = baking({ metrics: [ERRORS], judgement: { ...JUDGEMENT, metrics: { errors: NO_PAST } } });
    const begun = fold(start, 1, { canary: [0, 0], stable: [0, 0] });

    expect(metricOf(fold(begun, 2, { canary: [failures, requests], stable: [0, ofStable] })).verdict.kind).toBe('held');
  });

  test('a canary that fails every request is rolled back beside a stable that fails some', () => {
    const start = baking({ metrics: [ERRORS], judgement: { ...JUDGEMENT, metrics: { errors: NO_PAST } } });
    const begun = fold(start, 1, { canary: [0, 0], stable: [0, 0] });

    expect(metricOf(fold(begun, 2, { canary: [31, 31], stable: [6, 31] })).verdict.kind).toBe('failed');
  });

  test.each([
    [12, 0, 'held'],
    [20, 3, 'held'],
    [31, 6, 'held'],
    [5, 0, 'pass'],
    [9, 7, 'pass'],
  ])('%i slow requests of 31 in one reading, beside %i of stable: %s', (canary, stable, kind) => {
    const latency = { ...calibrateMetric(SLOW, null, 1), bounds: [0.1], part: 1 };
    const start = baking({ metrics: [SLOW], judgement: { ...JUDGEMENT, metrics: { latency } } });
    const begun = foldSlow(start, 1, { canary: [0, 0], stable: [0, 0] });
    const { verdict } = metricOf(foldSlow(begun, 2, { canary: [canary, 31], stable: [stable, 31] }));

    expect(verdict).toMatchObject({ kind, explanation: expect.not.stringContaining('failures') });
  });

  test('thirty failures at once count in full, unless stable has just failed too', () => {
    const burst = [{ pod: '', at: 0, requests: 500, failures: 30 }];
    const clumps = recordSubjectBursts(createDispersionState(NO_PAST), burst);

    expect(
      [clumps, recordReferenceDispersion(clumps, burst, 1_000)].map((one) => estimateDispersion(one, NO_PAST)),
    ).toEqual([1, 5]);
  });

  test('a burst counts in full once stable has shown single failures', () => {
    const later = [1, 2, 3, 4].reduce(
      (rollout, n) =>
        [0, 1].reduce(
          (one, half) =>
            fold(one, 60 * n + 10 + 5 * half, { canary: [5, 25 + 2 * n + half], stable: [n, 475 * (2 * n + half)] }),
          rollout,
        ),
      firstLook(5),
    );

    expect(metricOf(later).verdict.kind).toBe('failed');
  });

  test('what was learnt is saved with the evidence that it divides', () => {
    const saved = deserialiseRollout(serialiseRollout(firstLook(5), { id: 'run', runUrl: null }), {
      namespace: 'shop',
      deployment: 'checkout',
      routeKinds: [],
    });

    expect(saved).toMatchObject({
      rollout: { metrics: [{ streams: [{ clumps: { phi: 5, failures: 5, bursts: 1 } }] }] },
    });
  });

  test('good releases whose failures come in fives are promoted (seed "clumps")', () => {
    const cells = cellsOf(SHORT).filter(({ noise, fault }) => noise === 'no past, clumps of 5' && fault.times === 1);
    const back = cells.map((cell) => simulate(cell, 30, 'clumps').ours?.rolledBack ?? 30);

    expect(back).toHaveLength(6);
    expect(back.reduce((sum, count) => sum + count)).toBeLessThanOrEqual(3);
  });
});
