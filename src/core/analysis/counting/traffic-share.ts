// Counts the requests from which a step's observed traffic share is computed.

import type { MetricState } from '../../../base/model/metric.ts';
import type { ScrapeReading } from '../../../base/model/readings.ts';
import { sumBy } from '../../../base/util/sums.ts';
import type { Ms, VersionRole } from '../../../base/util/units.ts';
import { type PollCounts, sumScrapedCounts } from './counting.ts';
import { countScrapesPerPod } from './direct-scrape.ts';
import type { CountingGap } from './increments.ts';
import { groupByPod, measureTimeSpan } from './intervals.ts';
import { NO_PENDING_SHARE } from './metric-state.ts';

const NO_TIME: Readonly<Record<VersionRole, Ms>> = { stable: 0, canary: 0 };

/** Returns how long a version's pods were counted, averaged over the pods. */
const computeMeanScrapedMsPerPod = (readings: readonly ScrapeReading[], pods: number): Ms =>
  sumBy(groupByPod(readings), measureTimeSpan) / Math.max(1, pods);

/**
 * Adds the pending requests to the canary's observed traffic share, which needs both versions counted over the same
 * time. While one version's counts have a gap, the requests stay pending. They are discarded if the gap can never be
 * filled.
 */
export const updateObservedTrafficShare = (metric: MetricState, gaps: readonly CountingGap[]): MetricState => {
  const { share, shareScrapes, shareMs, pendingShare } = metric;
  const { durationMs = NO_TIME } = pendingShare;
  if (gaps.includes('lost')) return { ...metric, pendingShare: NO_PENDING_SHARE };
  if (gaps.includes('open')) return metric;
  return {
    ...metric,
    share: { stable: share.stable + pendingShare.stable, canary: share.canary + pendingShare.canary },
    shareScrapes: shareScrapes + pendingShare.scrapes,
    shareMs: { stable: shareMs.stable + durationMs.stable, canary: shareMs.canary + durationMs.canary },
    pendingShare: NO_PENDING_SHARE,
  };
};

/** Adds one version's requests at the verified weight to the pending share, and for the canary its scrapes too. */
export const recordRequestsForTrafficShare = (
  metric: MetricState,
  version: VersionRole,
  { readings, scrapedPodCount }: Pick<PollCounts, 'readings' | 'scrapedPodCount'>,
  { weightVerifiedAt, providerScrapeMs }: ShareTimings,
): MetricState => {
  const scrapes = readings.filter(({ from }) => weightVerifiedAt !== null && from >= weightVerifiedAt);
  const { requests } = sumScrapedCounts(scrapes);
  const before = metric.pendingShare;
  const durationMs = { ...(before.durationMs ?? NO_TIME) };
  durationMs[version] += computeMeanScrapedMsPerPod(scrapes, scrapedPodCount);
  const pendingShare = { ...before, [version]: before[version] + requests, durationMs };
  if (version === 'stable' || scrapes.length === 0) return { ...metric, pendingShare };
  return addCanaryScrapes({ ...metric, pendingShare }, countScrapesPerPod(scrapes, providerScrapeMs), requests);
};

/**
 * Counts the canary's scrapes, and those in a row without a request. The share rests on as many scrapes as the most
 * often scraped pod has had. The canary has only been idle for as many as every one of its pods has had.
 */
const addCanaryScrapes = (metric: MetricState, scrapesPerPod: readonly number[], requests: number): MetricState => ({
  ...metric,
  pendingShare: { ...metric.pendingShare, scrapes: metric.pendingShare.scrapes + Math.max(...scrapesPerPod) },
  idleScrapes: requests > 0 ? 0 : metric.idleScrapes + Math.min(...scrapesPerPod),
});

interface ShareTimings {
  /** Only scrapes that began after the router confirmed the weight count. It is null until then. */
  readonly weightVerifiedAt: Ms | null;
  /** The metrics provider's scrape interval if the action also scrapes the pods directly, and otherwise null. */
  readonly providerScrapeMs: Ms | null;
}
