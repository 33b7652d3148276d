// Implements `on-failure: hold`. After a rollback, the canary's pods stay for debugging, without traffic, until `hold`
// expires.

import type { ReasonCode } from '../../../base/model/reason.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import { updateRollout } from '../../../base/model/update-rollout.ts';
import type { Ms } from '../../../base/util/units.ts';

/**
 * The reason codes which mean that the canary itself failed. After an abort, a cancellation or a newer release, there
 * is nothing to debug.
 */
export const CANARY_FAILURE_CODES: readonly ReasonCode[] = [
  'metric-failed',
  'metric-no-data',
  'check-failed',
  'canary-not-ready',
];

/** True if this rollback stops before deleting the canary, so that it can be debugged. */
export const shouldKeepFailedCanary = ({ plan, reason, control, observation }: Rollout): boolean =>
  plan.policy.onFailure === 'hold' &&
  control.keptCanary === undefined &&
  observation?.canary != null &&
  CANARY_FAILURE_CODES.some((code) => code === reason?.code);

/**
 * Marks a rolled-back rollout as keeping its canary. The state is kept, so that `abort`, `sweep` or the next release
 * can delete the canary.
 */
export const withFailedCanaryKept = (rollout: Rollout, now: Ms): Rollout =>
  updateRollout(rollout, {
    control: { phaseOnReopen: 'rolling-back', keptCanary: { since: now, until: now + rollout.plan.policy.holdMs } },
  });

/**
 * Disables `on-failure: hold` for a rollback that a later job takes over. That job's purpose is to clean up, so it must
 * not keep the failed canary's pods.
 */
export const disableKeepingFailedCanary = (saved: Rollout): Rollout =>
  saved.plan.policy.onFailure === 'hold'
    ? updateRollout(saved, { control: { keptCanary: saved.control.keptCanary ?? null } })
    : saved;

/** Returns the time until which the failed canary's pods are kept, or null if they are not kept. */
export const getFailedCanaryExpiry = ({ phase, control }: Rollout): Ms | null =>
  phase === 'rolled-back' && control.phaseOnReopen !== null ? (control.keptCanary?.until ?? null) : null;
