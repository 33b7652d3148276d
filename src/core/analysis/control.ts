// Decides whether a finding needs a fresh pod of the old version as a control, and what that control has shown.
export { measureRepairedShares } from './comparison/metric-input.ts';
export { RELEVANT_SLOWDOWN } from './comparison/slowdown.ts';
export { findFailingControl, findHangingControl, findStalledControl } from './control/harm.ts';
export { countRequestsOfOldestPod, findControlBeforePods, planControl } from './control/plan.ts';
export { CONTROL_TESTS, computeUnexplainedSlowdown } from './control/tests.ts';
export { findFailuresAtStart } from './warm-up/allowance.ts';
export { measureSlowdownOfUpdatedStable } from './warm-up/new-pods.ts';
