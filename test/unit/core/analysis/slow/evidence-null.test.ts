import { describe, expect, test } from 'vitest';
import type { Evidence } from '../../../../../src/base/model/evidence.ts';
import {
  computeEvidenceOfExceedingCeiling,
  computeEvidenceScore,
  type EvidenceObservation,
  type EvidenceSettings,
  findRiskRatioUpperBound,
  NO_EVIDENCE,
  UPPER_BOUND_MULTIPLES,
  updateEvidence,
} from '../../../../../src/core/analysis/statistics/evidence.ts';

/**
 * Every possible outcome of one poll, with its probability. The tests enumerate the outcomes instead of sampling them,
 * so the false positive guarantee is checked exactly.
 */
type OutcomeDistribution = readonly { readonly chance: number; readonly tick: EvidenceObservation }[];

interface TrafficSplit {
  readonly step: number;
  readonly n: number;
  readonly rest: number;
}

const computeBinomialCoefficient = (n: number, k: number): number =>
  Array.from({ length: k }, (_, index) => (n - index) / (index + 1)).reduce((product, factor) => product * factor, 1);

const computeBinomialProbabilities = (n: number, p: number): readonly number[] =>
  Array.from({ length: n + 1 }, (_, k) => computeBinomialCoefficient(n, k) * p ** k * (1 - p) ** (n - k));

const buildEvidenceObservation = (
  { step, n, rest }: TrafficSplit,
  k: number,
  m: number,
  referenceUpperLimit: number | null = null,
): EvidenceObservation => ({
  step,
  subject: { requests: n, failures: k },
  reference: { requests: rest, failures: m },
  referenceUpperLimit,
});

/**
 * Enumerates how `total` failures, or bursts of failures, divide between the versions if the subject fails `ratio`
 * times as often.
 */
const enumerateFailureSplits = (
  traffic: TrafficSplit,
  total: number,
  ratio: number,
  burstSize = 1,
): OutcomeDistribution =>
  computeBinomialProbabilities(total, (ratio * traffic.n) / (ratio * traffic.n + traffic.rest)).map((chance, k) => ({
    chance,
    tick: buildEvidenceObservation(traffic, k * burstSize, (total - k) * burstSize),
  }));

/** Enumerates the outcomes of a poll in which every request fails independently. */
const enumerateIndependentFailures = (
  traffic: TrafficSplit,
  subject: number,
  reference: number,
  frozen: number | null = null,
): OutcomeDistribution =>
  computeBinomialProbabilities(traffic.n, subject).flatMap((chance, k) =>
    computeBinomialProbabilities(traffic.rest, reference).map((other, m) => ({
      chance: chance * other,
      tick: buildEvidenceObservation(traffic, k, m, frozen),
    })),
  );

/** Enumerates the outcomes of a poll in which exactly `total` requests fail, and every such set is equally likely. */
const enumerateHypergeometricFailures = (traffic: TrafficSplit, total: number): OutcomeDistribution =>
  Array.from({ length: Math.min(total, traffic.n) + 1 }, (_, k) => k)
    .filter((k) => total - k <= traffic.rest)
    .map((k) => ({
      chance:
        (computeBinomialCoefficient(traffic.n, k) * computeBinomialCoefficient(traffic.rest, total - k)) /
        computeBinomialCoefficient(traffic.n + traffic.rest, total),
      tick: buildEvidenceObservation(traffic, k, total - k),
    }));

/** Calls `visit` for every inner node of the outcome tree, with that node's children. */
const visitOutcomeTree = (
  rounds: readonly OutcomeDistribution[],
  settings: EvidenceSettings,
  visit: (node: Evidence, children: readonly { readonly chance: number; readonly evidence: Evidence }[]) => void,
  node: Evidence = NO_EVIDENCE,
): void => {
  const [round, ...later] = rounds;
  if (round === undefined) return;
  const children = round.map(({ chance, tick }) => ({ chance, evidence: updateEvidence(node, tick, settings) }));
  visit(node, children);
  for (const { evidence } of children) visitOutcomeTree(later, settings, visit, evidence);
};

/** Returns the smallest and largest relative change of the expected score in one poll. Both are 0 for a martingale. */
const computeExpectedDrift = (
  rounds: readonly OutcomeDistribution[],
  settings: EvidenceSettings,
  computeScore = (evidence: Evidence): number => computeEvidenceScore(evidence, settings),
): { readonly least: number; readonly most: number } => {
  let [least, most] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY];
  visitOutcomeTree(rounds, settings, (node, children) => {
    const expected = children.reduce((sum, { chance, evidence }) => sum + chance * computeScore(evidence), 0);
    least = Math.min(least, expected / computeScore(node) - 1);
    most = Math.max(most, expected / computeScore(node) - 1);
  });
  return { least, most };
};

/** Returns the probability that `predicate` is true at any poll. */
const computeProbabilityEverTrue = (
  rounds: readonly OutcomeDistribution[],
  settings: EvidenceSettings,
  predicate: (evidence: Evidence) => boolean,
  node: Evidence = NO_EVIDENCE,
): number => {
  if (predicate(node)) return 1;
  const [round = [], ...later] = rounds;
  return round.reduce(
    (sum, { chance, tick }) =>
      sum + chance * computeProbabilityEverTrue(later, settings, predicate, updateEvidence(node, tick, settings)),
    0,
  );
};

const buildSettings = (overrides: Partial<EvidenceSettings>): EvidenceSettings => ({
  stepCount: 3,
  tolerance: 1.1,
  dispersion: 1,
  ceiling: null,
  floor: null,
  ...overrides,
});

/** The polls of a rollout whose weight rises and also varies within a step, each with its number of failures. */
const RAMP: readonly (readonly [TrafficSplit, number])[] = [
  [{ step: 0, n: 25, rest: 475 }, 3],
  [{ step: 0, n: 61, rest: 402 }, 1],
  [{ step: 1, n: 100, rest: 400 }, 4],
  [{ step: 1, n: 30, rest: 20 }, 2],
  [{ step: 2, n: 950, rest: 50 }, 3],
];
const buildRampRounds = (ratio: number, burstSize = 1): readonly OutcomeDistribution[] =>
  RAMP.map(([traffic, total]) => enumerateFailureSplits(traffic, total, ratio, burstSize));

const ROUNDING_ERROR = 1e-12;

describe('the evidence score of a good release', () => {
  test.each([1, 1.1, 1.63])(
    'the score is a martingale if the canary fails exactly at the tolerance of %f times stable’s rate',
    (tolerance) => {
      const { least, most } = computeExpectedDrift(buildRampRounds(tolerance), buildSettings({ tolerance }));

      expect(least).toBeGreaterThan(-ROUNDING_ERROR);
      expect(most).toBeLessThan(ROUNDING_ERROR);
    },
  );

  test.each([0, 0.5, 1, 1.09])(
    'the expected score never grows if the canary fails %f times as often as stable',
    (ratio) => {
      const { least, most } = computeExpectedDrift(buildRampRounds(ratio), buildSettings({}));

      expect(least).toBeLessThan(0);
      expect(most).toBeLessThan(ROUNDING_ERROR);
    },
  );

  test('the score is a martingale with bursts of size phi, and is not expected to grow with smaller ones', () => {
    const settings = buildSettings({ dispersion: 3 });
    const [bursts, single] = [
      computeExpectedDrift(buildRampRounds(1.1, 3), settings),
      computeExpectedDrift(buildRampRounds(1.1), settings),
    ];

    expect(bursts.least).toBeGreaterThan(-ROUNDING_ERROR);
    expect(bursts.most).toBeLessThan(ROUNDING_ERROR);
    expect(single.most).toBeLessThan(ROUNDING_ERROR);
    expect(single.least).toBeLessThan(-0.01);
  });

  test('the expected score grows if failures come in bursts that phi does not account for', () => {
    expect(computeExpectedDrift(buildRampRounds(1.1, 3), buildSettings({})).most).toBeGreaterThan(1);
  });

  test.each([0.001, 0.05, 0.4])(
    'the expected score never grows if requests fail independently at a rate of %f',
    (base) => {
      const rounds = [
        enumerateIndependentFailures({ step: 0, n: 2, rest: 9 }, 1.1 * base, base),
        // In this shared incident, both versions fail twice as often.
        enumerateIndependentFailures({ step: 1, n: 4, rest: 4 }, 2.2 * base, 2 * base),
        enumerateIndependentFailures({ step: 2, n: 6, rest: 1 }, 1.1 * base, base),
      ];

      expect(computeExpectedDrift(rounds, buildSettings({})).most).toBeLessThan(ROUNDING_ERROR);
    },
  );

  test('the expected score never grows if a fixed number of random requests fails', () => {
    const rounds = [
      enumerateHypergeometricFailures({ step: 0, n: 3, rest: 20 }, 6),
      enumerateHypergeometricFailures({ step: 1, n: 8, rest: 8 }, 9),
      enumerateHypergeometricFailures({ step: 2, n: 20, rest: 3 }, 12),
    ];

    const { least, most } = computeExpectedDrift(rounds, buildSettings({ tolerance: 1 }));

    expect(most).toBeLessThan(ROUNDING_ERROR);
    expect(least).toBeLessThan(0);
  });

  test('at weight 100, the score is a martingale at the tolerated limit, and not expected to grow below it', () => {
    const canaryOnly = { step: 2, n: 9, rest: 0 };
    const rounds = (ratio: number): readonly OutcomeDistribution[] => [
      ...buildRampRounds(1.1).slice(2, 4),
      enumerateIndependentFailures(canaryOnly, ratio, 0, 0.2),
      enumerateIndependentFailures(canaryOnly, ratio, 0, 0.2),
    ];

    const [atLimit, below] = [
      computeExpectedDrift(rounds(0.22), buildSettings({})),
      computeExpectedDrift(rounds(0.1), buildSettings({})),
    ];

    expect(atLimit.least).toBeGreaterThan(-ROUNDING_ERROR);
    expect(atLimit.most).toBeLessThan(ROUNDING_ERROR);
    expect(below.most).toBeLessThan(ROUNDING_ERROR);
  });

  test.each([
    ['both versions at the ceiling', 0.3, 0.3, 0],
    ['both versions below the ceiling', 0.1, 0.1, 0],
    ['a canary much worse than stable, but not above the floor', 0.02, 0, 0.02],
    ['a canary above the floor, but as good as stable', 0.2, 0.2, 0.02],
  ])('the expected final score is at most 1: %s', (_, subject, reference, floor) => {
    const settings = buildSettings({ ceiling: 0.3, floor, tolerance: 1 });
    const rounds = [0, 1, 2].map((step) =>
      enumerateIndependentFailures({ step, n: 2 + step, rest: 4 - step }, subject, reference),
    );
    const expected = (later: readonly OutcomeDistribution[], node: Evidence): number => {
      const [round, ...rest] = later;
      if (round === undefined) return computeEvidenceScore(node, settings);
      return round.reduce(
        (sum, { chance, tick }) => sum + chance * expected(rest, updateEvidence(node, tick, settings)),
        0,
      );
    };

    expect(expected(rounds, NO_EVIDENCE)).toBeLessThanOrEqual(1 + ROUNDING_ERROR);
  });

  test('the ceiling score is a martingale if the canary fails exactly at the ceiling', () => {
    const settings = buildSettings({ ceiling: 0.25 });
    const rounds = [0, 0, 1, 2].map((step) => enumerateIndependentFailures({ step, n: 2, rest: 2 }, 0.25, 0.25));

    const { least, most } = computeExpectedDrift(rounds, settings, (evidence) =>
      computeEvidenceOfExceedingCeiling(evidence, 3),
    );

    expect(least).toBeGreaterThan(-ROUNDING_ERROR);
    expect(most).toBeLessThan(ROUNDING_ERROR);
  });
});

describe('error probabilities when the score is checked at every poll', () => {
  const buildPollRounds = (ratio: number): readonly OutcomeDistribution[] =>
    [
      { step: 0, n: 25, rest: 475 },
      { step: 0, n: 25, rest: 475 },
      { step: 1, n: 50, rest: 450 },
      { step: 1, n: 100, rest: 400 },
      { step: 2, n: 250, rest: 250 },
      { step: 2, n: 400, rest: 100 },
    ].map((traffic) => enumerateFailureSplits(traffic, 4, ratio));

  test.each([5, 20, 30, 100])('a good release reaches a score of N = %i with a probability of at most 1/N', (limit) => {
    const settings = buildSettings({});

    const chance = computeProbabilityEverTrue(
      buildPollRounds(1.1),
      settings,
      (evidence) => computeEvidenceScore(evidence, settings) >= limit,
    );

    expect(chance).toBeGreaterThan(0);
    expect(chance).toBeLessThanOrEqual(1 / limit);
  });

  test.each(UPPER_BOUND_MULTIPLES.map((multiple) => [multiple]))(
    'the upper bound understates a release that is %f times worse in at most 1 of 20 cases',
    (multiple) => {
      const settings = buildSettings({});
      const isWrong = (evidence: Evidence): boolean =>
        (findRiskRatioUpperBound(evidence) ?? Number.POSITIVE_INFINITY) <= multiple;

      expect(computeProbabilityEverTrue(buildPollRounds(multiple), settings, isWrong)).toBeLessThanOrEqual(1 / 20);
    },
  );

  test('a release as good as stable gets an upper bound of at most 10x in more than half of the cases', () => {
    const chance = computeProbabilityEverTrue(
      buildPollRounds(1),
      buildSettings({}),
      (evidence) => (findRiskRatioUpperBound(evidence) ?? 1e9) <= 10,
    );

    expect(chance).toBeGreaterThan(0.5);
  });
});
