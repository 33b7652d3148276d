import type { PlannedProvider } from '../../rollout/model/buckets.ts';
import { hasMatch } from '../../rollout/model/cohort.ts';
import type { Plan } from '../../rollout/model/plan.ts';
import type { Ms } from '../../util/units.ts';

/** The store that the steps of a plan wait for; null: none decides. */
export const awaitedProvider = ({ metrics, judgement }: Plan): PlannedProvider | null =>
  judgement.mode === 'dry-run'
    ? null
    : (metrics.find(({ store, dryRun }) => store !== undefined && !dryRun)?.store ?? null);

/** How long a weight stands at least until the store has told its end: a step by its index, or one of the return to stable. */
export const toldAfter = (plan: Plan, hold: number | 'return'): Ms => {
  const store = awaitedProvider(plan);
  const step = hold === 'return' ? undefined : plan.steps[hold];
  const isUnmet = step?.weight === 0 && step.mirror === undefined && !hasMatch(plan.target);
  return store === null || isUnmet ? 0 : Math.max(step?.intervalMs ?? 0, store.bucketMs) + store.delayMs;
};

/** A weight begins anywhere within a bucket: so much longer it may stand. */
export const bucketSlack = (plan: Plan): Ms => awaitedProvider(plan)?.bucketMs ?? 0;

/** The same for a whole rollout. */
export const slackInAll = (plan: Plan): Ms =>
  bucketSlack(plan) * (plan.steps.length + (plan.abilities.allTraffic ? 2 : 0));

type Named = Omit<PlannedProvider, 'requests'>;

export const isSameProvider = (one: Named, other: Named | undefined): boolean =>
  one.name === other?.name && one.bucketMs === other.bucketMs && one.delayMs === other.delayMs;

/** The inputs that a job lacks to go on with a plan, in words; null: none. */
export const missingProvider = ({ metrics }: Plan, given: Named | undefined): string | null =>
  metrics.every(({ store }) => store === undefined || isSameProvider(store, given))
    ? null
    : '`store` and its related inputs, with the same `bucket` and `delay` as the release';

/** The store by which harm is counted, which has not told the last of it when a rollout turns back; null: none. */
export const lateCounter = ({ metrics }: Plan): PlannedProvider | null => {
  const counted = metrics.filter(({ kind }) => kind === 'counted');
  return counted.some(({ store }) => store === undefined) ? null : (counted[0]?.store ?? null);
};
