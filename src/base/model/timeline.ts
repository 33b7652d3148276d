// The values over time from which the report draws its charts. No decision depends on them.

import { z } from 'zod';
import type { BasisPoints, Ms, VersionRole } from '../util/units.ts';
import { basisPointsSchema, buildPerVersionSchema, type Infer, instantSchema } from './schema.ts';

/** With more slots, each would have so few of the canary's requests that the chart showed mostly noise. */
export const MAX_TIMELINE_SLOTS = 24;
export const MAX_WEIGHT_CHANGES = 200;
/** Doubling this length gives 15s, 30s and whole minutes. */
const MIN_SLOT_MS: Ms = 3_750;

const slotSchema = z.object({
  /** When the slot's first data begins. The slot itself begins at the multiple of `slotMs` before that. */
  from: instantSchema,
  /** When the slot's last data ends. */
  to: instantSchema,
  /** The number of requests, or the number of measurements of a `query` metric. */
  count: z.number(),
  /** The requests that failed, or that were slower than a latency metric's first bound. */
  failures: z.number(),
  /** The total latency in the histogram's unit, or the total of a `query` metric's values. */
  sum: z.number(),
});
export type TimelineSlot = Infer<typeof slotSchema>;

export const metricTimelineSchema = z.object({
  slotMs: z.number().min(MIN_SLOT_MS),
  /** Each version's slots, oldest first. A period without data has no slot. */
  slots: buildPerVersionSchema(z.array(slotSchema).max(1000)),
});
export type MetricTimeline = Infer<typeof metricTimelineSchema>;

export const weightChangesSchema = z.array(z.object({ at: instantSchema, weight: basisPointsSchema })).max(1000);
export type WeightChanges = Infer<typeof weightChangesSchema>;

/** Appends a weight unless it is the current one. The canary starts at weight 0. */
export const addWeightChange = (earlier: WeightChanges, weight: BasisPoints, now: Ms): WeightChanges => {
  const last = earlier.at(-1) ?? { at: now, weight: 0 };
  if (last.weight === weight) return earlier;
  // The runner that takes a rollout over may have a slower clock.
  return [...earlier, { at: Math.max(now, last.at), weight }].slice(-MAX_WEIGHT_CHANGES);
};

/** Adds periods to a list of slots. A period that spans several slots is divided among them by time. */
const addToSlots = (
  slots: readonly TimelineSlot[],
  periods: readonly TimelineSlot[],
  slotMs: Ms,
): readonly TimelineSlot[] => {
  const slotsByIndex = new Map(slots.map((slot) => [Math.floor(slot.from / slotMs), slot]));
  for (const period of periods) {
    const lastIndex = Math.ceil(period.to / slotMs) - 1;
    // The lower limit bounds the loop even for a saved slot that somebody has edited.
    const firstIndex = Math.max(Math.floor(period.from / slotMs), lastIndex - MAX_TIMELINE_SLOTS);
    for (let index = firstIndex; index <= lastIndex; index++) {
      const from = Math.max(period.from, index * slotMs);
      const to = Math.min(period.to, (index + 1) * slotMs);
      const share = (to - from) / (period.to - period.from);
      const slot = slotsByIndex.get(index) ?? { from, to, count: 0, failures: 0, sum: 0 };
      const merged = {
        from: Math.min(slot.from, from),
        to: Math.max(slot.to, to),
        count: slot.count + share * period.count,
        failures: slot.failures + share * period.failures,
        sum: slot.sum + share * period.sum,
      };
      // JSON has no Infinity or NaN, so either would make the whole saved state unreadable.
      if (Number.isFinite(merged.count + merged.failures + merged.sum)) slotsByIndex.set(index, merged);
    }
  }
  return [...slotsByIndex.values()].sort((a, b) => a.from - b.from);
};

const halveResolution = ({ slotMs, slots }: MetricTimeline): MetricTimeline => ({
  slotMs: 2 * slotMs,
  slots: { canary: addToSlots([], slots.canary, 2 * slotMs), stable: addToSlots([], slots.stable, 2 * slotMs) },
});

const isUsablePeriod = ({ from, to, count }: TimelineSlot): boolean =>
  count > 0 && from >= 0 && from < to && !Number.isNaN(new Date(to).getTime());

/** Adds one version's data. Slots are merged in pairs when there are too many, so any rollout fits in the same space. */
export const addToTimeline = (
  timeline: MetricTimeline | undefined,
  version: VersionRole,
  periods: readonly TimelineSlot[],
): MetricTimeline => {
  let next = timeline ?? { slotMs: MIN_SLOT_MS, slots: { canary: [], stable: [] } };
  const usablePeriods = periods.filter(isUsablePeriod);
  if (usablePeriods.length === 0) return next;
  for (const { from, to } of usablePeriods)
    while (to - from > MAX_TIMELINE_SLOTS * next.slotMs) next = halveResolution(next);
  next = { ...next, slots: { ...next.slots, [version]: addToSlots(next.slots[version], usablePeriods, next.slotMs) } };
  while (next.slots[version].length > MAX_TIMELINE_SLOTS) next = halveResolution(next);
  return next;
};
