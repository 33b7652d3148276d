// Turns the state of the metrics into verdicts on the canary.
export { isBaselineStep, usesStableBaseline } from './counting/baseline.ts';
export { getMetricCalibration } from './counting/calibration.ts';
export { MIN_FAILURES_FOR_ROLLBACK, ODDS_THRESHOLDS } from './questions/compare-rates.ts';
export { UPPER_BOUND_MULTIPLES } from './statistics/evidence.ts';
export { hasFailureRatioRisen } from './statistics/poisson.ts';
export { hasNonZeroWeight } from './thresholds/threshold.ts';
export { listConcerns } from './verdict/concerns.ts';
export { assessFullLoad } from './verdict/full-load.ts';
export { withMetricVerdicts } from './verdict/metric-verdict.ts';
export { findUncountedFailures } from './verdict/new-log-errors.ts';
export { seemsTotalLower } from './verdict/share.ts';
export { getTrickleDeadlineMs, isTrickleOver } from './verdict/trickle.ts';
export { findUsualRatio, isOnlyStableBroken } from './verdict/whole-service.ts';
