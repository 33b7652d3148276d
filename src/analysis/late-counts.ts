import { type Buckets, nextBorder } from '../rollout/model/buckets.ts';
import type { MetricState, Rollout } from '../rollout/model/rollout.ts';
import type { Arm, Ms } from '../util/units.ts';
import type { CountingScope } from './counting.ts';
import { subjectOf } from './metric-state.ts';

/**
 * From when on a store's counts are evidence. They come steps after they were counted, so it is not the start of the step. A
 * bucket that may hold copies, a cohort, or stable's old version is left out whole.
 */
export const evidenceSince = (rollout: Rollout, store: Buckets): Ms => {
  const { steps, stage } = rollout;
  if (subjectOf(rollout) === 'stable') return nextBorder(store, stage.since);
  const first = steps.find(({ weight }) => weight > 0) ?? steps.at(-1);
  const since = first?.startedAt ?? stage.since;
  return first === steps[0] ? since : nextBorder(store, since);
};

/** What differs in counting where a store of buckets answers the metric; nothing where none does. */
export const lateScope = (rollout: Rollout, { name, toldUntil }: MetricState, arm: Arm): Partial<CountingScope> => {
  const store = rollout.plan.metrics.find((spec) => spec.name === name)?.store;
  if (store === undefined) return {};
  const since = Math.max(evidenceSince(rollout, store), toldUntil?.[arm] ?? 0);
  return {
    since,
    stepSince: Math.max(since, rollout.steps.at(-1)?.startedAt ?? 0),
    scrapeMs: store.bucketMs,
    ignoreFirstMs: nextBorder(store, rollout.plan.judgement.ignoreFirstMs),
    bornAfter: undefined,
  };
};
