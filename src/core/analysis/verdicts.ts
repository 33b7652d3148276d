// Turns the state of the metrics into verdicts on the canary.
export { isBaselineStep, usesStableBaseline } from './comparison/baseline.ts';
export { listConcerns } from './comparison/concerns.ts';
export { findUncountedFailures } from './comparison/disagreements.ts';
export { UPPER_BOUND_MULTIPLES } from './comparison/evidence.ts';
export { assessFullLoad } from './comparison/full-load-responses.ts';
export { withMetricVerdicts } from './comparison/metric-verdict.ts';
export { hasFailureRatioRisen } from './comparison/poisson.ts';
export { getTrickleDeadlineMs, isTrickleOver } from './comparison/trickle.ts';
export { seemsTotalLower } from './comparison/unanswered.ts';
export { getMetricCalibration, MIN_FAILURES_FOR_ROLLBACK, ODDS_THRESHOLDS } from './comparison/verdict.ts';
export { hasNonZeroWeight } from './thresholds/threshold.ts';
