import type { Target } from './plan.ts';
import type { Rollout } from './rollout.ts';
import type { Traffic } from './traffic.ts';

/** Those whom the route leads past the weights are chosen users (`match`), not testers. */
export const hasMatch = ({ preview }: Pick<Target, 'preview'>): boolean => preview?.match === true;

/** Where a rule of its own leads them; null: there is no such rule. */
export const cohortService = (target: Pick<Target, 'preview' | 'canaryService'>): string | null =>
  hasMatch(target) ? target.canaryService : (target.preview?.own?.service ?? null);

/** Whether users wait for what the canary answers, under this traffic. */
export const hasUsers = ({ plan }: Pick<Rollout, 'plan'>, { canary, cohort }: Traffic): boolean =>
  canary > 0 || (cohort !== null && hasMatch(plan.target));

/** What is counted of the canary was sent by the cohort: from its step on, until the next weight is written. */
export const countsCohort = ({ plan, steps }: Pick<Rollout, 'plan' | 'steps'>): boolean =>
  plan.steps[steps.length - 1]?.match === true;
