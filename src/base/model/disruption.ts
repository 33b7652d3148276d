// A disruption is a time in which the cluster has taken away all ready pods of the canary, as a node drain does.

import { z } from 'zod';
import type { Ms } from '../util/units.ts';
import { instantSchema, textSchema } from './schema.ts';

export const disruptionSchema = z.object({
  /** What happened to the pods, such as `pod web-canary-1 was evicted (EvictionByEvictionAPI)`. */
  reason: textSchema,
  startedAt: instantSchema,
  /** When the canary had its users again. Null until then. */
  restoredAt: instantSchema.nullable(),
});

interface PeriodWithoutCanary {
  readonly startedAt: Ms;
  readonly restoredAt: Ms | null;
}

/** Lists the periods in which the canary lacked the weight of its step, oldest first. */
export const listPeriodsWithoutCanary = ({
  rechecks = [],
  disruptions = [],
}: Readonly<
  Partial<Record<'rechecks' | 'disruptions', readonly PeriodWithoutCanary[]>>
>): readonly PeriodWithoutCanary[] => [...rechecks, ...disruptions].sort((a, b) => a.startedAt - b.startedAt);
