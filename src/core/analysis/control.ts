// Decides whether a finding needs a fresh pod of the old version as a control, and what that control has shown.

export { measureRepairedShares } from './comparison/repairs.ts';
export { RELEVANT_SLOWDOWN } from './comparison/slowdown.ts';
export { findFailingControl, findHangingControl, findStalledControl } from './control/harm.ts';
export { findControlBeforePods, planControl } from './control/plan.ts';
export { isRouteSlowOnlyInCanary } from './control/slow-route.ts';
export {
  CONTROL_TESTS,
  computeUnexplainedSlowdown,
  isSlownessUnlikeControl,
  type RunningControl,
  recordCanaryWarmUp,
} from './control/tests.ts';
export { countTrickleSuccesses, MIN_TRICKLE_SUCCESSES } from './counting/trickle-successes.ts';
export { findFailuresAtStart } from './warm-up/allowance.ts';
export { hasCanaryMissedWarmUp } from './warm-up/end.ts';
export { measureSlowdownOfUpdatedStable } from './warm-up/new-pods.ts';
