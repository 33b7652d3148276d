// Counts the requests from which a step's observed traffic share is computed.

import type { MetricState } from '../../../base/model/metric.ts';
import type { ScrapeReading } from '../../../base/model/readings.ts';
import { sumBy } from '../../../base/util/sums.ts';
import type { Ms, VersionRole } from '../../../base/util/units.ts';
import { sumScrapedCounts } from './counting.ts';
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

/**
 * Records one version's requests and scrapes, from which the observed traffic share is computed. Pods are scraped at
 * different moments, so scrapes are counted per pod and not by distinct timestamps.
 */
export const recordRequestsForTrafficShare = (
  { pendingShare: unshared, idleScrapes }: MetricState,
  version: VersionRole,
  verifiedReadings: readonly ScrapeReading[],
  pods: number,
  scrapesByPod: readonly number[],
): Pick<MetricState, 'pendingShare' | 'idleScrapes'> => {
  const { requests } = sumScrapedCounts(verifiedReadings);
  const { durationMs = NO_TIME } = unshared;
  const pendingShare = {
    ...unshared,
    [version]: unshared[version] + requests,
    durationMs: { ...durationMs, [version]: durationMs[version] + computeMeanScrapedMsPerPod(verifiedReadings, pods) },
  };
  if (version === 'stable' || verifiedReadings.length === 0) return { pendingShare, idleScrapes };
  return {
    pendingShare: { ...pendingShare, scrapes: unshared.scrapes + Math.max(...scrapesByPod) },
    idleScrapes: requests > 0 ? 0 : idleScrapes + Math.min(...scrapesByPod),
  };
};
