// Turns a metrics provider's samples into the state of each metric: requests, failures and the canary's share.

export { recordContainers } from './counting/counting.ts';
export { excludeEarlierCanarySamples } from './counting/earlier-canary.ts';
export { countUnscrapedCanaryPods, getNewestScrapeTime } from './counting/failed-scrapes.ts';
export { withUncountedGap } from './counting/gap.ts';
export { isLowTrafficStep } from './counting/low-traffic.ts';
export { computeMeasuredShare } from './counting/measured-share.ts';
export {
  createMetricState,
  createSequentialTestState,
  getVersionUnderTest,
  listAnalysedBounds,
  markMetricWithoutData,
  NO_COMPARISON_STATE,
  resetMetricForNewStep,
  type SampleLookup,
  withoutEvidence,
} from './counting/metric-state.ts';
export { withoutOtherVersionPods } from './counting/pod-filter.ts';
export { computeScrapedPodShare } from './counting/step-traffic.ts';
export { trackUncountedServerErrors } from './counting/uncounted-errors.ts';
export { subtractUserCounts } from './counting/user-counts.ts';
export { withMeasuredServiceProfile } from './poll/profile.ts';
export { prepareMetricForSaving } from './poll/saving.ts';
export { getFirstBucketStart, type MetricUpdate, updateCounterMetric } from './poll/update-metric.ts';
export { withLearnedDispersion } from './service/dispersion-learning.ts';
export { sumCounterIncreases } from './service/stable-failures.ts';
export { addRequestCounts, computeFailureRatio, sanitiseCounts } from './statistics/evidence.ts';
export { recordQueryMeasurement } from './thresholds/measurement.ts';
export {
  isRelativeTotal,
  isScaledByPods,
  meetsProratedMinimum,
  preferShortenedRangeSample,
  shortenQueryRanges,
} from './thresholds/query-range.ts';
export { isTotalInDoubt } from './thresholds/totals.ts';
export { withoutRecentScrapes, withoutTrickleFailures, withReplacedPods } from './windows/comparing.ts';
