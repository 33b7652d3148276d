// Requests that the canary never answers. An app counts a request when it ends, so a version that hangs shows no failures: it
// shows fewer requests than its weight sends it. Traffic that bypasses the route does that too, but differently over the steps.
import type { StepTraffic, TrafficCounts } from '../rollout/model/metric.ts';
import type { Plan } from '../rollout/model/plan.ts';
import type { Signals } from '../rollout/model/signals.ts';
import { ALL_TRAFFIC, type Ms } from '../util/units.ts';

/** As many requests that were due make their absence mean something. */
const ENOUGH_REQUESTS = 20;
/**
 * Of a step's interval. A router may need time to apply a weight that it has confirmed, and users to open new connections: who
 * chose a long interval has allowed for that.
 */
const SILENT_PART = 0.75;

interface Step extends StepTraffic {
  readonly weight: number;
}

const withWeights = (steps: readonly StepTraffic[], plan: Pick<Plan, 'steps'>): readonly Step[] =>
  steps.map((one) => ({ ...one, weight: (plan.steps[one.step]?.weight ?? 0) / ALL_TRAFFIC }));

const total = (steps: readonly Step[], of: (step: Step, index: number) => number): number =>
  steps.reduce((sum, one, index) => sum + of(one, index), 0);

const dueIn = ({ stable, weight }: Step): number => (stable * weight) / (1 - weight);

/** The requests that the canary answered, and those that the weights should have sent it. */
export const answeredAndDue = (
  traffic: TrafficCounts,
  plan: Pick<Plan, 'steps'>,
): { readonly answered: number; readonly due: number } => {
  const steps = withWeights(traffic.steps, plan);
  return { answered: total(steps, ({ canary }) => canary), due: total(steps, dueIn) };
};

export interface Silence {
  readonly ms: Ms;
  readonly due: number;
  /** The canary answered users before. */
  readonly hasAnswered: boolean;
}

/** The canary answers nobody while stable does; null: it does, or too few requests were due to say. */
export const silenceOf = (
  traffic: TrafficCounts,
  plan: Pick<Plan, 'steps' | 'timings'>,
  { probes }: Signals,
): Silence | null => {
  const { silence, steps } = traffic;
  const { answered, due: all } = answeredAndDue(traffic, plan);
  const hasAnswered = answered - silence.answered >= ENOUGH_REQUESTS;
  const due = silence.due * (hasAnswered ? Math.min(1, answered / Math.max(1, all - silence.due)) : 1);
  // An app that does not count its probes after all has lost so many users by their subtraction.
  const subtracted = probes.reduce((sum, { everyMs, isStartup }) => sum + (isStartup ? 0 : silence.ms / everyMs), 0);
  const interval = plan.steps[steps.at(-1)?.step ?? 0]?.intervalMs ?? 0;
  const isLong = silence.ms >= Math.min(SILENT_PART * interval, plan.timings.noDataMs);
  return isLong && due >= ENOUGH_REQUESTS + 2 * subtracted ? { ms: silence.ms, due, hasAnswered } : null;
};

/** Parts of its requests that a bad canary answers, and that a good one seems to: scrapes and weights are not exact. */
const ANSWERS = { bad: [0.02, 0.1, 0.2, 0.3, 0.4, 0.5, 0.6, 0.7, 0.8], good: [0.95, 1, 1.1] } as const;
/** Parts of all traffic that take the route, with how likely each is held. */
const ROUTED = [
  [1, 0.6],
  [0.9, 0.1],
  [0.8, 0.1],
  [0.7, 0.1],
  [0.5, 0.1],
] as const;
/** How likely it is held that requests begin to hang after the first step. */
const LATE = 0.1;
const ANY_ROUTED = Array.from({ length: 200 }, (_, index) => (index + 1) / 200);
/** However many requests a step has, its odds of canary to stable are not known better than to this part. */
const LEAST_ERROR = 0.03;

/** From the step with the index `from` on, the canary answers a part `answers` of its requests. A leak takes time to show. */
interface Hypothesis {
  readonly answers: number;
  readonly from: number;
}

const answersAt = ({ answers, from }: Hypothesis, index: number): number => (index < from ? 1 : answers);

/** If a part `routed` of all requests takes the route. */
const logLikelihood = (steps: readonly Step[], routed: number, hypothesis: Hypothesis): number =>
  total(steps, ({ canary, stable, weight }, index) => {
    const answers = answersAt(hypothesis, index);
    const share = (routed * weight * answers) / (routed * weight * answers + 1 - routed * weight);
    const information = (canary * stable) / Math.max(1, canary + stable);
    return (canary * Math.log(share) + stable * Math.log1p(-share)) / (1 + information * LEAST_ERROR ** 2);
  });

/**
 * Requests that hang are missing from the total. Users whom a session or a connection keeps on stable are not, although their
 * share of the canary grows over the steps in the same way.
 */
const hasTotalFallen = (steps: readonly Step[], hypothesis: Hypothesis): boolean => {
  const [first] = steps;
  if (first === undefined) return false;
  const rate = (step: Step): number => (step.canary + step.stable) / step.ms;
  const missing = (step: Step, index: number): number =>
    (step.canary * (1 / answersAt(hypothesis, index) - 1)) / step.ms;
  return steps.some((step, index) => {
    const fall = rate(first) - rate(step);
    const error = Math.sqrt(rate(first) / first.ms + rate(first) / step.ms);
    return index >= hypothesis.from && fall >= (missing(step, index) - missing(first, 0)) / 2 && fall >= 3 * error;
  });
};

export interface Unanswered {
  readonly odds: number;
  /** The part of its requests that the canary seems to answer. */
  readonly answers: number;
}

/** Evidence that a part of the canary's requests gets no answer; null: nothing speaks for it. */
export const unansweredOf = (traffic: TrafficCounts, plan: Pick<Plan, 'steps'>): Unanswered | null => {
  const steps = withWeights(traffic.steps, plan);
  if (steps.length < 2 || total(steps, ({ canary }) => canary) >= 0.9 * total(steps, dueIn)) return null;
  // The best of all explanations is at least as likely as the true one, so the odds keep their meaning.
  const good = Math.max(
    ...ANSWERS.good.flatMap((answers) =>
      ANY_ROUTED.map((routed) => logLikelihood(steps, routed, { answers, from: 0 })),
    ),
  );
  const bad = ANSWERS.bad
    .flatMap((answers) => steps.map((_, from): Hypothesis => ({ answers, from })))
    .map((hypothesis) => {
      const fits = ROUTED.map(([routed, prior]) => ({ prior, fit: logLikelihood(steps, routed, hypothesis) }));
      const prior = (hypothesis.from === 0 ? 1 - LATE : LATE / (steps.length - 1)) / ANSWERS.bad.length;
      const odds = prior * fits.reduce((sum, one) => sum + one.prior * Math.exp(Math.min(30, one.fit - good)), 0);
      return { hypothesis, odds, fit: Math.max(...fits.map(({ fit }) => fit)) };
    });
  const [best] = bad.toSorted((a, b) => b.fit - a.fit);
  if (best === undefined || !hasTotalFallen(steps, best.hypothesis)) return null;
  return { odds: bad.reduce((sum, { odds }) => sum + odds, 0), answers: best.hypothesis.answers };
};
