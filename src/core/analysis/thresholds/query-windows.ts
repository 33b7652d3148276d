// Computes how long a weight must be held before a query can measure it. That depends on the query's lookback: a fixed
// `range` such as `[5m]`, the `window` that the action chooses for `{{window}}`, or `nothing`, as for a gauge.

import type { Plan } from '../../../base/model/plan.ts';
import type { PlannedMetric } from '../../../base/model/planned-metric.ts';
import { computeMinHoldForProviderDelay } from '../../../base/model/provider-delay.ts';
import { classifyQueryLookback } from '../../../base/promql/ranges.ts';
import type { Ms } from '../../../base/util/units.ts';

/** A point is stamped with the start of its scrape, but can only be queried after the scrape has finished. */
const INGESTION_DELAY_MS: Ms = 1_000;

/** The index of a step, or `return` for a weight after the last step: full load, or the return of traffic to stable. */
export type HoldStep = number | 'return';

/** The plan's `minWindowMs`, called a full window, is this many scrape intervals long. */
export const SCRAPES_PER_FULL_WINDOW = 4;

/** Returns the time until `count` new points of every pod can be queried, but at most a full window. */
const computeTimeForScrapes = ({ timings: { minWindowMs } }: Plan, count: number): Ms =>
  Math.min(minWindowMs, (count * minWindowMs) / SCRAPES_PER_FULL_WINDOW + INGESTION_DELAY_MS);

/**
 * Returns the shortest window for a `rate`. It must contain two points of every pod, wherever in the interval the pod
 * is scraped.
 * https://prometheus.io/docs/prometheus/latest/querying/functions/#rate
 */
export const getMinRateWindowMs = (plan: Plan): Ms => computeTimeForScrapes(plan, 2);

/**
 * True if a query's window must not contain data from before the current weight. In other steps, the window may start
 * one scrape earlier, as it does for counter metrics.
 *
 * The canary had no users before the first step, and the last step decides for all users. If the weight is set by
 * adding pods, the new pods have no earlier points. The return of traffic to the updated stable also needs its own
 * window.
 */
const mustQueryWindowStayWithinStep = ({ steps, capabilities }: Plan, hold: HoldStep): boolean =>
  hold === 'return' || hold <= 0 || hold === steps.length - 1 || capabilities.splitUnit === 'pods';

/** Returns the longest window that does not prolong the step: its interval, up to the length of a full window. */
const getAffordableWindowMs = ({ steps, timings }: Plan, hold: HoldStep): Ms =>
  hold === 'return' ? 0 : Math.min(steps[hold]?.intervalMs ?? 0, timings.minWindowMs);

/**
 * Returns how long a weight must be held before a query is first run: one scrape of each pod, or two for a rate over
 * a window that must stay within the step. If the step's interval allows it, a rate waits longer, because a fuller
 * window is less noisy. A query with a fixed range always waits for a full window.
 */
export const computeFirstQueryDelay = (plan: Plan, hold: HoldStep, query: string): Ms => {
  const lookback = classifyQueryLookback(query);
  if (lookback === 'range') return plan.timings.minWindowMs;
  if (lookback === 'nothing') return computeTimeForScrapes(plan, 1);
  const scrapeCount = mustQueryWindowStayWithinStep(plan, hold) ? 2 : 1;
  return Math.max(computeTimeForScrapes(plan, scrapeCount), getAffordableWindowMs(plan, hold));
};

/** The scrapes that a new weight needs before a query can measure it. */
export interface ScrapeRequirement {
  /** The number of points that each pod needs since the weight was applied. */
  readonly pointsPerPod: 1 | 2;
  /** The minimum time that the weight is held, regardless of scrapes. */
  readonly minHoldMs: Ms;
  /**
   * True if the query's window must contain no data from before the current weight. The other version's pods then need
   * as many new points as those of the version under test.
   */
  readonly isWindowWithinStep: boolean;
}

/** Returns the scrapes that a query needs, or null if only elapsed time matters because the query has a fixed range. */
export const findScrapeRequirement = (plan: Plan, hold: HoldStep, query: string): ScrapeRequirement | null => {
  const lookback = classifyQueryLookback(query);
  if (lookback === 'range') return null;
  // A point from the moment when the weight was applied does not reflect that weight yet.
  if (lookback === 'nothing') return { pointsPerPod: 1, minHoldMs: INGESTION_DELAY_MS, isWindowWithinStep: false };
  const isWindowWithinStep = mustQueryWindowStayWithinStep(plan, hold);
  const minHoldMs = Math.max(INGESTION_DELAY_MS, getAffordableWindowMs(plan, hold));
  return { pointsPerPod: isWindowWithinStep ? 2 : 1, minHoldMs, isWindowWithinStep };
};

const computeTimeUntilMeasurable = (plan: Plan, hold: HoldStep, metric: PlannedMetric): Ms =>
  metric.kind === 'measured' ? computeFirstQueryDelay(plan, hold, metric.query) : plan.timings.counterIntervalMs;

/**
 * Returns the minimum time that a healthy step lasts. This is its configured interval, unless a metric that can fail
 * the rollout needs longer to measure the new weight.
 */
export const computeMinStepDuration = (plan: Plan, hold: HoldStep): Ms => {
  const configuredMs = hold === 'return' ? plan.timings.finalHoldMs : (plan.steps[hold]?.intervalMs ?? 0);
  // A metric with a `provider` is reported in delayed time buckets, which `computeMinHoldForProviderDelay` covers.
  const decidingMetrics = plan.metrics.filter(({ dryRun, provider }) => !dryRun && provider === undefined);
  return Math.max(
    configuredMs,
    computeMinHoldForProviderDelay(plan, hold),
    ...decidingMetrics.map((metric) => computeTimeUntilMeasurable(plan, hold, metric)),
  );
};
