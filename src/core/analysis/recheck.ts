// Decides whether a symptom may have another cause than the canary, and what a recheck at weight 0 has shown.
export { canRecheck, getLastRecheckEnd, getRecheckDurationMs, MAX_RECHECK_MS } from './recheck/doubt.ts';
export { expireBaselines } from './recheck/expiry.ts';
export { findRecheckOutcome, getRecheckTimeoutMs, hasStableRecoveredToo } from './recheck/outcome.ts';
export { getRecurringIncidentMs } from './recheck/recurring-incidents.ts';
