// Finds the canary pods whose scrapes fail. Their requests are missing data, and must not look like requests that hang.

import type { MetricState } from '../../../base/model/metric.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { Ms } from '../../../base/util/units.ts';
import { listSeenPods } from './increments.ts';

/**
 * Returns the time of each canary target's last recent scrape, by pod. Pods with large responses are scraped in turn,
 * and so less often than planned. The time is later by that delay, so that such a pod does not look overdue.
 */
export const listLastCanaryScrapes = ({ plan }: Rollout, { recentScrapes }: MetricState): Map<string | null, Ms> => {
  const scrapesByPod = Map.groupBy(recentScrapes?.readings.canary ?? [], ({ pod }) => pod);
  const lastScrapes = new Map<string | null, Ms>();
  for (const [pod, scrapes] of scrapesByPod) {
    const { from = 0, to = 0 } = scrapes.at(-1) ?? {};
    const delayMs = Math.max(0, to - from - plan.timings.counterIntervalMs);
    lastScrapes.set(pod, to + delayMs);
  }
  return lastScrapes;
};

export const getNewestScrapeTime = ({ recentScrapes }: MetricState): Ms =>
  Math.max(recentScrapes?.readings.canary.at(-1)?.to ?? 0, recentScrapes?.readings.stable.at(-1)?.to ?? 0);

/**
 * Counts the canary pods that were scraped once, but not in the last `periodMs` in which other pods were. Pods that
 * have been deleted do not count.
 */
export const countUnscrapedCanaryPods = (rollout: Rollout, metric: MetricState, periodMs: Ms): number => {
  const { plan, observation } = rollout;
  const periodStart = getNewestScrapeTime(metric) - periodMs;
  const lastScrapes = listLastCanaryScrapes(rollout, metric);
  // Older scrapes have been forgotten, and a recheck may have cleared all of them.
  const { canary = [], stable = [] } = metric.recentScrapes?.readings ?? {};
  const rememberedSince = Math.min(canary[0]?.from ?? Infinity, stable[0]?.from ?? Infinity);
  const podPrefix = `${plan.target.canaryDeployment}-`;
  const seenPods = listSeenPods(metric.cursors, 'canary').filter(({ name }) => name.startsWith(podPrefix));
  const unscrapedPods = seenPods.filter(({ name, firstSeenAt }) => {
    const scrapesExpectedSince = Math.max(rememberedSince, firstSeenAt + plan.analysis.ignoreFirstMs);
    return (lastScrapes.get(name) ?? scrapesExpectedSince) < periodStart;
  });

  const { ready = 0, restartFingerprints: livePods = null } = observation?.canary ?? {};
  if (livePods !== null) return unscrapedPods.filter(({ name }) => Object.hasOwn(livePods, name)).length;
  // Without the pods' names, all pods beyond the number of ready ones are taken to be deleted.
  const deletedPodCount = Math.max(0, seenPods.length - ready);
  return Math.max(0, unscrapedPods.length - deletedPodCount);
};

/** Returns how long a pod's scrapes must fail to be more than a hiccup. Recent scrapes are kept for longer than this. */
export const getLastingScrapeFailureMs = ({ plan }: Rollout): Ms =>
  Math.max(30_000, 3 * plan.timings.counterIntervalMs);
