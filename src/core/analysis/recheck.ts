// Decides whether a symptom may have another cause than the canary, and what a recheck at weight 0 has shown.
export { canRecheck } from './experiments/doubt.ts';
export { expireBaselines } from './experiments/expiry.ts';
export { findRecheckOutcome, getRecheckTimeoutMs, hasStableRecoveredToo } from './experiments/recheck-outcome.ts';
export { getRecurringIncidentMs } from './service/recurring-incidents.ts';
export { getLastRecheckEnd, getRecheckDurationMs, MAX_RECHECK_MS } from './windows/rechecks.ts';
