import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Evidence, RequestCounts } from '../../../../src/base/model/evidence.ts';
import {
  computeEvidenceOfExceedingCeiling,
  computeEvidenceScore,
  computeFailureRatioUpperLimit,
  computeKlDivergence,
  computeZeroFailureUpperBound,
  type EvidenceObservation,
  type EvidenceSettings,
  findRiskRatioUpperBound,
  NO_EVIDENCE,
  UPPER_BOUND_MULTIPLES,
  updateEvidence,
} from '../../../../src/core/analysis/statistics/evidence.ts';
import { chooseCaseCount } from '../../../case-sampling.ts';
import {
  computeExactScore,
  computeReferenceScore,
  computeReferenceUpperBoundEvidence,
} from '../rollout/evidence-reference.ts';

/** The seed is fixed, so every run is the same. fast-check prints it when a property fails. */
const PROPERTY_OPTIONS = { seed: 20_261_121, numRuns: chooseCaseCount(150, 1_000) };

const DEFAULT_SETTINGS: EvidenceSettings = { stepCount: 5, tolerance: 1.1, dispersion: 1, ceiling: null, floor: null };

const buildCounts = (requests: number, failures: number): RequestCounts => ({ requests, failures });
const buildTick = (
  subject: RequestCounts,
  reference: RequestCounts,
  step = 0,
  referenceUpperLimit: number | null = null,
): EvidenceObservation => ({
  step,
  subject,
  reference,
  referenceUpperLimit,
});

const accumulateEvidence = (ticks: readonly EvidenceObservation[], settings: EvidenceSettings): Evidence =>
  ticks.reduce((evidence, observation) => updateEvidence(evidence, observation, settings), NO_EVIDENCE);

const scoreTicks = (ticks: readonly EvidenceObservation[], settings = DEFAULT_SETTINGS): number =>
  computeEvidenceScore(accumulateEvidence(ticks, settings), settings);

const expectCloseTo = (actual: number, expected: number, relative = 1e-9): void => {
  expect(Math.abs(actual - expected), `${actual} against ${expected}`).toBeLessThanOrEqual(
    relative * Math.max(1, Math.abs(expected)),
  );
};

// --- Arbitraries for the property tests ---

const anyCountsUpTo = (requests: number, failures: number): fc.Arbitrary<RequestCounts> =>
  fc
    .nat(requests)
    .chain((requestCount) =>
      fc.record({ requests: fc.constant(requestCount), failures: fc.nat(Math.min(requestCount, failures)) }),
    );

const anyRatio = fc.integer({ min: 1, max: 5_000 }).map((part) => part / 10_000);

const anySettings: fc.Arbitrary<EvidenceSettings> = fc.record({
  stepCount: fc.integer({ min: 1, max: 5 }),
  tolerance: fc.constantFrom(1, 1.1, 1.25, 1.7),
  dispersion: fc.constantFrom(1, 1.4, 3, 20),
  ceiling: fc.option(anyRatio),
  floor: fc.option(anyRatio),
});

const anyTicksWithCounts = (
  counts: fc.Arbitrary<RequestCounts>,
  stable = counts,
): fc.Arbitrary<readonly EvidenceObservation[]> =>
  fc
    .array(
      fc.array(
        fc.record({ subject: counts, reference: stable, referenceUpperLimit: fc.option(anyRatio, { freq: 4 }) }),
        {
          maxLength: 4,
        },
      ),
      { maxLength: 6 },
    )
    .map((steps) => steps.flatMap((ticks, step) => ticks.map((observation) => ({ ...observation, step }))));

const anyTicks = anyTicksWithCounts(anyCountsUpTo(2_000, 20), anyCountsUpTo(100_000, 100));

// --- Property tests ---

describe('properties of the evidence score', () => {
  test('the evidence score matches an independent reference implementation', async () => {
    await fc.assert(
      fc.property(anyTicks, anySettings, (ticks, settings) => {
        expectCloseTo(scoreTicks(ticks, settings), computeReferenceScore(ticks, settings));
      }),
      PROPERTY_OPTIONS,
    );
  });

  test('the evidence score matches a computation with exact fractions', async () => {
    const anyFewCounts = fc.array(
      fc.record({
        subject: anyCountsUpTo(20, 4).filter(({ requests }) => requests > 0),
        reference: anyCountsUpTo(90, 6).filter(({ requests }) => requests > 0),
      }),
      { maxLength: 4 },
    );
    await fc.assert(
      fc.property(anyFewCounts, (countPairs) => {
        const ticks = countPairs.map(({ subject, reference }) => buildTick(subject, reference));

        expectCloseTo(scoreTicks(ticks, { ...DEFAULT_SETTINGS, stepCount: 1 }), computeExactScore(ticks), 1e-12);
      }),
      PROPERTY_OPTIONS,
    );
  });

  test('the evidence for each risk ratio upper bound matches the reference implementation', async () => {
    await fc.assert(
      fc.property(anyTicks, anySettings, (ticks, settings) => {
        const { upperBoundLogRatios } = accumulateEvidence(ticks, settings);

        UPPER_BOUND_MULTIPLES.forEach((multiple, index) => {
          expectCloseTo(
            Math.exp(upperBoundLogRatios[index] ?? 0),
            computeReferenceUpperBoundEvidence(ticks, multiple, settings.dispersion),
          );
        });
      }),
      PROPERTY_OPTIONS,
    );
  });

  test('one more canary failure never lowers the score, and one more stable failure never raises it', async () => {
    const withOneMoreFailure = (
      ticks: readonly EvidenceObservation[],
      tickIndex: number,
      version: 'subject' | 'reference',
    ): readonly EvidenceObservation[] =>
      ticks.map((observation, index) =>
        index === tickIndex && observation[version].failures < observation[version].requests
          ? { ...observation, [version]: { ...observation[version], failures: observation[version].failures + 1 } }
          : observation,
      );
    await fc.assert(
      fc.property(anyTicks, fc.nat(20), anySettings, (ticks, tickIndex, settings) => {
        const before = scoreTicks(ticks, settings);

        expect(scoreTicks(withOneMoreFailure(ticks, tickIndex, 'subject'), settings)).toBeGreaterThanOrEqual(
          before * (1 - 1e-12),
        );
        expect(scoreTicks(withOneMoreFailure(ticks, tickIndex, 'reference'), settings)).toBeLessThanOrEqual(
          before * (1 + 1e-12),
        );
      }),
      PROPERTY_OPTIONS,
    );
  });

  test('the score does not depend on how a step’s requests are split into polls, or on their order', async () => {
    const parts = fc.array(fc.record({ size: fc.integer({ min: 1, max: 9 }), k: fc.nat(9), m: fc.nat(9) }), {
      minLength: 1,
      maxLength: 6,
    });
    const anyRequestSplit = fc.record({ n: fc.integer({ min: 1, max: 50 }), rest: fc.integer({ min: 1, max: 900 }) });
    await fc.assert(
      fc.property(anyRequestSplit, parts, anySettings, ({ n, rest }, pieces, settings) => {
        const split = pieces.map(({ size, k, m }) =>
          buildTick(buildCounts(n * size, Math.min(k, n * size)), buildCounts(rest * size, Math.min(m, rest * size))),
        );
        const total = (version: 'subject' | 'reference'): RequestCounts =>
          split.reduce(
            (sum, observation) =>
              buildCounts(sum.requests + observation[version].requests, sum.failures + observation[version].failures),
            buildCounts(0, 0),
          );

        const joined = scoreTicks([buildTick(total('subject'), total('reference'))], settings);

        expectCloseTo(scoreTicks(split, settings), joined);
        expectCloseTo(scoreTicks(split.toReversed(), settings), joined);
      }),
      PROPERTY_OPTIONS,
    );
  });

  test('the evidence stays finite and survives a JSON round trip for any counter values', async () => {
    const anyExtremeNumber = fc.oneof(
      fc.constantFrom(0, -1, 1e308, 5e-324, Number.NaN, Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY, 2 ** 53),
      fc.nat(),
      fc.double(),
    );
    const anyExtremeCounts = fc.record({ requests: anyExtremeNumber, failures: anyExtremeNumber });
    await fc.assert(
      fc.property(anyTicksWithCounts(anyExtremeCounts), anySettings, (ticks, settings) => {
        const evidence = accumulateEvidence(ticks, settings);
        const { starts, ceilingLogRatios, floorLogRatios, upperBoundLogRatios, subject, reference } = evidence;
        const numbers = [
          ...[
            ...starts.flatMap(({ logRatios }) => logRatios),
            ...ceilingLogRatios,
            ...floorLogRatios,
            ...upperBoundLogRatios,
          ],
          ...[subject, reference].flatMap(({ requests, failures }) => [requests, failures]),
          ...[computeEvidenceScore(evidence, settings), computeEvidenceOfExceedingCeiling(evidence)],
        ];

        expect(numbers.every(Number.isFinite)).toBe(true);
        expect(computeEvidenceScore(JSON.parse(JSON.stringify(evidence)), settings)).toBe(
          computeEvidenceScore(evidence, settings),
        );
      }),
      PROPERTY_OPTIONS,
    );
  });
});

// --- Example-based tests ---

describe('computeEvidenceScore', () => {
  test('scores 1 without data, and after polls without failures or with only one version', () => {
    const ticks = [
      buildTick(buildCounts(50, 0), buildCounts(950, 0)),
      buildTick(buildCounts(0, 0), buildCounts(900, 9)),
      buildTick(buildCounts(80, 7), buildCounts(0, 0)),
    ];

    expect(scoreTicks([])).toBe(1);
    expect(scoreTicks(ticks)).toBeCloseTo(1, 12);
  });

  test.each<[string, readonly (readonly [number, number])[], number]>([
    [
      '31 for canary failures 3/125 and stable failures 2/2,375',
      [
        [1, 1],
        [1, 1],
        [1, 0],
        [0, 0],
        [0, 0],
      ],
      31,
    ],
    [
      '5.5 for canary failures 2/100 and stable failures 2/1,900',
      [
        [1, 1],
        [1, 1],
        [0, 0],
        [0, 0],
      ],
      5.5,
    ],
  ])('gives the documented score of %s', (_, failures, expected) => {
    const ticks = failures.map(([k, m]) => buildTick(buildCounts(25, k), buildCounts(475, m)));

    expect(Number(scoreTicks(ticks).toPrecision(2))).toBe(expected);
  });

  test('scores a fault that begins in the last step as that step’s own score, scaled by its weight', () => {
    const healthyTicks = [0, 1, 2, 3].map((step) => buildTick(buildCounts(20_000, 20), buildCounts(20_000, 20), step));
    const bad = buildTick(buildCounts(4_000, 40), buildCounts(1_000, 1), 4);

    const lastStepScore = scoreTicks([bad], { ...DEFAULT_SETTINGS, stepCount: 1 });

    expect(scoreTicks([...healthyTicks, bad])).toBeGreaterThan((0.3 / 4) * lastStepScore);
    expect(scoreTicks([...healthyTicks, bad])).toBeLessThan(0.2 * lastStepScore);
  });

  test('divides the log-likelihood ratios by phi when failures come in bursts', () => {
    const ticks = [buildTick(buildCounts(50, 6), buildCounts(950, 3))];
    const getLogLikelihoodRatios = (dispersion: number): Evidence['starts'][number]['logRatios'] =>
      accumulateEvidence(ticks, { ...DEFAULT_SETTINGS, dispersion }).starts[0]?.logRatios ?? [];

    expect(getLogLikelihoodRatios(3)).toEqual(getLogLikelihoodRatios(1).map((log) => log / 3));
  });

  test('uses the score against `floor` if that is lower than the score against stable', () => {
    const ticks = [buildTick(buildCounts(1_000, 9), buildCounts(9_000, 9))];
    const [plain, gated] = [scoreTicks(ticks), scoreTicks(ticks, { ...DEFAULT_SETTINGS, floor: 0.01 })];

    expect(plain).toBeGreaterThan(100);
    expect(gated).toBeLessThan(1);
    expect(scoreTicks(ticks, { ...DEFAULT_SETTINGS, floor: 0.000_1 })).toBe(plain);
  });

  test('mixes 90% of the score against stable with 10% of the score against `ceiling`', () => {
    const settings = { ...DEFAULT_SETTINGS, ceiling: 0.02 };
    const evidence = accumulateEvidence([buildTick(buildCounts(1_000, 60), buildCounts(9_000, 540))], settings);

    const ceilingScore = computeEvidenceOfExceedingCeiling(evidence, 5);

    expect(ceilingScore).toBeGreaterThan(1e6);
    expectCloseTo(
      computeEvidenceScore(evidence, settings),
      0.9 * computeEvidenceScore(evidence, DEFAULT_SETTINGS) + 0.1 * ceilingScore,
    );
    expect(computeEvidenceScore(evidence, DEFAULT_SETTINGS)).toBeLessThan(1);
  });

  test('detects a fault that begins in a later step with `ceiling` and `floor` too', () => {
    const healthyTicks = [0, 1, 2, 3].map((step) => buildTick(buildCounts(50_000, 5), buildCounts(50_000, 5), step));
    const settings = { ...DEFAULT_SETTINGS, ceiling: 0.01, floor: 0.005 };
    const evidence = accumulateEvidence(
      [...healthyTicks, buildTick(buildCounts(8_000, 240), buildCounts(2_000, 0), 4)],
      settings,
    );

    expect(computeEvidenceOfExceedingCeiling(evidence, 5)).toBeGreaterThan(1_000);
    expect(computeEvidenceScore(evidence, settings)).toBeGreaterThan(1_000);
  });

  test('computes the ceiling score, and gives 1 without a `ceiling`', () => {
    const withCeiling = accumulateEvidence([buildTick(buildCounts(1_000, 60), buildCounts(9_000, 540))], {
      ...DEFAULT_SETTINGS,
      ceiling: 0.02,
    });
    const withoutCeiling = accumulateEvidence(
      [buildTick(buildCounts(1_000, 60), buildCounts(9_000, 540))],
      DEFAULT_SETTINGS,
    );

    expect(computeEvidenceOfExceedingCeiling(withCeiling)).toBeGreaterThan(1e6);
    expect(computeEvidenceOfExceedingCeiling(withoutCeiling)).toBe(1);
  });

  test('caps the evidence score at 1e12, so that it can be saved', () => {
    expect(
      scoreTicks([buildTick(buildCounts(1e6, 1e6), buildCounts(1e6, 0))], {
        ...DEFAULT_SETTINGS,
        ceiling: 0.01,
        floor: 0.001,
      }),
    ).toBe(1e12);
  });

  test('at weight 100, compares the canary with the limit derived from stable’s earlier counts', () => {
    const before = [buildTick(buildCounts(2_000, 2), buildCounts(8_000, 8), 0)];
    const failing = buildTick(buildCounts(5_000, 60), buildCounts(0, 0), 1, 0.003);

    expect(scoreTicks([...before, failing])).toBeGreaterThan(1_000);
    expect(scoreTicks([...before, { ...failing, referenceUpperLimit: 0.012 }])).toBeLessThan(1);
  });

  test('at weight 100, keeps the score at 1 if nothing is known about stable', () => {
    expect(scoreTicks([buildTick(buildCounts(5_000, 5_000), buildCounts(0, 0), 0, 1)])).toBe(1);
  });

  test('starts no separate test for a step beyond the planned steps', () => {
    const ticks = [0, 1, 2].map((step) => buildTick(buildCounts(100, 1), buildCounts(900, 3), step));

    const { starts } = accumulateEvidence(ticks, { ...DEFAULT_SETTINGS, stepCount: 2 });

    expect(starts.map(({ startStep }) => startStep)).toEqual([0, 1]);
  });
});

describe('upper bounds on the canary’s error rate', () => {
  test('gives the documented upper bound of 3x for 10/9,900 against 20/20,100', () => {
    const ticks = Array.from({ length: 10 }, () => buildTick(buildCounts(990, 1), buildCounts(2_010, 2)));

    expect(findRiskRatioUpperBound(accumulateEvidence(ticks, DEFAULT_SETTINGS))).toBe(3);
  });

  test('gives no upper bound without data, or with too few failures', () => {
    expect(findRiskRatioUpperBound(NO_EVIDENCE)).toBeNull();
    expect(
      findRiskRatioUpperBound(
        accumulateEvidence([buildTick(buildCounts(20, 0), buildCounts(980, 1))], DEFAULT_SETTINGS),
      ),
    ).toBeNull();
  });

  test('gives a looser upper bound when failures come in bursts', () => {
    const ticks = [buildTick(buildCounts(9_900, 10), buildCounts(20_100, 20))];

    expect(findRiskRatioUpperBound(accumulateEvidence(ticks, { ...DEFAULT_SETTINGS, dispersion: 2 }))).toBe(4);
  });

  test('bounds the error rate of a canary without failures by phi × ln 20 / requests, or 1 without data', () => {
    const evidence = accumulateEvidence([buildTick(buildCounts(99, 0), buildCounts(901, 0))], DEFAULT_SETTINGS);

    expect(computeZeroFailureUpperBound(evidence)).toBeCloseTo(0.0303, 4);
    expect(computeZeroFailureUpperBound(evidence, 3)).toBeCloseTo(0.0908, 4);
    expect(computeZeroFailureUpperBound(NO_EVIDENCE)).toBe(1);
  });
});

describe('computeFailureRatioUpperLimit', () => {
  test('returns the error rate at which the likelihood ratio of the observed counts falls to 0.003', async () => {
    await fc.assert(
      fc.property(
        anyCountsUpTo(1_000_000, 5_000).filter(({ requests }) => requests > 0),
        fc.constantFrom(1, 2.5, 10),
        (counts, dispersion) => {
          const limit = computeFailureRatioUpperLimit(counts, dispersion);
          const ratio = counts.failures / counts.requests;
          const computeScaledDivergence = (candidate: number): number =>
            (counts.requests * computeKlDivergence(ratio, candidate)) / dispersion;

          expect(limit).toBeGreaterThanOrEqual(ratio);
          expect(limit).toBeLessThanOrEqual(1);
          if (ratio === 1) return;
          expect(computeScaledDivergence(limit)).toBeLessThanOrEqual(Math.log(1 / 0.003) + 1e-6);
          expect(computeScaledDivergence(Math.min(1, limit + 1e-6 + limit * 1e-6))).toBeGreaterThan(
            Math.log(1 / 0.003) - 1e-6,
          );
        },
      ),
      PROPERTY_OPTIONS,
    );
  });

  test('returns a limit of 1 without requests, and 1 - 0.003^(1/N) without failures', () => {
    expect(computeFailureRatioUpperLimit(buildCounts(0, 0), 1)).toBe(1);
    expect(computeFailureRatioUpperLimit(buildCounts(1_000, 0), 1)).toBeCloseTo(1 - 0.003 ** (1 / 1_000), 12);
  });
});
