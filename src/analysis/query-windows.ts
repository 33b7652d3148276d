// How long a weight is held before a query can measure it.
import { reachOf } from '../promql/ranges.ts';
import type { Plan } from '../rollout/model/plan.ts';
import type { MetricSpec } from '../rollout/model/spec.ts';
import type { Ms } from '../util/units.ts';
import { toldAfter } from './providers/planned-buckets.ts';

/** A point has the time at which its scrape began, and can be asked for when that is over. */
const STORED_MS: Ms = 1_000;

/** Index of a step, or the return of the traffic to the updated stable. */
export type Hold = number | 'return';

const scrapes = ({ timings: { minWindowMs } }: Plan, count: number): Ms =>
  Math.min(minWindowMs, (count * minWindowMs) / 4 + STORED_MS);

/**
 * How long a window has to be for a rate: two points of every pod, whenever in an interval it is scraped.
 * https://prometheus.io/docs/prometheus/latest/querying/functions/#rate
 */
export const shortestWindow = (plan: Plan): Ms => scrapes(plan, 2);

/**
 * Whether a window may hold nothing older than the weight: before the first one the arm had no users, and what the last one
 * shows decides about all of them. In between it may begin up to one scrape earlier, as the increments do that a counted
 * metric counts for a step; not where the weight is new pods, of which there is no earlier point.
 */
const needsOwnWindow = ({ steps, abilities }: Plan, hold: Hold): boolean =>
  hold === 'return' || hold <= 0 || hold === steps.length - 1 || abilities.unit === 'pods';

/**
 * How long a weight has to stand before a query tells something of it: until each pod was scraped, or twice where a rate is
 * taken over the window. Within the interval there is no hurry: the more a window holds, the less of it is chance.
 */
export const firstAsked = (plan: Plan, hold: Hold, query: string): Ms => {
  const { minWindowMs } = plan.timings;
  const reach = reachOf(query);
  if (reach === 'range') return minWindowMs;
  if (reach === 'nothing') return scrapes(plan, 1);
  const interval = hold === 'return' ? 0 : (plan.steps[hold]?.intervalMs ?? 0);
  return Math.max(scrapes(plan, needsOwnWindow(plan, hold) ? 2 : 1), Math.min(interval, minWindowMs));
};

/** What has to be scraped of a new weight before a query tells something of it. */
export interface Needed {
  /** Points of each pod since the weight is in force. */
  readonly points: 1 | 2;
  /** How long it stands at least, whatever was scraped. */
  readonly leastMs: Ms;
  /** The window holds nothing older than the weight: what it is compared with needs as many points. */
  readonly isAlone: boolean;
}

/** null: only time tells, as where the query has a range of its own. */
export const neededOf = (plan: Plan, hold: Hold, query: string): Needed | null => {
  const reach = reachOf(query);
  if (reach === 'range') return null;
  // A point that is as old as the weight shows nothing of it.
  if (reach === 'nothing') return { points: 1, leastMs: STORED_MS, isAlone: false };
  const isAlone = needsOwnWindow(plan, hold);
  const interval = hold === 'return' ? 0 : (plan.steps[hold]?.intervalMs ?? 0);
  const leastMs = Math.max(STORED_MS, Math.min(interval, plan.timings.minWindowMs));
  return { points: isAlone ? 2 : 1, leastMs, isAlone };
};

const measurableAfter = (plan: Plan, hold: Hold, metric: MetricSpec): Ms =>
  metric.kind === 'measured' ? firstAsked(plan, hold, metric.query) : plan.timings.counterMs;

/** How long a weight is held at least when all is well: until every metric that decides can say something of it. */
export const heldAtLeast = (plan: Plan, hold: Hold): Ms => {
  const least = hold === 'return' ? plan.timings.returnMs : (plan.steps[hold]?.intervalMs ?? 0);
  const deciding = plan.metrics.filter(({ dryRun, store }) => !dryRun && store === undefined);
  return Math.max(least, toldAfter(plan, hold), ...deciding.map((metric) => measurableAfter(plan, hold, metric)));
};
