// Estimates the requests that each step's weight should have sent the canary.

import type { StepTraffic, TrafficCounts } from '../../../base/model/metric.ts';
import type { Plan } from '../../../base/model/plan.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { sumBy } from '../../../base/util/sums.ts';
import { ALL_TRAFFIC } from '../../../base/util/units.ts';

export type WeightedStepTraffic = StepTraffic & { readonly weight: number };

export const attachStepWeights = (
  traffic: TrafficCounts | undefined,
  plan: Pick<Plan, 'steps'>,
  routedShare = 1,
): WeightedStepTraffic[] =>
  (traffic?.countsByStep ?? []).map((step) => ({
    ...step,
    weight: ((plan.steps[step.step]?.weight ?? 0) / ALL_TRAFFIC) * routedShare,
  }));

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

/** Lists the steps that a job watched throughout. A period without a job may leave some of a step's requests uncounted. */
export const listWatchedWindows = (
  { plan, record, analysis }: Rollout,
  traffic: TrafficCounts | undefined,
  routedShare = 1,
): readonly WeightedStepTraffic[] =>
  attachStepWeights(traffic, plan, routedShare).filter(({ step }) => {
    const { startedAt = 0, endedAt = null } = record.steps[step] ?? {};
    return analysis.unanalysedPeriods.every(({ from, to }) => to <= startedAt || from >= (endedAt ?? Infinity));
  });
