// Turns a metrics provider's samples into the state of each metric: requests, failures and the canary's share.
export { withoutRecentScrapes, withoutTrickleFailures, withReplacedPods } from './comparison/comparing.ts';
export { addRequestCounts, computeFailureRatio, sanitiseCounts } from './comparison/evidence.ts';
export { trackUncountedServerErrors } from './comparison/uncounted-errors.ts';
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
export { prepareMetricForSaving } from './counting/saving.ts';
export { computeScrapedPodShare } from './counting/step-traffic.ts';
export { getFirstBucketStart, type MetricUpdate, updateCounterMetric } from './counting/update-metric.ts';
export { subtractUserCounts } from './counting/user-counts.ts';
export { withLearnedDispersion } from './service/dispersion-learning.ts';
export { withMeasuredServiceProfile } from './service/profile.ts';
export { sumCounterIncreases } from './service/stable-failures.ts';
export { recordQueryMeasurement } from './thresholds/measurement.ts';
export {
  isRelativeTotal,
  isScaledByPods,
  meetsProratedMinimum,
  preferShortenedRangeSample,
  shortenQueryRanges,
} from './thresholds/query-range.ts';
export { isTotalInDoubt } from './thresholds/totals.ts';
