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

const isCanaryLikelyFailing = ({ step: { canary, stable } }: MetricState): boolean =>
  canary.failures > canary.requests * Math.max(0.05, (5 * stable.failures) / Math.max(1, stable.requests));

/** Returns one direct scrape interval for all metrics, so that they can share each scrape. */
export const getDirectScrapeInterval = ({ phase, analysis }: Rollout, isWeightNew: boolean): Ms =>
  phase === 'progressing' && isWeightNew && analysis.metrics.some(isCanaryLikelyFailing)
    ? FAST_SCRAPE_INTERVAL_MS
    : DIRECT_SCRAPE_INTERVAL_MS;

/**
 * Counts the scrapes of each pod. If the action scrapes the pods directly, each scrape counts only as its fraction of
 * the metrics provider's interval, `scrapeMs`. Otherwise a version would look drained after one quiet second.
 */
export const countScrapesPerPod = (readings: readonly ScrapeReading[], scrapeMs: Ms | null): readonly number[] => {
  const counts: number[] = [];
  for (const podReadings of Map.groupBy(readings, ({ pod }) => pod ?? '').values()) {
    const scrapes = [...Map.groupBy(podReadings, ({ to }) => to).values()];
    const durations = scrapes.map((scrape) => Math.min(...scrape.map(({ from, to }) => to - from)));
    // The 5% margin allows for scrapes that arrive slightly early.
    counts.push(sumBy(durations, (ms) => (scrapeMs === null ? 1 : Math.min(1, (1.05 * ms) / scrapeMs))));
  }
  return counts;
};
