import { awaitedProvider, bucketSlack, slackInAll, toldAfter } from '../analysis/providers/planned-buckets.ts';
import { heldAtLeast } from '../analysis/query-windows.ts';
import type { Plan } from '../rollout/model/plan.ts';
import { formatCount, formatDuration } from '../util/format.ts';
import type { Ms } from '../util/units.ts';
import { code, say, toMarkdown } from './inline.ts';

/** Before the start: one to check the queries, one for stable's past. */
const FIRST_LOOKS = 2;

/** What a step really takes, to stand behind its interval; '' where no store is waited for. */
export const withProviderText = (plan: Plan, step: number): string => {
  if (toldAfter(plan, step) === 0) return '';
  const least = heldAtLeast(plan, step);
  return `; with the store's delay ${formatDuration(least)} to ${formatDuration(least + bucketSlack(plan))}`;
};

/** How late a store is, and what a release costs there. */
export const storeLines = (plan: Plan, durationMs: Ms): readonly string[] => {
  const store = plan.metrics.find((metric) => metric.store !== undefined)?.store;
  if (store === undefined) return [];
  const { name, bucketMs, delayMs, requests } = store;
  const all = requests * (FIRST_LOOKS + Math.ceil((durationMs + slackInAll(plan)) / bucketMs));
  const waits =
    awaitedProvider(plan) === null
      ? 'No step waits for it, because none of its metrics decides.'
      : 'Each step waits for the data of its end, and a bad release keeps its share at least that long.';
  return [
    say`${code(`store: ${name}`)} counts in buckets of ${formatDuration(bucketMs)}, each trusted ${formatDuration(delayMs)} after its end. ${waits}`,
    say`It gets ${formatCount(requests)} ${requests === 1 ? 'request' : 'requests'} every ${formatDuration(bucketMs)}: about ${formatCount(all)} for this release.`,
  ].map(toMarkdown);
};
