// `on-failure: hold`: after a rollback the canary's pods stay for debugging, without traffic, until `hold` expires.
import type { Ms } from '../../util/units.ts';
import type { ReasonCode } from '../model/reason.ts';
import type { Rollout } from '../model/rollout.ts';

/** The canary itself failed. After an abort, a cancel or a newer release there is nothing to debug. */
const FAILURES: readonly ReasonCode[] = ['metric-failed', 'metric-no-data', 'check-failed', 'canary-not-ready'];

/** Whether this rollback stops before it deletes the canary. */
export const holdsCanary = ({ plan, reason, held, observation }: Rollout): boolean =>
  plan.conduct.onFailure === 'hold' &&
  held === undefined &&
  observation?.canary != null &&
  FAILURES.some((code) => code === reason?.code);

/** The job ends as rolled back. The state stays, so that `abort`, a sweep or the next release can delete the canary. */
export const withHeldCanary = (ended: Rollout, now: Ms): Rollout => ({
  ...ended,
  reopensAs: 'rolling-back',
  held: { since: now, until: now + ended.plan.conduct.holdMs },
});

/** A rollback that another job finishes does not hold the canary: that job has come to clean up. */
export const withoutHold = (saved: Rollout): Pick<Rollout, 'held'> =>
  saved.plan.conduct.onFailure === 'hold' ? { held: saved.held ?? null } : {};

/** Until when the failed canary's pods are kept; null: none are. */
export const heldUntil = ({ phase, reopensAs, held }: Rollout): Ms | null =>
  phase === 'rolled-back' && reopensAs !== null ? (held?.until ?? null) : null;
