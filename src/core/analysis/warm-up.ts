// Decides whether a finding may come from fresh pods or their node, and what a control has shown.
export { findFailuresAtStart } from './warm-up/allowance.ts';
export { hasControlEnoughRequests, planControl, withControlResult } from './warm-up/control.ts';
