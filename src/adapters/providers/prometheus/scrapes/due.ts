// Decides from a metric's earlier scrapes whether a poll can find a new one, and where its range must start.

import { maxBy } from '../../../../base/util/sums.ts';
import type { Ms } from '../../../../base/util/units.ts';
import type { ScrapeLog, ScrapeTarget } from './log.ts';

/** One version's scrapes, and its pods. */
export interface VersionScrapes {
  readonly log: ScrapeLog;
  readonly podNames: readonly string[];
}

/** Returns the shortest scrape interval of a metric's targets, or null if none is known. */
export const findUsualInterval = (versions: readonly VersionScrapes[]): Ms | null => {
  const intervals = versions.flatMap(({ log }) => [...log.values()].flatMap(({ intervalMs }) => intervalMs ?? []));
  return intervals.length === 0 ? null : Math.min(...intervals);
};

/** A target is gone if the others are this many intervals ahead of it. */
const MAX_INTERVALS_BEHIND = 2.5;
/** A scrape may come this share of its interval early. */
const JITTER_SHARE = 0.02;

const listLiveTargets = (log: ScrapeLog, usualMs: Ms): readonly ScrapeTarget[] => {
  const targets = [...log.values()];
  const newestAt = maxBy(targets, ({ wholeUntil }) => wholeUntil);
  return targets.filter(
    ({ wholeUntil, intervalMs }) =>
      wholeUntil === -Infinity || newestAt - wholeUntil <= MAX_INTERVALS_BEHIND * (intervalMs ?? usualMs),
  );
};

/** True if the app's pods are the scrape targets, and false for a router's series. */
const areTargetsPods = (versions: readonly VersionScrapes[]): boolean =>
  versions.some(({ log, podNames }) => [...log.values()].some(({ pod }) => podNames.includes(pod)));

const hasPodWithoutScrapes = (podNames: readonly string[], targets: readonly ScrapeTarget[]): boolean =>
  podNames.some((name) => !targets.some(({ pod }) => pod === name));

/**
 * True if a version may have a new scrape by `now`. A new pod can be scraped at any time. A router's first series for
 * one version comes with a scrape that the other version also has.
 */
export const isScrapeDue = (own: VersionScrapes, versions: readonly VersionScrapes[], now: Ms): boolean => {
  const usualMs = findUsualInterval(versions);
  if (usualMs === null || own.podNames.length === 0) return true;
  const isScrapedByPod = areTargetsPods(versions);
  const targets = (isScrapedByPod ? [own] : versions).flatMap(({ log }) => listLiveTargets(log, usualMs));
  if (isScrapedByPod && hasPodWithoutScrapes(own.podNames, targets)) return true;
  return targets.some(({ wholeUntil, intervalMs }) => now - wholeUntil >= (1 - JITTER_SHARE) * (intervalMs ?? usualMs));
};

/**
 * Returns the time before which a version has nothing new, less one scrape that shows which series a target has. The
 * time is unknown while a pod's first scrape may be late.
 */
const findUnreadStart = (own: VersionScrapes, versions: readonly VersionScrapes[]): Ms => {
  const targets = [...own.log.values()];
  if (targets.length === 0 || (areTargetsPods(versions) && hasPodWithoutScrapes(own.podNames, targets)))
    return -Infinity;
  const starts = targets.map(({ firstAt, wholeUntil, intervalMs }) =>
    intervalMs === null ? firstAt - 1 : wholeUntil - intervalMs,
  );
  return Math.min(...starts);
};

/**
 * Returns where a read starts, at about `earliest` or later. Thanos follows the replica that has a range's first point.
 * So every read starts at a multiple of the interval, and all polls and metrics get the same replica.
 */
export const findReadStart = (own: VersionScrapes, versions: readonly VersionScrapes[], earliest: Ms): Ms => {
  const start = Math.max(earliest, findUnreadStart(own, versions));
  const periodMs = 1_000 * Math.round((findUsualInterval(versions) ?? 0) / 1_000);
  return periodMs === 0 ? start : Math.floor(start / periodMs) * periodMs;
};
