// Finds the canary pods whose scrapes fail. Their requests are missing data, and must not look like requests that hang.

import type { MetricState } from '../../../base/model/metric.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { Ms } from '../../../base/util/units.ts';
import { listSeenPods } from './increments.ts';

/**
 * Returns for each canary target the time from which its next scrape is awaited. That is its last scrape, plus the time
 * by which that scrape exceeded the planned interval. Pods with large responses are scraped in turn, and must not look
 * overdue. If 1s is planned and a pod was scraped at 10s and 14s, its time is 17s.
 */
export const listLastCanaryScrapes = ({ plan }: Rollout, { recentScrapes }: MetricState): Map<string | null, Ms> => {
  const lastScrapes = new Map<string | null, Ms>();
  // The scrapes are oldest first, so each pod's last one remains.
  for (const { pod, from, to } of recentScrapes?.readings.canary ?? []) {
    const delayMs = Math.max(0, to - from - plan.timings.counterIntervalMs);
    lastScrapes.set(pod, to + delayMs);
  }
  return lastScrapes;
};

export const getNewestScrapeTime = ({ recentScrapes }: MetricState): Ms =>
  Math.max(recentScrapes?.readings.canary.at(-1)?.to ?? 0, recentScrapes?.readings.stable.at(-1)?.to ?? 0);

/** Returns when the oldest remembered scrape began, or Infinity if all were cleared, as a recheck may do. */
const getOldestScrapeTime = ({ recentScrapes }: MetricState): Ms =>
  Math.min(recentScrapes?.readings.canary[0]?.from ?? Infinity, recentScrapes?.readings.stable[0]?.from ?? Infinity);

/** Lists the canary pods that this job has read. A router's series name the router's pods, which are left out. */
const listSeenCanaryPods = ({ plan }: Rollout, { cursors }: MetricState) =>
  listSeenPods(cursors, 'canary').filter(({ name }) => name.startsWith(`${plan.target.canaryDeployment}-`));

/** Lists the seen canary pods without a scrape in the `periodMs` before the newest scrape of either version. */
const listUnscrapedCanaryPods = (rollout: Rollout, metric: MetricState, periodMs: Ms) => {
  const { ignoreFirstMs } = rollout.plan.analysis;
  const periodStart = getNewestScrapeTime(metric) - periodMs;
  const lastScrapes = listLastCanaryScrapes(rollout, metric);
  return listSeenCanaryPods(rollout, metric).filter(({ name, firstSeenAt }) => {
    // Older scrapes are forgotten, and those during `ignore-first` are never kept, so their absence shows nothing.
    const scrapesExpectedSince = Math.max(getOldestScrapeTime(metric), firstSeenAt + ignoreFirstMs);
    return (lastScrapes.get(name) ?? scrapesExpectedSince) < periodStart;
  });
};

/** Counts the canary pods that still exist, but have not been scraped for `periodMs`. */
export const countUnscrapedCanaryPods = (rollout: Rollout, metric: MetricState, periodMs: Ms): number => {
  const unscrapedPods = listUnscrapedCanaryPods(rollout, metric, periodMs);
  // The keys of `restartFingerprints` are the names of the existing pods. It is null if this poll did not read them.
  const { ready = 0, restartFingerprints: livePods = null } = rollout.observation?.canary ?? {};
  if (livePods !== null) return unscrapedPods.filter(({ name }) => Object.hasOwn(livePods, name)).length;
  // Without the pods' names, all pods beyond the number of ready ones are taken to be deleted.
  const deletedPodCount = Math.max(0, listSeenCanaryPods(rollout, metric).length - ready);
  return Math.max(0, unscrapedPods.length - deletedPodCount);
};

/** A pod's scrapes must fail for both of these to be more than a hiccup. Recent scrapes are kept for longer. */
const LASTING_SCRAPE_FAILURE = { ms: 30_000, scrapes: 3 } as const;

export const getLastingScrapeFailureMs = ({ plan }: Rollout): Ms =>
  Math.max(LASTING_SCRAPE_FAILURE.ms, LASTING_SCRAPE_FAILURE.scrapes * plan.timings.counterIntervalMs);
