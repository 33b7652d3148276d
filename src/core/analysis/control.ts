// Decides whether a finding needs a fresh pod of the old version as a control, and what that control has shown.
export { findControlBeforePods, planControl } from './control/plan.ts';
export { CONTROL_TESTS, findFailingControl } from './control/tests.ts';
export { findFailuresAtStart } from './warm-up/allowance.ts';
