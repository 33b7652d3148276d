// The sequential test that compares the version under test (the subject) with the other version (the reference).

import type { Evidence, EvidenceStart, RequestCounts } from '../../../base/model/evidence.ts';
import { sumBy } from '../../../base/util/sums.ts';
import { addRiskDifference, compareErrorRates, compareErrorRateWithLimit, NO_DIFFERENCE } from './backstop.ts';

/** The new requests and failures of both versions over the same time range, from one poll. */
export interface EvidenceObservation {
  /** The zero-based index of the rollout step. */
  readonly step: number;
  readonly subject: RequestCounts;
  readonly reference: RequestCounts;
  /**
   * The upper limit of the other version's failure ratio, derived from its earlier counts. Unset unless the plan sends
   * all traffic to the version under test.
   */
  readonly referenceUpperLimit?: number | null;
}

export interface EvidenceSettings {
  readonly stepCount: number;
  /** The version under test may fail this many times as often as the reference version. */
  readonly tolerance: number;
  /** The dispersion factor, roughly the size of a burst of failures. Log-likelihood ratios are divided by it. */
  readonly dispersion: number;
  readonly ceiling: number | null;
  readonly floor: number | null;
}

/** Builds the settings of a test without the user's limits. */
export const buildSimpleSettings = (tolerance: number, dispersion = 1, stepCount = 1): EvidenceSettings => ({
  stepCount,
  tolerance,
  dispersion,
  ceiling: null,
  floor: null,
});

/**
 * The alternative hypotheses: how many times worse than the tolerance the version under test may be. Their prior
 * weights follow below.
 */
const ALTERNATIVE_RATIOS = [1.5, 2, 3, 5, 10, 30, 100, 1000] as const;
const PRIOR_WEIGHTS = [0.2, 0.22, 0.2, 0.14, 0.1, 0.06, 0.05, 0.03] as const;
/**
 * The share of the evidence score that comes from the test over all steps. The rest is divided among tests that start
 * at each later step, which detect faults that begin late.
 */
const FIRST_STEP_WEIGHT = 0.7;
/** The share of the evidence score that comes from the test against the user's `ceiling`, if there is one. */
const CEILING_TEST_WEIGHT = 0.1;
/** The candidates for a reported bound, as in "fails at most twice as often as stable". */
export const UPPER_BOUND_MULTIPLES = [1.1, 1.25, 1.5, 1.75, 2, 2.5, 3, 4, 5, 7, 10, 15, 20, 30, 50, 100] as const;
/** An upper bound is reported at this likelihood ratio, which corresponds to 95% confidence. */
const CONFIDENCE_95_ODDS = 20;
/** Caps the evidence score, so that it stays finite in JSON and readable in reports. */
export const MAX_EVIDENCE_SCORE = 1e12;

export const ZERO_COUNTS: RequestCounts = { requests: 0, failures: 0 };
const createZeroArray = (template: readonly unknown[]): number[] => template.map(() => 0);

export const NO_EVIDENCE: Evidence = {
  starts: [],
  ceilingLogRatios: [],
  floorLogRatios: [],
  upperBoundLogRatios: createZeroArray(UPPER_BOUND_MULTIPLES),
  subject: ZERO_COUNTS,
  reference: ZERO_COUNTS,
};

export const addRequestCounts = (a: RequestCounts, b: RequestCounts): RequestCounts => ({
  requests: a.requests + b.requests,
  failures: a.failures + b.failures,
});

export const computeFailureRatio = ({ requests, failures }: RequestCounts): number =>
  requests > 0 ? Math.min(1, failures / requests) : 0;

export const sumRequestCounts = (counts: readonly RequestCounts[]): RequestCounts =>
  counts.reduce(addRequestCounts, ZERO_COUNTS);

/** Replaces impossible counts with 0, and caps the failures at the number of requests. */
export const sanitiseCounts = ({ requests, failures }: RequestCounts): RequestCounts => {
  const validRequests = clampToValidCount(requests);
  return { requests: validRequests, failures: Math.min(clampToValidCount(failures), validRequests) };
};

const clampToValidCount = (count: number): number =>
  Number.isFinite(count) ? Math.min(Math.max(0, count), Number.MAX_SAFE_INTEGER) : 0;

/**
 * Adds one observation to every test that has started, including a new one if it is the first of its step. The subject
 * is compared with `referenceUpperLimit` if that is set, and otherwise with the reference's counts. Observations at the
 * same traffic share can be split or merged freely, because only their sums matter.
 */
export const updateEvidence = (
  evidence: Evidence,
  observation: EvidenceObservation,
  settings: EvidenceSettings,
): Evidence => {
  const subject = sanitiseCounts(observation.subject);
  const reference = sanitiseCounts(observation.reference);
  const { step, referenceUpperLimit = null } = observation;
  const added =
    referenceUpperLimit === null
      ? compareWithReference(subject, reference, settings)
      : compareWithUpperLimit(subject, referenceUpperLimit, evidence.reference, settings);
  const starts = withTestOfStep(evidence.starts, step, settings.stepCount).map((start) => ({
    startStep: start.startStep,
    logRatios: addLogRatios(start.logRatios, added.logRatios),
    testedCounts: addRequestCounts(start.testedCounts, subject),
    referenceCounts: addRequestCounts(start.referenceCounts, reference),
    riskDifference: addRiskDifference(added.riskDifference, start.riskDifference),
  }));
  return {
    starts,
    ceilingLogRatios: addToLimitTests(evidence.ceilingLogRatios, starts, subject, settings.ceiling, settings),
    floorLogRatios: addToLimitTests(evidence.floorLogRatios, starts, subject, settings.floor, settings),
    upperBoundLogRatios: addLogRatios(evidence.upperBoundLogRatios, added.upperBoundLogRatios),
    subject: addRequestCounts(evidence.subject, subject),
    reference: addRequestCounts(evidence.reference, reference),
  };
};

/** Adds counts to the tests against a user's limit, if one is set. `logs` has a block of log ratios for each start. */
const addToLimitTests = (
  logs: readonly number[],
  starts: Evidence['starts'],
  subject: RequestCounts,
  limit: number | null,
  { dispersion }: EvidenceSettings,
): readonly number[] => {
  if (limit === null) return [];
  const block = computeOneSampleLogRatios(subject, limit, dispersion);
  const blocks = starts.flatMap(() => block);
  return addLogRatios(logs, blocks);
};

/** Adds an empty test that starts at `step`, unless it exists. Tests beyond `stepCount` would have no weight. */
const withTestOfStep = (starts: Evidence['starts'], step: number, stepCount: number): Evidence['starts'] => {
  if (starts.some(({ startStep }) => startStep === step) || starts.length >= Math.max(1, stepCount)) return starts;
  const noCounts = { testedCounts: ZERO_COUNTS, referenceCounts: ZERO_COUNTS, riskDifference: NO_DIFFERENCE };
  return [...starts, { startStep: step, logRatios: [], ...noCounts }];
};

/** Returns what one observation adds to each sum of the evidence, while both versions have traffic. */
const compareWithReference = (subject: RequestCounts, reference: RequestCounts, settings: EvidenceSettings) => ({
  logRatios: computeTwoSampleLogRatios(subject, reference, settings),
  upperBoundLogRatios: computeUpperBoundLogRatios(subject, reference, settings.dispersion),
  riskDifference: compareErrorRates(subject, reference),
});

/** Returns what one observation adds while the subject has all traffic, and is tested against `upperLimit`. */
const compareWithUpperLimit = (
  subject: RequestCounts,
  upperLimit: number,
  earlierReference: RequestCounts,
  { tolerance, dispersion }: EvidenceSettings,
) => ({
  logRatios: computeOneSampleLogRatios(subject, tolerance * upperLimit, dispersion),
  upperBoundLogRatios: createZeroArray(UPPER_BOUND_MULTIPLES),
  // `upperLimit` allows for bursts of failures, but the backstop must not.
  riskDifference: compareErrorRateWithLimit(subject, computeFailureRatioUpperLimit(earlierReference, 1)),
});

/** Adds two lists item by item. `logs` may be shorter, because a test that has just started has no sums yet. */
const addLogRatios = (logs: readonly number[], logRatios: readonly number[]): readonly number[] =>
  logRatios.map((logRatio, index) => (logs[index] ?? 0) + logRatio);

/**
 * Computes the log-likelihood ratio of each alternative hypothesis, from how the failures split between the versions.
 *
 * Suppose that the version under test has a share w of the requests, and r times the other's failure ratio. Its share
 * of the failures is then binomial with mean r w / (r w + 1 - w). https://arxiv.org/abs/2011.03567 covers a constant w.
 *
 * For every r up to the tolerance, the expected likelihood ratio is at most 1. This also holds if each request fails
 * independently, because (1 + p (a - 1))^n <= exp(n p (a - 1)). It still holds after taking the phi-th root.
 */
const computeTwoSampleLogRatios = (
  subject: RequestCounts,
  reference: RequestCounts,
  { tolerance, dispersion }: EvidenceSettings,
): number[] => {
  const atTolerance = scoreFailureSplit(subject, reference, tolerance);
  return ALTERNATIVE_RATIOS.map(
    (ratio) => (scoreFailureSplit(subject, reference, tolerance * ratio) - atTolerance) / dispersion,
  );
};

/** Returns the log-likelihood ratio against each multiple, in favour of equal failure ratios. */
const computeUpperBoundLogRatios = (subject: RequestCounts, reference: RequestCounts, dispersion: number): number[] =>
  UPPER_BOUND_MULTIPLES.map((multiple) => -scoreFailureSplit(subject, reference, multiple) / dispersion);

/**
 * Returns the log-likelihood ratio that the subject fails `ratio` times as often as the reference, and not equally
 * often. With r = `ratio` and a share w of the requests, a failure is the subject's with probability r w / (1 + (r - 1)
 * w), instead of w. The result is the logarithm of the ratio of those two binomial likelihoods.
 */
const scoreFailureSplit = (subject: RequestCounts, reference: RequestCounts, ratio: number): number => {
  if (subject.requests === 0 || reference.requests === 0) return 0;
  const share = subject.requests / (subject.requests + reference.requests);
  return subject.failures * Math.log(ratio) - (subject.failures + reference.failures) * Math.log1p((ratio - 1) * share);
};

/** A smaller limit is raised to this value, because with a limit of 0 a single failure would be infinite evidence. */
const MIN_FAILURE_RATIO_LIMIT = 1e-9;

/**
 * Computes the binomial log-likelihood ratio of each alternative hypothesis, for one version's failure ratio being
 * above a fixed limit. An alternative is at most halfway from the limit to 100%, so that a success cannot rule it out.
 * A limit of 100% can never be exceeded, so it yields no evidence.
 */
const computeOneSampleLogRatios = (
  { requests, failures }: RequestCounts,
  requestedLimit: number,
  dispersion: number,
): number[] => {
  if (requestedLimit >= 1) return createZeroArray(ALTERNATIVE_RATIOS);
  const limit = Math.max(MIN_FAILURE_RATIO_LIMIT, requestedLimit);
  return ALTERNATIVE_RATIOS.map((ratio) => {
    const alternativeRatio = Math.min(limit * ratio, (1 + limit) / 2);
    const logPerFailure = Math.log(alternativeRatio / limit);
    const logPerSuccess = Math.log1p(-alternativeRatio) - Math.log1p(-limit);
    return (failures * logPerFailure + (requests - failures) * logPerSuccess) / dispersion;
  });
};

/** Returns one test's evidence score: the mean of its alternatives' likelihood ratios, by their prior weights. */
const mixLikelihoodRatios = (logs: readonly number[]): number =>
  PRIOR_WEIGHTS.reduce((sum, weight, index) => sum + weight * Math.exp(logs[index] ?? 0), 0);

/**
 * Combines the sequential tests that start at each step into one evidence score, with weights that are fixed in
 * advance. A test that has not started yet counts as the neutral score 1.
 */
const combinePerStepScores = (starts: readonly (readonly number[])[], steps: number): number => {
  const tests = starts
    .slice(0, Math.max(1, steps))
    .map((logs, index) => ({ logs, weight: getStepWeight(index, steps) }));
  const unstartedWeight = Math.max(0, 1 - sumBy(tests, ({ weight }) => weight));
  return unstartedWeight + sumBy(tests, ({ logs, weight }) => weight * mixLikelihoodRatios(logs));
};

/** Returns the share of the evidence score that the test at this index of `starts` has. The shares add up to 1. */
const getStepWeight = (index: number, steps: number): number => {
  if (index === 0) return steps > 1 ? FIRST_STEP_WEIGHT : 1;
  return index < steps ? (1 - FIRST_STEP_WEIGHT) / (steps - 1) : 0;
};

/** Splits the stored list for a ceiling or floor into one block of log ratios for each start. */
const splitLogRatiosByStep = (logs: readonly number[]): readonly (readonly number[])[] =>
  Array.from({ length: Math.ceil(logs.length / ALTERNATIVE_RATIOS.length) }, (_, start) =>
    logs.slice(start * ALTERNATIVE_RATIOS.length, (start + 1) * ALTERNATIVE_RATIOS.length),
  );

/**
 * Computes the evidence score: how many times more likely the counts are if the version under test is worse than
 * tolerated. It is an e-value, as minima and weighted means of e-values are: 1 is neutral, and with the right
 * dispersion a good version ever reaches 30 with a chance of at most 1 in 30 (Ville's inequality).
 */
export const computeEvidenceScore = (evidence: Evidence, { stepCount, ceiling, floor }: EvidenceSettings): number => {
  const logs = evidence.starts.map(({ logRatios }) => logRatios);
  let score = combinePerStepScores(logs, stepCount);
  // A version is acceptable if it is below the floor or within the tolerance, so the smaller of the two scores applies.
  if (floor !== null)
    score = Math.min(score, combinePerStepScores(splitLogRatiosByStep(evidence.floorLogRatios), stepCount));
  if (ceiling !== null)
    score =
      (1 - CEILING_TEST_WEIGHT) * score + CEILING_TEST_WEIGHT * computeEvidenceOfExceedingCeiling(evidence, stepCount);
  return Math.min(score, MAX_EVIDENCE_SCORE);
};

/** Computes the evidence score from both versions' totals, as if neither error rate had changed over time. */
export const scoreTotals = (subject: RequestCounts, reference: RequestCounts, settings: EvidenceSettings): number => {
  const oneStep = { ...settings, stepCount: 1 };
  return computeEvidenceScore(updateEvidence(NO_EVIDENCE, { step: 0, subject, reference }, oneStep), oneStep);
};

/**
 * Computes the evidence score that the failure ratio of the version under test exceeds the user's `ceiling`. Returns 1
 * if no ceiling is set. A separate test starts at each of the plan's `steps`, because the version may only exceed the
 * ceiling in a later step.
 */
export const computeEvidenceOfExceedingCeiling = ({ ceilingLogRatios }: Evidence, steps = 1): number =>
  Math.min(combinePerStepScores(splitLogRatiosByStep(ceilingLogRatios), steps), MAX_EVIDENCE_SCORE);

/**
 * Returns the test whose counts a verdict shows, or null before the first observation. If the first failure came after
 * the first step, that is the test that starts in its step, because the clean steps would dilute the shown rate.
 * Otherwise it is the test that adds most to the score `against` the other version or the user's `ceiling`.
 */
export const findStepWithStrongestEvidence = (
  evidence: Evidence,
  steps: number,
  against: 'reference' | 'ceiling',
): EvidenceStart | null => {
  const { starts, ceilingLogRatios } = evidence;
  const { failures } = evidence.subject;
  // The last test that has seen every failure began in the step of the first one.
  const ofFirstFailure = starts.findLast(({ testedCounts }) => failures > 0 && testedCounts.failures === failures);
  if (ofFirstFailure !== undefined && ofFirstFailure !== starts[0]) return ofFirstFailure;
  const logs = against === 'ceiling' ? splitLogRatiosByStep(ceilingLogRatios) : starts.map((start) => start.logRatios);
  const contributions = logs.map((startLogs, index) => getStepWeight(index, steps) * mixLikelihoodRatios(startLogs));
  return starts[contributions.indexOf(Math.max(...contributions))] ?? null;
};

/**
 * Returns an upper bound, at 95% confidence, on how many times as often the version under test fails as the other
 * version. It is the smallest multiple that is ruled out together with all larger ones, or null if there is none.
 */
export const findRiskRatioUpperBound = ({ upperBoundLogRatios }: Evidence): number | null => {
  const lastPlausibleIndex = UPPER_BOUND_MULTIPLES.findLastIndex(
    (_, index) => (upperBoundLogRatios[index] ?? 0) < Math.log(CONFIDENCE_95_ODDS),
  );
  return UPPER_BOUND_MULTIPLES[lastPlausibleIndex + 1] ?? null;
};

/**
 * Returns the 95% upper confidence bound of the failure ratio for a version without any failures. This is the rule of
 * three, as ln 20 is about 3: no failure in 300 requests gives 1%. Bursts multiply the bound by their size.
 */
export const computeZeroFailureUpperBound = ({ subject }: Evidence, dispersion = 1): number =>
  Math.min(1, (dispersion * Math.log(CONFIDENCE_95_ODDS)) / subject.requests);

/**
 * While one version has no traffic, the other is compared with an upper limit of its earlier failure ratio. This
 * log-likelihood ratio gives that limit a confidence of 99.7% (1 - 0.003).
 */
const UPPER_LIMIT_LOG_ODDS = Math.log(1 / 0.003);
const BISECTION_STEPS = 60;

/**
 * Returns the largest failure ratio p that is consistent with the counts, by the Chernoff bound. Bisection finds the
 * largest p with requests × KL(observed ratio, p) <= dispersion × ln(1 / 0.003).
 */
export const computeFailureRatioUpperLimit = (tally: RequestCounts, dispersion: number): number => {
  const { requests, failures } = sanitiseCounts(tally);
  if (requests === 0) return 1;
  const observedRatio = failures / requests;
  let [low, high] = [observedRatio, 1];
  for (let iteration = 0; iteration < BISECTION_STEPS; iteration += 1) {
    const middle = (low + high) / 2;
    if ((requests * computeKlDivergence(observedRatio, middle)) / dispersion <= UPPER_LIMIT_LOG_ODDS) low = middle;
    else high = middle;
  }
  return low;
};

/** Computes the Kullback-Leibler divergence between two Bernoulli distributions. */
export const computeKlDivergence = (p: number, q: number): number =>
  (p === 0 ? 0 : p * Math.log(p / q)) + (p === 1 ? 0 : (1 - p) * Math.log((1 - p) / (1 - q)));
