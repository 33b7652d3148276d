// Estimates the requests that each step's weight should have sent the canary.

import type { StepTraffic, TrafficCounts } from '../../../base/model/metric.ts';
import type { Plan } from '../../../base/model/plan.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { sumBy } from '../../../base/util/sums.ts';
import { ALL_TRAFFIC } from '../../../base/util/units.ts';

/** Both versions' requests in one step. `weight` is the share of all requests, from 0 to 1, that the canary is due. */
export type WeightedStepTraffic = StepTraffic & { readonly weight: number };

/**
 * Adds each step's weight to its counts. `routedShare` is the share of the service's requests that follow the route. If
 * half of them bypass it, a step at 10% gets the weight 0.05.
 */
export const attachStepWeights = (
  traffic: TrafficCounts | undefined,
  plan: Pick<Plan, 'steps'>,
  routedShare = 1,
): WeightedStepTraffic[] =>
  (traffic?.countsByStep ?? []).map((step) => ({
    ...step,
    weight: ((plan.steps[step.step]?.weight ?? 0) / ALL_TRAFFIC) * routedShare,
  }));

/** Returns the requests that the canary is due. At the weight 0.2, stable's 80 give 20. A weight is always below 1. */
export const estimateCanaryRequests = ({ stable, weight }: WeightedStepTraffic): number =>
  (stable * weight) / (1 - weight);

/** Returns the requests that the canary served, and the number that its weights should have sent it. */
export const countExpectedRequests = (
  traffic: TrafficCounts | undefined,
  plan: Pick<Plan, 'steps'>,
): Record<'answered' | 'due', number> => {
  const steps = attachStepWeights(traffic, plan);
  return { answered: sumBy(steps, ({ canary }) => canary), due: sumBy(steps, estimateCanaryRequests) };
};

/** Lists the steps that a job watched throughout. A period without a job may leave some requests uncounted. */
export const listWatchedWindows = (
  { plan, record, analysis }: Rollout,
  traffic: TrafficCounts | undefined,
  routedShare = 1,
): readonly WeightedStepTraffic[] =>
  attachStepWeights(traffic, plan, routedShare).filter(({ step }) => {
    const { startedAt = 0, endedAt = null } = record.steps[step] ?? {};
    return analysis.unanalysedPeriods.every(({ from, to }) => to <= startedAt || from >= (endedAt ?? Infinity));
  });
