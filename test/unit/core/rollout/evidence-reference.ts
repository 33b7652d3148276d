import type { EvidenceObservation, EvidenceSettings } from '../../../../src/core/analysis/statistics/evidence.ts';

/**
 * A second implementation of the evidence score, computed from its definition over all polls at once. It multiplies
 * theta^k (1 - theta)^m in logarithms or as exact fractions, and shares no code with `src/`.
 */
const ALTERNATIVES = [
  { ratio: 1.5, hundredths: 20 },
  { ratio: 2, hundredths: 22 },
  { ratio: 3, hundredths: 20 },
  { ratio: 5, hundredths: 14 },
  { ratio: 10, hundredths: 10 },
  { ratio: 30, hundredths: 6 },
  { ratio: 100, hundredths: 5 },
  { ratio: 1000, hundredths: 3 },
] as const;

/** Returns, for each step, the polls from that step's start to the end. Steps beyond `steps` get no list. */
const listTicksFromEachStep = (
  ticks: readonly EvidenceObservation[],
  steps: number,
): readonly (readonly EvidenceObservation[])[] =>
  [...new Set(ticks.map(({ step }) => step))]
    .slice(0, Math.max(1, steps))
    .map((step) => ticks.slice(ticks.findIndex((tick) => tick.step === step)));

/**
 * Averages the scores, with weight 0.7 for the whole rollout and 0.3 shared by the later steps. A step that was not
 * reached scores 1.
 */
const averageOverStepStarts = (
  ticks: readonly EvidenceObservation[],
  steps: number,
  computeScore: (startTicks: readonly EvidenceObservation[]) => number,
): number => {
  const weights = steps <= 1 ? [1] : [0.7, ...Array.from({ length: steps - 1 }, () => 0.3 / (steps - 1))];
  const starts = listTicksFromEachStep(ticks, steps);
  return weights.reduce((sum, weight, index) => sum + weight * computeScore(starts[index] ?? []), 0);
};

/**
 * Returns theta, the subject's expected share of all failures if its error rate is `riskRatio` times the reference's.
 */
const computeSubjectFailureShare = (riskRatio: number, { subject, reference }: EvidenceObservation): number =>
  (riskRatio * subject.requests) / (riskRatio * subject.requests + reference.requests);

const computeOneSampleLogRatio = (
  { subject }: EvidenceObservation,
  counts: EvidenceObservation['subject'],
  limit: number,
  ratio: number,
): number => {
  if (limit >= 1) return 0;
  const alternativeRate = Math.min(ratio * limit, (1 + limit) / 2);
  const failures = counts === subject ? subject.failures : counts.failures;
  return (
    failures * Math.log(alternativeRate / limit) +
    (counts.requests - failures) * Math.log((1 - alternativeRate) / (1 - limit))
  );
};

const computeTwoSampleLogRatio = (tick: EvidenceObservation, ratio: number, d: number): number => {
  const { subject, reference, referenceUpperLimit = null } = tick;
  if (referenceUpperLimit !== null) return computeOneSampleLogRatio(tick, subject, d * referenceUpperLimit, ratio);
  if (subject.requests === 0 || reference.requests === 0) return 0;
  return (
    subject.failures * Math.log(computeSubjectFailureShare(d * ratio, tick) / computeSubjectFailureShare(d, tick)) +
    reference.failures *
      Math.log((1 - computeSubjectFailureShare(d * ratio, tick)) / (1 - computeSubjectFailureShare(d, tick)))
  );
};

const computeMixtureLikelihoodRatio = (
  ticks: readonly EvidenceObservation[],
  dispersion: number,
  computeLogRatio: (tick: EvidenceObservation, ratio: number) => number,
): number =>
  ALTERNATIVES.reduce(
    (sum, { ratio, hundredths }) =>
      sum +
      (hundredths / 100) *
        Math.exp(ticks.reduce((total, tick) => total + computeLogRatio(tick, ratio), 0) / dispersion),
    0,
  );

export const computeReferenceScore = (ticks: readonly EvidenceObservation[], settings: EvidenceSettings): number => {
  const { stepCount, tolerance, dispersion, ceiling, floor } = settings;
  const scoreAgainstLimit = (limit: number): number =>
    averageOverStepStarts(ticks, stepCount, (startTicks) =>
      computeMixtureLikelihoodRatio(startTicks, dispersion, (tick, ratio) =>
        computeOneSampleLogRatio(tick, tick.subject, limit, ratio),
      ),
    );
  const relativeScore = averageOverStepStarts(ticks, stepCount, (startTicks) =>
    computeMixtureLikelihoodRatio(startTicks, dispersion, (tick, ratio) =>
      computeTwoSampleLogRatio(tick, ratio, tolerance),
    ),
  );
  const flooredScore = floor === null ? relativeScore : Math.min(relativeScore, scoreAgainstLimit(floor));
  return Math.min(
    1e12,
    ceiling === null ? flooredScore : 0.9 * flooredScore + 0.1 * Math.min(1e12, scoreAgainstLimit(ceiling)),
  );
};

/**
 * Returns the evidence against "at least `multiple` times worse", which is the likelihood of equal error rates divided
 * by that of `multiple`.
 */
export const computeReferenceUpperBoundEvidence = (
  ticks: readonly EvidenceObservation[],
  multiple: number,
  dispersion: number,
): number => {
  const logRatio = ticks
    .filter(
      ({ referenceUpperLimit, subject, reference }) =>
        referenceUpperLimit === null && subject.requests > 0 && reference.requests > 0,
    )
    .reduce(
      (sum, tick) =>
        sum +
        tick.subject.failures *
          Math.log(computeSubjectFailureShare(1, tick) / computeSubjectFailureShare(multiple, tick)) +
        tick.reference.failures *
          Math.log((1 - computeSubjectFailureShare(1, tick)) / (1 - computeSubjectFailureShare(multiple, tick))),
      0,
    );
  return Math.exp(logRatio / dispersion);
};

// --- Exact arithmetic with fractions ---

interface Fraction {
  readonly over: bigint;
  readonly under: bigint;
}

const createFraction = (over: bigint, under: bigint): Fraction => ({ over, under });
const multiplyFractions = (a: Fraction, b: Fraction): Fraction => createFraction(a.over * b.over, a.under * b.under);
const addFractions = (a: Fraction, b: Fraction): Fraction =>
  createFraction(a.over * b.under + b.over * a.under, a.under * b.under);
const raiseFraction = (a: Fraction, exponent: number): Fraction =>
  createFraction(a.over ** BigInt(exponent), a.under ** BigInt(exponent));
const ONE = createFraction(1n, 1n);
const PRECISION = 10n ** 20n;
const fractionToNumber = ({ over, under }: Fraction): number => Number((over * PRECISION) / under) / Number(PRECISION);

/** Computes the evidence score with exact fractions, for one step, a tolerance of 1.1 and a phi of 1. */
export const computeExactScore = (ticks: readonly EvidenceObservation[]): number => {
  const products = ALTERNATIVES.map(({ ratio, hundredths }) => {
    const [rate, allowed] = [createFraction(BigInt(ratio * 10) * 11n, 100n), createFraction(11n, 10n)];
    return ticks.reduce(
      (product, { subject, reference }) => {
        const [n, rest] = [BigInt(subject.requests), BigInt(reference.requests)];
        // This is the denominator of theta_r = r n / (r n + N), scaled to a whole number.
        const getDenominator = (r: Fraction): bigint => r.over * n + r.under * rest;
        const failed = createFraction(rate.over * getDenominator(allowed), getDenominator(rate) * allowed.over);
        const passed = createFraction(rate.under * getDenominator(allowed), getDenominator(rate) * allowed.under);
        return multiplyFractions(
          product,
          multiplyFractions(raiseFraction(failed, subject.failures), raiseFraction(passed, reference.failures)),
        );
      },
      createFraction(BigInt(hundredths), 100n),
    );
  });
  return fractionToNumber(products.reduce(addFractions, createFraction(0n, ONE.under)));
};
