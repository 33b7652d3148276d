// Keeps the requests that a recognised query's range covers. The range never reaches back before the current weight.
// The window consists of slots, each with the requests of a few polls. `earlierCounts` sums those that have left it.

import { REQUESTS_KEY } from '../../../base/model/count-keys.ts';
import type { QueryWindow } from '../../../base/model/metric.ts';
import { addRouteCounts, sumOverRoutes } from '../../../base/model/readings.ts';
import type { Ms, VersionRole } from '../../../base/util/units.ts';

export type CountsPerVersion = QueryWindow['earlierCounts'];

/** The window slides by this share of its length at a time, which keeps the saved state small. */
const SLOT_SHARE = 1 / 6;

export const EMPTY_QUERY_WINDOW: QueryWindow = { slots: [], earlierCounts: { canary: {}, stable: {} } };

export const sumCountsPerVersion = (list: readonly CountsPerVersion[]): CountsPerVersion => ({
  canary: addRouteCounts(list.map(({ canary }) => canary)),
  stable: addRouteCounts(list.map(({ stable }) => stable)),
});

/** Sums the requests that have not failed a measurement yet. */
export const sumUnjudgedSlots = (slots: QueryWindow['slots']): CountsPerVersion =>
  sumCountsPerVersion(slots.filter(({ hasFailed }) => !hasFailed).map(({ counts }) => counts));

/** Sums the requests of the whole release so far, except those that have failed a measurement. */
export const sumReleaseCounts = ({ earlierCounts, slots }: QueryWindow): CountsPerVersion =>
  sumCountsPerVersion([earlierCounts, sumUnjudgedSlots(slots)]);

/** Moves all slots out of the window. Their requests still count for the whole release. */
export const emptyQueryWindow = (window: QueryWindow): QueryWindow => ({
  slots: [],
  earlierCounts: sumReleaseCounts(window),
});

/** Adds new requests to the last slot. They start a new slot if that one is full, or has failed a measurement. */
export const addToQueryWindow = (window: QueryWindow, counts: CountsPerVersion, windowMs: Ms, now: Ms): QueryWindow => {
  const last = window.slots.at(-1);
  if (last === undefined || last.hasFailed || now - last.readAt >= SLOT_SHARE * windowMs)
    return { ...window, slots: [...window.slots, { readAt: now, counts }] };
  return { ...window, slots: window.slots.with(-1, { ...last, counts: sumCountsPerVersion([last.counts, counts]) }) };
};

/**
 * Moves a slot out of the window once its end, one slot's length after `readAt`, is `windowMs` old. The newest requests
 * of `subject` stay, because silence does not end a breach.
 */
export const slideQueryWindow = (window: QueryWindow, subject: VersionRole, windowMs: Ms, now: Ms): QueryWindow => {
  const newest = window.slots.findLast(({ counts }) => sumOverRoutes(counts[subject], REQUESTS_KEY) > 0);
  const slots = window.slots.filter((slot) => slot === newest || now - slot.readAt < (1 + SLOT_SHARE) * windowMs);
  const expired = window.slots.filter((slot) => !slots.includes(slot));
  return { ...window, slots, earlierCounts: sumReleaseCounts({ ...window, slots: expired }) };
};
