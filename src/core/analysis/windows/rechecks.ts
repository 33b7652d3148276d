// Finds the periods of a rollout's rechecks, which no window may mix with the time before them.

import { listPeriodsWithoutCanary } from '../../../base/model/disruption.ts';
import type { Recheck, Symptom } from '../../../base/model/recheck.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { Ms } from '../../../base/util/units.ts';

export const MAX_RECHECK_MS: Ms = 2 * 60_000;

/**
 * Returns the length of the period that a recheck decides on: the first step's interval, up to `MAX_RECHECK_MS`. Hangs
 * always get that maximum, because they change the request rate only a little. It is never less than three scrape
 * intervals, which hold two whole ones for each scrape target.
 */
export const getRecheckDurationMs = ({ steps, timings }: Rollout['plan'], symptom: Symptom | undefined): Ms => {
  const wantedMs = symptom?.signal === 'unanswered' ? MAX_RECHECK_MS : (steps[0]?.intervalMs ?? 0);
  return Math.max(3 * timings.counterIntervalMs, Math.min(MAX_RECHECK_MS, wantedMs));
};

/**
 * Returns the latest recheck in which this metric's symptom continued at weight 0, which shows that the canary does not
 * cause it. Controls are stored in the same list, but they test fresh pods and not weight 0.
 */
export const findExplainingRecheck = (
  { analysis: { rechecks = [] } }: Rollout,
  metric: string,
  signal: Symptom['signal'],
): Recheck | undefined =>
  rechecks.findLast(
    ({ doubt, rollbackReason, outcome, control }) =>
      outcome === 'continued' && control === undefined && rollbackReason.metric === metric && doubt.signal === signal,
  );

/** Returns when the canary last got its weight back: 0 if it never lost it, and Infinity while it still lacks it. */
export const getLastRecheckEnd = ({ analysis }: Rollout): Ms => {
  const period = listPeriodsWithoutCanary(analysis).at(-1);
  return period === undefined ? 0 : (period.restoredAt ?? Number.POSITIVE_INFINITY);
};

/** If the weight cannot be changed for a recheck, it is held for at most this long while both versions are degraded. */
export const MAX_DEGRADED_HOLD_MS: Ms = 4 * 60_000;
