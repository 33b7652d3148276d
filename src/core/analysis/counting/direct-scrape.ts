import type { MetricState } from '../../../base/model/metric.ts';
import type { ScrapeReading } from '../../../base/model/readings.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { sumBy } from '../../../base/util/sums.ts';
import type { Ms } from '../../../base/util/units.ts';

/** The interval at which pods are scraped directly, in addition to the metrics provider's scrapes. */
export const DIRECT_SCRAPE_INTERVAL_MS: Ms = 1_000;
/**
 * The direct scrape interval while the canary appears to fail at a new weight. On average, the verdict comes half an
 * interval after the deciding failure.
 */
const FAST_SCRAPE_INTERVAL_MS: Ms = 250;

/** These limits only choose how often the pods are scraped, so they need no statistical test. */
const LIKELY_FAILING = { minFailureRatio: 0.05, timesStable: 5 } as const;
/** A scrape that arrives up to 5% early still counts as a whole interval. */
const EARLY_SCRAPE_MARGIN = 1.05;

/** True if the canary's share of bad requests in this step is high, and also several times stable's. */
const isCanaryLikelyFailing = ({ step: { canary, stable } }: MetricState): boolean => {
  const multipleOfStableRatio = (LIKELY_FAILING.timesStable * stable.failures) / Math.max(1, stable.requests);
  return canary.failures > canary.requests * Math.max(LIKELY_FAILING.minFailureRatio, multipleOfStableRatio);
};

/** Returns one direct scrape interval for all metrics, so that they can share each scrape. */
export const getDirectScrapeInterval = ({ phase, analysis }: Rollout, isWeightNew: boolean): Ms =>
  phase === 'progressing' && isWeightNew && analysis.metrics.some(isCanaryLikelyFailing)
    ? FAST_SCRAPE_INTERVAL_MS
    : DIRECT_SCRAPE_INTERVAL_MS;

/**
 * Returns the number of scrapes of each pod. `providerMs` is null unless the action scrapes the pods directly.
 *
 * A direct scrape counts only as its fraction of the provider's interval, so 15 scrapes of 1s make about one of 15s.
 * Otherwise a version would look drained after one quiet second.
 */
export const countScrapesPerPod = (readings: readonly ScrapeReading[], providerMs: Ms | null): readonly number[] => {
  const toScrapeCount = (ms: Ms): number =>
    providerMs === null ? 1 : Math.min(1, (EARLY_SCRAPE_MARGIN * ms) / providerMs);
  const counts: number[] = [];
  for (const podReadings of Map.groupBy(readings, ({ pod }) => pod ?? '').values()) {
    // Readings that end together are one scrape. Taking the shortest errs towards waiting longer for a drain.
    const scrapes = [...Map.groupBy(podReadings, ({ to }) => to).values()];
    const durations = scrapes.map((scrape) => Math.min(...scrape.map(({ from, to }) => to - from)));
    counts.push(sumBy(durations, toScrapeCount));
  }
  return counts;
};
