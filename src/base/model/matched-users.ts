import type { Plan } from './plan.ts';
import type { Target } from './target.ts';
import type { Traffic } from './traffic.ts';

/**
 * True if the header or cookie that routes to the new version selects real users (the `match` input). False if it
 * selects testers (the `preview` input), or if there is none.
 */
export const hasMatchStep = ({ preview }: Pick<Target, 'preview'>): boolean => preview?.selectsRealUsers === true;

/**
 * Returns the Service that gets the requests with the `match` or `preview` header or cookie. Returns null if those
 * requests have no route rule of their own.
 */
export const findHeaderRouteService = (target: Pick<Target, 'preview' | 'canaryService'>): string | null =>
  hasMatchStep(target) ? target.canaryService : (target.preview?.pod?.service ?? null);

/**
 * True if real users get responses from the canary under this traffic split. Mirrored and preview requests do not
 * count.
 */
export const doesCanaryServeUsers = ({ plan }: { readonly plan: Plan }, { canary, headerRouting }: Traffic): boolean =>
  canary > 0 || (headerRouting !== null && hasMatchStep(plan.target));

interface StartedSteps {
  readonly plan: Plan;
  readonly record: { readonly steps: readonly unknown[] };
}

/**
 * True while the canary's request counts come from the users whom the `match` input selects by header or cookie. This
 * lasts from the start of the `match` step until the next weight is set.
 */
export const isCountingMatchStep = ({ plan, record }: StartedSteps): boolean =>
  plan.steps[record.steps.length - 1]?.isForMatchedUsers === true;
