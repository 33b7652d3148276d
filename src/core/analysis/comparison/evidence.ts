// The sequential test that compares the version under test (the subject) with the other version (the reference).
import type { Evidence, EvidenceStart, RequestCounts } from '../../../base/model/evidence.ts';
import { addRiskDifference, compareErrorRates, compareErrorRateWithLimit } from './backstop.ts';

/** The new requests and failures of both versions over the same time range, from one poll. */
export interface EvidenceObservation {
  /** The zero-based index of the rollout step. */
  readonly step: number;
  readonly subject: RequestCounts;
  readonly reference: RequestCounts;
  /**
   * The upper limit of the other version's failure ratio, derived from its earlier counts. Null unless the plan sends
   * all traffic to the version under test.
   */
  readonly referenceUpperLimit: number | null;
}

export interface EvidenceSettings {
  readonly stepCount: number;
  /** The version under test may fail this many times as often as the reference version. */
  readonly tolerance: number;
  /**
   * The dispersion factor, which is roughly the size of a burst of failures. Log-likelihood ratios are divided by it.
   */
  readonly dispersion: number;
  readonly ceiling: number | null;
  readonly floor: number | null;
}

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
const CEILING_TEST_WEIGHT = 0.1;
export const UPPER_BOUND_MULTIPLES = [1.1, 1.25, 1.5, 1.75, 2, 2.5, 3, 4, 5, 7, 10, 15, 20, 30, 50, 100] as const;
/** An upper bound is reported at this likelihood ratio, which corresponds to 95% confidence. */
const CONFIDENCE_95_ODDS = 20;
/** Caps the evidence score, so that it stays finite in JSON and readable in reports. */
export const MAX_EVIDENCE_SCORE = 1e12;

export const ZERO_COUNTS: RequestCounts = { requests: 0, failures: 0 };
const createZeroArray = (template: readonly unknown[]): readonly number[] => template.map(() => 0);

export const NO_EVIDENCE: Evidence = {
  starts: [],
  ceiling: { subject: [], reference: [] },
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

/** Replaces impossible counts with 0, and caps the failures at the number of requests. */
export const sanitiseCounts = ({ requests, failures }: RequestCounts): RequestCounts => {
  const validRequests = clampToValidCount(requests);
  return { requests: validRequests, failures: Math.min(clampToValidCount(failures), validRequests) };
};

const clampToValidCount = (count: number): number =>
  Number.isFinite(count) ? Math.min(Math.max(0, count), Number.MAX_SAFE_INTEGER) : 0;

/**
 * Adds one observation to the evidence. Observations at the same traffic share can be split or merged freely, because
 * only their sums matter.
 */
export const updateEvidence = (
  evidence: Evidence,
  observation: EvidenceObservation,
  settings: EvidenceSettings,
): Evidence => {
  const subject = sanitiseCounts(observation.subject);
  const reference = sanitiseCounts(observation.reference);
  const { dispersion, ceiling, floor } = settings;
  const logRatios =
    observation.referenceUpperLimit === null
      ? computeTwoSampleLogRatios(subject, reference, settings)
      : computeLogRatiosAgainstPastRate(subject, observation.referenceUpperLimit, settings);
  // `observation.referenceUpperLimit` allows for bursts of failures, but the check for obvious failures (backstop.ts)
  // must not. The limit on the failure ratio is therefore recomputed with a burst size (phi) of 1.
  const difference =
    observation.referenceUpperLimit === null
      ? compareErrorRates(subject, reference)
      : compareErrorRateWithLimit(subject, computeFailureRatioUpperLimit(evidence.reference, 1));
  const starts = startSequentialTestForNewStep(evidence, observation.step, settings);
  const updateLimitTest = (logs: readonly number[], tally: RequestCounts, limit: number | null): readonly number[] =>
    limit === null
      ? []
      : addLogRatios(logs, repeatLogRatios(computeOneSampleLogRatios(tally, limit, dispersion), starts.length));
  return {
    starts: starts.map((start) => ({
      startStep: start.startStep,
      logRatios: addLogRatios(start.logRatios, logRatios),
      testedCounts: addRequestCounts(start.testedCounts, subject),
      referenceCounts: addRequestCounts(start.referenceCounts, reference),
      riskDifference: addRiskDifference(start.riskDifference, difference),
    })),
    ceiling: { ...evidence.ceiling, subject: updateLimitTest(evidence.ceiling.subject, subject, ceiling) },
    floorLogRatios: updateLimitTest(evidence.floorLogRatios, subject, floor),
    upperBoundLogRatios:
      observation.referenceUpperLimit === null
        ? addLogRatios(evidence.upperBoundLogRatios, computeUpperBoundLogRatios(subject, reference, dispersion))
        : evidence.upperBoundLogRatios,
    subject: addRequestCounts(evidence.subject, subject),
    reference: addRequestCounts(evidence.reference, reference),
  };
};

/**
 * Starts a separate sequential test when a step is seen for the first time. A step beyond the planned number gets no
 * test, because that test would have no weight in the evidence score.
 */
const startSequentialTestForNewStep = (
  { starts }: Evidence,
  startStep: number,
  { stepCount }: EvidenceSettings,
): Evidence['starts'] =>
  starts.some((start) => start.startStep === startStep) || starts.length >= Math.max(1, stepCount)
    ? starts
    : [
        ...starts,
        {
          startStep,
          logRatios: createZeroArray(ALTERNATIVE_RATIOS),
          testedCounts: ZERO_COUNTS,
          referenceCounts: ZERO_COUNTS,
        },
      ];

const addLogRatios = (logs: readonly number[], logRatios: readonly number[]): readonly number[] =>
  logRatios.map((logRatio, index) => (logs[index] ?? 0) + logRatio);

const repeatLogRatios = (logRatios: readonly number[], times: number): readonly number[] =>
  Array.from({ length: times }, () => logRatios).flat();

/** Returns the share of all requests that went to the version under test. */
const computeTestedVersionTrafficShare = (subject: RequestCounts, reference: RequestCounts): number =>
  subject.requests / (subject.requests + reference.requests);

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
): readonly number[] => {
  if (subject.requests === 0 || reference.requests === 0) return createZeroArray(ALTERNATIVE_RATIOS);
  const w = computeTestedVersionTrafficShare(subject, reference);
  const totalFailures = subject.failures + reference.failures;
  const nullLogTerm = Math.log1p((tolerance - 1) * w);
  return ALTERNATIVE_RATIOS.map(
    (ratio) =>
      (subject.failures * Math.log(ratio) + totalFailures * (nullLogTerm - Math.log1p((tolerance * ratio - 1) * w))) /
      dispersion,
  );
};

const computeLogRatiosAgainstPastRate = (
  subject: RequestCounts,
  referenceLimit: number,
  { tolerance, dispersion }: EvidenceSettings,
): readonly number[] => computeOneSampleLogRatios(subject, tolerance * referenceLimit, dispersion);

/**
 * A smaller limit on the failure ratio is raised to this value, because with a limit of 0 a single failure would be
 * infinite evidence.
 */
const MIN_FAILURE_RATIO_LIMIT = 1e-9;

/**
 * Computes the log-likelihood ratios for one version's failure ratio being above a fixed limit. The failure ratio of
 * each alternative hypothesis is kept below 100%. A limit of 100% can never be exceeded, so it yields no evidence.
 */
const computeOneSampleLogRatios = (
  { requests, failures }: RequestCounts,
  requestedLimit: number,
  dispersion: number,
): readonly number[] => {
  if (requestedLimit >= 1) return createZeroArray(ALTERNATIVE_RATIOS);
  const limit = Math.max(MIN_FAILURE_RATIO_LIMIT, requestedLimit);
  return ALTERNATIVE_RATIOS.map((ratio) => {
    const alternativeRatio = Math.min(limit * ratio, (1 + limit) / 2);
    const [logPerFailure, logPerSuccess] = [
      Math.log(alternativeRatio / limit),
      Math.log1p(-alternativeRatio) - Math.log1p(-limit),
    ];
    return (failures * logPerFailure + (requests - failures) * logPerSuccess) / dispersion;
  });
};

const computeUpperBoundLogRatios = (
  subject: RequestCounts,
  reference: RequestCounts,
  dispersion: number,
): readonly number[] => {
  if (subject.requests === 0 || reference.requests === 0) return createZeroArray(UPPER_BOUND_MULTIPLES);
  const w = computeTestedVersionTrafficShare(subject, reference);
  const totalFailures = subject.failures + reference.failures;
  return UPPER_BOUND_MULTIPLES.map(
    (multiple) => (totalFailures * Math.log1p((multiple - 1) * w) - subject.failures * Math.log(multiple)) / dispersion,
  );
};

const mixLikelihoodRatios = (logs: readonly number[]): number =>
  PRIOR_WEIGHTS.reduce((sum, weight, index) => sum + weight * Math.exp(logs[index] ?? 0), 0);

/**
 * Combines the sequential tests that start at each step into one evidence score, with weights that are fixed in
 * advance. A test that has not started yet counts as the neutral score 1.
 */
const combinePerStepScores = (starts: readonly (readonly number[])[], steps: number): number => {
  const plannedStarts = starts.slice(0, Math.max(1, steps));
  const startedWeight = plannedStarts.reduce((sum, _, index) => sum + getStepWeightInEvidenceScore(index, steps), 0);
  return plannedStarts.reduce(
    (sum, logs, index) => sum + getStepWeightInEvidenceScore(index, steps) * mixLikelihoodRatios(logs),
    Math.max(0, 1 - startedWeight),
  );
};

const getStepWeightInEvidenceScore = (index: number, steps: number): number => {
  const laterSteps = Math.max(0, steps - 1);
  const firstWeight = laterSteps === 0 ? 1 : FIRST_STEP_WEIGHT;
  if (index === 0) return firstWeight;
  if (index > laterSteps) return 0;
  return (1 - firstWeight) / laterSteps;
};

const splitLogRatiosByStep = (logs: readonly number[]): readonly (readonly number[])[] =>
  Array.from({ length: Math.ceil(logs.length / ALTERNATIVE_RATIOS.length) }, (_, start) =>
    logs.slice(start * ALTERNATIVE_RATIOS.length, (start + 1) * ALTERNATIVE_RATIOS.length),
  );

/**
 * Computes the evidence score: how many times more likely the counts are if the version under test is worse than
 * tolerated. A score of 1 is neutral.
 */
export const computeEvidenceScore = (evidence: Evidence, { stepCount, ceiling, floor }: EvidenceSettings): number => {
  const relativeScore = combinePerStepScores(
    evidence.starts.map(({ logRatios }) => logRatios),
    stepCount,
  );
  // A version is acceptable if it is below the floor or within the tolerance, so the smaller of the two scores applies.
  const flooredScore =
    floor === null
      ? relativeScore
      : Math.min(relativeScore, combinePerStepScores(splitLogRatiosByStep(evidence.floorLogRatios), stepCount));
  const odds =
    ceiling === null
      ? flooredScore
      : (1 - CEILING_TEST_WEIGHT) * flooredScore +
        CEILING_TEST_WEIGHT * computeEvidenceOfExceedingCeiling(evidence, stepCount);
  return Math.min(odds, MAX_EVIDENCE_SCORE);
};

/** Computes the evidence score from both versions' totals, as if neither error rate had changed over time. */
export const scoreTotals = (subject: RequestCounts, reference: RequestCounts, settings: EvidenceSettings): number => {
  const oneStep = { ...settings, stepCount: 1 };
  const observation = { step: 0, subject, reference, referenceUpperLimit: null };
  return computeEvidenceScore(updateEvidence(NO_EVIDENCE, observation, oneStep), oneStep);
};

/**
 * Computes the evidence score that the failure ratio of the version under test exceeds the user's `ceiling`. Returns 1
 * if no ceiling is set. A separate test starts at each of the plan's `steps`, because the version may only exceed the
 * ceiling in a later step.
 */
export const computeEvidenceOfExceedingCeiling = ({ ceiling }: Evidence, steps = 1): number =>
  Math.min(combinePerStepScores(splitLogRatiosByStep(ceiling.subject), steps), MAX_EVIDENCE_SCORE);

/**
 * Finds the step whose sequential test has the strongest evidence against the version under test. `against` selects the
 * comparison with the other version or with the user's `ceiling`. If the first failure came after the first step, the
 * step of that failure is returned instead. Returns null before the first observation.
 */
export const findStepWithStrongestEvidence = (
  evidence: Evidence,
  steps: number,
  against: 'reference' | 'ceiling',
): EvidenceStart | null => {
  const { starts, ceiling } = evidence;
  const { failures } = evidence.subject;
  const startWithAllFailures = starts.findLast(
    ({ testedCounts }) => failures > 0 && testedCounts.failures === failures,
  );
  if (startWithAllFailures !== undefined && startWithAllFailures !== starts[0]) return startWithAllFailures;
  const logs = against === 'ceiling' ? splitLogRatiosByStep(ceiling.subject) : starts.map((start) => start.logRatios);
  const contributions = logs.map(
    (startLogs, index) => getStepWeightInEvidenceScore(index, steps) * mixLikelihoodRatios(startLogs),
  );
  return starts[contributions.indexOf(Math.max(...contributions))] ?? null;
};

/**
 * Returns an upper bound, at 95% confidence, on how many times as often the version under test fails as the other
 * version. Returns null if even the largest tested multiple cannot be ruled out.
 */
export const findRiskRatioUpperBound = ({ upperBoundLogRatios }: Evidence): number | null => {
  const lastPlausibleIndex = UPPER_BOUND_MULTIPLES.findLastIndex(
    (_, index) => (upperBoundLogRatios[index] ?? 0) < Math.log(CONFIDENCE_95_ODDS),
  );
  return UPPER_BOUND_MULTIPLES[lastPlausibleIndex + 1] ?? null;
};

/**
 * Returns the 95% upper confidence bound of the failure ratio for a version without any failures. A larger burst size
 * (phi) widens the bound.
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
 * Returns the largest failure ratio that is consistent with the counts, by the Chernoff bound: the largest p with N
 * KL(m/N, p) <= phi ln(1 / 0.003).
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
