// Detects requests that the canary never responds to. An app counts a request when it ends, so a hanging version shows
// no failures, only fewer requests than its weight should send it. Traffic that bypasses the router also lowers the
// canary's share. The two causes differ in how that share changes as the weight rises.
import type { StepTraffic, TrafficCounts } from '../../model/metric.ts';
import type { Plan } from '../../model/plan.ts';
import type { Signals } from '../../model/signals.ts';
import { ALL_TRAFFIC, type Ms } from '../../util/units.ts';

/** An idle canary is only suspicious once it should have served at least this many requests. */
const MIN_EXPECTED_REQUESTS = 20;
/**
 * A canary without user requests is reported after this share of the step's interval, or after `noDataMs` if that is
 * shorter. The wait gives a router time to apply a confirmed weight, and clients time to open new connections.
 */
const MIN_IDLE_SHARE_OF_INTERVAL = 0.75;

interface WeightedStepTraffic extends StepTraffic {
  readonly weight: number;
}

const attachStepWeights = (steps: readonly StepTraffic[], plan: Pick<Plan, 'steps'>): readonly WeightedStepTraffic[] =>
  steps.map((traffic) => ({ ...traffic, weight: (plan.steps[traffic.step]?.weight ?? 0) / ALL_TRAFFIC }));

const sumOverSteps = (
  steps: readonly WeightedStepTraffic[],
  getValue: (step: WeightedStepTraffic, index: number) => number,
): number => steps.reduce((sum, step, index) => sum + getValue(step, index), 0);

const estimateExpectedCanaryRequests = ({ stable, weight }: WeightedStepTraffic): number =>
  (stable * weight) / (1 - weight);

/** Returns the requests that the canary served, and the number that its weights should have sent it. */
export const countServedAndExpectedRequests = (
  traffic: TrafficCounts,
  plan: Pick<Plan, 'steps'>,
): { readonly answered: number; readonly due: number } => {
  const steps = attachStepWeights(traffic.steps, plan);
  return {
    answered: sumOverSteps(steps, ({ canary }) => canary),
    due: sumOverSteps(steps, estimateExpectedCanaryRequests),
  };
};

export interface CanaryIdlePeriod {
  readonly ms: Ms;
  readonly due: number;
  /** True if the canary served user requests before this idle period. */
  readonly hasAnswered: boolean;
}

/**
 * Finds a period in which stable serves users and the canary does not. Returns null if the canary serves users, or if
 * too few requests were expected to be sure.
 */
export const findCanaryIdlePeriod = (
  traffic: TrafficCounts,
  plan: Pick<Plan, 'steps' | 'timings'>,
  { probes }: Signals,
): CanaryIdlePeriod | null => {
  const { silence, steps } = traffic;
  const { answered, due: totalExpected } = countServedAndExpectedRequests(traffic, plan);
  const hasAnswered = answered - silence.answered >= MIN_EXPECTED_REQUESTS;
  const due = silence.due * (hasAnswered ? Math.min(1, answered / Math.max(1, totalExpected - silence.due)) : 1);
  // The expected number of health probes was subtracted from the canary's requests. If the app does not count its
  // probes, that removed this many user requests instead, which can make the canary look idle.
  const subtractedProbes = probes.reduce(
    (sum, { everyMs, isStartup }) => sum + (isStartup ? 0 : silence.ms / everyMs),
    0,
  );
  const interval = plan.steps[steps.at(-1)?.step ?? 0]?.intervalMs ?? 0;
  const isLong = silence.ms >= Math.min(MIN_IDLE_SHARE_OF_INTERVAL * interval, plan.timings.noDataMs);
  return isLong && due >= MIN_EXPECTED_REQUESTS + 2 * subtractedProbes ? { ms: silence.ms, due, hasAnswered } : null;
};

/**
 * The response rates that the test for hanging requests considers. `bad` lists the possible rates of a hanging canary.
 * `good` lists the apparent rates of a healthy canary, which can differ from 1 because scrapes and weights are not
 * exact.
 */
const RESPONSE_RATE_HYPOTHESES = { bad: [0.02, 0.1, 0.2, 0.3, 0.4, 0.5, 0.6, 0.7, 0.8], good: [0.95, 1, 1.1] } as const;
/** The possible shares of all traffic that goes through the router, each with its prior probability. */
const ROUTED_SHARE_PRIORS = [
  [1, 0.6],
  [0.9, 0.1],
  [0.8, 0.1],
  [0.7, 0.1],
  [0.5, 0.1],
] as const;
/** The prior probability that requests only start to hang after the first step. */
const LATE_ONSET_PRIOR = 0.1;
const ROUTED_SHARE_GRID = Array.from({ length: 200 }, (_, index) => (index + 1) / 200);
/**
 * The measured ratio of canary to stable requests in a step is assumed to have at least this relative error, however
 * many requests the step has.
 */
const MIN_RELATIVE_ERROR = 0.03;

/**
 * The hypothesis that the canary responds to only `responseRate` of its requests from step `from` on. Requests may
 * start to hang in a later step, because a resource leak takes time to show.
 */
interface HangingHypothesis {
  readonly responseRate: number;
  readonly from: number;
}

const getResponseRateInStep = ({ responseRate, from }: HangingHypothesis, index: number): number =>
  index < from ? 1 : responseRate;

/**
 * Computes the log-likelihood of the observed traffic split, assuming that `routedShare` of all requests go through the
 * router.
 */
const computeTrafficSplitLogLikelihood = (
  steps: readonly WeightedStepTraffic[],
  routedShare: number,
  hypothesis: HangingHypothesis,
): number =>
  sumOverSteps(steps, ({ canary, stable, weight }, index) => {
    const answers = getResponseRateInStep(hypothesis, index);
    const share = (routedShare * weight * answers) / (routedShare * weight * answers + 1 - routedShare * weight);
    const information = (canary * stable) / Math.max(1, canary + stable);
    return (canary * Math.log(share) + stable * Math.log1p(-share)) / (1 + information * MIN_RELATIVE_ERROR ** 2);
  });

/**
 * True if the request rate of both versions together has dropped since the first step. This tells hanging requests
 * apart from users that a session or a connection keeps on stable. Both lower the canary's share, but only hanging
 * requests are missing from the total.
 */
const hasTotalRequestRateDropped = (steps: readonly WeightedStepTraffic[], hypothesis: HangingHypothesis): boolean => {
  const [first] = steps;
  if (first === undefined) return false;
  const getRequestRate = (step: WeightedStepTraffic): number => (step.canary + step.stable) / step.ms;
  const getMissingRate = (step: WeightedStepTraffic, index: number): number =>
    (step.canary * (1 / getResponseRateInStep(hypothesis, index) - 1)) / step.ms;
  return steps.some((step, index) => {
    const drop = getRequestRate(first) - getRequestRate(step);
    const standardError = Math.sqrt(getRequestRate(first) / first.ms + getRequestRate(first) / step.ms);
    return (
      index >= hypothesis.from &&
      drop >= (getMissingRate(step, index) - getMissingRate(first, 0)) / 2 &&
      drop >= 3 * standardError
    );
  });
};

export interface UnansweredEvidence {
  readonly odds: number;
  /** The estimated share of its requests that the canary responds to. */
  readonly responseRate: number;
}

/**
 * Computes the evidence that some of the canary's requests get no response. Returns null if there is no sign of that.
 */
export const findUnansweredRequestEvidence = (
  traffic: TrafficCounts,
  plan: Pick<Plan, 'steps'>,
): UnansweredEvidence | null => {
  const steps = attachStepWeights(traffic.steps, plan);
  if (
    steps.length < 2 ||
    sumOverSteps(steps, ({ canary }) => canary) >= 0.9 * sumOverSteps(steps, estimateExpectedCanaryRequests)
  )
    return null;
  // The null hypothesis, that no requests hang, is given its best-fitting parameters. They are at least as likely as
  // the true ones, so the evidence against the canary is never overstated.
  const nullLogLikelihood = Math.max(
    ...RESPONSE_RATE_HYPOTHESES.good.flatMap((answers) =>
      ROUTED_SHARE_GRID.map((routedShare) =>
        computeTrafficSplitLogLikelihood(steps, routedShare, { responseRate: answers, from: 0 }),
      ),
    ),
  );
  const alternatives = RESPONSE_RATE_HYPOTHESES.bad
    .flatMap((answers) => steps.map((_, from): HangingHypothesis => ({ responseRate: answers, from })))
    .map((hypothesis) => {
      const fits = ROUTED_SHARE_PRIORS.map(([routedShare, prior]) => ({
        prior,
        fit: computeTrafficSplitLogLikelihood(steps, routedShare, hypothesis),
      }));
      const prior =
        (hypothesis.from === 0 ? 1 - LATE_ONSET_PRIOR : LATE_ONSET_PRIOR / (steps.length - 1)) /
        RESPONSE_RATE_HYPOTHESES.bad.length;
      const odds =
        prior *
        fits.reduce(
          (sum, candidate) => sum + candidate.prior * Math.exp(Math.min(30, candidate.fit - nullLogLikelihood)),
          0,
        );
      return { hypothesis, odds, fit: Math.max(...fits.map(({ fit }) => fit)) };
    });
  const [best] = alternatives.toSorted((a, b) => b.fit - a.fit);
  if (best === undefined || !hasTotalRequestRateDropped(steps, best.hypothesis)) return null;
  return { odds: alternatives.reduce((sum, { odds }) => sum + odds, 0), responseRate: best.hypothesis.responseRate };
};
