// Recognises a history without users. The result is a guess, so only warnings and forecasts may use it.

import type { Sample } from '../../../base/model/sample.ts';
import type { Signals } from '../../../base/model/signals.ts';
import { sumBy } from '../../../base/util/sums.ts';
import type { Ms } from '../../../base/util/units.ts';
import { listPodIntervals, measureTimeSpan, type PodInterval } from '../counting/intervals.ts';

export interface IdlePeriod {
  readonly durationMs: Ms;
  /** The requests that look like the trial scrapes of earlier runs. */
  readonly trialScrapes: number;
}

/**
 * To choose direct scraping, each `plan` or run scrapes every pod once, and one pod eight more times for each of a
 * preset's two metrics (`chooseDirectScrapeMetrics`). Two trials may fall into one scrape interval.
 */
const TRIAL_BURST_REQUESTS = { min: 5, max: 36 } as const;
const MAX_TRIALS = 5;
/** If more than this share of the scrape intervals has requests, they are taken for users. */
const MAX_ACTIVE_SHARE = 0.5;

/** True for a few small bursts on one pod, each with at most one scrape of every pod, in a mostly empty history. */
const looksLikeTrialScrapes = (intervals: readonly PodInterval[]): boolean => {
  const active = intervals.filter(({ requests }) => requests > 0);
  const bursts = active.filter(({ requests }) => requests >= TRIAL_BURST_REQUESTS.min);
  const podCount = new Set(intervals.map(({ pod }) => pod)).size;
  const isTrial = ({ pod, requests }: PodInterval) => pod === bursts[0]?.pod && requests <= TRIAL_BURST_REQUESTS.max;
  // Each trial shows as one burst, and adds requests to one interval of every pod. Any further requests are users.
  const maxActiveIntervals = Math.min(bursts.length * podCount, intervals.length * MAX_ACTIVE_SHARE);
  return bursts.length <= MAX_TRIALS && bursts.every(isTrial) && active.length <= maxActiveIntervals;
};

/**
 * Returns the history's length if it has no requests, or only this action's own scrapes. Returns null if it is empty or
 * has user requests. Its probes must already have been removed.
 */
export const findIdlePeriod = (history: Sample | null, signals: Signals | undefined): IdlePeriod | null => {
  const intervals = history === null ? [] : listPodIntervals(history, null);
  if (intervals.length === 0) return null;
  const requests = sumBy(intervals, (interval) => interval.requests);
  const hasOnlyTrialScrapes = signals?.scrapeCounting === 'counted' && looksLikeTrialScrapes(intervals);
  if (requests > 0 && !hasOnlyTrialScrapes) return null;
  return { durationMs: measureTimeSpan(intervals), trialScrapes: requests };
};
