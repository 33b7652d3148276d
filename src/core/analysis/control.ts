// Decides whether a finding needs a fresh pod of the old version as a control, and what that control has shown.

export { countTrickleSuccesses, MIN_TRICKLE_SUCCESSES } from './counting/trickle-successes.ts';
export { findFailingControl, findHangingControl, findStalledControl } from './experiments/control-harm.ts';
export {
  CONTROL_TESTS,
  computeUnexplainedSlowdown,
  hasControlOvertakenCanary,
  isSlownessUnlikeControl,
  type RunningControl,
  recordCanaryWarmUp,
} from './experiments/control-tests.ts';
export { findControlBeforePods, planControl } from './experiments/plan-control.ts';
export { isRouteSlowOnlyInCanary } from './experiments/slow-route.ts';
export { hasCanaryMissedWarmUp } from './questions/speed/warm-up-end.ts';
export { RELEVANT_SLOWDOWN } from './statistics/tolerances.ts';
export { measureSlowdownOfUpdatedStable } from './verdict/new-pods.ts';
export { measureRepairedShares } from './windows/repairs.ts';
export { findFailuresAtStart } from './windows/warm-up.ts';
