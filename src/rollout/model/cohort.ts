import type { Target } from './plan.ts';
import type { Rollout } from './rollout.ts';
import type { Traffic } from './traffic.ts';

/**
 * True if the requests that bypass the weights come from real users selected by `match`, and not from testers of a
 * preview.
 */
export const hasMatch = ({ preview }: Pick<Target, 'preview'>): boolean => preview?.match === true;

/** Returns the Service that the cohort's own route rule points to, or null if the cohort has no such rule. */
export const cohortService = (target: Pick<Target, 'preview' | 'canaryService'>): string | null =>
  hasMatch(target) ? target.canaryService : (target.preview?.own?.service ?? null);

/**
 * True if real users get responses from the canary under this traffic split. Mirrored and preview requests do not
 * count.
 */
export const hasUsers = ({ plan }: Pick<Rollout, 'plan'>, { canary, cohort }: Traffic): boolean =>
  canary > 0 || (cohort !== null && hasMatch(plan.target));

/**
 * True while the requests counted for the canary come from the `match` cohort. That lasts from the cohort's step until
 * the next weight is written.
 */
export const countsCohort = ({ plan, steps }: Pick<Rollout, 'plan' | 'steps'>): boolean =>
  plan.steps[steps.length - 1]?.match === true;
