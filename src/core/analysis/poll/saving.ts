import type { MetricState } from '../../../base/model/metric.ts';
import { NO_PENDING_SHARE } from '../counting/metric-state.ts';
import { finaliseOpenDispersionWindows } from '../service/overdispersion.ts';
import { withoutRecentScrapes } from '../windows/comparing.ts';

/**
 * Makes a metric's provisional counts final, and drops what only the running job needs, such as how far each series was
 * read. The next job starts without cursors, and counts on from `sampledAt`.
 */
export const prepareMetricForSaving = (current: MetricState): MetricState => {
  const { busiestPoints: _unsaved, ...metric } = withoutRecentScrapes(current);
  const streams = metric.streams.map((stream) => {
    if (stream.overdispersion === undefined) return stream;
    return { ...stream, overdispersion: finaliseOpenDispersionWindows(stream.overdispersion) };
  });
  const cleared = { cursors: {}, restartFingerprints: {}, suspectedResets: [], pendingShare: NO_PENDING_SHARE };
  return { ...metric, ...cleared, streams };
};
