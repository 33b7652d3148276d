// The figures that the log and the reports show about an analysis. No verdict depends on this file.

export { wereProbesDisproved } from './counting/assumed-probes.ts';
export { countExpectedRequests } from './counting/expected-requests.ts';
export { hasUncountedCanaryGap } from './counting/gap.ts';
export { getMsPerHistogramUnit, hasOnlyMeanLatency } from './counting/histograms.ts';
export { countAllRequests } from './counting/service-counts.ts';
export { hasTooManyFalsePositives } from './forecast/backtest.ts';
export { compareMeanLatency } from './questions/speed/mean-latency.ts';
export {
  formatFailureRates,
  OTHER_BUCKETS_NOTE,
  POD_NAME_PATTERN,
  withoutEvidenceScore,
} from './questions/verdict-text.ts';
export { RELEVANT_SLOWDOWN } from './statistics/tolerances.ts';
export {
  computeMeanLatency,
  countLatencyOutliers,
  formatLatencyQuantile,
  formatMeanLatency,
  getReportedLatencyCounts,
  mayBeOnlyProbeLatency,
} from './windows/latency-figures.ts';
export { computeAddedLatency, listRouteLatencies } from './windows/route-latencies.ts';
