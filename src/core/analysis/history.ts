// Learns from stable's history before a rollout: calibration, probes, traffic and the forecast for `plan`.

export { listPodIntervals } from './counting/intervals.ts';
export { listRequestSeries } from './counting/new-series.ts';
export { findNonCounterSelectorKey } from './counting/no-counter.ts';
export { filterSeriesByPod } from './counting/pod-filter.ts';
export { areCountersShared } from './counting/quality.ts';
export { buildPlanForecast } from './forecast/forecast.ts';
export { calibrateMetric, computeMetricWeights } from './service/calibration.ts';
export { inferHiddenProbes } from './service/hidden-probes.ts';
export { checkStableFailures } from './service/stable-failures.ts';
export { checkTrafficIsSufficient, computeRequestRate } from './service/traffic-estimate.ts';
export {
  areProbesHiddenByUsers,
  detectWhetherScrapesAreCounted,
  selectProbesCountedByApp,
  withoutProbesInHistory,
} from './service/user-history.ts';
export { sumRequestCounts } from './statistics/evidence.ts';
