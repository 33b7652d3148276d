import type { Target } from './plan.ts';
import type { Rollout } from './rollout.ts';
import type { Traffic } from './traffic.ts';

/**
 * True if the requests that bypass the weights come from real users selected by `match`, and not from testers of a
 * preview.
 */
export const hasMatchCohort = ({ preview }: Pick<Target, 'preview'>): boolean => preview?.match === true;

/** Returns the Service that the cohort's own route rule points to, or null if the cohort has no such rule. */
export const findCohortService = (target: Pick<Target, 'preview' | 'canaryService'>): string | null =>
  hasMatchCohort(target) ? target.canaryService : (target.preview?.own?.service ?? null);

/**
 * True if real users get responses from the canary under this traffic split. Mirrored and preview requests do not
 * count.
 */
export const hasCanaryUsers = ({ plan }: Pick<Rollout, 'plan'>, { canary, cohort }: Traffic): boolean =>
  canary > 0 || (cohort !== null && hasMatchCohort(plan.target));

/**
 * True while the requests counted for the canary come from the `match` cohort. That lasts from the cohort's step until
 * the next weight is written.
 */
export const isCountingCohortTraffic = ({ plan, steps }: Pick<Rollout, 'plan' | 'steps'>): boolean =>
  plan.steps[steps.length - 1]?.match === true;
